//! The faults of single nodes as spans of time. A restart finds its crashes here.

use std::collections::BTreeSet;
use std::ops::Index;

use orrery_sim::{Duration, NodeId};
use serde_json::{Value as Json, json};

use super::fault::{Begin, Fault, sum};
use super::who::Planned;
use crate::document::error::Problems;
use crate::document::tree::Tree;

/// What a fault does to its node.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Effect {
    Down,
    Paused,
    /// Its clock runs at another rate.
    Drift(String),
    /// Its wall clock has moved so far.
    Jump(String),
}

impl Effect {
    /// The value of the action `clock` that causes it.
    pub(super) fn on_clock(&self, node: &str) -> Json {
        match self {
            Self::Drift(rate) => json!({ "node": node, "drift": rate }),
            Self::Jump(by) => json!({ "node": node, "jump": by }),
            Self::Down | Self::Paused => Json::Null,
        }
    }

    /// The action that ends it at `node`, and its value.
    pub(super) fn undone(&self, node: &str) -> (&'static str, Json) {
        match self {
            Self::Down => ("restart", json!(node)),
            Self::Paused => ("resume", json!(node)),
            Self::Drift(_) => ("clock", Self::Drift("0%".into()).on_clock(node)),
            Self::Jump(by) => {
                let back = by.strip_prefix('-').map_or_else(|| format!("-{by}"), String::from);
                ("clock", Self::Jump(back).on_clock(node))
            }
        }
    }
}

/// One fault of one node or role. A time that depends on the run is `None`.
pub(super) struct Span {
    pub effect: Effect,
    pub target: String,
    /// The name of the item with which it begins.
    pub item: String,
    pub from: Option<Duration>,
    pub until: Option<Duration>,
    /// The place of the item that ends it.
    pub end_item: Option<usize>,
    /// Whether the scenario's own plan has it.
    is_of_plan: bool,
    /// Whether a restart has stopped its node, only to start it again.
    pub is_reboot: bool,
}

impl Span {
    pub(super) const fn new(
        effect: Effect,
        target: String,
        item: String,
        from: Option<Duration>,
    ) -> Self {
        Self {
            effect,
            target,
            item,
            from,
            until: None,
            end_item: None,
            is_of_plan: false,
            is_reboot: false,
        }
    }

    /// Whether it is known to have begun before `time`, and to go on after it.
    fn covers(&self, time: Duration) -> bool {
        let goes_on = self.end_item.is_none() || self.until.is_some_and(|until| until > time);
        goes_on && self.from.is_some_and(|from| from <= time)
    }
}

#[derive(Default)]
pub(super) struct Spans {
    /// Those of the plan come first.
    all: Vec<Span>,
    /// The places of the crashes in `all`, without reboots.
    crashes: Vec<usize>,
    /// The beginning and the place of each of them that has no end yet, and is not of the plan.
    open_crashes: BTreeSet<(Option<Duration>, usize)>,
}

impl Index<usize> for Spans {
    type Output = Span;

    fn index(&self, place: usize) -> &Span {
        &self.all[place]
    }
}

impl Spans {
    /// Adds a span without an end. Returns its place.
    pub(super) fn push(&mut self, span: Span) -> usize {
        let place = self.all.len();
        if span.effect == Effect::Down && !span.is_reboot {
            self.crashes.push(place);
            self.open_crashes.insert((span.from, place));
        }
        self.all.push(span);
        place
    }

    /// Records that the item at `end_item` ends the span at `place`.
    pub(super) fn end(&mut self, place: usize, end_item: usize, until: Option<Duration>) {
        let span = &mut self.all[place];
        span.until = until;
        span.end_item = Some(end_item);
        self.open_crashes.remove(&(span.from, place));
    }

    /// The crashes among the items of a plan. Those without a name get one.
    pub(super) fn of_plan(items: &mut [Tree]) -> Self {
        let mut all: Vec<Span> = vec![];
        for (place, item) in items.iter_mut().enumerate() {
            let at = item.at("at").and_then(Tree::as_duration);
            if let Some(crash) = item.at("crash") {
                let target = crash.at("node").unwrap_or(crash).as_text().unwrap_or_default().into();
                if item.at("name").is_none() {
                    item.set("name", item.made(&json!(format!("crash_item_{}", place + 1))));
                }
                let name = item.at("name").and_then(Tree::as_text).unwrap_or_default();
                all.push(Span {
                    is_of_plan: true,
                    ..Span::new(Effect::Down, target, name.into(), at)
                });
            }
            let Some(node) = item.at("restart").and_then(Tree::as_text) else { continue };
            let is_its = |span: &&mut Span| {
                span.target == node || node.strip_suffix(".node") == Some(&span.item)
            };
            if let Some(span) = all.iter_mut().rfind(is_its) {
                span.end_item = Some(place);
                span.until = at.or_else(|| Some(sum(span.from?, delay_after(item, &span.item)?)));
            }
        }
        Self { crashes: (0..all.len()).collect(), all, open_crashes: BTreeSet::new() }
    }

