//! The words for a protocol's data and effects: its labels, or the whole values.
//!
//! Labels are a mode of a session. Recordings, data exports and comparisons of runs use whole values, so the wording of
//! a label can change without changing a file.

use orrery_sim::context::{Effect, Ending};
use orrery_sim::journal::Change;
use orrery_sim::step::{Outcome, Passage, Reception};
use orrery_sim::{Labelled, Node, NodeId, Protocol, SimTime, World};

use crate::notation::default_label;
use crate::notation::effect::EffectKind::{Answer, Other, Send};
use crate::notation::effect::{EffectRow, FAILED};
use crate::notation::note::NoteRow;
use crate::notation::readable::with_quoted_values;
use crate::support::panics;

type Label<P> = fn(&<P as Protocol>::Config, Labelled<'_, P>) -> Option<String>;

/// Gives the line that a program has printed, if a note stands for one.
pub(super) type PrintedLine<P> = fn(&<P as Protocol>::Note) -> Option<String>;

/// Turns the data of a protocol into text.
pub struct Words<'a, P: Protocol> {
    /// `None` stands for whole values.
    labels: Option<(&'a P::Config, Label<P>)>,
    printed_line: PrintedLine<P>,
}

impl<'a, P: Protocol> Words<'a, P> {
    /// Whole values.
    pub const VALUES: Self = Self { labels: None, printed_line: |_| None };

    /// The labels of the protocol of `world` if `has_labels`, and whole values otherwise.
    pub fn new<N: Node<Protocol = P>>(world: &'a World<N>, has_labels: bool) -> Self {
        let label: Label<P> = N::label_with;
        Self { labels: has_labels.then(|| (world.config(NodeId(1)), label)), ..Self::VALUES }
    }

    /// The labels that `label` gives.
    pub(super) const fn with(
        config: &'a P::Config,
        label: Label<P>,
        printed_line: PrintedLine<P>,
    ) -> Self {
        Self { labels: Some((config, label)), printed_line }
    }

    /// Whether it uses the protocol's labels.
    pub const fn has_labels(&self) -> bool {
        self.labels.is_some()
    }

    /// Data that has no label, or whose label panics, is shown whole.
    pub fn of(&self, data: Labelled<'_, P>) -> String {
        let label =
            self.labels.and_then(|(config, label)| panics::catch(|| label(config, data)).ok()?);
        match label {
            Some(label) => with_quoted_values(label, data),
            None if self.has_labels() => default_label(data.value()),
            None => data.value().to_string(),
        }
    }

    /// A note of a node.
    pub fn note(&self, note: &P::Note) -> NoteRow {
        NoteRow { text: self.of(Labelled::Note(note)), printed_line: (self.printed_line)(note) }
    }

    /// The tree of `Value(None)` is that of a variant without content, which would hide that a read found nothing.
    pub fn output(&self, output: &P::Output) -> String {
        let text = self.of(Labelled::Output(output));
        let empty = format!("{text}(None)");
        if !self.has_labels() {
            return text;
        }
        let debug = format!("{output:?}");
        if debug == empty || text == "-" && debug == "None" { debug } else { text }
    }

    /// The outcomes of one event. The messages of a broadcast follow each other, and are put into words only once.
    pub fn outcomes(&self, outcomes: &[Outcome<P>]) -> Vec<EffectRow> {
        let mut rows = Vec::with_capacity(outcomes.len());
        for alike in outcomes.chunk_by(have_same_message) {
            let Outcome::Sent { payload, .. } = &alike[0] else {
                rows.push(self.outcome(&alike[0]));
                continue;
            };
            let label = self.of(Labelled::Message(payload));
            for outcome in alike {
                if let Outcome::Sent { message, passage, .. } = outcome {
                    rows.push(sent(message.to, &label, passage));
                }
            }
        }
        rows
    }

    fn outcome(&self, outcome: &Outcome<P>) -> EffectRow {
        match outcome {
            Outcome::Sent { message, payload, passage, .. } => {
                sent(message.to, &self.of(Labelled::Message(payload)), passage)
            }
            Outcome::Forged { message, truth } => {
                let truth = self.of(Labelled::Message(truth));
                Other.with(format!("lie to {}: the truth is {truth}", message.to))
            }
            Outcome::Withheld { message, payload, .. } => {
                let label = self.of(Labelled::Message(payload));
                Other.with(format!("withhold from {} {label}", message.to))
            }
            Outcome::Replayed { first, .. } => Send.with(format!("{first} once more")),
            Outcome::TimerSet { timer, due } => {
                let timer = self.of(Labelled::Timer(timer));
                Other.with(match due {
                    Some(due) => format!("timer {timer} due {due}"),
                    None => format!("timer {timer} never due: the clock stands still"),
                })
            }
            Outcome::Done(done) => self.effect(done),
            Outcome::Completed { operation, ending, reception } => {
                let remark = match reception {
                    Reception::Received => "",
                    Reception::Unawaited => " (nobody waits for it)",
                    Reception::Lost => " (lost)",
                };
                Answer.with(format!("{operation} {}{remark}", self.ending(ending)))
            }
            Outcome::Waits(waiting) => {
                Other.with(format!("wait for the disk: {}", self.effect(waiting)))
            }
            Outcome::LostInCrash(lost) => {
                Other.with(format!("lost in the crash: {}", self.effect(lost)))
            }
        }
    }

    /// An effect that a handler has requested.
    pub fn effect(&self, effect: &Effect<P>) -> EffectRow {
        match effect {
            Effect::Send { to, message } => {
                Send.with(format!("{to} {}", self.of(Labelled::Message(message))))
            }
            Effect::SetTimer { timer, deadline } => Other
                .with(format!("timer {} at local {deadline:?}", self.of(Labelled::Timer(timer)))),
            Effect::CancelTimer { timer } => {
                Other.with(format!("cancel timer {}", self.of(Labelled::Timer(timer))))
            }
            Effect::Write(change) => {
                Other.with(self::change(change, |record| self.of(Labelled::Record(record))))
            }
            Effect::Sync { in_background: false } => Other.with("sync, and wait for the disk"),
            Effect::Sync { in_background: true } => Other.with("sync in the background"),
            Effect::Note(note) => Other.with(format!("note {}", self.of(Labelled::Note(note)))),
            Effect::Stop => Other.with("stop"),
            Effect::Complete { operation, ending } => {
                Answer.with(format!("{operation} {}", self.ending(ending)))
            }
        }
    }

    fn ending(&self, ending: &Ending<P::Output>) -> String {
        match ending {
            Ending::Ok(output) => self.output(output),
            Ending::Fail => String::from(FAILED),
            Ending::Unknown => String::from("unknown"),
            Ending::Elsewhere(Some(node)) => format!("ask {node} instead"),
            Ending::Elsewhere(None) => String::from("ask another node"),
            Ending::HandedOver(Some(node)) => format!("no longer here, ask {node} instead"),
            Ending::HandedOver(None) => String::from("no longer here, ask another node"),
        }
    }
}

fn have_same_message<P: Protocol>(one: &Outcome<P>, other: &Outcome<P>) -> bool {
    match (one, other) {
        (Outcome::Sent { payload: one, .. }, Outcome::Sent { payload: other, .. }) => one == other,
        _ => false,
    }
}

fn sent(to: NodeId, label: &str, passage: &Passage) -> EffectRow {
    Send.with(format!("{to} {label} ({})", passage_words(passage)))
}

fn passage_words(passage: &Passage) -> String {
    let again = |copy: &Option<SimTime>| {
        copy.map_or(String::new(), |copy| format!(", doubled, again {copy}"))
    };
    match passage {
        Passage::Arrives { at, copy } => format!("arrives {at}{}", again(copy)),
        Passage::Damaged { at, copy } => format!("arrives damaged {at}{}", again(copy)),
        Passage::Lost => String::from("lost"),
        Passage::QueueFull => String::from("lost: no room on the link"),
        Passage::NoLink => String::from("lost: there is no such link"),
        Passage::Held => String::from("held back"),
    }
}

/// A change to a journal in one line.
pub fn change<R>(change: &Change<R>, words: impl Fn(&R) -> String) -> String {
    match change {
        Change::Append(record) => format!("write {}", words(record)),
        Change::Truncate(keep) => format!("truncate the journal to {keep} records"),
        Change::Checkpoint(records) => format!("replace the journal by {} records", records.len()),
    }
}
