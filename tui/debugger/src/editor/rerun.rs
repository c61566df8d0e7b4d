//! The editor in a run: it opens on the arguments of that run, and its experiment takes over at the same time.

use orrery_sim::SimTime;

use super::Editor;
use super::experiments::Experiment;
use crate::input::action::Action;
use crate::state::model::Model;
use crate::state::source::Source;
use crate::state::update::Command;

/// The number of events to make at a time.
const BIT: u64 = 256;

impl Model {
    pub(crate) fn open_editor(&mut self) {
        let Some((experiments, line)) = self.experiments.clone().zip(self.arguments()) else {
            return self
                .say("this run has no flags to edit here: `orrery tui raft` opens one that has");
        };
        self.play.is_on = false;
        self.help = None;
        self.stay();
        self.editor = Some(Editor::new(experiments, &line));
    }

    /// Executes `action` while the editor is open.
    pub(crate) fn in_editor(&mut self, action: &Action) -> Option<Command> {
        let mut editor = self.editor.take()?;
        match action {
            Action::Back => {}
            Action::Accept => {
                if editor.accept(|experiment| self.open_experiment(experiment)).is_none() {
                    self.editor = Some(editor);
                }
                // The command line may have written a note to the terminal.
                return Some(Command::Redraw);
            }
            _ => {
                editor.edit(action);
                self.editor = Some(editor);
            }
        }
        None
    }

    fn open_experiment(&mut self, experiment: Experiment) -> Result<(), String> {
        let Experiment { scenario, overrides, bugs, subject, case, remark } = experiment;
        let previous = self.source().ok_or("this run has no scenario")?.clone();
        let before = Some(self.branches.here().id());
        let source = Source { scenario, overrides, bugs, before, ..previous };
        let session = source.begin(&subject, &case)?;
        // To find the last event of a time, the next one must be made. So a hidden run is begun twice.
        let unmade = self.prediction.is_on.then(|| source.begin(&subject, &case)).transpose()?;
        let time = self.session().view().time;
        self.prediction.aim = None;
        let root = self.add_root(source.arguments(case.seed), session, source);
        let event = self.make_past(time);
        if let Some(session) = unmade {
            self.branches.replace(session);
        }
        self.turn_to(root);
        // Free play may have forgotten its start.
        if self.session().oldest() == 0 {
            self.go_to_started();
        }
        if event > self.cursor() {
            self.make(event.saturating_sub(self.last()));
            self.go(event);
        }
        self.status = None;
        if let Some(remark) = remark {
            self.say(remark);
        }
        Ok(())
    }

    /// Makes the run until `time` is over, and returns its last event by then. Time 0 stands for the start.
    fn make_past(&mut self, time: SimTime) -> u64 {
        if time == SimTime::ZERO {
            return 0;
        }
        while !self.session().is_complete() && self.end() <= time {
            self.make(BIT);
        }
        self.session().last_by(time)
    }
}
