//! Writes a case as a scenario file that people can read.

use orrery_run::histories::HistoryCheck;
use orrery_run::spec::{Case, Checks, Clients, Goal, LogFields, Never, StateCheck};
use orrery_run::verdict::Verdict;
use orrery_search::shrink::draws;
use orrery_sim::plan::{Item, Trigger};
use orrery_sim::{
    Bandwidth, Clock, Disk, Geography, Link, NodeId, Order, SimTime, TiePolicy, Topology, WallClock,
};
use serde_json::Value as Json;

use super::{
    action, burst, drift, duration, json, law, list, probability, quoted, signed_duration, table,
    time, trigger,
};
use crate::document::expression::mentions_knob;
use crate::format::folders::RELATIVE_FOLDERS;
use crate::format::keys::declare::Keys;
use crate::format::keys::{self, CHECK, SCENARIO};
use crate::format::property_test::MIX_OF_TEST;
use crate::format::read::{EVENT_BUDGET, has_slow_syncs};

/// The parts of the file that are not in the case.
pub(crate) struct Words<'a> {
    pub title: &'a str,
    /// The lines of `about`.
    pub about: &'a [String],
    /// Whether the file contains the narration of the case.
    pub with_notes: bool,
    /// Whether the folders of the case are relative to the file.
    pub has_relative_folders: bool,
}

/// The text of a scenario file for `case`, whose swarm must have been drawn.
pub(crate) fn scenario(case: &Case, words: &Words<'_>) -> String {
    scenario_with(case, words, vec![])
}

/// The same with `further` lines of keys.
pub(crate) fn scenario_with(case: &Case, words: &Words<'_>, further: Vec<String>) -> String {
    let mut lines = vec![
        SCENARIO.line("format", 1),
        SCENARIO.line("title", quoted(words.title)),
        about(words.about),
        SCENARIO.line("protocol", quoted(&case.protocol)),
    ];
    if !case.bugs.is_empty() {
        lines.push(SCENARIO.line("bugs", list(case.bugs.iter().map(|bug| quoted(bug)))));
    }
    lines.push(SCENARIO.line("nodes", case.nodes));
    lines.push(SCENARIO.line("seed", case.seed));
    lines.push(SCENARIO.line("stop_at", time(case.end())));
    if case.event_budget != EVENT_BUDGET {
        lines.push(SCENARIO.line("event_budget", case.event_budget));
    }
    if words.has_relative_folders {
        lines.push(SCENARIO.line(RELATIVE_FOLDERS, true));
    }
    let parameters = &case.parameters;
    if parameters.as_object().is_some_and(|parameters| !parameters.is_empty()) {
        lines.push(SCENARIO.line("parameters", json(parameters)));
    }
    // Shrinking may have removed all upgrades.
    let is_used = case.plan.items.iter().any(|item| item.action.version().is_some());
    if let Some(new) = case.new_version.as_ref().filter(|_| is_used) {
        lines.push(SCENARIO.line("new_version", json(&new.parameters.clone().into())));
    }
    if case.tie == TiePolicy::Shuffled {
        lines.push(SCENARIO.line("tie", quoted("shuffled")));
    }
    world(case, &mut lines);
    if 0 < case.clients.count {
        lines.push(SCENARIO.line("clients", clients(&case.clients)));
    }
    if !case.plan.items.is_empty() {
        lines.push(plan(case));
    }
    lines.extend(administration(&case.checks));
    lines.extend(further);
    lines.push(checks(case));
    if case.expect != Verdict::Pass {
        lines.push(format!("\n[expect]\nverdict = {}", quoted(case.expect.word())));
    }
    for note in case.narration.iter().filter(|_| words.with_notes) {
        let (when, say) = (quoted(&note.when.to_string()), quoted(&note.say));
        lines.push(format!("\n[[notes]]\nwhen = {when}\nsay = {say}"));
    }
    // The knobs of the case have been replaced, so a `$word` is the text of a node or of a client.
    if lines.iter().any(|line| mentions_knob(line)) {
        lines.insert(1, SCENARIO.line("knobs", false));
    }
    lines.retain(|line| !line.is_empty());
    lines.join("\n") + "\n"
}

