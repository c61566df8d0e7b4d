//! The sentences about faults. Each says whom the fault hits, and how much.

use orrery_sim::buggify::SiteChoice;
use orrery_sim::plan::{Behaviour, DiskFault, LinkFault};
use orrery_sim::step::LinkSet;
use orrery_sim::text::quotient;
use orrery_sim::{Duration, Law, NodeId, Probability};

use super::{capitalised, counted, inflected, joined, listed, rough};
use crate::events::fault::{Fault, FaultKind, Lasting, Links, Messages};

/// The most links or sides that a sentence names.
const NAMED: usize = 8;

impl Fault {
    /// Its sentence, without a full stop.
    pub fn sentence(&self) -> String {
        let who = self.named(&self.nodes);
        let of_nodes = |text: &str| format!("{who} {}", inflected(text, self.nodes.len()));
        let of_part = |part: &str, text: &str| {
            let count = self.nodes.len();
            format!("The {} of {who} {}", inflected(part, count), inflected(text, count))
        };
        match &self.kind {
            FaultKind::Crash => of_nodes("[crashes|crash]"),
            FaultKind::Stop => of_nodes("[stops itself|stop themselves]"),
            FaultKind::Wipe => of_nodes("[loses its disk|lose their disks]"),
            FaultKind::Restart => of_nodes("[restarts|restart]"),
            FaultKind::Pause => of_nodes("[is|are] paused"),
            FaultKind::Resume => of_nodes("[resumes|resume]"),
            FaultKind::Slow(time) => of_nodes(&slowness(time)),
            FaultKind::Byzantine(behaviour) => of_nodes(deviation(*behaviour)),
            FaultKind::Install(version) => of_nodes(&format!("[gets|get] the {version} version")),
            FaultKind::Terminate => of_nodes("[gets|get] SIGTERM"),
            FaultKind::ClockRate(0) => of_part("[clock|clocks]", "[runs|run] at the right speed"),
            FaultKind::ClockRate(ppb) if *ppb <= STOPPED => {
                of_part("[clock|clocks]", "[stops|stop], and so do [its|their] timers")
            }
            FaultKind::ClockRate(ppb) => {
                of_part("[clock|clocks]", &format!("[runs|run] {}", clock_rate(*ppb)))
            }
            FaultKind::ClockJump(nanos) => {
                let sign = if *nanos < 0 { "-" } else { "+" };
                let by = Duration::from_nanos(nanos.unsigned_abs());
                of_part("wall [clock|clocks]", &format!("[jumps|jump] by {sign}{by}"))
            }
            FaultKind::Disk(fault) => of_part("[disk|disks]", disk(*fault)),
            FaultKind::Cut(_) if self.changes_no_link => {
                String::from("Another cut begins, but its links are cut already")
            }
            FaultKind::Cut(links) => self.cut(links),
            FaultKind::Clog(links) => format!("Messages wait {}", self.between(links)),
            FaultKind::Disconnect(links) => format!("Connections break {}", self.between(links)),
            FaultKind::Disturb(messages, fault) => disturbance(messages, fault),
            FaultKind::Hold(messages) => format!("{} are held back", subject(messages)),
            FaultKind::Release => String::from("Held messages are released"),
            FaultKind::Heal { ended, rest } => self.heal(ended, rest.as_ref()),
            FaultKind::Calm => String::from("The faults of links and disks end"),
            FaultKind::Drop(it) => format!("A message from {} to {} is lost", it.from, it.to),
            FaultKind::Duplicate(it) => {
                format!("A message from {} to {} is duplicated", it.from, it.to)
            }
            FaultKind::Deliver(it) => {
                format!("A message from {} to {} is delivered now", it.from, it.to)
            }
            FaultKind::Delay(it, by) => {
                format!("A message from {} to {} is delayed by {by}", it.from, it.to)
            }
            FaultKind::Buggify(SiteChoice::Named(site), share) => {
                format!("Nodes take the rare path `{site}`, {share} of the times")
            }
            FaultKind::Buggify(sites, share) => {
                format!("Nodes take {} rare paths, {share} of the times", sites.word())
            }
            FaultKind::LostResponse(client, None) => {
                format!("The response of {who} to {client} is lost")
            }
            FaultKind::LostResponse(client, Some(away)) => {
                let away = rough(*away);
                format!(
                    "The response of {who} to {client} is lost, and {client} is away for {away}"
                )
            }
        }
    }

