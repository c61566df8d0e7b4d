//! Reads `link` and `links`: the properties of links.

use orrery_sim::{Bandwidth, Link, Links, NodeId, Order};

use crate::document::error::{Problem, Problems};
use crate::document::tree::{Tree, Value};
use crate::format::keys;

use super::fields::{Fields, boolean, list, probability};
use super::law::{burst, law};
use super::parts::Parts;
use super::size;

/// The link with the values among `fields`, and those of `base` for all others.
fn over(fields: &mut Fields<'_>, base: Link, problems: &mut Problems) -> Link {
    let latency = fields.get("latency").and_then(|tree| law(tree, problems));
    let loss = fields.get("loss").and_then(|tree| probability(tree, problems));
    let burst = fields.get("burst").and_then(|tree| burst(tree, problems));
    let corruption = fields.get("corruption").and_then(|tree| probability(tree, problems));
    let duplicate = fields.get("duplicate").and_then(|tree| probability(tree, problems));
    let order = order(fields, problems);
    let bandwidth = fields.get("bandwidth").and_then(|tree| bandwidth(tree, problems));
    Link {
        latency: latency.unwrap_or(base.latency),
        loss: loss.unwrap_or(base.loss),
        burst: burst.or(base.burst),
        corruption: corruption.unwrap_or(base.corruption),
        duplicate: duplicate.unwrap_or(base.duplicate),
        order: order.unwrap_or(base.order),
        bandwidth: bandwidth.or(base.bandwidth),
    }
}

/// `fifo`, `reorder` and `connection` each determine the order of messages.
fn order(fields: &mut Fields<'_>, problems: &mut Problems) -> Option<Order> {
    let fifo = fields.entry("fifo");
    let reorder = fields.entry("reorder");
    let is_fifo = fifo.and_then(|entry| boolean(&entry.value, problems));
    let window = reorder.and_then(|entry| super::fields::duration(&entry.value, problems));
    if let (Some(true), Some(entry)) = (is_fifo, reorder) {
        let message = "a link that keeps the order does not reorder";
        let help = "write `fifo = true`, or how far messages may overtake each other in `reorder`";
        problems.push(Problem::at(&entry.key_place, message).help(help));
    }
    if let Some(tree) = fields.get("connection") {
        if let Some(other) = fifo.or(reorder) {
            let message = "messages of a connection are always in order";
            let help = format!("leave `{}` out", other.key);
            problems.push(Problem::at(&other.key_place, message).help(help));
        }
        return connection(tree, problems);
    }
    match (is_fifo, window) {
        (Some(true), _) => Some(Order::Fifo),
        (_, Some(window)) => Some(Order::Window(window)),
        (Some(false), None) => Some(Order::Free),
        (None, None) => None,
    }
}

/// `true`, or the connection's timeout.
fn connection(tree: &Tree, problems: &mut Problems) -> Option<Order> {
    match &tree.value {
        Value::Boolean(true) => Some(Order::Connection(Order::USUAL_TIMEOUT)),
        Value::Boolean(false) => Some(Order::Free),
        Value::Text(_) => super::fields::duration(tree, problems).map(Order::Connection),
        _ => {
            let help = "write `connection = true`, or the time without a response after which it breaks: \
                `connection = \"1s\"`";
            problems.push(tree.problem(format!("a connection is not {}", tree.kind())).help(help));
            None
        }
    }
}

/// `{ rate = "1MB/s", queue = "64kB" }`.
pub(super) fn bandwidth(tree: &Tree, problems: &mut Problems) -> Option<Bandwidth> {
    const HELP: &str =
        "write `{ rate = \"1MB/s\", queue = \"64kB\" }`; without `queue` the queue is unlimited";
    let mut fields = Fields::of(tree, "`bandwidth`", problems)?;
    let rate = super::fields::needed(&mut fields, "rate", tree, HELP, problems);
    let queue = fields.get("queue");
    fields.finish(&keys::BANDWIDTH.names, problems);
    let queue = queue.map(|tree| size::bytes(tree, problems));
    let rate = rate.and_then(|tree| size::bytes_per_second(tree, problems));
    let queue = match queue {
        None => None,
        Some(queue) => Some(queue?),
    };
    Some(Bandwidth { bytes_per_second: rate?, queue })
}

/// Reads `link` and `links` into `links`, which already has its topology and geography.
pub(super) fn links(
    mut links: Links,
    default: Option<&Tree>,
    overrides: Option<&Tree>,
    nodes: Option<u32>,
    parts: &Parts,
    problems: &mut Problems,
) -> Links {
    if let Some(mut fields) = default.and_then(|tree| Fields::of(tree, "`link`", problems)) {
        links.default = over(&mut fields, Link::default(), problems);
        if let (Some(tree), Some(_)) = (fields.get("latency"), &links.geography) {
            let help = "leave `latency` out, or `geography`; single links may differ in `links`";
            problems.push(tree.problem("the `geography` says how long messages travel").help(help));
        }
        fields.finish(&keys::LINK.names, problems);
    }
    for tree in overrides.map(|tree| list(tree, "`links`", problems)).unwrap_or_default() {
        link_override(&mut links, tree, nodes, parts, problems);
    }
    links
}

fn link_override(
    links: &mut Links,
    tree: &Tree,
    nodes: Option<u32>,
    parts: &Parts,
    problems: &mut Problems,
) {
    let Some(mut fields) = Fields::of(tree, "an entry of `links`", problems) else { return };
    let from = ends(&mut fields, "from", tree, nodes, parts, problems);
    let to = ends(&mut fields, "to", tree, nodes, parts, problems);
    let both = fields.get("both").and_then(|tree| boolean(tree, problems)).unwrap_or(false);
    // The values are read once to report each problem once. Then they are applied to each link.
    let known = problems.len();
    over(&mut fields, links.default.clone(), problems);
    if problems.len() == known {
        let pairs = from.iter().flat_map(|from| to.iter().map(move |to| (*from, *to)));
        for (from, to) in pairs.filter(|(from, to)| from != to) {
            let ways = if both { vec![(from, to), (to, from)] } else { vec![(from, to)] };
            for way in ways {
                let law = over(&mut fields, links.law(way.0, way.1), problems);
                links.overrides.insert(way, law);
            }
        }
    }
    fields.finish(&keys::LINK_OVERRIDE.names, problems);
}

/// The nodes at one end of an override: one, a list, or `all`.
fn ends(
    fields: &mut Fields<'_>,
    key: &'static str,
    entry: &Tree,
    nodes: Option<u32>,
    parts: &Parts,
    problems: &mut Problems,
) -> Vec<NodeId> {
    let Some(tree) = fields.get(key) else {
        let message = format!("this link has no `{key}`");
        let help = format!("name a node, a list of nodes, or all: `{key} = \"n1\"`");
        problems.push(entry.problem(message).help(help));
        return vec![];
    };
    match &tree.value {
        Value::Text(_) if tree.as_text() == Some("all") => {
            NodeId::all(nodes.unwrap_or(0)).collect()
        }
        _ => parts.nodes(tree, nodes, problems),
    }
}
