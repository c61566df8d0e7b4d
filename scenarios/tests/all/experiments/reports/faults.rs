//! The lines about faults and roles.

use std::collections::BTreeSet;

use orrery_sim::erased::AnyNode;
use orrery_sim::plan::{Action, ActionKind, LinkFault};
use orrery_sim::step::ActionOutcome;
use orrery_sim::{Duration, Law, World};

use super::english::{Nodes, among, are, fit, listed, number, parts, size};
use super::events::Run;
use super::{Checked, Line, ensure};

type Links = BTreeSet<(u32, u32)>;

/// An action that has changed something.
pub(super) struct Fault {
    pub event: usize,
    pub what: &'static str,
    pub node: u32,
    /// How much it changes. For a repair, the kinds of the faults that it names.
    amount: String,
    /// The links that are cut afterwards.
    cut: Links,
    /// Whether the same links were cut before.
    leaves_links: bool,
}

fn kind_and_amount<O>(action: &Action<O>) -> (&'static str, String) {
    match action {
        Action::Cut(_) => ("partition", String::new()),
        Action::ClockJump { by, .. } => {
            let sign = if *by < 0 { '-' } else { '+' };
            ("jump", format!("{sign}{}", Duration::from_nanos(by.unsigned_abs())))
        }
        Action::Disturb(it) => match &it.fault {
            LinkFault::Loss(share) => ("loss", share.to_string()),
            LinkFault::Delay(Law::Constant(time)) => ("delay", time.to_string()),
            _ => ("other", String::new()),
        },
        _ => ("other", String::new()),
    }
}

impl Fault {
    pub(super) fn of(outcome: &ActionOutcome, world: &World<AnyNode>) -> Option<Self> {
        let kind = outcome.kind()?;
        if !outcome.changed && kind != ActionKind::ClockRate {
            return None;
        }
        let action = outcome.item.map(|item| &world.items()[item].action);
        let (what, amount) = match (kind, action) {
            (ActionKind::Crash, _) => ("crash", String::new()),
            (ActionKind::Wipe, _) => ("wipe", String::new()),
            (ActionKind::Restart, _) => ("restart", String::new()),
            (ActionKind::Pause, _) => ("pause", String::new()),
            (ActionKind::Resume, _) => ("resume", String::new()),
            (ActionKind::Cut, _) => ("partition", String::new()),
            (ActionKind::ClockRate, _) => {
                ("rate", (world.clock_state(outcome.node?).ppb() / 10_000_000).to_string())
            }
            (_, Some(Action::Heal(name))) => {
                let named = world.items().iter().filter(|it| name.is_none() || it.name == *name);
                let actions = named.map(|it| &it.action);
                ("repair", actions.map(|it| kind_and_amount(it).0).collect())
            }
            (ActionKind::ClockJump | ActionKind::Disturb, Some(action)) => kind_and_amount(action),
            _ => return None,
        };
        Some(Self {
            event: world.events() as usize,
            what,
            node: outcome.node.map_or(0, |node| node.0),
            amount,
            cut: world.closed_pairs().iter().map(|(from, to)| (from.0, to.0)).collect(),
            leaves_links: false,
        })
    }

    pub(super) fn after(self, previous: Option<&Self>) -> Self {
        Self { leaves_links: previous.is_some_and(|previous| previous.cut == self.cut), ..self }
    }

    /// A partition with all nodes on one side cuts nothing, and its end repairs nothing.
    pub(super) fn has_effect(&self, previous: Option<&Self>) -> bool {
        match (self.what, self.amount.as_str()) {
            ("partition", _) => !self.cut.is_empty(),
            ("repair", "partition") => previous.is_some_and(|it| !it.cut.is_empty()),
            _ => true,
        }
    }
}

/// The faults that need a line. Of several cuts or repairs at one time, that is the last.
pub(super) fn to_tell(run: &Run) -> Vec<&Fault> {
    let mut faults: Vec<&Fault> = vec![];
    for fault in &run.faults {
        let is_of_links = fault.what == "partition" || fault.amount == "partition";
        faults.pop_if(|last| {
            is_of_links
                && (last.what, &last.amount) == (fault.what, &fault.amount)
                && run.time(last.event) == run.time(fault.event)
        });
        faults.push(fault);
    }
    faults
}

