//! Turns short faults into items of the plan.

use orrery_harness::Subject;
use orrery_sim::base::Base;
use orrery_sim::groups::Groups;
use orrery_sim::{Duration, NodeId};
use serde_json::{Value as Json, json};

use super::base::base_of;
use super::fault::{Fault, Kind, When, last_time};
use crate::error::{Problem, Problems};
use crate::read::{NODES_MAX, scaled};
use crate::tree::{Tree, Value};

/// When a fault without a time hits a protocol that is always at work. In a short run, it is a fifth of the run.
const AT_WORK: Duration = Duration::from_secs(2);
/// How long an outage without times lasts, and how long a run goes on after its last fault.
const OUTAGE: Duration = Duration::from_secs(3);

type Planned<T> = Result<T, Box<Problem>>;

struct Planner {
    base: Option<&'static Base>,
    nodes: Option<u32>,
    groups: Groups,
    /// The trigger of a fault without a time.
    at_work: Json,
    outage: Duration,
    items: Vec<Tree>,
    /// The crashes that no restart follows yet.
    crashes: Vec<Crash>,
}

struct Crash {
    target: String,
    item: String,
    time: Option<Duration>,
}

pub(super) fn add(
    document: &mut Tree,
    faults: &[Fault],
    subject: Option<&dyn Subject>,
    problems: &mut Problems,
) {
    if faults.is_empty() {
        return;
    }
    let Some(end) = end_after(faults, document, problems) else { return };
    let base = base_of(subject);
    let mut planner = Planner {
        base,
        nodes: document.at("nodes").and_then(Tree::as_count).filter(|nodes| *nodes <= NODES_MAX),
        groups: crate::groups::of(document, subject),
        at_work: at_work(document, base, end),
        outage: OUTAGE.min(Duration::from_nanos(end.as_nanos() / 3)),
        items: document.items("plan").to_vec(),
        crashes: vec![],
    };
    for fault in faults {
        let planned = match fault.kind {
            Kind::Partition => planner.partition(fault),
            Kind::Clock => planner.clock(fault),
            Kind::Restart if fault.when.until.is_none() => planner.restart(fault),
            Kind::Crash | Kind::Restart => planner.crash(fault),
            Kind::Pause => planner.pause(fault),
            Kind::Wipe => planner.wipe(fault),
            Kind::Loss | Kind::Latency => {
                planner.disturb(fault);
                Ok(())
            }
        };
        if let Err(problem) = planned {
            problems.push(*problem);
        }
    }
    document.set("plan", Tree::new(document.place.clone(), Value::List(planner.items)));
}

/// The end of the run. A fault on the command line moves an end that only the file has set.
fn end_after(faults: &[Fault], document: &mut Tree, problems: &mut Problems) -> Option<Duration> {
    let stop_at = document.at("stop_at")?;
    let end = stop_at.as_duration()?;
    let last = last_time(faults);
    if last < end {
        return Some(end);
    }
    let later = Duration::from_nanos(last.as_nanos().saturating_add(OUTAGE.as_nanos()));
    if !stop_at.place.is_argument() && faults.iter().any(|fault| fault.tree.place.is_argument()) {
        document.set("stop_at", stop_at.made(&json!(later.to_string())));
        return Some(later);
    }
    if last == end {
        return Some(end);
    }
    let problem =
        stop_at.problem(format!("the run ends at {end}, but its faults last until {last}"));
    problems.push(problem.fix(stop_at.as_text()?, &later.to_string()));
    None
}

fn at_work(document: &Tree, base: Option<&Base>, end: Duration) -> Json {
    if let Some(predicate) = base.and_then(|base| base.at_work) {
        return json!({ "when": predicate });
    }
    if base.is_none() && document.at("clients.mix").is_none() {
        return json!({ "when": "deliver" });
    }
    let busy = document.at("clients.until").and_then(Tree::as_duration).unwrap_or(end).min(end);
    json!({ "at": AT_WORK.min(Duration::from_nanos(busy.as_nanos() / 5)).to_string() })
}