    /// A few words for what holds while it lasts: `n5 is cut off`.
    pub(crate) fn condition(&self) -> String {
        let are = |nodes: &[NodeId], what: &str| {
            format!("{} {} {what}", listed(nodes), inflected("[is|are]", nodes.len()))
        };
        let links = match &self.kind {
            FaultKind::Crash | FaultKind::Stop => return are(&self.nodes, "down"),
            FaultKind::Wipe => return are(&self.nodes, "down and wiped"),
            FaultKind::Cut(links) | FaultKind::Heal { rest: Some(links), .. } => Some(links),
            _ => None,
        };
        // A role is no part of the condition, because it can pass to another node.
        let plain = Self { chiefs: vec![], ..self.clone() };
        match links {
            Some(Links::Sides { sides, bridges }) if bridges.is_empty() => match &sides[..] {
                [small, large] if small.len() < large.len() => are(small, "cut off"),
                _ => format!("A partition makes {}", several_sides(sides)),
            },
            Some(links) => plain.cut(links),
            None => plain.sentence(),
        }
    }

    /// The title of its row, if that of a recording does not say how much.
    pub(crate) fn title(&self) -> Option<String> {
        match &self.kind {
            FaultKind::ClockRate(ppb) => {
                Some(format!("clock {} ({})", listed(&self.nodes), clock_rate(*ppb)))
            }
            FaultKind::Slow(time) if *time != Law::default() => Some(format!(
                "slow {} ({} for each event)",
                listed(&self.nodes),
                distribution(time)
            )),
            FaultKind::Disturb(messages, fault) => {
                let kind = messages.kind.as_deref().unwrap_or("all messages");
                let how = match fault {
                    LinkFault::Delay(time) => format!("delayed by {}", distribution(time)),
                    _ => fault.to_string(),
                };
                Some(format!("disturb {kind}{} ({how})", ends(messages)))
            }
            FaultKind::LostResponse(client, None) => Some(format!("response to {client} lost")),
            FaultKind::LostResponse(client, Some(away)) => {
                Some(format!("response lost; {client} is away for {}", rough(*away)))
            }
            _ => None,
        }
    }

    /// These nodes, with the role of one that matters: `n5 (the leader)`.
    fn named(&self, nodes: &[NodeId]) -> String {
        let list = listed(nodes);
        let Some(chief) = self.chiefs.iter().find(|chief| nodes.contains(&chief.node)) else {
            return list;
        };
        let is_only = self.chiefs.iter().filter(|other| other.role == chief.role).count() == 1;
        let article = if is_only { "the" } else { "a" };
        match nodes {
            [_] => format!("{list} ({article} {})", chief.role),
            _ => format!("{list} ({} is {article} {})", chief.node, chief.role),
        }
    }

    fn cut(&self, links: &Links) -> String {
        match links {
            Links::Sides { sides, bridges } => {
                let partition = match &sides[..] {
                    [small, large] if small.len() < large.len() && bridges.is_empty() => {
                        format!("cuts off {}", self.named(small))
                    }
                    [one, other] => {
                        format!("separates {} from {}", self.named(one), self.named(other))
                    }
                    _ => format!("makes {}", several_sides(sides)),
                };
                let bridge = match bridges[..] {
                    [] => String::new(),
                    _ => format!(", with {} as a bridge", listed(bridges)),
                };
                format!("A partition {partition}{bridge}")
            }
            Links::OneWay { from, to } => {
                let links = if from.len() + to.len() == 2 { 1 } else { 2 };
                let [noun, verb] = ["[link|links]", "[is|are]"].map(|it| inflected(it, links));
                format!("The {noun} from {} to {} {verb} cut", self.named(from), self.named(to))
            }
            Links::Pair(one, other) => {
                format!(
                    "The link between {} and {} is cut",
                    self.named(&[*one]),
                    self.named(&[*other])
                )
            }
            Links::Ring(order) => format!("A partition leaves only {}", ring(order)),
            Links::Scattered(links) => format!("Links are cut: {}", scattered(links)),
        }
    }