/// Each sentence about nodes, with its kind of fault and its amount, in which `$` is the second hole.
const OF_NODES: [(&str, &str, &str); 11] = [
    ("The [clock|clocks] of <any> [runs|run] <any> times as fast", "rate", "x"),
    ("The [clock|clocks] of <any> [runs|run] at the right speed", "rate", "0"),
    ("The [clock|clocks] of <any> [stops|stop], and so do [its|their] timers", "rate", "-100"),
    ("The [clock|clocks] of <any> [runs|run] <n>% fast", "rate", "$"),
    ("The [clock|clocks] of <any> [runs|run] <n>% slow", "rate", "-$"),
    ("The wall [clock|clocks] of <any> [jumps|jump] by <word>", "jump", "$"),
    ("<any> [crashes|crash]", "crash", ""),
    ("<any> [loses its disk|lose their disks]", "wipe", ""),
    ("<any> [restarts|restart]", "restart", ""),
    ("<any> [is|are] paused", "pause", ""),
    ("<any> [resumes|resume]", "resume", ""),
];

/// By how many percent a factor exceeds 1: 10 for `1.1`, and -50 for `0.5`.
fn percent_above_one(factor: &str) -> Option<i64> {
    let (whole, fraction) = factor.split_once('.').unwrap_or((factor, ""));
    let hundredths: i64 = format!("{whole}{fraction:0<2.2}").parse().ok()?;
    Some(hundredths - 100)
}

/// Checks a line about faults, and takes them from `untold`.
pub(super) fn check(run: &Run, line: &Line, untold: &mut Vec<&Fault>) -> Checked {
    if let Some(list) = line.text.strip_prefix("Faults: ") {
        return check_fold(run, line, list, &std::mem::take(untold));
    }
    let is_now = |it: &Fault| [run.clock(it.event); 2] == line.times;
    for (pattern, what, amount) in OF_NODES {
        let Some(holes) = fit(pattern, &line.text) else { continue };
        let last = holes[holes.len() - 1];
        let amount = match amount {
            "x" => percent_above_one(last).ok_or("not understood")?.to_string(),
            _ => amount.replace('$', last),
        };
        let is_it = |it: &Fault| is_now(it) && it.what == what && it.amount == amount;
        let first = untold.iter().find(|it| is_it(it)).ok_or("no such fault")?;
        for node in named(run, holes[0], first.event)? {
            let place = untold.iter().position(|it| is_it(it) && it.node == node);
            untold.remove(place.ok_or("it has not hit that node")?);
        }
        return Ok(());
    }
    ensure!(untold.first().is_some_and(|it| is_now(it)), "the next fault has another time");
    let fault = untold.remove(0);
    let is_true = if let Some([share]) = parts("<word> of messages are lost", &line.text) {
        fault.what == "loss" && fault.amount == share
    } else if let Some([time]) = parts("Messages take <word> longer", &line.text) {
        fault.what == "delay" && fault.amount == time
    } else if let Some([what]) = parts("The <word> ends", &line.text) {
        fault.what == "repair" && fault.amount.contains(what)
    } else if line.text == "The partition heals" || line.text == "The network heals" {
        fault.what == "repair" && fault.cut.is_empty()
    } else if line.text == "Another cut begins, but its links are cut already" {
        fault.what == "partition" && fault.leaves_links
    } else if line.text == "One cut ends, but its links stay cut by another" {
        fault.what == "repair" && fault.leaves_links && !fault.cut.is_empty()
    } else if let Some(rest) = line.text.strip_prefix("Some links are repaired. ") {
        // Of several repairs at one time, an earlier one may have opened the links.
        let mut same_time =
            run.faults.iter().filter(|it| run.time(it.event) == run.time(fault.event));
        same_time.any(|it| !it.leaves_links)
            && fault.what == "repair"
            && links(run, rest, fault.event)? == fault.cut
    } else {
        fault.what == "partition" && links(run, &line.text, fault.event)? == fault.cut
    };
    ensure!(is_true, "the fault is {} {} {:?}", fault.what, fault.amount, fault.cut);
    Ok(())
}

