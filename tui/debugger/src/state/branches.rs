//! The open runs: those that were opened, and those that an intervention created from them.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_explain::events::describe;
use orrery_explain::session::Session;
use orrery_run::spec::Case;
use orrery_run::text::shell_path;
use orrery_sim::plan::{Action as Intervention, Target};
use serde_json::Value as Json;

use super::model::{Model, Saved};
use super::source::Source;
use super::walkthrough::Overview;
use crate::analysis::endings::Drawn;
use crate::navigation::index::Index;

/// The number of runs that free play keeps.
const PLAYED: usize = 32;

/// One run.
pub struct Branch {
    id: u32,
    /// What it is called.
    pub name: String,
    /// The parent branch, and the event after which this one differs; `None` for a run that was opened.
    pub origin: Option<(u32, u64)>,
    /// The run.
    pub session: Box<dyn Session>,
    /// The positions of things in the run.
    pub index: Index,
    /// The events that the user marked, each with a note that may be empty.
    pub marks: BTreeMap<u64, String>,
    /// The token that reproduces the run, since its interventions were saved.
    pub saved: Option<String>,
    /// The plan file to which they were saved.
    pub file: Option<String>,
    /// The name that it had before the user could change it.
    pub(crate) first_name: String,
    /// Its scenario, if that is known.
    pub(crate) source: Option<Rc<Source>>,
    /// Its report and its timeline.
    pub(super) overview: Overview,
}

impl Branch {
    /// Its unique number. Numbers are not reused.
    pub const fn id(&self) -> u32 {
        self.id
    }
}

/// All runs, and the number of the current one.
pub struct Branches {
    all: Vec<Branch>,
    here: usize,
    next: u32,
    has_labels: bool,
    /// The runs that the user has unfolded in the open list.
    pub(crate) unfolded: Vec<u32>,
}

impl Branches {
    /// Starts with the one run that was opened.
    pub fn new(session: Box<dyn Session>) -> Self {
        let mut branches =
            Self { all: vec![], here: 0, next: 0, has_labels: true, unfolded: vec![] };
        let name = opened_name(&*session);
        branches.add(name, None, session);
        branches
    }

    /// Adds a run and makes it the current one.
    pub(crate) fn add(
        &mut self,
        name: String,
        origin: Option<(u32, u64)>,
        mut session: Box<dyn Session>,
    ) -> u32 {
        session.use_labels(self.has_labels);
        let id = self.next;
        self.next += 1;
        let mut index = Index::of(&*session);
        let parent = origin.and_then(|(parent, _)| self.get(parent));
        let source = parent.and_then(|parent| parent.source.clone());
        if let Some(parent) = parent {
            index.continue_lanes(&parent.index);
        }
        if session.free_play().is_some() && PLAYED <= self.all.len() {
            // The first run stays, so that the user can start again.
            self.all.remove(if self.here == 1 { 2 } else { 1 });
        }
        let marks = BTreeMap::new();
        self.here = self.all.len();
        self.all.push(Branch {
            id,
            first_name: name.clone(),
            name,
            origin,
            session,
            index,
            marks,
            saved: None,
            file: None,
            source,
            overview: Overview::default(),
        });
        id
    }

    /// Gives the current branch another run.
    pub(crate) fn replace(&mut self, mut session: Box<dyn Session>) {
        session.use_labels(self.has_labels);
        let mut index = Index::of(&*session);
        if session.oldest() > 0 {
            index.continue_lanes(&self.here().index);
        }
        self.here_mut().index = index;
        self.here_mut().overview = Overview::default();
        self.here_mut().session = session;
    }

    /// Whether the runs show labels rather than whole values.
    pub(crate) const fn has_labels(&self) -> bool {
        self.has_labels
    }

    /// Makes all runs show labels, or whole values.
    pub fn use_labels(&mut self, has_labels: bool) {
        self.has_labels = has_labels;
        for branch in &mut self.all {
            branch.session.use_labels(has_labels);
        }
    }

    /// The current branch.
    pub fn here(&self) -> &Branch {
        &self.all[self.here]
    }

    /// The current branch for modification.
    pub(crate) fn here_mut(&mut self) -> &mut Branch {
        &mut self.all[self.here]
    }

    /// All of them, in the order in which they were made.
    pub fn all(&self) -> &[Branch] {
        &self.all
    }