impl Planner {
    /// Adds an item with which a fault begins, and returns its name.
    fn begin(&mut self, fault: &Fault, action: &str, value: Json) -> String {
        let When { from, until, .. } = fault.when;
        let name = format!("{}_item_{}", fault.kind.word(), self.items.len() + 1);
        let mut item = from.map_or_else(|| self.at_work.clone(), at);
        item["name"] = json!(name);
        // If it must wait for a role, it may not begin after its own end.
        if let (Some(from), Some(until)) = (from, until) {
            item["within"] =
                json!(Duration::from_nanos(until.as_nanos() - from.as_nanos()).to_string());
        }
        self.push(fault, item, action, value);
        name
    }

    fn push(&mut self, fault: &Fault, mut item: Json, action: &str, value: Json) {
        item[action] = value;
        self.items.push(fault.tree.made(&item));
    }

    /// Adds the item that ends the fault of `item`. A fault with only a beginning lasts.
    fn end(&mut self, fault: &Fault, item: &str, action: &str, value: Json) {
        match fault.when {
            When { until: Some(until), .. } => self.push(fault, at(until), action, value),
            When { from: None, .. } => self.push(fault, after(item, self.outage), action, value),
            When { from: Some(_), .. } => {}
        }
    }

    fn pause(&mut self, fault: &Fault) -> Planned<()> {
        for target in self.targets(fault, &fault.who)? {
            let item = self.begin(fault, "pause", json!(target));
            self.end(fault, &item, "resume", node_of(&item));
        }
        Ok(())
    }

    fn wipe(&mut self, fault: &Fault) -> Planned<()> {
        for target in self.targets(fault, &fault.who)? {
            let item = self.begin(fault, "wipe", json!(target));
            let trigger = fault.when.until.map_or_else(|| after(&item, Duration::ZERO), at);
            self.push(fault, trigger, "restart", node_of(&item));
        }
        Ok(())
    }

    fn disturb(&mut self, fault: &Fault) {
        let key = if fault.kind == Kind::Loss { "loss" } else { "delay" };
        let item = self.begin(fault, "disturb", json!({ key: fault.who }));
        self.end(fault, &item, "heal", json!(item));
    }

    fn partition(&mut self, fault: &Fault) -> Planned<()> {
        let cut = match fault.who.to_lowercase().as_str() {
            "" | "halves" | "half" | "random" => json!("halves"),
            "minority" | "majority" => json!("minority"),
            "ring" => json!("ring"),
            "all" => json!({ "groups": self.targets(fault, "all")? }),
            "bridge" => json!({ "bridge": "n1" }),
            _ => match fault.who.split_once('>') {
                Some((from, to)) => json!({
                    "from": self.targets(fault, from.trim_end_matches('-'))?,
                    "to": self.targets(fault, to)?,
                }),
                None => json!({ "groups": self.sides(fault)? }),
            },
        };
        let item = self.begin(fault, "cut", cut);
        self.end(fault, &item, "heal", json!(item));
        Ok(())
    }

    /// The sides in `n1,n2/n3`.
    fn sides(&self, fault: &Fault) -> Planned<Vec<Vec<String>>> {
        let sides: Vec<&str> = fault.who.split(['/', '|', ':']).collect();
        // Numbers that add up to all nodes are the sizes of the sides, as in `3/2`.
        let sizes: Option<Vec<u16>> = sides.iter().map(|side| side.trim().parse().ok()).collect();
        if let Some(sizes) = sizes
            && sizes.len() > 1
            && Some(sizes.iter().map(|size| u32::from(*size)).sum()) == self.nodes
        {
            let mut ids = (1..).map(|number| NodeId(number).to_string());
            return Ok(sizes
                .into_iter()
                .map(|size| ids.by_ref().take(size.into()).collect())
                .collect());
        }
        sides.into_iter().map(|side| self.targets(fault, side)).collect()
    }

