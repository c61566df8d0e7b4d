//! What a row carries in its texts.

use orrery_sim::plan::ActionKind;

use super::effect::EffectKind;
use super::failure::without_source;
use crate::view::events::fault::{Fault, FaultKind, Lasting, Links};
use crate::view::events::recorded_text::{UNCHANGED, sides};
use crate::view::events::row::{Row, RowKind};

const TIMER: &str = "timer ";

/// How a note begins that is a line of a traced program.
const PRINTED: &str = "print: ";

impl Row {
    /// The note for a line of a traced program.
    #[doc(hidden)]
    pub fn note_of_line(line: &str) -> String {
        format!("{PRINTED}{line}")
    }

    /// The line in such a note.
    #[doc(hidden)]
    pub fn line_of_note(note: &str) -> Option<&str> {
        note.strip_prefix(PRINTED)
    }

    /// The details of its effects of one kind.
    pub fn effects_of(&self, kind: EffectKind) -> impl Iterator<Item = &str> {
        let effects = self.effects.iter().filter_map(|line| EffectKind::of(line));
        effects.filter_map(move |(other, detail)| (other == kind).then_some(detail))
    }

    /// Its title, in which a cut names its sides: `cut n1 n2 | n3`. The title itself, which recordings compare, has only the node that
    /// is isolated or is a bridge.
    pub fn title_with_sides(&self) -> String {
        match (&self.kind, self.node) {
            (RowKind::Fault { word, pairs }, Some(node)) if !pairs.is_empty() => {
                let is_bridge = pairs.iter().all(|(from, to)| *from != node && *to != node);
                let bridge =
                    if is_bridge { format!(", with {node} as a bridge") } else { String::new() };
                let whole = format!("{word} {}{bridge}", sides(pairs));
                self.title.replacen(&format!("{word} {node}"), &whole, 1)
            }
            _ => self.title.clone(),
        }
    }

    /// What the title of a fault says in brackets, such as the length of a clock's jump.
    #[doc(hidden)]
    pub fn fault_detail(&self) -> Option<&str> {
        self.title.split_once(" (")?.1.strip_suffix(')')
    }

    /// The rate that a fault gives to a clock, in parts per billion.
    #[doc(hidden)]
    pub fn clock_rate(&self) -> Option<i64> {
        self.fault_detail()?.split_once(" ppb")?.0.parse().ok()
    }

    /// The fault of a recorded row, among so many nodes. A recording has only the text, and no distributions or roles.
    pub(crate) fn recorded_fault(&self, nodes: u32) -> Option<Fault> {
        let RowKind::Fault { word, pairs } = &self.kind else { return None };
        if self.fault_detail() == Some(UNCHANGED) {
            return None;
        }
        let kind = match ActionKind::of_word(word)? {
            ActionKind::Crash => FaultKind::Crash,
            ActionKind::Restart => FaultKind::Restart,
            ActionKind::Pause => FaultKind::Pause,
            ActionKind::Resume => FaultKind::Resume,
            ActionKind::Wipe => FaultKind::Wipe,
            ActionKind::Calm => FaultKind::Calm,
            ActionKind::ClockRate => FaultKind::ClockRate(self.clock_rate()?),
            ActionKind::Cut | ActionKind::Flap => FaultKind::Cut(Links::of(pairs.clone(), nodes)?),
            ActionKind::Heal if !pairs.is_empty() => {
                FaultKind::Heal { ended: vec![Lasting::Partition], rest: None }
            }
            _ => return None,
        };
        // An action that has found no node waits for one.
        (self.node.is_some() || !kind.is_of_node()).then(|| Fault::new(kind, self.node))
    }

    /// The title of the event in which a timer fires.
    pub(crate) fn timer_title(timer: &str) -> String {
        format!("{TIMER}{timer}")
    }

    /// The timer that fires in it.
    #[doc(hidden)]
    pub fn timer(&self) -> Option<&str> {
        if self.kind == RowKind::Timer { self.title.strip_prefix(TIMER) } else { None }
    }

    /// Whether it is the output of a program in real time, which reaches the engine as a timer.
    pub fn is_program_output(&self) -> bool {
        self.kind == RowKind::Timer && !self.title.starts_with(TIMER)
    }

    /// Its [violation](Self::violation) without the source of the rule.
    pub fn violated_rule(&self) -> Option<&str> {
        self.violation.as_deref().map(without_source)
    }
}