    /// The branch with this number.
    pub fn get(&self, id: u32) -> Option<&Branch> {
        self.all.iter().find(|branch| branch.id == id)
    }

    /// The same, for modification.
    pub fn get_mut(&mut self, id: u32) -> Option<&mut Branch> {
        self.all.iter_mut().find(|branch| branch.id == id)
    }

    /// Makes the branch with this number the current one. Returns whether it exists.
    pub(crate) fn turn_to(&mut self, id: u32) -> bool {
        let place = self.all.iter().position(|branch| branch.id == id);
        self.here = place.unwrap_or(self.here);
        place.is_some()
    }

    /// The branch `id` and all its descendants.
    fn family(&self, id: u32) -> Vec<u32> {
        let mut family = vec![id];
        // Descendants come after their parents.
        for branch in &self.all {
            if branch.origin.is_some_and(|(parent, _)| family.contains(&parent)) {
                family.push(branch.id);
            }
        }
        family
    }

    /// Removes `id` and its descendants. Returns how many branches were removed.
    ///
    /// # Errors
    /// If one of them is the current one or was opened: what to do instead.
    fn remove(&mut self, id: u32) -> Result<usize, &'static str> {
        let family = self.family(id);
        let here = self.here().id;
        if family.contains(&here) {
            return Err("you are in this run or in a branch of it: open another one first");
        }
        if self.get(id).is_some_and(|branch| branch.origin.is_none()) {
            return Err("the original run cannot be deleted");
        }
        self.all.retain(|branch| !family.contains(&branch.id));
        self.turn_to(here);
        Ok(family.len())
    }

    /// All branches with their depth. Each comes after its parent.
    pub(crate) fn tree(&self) -> Vec<(usize, &Branch)> {
        let mut tree: Vec<(usize, &Branch)> = vec![];
        for branch in &self.all {
            let parent = branch
                .origin
                .and_then(|(parent, _)| tree.iter().position(|(_, other)| other.id == parent));
            let Some(parent) = parent else {
                tree.push((0, branch));
                continue;
            };
            let depth = tree[parent].0 + 1;
            let behind = tree[parent + 1..].iter().take_while(|(other, _)| depth <= *other).count();
            tree.insert(parent + 1 + behind, (depth, branch));
        }
        tree
    }
}

/// The name of a run that was opened.
fn opened_name(session: &dyn Session) -> String {
    let header = session.header();
    let bugs = if header.bugs.is_empty() {
        String::new()
    } else {
        format!(" bug {}", header.bugs.join(","))
    };
    format!("{}@{}{bugs}", header.scenario, header.seed)
}

/// The name of a run with this last intervention.
fn fork_name(case: Option<&Case>) -> String {
    let last = case.and_then(|case| case.interventions.last());
    last.map(|item| describe::action(&item.action)).unwrap_or_default()
}

impl Model {
    /// Creates a run with this intervention at the cursor and switches to it. If that is impossible, reports the
    /// reason.
    pub fn intervene(&mut self, action: &Intervention<Json>) {
        if let Err(problem) = self.try_intervene(action) {
            self.problem(problem);
        }
    }

    /// Creates a run with this intervention at the cursor and switches to it.
    ///
    /// # Errors
    /// Why that is impossible. If the protocol refuses an operation, this is its own message.
    pub fn try_intervene(&mut self, action: &Intervention<Json>) -> Result<(), String> {
        let fork = self.session().fork(action).map_err(|error| error.to_string())?;
        self.reseeds += u64::from(matches!(action, Intervention::Reseed(_)));
        let name = self.request_name(action).unwrap_or_else(|| fork_name(fork.case()));
        self.open_fork(name.clone(), self.with_time_for_consequences(fork));
        // Otherwise the headline tells the change, and a message would cover the footer with its `u undo`.
        if self.session().had_no_effect() {
            self.problem(format!("`{name}` has no effect here: u undoes it"));
        }
        Ok(())
    }

    /// The words of free play for a request that it offers.
    fn request_name(&self, action: &Intervention<Json>) -> Option<String> {
        let Intervention::Request { operation, to: Some(Target::Node(node)), .. } = action else {
            return None;
        };
        let request = self.requests().into_iter().find(|it| it.operation == *operation)?;
        Some(format!("{} at {node}", request.label))
    }

