//! Selects the events of the calls that a failure cites: their retries, their entries, and the snapshots that carried them.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::verdict::Failure;
use orrery_sim::{EventTime, NodeId};
use serde_json::Value as Json;

use super::calls::{Call, Calls, Method};
use crate::lab::moments::{Moment, Moments};
use crate::lab::rules;
use crate::lab::server::Note;
use crate::lab::story::{MILESTONES, Selection};

/// So many of the first and of the last requests of a call are told, and as many of its entries.
const ATTEMPTS: usize = 2;
/// How many of the last requests that move the key's shard are told.
const MOVES: usize = 6;

/// Says what the nodes are.
pub(in crate::lab) fn heading(config: &Json) -> String {
    let mut sentences = vec![];
    let mut last = 0;
    for (gid, size) in super::groups(config) {
        let first = last + 1;
        last += size;
        sentences.push(match (gid, size) {
            (0, 1) if first > 1 => format!("n{first} stores the configurations."),
            (0, 1) => String::from("The server is n1."),
            (0, _) => format!("Server 1 is n1, and server 0 is n{last}."),
            _ => format!("Group {gid} is n{first} to n{last}, with n{last} as server 0."),
        });
    }
    format!("{} The clients run on n{}.", sentences.join(" "), last + 1)
}

/// Whether a group joins that has left before.
pub(in crate::lab) fn has_rejoin(moments: &Moments) -> bool {
    moments.values().flat_map(|moment| &moment.notes).any(|note| {
        // Configuration 2 has both groups.
        matches!(note, Note::Invoked(it) if it.joining.is_some() && it.configuration > Some(2))
    })
}

/// `None` if the failure cites no call.
pub(in crate::lab) fn select(moments: &Moments, failure: &Failure) -> Option<Selection> {
    let mut calls = Calls::default();
    for moment in moments.values() {
        for note in &moment.notes {
            calls.observe(note, EventTime::new(moment.event, moment.time));
        }
    }
    let is_cited = |call: &&Call| failure.facts.iter().any(|it| it.starts_with(&call.citation()));
    let cited: Vec<&Call> = calls.iter().filter(is_cited).collect();
    let first = *cited.first()?;
    let mut story =
        Story { moments, calls: &calls, selection: Selection::new(), servers: BTreeSet::new() };
    for call in &cited {
        story.add_call(call);
        story.add_attempts(call);
    }
    for call in &cited {
        story.add_entries(call);
    }
    story.add_snapshots(first);
    story.add_disorder();
    story.add_delays(first);
    story.add_moves(first);
    story.add_milestones();
    if failure.rule == rules::NO_PANIC.name
        && let Some(last) = moments.get(&failure.event)
    {
        story.add(last, String::from("panics"));
    }
    Some(story.selection)
}

struct Story<'a> {
    moments: &'a Moments,
    calls: &'a Calls,
    selection: Selection,
    /// The servers that the cited calls have asked last.
    servers: BTreeSet<NodeId>,
}

/// The first and the last items of a long list.
fn ends<T>(mut items: Vec<T>) -> Vec<T> {
    if items.len() > 2 * ATTEMPTS {
        items.drain(ATTEMPTS..items.len() - ATTEMPTS);
    }
    items
}

