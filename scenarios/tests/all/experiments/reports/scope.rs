//! What has happened to the messages and the nodes of a unit while it waited.

use std::collections::BTreeSet;

use super::english::{Nodes, listed, number};
use super::events::{Fate, Message, Run, State, text};
use super::spreading::holders;
use super::units::{Step, Unit, topic};

/// The part of a run in which the cause of one unit must lie.
pub(super) struct Scope<'u> {
    pub unit: &'u Unit,
    from: usize,
    pub to: usize,
    /// The nodes that have waited.
    nodes: Nodes,
    /// Whether it lies before the unit, so that its messages are about something else.
    is_before: bool,
}

impl<'u> Scope<'u> {
    pub(super) fn life(run: &Run, unit: &'u Unit) -> Self {
        let waited = unit.waits.iter().map(|wait| wait.to.unwrap_or(run.last())).max();
        let nodes = match unit.waits[..] {
            [] => run.those(|_| true),
            _ => unit.waits.iter().map(|wait| wait.node).collect(),
        };
        let to = waited.or(unit.end).unwrap_or(run.last());
        Self { unit, from: run.events[unit.begin()].handler, to, nodes, is_before: false }
    }

    /// The time in which these nodes have waited in a unit, up to the end of the run.
    pub(super) fn of_blocked(run: &Run, unit: &'u Unit, nodes: Nodes) -> Self {
        Self { to: run.last(), nodes, ..Self::life(run, unit) }
    }

    /// The time up to the timeouts that have led to `steps`.
    pub(super) fn before(run: &Run, unit: &'u Unit, steps: &[Step]) -> Option<Self> {
        let mut from = unit.begin();
        for step in steps {
            let set = run.timer(step.event)?.cause;
            // What was sent after the last message that came can have been missed.
            from = from.min(run.received(set).map_or(set, |message| message.sent));
        }
        let to = steps.iter().map(|step| step.event).max()?;
        let nodes = steps.iter().map(|step| step.node).collect();
        Some(Self { unit, from, to, nodes, is_before: unit.noun != "transaction" })
    }

    /// The time up to the timeout that has begun a unit. Of several candidates, the winner counts.
    pub(super) fn beginning(run: &Run, unit: &'u Unit) -> Option<Self> {
        let node = unit.first("won").unwrap_or(&unit.steps[0]).node;
        let first = unit.steps.iter().find(|step| step.node == node)?;
        Self::before(run, unit, std::slice::from_ref(first))
    }

    /// The messages that can matter to the waiting nodes.
    pub(super) fn messages<'r>(&self, run: &'r Run) -> impl Iterator<Item = &'r Message> {
        run.sent(self.from, self.to).iter().filter(move |message| {
            let root = &run.events[run.events[message.made].root];
            let is_near =
                [message.from, message.to, root.node].iter().any(|it| self.nodes.contains(it));
            match self.unit.noun {
                "request" => root.request.as_ref() == Some(&self.unit.topic),
                // A member also pings for others, which says nothing about its own probe.
                "indirect probe" | "false suspicion" | "crash" => self.nodes.contains(&root.node),
                "update" => holders(run, self.unit, message.sent).contains(&message.from),
                _ => is_near && (self.is_before || concerns(run, self.unit, message)),
            }
        })
    }

    /// The answers that the waiting nodes have got in time.
    pub(super) fn answers<'r>(&self, run: &'r Run) -> impl Iterator<Item = &'r Message> {
        self.messages(run).filter(move |message| {
            let own = self.unit.waits.iter().find(|wait| wait.node == message.to);
            self.nodes.contains(&message.to)
                && message.fate == Fate::Handled
                && message.ended <= own.and_then(|wait| wait.to).unwrap_or(self.to)
        })
    }

    fn in_state(&self, run: &Run, is_meant: impl Fn(&State) -> bool) -> Nodes {
        run.those(|node| {
            let mut later = run.changes(node).iter().filter(|it| it.event > self.from);
            is_meant(&run.state(node, self.from))
                || later.any(|it| it.event <= self.to && is_meant(it))
        })
    }
}

/// The message that `answer` answers.
pub(super) fn request_of<'r>(run: &'r Run, answer: &Message) -> Option<&'r Message> {
    run.received(answer.made).filter(|request| request.from == answer.to)
}

fn concerns(run: &Run, unit: &Unit, message: &Message) -> bool {
    let is_of_kind = match unit.noun {
        "election" => ["RequestVote", "P1"].iter().any(|it| message.kind.starts_with(it)),
        "entry" => message.kind.starts_with("AppendEntries"),
        "command" => message.kind.starts_with("P2"),
        _ => true,
    };
    // An answer can carry a higher term than its request.
    let has_topic = |it: &Message| topic(&it.value).is_none_or(|topic| topic == unit.topic);
    is_of_kind && (has_topic(message) || request_of(run, message).is_some_and(has_topic))
}