/// The nodes of `n1 and n2 (n2 is the leader)`, if they had that role before `event`.
fn named(run: &Run, text: &str, event: usize) -> Result<Nodes, String> {
    let (list, remark) = text.split_once(" (").unwrap_or((text, ""));
    let nodes = listed(list).ok_or("not understood")?;
    if let Some(remark) = remark.strip_suffix(')') {
        let (who, title) = remark.split_once(" is ").unwrap_or((list, remark));
        let (article, role) = title.split_once(' ').ok_or("not understood")?;
        let holders = run.with_role(if role == "proposer" { "leader" } else { role }, event - 1);
        ensure!(among(who, &nodes) && among(who, &holders), "{holders:?} have that role");
        ensure!(article == "a" || holders.len() == 1, "{holders:?} have that role");
    }
    Ok(nodes)
}

/// The links that a sentence calls cut.
fn links(run: &Run, text: &str, event: usize) -> Result<Links, String> {
    let mut sides: Vec<Nodes> = vec![];
    if let Some([side]) = parts("A partition cuts off <any>", text) {
        let side = named(run, side, event)?;
        sides = vec![run.those(|node| !side.contains(&node)), side];
    } else if let Some([one, other]) = parts("A partition separates <any> from <any>", text) {
        sides = vec![named(run, one, event)?, named(run, other, event)?];
    } else if let Some([count]) = parts("A partition makes <n> sides of one node each", text) {
        sides.extend((1..=number(count) as u32).map(|node| Nodes::from([node])));
    } else if let Some([count, list]) = parts("A partition makes <n> sides: <any>", text) {
        sides.extend(list.split(" | ").filter_map(listed));
        ensure!(sides.len() == number(count), "it lists {} sides", sides.len());
    }
    ensure!(!sides.is_empty(), "not understood");
    let mut links = Links::new();
    for side in &sides {
        for other in sides.iter().filter(|other| *other != side) {
            links.extend(side.iter().flat_map(|from| other.iter().map(|to| (*from, *to))));
        }
    }
    Ok(links)
}

/// Checks the one line for all faults. It leaves out their ends.
fn check_fold(run: &Run, line: &Line, list: &str, faults: &[&Fault]) -> Checked {
    const PHRASES: [(&str, &[&str]); 7] = [
        ("<nodes> [crashes|crash]", &["crash"]),
        ("<nodes> [loses its disk|lose their disks]", &["wipe"]),
        ("<nodes> [is|are] paused", &["pause"]),
        ("the [clock|clocks] of <nodes> [goes|go] wrong", &["rate", "jump"]),
        ("links are cut", &["partition"]),
        ("messages are lost", &["loss"]),
        ("messages are delayed", &["delay"]),
    ];
    let (first, last) = faults.first().zip(faults.last()).ok_or("there is no fault")?;
    ensure!(line.times == [run.clock(first.event), run.clock(last.event)], "wrong times");
    let is_end = |fault: &Fault| {
        ["restart", "resume", "repair"].contains(&fault.what)
            || (fault.what == "rate" && fault.amount == "0")
    };
    let mut untold: Vec<&Fault> = faults.iter().copied().filter(|fault| !is_end(fault)).collect();
    for part in list.split("; ") {
        let (phrase, repeats) = super::steps::without_repeats(part);
        let fitting = |(pattern, kinds)| Some((fit(pattern, phrase)?, kinds));
        let (who, kinds) = PHRASES.into_iter().find_map(fitting).ok_or("not understood")?;
        let hit: Vec<u32> =
            untold.extract_if(.., |fault| kinds.contains(&fault.what)).map(|it| it.node).collect();
        let count = repeats.unwrap_or_else(|| who.first().map_or(1, |who| size(who)));
        ensure!(hit.len() == count, "there are {} for `{part}`", hit.len());
        let hit = Nodes::from_iter(hit);
        ensure!(who.iter().all(|who| are(who, &hit)), "they hit {hit:?}");
    }
    ensure!(untold.is_empty(), "it leaves out a {}", untold[0].what);
    Ok(())
}

