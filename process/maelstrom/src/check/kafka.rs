//! Checks `kafka`. Offsets may be sparse, and a poll may stop early unless it is final.

use std::collections::{BTreeMap, BTreeSet};

use crate::json::{Atom, brief, entries, int, list, text};
use crate::{Finding, Json, Operation, Test};

use super::{Checked, Finals, answered, of_kind, origin, violated, worst};

/// The part of a poll that concerns one key.
struct Poll<'a> {
    operation: &'a Operation,
    /// The offset that the client asked for. `None` if it did not ask for the key.
    from: Option<i64>,
    /// Pairs of an offset and a message.
    messages: &'a [Json],
}

impl Poll<'_> {
    fn offsets(&self) -> impl Iterator<Item = i64> {
        self.messages.iter().map(|pair| int(&pair[0]))
    }
}

/// The operations on one key.
#[derive(Default)]
struct Log<'a> {
    /// The key as messages show it.
    name: String,
    /// All sends, by message.
    sends: BTreeMap<Atom, Vec<&'a Operation>>,
    /// The acknowledged sends with their offsets, in the order of their invocations.
    acknowledged: Vec<(i64, &'a Operation)>,
    polls: Vec<Poll<'a>>,
}

/// By offset: the message, and the first operation that showed it.
type Contents<'a> = BTreeMap<i64, (&'a Json, &'a Operation)>;

pub(super) fn check(test: &Test, history: &[Operation], finals: &Finals) -> Checked {
    let polls = answered(history, "poll");
    let logs = logs(history, &polls);
    for log in logs.values() {
        log.check_sends()?;
        let contents = log.contents(test)?;
        log.polls.iter().try_for_each(|poll| log.check_poll(test, poll, &contents))?;
        if matches!(finals, Finals::Recorded(_)) {
            log.check_gaps()?;
        }
    }
    if !test.as_maelstrom {
        check_committed_offsets(history)?;
    }
    let by_key = logs.values().map(|log| log.check_finals(test, finals));
    worst([finals.require(test, "poll", &polls), worst(by_key)])
}

fn key_name(key: &str) -> String {
    format!("key {}", brief(&Json::from(key)))
}

fn logs<'a>(history: &'a [Operation], polls: &[&'a Operation]) -> BTreeMap<&'a str, Log<'a>> {
    let mut logs: BTreeMap<_, Log<'_>> = BTreeMap::new();
    for send in of_kind(history, "send") {
        let log = logs.entry(text(&send.request["key"])).or_default();
        log.sends.entry(Atom::of(&send.request["msg"])).or_default().push(send);
        log.acknowledged.extend(send.reply()["offset"].as_i64().map(|offset| (offset, send)));
    }
    for &operation in polls {
        let (asked, returned) = (&operation.request["offsets"], &operation.reply()["msgs"]);
        let unasked = entries(returned).filter(|(key, _)| asked.get(key).is_none());
        for (key, _) in entries(asked).chain(unasked) {
            let poll =
                Poll { operation, from: asked[key].as_i64(), messages: list(&returned[key]) };
            logs.entry(key).or_default().polls.push(poll);
        }
    }
    for (key, log) in &mut logs {
        log.name = key_name(key);
    }
    logs
}

impl<'a> Log<'a> {
    /// Requires that sends get distinct offsets, which increase for each client.
    fn check_sends(&self) -> Checked {
        let (mut by_offset, mut by_client) = (BTreeMap::new(), BTreeMap::new());
        for &(offset, send) in &self.acknowledged {
            if let Some(other) = by_offset.insert(offset, send) {
                let what = format!("two sends got offset {offset} of {}", self.name);
                return Err(violated("one message per offset", what, send, &[other]));
            }
            if let Some((before, other)) = by_client.insert(send.client, (offset, send))
                && before > offset
                && other.precedes(send)
            {
                let what = format!(
                    "c{} got offset {offset} of {} after offset {before}",
                    send.client, self.name
                );
                return Err(violated("offsets increase", what, send, &[other]));
            }
        }
        Ok(())
    }

