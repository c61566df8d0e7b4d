//! Decides whether today's code makes the run of a recording.
//!
//! | the recording is of | it is the same run if |
//! |---|---|
//! | this release | all events, all changes of state and the report are equal, except for the source that a failure cites |
//! | another release | the events have the same times, nodes and kinds, and the clients' history and the verdict are the same |
//!
//! Digests, private names and sentences may change between releases, so they do not count then.

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use orrery_sim::{NodeId, Value};

use super::change::{NodeChange, OperationChange};
use super::lines::{KindLine, RecordingEnd, Text};
use super::values::{self, Mismatch};
use super::{Line, Part, Reader, RecordingError};

/// How a run on today's code relates to its recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Likeness {
    /// It is the same run.
    Same,
    /// It is the same run, but a message or a node holds another value.
    SameEvents(OtherValue),
    /// It is another run.
    Different(Difference),
}

/// The first value that differs between two runs with the same events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OtherValue {
    /// The number of the event.
    pub event: u64,
    /// Where the value is, such as `n2.log[3].term`.
    pub place: String,
    /// The value in the recording.
    pub recorded: String,
    /// The value on today's code.
    pub now: String,
}

/// The first difference between two runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The number of the event; `None` if only the results differ.
    pub event: Option<u64>,
    /// The fields of the event or the result in the recording. Null if that run has ended before.
    pub recorded: Json,
    /// The same on today's code.
    pub now: Json,
}

/// Compares a recording with the lines of a new run, one event at a time.
pub struct Comparison {
    reader: Reader,
    lines: Box<dyn Iterator<Item = Line>>,
    /// What is known about the events so far.
    likeness: Likeness,
    has_ended: bool,
    recorded_states: States,
    current_states: States,
}

impl Comparison {
    /// `reader` must be before its first event.
    pub fn new(reader: Reader, lines: Box<dyn Iterator<Item = Line>>) -> Self {
        let nodes = reader.header().nodes as usize;
        Self {
            reader,
            lines,
            likeness: Likeness::Same,
            has_ended: false,
            recorded_states: States(vec![Value::Null; nodes]),
            current_states: States(vec![Value::Null; nodes]),
        }
    }

    /// Compares all remaining events and the results. Also returns the reader, which is then at its end.
    ///
    /// # Errors
    /// If the recording is cut short or damaged, also after the first difference. Such a file proves nothing.
    pub fn finish(mut self) -> Result<(Likeness, Reader), RecordingError> {
        while !self.has_ended {
            self.advance()?;
        }
        while self.reader.next_event()?.is_some() {}
        Ok((self.likeness, self.reader))
    }

    /// Compares the next event, or the results after the last one.
    pub(super) fn advance(&mut self) -> Result<(), RecordingError> {
        if self.has_ended {
            return Ok(());
        }
        let line = self.lines.find(|line| matches!(line.part, Part::Event(_) | Part::End(_)));
        let line = line.expect("the lines of a run have an end");
        let recorded = self.reader.next_event()?;
        let difference = match (recorded, &line.part) {
            (Some(recorded), Part::Event(_)) => {
                self.compare_events(recorded.number, &recorded.text, &line.text)?
            }
            (Some(recorded), _) => Some(Difference {
                event: Some(recorded.number),
                recorded: self.shown(&recorded.text)?,
                now: Json::Null,
            }),
            (None, Part::Event(number)) => Some(Difference {
                event: Some(*number),
                recorded: Json::Null,
                now: self.shown(&line.text)?,
            }),
            (None, _) => {
                self.has_ended = true;
                self.compare_results(&self.reader.parse(&line.text)?)
            }
        };
        if let Some(difference) = difference {
            self.likeness = Likeness::Different(difference);
            self.has_ended = true;
        }
        Ok(())
    }

    fn is_of_this_release(&self) -> bool {
        self.reader.header().is_of_this_release()
    }

    fn compare_events(
        &mut self,
        number: u64,
        recorded: &str,
        now: &str,
    ) -> Result<Option<Difference>, RecordingError> {
        let is_same = if self.is_of_this_release() {
            recorded == now
        } else {
            self.compare_between_releases(number, recorded, now)?
        };
        if is_same {
            return Ok(None);
        }
        let (recorded, now) = (self.shown(recorded)?, self.shown(now)?);
        Ok(Some(Difference { event: Some(number), recorded, now }))
    }

