//! Finds the updates of gossip, and the crashes, probes and suspicions of SWIM.

use orrery_sim::Value;

use super::english::{Nodes, Span, among, are, number, parts};
use super::events::{Fact, Run, int, text};
use super::steps::without_repeats;
use super::units::{Step, Unit, add};
use super::{Checked, Line};

/// The timestamp of an entry, as a number in the same order.
pub(super) fn version(entry: &Value) -> i128 {
    let stamp = text(entry, "timestamp");
    let (time, site) = stamp.split_once("@n").expect(&stamp);
    time.parse::<i128>().unwrap() * 1_000 + site.parse::<i128>().unwrap()
}

pub(super) fn updates(run: &Run) -> Vec<Unit> {
    let mut units: Vec<Unit> = vec![];
    for note in &run.notes {
        let Some(entry) = note.value.field("entry") else { continue };
        let key = text(&note.value, "key");
        let index = version(entry);
        if note.kind() == "Updated" {
            let name = format!("update {}", units.len() + 1);
            let step = Step::of("opened", note).with(text(entry, "item"));
            units.push(Unit { index, ..Unit::new("update", name, key, step) });
        } else {
            let step = Step::of("adopted", note).with(text(&note.value, "by"));
            add(&mut units, step, |it| it.topic == key && it.index == index);
        }
    }
    for place in 0..units.len() {
        let unit = &units[place];
        let kept = holders(run, unit, run.last());
        let newer = units.iter().filter(|it| it.topic == unit.topic && it.index > unit.index);
        let overwrites = newer.flat_map(|it| &it.steps).filter(|it| kept.contains(&it.node));
        let overwritten = overwrites.map(|step| step.event).min();
        let spread = when_all_know(run, unit, run.last(), |event| holders(run, unit, event));
        (units[place].outcome, units[place].end) = match (spread, overwritten) {
            // One that never leaves its node has not spread, even if no other node runs.
            (Some(_), _) if unit.steps.len() > 1 => ("spread", spread),
            (_, Some(_)) => ("overwritten", overwritten),
            (_, None) if kept.is_empty() => ("lost", None),
            (_, None) => ("open", None),
        };
    }
    units
}

/// The nodes that have got an update by `event`, and have not lost their disks since.
pub(super) fn holders(run: &Run, unit: &Unit, event: usize) -> Nodes {
    let is_kept = |it: &&Step| it.event <= event && run.last_wipe(it.node, event) < it.event;
    unit.steps.iter().filter(is_kept).map(|step| step.node).collect()
}

/// The first event up to `limit` after which all running nodes are among those that know.
fn when_all_know(
    run: &Run,
    unit: &Unit,
    limit: usize,
    knowers: impl Fn(usize) -> Nodes,
) -> Option<usize> {
    let faults = run.faults.iter().map(|fault| fault.event);
    let events = unit.steps.iter().map(|step| step.event).chain(faults);
    let is_known = |event: &usize| {
        let running = run.running(*event);
        !running.is_empty() && running.is_subset(&knowers(*event))
    };
    events.filter(|event| (unit.begin()..=limit).contains(event)).filter(is_known).min()
}

pub(super) fn swim(run: &Run) -> Vec<Unit> {
    let mut units = crashes(run);
    units.extend(probes(run));
    units.extend(suspicions(run));
    units
}

fn is_about(note: &Fact, member: u32) -> bool {
    note.value.field("member").and_then(Value::as_int) == Some(member.into())
}

fn is_own_suspicion(note: &Fact) -> bool {
    note.kind() == "Suspects" && int(&note.value, "by") == note.node
}

/// The nodes that consider `member` failed after `event`. A crash makes a node forget it.
fn believers(run: &Run, member: u32, event: usize) -> Nodes {
    let mut nodes = Nodes::new();
    for note in run.notes.iter().take_while(|it| it.event <= event) {
        if note.kind() == "Confirms" && is_about(note, member) {
            let mut changes = run.changes(note.node).iter();
            if !changes.any(|it| it.is_down && (note.event..=event).contains(&it.event)) {
                nodes.insert(note.node);
            }
        } else if note.kind() == "Trusts" && is_about(note, member) {
            nodes.remove(&note.node);
        }
    }
    nodes
}

fn crashes(run: &Run) -> Vec<Unit> {
    let mut units = vec![];
    for member in 1..=run.nodes {
        let changes = run.changes(member);
        for crash in changes.iter().filter(|it| it.is_down) {
            let restart = changes.iter().find(|it| it.event > crash.event).map(|it| it.event);
            let limit = restart.map_or(run.last(), |event| event - 1);
            let name = format!("the crash of n{member}");
            let first = Step::new("opened", crash.event, member);
            let mut unit = Unit::new("crash", name, format!("n{member}"), first);
            let earlier = believers(run, member, crash.event);
            unit.steps.extend(earlier.iter().map(|node| Step::new("adopted", crash.event, *node)));
            for note in run.notes.iter().filter(|it| (crash.event..=limit).contains(&it.event)) {
                if is_about(note, member) && is_own_suspicion(note) {
                    unit.steps.push(Step::of("noticed", note));
                } else if is_about(note, member) && note.kind() == "Confirms" {
                    unit.steps.push(Step::of("adopted", note));
                }
            }
            let known = when_all_know(run, &unit, limit, |event| believers(run, member, event));
            if known.is_some() {
                (unit.outcome, unit.end) = ("known", known);
            } else if restart.is_some() {
                (unit.outcome, unit.end) = ("restarted", restart);
            }
            units.push(unit);
        }
    }
    units
}