/// `node`, and those whose votes, promises or acknowledgements for a unit it has got between two events.
pub(super) fn supporters(run: &Run, unit: &Unit, node: u32, (from, to): (usize, usize)) -> Nodes {
    let agrees = |message: &Message| {
        let value = &message.value;
        let int = |field| value.field(field).and_then(orrery_sim::Value::as_int).unwrap_or(0);
        let is_promised = || text(value, "ballot") == text(value, "promised");
        match message.kind {
            "RequestVoteResponse" => text(value, "vote_granted") == "true",
            "AppendEntriesResponse" => {
                let outcome = text(value, "outcome");
                let matched = outcome.strip_prefix("Matched(i").and_then(|it| it.strip_suffix(')'));
                matched.is_some_and(|index| number(index) as i128 >= unit.index)
            }
            "P1b" => is_promised(),
            "P2b" => is_promised() && (0..int("count")).contains(&(unit.index - int("first"))),
            _ => false,
        }
    };
    let answers = run.sent(from, to).iter().filter(|it| {
        let has_arrived = it.to == node && it.fate == Fate::Handled && it.ended <= to;
        has_arrived && concerns(run, unit, it) && agrees(it)
    });
    answers.map(|message| message.from).chain([node]).collect()
}

/// The event from which a node has waited last in a scope.
pub(super) fn last_wait(scope: &Scope<'_>, node: u32) -> usize {
    let own = scope.unit.steps.iter().filter(|it| it.node == node && it.event < scope.to);
    let begins = own.filter(|it| {
        ["opened", "proposed", "prepare", "precommit", "takeover", "asked", "yes"]
            .contains(&it.name)
    });
    begins.map(|step| step.event).max().unwrap_or(scope.from)
}

/// The events at which a wait of a scope can have ended.
fn deadlines(run: &Run, scope: &Scope<'_>) -> Vec<usize> {
    let timers = (scope.from..=scope.to).filter(|it| run.events[*it].is_timer);
    let own = timers.filter(|it| scope.nodes.contains(&run.events[*it].node));
    let steps = scope.unit.steps.iter().map(|step| step.event).filter(|it| *it <= scope.to);
    own.chain(steps)
        .chain(scope.unit.waits.iter().filter_map(|it| it.to))
        .chain([scope.to])
        .collect()
}

/// The round trips of the requests that were still unanswered at a deadline. `None` for one whose answer never came.
pub(super) fn round_trips(run: &Run, scope: &Scope<'_>) -> Vec<Option<u64>> {
    let deadlines = deadlines(run, scope);
    let mut trips = vec![];
    for request in scope.messages(run).filter(|it| scope.nodes.contains(&it.from)) {
        let mut chain = vec![request];
        while let Some(message) = chain.pop() {
            let has_arrived = message.fate == Fate::Handled;
            let is_late = deadlines.iter().any(|it| (request.sent..message.ended).contains(it));
            if has_arrived && message.to == request.from {
                if is_late {
                    trips.push(Some(run.time(message.ended) - run.time(request.sent)));
                }
                continue;
            }
            if deadlines.iter().any(|it| (message.sent..message.ended).contains(it)) {
                trips.push(None);
            }
            if has_arrived {
                chain.extend(run.events[message.ended].made.iter().map(|it| &run.messages[*it]));
            }
        }
    }
    trips
}

/// How long the timers had run that fired at the waiting nodes.
pub(super) fn timeouts(run: &Run, scope: &Scope<'_>) -> Vec<u64> {
    let timers = run.events[scope.from..=scope.to].iter().filter(|it| it.is_timer);
    let own = timers.filter(|timer| scope.nodes.contains(&timer.node));
    own.map(|timer| timer.time - run.time(timer.cause)).collect()
}

/// The same of the timers that have ended an attempt to get a quorum. A pause lets a timer fire late.
pub(super) fn fatal_timeouts(run: &Run, scope: &Scope<'_>) -> Vec<u64> {
    if scope.is_before {
        return vec![];
    }
    let mut lengths = vec![];
    for wait in &scope.unit.waits {
        let was_paused = run.changes(wait.node).iter().any(|state| state.is_paused);
        if !was_paused && let Some(timer) = wait.to.and_then(|end| run.timer(end)) {
            lengths.push(timer.time - run.time(timer.cause));
        }
    }
    lengths
}

/// The times from a message of `who` to a deadline, in which its receiver has got no other one from there.
pub(super) fn silences(run: &Run, scope: &Scope<'_>, who: &str) -> Vec<u64> {
    let is_named = |node| listed(who).is_none_or(|named| named.contains(&node));
    let mut heard: Vec<&Message> = scope.answers(run).filter(|it| is_named(it.from)).collect();
    heard.sort_by_key(|message| message.ended);
    let mut lengths = vec![];
    for deadline in deadlines(run, scope) {
        for (from, to) in heard.iter().map(|it| (it.from, it.to)).collect::<BTreeSet<_>>() {
            let last =
                heard.iter().rfind(|it| (it.from, it.to) == (from, to) && it.ended < deadline);
            lengths.extend(last.map(|message| run.time(deadline) - run.time(message.ended)));
        }
    }
    lengths
}

