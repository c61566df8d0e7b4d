//! The [conformance rules](crate::shared::conformance) of SWIM.

use orrery_sim::{Duration, NodeId};

use crate::shared::conformance::{
    self, Check, Conforming, Input, Rule, implies, is_distinct, require, rule, sends_to_others,
};

use super::dissemination::News;
use super::{Member, Message, Note, Status, Timer, Update};

type Turn<'a> = conformance::Turn<'a, Member>;

/// What the rules remember of a member.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    /// The number of periods that it has begun.
    periods: u64,
    /// The number of its last ping.
    sequence: u64,
}

impl Conforming for Member {
    type Memory = Memory;

    const RULES: &'static [Rule<Self>] = &[
        rule("No Message to Itself", "SWIM, §3.1", sends_to_others),
        rule("Protocol Period", "SWIM, §3.1", periods),
        rule("Matching Answers", "SWIM, §3.1", answers),
        rule("Indirect Probes", "SWIM, §3.1; Lifeguard, §IV.A", indirect_probes),
        rule("Piggybacking", "SWIM, §4.1", piggybacking),
        rule("Urgent News", "SWIM, §4.2; Lifeguard, §IV.C", urgent_news),
        rule("Suspicion", "SWIM, §4.2; Lifeguard, §IV.B", suspicion),
        rule("Suspicion Timeout", "Lifeguard, §IV.B", suspicion_timeout),
    ];

    fn remember(memory: &mut Memory, turn: &Turn<'_>) {
        memory.periods += u64::from(turn.fired(&Timer::Period));
        memory.sequence = pings(turn).last().map_or(memory.sequence, |(_, sequence)| *sequence);
    }
}

/// The receivers and numbers of the pings that the member sent.
fn pings(turn: &Turn<'_>) -> Vec<(NodeId, u64)> {
    let pings = turn.sent.iter().filter_map(|sent| match sent.message {
        Message::Ping { sequence, .. } => Some((sent.to, *sequence)),
        _ => None,
    });
    pings.collect()
}

fn news(message: &Message) -> &[Update] {
    match message {
        Message::Ping { updates, .. }
        | Message::Ack { updates, .. }
        | Message::PingReq { updates, .. } => updates,
        Message::Nack { .. } => &[],
    }
}

/// The news that arrived.
fn heard<'a>(turn: &Turn<'a>) -> &'a [Update] {
    turn.received().map_or(&[], |(_, message)| news(message))
}

/// ⌈log2(n + 1)⌉.
fn log_of_members(turn: &Turn<'_>) -> u32 {
    (turn.nodes + 1).next_power_of_two().ilog2()
}

/// The other members that this one has not declared failed.
fn trusted(turn: &Turn<'_>) -> Vec<NodeId> {
    turn.others(NodeId::all(turn.nodes).filter(|id| !turn.after.faulty.contains(id)))
}

fn periods(turn: &Turn<'_>) -> Check {
    let (after, pings) = (turn.after, pings(turn));
    if let Some(phase) = turn.delay(&Timer::Period).filter(|_| turn.is_start()) {
        let is_aligned = phase == Duration::ZERO;
        require(is_aligned == turn.config.aligned, "periods have a random phase unless `aligned`")?;
    }
    let numbers = [turn.memory.sequence].into_iter().chain(pings.iter().map(|ping| ping.1));
    require(numbers.is_sorted_by(|one, next| one < next), "each ping has a new number")?;
    let is_restart = turn.is_start() && 0 < turn.incarnation;
    implies(is_restart, 0 < after.sequence, "the numbers of pings do not restart with the member")?;
    if !turn.fired(&Timer::Period) {
        return Ok(());
    }
    let (to_faulty, probes): (Vec<_>, Vec<_>) =
        pings.into_iter().partition(|(to, _)| after.faulty.contains(to));
    require(
        probes.len() == trusted(turn).len().min(1) && probes.first().copied() == after.pinged(),
        "a member probes one other in each period, and none that has failed",
    )?;
    let is_due = (turn.memory.periods + 1).is_multiple_of(turn.config.reconnect);
    require(
        to_faulty.len() == usize::from(is_due && !after.faulty.is_empty()),
        "a member pings one failed member every `reconnect` periods",
    )
}