    /// Switches to a run that differs from this one after the cursor.
    pub(crate) fn open_fork(&mut self, name: String, fork: Box<dyn Session>) {
        let (here, left) = (self.cursor(), self.branches.here().id);
        let marks = self.branches.here().marks.range(..=here);
        let marks = marks.map(|(event, note)| (*event, note.clone())).collect();
        self.branches.add(name, Some((left, here)), fork);
        self.branches.here_mut().marks = marks;
        self.show_other();
    }

    /// Adds a run that was opened beside the first one, without switching to it.
    pub fn open_beside(&mut self, session: Box<dyn Session>) {
        let here = self.branches.here().id;
        let name = opened_name(&*session);
        self.branches.add(name, None, session);
        self.branches.turn_to(here);
    }

    /// The run from which a change or other flags have led to this one.
    fn previous_run(&self) -> Option<u32> {
        let parent = self.branches.here().origin.map(|(parent, _)| parent);
        parent.or_else(|| self.source()?.before)
    }

    pub(crate) fn can_undo(&self) -> bool {
        self.previous_run().is_some()
    }

    /// Returns to the parent of this run.
    pub fn undo(&mut self) {
        match self.previous_run() {
            None if self.last_change() > 0 => {
                self.say("these changes come from a file: a new change before one replaces it");
            }
            None => self.say("this run has no interventions: i adds one"),
            Some(parent) if self.branches.get(parent).is_none() => {
                self.say(format!("free play keeps only {PLAYED} runs: T shows them"));
            }
            Some(parent) => {
                self.turn_to(parent);
                self.say("back in the previous run: T shows the other one");
            }
        }
    }

    /// Switches to the run with this number.
    pub(crate) fn turn_to(&mut self, id: u32) {
        if self.branches.turn_to(id) {
            self.show_other();
            let name = self.branches.here().name.clone();
            self.say(format!("now in `{name}`"));
        }
    }

    /// Removes the run with this number and its descendants.
    pub(crate) fn remove_branch(&mut self, id: u32) {
        match self.branches.remove(id) {
            Ok(1) => self.say("deleted"),
            Ok(count) => self.say(format!("deleted, with {} branching from it", count - 1)),
            Err(problem) => self.problem(problem),
        }
    }

    pub(super) fn show_other(&mut self) {
        // Other settings can mean fewer nodes.
        let nodes = self.session().header().nodes;
        self.hidden.retain(|node| node.0 <= nodes);
        self.selected.0 = self.selected.0.min(nodes);
        self.search = None;
        self.drawing.exchange.take();
        self.drawn = Drawn::default();
        self.exploration = None;
        self.is_making = true;
        self.play.is_on = false;
        let branch = self.branches.here();
        self.watches.begin_anew(&*branch.session);
        let here = self.cursor();
        self.go(here);
    }

    /// The case that a plan file must reproduce. `None` if the user has not changed the run.
    pub fn changed_case(&self) -> Option<Case> {
        let case = self.session().case()?;
        if case.interventions.is_empty() && case.runs_until.is_none() {
            return None;
        }
        Some(match self.source() {
            Some(source) if self.is_free_play() => source.with_end(case),
            _ => case.clone(),
        })
    }

    /// Saves the interventions to a plan file and shows the command that opens it. Returns the token that reproduces the run
    /// if this succeeded.
    pub fn save(&mut self) -> Option<String> {
        let saved = match (self.changed_case(), &self.files.saver) {
            (None, _) => {
                self.say("this run has no interventions: i adds one");
                return None;
            }
            (Some(_), None) => Err(String::from("nothing can be written from here")),
            (Some(case), Some(saver)) => saver(&case),
        };
        match saved {
            Ok(Saved { path, token }) => {
                self.say(format!(
                    "written to a file; open it with: orrery tui {}",
                    shell_path(&path)
                ));
                self.branches.here_mut().file = Some(path);
                self.branches.here_mut().saved = Some(token);
            }
            Err(problem) => self.problem(problem),
        }
        self.branches.here().saved.clone()
    }

    /// The token that reproduces the run; `None` if it has unsaved interventions.
    pub fn token(&self) -> Option<String> {
        let branch = self.branches.here();
        let original = || branch.session.header().token.clone();
        branch.saved.clone().or_else(|| branch.origin.is_none().then(original))
    }
}
