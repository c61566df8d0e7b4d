//! Searches a case on several threads. States share their nodes and caches by `Rc`, so each thread makes its own model.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::{Sender, channel};

use orrery_explore::{Explorer, Refusal, Replicas, ReportOf};
use orrery_sim::NodeId;
use orrery_sim::erased::AnyNode;

use super::ends::{Ends, Summary};
use super::operations::Dependency;
use super::retrace::PathOf;
use super::{ExploreError, Nodes, NodesState};

/// A report, and the paths to the ends that runs should repeat.
type Searched<'m> =
    (ReportOf<Nodes<AnyNode>>, Box<dyn Iterator<Item = Result<PathOf, Refusal>> + 'm>, Ends);

/// Makes the model for a further thread.
pub(super) type MakeNodes<'a> = &'a (dyn Fn() -> Option<Nodes<AnyNode>> + Sync);

/// Runs `explorer`, whose model is `nodes`. Without `make`, it uses only this thread.
pub(super) fn search<'m>(
    nodes: &Nodes<AnyNode>,
    explorer: &Explorer<'m, Nodes<AnyNode>>,
    make: Option<MakeNodes<'m>>,
    checks_ends: bool,
) -> Result<Searched<'m>, ExploreError> {
    if let Some(make) = make {
        let (sender, observations) = channel();
        let ignored = nodes.judge.iter().flat_map(|judge| judge.ignored.borrow().clone()).collect();
        let replicas = NodesOfThreads { make, ignored, checks_ends, observations: sender };
        let mut ends = Ends::default();
        let searched = nodes.search(|| {
            let searched = explorer.run_with_replicas(&replicas, &mut |summary| ends.add(summary));
            for of_thread in observations.try_iter() {
                of_thread.add_to(nodes);
            }
            searched
        });
        // After an error, the search is repeated below. Only one thread meets the errors in a fixed order.
        if let Ok((report, paths)) = searched {
            return Ok((report, Box::new(paths), ends));
        }
    }
    let mut ends = Ends::default();
    let (report, paths) = nodes.search(|| {
        explorer.run_with_paths(&mut |state| checks_ends && ends.add(nodes.summarize(state)))
    })?;
    Ok((report, Box::new(paths), ends))
}

struct NodesOfThreads<'a> {
    make: MakeNodes<'a>,
    /// The rules whose violations are ignored.
    ignored: BTreeSet<String>,
    checks_ends: bool,
    observations: Sender<Observations>,
}

impl Replicas<Nodes<AnyNode>> for NodesOfThreads<'_> {
    type Summary = Summary;

    fn with_model(&self, search: &mut dyn FnMut(&Nodes<AnyNode>)) {
        let Some(nodes) = (self.make)() else { return };
        let Some(judge) = &nodes.judge else { return };
        judge.ignored.replace(self.ignored.clone());
        search(&nodes);
        let observations = Observations {
            trouble: nodes.trouble.take(),
            wide_draw: nodes.draws.incomplete.get(),
            has_read_clock: nodes.has_read_clock.get(),
            doubts: judge.doubts.take(),
            checked: judge.checked.take(),
            has_judged_history: judge.has_judged_history.get(),
            dependency: judge.dependency.get(),
        };
        self.observations.send(observations).expect("the receiver outlives the threads");
    }

    fn summarize(&self, nodes: &Nodes<AnyNode>, state: &NodesState<AnyNode>) -> Option<Summary> {
        self.checks_ends.then(|| nodes.summarize(state))
    }
}

/// What a model has recorded outside of its states. The sum over all threads does not depend on which had which states.
struct Observations {
    trouble: Option<ExploreError>,
    wide_draw: Option<NodeId>,
    has_read_clock: bool,
    doubts: BTreeMap<String, String>,
    checked: BTreeSet<&'static str>,
    has_judged_history: bool,
    dependency: Dependency,
}

impl Observations {
    fn add_to(self, nodes: &Nodes<AnyNode>) {
        if self.trouble.is_some() {
            nodes.trouble.replace(self.trouble);
        }
        if let Some(node) = self.wide_draw {
            nodes.draws.leave_out(node);
        }
        nodes.has_read_clock.update(|own| own || self.has_read_clock);
        let Some(judge) = &nodes.judge else { return };
        for (name, reason) in self.doubts {
            judge.add_doubt(&name, reason);
        }
        judge.checked.borrow_mut().extend(self.checked);
        judge.has_judged_history.update(|own| own || self.has_judged_history);
        judge.dependency.update(|own| own.max(self.dependency));
    }
}
