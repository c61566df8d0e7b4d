//! The invariants.

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{EventTime, Monitor, NodeId, SimTime, Step, Violation, WorldRef};

use crate::shared::undisturbed::{require, require_clique, require_repaired};

use super::message::Note;
use super::parameters::{Counting, Parameters, Removal};
use super::registration::Rumor;
use super::site::{ORIGIN, Site, State};

/// No Creation, No Duplication: a site learns the update only once, and from a site that had it.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Causes {
    /// When each site learned, and in which incarnation, `n1` first.
    learned: Vec<Option<(EventTime, u32)>>,
}

impl Causes {
    /// For a run with this many nodes.
    pub(super) fn new(nodes: u32) -> Self {
        Self { learned: vec![None; nodes as usize] }
    }

    fn learns(
        &mut self,
        id: NodeId,
        step: &Step<Rumor>,
        incarnation: u32,
    ) -> Result<(), Violation> {
        let broken = |rule, fact: String, others: &[NodeId]| {
            let facts = vec![format!("{id} learned the update at {}", step.when()), fact];
            let nodes = [&[id], others].concat();
            Err(Violation {
                rule,
                source: "gossip: delivered implies broadcast, once",
                facts,
                nodes,
            })
        };
        if let Some((first, then)) = self.learned[id.index()].replace((step.when(), incarnation))
            && then == incarnation
        {
            return broken("No Duplication", format!("it had learned it at {first}"), &[]);
        }
        if id == ORIGIN && !matches!(step.event, Event::Arrive { .. }) {
            return Ok(());
        }
        let Event::Arrive { message, kind, .. } = &step.event else {
            return broken("No Creation", String::from("no message brought it"), &[]);
        };
        let from = message.from;
        if !["Push", "Reply"].contains(&kind.name) {
            return broken(
                "No Creation",
                format!("by a {}, which has no update", kind.name),
                &[from],
            );
        }
        if self.learned[from.index()].is_some() {
            return Ok(());
        }
        broken("No Creation", format!("from {from}, which did not have it"), &[from])
    }
}

impl Monitor<Site> for Causes {
    fn name(&self) -> &'static str {
        "No Creation"
    }

    fn after(&mut self, step: &Step<Rumor>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let incarnation = world.incarnation(id);
        for _ in step.notes.iter().filter(|note| matches!(note, Note::Learned { .. })) {
            self.learns(id, step, incarnation)?;
        }
        // The same rules hold for a site that gets the update without a note.
        let has_update = world
            .node(id)
            .is_some_and(|site| site.learned.is_some() || site.state != State::Susceptible);
        if has_update && self.learned[id.index()].is_none_or(|(_, then)| then != incarnation) {
            self.learns(id, step, incarnation)?;
        }
        Ok(())
    }
}

/// Loss of Interest: a site with feedback and a counter stops exactly after `k` needless cycles; after `k` consecutive
/// ones if only those count.
#[derive(Clone, Debug, Serialize)]
pub(super) struct LossOfInterest {
    settings: Parameters,
    sites: Vec<Streak>,
}

/// The needless cycles of a site, counted independently of its own counter.
#[derive(Clone, Copy, Debug, Default, Serialize)]
struct Streak {
    /// Cycles with only needless contacts. With `consecutive` counting, a necessary contact resets it.
    needless: u32,
    met: u32,
    needed: u32,
    must_stop: bool,
}

impl LossOfInterest {
    /// For a run with this many nodes.
    pub(super) fn new(settings: Parameters, nodes: u32) -> Self {
        Self { settings, sites: vec![Streak::default(); nodes as usize] }
    }
}

impl Streak {
    /// The cycle is over.
    fn fold(&mut self, counting: Counting) {
        let Self { met, needed, .. } = *self;
        match counting {
            Counting::Consecutive if 0 < needed => self.needless = 0,
            Counting::Consecutive | Counting::Cumulative => {
                self.needless += u32::from(0 < met && needed == 0);
            }
        }
        (self.met, self.needed) = (0, 0);
    }
}