/// A multi-line string, for readability.
fn about(lines: &[String]) -> String {
    if lines.is_empty() {
        return String::new();
    }
    let escaped = |line: &String| {
        let quoted = quoted(line);
        // Only three quotes in a row would end the string.
        quoted[1..quoted.len() - 1].replace(r#"\""#, "\"").replace(r#"""""#, r#"""\""#)
    };
    let text: Vec<String> = lines.iter().map(escaped).collect();
    format!("about = \"\"\"\n{}\n\"\"\"", text.join("\n"))
}

fn world(case: &Case, lines: &mut Vec<String>) {
    match case.links.topology {
        Topology::Clique => {}
        Topology::Ring => lines.push(SCENARIO.line("topology", quoted("ring"))),
        Topology::Star => lines.push(SCENARIO.line("topology", quoted("star"))),
        Topology::Tree { arity } => lines.push(format!("topology = {{ tree = {arity} }}")),
        Topology::Grid { width } => lines.push(format!("topology = {{ grid = {width} }}")),
    }
    if let Some(places) = &case.links.geography {
        lines.push(SCENARIO.line("geography", geography(places, case.nodes)));
    }
    let default = link(&case.links.default, &Link::default());
    if !default.is_empty() {
        lines.push(SCENARIO.line("link", keys::LINK.write(&default)));
    }
    let overrides = case.links.overrides.iter().map(|((from, to), special)| {
        let mut entries = vec![("from", node(*from)), ("to", node(*to))];
        entries.extend(link(special, &base(case, *from, *to)));
        keys::LINK_OVERRIDE.write(&entries)
    });
    rows(&SCENARIO, "links", &overrides.collect::<Vec<_>>(), lines);
    let clocks = NodeId::all(case.nodes).filter_map(|id| clock(case, id)).collect::<Vec<_>>();
    rows(&SCENARIO, "clocks", &clocks, lines);
    // Without the line, a machine would get its usual time for a sync.
    if case.disk != Disk::default() || has_slow_syncs(&case.protocol) {
        lines.push(SCENARIO.line("disk", disk(&case.disk)));
    }
}

/// A list with each element on its own line. An empty list is omitted.
fn rows(keys: &Keys, key: &str, rows: &[String], lines: &mut Vec<String>) {
    if rows.is_empty() {
        return;
    }
    let rows: Vec<String> = rows.iter().map(|row| format!("  {row},")).collect();
    lines.push(keys.line(key, format!("[\n{}\n]", rows.join("\n"))));
}

/// The link without its override.
fn base(case: &Case, from: NodeId, to: NodeId) -> Link {
    let mut links = case.links.clone();
    links.overrides.remove(&(from, to));
    links.law(from, to)
}

fn node(id: NodeId) -> String {
    quoted(&id.to_string())
}

fn geography(geography: &Geography, nodes: u32) -> String {
    let place_of = |node: usize| match geography.of_node.as_slice() {
        [] => node % geography.places.len(),
        of_node => of_node[node % of_node.len()] as usize,
    };
    let places = (0..nodes as usize).map(|node| quoted(&geography.places[place_of(node)]));
    keys::PLACES.write(&[
        ("places", list(geography.places.iter().map(|place| quoted(place)))),
        ("nodes", list(places)),
        ("latency", list(geography.latency.iter().map(|row| list(row.iter().map(law))))),
    ])
}

/// The keys of a link in which it differs from `base`.
fn link(link: &Link, base: &Link) -> Vec<(&'static str, String)> {
    let mut entries = Vec::new();
    if link.latency != base.latency {
        entries.push(("latency", law(&link.latency)));
    }
    for (key, value, base) in [
        ("loss", link.loss, base.loss),
        ("corruption", link.corruption, base.corruption),
        ("duplicate", link.duplicate, base.duplicate),
    ] {
        if value != base {
            entries.push((key, probability(value)));
        }
    }
    entries
        .extend(link.burst.filter(|_| link.burst != base.burst).map(|law| ("burst", burst(law))));
    if link.order != base.order {
        entries.push(match link.order {
            Order::Free => ("fifo", String::from("false")),
            Order::Fifo => ("fifo", String::from("true")),
            Order::Window(window) => ("reorder", duration(window)),
            Order::Connection(timeout) => ("connection", duration(timeout)),
        });
    }
    let bandwidth = link.bandwidth.filter(|_| link.bandwidth != base.bandwidth);
    entries.extend(bandwidth.map(|limit| ("bandwidth", self::bandwidth(limit))));
    entries
}

pub(super) fn bandwidth(limit: Bandwidth) -> String {
    let mut entries = vec![("rate", quoted(&format!("{}B/s", limit.bytes_per_second)))];
    entries.extend(limit.queue.map(|queue| ("queue", quoted(&format!("{queue}B")))));
    keys::BANDWIDTH.write(&entries)
}

/// The clocks of a node, if they are not perfect.
fn clock(case: &Case, id: NodeId) -> Option<String> {
    let clock = case.clocks.get(id.index()).copied().unwrap_or_default();
    let wall = case.wall_clocks.get(id.index()).copied().unwrap_or_default();
    let mut entries = vec![("node", node(id))];
    let offset = clock.read(SimTime::ZERO).as_nanos();
    if clock != Clock::default() {
        entries.push(("offset", signed_duration(offset)));
        entries.push(("drift", drift(clock.ppb())));
    }
    if wall != WallClock::default() {
        let mut inner = vec![("offset", signed_duration(wall.offset))];
        if let Some(correction) = wall.correction {
            inner.push(("every", duration(correction.every)));
            inner.push(("error", duration(correction.error)));
        }
        let bound = i64::try_from(wall.drift_bound).unwrap_or(i64::MAX);
        inner.push(("drift_bound", drift(bound)));
        entries.push(("wall", keys::WALL.write(&inner)));
    }
    (1 < entries.len()).then(|| keys::CLOCK.write(&entries))
}

fn disk(disk: &Disk) -> String {
    let mut entries = vec![("sync", law(&disk.sync))];
    for (key, share) in [("torn", disk.torn), ("reordered", disk.reordered)] {
        if !share.is_never() {
            entries.push((key, probability(share)));
        }
    }
    if let Some(budget) = disk.budget {
        let inner = [("nodes", budget.nodes.to_string()), ("records", budget.records.to_string())];
        entries.push(("budget", keys::BUDGET.write(&inner)));
    }
    keys::DISK.write(&entries)
}

fn clients(clients: &Clients) -> String {
    let default = Clients::default();
    let mut entries = vec![("count", clients.count.to_string())];
    if clients.think != default.think {
        entries.push(("think", law(&clients.think)));
    }
    for (key, value, default) in [
        ("timeout", clients.timeout, default.timeout),
        ("patience", clients.patience, default.patience),
        ("retry", clients.retry, default.retry),
    ] {
        if value != default {
            entries.push((key, duration(value)));
        }
    }
    if let Some(workload) = &clients.workload {
        entries.push(("keys", workload.keys.to_string()));
        let mix: Vec<(&str, String)> =
            workload.mix.iter().map(|(kind, share)| (kind.as_str(), share.to_string())).collect();
        entries.push(("mix", if mix.is_empty() { quoted(MIX_OF_TEST) } else { table(&mix) }));
    }
    if let Some(nodes) = &clients.entries {
        entries.push(("entries", list(nodes.iter().copied().map(node))));
    }
    if clients.until != default.until {
        entries.push(("until", time(clients.until)));
    }
    keys::CLIENTS.write(&entries)
}

fn administration(checks: &Checks) -> Option<String> {
    let administration = checks.administration.clone();
    let mut entries = vec![];
    if !administration.requests.is_empty() {
        entries.push(("requests", list(administration.requests.iter().map(json))));
    }
    if !administration.members.is_empty() {
        entries.push(("members", list(administration.members.iter().map(|it| quoted(it)))));
    }
    (!entries.is_empty())
        .then(|| SCENARIO.line("administration", keys::ADMINISTRATION.write(&entries)))
}

/// The items of the plan, one in a line.
fn plan(case: &Case) -> String {
    let mut lines = vec![String::from("plan = [")];
    for (place, item) in case.plan.items.iter().enumerate() {
        let mut entries = self::item(item);
        if draws(&item.action) && !matches!(item.trigger, Trigger::Behind(_)) {
            let at = entries.len() - 1;
            entries.insert(at, ("place", case.plan.address(place).to_string()));
        }
        lines.push(format!("  {},", keys::ITEM.write(&entries)));
    }
    lines.push(String::from("]"));
    lines.join("\n")
}

/// The keys and values of an item. The action comes last.
pub(crate) fn item(item: &Item<Json>) -> Vec<(&'static str, String)> {
    let mut entries = Vec::new();
    if let Some(name) = &item.name {
        entries.push(("name", quoted(name)));
    }
    entries.push(trigger(&item.trigger));
    if let Some(within) = item.within {
        entries.push(("within", duration(within)));
    }
    entries.push(action(&item.action));
    entries
}

fn checks(case: &Case) -> String {
    let checks = &case.checks;
    let names = |names: &[String]| list(names.iter().map(|name| quoted(name)));
    let always = checks.invariants.clone().map_or_else(|| quoted("all"), |always| names(&always));
    let mut lines = vec![String::from("\n[check]"), CHECK.line("always", always)];
    lines.extend(checks.has_conformance.then(|| CHECK.line("conformance", true)));
    lines.extend(checks.has_oracles.then(|| CHECK.line("oracles", true)));
    let suspects = Some(checks.harmless_suspects.clone()).filter(|kinds| !kinds.is_empty());
    lines.extend(suspects.map(|kinds| CHECK.line("harmless_suspects", names(&kinds))));
    let ignored = Some(checks.ignored.clone()).filter(|rules| !rules.is_empty());
    lines.extend(ignored.map(|rules| CHECK.line("ignore", names(&rules))));
    state_checks(checks.state_checks.clone(), &mut lines);
    // A run that was shrunk for another failure may lack a node or client that a rule names.
    let mut never = checks.never.clone();
    never.retain(|rule| Never::parse(rule.text(), None, case.nodes, case.clients.count).is_ok());
    let never: Vec<_> = never.iter().map(|rule| quoted(rule.text())).collect();
    rows(&CHECK, "never", &never, &mut lines);
    let mut history = Vec::new();
    history.extend(checks.linearizable.iter().map(|model| ("linearizable", quoted(model))));
    history.extend(checks.at_once.then(|| ("at_once", String::from("true"))));
    history.extend(checks.is_model_guessed.then(|| ("guessed", String::from("true"))));
    if let Some(HistoryCheck { model, consistency }) = &checks.history {
        history.push(("model", quoted(model)));
        history.extend(consistency.iter().map(|asked| ("consistency", quoted(asked))));
    }
    // Without the line, the file would get the usual check.
    if !history.is_empty() || case.clients.count > 0 {
        lines.push(CHECK.line("history", keys::HISTORY.write(&history)));
    }
    let goals: Vec<String> = checks.goals.iter().map(|each| goal(each, checks)).collect();
    rows(&CHECK, "goals", &goals, &mut lines);
    if !goals.is_empty() && !case.has_binding_goals() {
        lines.push(CHECK.line("tentative_goals", true));
    }
    if !checks.sometimes.is_empty() {
        lines.push(CHECK.line("sometimes", names(&checks.sometimes)));
    }
    if !checks.harmless.is_empty() {
        let families = checks.harmless.iter().map(|family| quoted(family.name()));
        lines.push(CHECK.line("harmless", list(families)));
    }
    if !checks.statistics.is_empty() {
        lines.push(CHECK.line("stats", names(&checks.statistics)));
    }
    lines.join("\n")
}

fn state_checks(checks: Vec<StateCheck>, lines: &mut Vec<String>) {
    let mut of_groups: Vec<(String, Vec<StateCheck>)> = vec![];
    let mut agreements = vec![];
    let mut durable = vec![];
    let mut roles = vec![];
    let mut complete_logs = vec![];
    let mut monotonic = vec![];
    for check in checks {
        match check {
            StateCheck::InGroup(group, check) => {
                match of_groups.iter_mut().find(|(known, _)| *known == group) {
                    Some((_, checks)) => checks.push(*check),
                    None => of_groups.push((group, vec![*check])),
                }
            }
            StateCheck::Durable(field) => durable.push(quoted(&field)),
            StateCheck::AgreedValue(field) => agreements.push(vec![("value", quoted(&field))]),
            StateCheck::AgreedLog(log) => agreements.push(log_fields(log)),
            StateCheck::AgreedState { state, applied } => {
                agreements.push(vec![("state", quoted(&state)), ("applied", quoted(&applied))]);
            }
            StateCheck::OnePerEpoch(role) => roles.push(quoted(&role)),
            StateCheck::LeaderHasCommitted(log) => {
                complete_logs.push(keys::COMMITTED_LOG.write(&log_fields(log)));
            }
            StateCheck::NeverDecreases(field) => monotonic.push(quoted(&field)),
            _ => {}
        }
    }
    let agreements: Vec<_> = agreements.iter().map(|it| keys::AGREEMENT.write(it)).collect();
    rows(&CHECK, "agree", &agreements, lines);
    rows(&CHECK, "leader_has_committed", &complete_logs, lines);
    for (key, names) in
        [("durable", durable), ("one_per_epoch", roles), ("never_decreases", monotonic)]
    {
        if !names.is_empty() {
            lines.push(keys::INVARIANTS.line(key, list(names)));
        }
    }
    for (group, checks) in of_groups {
        let mut own = vec![];
        state_checks(checks, &mut own);
        lines.extend(own.iter().map(|line| format!("groups.{group}.{line}")));
    }
}

fn log_fields(log: LogFields) -> Vec<(&'static str, String)> {
    let mut entries = vec![("log", quoted(&log.entries))];
    entries.extend(log.committed.map(|field| ("committed", quoted(&field))));
    entries.extend(log.compacted.map(|field| ("compacted", quoted(&field))));
    entries.extend(log.first_index.map(|index| ("first_index", index.to_string())));
    entries
}

fn goal(goal: &Goal, checks: &Checks) -> String {
    let mut entries = vec![("name", quoted(&goal.name))];
    entries.extend(goal.when.iter().map(|when| ("when", quoted(&when.to_string()))));
    if let Some(fields) = checks.converging(&goal.name) {
        entries.push(("converge", list(fields.iter().map(|field| quoted(field)))));
    }
    entries.extend(goal.after.iter().map(|after| ("after", quoted(after))));
    entries.extend(goal.within.map(|within| ("within", duration(within))));
    entries
        .extend(checks.lasting(&goal.name).map(|lasting| (lasting.word(), String::from("true"))));
    keys::GOAL.write(&entries)
}