    fn between(&self, links: &Links) -> String {
        match links {
            Links::Sides { sides, .. } => match &sides[..] {
                [one, other] if one.len() + other.len() == 2 => {
                    format!("between {} and {}", self.named(one), self.named(other))
                }
                [one, other] => {
                    format!(
                        "between {} on one side and {} on the other",
                        self.named(one),
                        listed(other)
                    )
                }
                _ => format!("between {}", several_sides(sides)),
            },
            Links::OneWay { from, to } => {
                format!("on the way from {} to {}", self.named(from), self.named(to))
            }
            Links::Pair(one, other) => format!("between {one} and {other}"),
            Links::Ring(order) => format!("on all links but {}", ring(order)),
            Links::Scattered(links) => format!("on these links: {}", scattered(links)),
        }
    }

    fn heal(&self, ended: &[Lasting], rest: Option<&Links>) -> String {
        match (ended, rest) {
            (_, Some(_)) if self.changes_no_link => {
                String::from("One cut ends, but its links stay cut by another")
            }
            (_, Some(rest)) => format!("Some links are repaired. {}", self.cut(rest)),
            ([Lasting::Partition], _) => String::from("The partition heals"),
            ([Lasting::Clog], _) => String::from("The waiting messages flow again"),
            ([Lasting::Disturbance(fault)], _) => format!("The {} ends", link_noun(fault)),
            ([Lasting::RarePath], _) => String::from("The rare path is switched off"),
            _ => String::from("The network heals"),
        }
    }
}

impl FaultKind {
    /// Whether it ends a fault, as a restart or a repair does.
    pub(crate) fn is_end(&self) -> bool {
        self.phrase().is_none()
    }

    /// How a summary of many faults mentions this one. `{who}` stands for the nodes. The end of a fault has no phrase.
    pub(crate) fn phrase(&self) -> Option<&'static str> {
        Some(match self {
            Self::Restart
            | Self::Resume
            | Self::Release
            | Self::Heal { .. }
            | Self::Calm
            | Self::ClockRate(0)
            | Self::Byzantine(Behaviour::Honest)
            | Self::Disk(DiskFault::Answer | DiskFault::Mend) => return None,
            Self::Slow(time) if *time == Law::default() => return None,
            Self::Crash | Self::Stop => "{who} [crashes|crash]",
            Self::Wipe => "{who} [loses its disk|lose their disks]",
            Self::Pause => "{who} [is|are] paused",
            Self::Slow(_) => "{who} [is|are] slow",
            Self::Byzantine(_) => "{who} [is|are] dishonest",
            Self::Install(_) => "{who} [gets|get] another version",
            Self::Terminate => "{who} [gets|get] SIGTERM",
            Self::ClockRate(_) | Self::ClockJump(_) => {
                "the [clock|clocks] of {who} [goes|go] wrong"
            }
            Self::Disk(_) => "the [disk|disks] of {who} [fails|fail]",
            Self::Cut(_) => "links are cut",
            Self::Disconnect(_) => "connections break",
            Self::Clog(_) | Self::Hold(_) => "messages are held back",
            Self::Drop(_) | Self::Disturb(_, LinkFault::Loss(_) | LinkFault::Burst(_)) => {
                "messages are lost"
            }
            Self::Disturb(_, LinkFault::Corruption(_)) => "messages are damaged",
            Self::Duplicate(_) | Self::Disturb(_, LinkFault::Duplication(_)) => {
                "messages are duplicated"
            }
            Self::Delay(..) | Self::Disturb(_, LinkFault::Delay(_) | LinkFault::Bandwidth(_)) => {
                "messages are delayed"
            }
            Self::LostResponse(..) => "responses to clients are lost",
            Self::Deliver(_) => "messages arrive early",
            Self::Buggify(..) => "nodes take rare paths",
        })
    }
}

