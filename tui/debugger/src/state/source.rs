//! The scenario behind a run: its description, and the runs with other settings.

use std::rc::Rc;

use orrery_explain::events::MarkKind;
use orrery_explain::session::Session;
use orrery_harness::{Registry, Subject};
use orrery_run::spec::Case;
use orrery_scenarios::{Override, Scenario, Setting, Token};
use orrery_sim::SimTime;

use super::branches::Branch;
use super::free_play::with_end;
use super::model::Model;
use crate::input::action::Pane;

/// The most nodes whose setup is skipped when a run opens, and the most events for each.
const SET_UP_NODES: usize = 128;
const SET_UP_EVENTS: usize = 4;

/// All that is needed to make a run again with other settings.
#[derive(Clone)]
pub(crate) struct Source {
    pub(crate) scenario: Scenario,
    pub(crate) overrides: Vec<Override>,
    pub(crate) bugs: Vec<String>,
    pub(crate) registry: Registry,
    /// The branch of this run without interventions.
    pub(crate) root: u32,
    /// The branch with the previous settings.
    pub(crate) before: Option<u32>,
}

impl Source {
    /// The run of `session` in free play, if the scenario has that.
    pub(crate) fn free_play(&self, session: &dyn Session) -> Option<Box<dyn Session>> {
        session.begin_free_play(self.scenario.play(&self.overrides)?)
    }

    /// Begins the run of a case of this scenario.
    pub(crate) fn begin(&self, subject: &Subject, case: &Case) -> Result<Box<dyn Session>, String> {
        let session = subject.begin(case).map_err(|error| error.to_string())?;
        let mut session = self.free_play(&*session).unwrap_or(session);
        if self.scenario.is_script() {
            session.mark_as_script();
        }
        Ok(session)
    }

    pub(crate) fn arguments(&self, seed: u64) -> String {
        crate::arguments::of_run(&self.scenario, seed, &self.overrides, &self.bugs)
    }

    /// A case of free play, with a token that says how far it was played and how its history was checked.
    pub(crate) fn with_end(&self, case: &Case) -> Case {
        let overrides = with_end(&self.overrides, case);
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
        if scenario.is_script() {
            self.session_mut().mark_as_script();
        }
        let source = Source { scenario, overrides, bugs, registry, root, before: None };
        if let Some(session) = source.free_play(self.session()) {
            self.branches.replace(session);
            self.look_ahead();
            self.pane = Pane::Network;
        }
        self.branches.here_mut().source = Some(Rc::new(source));
    }

    pub(crate) fn source(&self) -> Option<&Source> {
        self.branches.here().source.as_deref()
    }

    /// The arguments of `orrery tui` for this run without its interventions, if it has a scenario.
    pub(crate) fn arguments(&self) -> Option<String> {
        Some(self.source()?.arguments(self.session().header().seed))
    }

    /// Adds a run of `source` that branches from no other, and returns its number.
    pub(crate) fn add_root(
        &mut self,
        name: String,
        session: Box<dyn Session>,
        source: Source,
    ) -> u32 {
        let root = self.branches.add(name, None, session);
        self.branches.here_mut().source = Some(Rc::new(Source { root, ..source }));
        root
    }

    /// The settings of the current run that differ from its scenario's.
    pub fn overrides(&self) -> &[Override] {
        self.source().map_or(&[], |source| &source.overrides)
    }

    /// The settings that the scenario names.
    pub(crate) fn named_settings(&self) -> Vec<Setting> {
        self.source().map_or_else(Vec::new, |source| source.scenario.settings(&source.overrides))
    }

    /// The settings that the scenario names, and that this run has changed.
    pub(crate) fn changed_settings(&self) -> Vec<Setting> {
        if self.overrides().is_empty() {
            return vec![];
        }
        self.named_settings().into_iter().filter(|setting| setting.current > 0).collect()
    }

    /// Whether the open page is the description with the settings.
    pub(crate) const fn is_in_about(&self) -> bool {
        self.help.is_some() && self.has_about
    }

    pub(crate) fn open_about(&mut self) {
        if self.source().is_none() {
            return self
                .say("only a run that was opened from a scenario has a description and settings");
        }
        (self.help, self.has_about, self.is_making, self.play.is_on) = (Some(0), true, true, false);
    }

    /// Switches to the run in which the setting with this digit has its next value.
    pub(crate) fn change_setting(&mut self, digit: char) -> Result<(), String> {
        let setting = self.named_settings().into_iter().zip('1'..).find(|(_, key)| *key == digit);
        let ((setting, _), source) =
            setting.zip(self.source()).ok_or_else(|| format!("there is no setting {digit}"))?;
        let (next, seed) = (setting.next(), self.session().header().seed);
        let source = Source {
            overrides: next.overrides.clone(),
            before: Some(source.root),
            ..source.clone()
        };
        let case =
            source.scenario.case(&source.registry, Some(seed), &source.overrides, &source.bugs);
        let case =
            case.map_err(|errors| errors.plain().lines().next().unwrap_or_default().to_owned())?;
        let subject =
            source.registry.get(&case.protocol).ok_or("this program lacks the protocol")?;
        let fitted = source.scenario.fit(subject, case).map_err(|error| error.to_string())?;
        let session = source.begin(&fitted.subject, &fitted.case)?;
        let root = self.add_root(format!("{} {}", setting.label, next.label), session, source);
        self.turn_to(root);
        self.go_to_started();
        self.status = None;
        Ok(())
    }

    /// The run whose numbers stand beside this one's: without its interventions, or else with the previous settings.
    pub(crate) fn baseline(&self) -> Option<&Branch> {
        let source = self.source().filter(|_| !self.is_free_play() && !self.is_hiding())?;
        let is_changed = self.branches.here().origin.is_some();
        let baseline = self.branches.get(if is_changed { source.root } else { source.before? });
        // Free play has no end, and so no numbers.
        baseline.filter(|branch| branch.session.free_play().is_none())
    }

    /// The branch of the baseline, if its numbers are wanted and it is not complete.
    pub(crate) fn unmeasured(&self) -> Option<u32> {
        self.baseline()
            .filter(|branch| self.is_in_about() && !branch.session.is_complete())
            .map(Branch::id)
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
        self.skip_empty_figure();
        self.drawing.start = self.cursor();
    }

    /// Some nodes have nothing to draw before their first messages, such as those of a ring. Goes to where all have, if that is
    /// soon and nothing is told before.
    fn skip_empty_figure(&mut self) {
        let start = self.cursor();
        let nodes = self.session().header().nodes as usize;
        if self.is_hiding() || nodes > SET_UP_NODES || self.undrawn_nodes() < nodes {
            return;
        }
        for event in (start + 1..).take(SET_UP_EVENTS * nodes) {
            self.make(u64::from(self.last() < event));
            let Some(mark) = self.mark(event) else { break };
            if mark.is_narrated()
                || !matches!(mark.kind, MarkKind::Timer | MarkKind::Synced | MarkKind::Arrive(_))
            {
                break;
            }
            self.go(event);
            if self.undrawn_nodes() == 0 {
                return;
            }
        }
        self.go(start);
    }

    fn undrawn_nodes(&self) -> usize {
        let figure = self.session().figure();
        let sketches = figure.nodes.iter().map(|node| &node.sketch);
        sketches
            .filter(|sketch| {
                sketch.columns.is_empty() && sketch.strips.is_empty() && sketch.dot.is_none()
            })
            .count()
    }
}