/// Those that end in a suspicion are told as that.
fn probes(run: &Run) -> Vec<Unit> {
    let mut units: Vec<Unit> = vec![];
    for message in run.messages.iter().filter(|it| it.kind == "PingReq") {
        if units.last().is_none_or(|unit| unit.begin() != message.sent) {
            let target = text(&message.value, "target");
            let name = format!("n{}'s indirect probe of {target}", message.from);
            let first = Step::new("opened", message.sent, message.from);
            units.push(Unit::new("indirect probe", name, target, first));
        }
    }
    for note in run.notes.iter().filter(|it| it.kind() == "ProbeFailed") {
        let member = text(&note.value, "member");
        add(&mut units, Step::of("failed", note), |it| {
            it.steps[0].node == note.node && it.begin() < note.event && it.topic == member
        });
    }
    units.retain(|unit| unit.first("failed").is_none());
    units
}

/// A suspicion is about one incarnation of a member that is up.
fn suspicions(run: &Run) -> Vec<Unit> {
    let mut units: Vec<Unit> = vec![];
    for note in &run.notes {
        let Some(index) = note.value.field("incarnation").and_then(Value::as_int) else { continue };
        let member =
            if note.kind() == "Incarnates" { note.node } else { int(&note.value, "member") };
        if run.state(member, note.event).is_down {
            continue;
        }
        let topic = format!("n{member}");
        let step = match note.kind() {
            "Suspects" if is_own_suspicion(note) => Step::of("suspected", note),
            "Confirms" => Step::of("declared", note),
            "Incarnates" => Step::of("refuted", note),
            "Trusts" => Step::of("readmitted", note),
            _ => continue,
        };
        let mut own = units.iter_mut().filter(|it| it.topic == topic);
        if ["refuted", "readmitted"].contains(&step.name) {
            for unit in own.filter(|it| it.index < index) {
                if !unit.who(step.name).contains(&note.node) {
                    unit.steps.push(step.clone());
                }
            }
        } else if let Some(unit) = own.find(|it| it.index == index) {
            unit.steps.push(step);
        } else {
            let name = format!("the suspicion of {topic}");
            units.push(Unit { index, ..Unit::new("false suspicion", name, topic, step) });
        }
    }
    for unit in &mut units {
        unit.conclude(&["declared", "refuted"]);
    }
    units
}

/// Whether `text` names the nodes that ran at the ends of these units.
pub(super) fn are_all(run: &Run, text: &str, units: &[&Unit]) -> bool {
    let count = match (text, parts("all <n> nodes", text)) {
        ("all running nodes", _) => return true,
        ("the only running node", _) => 1,
        ("both nodes", _) => 2,
        (_, Some([count])) => number(count),
        _ => return false,
    };
    units.iter().all(|unit| unit.end.is_some_and(|end| run.running(end).len() == count))
}

/// Whether `text` says which nodes each of these units has reached.
pub(super) fn have_reached(run: &Run, text: &str, units: &[&Unit]) -> bool {
    let reached = |unit: &&Unit| match unit.noun {
        "crash" => unit.who("adopted"),
        _ => unit.steps.iter().map(|step| step.node).collect(),
    };
    let sizes = || units.iter().map(|unit| reached(unit).len());
    let [fewest, most, all] = match parts("<n> of <n> nodes", text) {
        Some([count, all]) => [count, count, all],
        None => match parts("<n> to <n> of <n> nodes", text) {
            Some(numbers) => numbers,
            None => return units.iter().all(|unit| are(text, &reached(unit))),
        },
    }
    .map(number);
    sizes().min() == Some(fewest) && sizes().max() == Some(most) && all == run.nodes as usize
}

/// Whether `span` says how long these units have taken.
pub(super) fn have_taken(run: &Run, span: &str, units: &[&Unit]) -> bool {
    let took = |unit: &&Unit| Some(run.time(unit.end?) - run.time(unit.begin()));
    let durations: Option<Vec<u64>> = units.iter().map(took).collect();
    durations.is_some_and(|it| Span::of(span).is_of(&it))
}

/// Checks a line about members that are taken back. Other lines may tell more of them. `None` if it is about something else.
pub(super) fn check_readmission(run: &Run, line: &Line) -> Option<Checked> {
    let (text, repeats) = without_repeats(&line.text);
    let [members, who] = parts("<nodes> is taken back by <nodes>", text)
        .or_else(|| parts("<nodes> are taken back", text).map(|[members]| [members, "no node"]))?;
    let mut notes: Vec<&Fact> = run.notes.iter().filter(|it| it.kind() == "Trusts").collect();
    notes.retain(|note| {
        (line.times[0]..=line.times[1]).contains(&run.clock(note.event))
            && believers(run, int(&note.value, "member"), note.event - 1).contains(&note.node)
    });
    let is_true = among(members, &notes.iter().map(|note| int(&note.value, "member")).collect())
        && among(who, &notes.iter().map(|note| note.node).collect())
        && notes.len() >= repeats.unwrap_or(1)
        && line.spans(run, notes.iter().map(|note| note.event));
    Some(if is_true { Ok(()) } else { Err("the notes say otherwise".into()) })
}