/// The rate of a clock that stands still, in parts per billion.
const STOPPED: i64 = -1_000_000_000;

/// The rate of a clock that is so many parts per billion faster than true time: `0.25% fast`, `50 ppm slow`, `3 times as fast`, `stopped`.
pub fn clock_rate(ppb: i64) -> String {
    const PERCENT: u64 = 10_000_000;
    const WHOLE: u64 = 100 * PERCENT;
    let direction = if ppb > 0 { "fast" } else { "slow" };
    match ppb.unsigned_abs() {
        0 => String::from("exact"),
        _ if ppb <= STOPPED => String::from("stopped"),
        size if size >= WHOLE => format!("{} times as fast", quotient(size + WHOLE, WHOLE)),
        size if size >= PERCENT / 10 => format!("{}% {direction}", quotient(size, PERCENT)),
        size => format!("{} ppm {direction}", quotient(size, 1_000)),
    }
}

/// The sentence about what holds for all messages of a run. `None` if there is nothing to say.
pub fn describe_network(latency: Option<&Law>, loss: Probability) -> Option<String> {
    let clause = match (latency.map(distribution), loss.as_ppb() > 0) {
        (Some(time), true) => format!("messages take {time}, and {} are lost", percent(loss)),
        (Some(time), false) => format!("messages take {time}"),
        (None, true) => format!("{} of messages are lost", percent(loss)),
        (None, false) => return None,
    };
    Some(format!("Throughout the run, {clause}"))
}

fn distribution(law: &Law) -> String {
    match (law, law.mean()) {
        (Law::Constant(time), _) => time.to_string(),
        (Law::Uniform(range), _) => format!("{} to {}", range.min, range.max),
        (_, Some(mean)) => format!("on average {mean}"),
        (_, None) => String::from("a random time"),
    }
}

const fn deviation(behaviour: Behaviour) -> &'static str {
    match behaviour {
        Behaviour::Honest => "[is|are] honest again",
        Behaviour::Equivocate => "[begins|begin] to tell lies",
        Behaviour::Withhold => "[begins|begin] to withhold messages",
        Behaviour::Replay => "[begins|begin] to repeat old messages",
    }
}

const fn disk(fault: DiskFault) -> &'static str {
    match fault {
        DiskFault::Stall => "[stalls|stall]",
        DiskFault::Full => "[is|are] full",
        DiskFault::Error => "[fails|fail] every sync",
        DiskFault::Lie => "[lies|lie] about syncs",
        DiskFault::Corrupt(_) => "[corrupts|corrupt] a record",
        DiskFault::Misdirect(_) => "[has|have] a record in the wrong place",
        DiskFault::Answer => "[answers|answer] again",
        DiskFault::Mend => "[is|are] repaired",
    }
}

fn several_sides(sides: &[Vec<NodeId>]) -> String {
    let count = counted(sides.len() as u64, "side");
    if sides.iter().all(|side| side.len() == 1) {
        format!("{count} of one node each")
    } else if sides.len() <= NAMED {
        format!("{count}: {}", sides.iter().map(|it| listed(it)).collect::<Vec<_>>().join(" | "))
    } else {
        count
    }
}

/// `n1-n2` is both directions, and `n1>n2` one. `links` are in order.
fn scattered(links: &LinkSet) -> String {
    let reversed = links.reversed();
    let one_way = links.without(&reversed).len();
    let count = one_way + (links.len() - one_way) / 2;
    if count > NAMED as u64 {
        return format!("{count} among {}", listed(&links.union(&reversed).senders()));
    }
    let mut names = vec![];
    for (from, to) in links.iter() {
        if !links.contains((to, from)) {
            names.push(format!("{from}>{to}"));
        } else if from < to {
            names.push(format!("{from}-{to}"));
        }
    }
    joined(&names, "and")
}

