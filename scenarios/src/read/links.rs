//! Reads `link` and `links`: the properties of links.

use orrery_sim::{Bandwidth, Link, Links, NodeId, Order};

use crate::error::{Problem, Problems};
use crate::tree::{Entry, Tree, Value};

use super::fields::{Fields, boolean, list, probability};
use super::law::{burst, law};
use super::parts::Parts;
use super::size;

/// The keys that a file has for a link. Missing ones keep their previous value.
#[derive(Default)]
struct Written<'t> {
    latency: Option<&'t Tree>,
    loss: Option<&'t Tree>,
    burst: Option<&'t Tree>,
    corruption: Option<&'t Tree>,
    duplicate: Option<&'t Tree>,
    fifo: Option<&'t Entry>,
    reorder: Option<&'t Entry>,
    connection: Option<&'t Entry>,
    bandwidth: Option<&'t Tree>,
}

impl<'t> Written<'t> {
    fn of(fields: &mut Fields<'t>) -> Self {
        Self {
            latency: fields.get("latency"),
            loss: fields.get("loss"),
            burst: fields.get("burst"),
            corruption: fields.get("corruption"),
            duplicate: fields.get("duplicate"),
            fifo: fields.entry("fifo"),
            reorder: fields.entry("reorder"),
            connection: fields.entry("connection"),
            bandwidth: fields.get("bandwidth"),
        }
    }

    /// The link with the written values, and those of `base` for all others.
    fn over(&self, base: Link, problems: &mut Problems) -> Link {
        let mut share = |tree: Option<&Tree>| tree.and_then(|tree| probability(tree, problems));
        let [loss, corruption, duplicate] =
            [self.loss, self.corruption, self.duplicate].map(&mut share);
        let latency = self.latency.and_then(|tree| law(tree, problems));
        let burst = self.burst.and_then(|tree| burst(tree, problems));
        let bandwidth = self.bandwidth.and_then(|tree| bandwidth(tree, problems));
        Link {
            latency: latency.unwrap_or(base.latency),
            loss: loss.unwrap_or(base.loss),
            burst: burst.or(base.burst),
            corruption: corruption.unwrap_or(base.corruption),
            duplicate: duplicate.unwrap_or(base.duplicate),
            order: self.order(problems).unwrap_or(base.order),
            bandwidth: bandwidth.or(base.bandwidth),
        }
    }

    /// `fifo`, `reorder` and `connection` each determine the order of messages.
    fn order(&self, problems: &mut Problems) -> Option<Order> {
        let fifo = self.fifo.and_then(|entry| boolean(&entry.value, problems));
        let window = self.reorder.and_then(|entry| super::fields::duration(&entry.value, problems));
        if let (Some(true), Some(entry)) = (fifo, self.reorder) {
            let message = "a link that keeps the order does not reorder";
            let help =
                "write `fifo = true`, or how far messages may overtake each other in `reorder`";
            problems.push(Problem::at(&entry.key_place, message).help(help));
        }
        if let Some(entry) = self.connection {
            if let Some(other) = self.fifo.or(self.reorder) {
                let message = "messages of a connection are always in order";
                let help = format!("leave `{}` out", other.key);
                problems.push(Problem::at(&other.key_place, message).help(help));
            }
            return connection(&entry.value, problems);
        }
        match (fifo, window) {
            (Some(true), _) => Some(Order::Fifo),
            (_, Some(window)) => Some(Order::Window(window)),
            (Some(false), None) => Some(Order::Free),
            (None, None) => None,
        }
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
    fields.finish(problems);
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
        let written = Written::of(&mut fields);
        fields.finish(problems);
        links.default = written.over(Link::default(), problems);
        if let (Some(tree), Some(_)) = (written.latency, &links.geography) {
            let help = "leave `latency` out, or `geography`; single links may differ in `links`";
            problems.push(tree.problem("the `geography` says how long messages travel").help(help));
        }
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
    let written = Written::of(&mut fields);
    fields.finish(problems);
    // The values are read once to report each problem once. Then they are applied to each link.
    let known = problems.len();
    written.over(links.default.clone(), problems);
    if known < problems.len() {
        return;
    }
    let pairs = from.iter().flat_map(|from| to.iter().map(move |to| (*from, *to)));
    for (from, to) in pairs.filter(|(from, to)| from != to) {
        let ways = if both { vec![(from, to), (to, from)] } else { vec![(from, to)] };
        for way in ways {
            let law = written.over(links.law(way.0, way.1), problems);
            links.overrides.insert(way, law);
        }
    }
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
