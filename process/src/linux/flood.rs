//! Ends a storm of messages, and names its message.

use std::collections::BTreeMap;
use std::time::Duration;

use orrery_kernel::wire::Packet;
use orrery_kernel::{Effect, Input};
use orrery_run::verdict::{Report, Verdict, verbatim};
use orrery_sim::erased::AnyNode;
use orrery_sim::{NodeId, World};

use super::host::Run;
use super::text;
use super::transcript::RecordedTurn;
use super::verdict::{Halt, HaltKind};
use crate::{FLOODED, lock};

/// By default, a student's machine may send so many messages in a second for each node of the run, and a burst on top of that.
const RATE: u32 = 1_000;
const BURST: u32 = 10_000;
/// A loop that does nothing but send must exceed the rate of a large cluster too.
const HIGHEST_RATE: u32 = 10_000;
/// Within the budget, a message is a flood if one link has it so often in all, and so often in each second.
const FLOOD_COUNT: u64 = 500;
const FLOOD_RATE: u64 = 200;

/// The default budget of one machine, as a leaky bucket. So a storm after a long calm ends as soon as one at the start.
#[derive(Clone, Default)]
pub(super) struct Allowance {
    /// When the bucket will be empty, on the machine's monotonic clock.
    empty_at: Duration,
}

impl Allowance {
    /// Counts the messages of a turn. Returns the halt of a machine that has sent too many.
    pub(super) fn spend(&mut self, run: &Run, taken: &RecordedTurn) -> Option<Halt> {
        if !run.is_grading || run.message_budget.is_some() {
            return None;
        }
        let rate = HIGHEST_RATE.min(RATE * run.specs.len() as u32);
        let interval = Duration::from_secs(1) / rate;
        let now = taken.clocks.monotonic;
        self.empty_at = self.empty_at.max(now) + interval * sends(taken).count() as u32;
        if self.empty_at <= now + interval * BURST {
            return None;
        }
        let reason = format!(
            "it sent too many messages: without a `message_budget`, a test allows {rate} a second, and {BURST} more in a burst"
        );
        Some(Halt::new(HaltKind::Flood, reason))
    }
}

fn sends(taken: &RecordedTurn) -> impl Iterator<Item = (NodeId, &Packet)> {
    taken.turn.effects.iter().filter_map(|effect| match effect {
        Effect::Send(to, packet) => Some((*to, packet)),
        _ => None,
    })
}

/// The most frequent kind of message on one link.
pub(super) struct Busiest {
    from: NodeId,
    to: NodeId,
    /// The message, or an example of its kind.
    what: String,
    count: u64,
}

impl Busiest {
    pub(super) fn is_flood(&self, world: &World<AnyNode>) -> bool {
        let seconds = Duration::from_nanos(world.now().as_nanos()).as_secs();
        self.count >= FLOOD_COUNT.max(FLOOD_RATE * seconds)
    }

    pub(super) fn sentence(&self, world: &World<AnyNode>) -> String {
        let Self { from, to, what, count } = self;
        format!("{from} sent {what} to {to}, {count} times in the first {}", world.now())
    }
}

impl Run {
    /// Why the run must end, if it has sent all messages of its `message_budget`.
    pub(super) fn spent_budget(&self, world: &World<AnyNode>) -> Option<String> {
        let budget = self.message_budget?;
        // A lost message is no event. An assignment's `event_budget` becomes this budget, which must not be the stricter one.
        if world.budgeted_events() <= budget || world.counters().total().sent <= budget {
            return None;
        }
        Some(format!("the budget of {budget} messages was spent at {}", world.now()))
    }

    /// Says in the report what has filled a run that a budget or a limit has ended.
    pub(super) fn report_flood(
        &self,
        world: &World<AnyNode>,
        halt: Option<HaltKind>,
        report: &mut Report,
    ) {
        let Some(failure) = &mut report.violation else { return };
        let is_unknown = report.verdict == Verdict::Unknown;
        if halt == Some(HaltKind::Limit) {
            if let Some(busiest) = self.busiest()
                && busiest.is_flood(world)
            {
                // Real time has ended the run, so a count would differ each time.
                failure.facts.push(format!("the machines flood the network with {}", busiest.what));
            }
        } else if is_unknown
            && (halt == Some(HaltKind::Flood) || self.spent_budget(world).is_some())
        {
            report.probes.insert(FLOODED.into(), 1);
            failure.facts.extend(self.busiest().map(|it| it.sentence(world)));
        } else if is_unknown && world.budgeted_events() >= self.event_budget {
            failure.facts.extend(self.use_of_events(world));
        }
    }

    pub(super) fn busiest(&self) -> Option<Busiest> {
        let mut kinds: BTreeMap<_, BTreeMap<String, u64>> = BTreeMap::new();
        for (from, taken) in lock(&self.execution).all_turns() {
            for (to, packet) in sends(&taken) {
                // If each message has a connection of its own, its content still says more.
                let weight = match packet {
                    Packet::Data { .. } | Packet::Datagram { .. } => 4,
                    Packet::Connect { .. } => 1,
                    _ => continue,
                };
                let label = text::of_packet(packet);
                let labels = kinds.entry((from, to, kind_of(&label), weight)).or_default();
                *labels.entry(label).or_default() += 1;
            }
        }
        let total = |labels: &BTreeMap<String, u64>| labels.values().sum::<u64>();
        let ((from, to, ..), labels) =
            kinds.into_iter().max_by_key(|((.., weight), labels)| total(labels) * weight)?;
        let (example, _) = labels.iter().rev().max_by_key(|(_, count)| **count)?;
        let like = if labels.len() > 1 { "a message like " } else { "" };
        let what = format!("{like}`{}`", verbatim(example));
        Some(Busiest { from, to, what, count: total(&labels) })
    }

    /// Says what fills a run that has used up its events.
    fn use_of_events(&self, world: &World<AnyNode>) -> Option<String> {
        let is_idle =
            |taken: &RecordedTurn| taken.inputs == [Input::Time] && taken.turn.effects.is_empty();
        let idle = lock(&self.execution).all_turns().filter(|(_, it)| is_idle(it)).count() as u64;
        if idle > world.events() / 2 {
            return Some(format!(
                "the programs woke {idle} times without sending or writing: let them wait longer in each call"
            ));
        }
        Some(self.busiest()?.sentence(world))
    }
}

/// The first word of a label that has no digit. The others often differ in each message.
fn kind_of(label: &str) -> String {
    let mut words = label.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    let word = words.find(|word| !word.is_empty() && !word.contains(char::is_numeric));
    word.unwrap_or_default().into()
}