/// `the ring n1-n3-n2-n4-n1`, or `a ring of 20 nodes`.
fn ring(order: &[NodeId]) -> String {
    if order.len() > NAMED {
        return format!("a ring of {} nodes", order.len());
    }
    let names: Vec<String> = order.iter().chain(order.first()).map(NodeId::to_string).collect();
    format!("the ring {}", names.join("-"))
}

/// `Messages`, or `Learn messages from n2`.
fn subject(messages: &Messages) -> String {
    let kind =
        messages.kind.as_ref().map_or(String::from("Messages"), |it| format!("{it} messages"));
    kind + &ends(messages)
}

/// ` from n2 to any leader`, or nothing.
fn ends(Messages { from, to, .. }: &Messages) -> String {
    let end = |word: &str, end: &Option<String>| end.as_ref().map(|it| format!(" {word} {it}"));
    end("from", from).into_iter().chain(end("to", to)).collect()
}

/// A share with at most four digits. One that a swarm has drawn has nine.
fn percent(share: Probability) -> String {
    let exact = share.as_ppb();
    let unit = 10_u64.pow(exact.max(1).ilog10().saturating_sub(3));
    match (exact + unit / 2) / unit * unit {
        rounded if rounded == exact => share.to_string(),
        rounded => format!("about {}", Probability::from_ppb(rounded)),
    }
}

fn disturbance(messages: &Messages, fault: &LinkFault) -> String {
    let all = subject(messages);
    let share_of = |share: &Probability| match messages.kind {
        Some(_) => format!("{} of the {all}", percent(*share)),
        None => format!("{} of {}", percent(*share), all.replacen('M', "m", 1)),
    };
    capitalised(&match fault {
        LinkFault::Loss(share) => format!("{} are lost", share_of(share)),
        LinkFault::Burst(burst) => format!("in bursts, {} are lost", share_of(&burst.loss)),
        LinkFault::Corruption(share) => format!("{} are damaged", share_of(share)),
        LinkFault::Duplication(share) => format!("{} are duplicated", share_of(share)),
        LinkFault::Delay(time) => format!("{all} take {} longer", distribution(time)),
        LinkFault::Bandwidth(limit) => {
            format!("{all} get {} a second on each link", counted(limit.bytes_per_second, "byte"))
        }
    })
}

const fn link_noun(fault: &LinkFault) -> &'static str {
    match fault {
        LinkFault::Loss(_) | LinkFault::Burst(_) => "loss",
        LinkFault::Corruption(_) => "damage to messages",
        LinkFault::Duplication(_) => "duplication",
        LinkFault::Delay(_) => "delay",
        LinkFault::Bandwidth(_) => "limit on bandwidth",
    }
}

/// What nodes do that need this `time` for each event.
fn slowness(time: &Law) -> String {
    if *time == Law::default() {
        return String::from("[is|are] as fast as before");
    }
    format!("[needs|need] {} for each event", distribution(time))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rounded_share_says_so() {
        let text = |ppb| percent(Probability::from_ppb(ppb));
        assert_eq!(text(24_616_978), "about 2.462%");
        assert_eq!(text(999_500_000), "99.95%");
        assert_eq!(text(50_000), "0.005%");
        assert_eq!(text(0), "0%");
    }

    #[test]
    fn a_rate_is_exact() {
        assert_eq!(clock_rate(2_500_000), "0.25% fast");
        assert_eq!(clock_rate(990_000_000), "99% fast");
        assert_eq!(clock_rate(1_000_000_000), "2 times as fast");
        assert_eq!(clock_rate(2_500_000_000), "3.5 times as fast");
        assert_eq!(clock_rate(-50_500), "50.5 ppm slow");
        assert_eq!(clock_rate(STOPPED), "stopped");
    }
}