fn answers(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_awaited = |timer: &Timer| match timer {
        Timer::Period => true,
        Timer::Timeout => after.probe.is_some(),
        Timer::Suspicion(member) => after.suspects.contains_key(member),
        Timer::Relay(sequence) => after.relays.contains_key(sequence),
    };
    require(turn.timers.iter().all(is_awaited), "an answer cancels its timer")?;
    let (Some(probe), Some((from, message))) = (&before.probe, turn.received()) else {
        return Ok(());
    };
    let mut expected = probe.clone();
    if matches!(message, Message::Nack { sequence } if *sequence == probe.sequence) {
        expected.silent_helpers.remove(&from);
    }
    let is_acked = matches!(message, Message::Ack { sequence, .. } if *sequence == probe.sequence);
    let expected = (!is_acked).then_some(expected);
    require(after.probe == expected, "an ack or a nack counts for the probe with its number")
}

fn indirect_probes(turn: &Turn<'_>) -> Check {
    let (after, uses_nacks) = (turn.after, 0 < turn.config.local_health);
    match (&turn.input, &after.probe) {
        (Input::Timer(Timer::Timeout), Some(probe)) => {
            let mut able = trusted(turn);
            able.retain(|id| *id != probe.target);
            let helpers = turn.receivers(|message| matches!(message, Message::PingReq { .. }));
            let are_able = is_distinct(&helpers) && helpers.iter().all(|id| able.contains(id));
            let are_enough = helpers.len() == able.len().min(turn.config.k as usize);
            require(are_able && are_enough, "a member asks k others that have not failed")?;
            let awaited = helpers.iter().filter(|_| uses_nacks);
            require(awaited.eq(&probe.silent_helpers), "a member with local health awaits nacks")
        }
        (Input::Timer(Timer::Relay(_)), _) => require(
            turn.sends(|message| matches!(message, Message::Nack { .. })) == uses_nacks,
            "with local health, a helper reports that it has no answer",
        ),
        (Input::Message(_, Message::PingReq { .. }), _) => require(
            pings(turn).iter().all(|(_, sequence)| turn.sets(&Timer::Relay(*sequence))),
            "a helper waits for a limited time",
        ),
        _ => Ok(()),
    }
}

fn piggybacking(turn: &Turn<'_>) -> Check {
    let (old, new) = (&turn.before.news, &turn.after.news);
    let limit = turn.config.retransmit * log_of_members(turn);
    let is_queued = |(member, (_, count)): (&NodeId, &(Update, u32))| {
        *count < limit && new.order.contains(&(*count, *member))
    };
    require(
        new.pieces.iter().all(is_queued) && new.order.len() == new.pieces.len(),
        "news is sent λ log n times, the least sent first",
    )?;
    let room = turn.config.piggyback as usize;
    for sent in &turn.sent {
        let members: Vec<NodeId> = news(sent.message).iter().map(|update| update.member).collect();
        let fits = is_distinct(&members) && members.len() <= room;
        require(fits, "a message has a bounded number of updates, each about another member")?;
    }
    let is_adopted = |update: &Update| update.opinion <= turn.after.opinion(update.member);
    require(heard(turn).iter().all(is_adopted), "a member adopts newer opinions")?;
    let [sent] = &turn.sent[..] else { return Ok(()) };
    if matches!(sent.message, Message::Nack { .. }) {
        return Ok(());
    }
    let updates = news(sent.message);
    require(old.pieces.len().min(room) <= updates.len(), "a message carries all news that fits")?;
    let count =
        |news: &News, update: &Update| news.pieces.get(&update.member).map(|(_, count)| *count);
    // The first update may be urgent and not from the queue.
    let is_counted = |update| count(new, update) != Some(0);
    require(updates.iter().skip(1).all(is_counted), "each transmission of news counts")
}

