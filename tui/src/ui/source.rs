//! The scenario behind a run: its description, and the runs with other settings.

use std::rc::Rc;

use orrery_harness::{Case, MarkKind, Registry, Session};
use orrery_scenarios::{Override, Scenario, Token};
use orrery_sim::SimTime;

use super::model::Model;

/// All that is needed to make a run again with other settings.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) scenario: Scenario,
    pub(super) overrides: Vec<Override>,
    pub(super) bugs: Vec<String>,
    pub(super) registry: Registry,
    /// The branch of this run without interventions.
    pub(super) root: u32,
    /// The branch with the previous settings.
    pub(super) before: Option<u32>,
}

impl Source {
    /// The run of `session` in free play, if the scenario has that.
    pub(super) fn free_play(&self, session: &dyn Session) -> Option<Box<dyn Session>> {
        session.begin_free_play(self.scenario.play(&self.overrides)?)
    }

    /// A case of free play, with a token that says how far it was played.
    pub(super) fn with_end(&self, case: &Case) -> Case {
        let mut overrides = self.overrides.clone();
        let seconds = case.stop_at.as_nanos().div_ceil(1_000_000_000);
        overrides.retain(|change| change.key != "stop_at");
        overrides.push(Override { key: "stop_at".into(), value: format!("{seconds}s") });
        let token = Token::of(&self.scenario, case.seed, &overrides, &self.bugs).to_string();
        Case { token, ..case.clone() }
    }
}

impl Model {
    /// Names the scenario of a run that has not begun. If it has a table `play`, the run becomes free play.
    pub fn set_scenario(
        &mut self,
        scenario: Scenario,
        overrides: Vec<Override>,
        bugs: Vec<String>,
        registry: Registry,
    ) {
        let root = self.branches.here().id();
        let source = Source { scenario, overrides, bugs, registry, root, before: None };
        if let Some(session) = source.free_play(self.session()) {
            self.branches.replace(session);
            self.look_ahead();
        }
        self.branches.here_mut().source = Some(Rc::new(source));
    }

    pub(super) fn source(&self) -> Option<&Source> {
        self.branches.here().source.as_deref()
    }

    /// The settings of the current run that differ from its scenario's.
    pub fn overrides(&self) -> &[Override] {
        self.source().map_or(&[], |source| &source.overrides)
    }

    /// Moves the cursor to where all nodes have started.
    pub fn go_to_started(&mut self) {
        let (mut event, mut started, mut left) = (0, 0, self.session().header().nodes);
        while 0 < left {
            event += 1;
            self.make(u64::from(self.last() < event));
            let Some(mark) = self.mark(event).filter(|mark| mark.time == SimTime::ZERO) else {
                break;
            };
            if mark.kind == MarkKind::Start {
                (started, left) = (event, left - 1);
            }
        }
        self.go(started);
    }
}