    fn crash(&mut self, fault: &Fault) -> Planned<()> {
        let time = fault.when.from.or_else(|| self.at_work["at"].as_str()?.parse().ok());
        for target in self.targets(fault, &fault.who)? {
            let item = self.begin(fault, "crash", json!(target));
            match fault.when.until {
                Some(until) => self.push(fault, at(until), "restart", node_of(&item)),
                None => self.crashes.push(Crash { target, item, time }),
            }
        }
        Ok(())
    }

    /// Restarts the nodes of earlier crashes. Any other node crashes, and restarts at once.
    fn restart(&mut self, fault: &Fault) -> Planned<()> {
        let time = fault.when.from;
        let mut targets = self.targets(fault, &fault.who)?;
        let is_of_all = fault.who.is_empty() || fault.who == "all";
        let is_ended = |crash: &mut Crash| {
            (is_of_all || targets.contains(&crash.target)) && (time.is_none() || crash.time <= time)
        };
        let ended: Vec<Crash> = self.crashes.extract_if(.., is_ended).collect();
        if let Some(time) = time
            && fault.who.is_empty()
            && ended.is_empty()
            && !self.crashes.is_empty()
        {
            let problem = fault.tree.problem(format!("no node has crashed yet at {time}"));
            let help = format!("write a later time, or `+{time}` for that long after each crash");
            let text = fault.tree.as_text().unwrap_or_default();
            return Err(problem.help(help).fix(text, &format!("+{time}")).into());
        }
        let delay = fault.when.delay;
        for crash in ended {
            targets.retain(|target| !is_of_all && *target != crash.target);
            let trigger = time.map_or_else(|| after(&crash.item, delay.unwrap_or(self.outage)), at);
            self.push(fault, trigger, "restart", node_of(&crash.item));
        }
        for target in targets {
            let item = self.begin(fault, "crash", json!(target));
            self.push(
                fault,
                after(&item, delay.unwrap_or(Duration::ZERO)),
                "restart",
                node_of(&item),
            );
        }
        Ok(())
    }

    fn clock(&mut self, fault: &Fault) -> Planned<()> {
        let text = fault.who.as_str();
        let (who, change) = match (text.split_once([':', '=', ' ']), text.rfind(['+', '-'])) {
            (Some(parts), _) => parts,
            (None, Some(sign)) if clock_change(&text[sign..]).is_some() => text.split_at(sign),
            _ if clock_change(text).is_some() => ("", text),
            _ => (text, "fast"),
        };
        let Some((key, value, undone)) = clock_change(change) else {
            let help = "write a jump (`+500ms`), a rate (`-10%`, `2x`) or `stop`";
            let problem = fault.tree.problem(format!("`{change}` is no change of a clock"));
            return Err(problem.help(help).fix(text, &format!("{who}:+10%")).into());
        };
        // As in `skew=200ms`, which names no node.
        let who = if ["skew", "drift", "offset", "jump"].contains(&who) { "" } else { who };
        for target in self.targets(fault, who)? {
            let item = self.begin(fault, "clock", json!({ "node": target, key: value }));
            if let Some(until) = fault.when.until {
                self.push(
                    fault,
                    at(until),
                    "clock",
                    json!({ "node": node_of(&item), key: undone }),
                );
            }
        }
        Ok(())
    }

    /// The nodes and roles in a list such as `leader,n2..n4`. The reader of the plan checks them.
    fn targets(&self, fault: &Fault, list: &str) -> Planned<Vec<String>> {
        if list.trim().is_empty() {
            return Ok(vec![self.base.map_or("n1", |base| base.target).into()]);
        }
        let aliases = self.base.map_or(&[][..], |base| base.aliases);
        let mut targets = vec![];
        for word in list.split(',').map(str::trim) {
            if let Ok(group) = self.groups.named(word) {
                targets.extend(group.nodes().map(|id| id.to_string()));
                continue;
            }
            if let Some(id) = self.groups.node_named(word) {
                targets.push(id.to_string());
                continue;
            }
            if number_of_node(word).is_some() {
                return Err(numbered(fault).into());
            }
            match (self.range(word), aliases.iter().find(|it| it.0.eq_ignore_ascii_case(word))) {
                (Some(numbers), _) if numbers.is_empty() => {
                    let problem = fault.tree.problem(format!("`{word}` is none of these nodes"));
                    return Err(problem.fix(word, "n1").into());
                }
                (Some(numbers), _) => targets.extend(numbers.map(|it| NodeId(it).to_string())),
                (None, Some((_, target))) => targets.push((*target).into()),
                (None, None) => targets.push(word.into()),
            }
        }
        Ok(targets)
    }