impl Monitor<Site> for LossOfInterest {
    fn name(&self) -> &'static str {
        "Loss of Interest"
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Rumor>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let Some(site) = world.node(id) else { return Ok(()) };
        let streak = &mut self.sites[id.index()];
        match &step.event {
            Event::Arrive { .. } => {
                streak.met = site.met;
                streak.needed = site.needed;
            }
            // Feedback from before a restart does not count against a site that lacks the update.
            Event::Timer { .. } if site.state == State::Susceptible => *streak = Streak::default(),
            Event::Timer { .. } => streak.fold(self.settings.counting),
            // A connection was made or broken, which changes no counter.
            Event::Action(outcome) if outcome.kind().is_none() => {}
            // The site starts without any state.
            _ => *streak = Streak::default(),
        }
        let k = self.settings.k;
        streak.must_stop |= streak.needless >= k;
        let is_removed = site.state == State::Removed
            || step.notes.iter().any(|note| matches!(note, Note::LostInterest { .. }));
        if is_removed == streak.must_stop {
            return Ok(());
        }
        let what = if is_removed { "lost interest" } else { "is still interested" };
        Err(Violation {
            rule: "Loss of Interest",
            source: "Demers, section 1.4, counter with feedback",
            facts: vec![
                format!("{id} {what} at {}", step.when()),
                format!(
                    "{} needless cycles count against it, and {k} would have to",
                    streak.needless
                ),
            ],
            nodes: vec![id],
        })
    }
}

/// Everybody Learns: in a simple epidemic, every site has the update at the end of a run, if the time since the last fault
/// exceeds a bound that is logarithmic in their number. By chance alone, this fails in less than one run of 10^12.
#[derive(Clone, Debug, Serialize)]
pub(super) struct EverybodyLearns {
    settings: Parameters,
    /// When the last fault or repair happened.
    disturbed: SimTime,
}

impl EverybodyLearns {
    /// For these settings.
    pub(super) const fn new(settings: Parameters) -> Self {
        Self { settings, disturbed: SimTime::ZERO }
    }

    /// The maximum number of cycles.
    pub(crate) fn bound(nodes: u32) -> u64 {
        // Push takes log2 n + ln n + O(1) (Pittel 1987), and each additional cycle makes a longer duration e times less
        // likely.
        2 * u64::from(nodes.max(2).ilog2() + 1) + 30
    }

    /// Whether the check at the end applies, or why it does not.
    fn require_due(&self, world: WorldRef<'_, Site>) -> Result<(), String> {
        let Parameters { removal, connection_limit, cycle, cycles, .. } = self.settings;
        require(removal == Removal::Never, "sites lose interest, so the update may miss some")?;
        require(connection_limit.is_none(), "no time limit is known with a `connection_limit`")?;
        require_repaired(world)?;
        if world.up().any(|(_, site)| site.learned.is_none()) {
            require_clique(world)?;
        }
        let bound = Self::bound(world.node_count());
        let due = self.disturbed.as_nanos().div_ceil(cycle.as_nanos()).saturating_add(bound);
        if due <= cycles.min(world.now().as_nanos() / cycle.as_nanos()) {
            return Ok(());
        }
        Err(format!("it is due after {bound} cycles without faults, and the run has fewer"))
    }
}

impl Monitor<Site> for EverybodyLearns {
    fn name(&self) -> &'static str {
        "Everybody Learns"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Rumor>, _world: WorldRef<'_, Site>) -> Result<(), Violation> {
        if matches!(step.event, Event::Action(_)) {
            self.disturbed = step.time;
        }
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let bound = Self::bound(world.node_count());
        if self.require_due(world).is_err() {
            return Ok(());
        }
        let ignorant = world.up().filter(|(_, site)| site.learned.is_none()).map(|(id, _)| id);
        let nodes: Vec<NodeId> = ignorant.collect();
        let Some(first) = nodes.first() else { return Ok(()) };
        Err(Violation {
            rule: "Everybody Learns",
            source: "Demers, section 1.3; Pittel 1987",
            facts: vec![
                format!(
                    "{} of {} sites do not have the update, {first} first",
                    nodes.len(),
                    world.node_count()
                ),
                format!(
                    "at {}, after {bound} cycles or more in which whoever has it tells another",
                    world.now()
                ),
            ],
            nodes,
        })
    }

    fn why_not_checked(&self, world: WorldRef<'_, Site>) -> Option<String> {
        self.require_due(world).err()
    }
}
