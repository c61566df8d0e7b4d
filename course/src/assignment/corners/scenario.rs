//! Takes a base scenario to the levels of one corner.

use orrery_harness::sim::Duration;
use orrery_harness::sim::random::Draw;

use super::Corners;
use super::document::Item;
use super::faults::{Cluster, Plan};
use super::limits::{Level, Limits};
use super::short::{Phases, any};

pub(super) struct Base<'a> {
    name: &'a str,
    document: Item,
    pub corners: &'a Corners,
    pub limits: &'a Limits,
    /// The first and the last millisecond of the faults.
    pub from: u64,
    pub until: u64,
}

pub(super) const fn milliseconds(time: Duration) -> u64 {
    time.as_nanos() / 1_000_000
}

impl<'a> Base<'a> {
    pub(super) fn read(
        name: &'a str,
        text: &str,
        corners: &'a Corners,
        limits: &'a Limits,
    ) -> Result<Self, String> {
        let document = Item::parse(text).map_err(|error| error.message().to_owned())?;
        let until = corners.until.or_else(|| document.value("clients.until")).ok_or(
            "nothing says when the faults end: write `until` in `corners`, or a time as `clients.until`",
        )?;
        let stop_at = document.value::<Duration>("stop_at");
        if stop_at.is_some_and(|end| end < until) {
            return Err(format!("the run ends before the faults do, at {until}: raise `stop_at`"));
        }
        let from = corners.from.map_or(milliseconds(until) / 10, milliseconds);
        let base = Self { name, document, corners, limits, from, until: milliseconds(until) };
        if base.until <= from {
            return Err(format!("the faults begin at {from}ms: write a later time as `until`"));
        }
        for level in limits.extremes() {
            if let Level::Fault(_, length) = level
                && base.until < from + milliseconds(length).max(1)
            {
                return Err(format!(
                    "a fault of {length} does not fit between {from}ms and {until}: let the clients go on for longer, or write `from` and `until` in `corners`"
                ));
            }
        }
        let has_takeover =
            corners.role.is_some() && corners.ask.is_some() && limits.delay.is_some();
        if corners.change.is_some() && !has_takeover {
            return Err("`change` also needs `role` and `ask`, and `delay` in the limits".into());
        }
        let is_start =
            |item: &&Item| item.value::<String>("name").as_deref() == Some("start-workload");
        let plan = base.document.at("plan").map(Item::children).unwrap_or_default();
        if plan.iter().any(is_start) && (corners.short > 0 || corners.change.is_some()) {
            return Err("corners choose when the workload starts: remove `start-workload`".into());
        }
        if base.document.at("groups").is_some() && !limits.nodes.is_empty() {
            return Err("its groups fix its size: leave `nodes` out of the limits".into());
        }
        if limits.nodes.is_empty() && cluster(&base.document).nodes.is_empty() {
            return Err(
                "its size is not known: write a number as `nodes`, or `nodes` in the limits".into(),
            );
        }
        Ok(base)
    }

    /// The text of the scenario at these `levels`.
    pub(super) fn at_corner(&self, levels: &[Level], draw: &mut Draw<'_>) -> String {
        let has_mix = self.document.at("clients.mix").is_some();
        let mut document = self.document.clone();
        let mut words = vec![];
        let mut faults = vec![];
        for level in levels.iter().filter(|level| has_mix || !level.needs_mix()) {
            words.extend(level.in_words());
            apply(*level, &mut document);
            if let Level::Fault(fault, length) = level {
                faults.push((*fault, milliseconds(*length)));
            }
        }
        if words.is_empty() {
            words.push("none".into());
        }
        let cluster = cluster(&document);
        let mut plan = Plan::new(self, &cluster, draw);
        plan.add_longest(faults);
        self.file(document, &format!("At the limits: {}", words.join(", ")), plan.items)
    }

    /// The text of the scenario with so many `nodes`, at no other limit.
    pub(super) fn calm(&self, nodes: u32) -> String {
        let mut document = self.document.clone();
        apply(Level::Nodes(nodes), &mut document);
        self.file(document, &format!("A cluster of {nodes}, without added faults"), vec![])
    }