    /// The places of the restarts and resumptions that lie within another fault of the same node. Old recordings lack these items.
    pub(super) fn early_ends(&self) -> BTreeSet<usize> {
        let typed = || self.all.iter().filter(|span| !span.is_of_plan);
        let early_end = |span: &Span| {
            let until = span.until?;
            let is_outer = |other: &Span| {
                let is_alike = other.effect == span.effect && other.target == span.target;
                is_alike && other.from < Some(until) && other.covers(until)
            };
            let is_outage = matches!(span.effect, Effect::Down | Effect::Paused);
            let names_node = span.target.parse::<NodeId>().is_ok();
            if is_outage && names_node && typed().any(is_outer) { span.end_item } else { None }
        };
        typed().filter_map(early_end).collect()
    }

    /// The places of the crashes that a restart at `time` can end, in order. Only a bare restart ends those of the plan.
    fn crashes_before(&self, time: Option<Duration>, is_bare: bool) -> Vec<usize> {
        let of_plan = if is_bare { self.all.partition_point(|span| span.is_of_plan) } else { 0 };
        let open = self.open_crashes.iter().take_while(|(from, _)| time.is_none() || *from <= time);
        let mut places: Vec<usize> = (0..of_plan).chain(open.map(|(_, place)| *place)).collect();
        places.sort_unstable();
        places
    }

    /// The places of the crashes that `restart` ends, among those that it names.
    pub(super) fn crashes_to_restart(
        &self,
        restart: &Fault,
        is_named: &dyn Fn(&Span) -> bool,
        problems: &mut Problems,
    ) -> Planned<Vec<usize>> {
        let time = restart.when.from();
        let is_bare = restart.who.is_empty();
        let crashes = || {
            let all = self.crashes.iter().map(|place| &self.all[*place]);
            all.filter(|span| (is_bare || !span.is_of_plan) && is_named(span))
        };
        let is_ended = |span: &Span| match (span.end_item, time) {
            (None, _) => time.is_none() || span.from <= time,
            // An option may bring forward the restart of a scenario.
            (Some(_), Some(time)) => span.is_of_plan && span.covers(time),
            (Some(_), None) => false,
        };
        let mut ended = self.crashes_before(time, is_bare);
        ended.retain(|place| is_named(&self.all[*place]) && is_ended(&self.all[*place]));
        let problem = |message: String, help: &str| restart.tree.problem(message).help(help);
        if matches!(restart.when.begin, Begin::Event(_)) && crashes().next().is_some() {
            let help = "write a time, or `+1s` for that long after each crash";
            return Err(problem("the end of a crash cannot wait for an event".into(), help).into());
        }
        if !ended.is_empty() || crashes().next().is_none() {
            return Ok(ended);
        }
        let mistake = match time {
            Some(time)
                if let Some(span) = crashes().find(|span| span.covers(time))
                    && let Some(until) = span.until =>
            {
                let node = &span.target;
                let message =
                    format!("{node} is down until {until}, and this restart is at {time}");
                problem(message, "give its crash only one end")
            }
            _ if !is_bare => return Ok(ended),
            Some(time) if crashes().all(|span| span.from > Some(time)) => {
                let help =
                    format!("write a later time, or `+{time}` for that long after each crash");
                problem(format!("no node has crashed yet at {time}"), &help)
            }
            _ => problem(
                "this restart finds no node that is down".into(),
                "to reboot a running node, name it, as in `n1@4s`",
            ),
        };
        // No release has run a restart that comes before a crash without an end.
        let is_open = |span: &Span| span.end_item.is_none() && !span.is_of_plan;
        if is_bare && crashes().any(is_open) {
            return Err(mistake.into());
        }
        problems.tolerate(mistake, "it counts as a reboot");
        Ok(ended)
    }
}

/// The delay in `after = "NAME + 1s"`, if `item` follows the item of this name.
fn delay_after(item: &Tree, name: &str) -> Option<Duration> {
    let after = item.at("after")?.as_text()?;
    let (followed, delay) = after.split_once('+').unwrap_or((after, "0s"));
    if followed.trim() == name { delay.trim().parse().ok() } else { None }
}
