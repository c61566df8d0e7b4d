//! A finished run, and the values that queries read from it.

use orrery_explain::events::describe;
use orrery_harness::{Case, Report, RunOptions};
use orrery_run::runner::Runner;
use orrery_scenarios::registry;
use orrery_sim::predicate::{EventFacts, EventKind, Scope};
use orrery_sim::step::Event;
use orrery_sim::world::{facts, may_match};
use orrery_sim::{Predicate, SimTime, Value};

/// The most events in a trace, and the most characters in one of them.
const TRACE_LENGTH: usize = 30;
const TRACE_WIDTH: usize = 110;

/// An event that a predicate matched.
pub(crate) struct Match {
    pub time: SimTime,
    /// Its client, or else its node.
    pub actor: String,
    pub payload: Value,
}

impl Match {
    fn of(fact: &EventFacts<'_>, time: SimTime) -> Self {
        let actor = fact.client.map(|id| id.to_string()).or(fact.node.map(|id| id.to_string()));
        let payload = fact.payload.map_or(Value::Null, |payload| payload());
        Self { time, actor: actor.unwrap_or_default(), payload }
    }
}

pub(crate) struct Run {
    pub runner: Runner,
    pub report: Report,
    /// The first faults, notes and responses.
    pub trace: Vec<String>,
    watched: Vec<(String, Predicate, Vec<Match>)>,
}

impl Run {
    /// Runs `case` to its end, and keeps the matches of the predicates `events`.
    pub(crate) fn new(case: &Case, events: &[&str]) -> Result<Self, String> {
        let definition = registry().get(&case.protocol).unwrap().shared_definition();
        let mut runner =
            Runner::new(&*definition, case, &RunOptions::default()).map_err(|error| error.0)?;
        let (mut watched, mut trace) = (vec![], vec![]);
        for text in events {
            let event = predicate(&runner, text)?;
            if event.event.is_none() {
                return Err(format!("`{text}` names no event"));
            }
            watched.push(((*text).to_string(), event, vec![]));
            runner.trace();
        }
        while runner.step() {
            let world = runner.world();
            for (_, event, matches) in watched.iter_mut().filter(|it| may_match(world, &it.1)) {
                facts(world, &mut |fact| {
                    if event.matches_event(fact, world) {
                        matches.push(Match::of(fact, world.now()));
                    }
                });
            }
            if trace.len() <= TRACE_LENGTH {
                trace.extend(trace_lines(&runner));
            }
        }
        if TRACE_LENGTH < trace.len() {
            trace.splice(TRACE_LENGTH.., ["...".into()]);
        }
        Ok(Self { report: runner.conclude(), runner, trace, watched })
    }

    /// The matches of one of the predicates that the run was made with.
    pub(crate) fn matches(&self, event: &str) -> &[Match] {
        let (_, predicate, all) = self.watched.iter().find(|it| it.0 == event).unwrap();
        let place = predicate.occurrence as usize;
        let is_numbered = event.ends_with(&format!("#{place}"));
        if is_numbered { all.get(place - 1..place).unwrap_or_default() } else { all }
    }

    pub(crate) fn holds(&self, condition: &str) -> Result<bool, String> {
        Ok(predicate(&self.runner, condition)?.holds(self.runner.world()))
    }

    /// The values at a path such as `n1.log.entries.*.term`.
    pub(crate) fn state(&self, path: &str) -> Result<Vec<Value>, String> {
        let world = self.runner.world();
        let states = world.up().filter_map(|(id, _)| Some((Value::of(&id), world.state(id)?)));
        select(&Value::Map(states.collect()), path)
    }

    /// A statistic in millionths of its unit, if it has a value.
    pub(super) fn statistic(&self, name: &str) -> Result<Option<i128>, String> {
        let known = registry().get(&self.runner.case().protocol).unwrap().statistics();
        match self.report.stats.get(name) {
            Some(it) => Ok(Some(i128::from(it.value) * 1_000_000 / i128::from(it.scale))),
            None if known.iter().any(|it| it.name == name) => Ok(None),
            None => Err(format!("there is no statistic `{name}`")),
        }
    }

    pub(crate) fn verdict(&self) -> String {
        let rule = self.report.violation.as_ref().map(|failure| format!(": {}", failure.rule));
        format!("{}{}", self.report.verdict, rule.unwrap_or_default())
    }

    pub(crate) fn facts(&self) -> Option<String> {
        self.report.violation.as_ref().map(|failure| failure.facts.join("; "))
    }
}

fn predicate(runner: &Runner, text: &str) -> Result<Predicate, String> {
    let parsed = Predicate::parse(text).and_then(|parsed| match runner.definition().vocabulary() {
        Some(vocabulary) => parsed.in_words_of(&vocabulary),
        None => Ok(parsed),
    });
    parsed.map_err(|error| format!("`{text}`: {error}"))
}

/// The faults, notes and responses of the last event.
fn trace_lines(runner: &Runner) -> Vec<String> {
    let (world, mut lines) = (runner.world(), vec![]);
    if let Event::Action(_) = world.last().event {
        lines.push(describe::row(world, describe::Annotations::default()).title);
    }
    facts(world, &mut |fact| {
        use EventKind::{Complete, Fail, Note, Unknown};
        if [Note, Complete, Fail, Unknown].contains(&fact.kind) {
            let Match { actor, payload, .. } = Match::of(fact, world.now());
            lines.push(match fact.kind {
                Note => format!("{actor} {payload}"),
                Complete => format!("{actor} {} -> {payload}", fact.name),
                _ => format!("{actor} {} -> {}", fact.name, fact.kind.word()),
            });
        }
    });
    let time = decimal(world.now().as_nanos().into());
    lines.iter().map(|line| format!("{time:>6}ms {line:.TRACE_WIDTH$}").trim_end().into()).collect()
}

/// Follows the steps of `path`. A step that leads nowhere is an error.
pub(super) fn select(value: &Value, path: &str) -> Result<Vec<Value>, String> {
    if path.is_empty() {
        return Ok(vec![value.clone()]);
    }
    let (step, rest) = path.split_once('.').unwrap_or((path, ""));
    let is_taken = |key: &dyn ToString| step == "*" || step == key.to_string();
    let children: Vec<&Value> = match value {
        Value::Variant(name, inner) => {
            return select(inner, if *name == step { rest } else { path });
        }
        Value::List(all) => (0..all.len()).filter(|at| is_taken(at)).map(|at| &all[at]).collect(),
        Value::Map(all) => all.iter().filter(|it| is_taken(&it.0)).map(|it| &it.1).collect(),
        Value::Struct(_, all) => all.iter().filter(|it| is_taken(&it.0)).map(|it| &it.1).collect(),
        _ => vec![],
    };
    if children.is_empty() && !(step == "*" && value.is_empty()) {
        return Err(format!("there is no `{step}` in {:.600}", value.to_string()));
    }
    let selected: Result<Vec<_>, _> = children.iter().map(|child| select(child, rest)).collect();
    Ok(selected?.concat())
}

/// Writes a number of millionths: `102`, `0.5`.
pub(super) fn decimal(millionths: i128) -> String {
    let (sign, size) = (if millionths < 0 { "-" } else { "" }, millionths.abs());
    let text = format!("{sign}{}.{:06}", size / 1_000_000, size % 1_000_000);
    text.trim_end_matches('0').trim_end_matches('.').into()
}

/// The inverse of [`decimal`].
pub(super) fn millionths(text: &str) -> Option<i128> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    format!("{whole}{fraction:0<6.6}").parse().ok().filter(|_| !whole.is_empty())
}
