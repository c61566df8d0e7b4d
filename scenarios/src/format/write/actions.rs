//! Writes the actions of plan items.

use serde_json::Value as Json;

use orrery_sim::plan::{Action, Cut, DiskFault, Flapping, LinkFault, MessageFilter, Part, Target};

use super::case::bandwidth;
use super::{
    burst, drift, duration, json, law, list, probability, quoted, signed_duration, span, table,
    time,
};
use crate::format::keys::{CLOCK_ACTION, CUT, DISK_ACTION, DISTURBANCE, FILTER, FLAPPING, ONE_WAY};

/// A node, a role, or the node of an item, without quotes.
pub(crate) fn target(target: &Target) -> String {
    match target {
        Target::Node(id) => id.to_string(),
        Target::Role(role) => role.clone(),
        Target::Item(item) => format!("{item}.node"),
    }
}

fn node(node: &Target) -> String {
    quoted(&target(node))
}

fn targets(targets: &[Target]) -> String {
    list(targets.iter().map(node))
}

/// The key and the value of an action in its item: its only part, or a table of all parts by name.
pub(crate) fn action(action: &Action<Json>) -> (&'static str, String) {
    match action {
        Action::ClockJump { node: whose, by } => {
            let entries = [("node", node(whose)), ("jump", signed_duration(*by))];
            return ("clock", CLOCK_ACTION.write(&entries));
        }
        Action::ClockRate { node: whose, ppb } => {
            return ("clock", CLOCK_ACTION.write(&[("node", node(whose)), ("drift", drift(*ppb))]));
        }
        Action::Disk { node: whose, fault: DiskFault::Mend } => return ("mend", node(whose)),
        Action::Disk { node: whose, fault: DiskFault::Answer } => return ("sync", node(whose)),
        Action::Disk { node: whose, fault } => return ("disk", disk(whose, *fault)),
        _ => {}
    }
    let names = action.kind().declaration().parts.iter().map(|text| text.name);
    let parts = names.zip(action.parts()).filter_map(|(name, value)| Some((name, part(value)?)));
    let parts: Vec<_> = parts.collect();
    let value = match parts.as_slice() {
        [] => String::from("true"),
        [(_, value)] => value.clone(),
        parts => table(parts),
    };
    (action.word(), value)
}

/// The value of a part; `None` if the file omits it.
fn part(part: Part<'_, Json>) -> Option<String> {
    Some(match part {
        Part::Node(whose) | Part::DownNode(whose) => node(whose),
        Part::Entry(whom) => return whom.as_ref().map(node),
        Part::Cut(shape) => cut(shape),
        Part::Flapping(Flapping { cut: shape, on, off, until }) => FLAPPING.write(&[
            ("cut", cut(shape)),
            ("on", span(*on)),
            ("off", span(*off)),
            ("until", time(*until)),
        ]),
        Part::Disturbance(disturbance) => {
            let mut entries = filter(&disturbance.filter);
            entries.push(link_fault(&disturbance.fault));
            DISTURBANCE.write(&entries)
        }
        Part::Filter(kept) => FILTER.write(&filter(kept)),
        Part::Message(message) => quoted(&message.to_string()),
        Part::Ended(name) => quoted(name.as_deref().unwrap_or("all")),
        Part::Later(by) => duration(*by),
        Part::Service(service) => law(service),
        Part::Behaviour(behaviour) => quoted(behaviour.word()),
        Part::DiskFault(fault) => quoted(fault.word()),
        Part::Timer(name) => quoted(name),
        Part::Site(sites) => quoted(sites.word()),
        Part::Absence(away) => return away.map(duration),
        Part::Share(share) => probability(*share),
        Part::Effects(effects) => return effects.map(|effects| effects.to_string()),
        Part::Rate(ppb) => drift(*ppb),
        Part::Jump(by) => signed_duration(*by),
        Part::Client(client) => quoted(&client.to_string()),
        Part::Operation(operation) => json(operation),
        Part::Seed(seed) => seed.to_string(),
    })
}

fn cut(cut: &Cut) -> String {
    match cut {
        Cut::Groups(groups) => {
            CUT.write(&[("groups", list(groups.iter().map(|group| targets(group))))])
        }
        Cut::OneWay(from, to) => ONE_WAY.write(&[("from", targets(from)), ("to", targets(to))]),
        Cut::Isolate(whom) => CUT.write(&[("isolate", node(whom))]),
        Cut::Between(one, other) => CUT.write(&[("between", list([targets(one), targets(other)]))]),
        Cut::Halves => quoted("halves"),
        Cut::Minority => quoted("minority"),
        Cut::Bridge(whom) => CUT.write(&[("bridge", node(whom))]),
        Cut::Ring => quoted("ring"),
    }
}

fn filter(filter: &MessageFilter) -> Vec<(&'static str, String)> {
    let ends = [("from", &filter.from), ("to", &filter.to)];
    let words =
        [("kind", &filter.kind), ("from_role", &filter.from_role), ("to_role", &filter.to_role)];
    let ends = ends.into_iter().filter_map(|(key, end)| Some((key, node(end.as_ref()?))));
    let words = words.into_iter().filter_map(|(key, word)| Some((key, quoted(word.as_ref()?))));
    ends.chain(words).collect()
}

fn link_fault(fault: &LinkFault) -> (&'static str, String) {
    match fault {
        LinkFault::Loss(share) => ("loss", probability(*share)),
        LinkFault::Burst(bursts) => ("burst", burst(*bursts)),
        LinkFault::Corruption(share) => ("corruption", probability(*share)),
        LinkFault::Duplication(share) => ("duplicate", probability(*share)),
        LinkFault::Delay(extra) => ("delay", law(extra)),
        LinkFault::Bandwidth(limit) => ("bandwidth", bandwidth(*limit)),
    }
}

fn disk(whose: &Target, fault: DiskFault) -> String {
    let record = match fault {
        DiskFault::Corrupt(record) | DiskFault::Misdirect(record) => record,
        _ => None,
    };
    let mut entries = vec![("node", node(whose)), ("fault", quoted(fault.word()))];
    entries.extend(record.map(|record| ("record", record.to_string())));
    DISK_ACTION.write(&entries)
}
