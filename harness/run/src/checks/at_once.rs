//! Judges a history while the run executes, so that the run ends at the event that makes the history non-linearizable.

use orrery_check::linearizability::{Live, Refusal, Stop};
use orrery_check::subject::{Options, subject};
use orrery_sim::Sequence;
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::erased::AnyProtocol;

use crate::checks::administration::Kinds;
use crate::histories::history::{Judgement, RecordWriter};
use crate::protocol::definition::Definition;
use crate::verdict::report::Failure;

/// Checks a whole history against the model with this name.
pub(crate) type CheckLinearizable =
    fn(&dyn Definition, &str, &Sequence<HistoryEntry<AnyProtocol>>) -> Result<Judgement, String>;

/// How the history is checked during the run.
#[derive(Default)]
enum Way {
    /// Not decided yet.
    #[default]
    New,
    /// Incrementally, entry by entry.
    Live(Box<dyn Live>),
    /// As a whole after each answer. This is necessary if the protocol has a model of its own, or if a response came too
    /// late for the incremental checker.
    Whole,
    /// Only at the end of the run, because earlier checks take too long.
    Later,
}

/// How far a history has been judged. A copy starts from scratch and catches up after the next event, which keeps
/// copies of a run small.
#[derive(Default)]
pub(crate) struct OnlineLinearizability {
    way: Way,
    writer: RecordWriter,
    taken: usize,
}

impl Clone for OnlineLinearizability {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl OnlineLinearizability {
    /// Checks the entries that are new since the last call, and returns what is wrong, if anything. An undecided check
    /// is not reported here, because the end of the run checks again.
    pub(crate) fn check_new_entries(
        &mut self,
        check: CheckLinearizable,
        definition: &dyn Definition,
        model: &str,
        history: &Sequence<HistoryEntry<AnyProtocol>>,
        administrative: &Kinds,
    ) -> Option<Failure> {
        if history.len() == self.taken {
            return None;
        }
        if matches!(self.way, Way::New) {
            let start = subject(model).and_then(|subject| subject.live);
            let live = start.and_then(|start| start(&Options::default()).ok());
            self.way = live.map_or(Way::Whole, Way::Live);
        }
        let is_suspect = self.is_suspect(history, administrative.all());
        self.taken = history.len();
        if !is_suspect {
            return None;
        }
        match check(definition, model, &administrative.for_checkers(history)) {
            Ok(Judgement::Violated(failure)) => Some(Failure::clone(&failure)),
            Ok(Judgement::Holds) => None,
            Ok(Judgement::Unknown(_)) | Err(_) => {
                self.way = Way::Later;
                None
            }
        }
    }

    /// Whether the new entries can have violated linearizability.
    fn is_suspect(
        &mut self,
        history: &Sequence<HistoryEntry<AnyProtocol>>,
        administrative: &[&str],
    ) -> bool {
        for entry in (self.taken..history.len()).filter_map(|place| history.get(place)) {
            let Way::Live(live) = &mut self.way else {
                if matches!(self.way, Way::Whole) && matches!(entry.what, HistoryKind::Ok(_)) {
                    return true;
                }
                continue;
            };
            let Some(record) = self.writer.record(entry, administrative) else { continue };
            match live.push(&record) {
                Ok(()) => {}
                Err(Stop::Refused(Refusal::Violated { .. })) => return true,
                Err(Stop::Refused(Refusal::Unknown { .. })) => {
                    self.way = Way::Whole;
                    return true;
                }
                // The check at the end of the run reports what is wrong.
                Err(Stop::Refused(Refusal::NotAHistory(_)) | Stop::Unread(_)) => {
                    self.way = Way::Later;
                }
            }
        }
        false
    }
}