    /// The numbers of the nodes in a range or a share. A share has the last nodes, because `n1` often has a special task.
    fn range(&self, word: &str) -> Option<std::ops::RangeInclusive<u32>> {
        if let Some((first, last)) = word.split_once("..").or(word.split_once('-')) {
            let id = |word: &str| self.groups.node_named(word).or_else(|| word.parse().ok());
            let first = id(first)?.0;
            // One node too many is enough for an error.
            let limit = first.max(self.nodes.unwrap_or(NODES_MAX) + 1);
            return Some(first..=id(last)?.0.min(limit));
        }
        let nodes = self.nodes.filter(|nodes| *nodes > 0)?;
        let count = match word.to_lowercase().as_str() {
            "all" => nodes,
            "majority" => nodes / 2 + 1,
            "half" => nodes / 2,
            "minority" => (nodes - 1) / 2,
            share => {
                let percent =
                    share.strip_suffix('%')?.parse::<u32>().ok().filter(|it| *it <= 100)?;
                (nodes * percent).div_ceil(100)
            }
        };
        Some(nodes - count + 1..=nodes)
    }
}

fn at(time: Duration) -> Json {
    json!({ "at": time.to_string() })
}

fn after(item: &str, delay: Duration) -> Json {
    json!({ "after": format!("{item} + {delay}") })
}

fn node_of(item: &str) -> Json {
    json!(format!("{item}.node"))
}

/// The key of the action for a change such as `+500ms`, its value, and the value that undoes it.
fn clock_change(text: &str) -> Option<(&'static str, String, String)> {
    let text = text.trim().trim_start_matches('+');
    if text.trim_start_matches('-').parse::<Duration>().is_ok() {
        let back = text.strip_prefix('-').map_or_else(|| format!("-{text}"), String::from);
        return Some(("jump", text.into(), back));
    }
    let drift = match text {
        "stop" | "stopped" | "freeze" | "frozen" => String::from("-100%"),
        "fast" => String::from("10%"),
        "slow" => String::from("-10%"),
        _ if ["%", "ppm", "ppb"].iter().any(|unit| text.ends_with(unit)) => text.into(),
        _ => format!("{}ppm", scaled(text.strip_suffix('x')?, 1_000_000)?.checked_sub(1_000_000)?),
    };
    Some(("drift", drift, "0%".into()))
}

/// The number in `2` or `node2`.
fn number_of_node(word: &str) -> Option<u32> {
    word.trim().trim_start_matches("node").parse().ok()
}

/// A plain number could be a node, a count or a time.
fn numbered(fault: &Fault) -> Problem {
    const SEPARATORS: [char; 5] = [',', '/', '|', ':', '='];
    let is_from_zero = fault.who.split(SEPARATORS).any(|word| number_of_node(word) == Some(0));
    let named = |piece: &str| {
        let word = piece.trim_end_matches(SEPARATORS);
        match number_of_node(word) {
            Some(number) => {
                format!("n{}{}", u64::from(number) + u64::from(is_from_zero), &piece[word.len()..])
            }
            None => piece.into(),
        }
    };
    let right: String = fault.who.split_inclusive(SEPARATORS).map(named).collect();
    let problem = fault.tree.problem("nodes are called n1, n2 and so on");
    problem
        .help("write a node (`n2`), several (`n1..n3`, `40%`) or a time (`2s`)")
        .fix(&fault.who, &right)
}