type Finder = fn(&Run, &Scope<'_>) -> Nodes;

/// What a cause can say about nodes, with the nodes of which it is true.
pub(super) const OF_NODES: [(&str, Finder); 16] = [
    ("[was|were] down and no running node had a copy", stranded),
    ("[was|were] down", |run, scope| scope.in_state(run, |it| it.is_down)),
    ("[was|were] paused", |run, scope| scope.in_state(run, |it| it.is_paused)),
    ("crashed", |run, scope| &scope.in_state(run, |it| it.is_down) & &scope.nodes),
    ("gave way to a rival", overtaken),
    ("[was|were] deposed", overtaken),
    ("did not answer", silent),
    ("voted no", |_, scope| scope.unit.who("no")),
    ("waited for a lock", |_, scope| scope.unit.who("locked")),
    ("[was|were] uncertain too", uncertain),
    ("had already voted", |run, scope| refusers(run, scope, |it| is_no(it) && has_voted(run, it))),
    ("had a more up-to-date log", |run, scope| {
        refusers(run, scope, |it| is_no(it) && !has_voted(run, it))
    }),
    ("had promised a higher ballot", |run, scope| refusers(run, scope, has_other_promise)),
    ("lacked earlier entries", |run, scope| refusers(run, scope, is_mismatch)),
    ("refused", |run, scope| {
        refusers(run, scope, |it| is_no(it) || is_mismatch(it) || has_other_promise(it))
    }),
    ("sent the client elsewhere", |_, scope| scope.unit.who("opened")),
];

fn stranded(run: &Run, scope: &Scope<'_>) -> Nodes {
    let faults = run.faults.iter().map(|fault| fault.event - 1);
    let events = faults.filter(|it| (scope.from..scope.to).contains(it)).chain([scope.to]);
    let held = events.map(|event| (holders(run, scope.unit, event), run.running(event)));
    held.filter(|(holders, running)| holders.is_disjoint(running)).flat_map(|it| it.0).collect()
}

/// The nodes whose wait a message of another term or ballot, or of the winner, has ended.
fn overtaken(run: &Run, scope: &Scope<'_>) -> Nodes {
    let is_of_rival = |message: &Message| {
        let is_request = request_of(run, message).is_none();
        is_request
            || has_other_promise(message)
            || topic(&message.value).as_ref() != Some(&scope.unit.topic)
    };
    let waits = scope.unit.waits.iter();
    let ended =
        waits.filter(|wait| wait.to.and_then(|it| run.received(it)).is_some_and(is_of_rival));
    ended.map(|wait| wait.node).collect()
}

/// The nodes that have handled a message, and have sent nothing back before a deadline.
fn silent(run: &Run, scope: &Scope<'_>) -> Nodes {
    let messages: Vec<&Message> = scope.messages(run).collect();
    let deadlines = deadlines(run, scope);
    let is_unanswered = |request: &&&Message| {
        let Some(deadline) = deadlines.iter().filter(|it| **it >= request.ended).min() else {
            return false;
        };
        let is_back = |it: &&Message| (it.from, it.to) == (request.to, request.from);
        let mut answers = messages.iter().copied().filter(is_back);
        request.fate == Fate::Handled
            && !answers.any(|it| (request.ended..*deadline).contains(&it.sent))
    };
    messages.iter().filter(is_unanswered).map(|request| request.to).collect()
}

/// The nodes that had voted yes, and had no decision when a question reached them.
fn uncertain(run: &Run, scope: &Scope<'_>) -> Nodes {
    let has_taken = |name, message: &Message| {
        scope.unit.all(name).any(|it| it.node == message.to && it.event <= message.ended)
    };
    let questions =
        scope.messages(run).filter(|it| it.kind.contains("Req") && it.fate == Fate::Handled);
    let in_vain = questions.filter(|it| !has_taken("committed", it) && !has_taken("aborted", it));
    let voters = scope.unit.who("yes");
    in_vain.map(|message| message.to).filter(|node| voters.contains(node)).collect()
}

fn refusers(run: &Run, scope: &Scope<'_>, is_meant: impl Fn(&Message) -> bool) -> Nodes {
    scope.answers(run).filter(|it| is_meant(it)).map(|message| message.from).collect()
}

/// Whether an election has no winner, and one of its candidates has refused another its vote.
pub(super) fn is_split_vote(run: &Run, unit: &Unit) -> bool {
    let refusers = refusers(run, &Scope::life(run, unit), is_no);
    unit.outcome == "open" && !refusers.is_disjoint(&unit.who("opened"))
}

fn is_no(message: &Message) -> bool {
    text(&message.value, "vote_granted") == "false"
}

fn is_mismatch(message: &Message) -> bool {
    text(&message.value, "outcome").starts_with("Refused")
}

fn has_other_promise(message: &Message) -> bool {
    let promised = message.value.field("promised");
    promised.is_some() && promised != message.value.field("ballot")
}

/// Whether the sender of a refusal had voted in its term.
fn has_voted(run: &Run, refusal: &Message) -> bool {
    let mut own =
        run.records.iter().filter(|it| it.node == refusal.from && it.event <= refusal.sent);
    own.any(|record| {
        record.kind() == "Vote"
            && topic(&record.value) == topic(&refusal.value)
            && text(&record.value, "voted_for") != "-"
    })
}