    /// Returns the log that sends and polls show, if they agree on it.
    fn contents(&self, test: &Test) -> Checked<Contents<'a>> {
        let sent =
            self.acknowledged.iter().map(|&(offset, send)| (offset, &send.request["msg"], send));
        let polled = self.polls.iter().flat_map(|poll| {
            poll.messages.iter().map(|pair| (int(&pair[0]), &pair[1], poll.operation))
        });
        let mut sightings: Vec<_> = sent.chain(polled).collect();
        sightings.sort_by_key(|(_, _, operation)| operation.end().position);
        let mut contents = Contents::new();
        let mut copies: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (offset, message, operation) in sightings {
            if let Some(&(known, other)) = contents.get(&offset) {
                if known == message {
                    continue;
                }
                let what = format!(
                    "offset {offset} of {} holds both {} and {}",
                    self.name,
                    brief(known),
                    brief(message)
                );
                return Err(violated("one message per offset", what, operation, &[other]));
            }
            contents.insert(offset, (message, operation));
            let message = Atom::of(message);
            let sends = self.sends.get(&message).map_or(&[][..], Vec::as_slice);
            if !test.as_maelstrom || !sends.is_empty() {
                origin::committed(&format_args!("{message} in {}", self.name), sends, operation)?;
            }
            let copies = copies.entry(message.clone()).or_default();
            if let Some(&(first, other)) = copies.first()
                && copies.len() >= sends.iter().filter(|send| !send.is_failed()).count()
            {
                let what = format!("{message} is at offsets {first} and {offset} of {}", self.name);
                return Err(violated("no duplicated messages", what, operation, &[other]));
            }
            copies.push((offset, operation));
        }
        Ok(contents)
    }

    /// Requires that a poll returns consecutive messages from the offset that it asked for.
    fn check_poll(&self, test: &Test, poll: &Poll<'_>, contents: &Contents<'_>) -> Checked {
        let (name, operation) = (&self.name, poll.operation);
        let Some(first) = poll.offsets().next() else { return Ok(()) };
        let from = poll.from.unwrap_or(first);
        if first < from || (poll.from.is_none() && !test.as_maelstrom) {
            let what = format!("the poll did not ask for offset {first} of {name}");
            return Err(violated("polls start at their offset", what, operation, &[]));
        }
        let mut pairs = poll.offsets().zip(poll.offsets().skip(1));
        if let Some((before, offset)) = pairs.find(|(before, offset)| before >= offset) {
            let what = format!("the poll returned offset {offset} of {name} after offset {before}");
            return Err(violated("offsets increase", what, operation, &[]));
        }
        // Maelstrom compares a poll only with the one before it. A first poll may pass over what any other returns.
        let is_polled =
            |offset: &i64| self.polls.iter().flat_map(Poll::offsets).any(|other| other == *offset);
        let may_start_late = test.as_maelstrom
            && from == 0
            && contents.range(..first).all(|(offset, _)| is_polled(offset));
        let from = if may_start_late { first } else { from };
        for (offset, (&next, &(_, other))) in poll.offsets().zip(contents.range(from..)) {
            if offset != next {
                let what = format!(
                    "the poll returned offset {offset} of {name}, but skipped offset {next}"
                );
                return Err(violated("polls skip no message", what, operation, &[other]));
            }
        }
        Ok(())
    }

    /// Requires that the polls together pass over no message. A recorded poll may not show where it should have started.
    fn check_gaps(&self) -> Checked {
        let polled: BTreeSet<i64> = self.polls.iter().flat_map(Poll::offsets).collect();
        let is_lost = |offset: &i64| !polled.contains(offset) && polled.last() > Some(offset);
        let Some((offset, send)) = self.acknowledged.iter().find(|(offset, _)| is_lost(offset))
        else {
            return Ok(());
        };
        let what = format!(
            "no poll returned offset {offset} of {}, but some returned later ones",
            self.name
        );
        Err(violated("no lost messages", what, send, &[]))
    }

    /// Requires that the last acknowledged message has reached every node.
    fn check_finals(&self, test: &Test, finals: &Finals) -> Checked {
        let Some(&(last, send)) = self.acknowledged.iter().max_by_key(|(offset, _)| offset) else {
            return Ok(());
        };
        let showing = self.polls.iter().filter(|poll| poll.offsets().any(|offset| offset >= last));
        let showing: Vec<_> = showing.map(|poll| poll.operation).collect();
        if test.as_maelstrom && !showing.is_empty() {
            return Ok(());
        }
        for Poll { operation, from, messages } in &self.polls {
            let is_due = finals.includes(operation)
                && send.precedes(operation)
                && from.is_some_and(|from| from <= last);
            if is_due && messages.is_empty() {
                let what = format!(
                    "the final poll of {} has nothing for {}, which reaches offset {last}",
                    operation.server(),
                    self.name
                );
                return Err(violated("no lost messages", what, operation, &[send]));
            }
        }
        if matches!(finals, Finals::Recorded(_)) && showing.is_empty() {
            return Err(Finding::Unknown(format!(
                "no poll reached offset {last} of {}, so that message may be lost",
                self.name
            )));
        }
        finals.require(test, &format!("poll of offset {last} of {}", self.name), &showing)
    }
}

/// Requires that no listed offset is above every commit. A consumer would skip messages.
fn check_committed_offsets(history: &[Operation]) -> Checked {
    let mut commits =
        of_kind(history, "commit_offsets").filter(|commit| !commit.is_failed()).peekable();
    let mut highest = BTreeMap::new();
    for listing in answered(history, "list_committed_offsets") {
        while let Some(commit) = commits.next_if(|commit| commit.may_reach(listing)) {
            for (key, offset) in entries(&commit.request["offsets"]) {
                if int(offset) > highest.get(key).map_or(0, |(offset, _)| *offset) {
                    highest.insert(key, (int(offset), commit));
                }
            }
        }
        for (key, offset) in entries(&listing.reply()["offsets"]) {
            let (limit, commit) = highest.get(key).copied().unzip();
            if int(offset) > limit.unwrap_or(0) {
                let what =
                    format!("no client had committed {} up to offset {offset}", key_name(key));
                return Err(violated("no invented commits", what, listing, commit.as_slice()));
            }
        }
    }
    Ok(())
}