    /// Returns whether two lines are the same event. If they are, it also looks for the first other value.
    fn compare_between_releases(
        &mut self,
        number: u64,
        recorded: &str,
        now: &str,
    ) -> Result<bool, RecordingError> {
        let recorded: Happening = self.reader.parse(recorded)?;
        let now: Happening = self.reader.parse(now)?;
        if !recorded.is_same_event(&now) {
            return Ok(false);
        }
        if self.likeness == Likeness::Same {
            self.recorded_states.apply(&recorded).map_err(|what| self.reader.corrupt(what))?;
            self.current_states.apply(&now).expect("a new change fits its own state");
            if let Some(Mismatch { place, recorded, now }) = self.first_other_value(&recorded, &now)
            {
                self.likeness =
                    Likeness::SameEvents(OtherValue { event: number, place, recorded, now });
            }
        }
        Ok(true)
    }

    fn first_other_value(&self, recorded: &Happening, now: &Happening) -> Option<Mismatch> {
        if let Some(mismatch) = values::in_texts(&recorded.payload, &now.payload) {
            return Some(mismatch.within("payload"));
        }
        let mut changed = recorded.change.nodes.iter().chain(&now.change.nodes);
        changed.find_map(|change| {
            let node = change.id.0;
            let states = (self.recorded_states.of(node), self.current_states.of(node));
            if let Some(mismatch) = values::in_trees(states.0, states.1) {
                return Some(mismatch.within(&node.to_string()));
            }
            let mismatch = values::in_texts(&recorded.records_of(node), &now.records_of(node))?;
            Some(mismatch.within(&format!("the new records of {node}")))
        })
    }

    fn compare_results(&self, now: &RecordingEnd) -> Option<Difference> {
        let result = |end: &RecordingEnd| {
            if !self.is_of_this_release() {
                return json!({ "verdict": end.verdict });
            }
            let mut result = json!(end.report);
            result["stats"] = json!(end.stats);
            // The token says how the run was asked for, and nothing about its result.
            result["token"] = Json::Null;
            // The source of a rule can be a page of the manual, which may move.
            if let Some(source) = result.pointer_mut("/violation/source") {
                *source = Json::Null;
            }
            result
        };
        let recorded = result(self.reader.end().expect("the reader is after the last event"));
        let now = result(now);
        (recorded != now).then_some(Difference { event: None, recorded, now })
    }

    /// The fields of an event that count. Between releases, its title is added for the reader.
    fn shown(&self, line: &str) -> Result<Json, RecordingError> {
        if self.is_of_this_release() {
            return self.reader.parse(line);
        }
        let Happening { t, node, event, kind, change, .. } = self.reader.parse(line)?;
        Ok(
            json!({ "t": t, "node": node, "event": event, "kind": kind, "history": change.operations }),
        )
    }
}

/// The parts of an event's line that are compared between releases.
#[derive(Deserialize)]
struct Happening {
    t: u64,
    node: Option<Text<NodeId>>,
    event: String,
    kind: KindLine,
    #[serde(default)]
    payload: String,
    change: Changes,
}

#[derive(Deserialize)]
struct Changes {
    #[serde(default)]
    nodes: Vec<NodeChange>,
    #[serde(default)]
    operations: Vec<OperationChange>,
}

impl Happening {
    fn is_same_event(&self, other: &Self) -> bool {
        self.t == other.t
            && self.node == other.node
            && self.kind == other.kind
            && self.change.operations == other.change.operations
    }

    /// The records that the event has added to the journal of `node`, as the text of a list.
    fn records_of(&self, node: NodeId) -> String {
        let change = self.change.nodes.iter().find(|change| change.id.0 == node);
        let journal = change.and_then(|change| change.journal.as_ref());
        let records = journal.map_or(&[][..], |(_, _, new_records)| new_records);
        format!("[{}]", records.join(", "))
    }
}

/// The state of each node of one run. Lines hold only changes, whose paths have the private names.
struct States(Vec<Value>);

impl States {
    fn apply(&mut self, happening: &Happening) -> Result<(), String> {
        for change in &happening.change.nodes {
            if let Some((state, change)) =
                self.0.get_mut(change.id.0.index()).zip(change.state.as_ref())
            {
                change.apply(state)?;
            }
        }
        Ok(())
    }

    fn of(&self, node: NodeId) -> &Value {
        self.0.get(node.index()).unwrap_or(&Value::Null)
    }
}