    /// The text of a [short](super::short) corner.
    pub(super) fn at_short_corner(&self, draw: &mut Draw<'_>) -> String {
        let mut document = self.document.clone();
        let mut sizes = self.limits.nodes.clone();
        if sizes.iter().any(|size| *size > 1) {
            sizes.retain(|size| *size > 1);
        }
        if !sizes.is_empty() {
            // A few faults decide more in a small cluster, and its run costs less.
            apply(Level::Nodes(any(&sizes, draw).min(any(&sizes, draw))), &mut document);
        }
        let has_mix = document.at("clients.mix").is_some();
        for level in self.limits.extremes() {
            if (has_mix || !level.needs_mix()) && draw.below(2) == 0 {
                apply(level, &mut document);
            }
        }
        let phases = Phases::draw(self, draw);
        if has_mix {
            self.confine_requests(&mut document, &phases, draw);
        }
        let cluster = cluster(&document);
        let mut plan = Plan::new(self, &cluster, draw);
        if has_mix {
            plan.start_workload(phases.start());
        }
        plan.add_phases(&phases);
        self.file(document, "A few requests among many brief faults", plan.items)
    }

    /// Lets each client make a few requests, which may end before the `phases` do.
    fn confine_requests(&self, document: &mut Item, phases: &Phases, draw: &mut Draw<'_>) {
        let shortest = self.limits.think.map_or(1, milliseconds);
        let longest = (phases.length() / any(&[2, 4, 8], draw)).max(shortest + 1);
        let think = format!(r#"{{ uniform = "{shortest}ms..{longest}ms" }}"#);
        document.set("clients.rate", None);
        document.set("clients.think", Some(Item::Plain(think)));
        let all = phases.length();
        let recovery = (self.until - self.from) / 4;
        let length =
            any(&[all / 3, 2 * all / 3, all, 2 * all, all + recovery], draw).max(longest + 1);
        let latest = document.value("clients.until").map_or(u64::MAX, milliseconds);
        let end = latest.min(phases.start() + length);
        document.set("clients.until", Some(Item::text(format!("{end}ms"))));
    }

    fn file(&self, mut document: Item, title: &str, added: Vec<String>) -> String {
        document.set("title", Some(Item::text(title)));
        let given = document.at("plan").map(Item::children).unwrap_or_default();
        let plan = given.into_iter().cloned().chain(added.into_iter().map(Item::Plain)).collect();
        document.set("plan", Some(Item::List(plan)));
        let origin = format!("# Generated from {} and the limits in assignment.toml.", self.name);
        format!("{origin}\n{}", document.to_file())
    }
}

fn apply(level: Level, document: &mut Item) {
    let number = |count: u32| Some(Item::Plain(count.to_string()));
    match level {
        Level::Usual | Level::Base(_) | Level::Fault(..) => {}
        Level::Nodes(count) => {
            document.set("nodes", number(count));
            let id = |text: &str| text.strip_prefix('n')?.parse::<u32>().ok();
            document.remove_from_lists(&|text| id(text).is_some_and(|id| id > count));
        }
        Level::Clients(count) => {
            // The plan may need those of the base.
            let least = document.value("clients.count").unwrap_or(0);
            document.set("clients.count", number(count.max(least)));
        }
        Level::Think(time) => {
            document.set("clients.rate", None);
            document.set("clients.think", Some(Item::text(time)));
        }
        Level::Latency(time) => {
            document.set("geography", None);
            document.set("link.latency", Some(Item::text(time)));
        }
        Level::Sync(time) => document.set("disk.sync", Some(Item::text(time))),
        Level::EqualValues => {
            document.set("parameters.equal_values", Some(Item::Plain("true".into())));
        }
    }
}

fn cluster(document: &Item) -> Cluster {
    let mut cluster =
        Cluster { clients: document.value("clients.count").unwrap_or(1), ..Cluster::default() };
    let entries: Option<Vec<String>> = document.value("clients.entries");
    let mut add = |group: &str, count: u32, faults: Option<Vec<String>>| {
        let allows =
            |fault: &str| faults.as_ref().is_none_or(|all| all.iter().any(|it| it == fault));
        for number in 1..=count {
            let id = format!("n{}", cluster.nodes.len() + 1);
            cluster.crashing.extend(allows("crash").then(|| id.clone()));
            cluster.pausing.extend(allows("pause").then(|| id.clone()));
            let names = [id.clone(), group.to_owned(), format!("{group}{number}")];
            if entries.as_ref().is_some_and(|all| !names.iter().any(|name| all.contains(name))) {
                cluster.internal.push(id.clone());
            }
            cluster.nodes.push(id);
        }
    };
    let mut add_group = |name: &str, group: &Item| {
        add(name, group.value("count").unwrap_or(1), group.value("faults"));
    };
    match document.at("groups") {
        Some(Item::Table(groups)) => groups.iter().for_each(|(name, group)| add_group(name, group)),
        Some(groups) => {
            for group in groups.children() {
                add_group(&group.value::<String>("name").unwrap_or_default(), group);
            }
        }
        None => add("", document.value("nodes").unwrap_or(0), None),
    }
    cluster
}