/// A node that leads beside a newer leader.
struct Overlap {
    old: u32,
    new: u32,
    from: usize,
    to: usize,
}

/// For each reign, its first overlap of at least 250 ms with a later one.
fn overlaps(run: &Run) -> Vec<Overlap> {
    let mut reigns = vec![];
    for node in 1..=run.nodes {
        let changes = run.changes(node);
        for state in changes.iter().filter(|it| it.role == "leader") {
            if run.state(node, state.event - 1).role != "leader" {
                let end = changes.iter().find(|it| it.event > state.event && it.role != "leader");
                reigns.push((state.event, end.map_or(run.last(), |it| it.event), node));
            }
        }
    }
    reigns.sort_unstable();
    let mut overlaps = vec![];
    for (place, &(_, end, old)) in reigns.iter().enumerate() {
        let mut later = reigns[place + 1..].iter().map(|&(from, to, new)| Overlap {
            old,
            new,
            from,
            to: to.min(end),
        });
        overlaps.extend(later.find(|it| run.time(it.to) >= run.time(it.from) + 250_000_000));
    }
    overlaps
}

/// Checks a line about roles. `None` if it is about something else.
pub(super) fn check_roles(run: &Run, line: &Line) -> Option<Checked> {
    let text = line.text.as_str();
    let has_overlap = |old: &str, new: Option<&str>| {
        overlaps(run).iter().any(|it| {
            line.times == [run.clock(it.from), run.clock(it.to)]
                && old == format!("n{}", it.old)
                && new.is_none_or(|new| new == format!("n{}", it.new))
        })
    };
    let several = "<n> times, a node leads beside a newer leader for at least 250ms";
    let is_true = if let Some([old]) =
        parts("Two leaders: <word> still believes that it leads", text)
    {
        has_overlap(old, None)
    } else if let Some([old, new]) = parts("Both <word> and <word> have the role leader", text) {
        has_overlap(old, Some(new))
    } else if let Some([count]) = parts(several, text) {
        let all = overlaps(run);
        all.len() == number(count) && line.spans(run, all.iter().flat_map(|it| [it.from, it.to]))
    } else if let Some([role, count, who]) =
        parts("The role of <word> is taken <n> times, by <nodes>", text)
    {
        have_become(run, line, (who, role), number(count))
    } else {
        let [who, role] = parts("<word> becomes <word>", text)?;
        have_become(run, line, (who, role), 1)
    };
    Some(if is_true { Ok(()) } else { Err("the roles were others".into()) })
}

fn have_become(run: &Run, line: &Line, (who, role): (&str, &str), count: usize) -> bool {
    let mut changes = vec![];
    for node in 1..=run.nodes {
        for pair in run.changes(node).windows(2) {
            let is_new = !pair[0].is_down && pair[0].role != role && pair[1].role == role;
            let is_meant = (line.times[0]..=line.times[1]).contains(&run.clock(pair[1].event));
            if is_new && is_meant && listed(who).is_none_or(|named| named.contains(&node)) {
                changes.push((node, pair[1].event));
            }
        }
    }
    let nodes: Nodes = changes.iter().map(|it| it.0).collect();
    are(who, &nodes) && changes.len() == count && line.spans(run, changes.iter().map(|it| it.1))
}

/// Checks a line about the lack of a majority. `None` if it is about something else.
pub(super) fn check_minority(run: &Run, line: &Line) -> Option<Checked> {
    let [who, all] = parts("Only <nodes> [is|are] up: no majority of <n> nodes", &line.text)?;
    let [from, until] = line.times;
    let mut during =
        (1..=run.last()).filter(|event| (from + 1..until).contains(&run.clock(*event)));
    let is_true = number(all) == run.nodes as usize
        && size(who) * 2 <= number(all)
        && run.faults.iter().any(|fault| run.clock(fault.event) == from)
        && during.all(|event| are(who, &run.running(event)));
    Some(if is_true { Ok(()) } else { Err("other nodes were up".into()) })
}