impl<'a> Story<'a> {
    fn notes(&self) -> impl DoubleEndedIterator<Item = (&'a Moment, &'a Note)> + use<'a> {
        self.moments.values().flat_map(|moment| moment.notes.iter().map(move |note| (moment, note)))
    }

    fn add(&mut self, moment: &Moment, change: String) {
        let changes = &mut self.selection.entry(moment.event).or_default().changes;
        if !changes.contains(&change) {
            changes.push(change);
        }
    }

    fn add_message(&mut self, moment: &Moment) {
        self.selection.entry(moment.event).or_default().shows_input = true;
    }

    fn is_on_asked_server(&self, moment: &Moment) -> bool {
        moment.node.is_some_and(|node| self.servers.contains(&node))
    }

    fn add_call(&mut self, call: &Call) {
        let invocation = &call.invocation;
        for (moment, note) in self.notes() {
            match note {
                Note::Invoked(it) if it.call == invocation.call => {
                    self.add(moment, it.to_string());
                }
                Note::Returned(it) if it.call == invocation.call => {
                    let text =
                        format!("{:?} of client {} {it}", invocation.method, invocation.client);
                    self.add(moment, text);
                }
                _ => {}
            }
        }
    }

    /// Adds the requests that a leader has got and the last one, each with its outcome.
    fn add_attempts(&mut self, call: &Call) {
        let mut requests: Vec<&Moment> =
            self.moments.values().filter(|it| it.message["call"] == call.invocation.call).collect();
        // A late request can arrive after the one that the clerk has sent last.
        requests.sort_by_key(|request| request.message["msg_id"].as_u64());
        let Some(last) = requests.last().copied() else { return };
        // A call that is stuck may never ask the leader again.
        if call.returned.is_some() && requests.iter().any(|request| request.role == "leader") {
            requests.retain(|request| request.role == "leader" || request.event == last.event);
        }
        self.servers.extend(last.node);
        for request in ends(requests) {
            self.add_message(request);
            self.add_outcome(request, call.invocation.client);
        }
    }

    fn add_outcome(&mut self, request: &Moment, client: u64) {
        let id = &request.message["msg_id"];
        let failed = self
            .notes()
            .find(|(_, note)| matches!(note, Note::Unanswered { request, .. } if id == request));
        let is_response =
            |it: &&Moment| it.node == request.from && it.message["in_reply_to"] == *id;
        if let Some((moment, note)) = failed {
            self.add(moment, format!("client {client}: {note}"));
        } else if let Some(response) = self.moments.values().find(is_response) {
            self.add_message(response);
        }
    }

    /// Adds where each entry of a write is first applied, and where the asked servers apply that index.
    fn add_entries(&mut self, call: &Call) {
        let value = call.invocation.value.as_deref().unwrap_or_default();
        let write = format!("the {:?} of {value:?}", call.invocation.method);
        for (place, wanted) in ends(call.indexes.iter().enumerate().collect()) {
            let mut is_first = true;
            for (moment, note) in self.notes() {
                let Note::Applied { index, command } = note else { continue };
                if index != wanted {
                    continue;
                }
                // Two writes can have one value, so the writers need not be the same call.
                let writer = self.calls.writer_of(command).and_then(|it| self.calls.get(it));
                let is_own = writer.is_some_and(|it| it.invocation.value == call.invocation.value);
                if is_own && (is_first || self.is_on_asked_server(moment)) {
                    let again = if place > 0 { "another copy of " } else { "" };
                    self.add(moment, format!("applies index {index}: {again}{write}"));
                    is_first = false;
                } else if !is_own && call.invocation.shard.is_none() {
                    let text = format!(
                        "applies another command than {write} at index {index}, which is a bug in Raft"
                    );
                    self.add(moment, text);
                }
            }
        }
    }

    /// Adds the last snapshots that have replaced the state of an asked server, and where they were saved.
    fn add_snapshots(&mut self, first: &Call) {
        let loads = self.notes().rev().filter(|(moment, note)| {
            matches!(note, Note::AppliedSnapshot { .. } | Note::RestoredSnapshot { .. })
                && moment.time >= first.invoked.time
                && self.is_on_asked_server(moment)
        });
        for (load, note) in loads.take(ATTEMPTS).collect::<Vec<_>>() {
            self.add(load, note.to_string());
            let save = self.notes().rfind(|(moment, note)| {
                matches!(note, Note::SavedSnapshot { .. })
                    && moment.node == load.node
                    && moment.event < load.event
            });
            if let (Note::RestoredSnapshot { .. }, Some((moment, note))) = (note, save) {
                self.add(moment, note.to_string());
            }
        }
    }

    /// Adds where the applyCh of an asked server last went back to an earlier index.
    fn add_disorder(&mut self) {
        let mut reached = BTreeMap::new();
        let mut steps_back = vec![];
        for (moment, note) in self.notes().filter(|(moment, _)| self.is_on_asked_server(moment)) {
            let (what, index) = match note {
                Note::Applied { index, .. } => ("command", index),
                Note::AppliedSnapshot { index } => ("snapshot", index),
                _ => continue,
            };
            if let Some(before) = reached.insert((moment.node, moment.restarts), index)
                && index < before
            {
                let text =
                    format!("applyCh goes back from index {before} to the {what} of index {index}");
                steps_back.push((moment, text));
            }
        }
        for (moment, text) in steps_back.into_iter().rev().take(ATTEMPTS) {
            self.add(moment, text);
        }
    }

    fn add_delays(&mut self, first: &Call) {
        let delays = self.notes().filter(|(moment, note)| {
            matches!(note, Note::Preempted { .. } | Note::Resumed { .. })
                && moment.time >= first.invoked.time
                && self.is_on_asked_server(moment)
        });
        let mut delays: Vec<_> = delays.collect();
        // A call gets stuck at its beginning, but a wrong result is made at its end.
        if first.returned.is_some() {
            delays.reverse();
        }
        for (moment, note) in delays.into_iter().take(2 * ATTEMPTS) {
            self.add(moment, note.to_string());
        }
    }

    /// Adds the reconfigurations, and the controllers' requests for the shard of the key.
    fn add_moves(&mut self, first: &Call) {
        let changes = self.calls.iter().filter(|call| call.is(Method::ChangeConfigTo));
        for change in changes.rev().take(ATTEMPTS) {
            self.add_call(change);
        }
        for (moment, note) in self.notes() {
            if matches!(note, Note::Replaced { .. } | Note::Disconnected { .. }) {
                self.add(moment, note.to_string());
            }
        }
        let Some(shard) = first.invocation.shard else { return };
        // Of the retries of a request, only the last is told.
        let mut moves = BTreeMap::new();
        for moment in
            self.moments.values().filter(|it| it.role == "leader" && it.message["Shard"] == shard)
        {
            let call = moment.message["call"].as_u64().and_then(|number| self.calls.get(number));
            if let Some(call) = call.filter(|call| call.invocation.key.is_none()) {
                let request = (call.invocation.call, moment.message["type"].as_str());
                moves.insert(request, (moment, call.invocation.client));
            }
        }
        let mut moves: Vec<_> = moves.into_values().collect();
        moves.sort_by_key(|(moment, _)| moment.event);
        for (moment, client) in moves.into_iter().rev().take(MOVES) {
            self.add_message(moment);
            self.add_outcome(moment, client);
        }
    }

    fn add_milestones(&mut self) {
        for moment in self.moments.values().rev().filter(|it| it.is_milestone).take(MILESTONES) {
            self.selection.entry(moment.event).or_default().changes.extend(moment.new_role.clone());
        }
    }
}