fn urgent_news(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let about = |member| heard(turn).iter().find(|update| update.member == member);
    for sent in &turn.sent {
        let urgent = match (turn.received(), sent.message) {
            (Some((_, Message::Ping { .. })), _) => about(turn.id).map(|_| turn.id),
            (Some((from, Message::Ack { .. })), _) => about(from).map(|_| from),
            (_, Message::Ping { .. })
                if after.faulty.contains(&sent.to) && turn.received().is_none() =>
            {
                Some(sent.to)
            }
            (_, Message::Ping { .. }) => Some(sent.to).filter(|to| is_buddy(turn, *to)),
            (_, Message::PingReq { target, .. }) => Some(*target).filter(|to| is_buddy(turn, *to)),
            _ => None,
        };
        let first = news(sent.message).first().map(|update| update.member);
        implies(
            urgent.is_some(),
            first == urgent,
            "accusations and denials go first to those concerned",
        )?;
        let is_queued =
            |id| before.news.pieces.contains_key(&id) || after.news.pieces.contains_key(&id);
        implies(
            urgent.is_none() && !turn.fired(&Timer::Period),
            first.is_none_or(is_queued),
            "any other update comes from the queue of news",
        )?;
    }
    let Some(update) = about(turn.id) else { return Ok(()) };
    let sent = |member: &Member| member.news.pieces.get(&turn.id).map_or(u32::MAX, |piece| piece.1);
    if update.opinion.status == Status::Alive {
        return require(sent(before) <= sent(after), "a member does not deny that it is alive");
    }
    require(sent(after) <= 1, "a member spreads its denial again after each accusation")?;
    let health = |member: &Member| member.health.scale(Duration::from_nanos(1)).as_nanos() - 1;
    let is_ack = matches!(turn.received(), Some((_, Message::Ack { .. })));
    implies(
        !is_ack && turn.noted(|note| matches!(note, Note::Incarnates { .. })),
        health(after) == (health(before) + 1).min(turn.config.local_health.into()),
        "a member that must deny a suspicion doubts its own health",
    )
}

fn is_buddy(turn: &Turn<'_>, member: NodeId) -> bool {
    turn.config.buddy && turn.after.suspects.contains_key(&member)
}

fn suspicion(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    for update in heard(turn) {
        let member = update.member;
        let (Some(old), Some(new)) = (before.suspects.get(&member), after.suspects.get(&member))
        else {
            continue;
        };
        let held = before.opinion(member);
        if held != after.opinion(member) {
            continue;
        }
        let is_wanted = old.accusers.len() <= turn.config.accusers_wanted as usize;
        let counts = update.opinion == held && is_wanted && !old.accusers.contains(&update.by);
        require(
            (old.accusers != new.accusers) == counts
                && turn.sets(&Timer::Suspicion(member)) == counts,
            "each of the first independent accusers shortens the timeout, once",
        )?;
        let is_passed_on = after.news.pieces.get(&member).is_some_and(|piece| piece.0 == *update);
        implies(counts, is_passed_on, "an independent accusation is passed on")?;
    }
    Ok(())
}

/// With C of K accusers, the timeout has fallen from its maximum by log(C + 1) / log(K + 1) of its range.
fn suspicion_timeout(turn: &Turn<'_>) -> Check {
    /// The fraction is compared in so many steps, by powers instead of logarithms.
    const STEPS: u32 = 32;
    let settings = turn.config;
    let least = settings.period * u64::from(settings.suspicion * log_of_members(turn));
    let range = least * u64::from(settings.dogpile - 1);
    for (member, suspicion) in &turn.after.suspects {
        let delay = turn.delay(&Timer::Suspicion(*member));
        let Some(delay) = delay.filter(|delay| *delay != Duration::ZERO) else { continue };
        let timeout = delay + turn.now.since(suspicion.since);
        let (accusers, wanted) = (suspicion.accusers.len() as u32 - 1, settings.accusers_wanted);
        if wanted <= accusers || turn.nodes < wanted + 2 || range == Duration::ZERO {
            require(timeout == least, "the timeout is the minimum if no accuser is awaited")?;
            continue;
        }
        let fallen = (least + range).saturating_sub(timeout).as_nanos();
        let steps = (fallen * u64::from(STEPS) / range.as_nanos()) as u32;
        let power = |base: u32, exponent| u128::from(base + 1).saturating_pow(exponent);
        let bounds = power(wanted, steps.saturating_sub(1))..=power(wanted, steps + 2);
        require(
            bounds.contains(&power(accusers, STEPS)),
            "the timeout falls with the logarithm of the number of accusers",
        )?;
    }
    Ok(())
}
