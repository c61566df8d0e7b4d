//! Finds the typed settings that have changed nothing in a run, and says why.
//!
//! A setting has no effect if the run without it has the same events and numbers. Its reason is often something that the run lacks.
//! For example, `bound` of consistent hashing matters only with `scheme=bounded`, and `check_quorum` of Raft only after a fault. So the
//! run is repeated with each usual fault, and with each other value of a switch, until the setting makes a difference.

use orrery_harness::Subject;
use orrery_run::spec::Case;
use orrery_run::verdict::Report;
use orrery_sim::text::quoted_list;
use serde_json::Value as Json;

use super::FaultKind;
use super::trial::{Trial, typed, without};
use crate::cases::overrides::Override;
use crate::format::read::parameter_variants;
use crate::support::algorithms::Algorithm;

/// A longer run is not repeated.
const MAX_EVENTS: u64 = 100_000;
/// The most events of all runs that look for one reason.
const MAX_SEARCHED_EVENTS: u64 = 300_000;
/// The keys of a scenario that describe its world. Others, such as `seed` and `check`, need not change a run.
const WORLD: [&str; 8] =
    ["parameters", "knobs", "link", "disk", "clients", "topology", "latency", "loss"];
/// The faults that a setting may wait for.
const FAULTS: [(&str, &str); 4] = [
    ("faults.crash", "true"),
    ("faults.restart", "true"),
    ("faults.partition", "true"),
    ("loss", "20%"),
];

impl Trial<'_> {
    /// A note for each option that has had no effect on the run that has ended with `report`.
    pub fn options_without_effect(&self, report: &Report) -> Vec<String> {
        let note = |change| {
            let reason = match why_fault_of_links_is_idle(change, report) {
                Some(reason) => reason,
                None if self.is_idle_setting(change, report) => {
                    self.reason(change, &without(self.overrides, change), report)?
                }
                None => return None,
            };
            Some(format!("{} has no effect on this run, because {reason}", typed(change)))
        };
        self.overrides.iter().filter_map(note).collect()
    }

    /// The note for a comparison in which the value `change` of a setting has given the same runs as the value `other`.
    pub fn why_values_are_equal(&self, change: &Override, other: &str) -> Option<String> {
        let report = self.run(self.overrides, MAX_EVENTS)?;
        let mut others = without(self.overrides, change);
        others.push(Override { key: change.key.clone(), value: other.into() });
        if !self.is_same_run(&others, &report) {
            return None;
        }
        let reason = self.reason(change, &others, &report)?;
        Some(format!("`{}` has no effect on these runs, because {reason}", change.key))
    }

    fn is_idle_setting(&self, change: &Override, report: &Report) -> bool {
        if change.fault().is_some() || report.events > MAX_EVENTS {
            return false;
        }
        let Some((subject, case)) = self.case(self.overrides) else { return false };
        let others = without(self.overrides, change);
        let Some((_, other)) = self.case(&others) else { return false };
        // Who sets the value that applies anyway gets what was asked for. Parts of a case have no `==`.
        let world = |it: &Case| format!("{:?}", (&it.parameters, &it.links, &it.disk, &it.clients));
        self.is_of_world(change, subject)
            && world(&case) != world(&other)
            && self.is_same_run(&others, report)
    }

    fn is_of_world(&self, change: &Override, subject: &Subject) -> bool {
        WORLD.contains(&table_of(change))
            || change.sets_knob_of(self.scenario.document())
            || subject.parameter_names().iter().any(|name| change.sets(name))
    }

    fn is_same_run(&self, overrides: &[Override], report: &Report) -> bool {
        let other = self.run(overrides, report.events + 1);
        other.is_some_and(|other| adds_nothing(report, &other) && other.verdict == report.verdict)
    }

    /// Why the run with `change` is that with the `others`, as a clause.
    fn reason(&self, change: &Override, others: &[Override], report: &Report) -> Option<String> {
        let is_zero = |name: &str| report.stats.get(name).is_some_and(|it| it.value == 0);
        match table_of(change) {
            "link" | "latency" | "loss" | "topology" if report.messages == 0 => {
                return Some("no node sends a message".into());
            }
            "disk" if is_zero("forced_writes") => return Some("no node syncs its disk".into()),
            _ => {}
        }
        let (subject, case) = self.case(self.overrides)?;
        let schema = subject.definition().parameters_schema();
        let faults = FAULTS.map(|(key, value)| Override { key: key.into(), value: value.into() });
        let switches = other_switches(&schema, &case.parameters);
        let mut further = faults.into_iter().chain(switches).filter(|it| !change.sets(&it.key));
        if let Some(further) = self.first_that_helps(&mut further, others, report) {
            let what = if further.gives_faults() { "a fault" } else { "another setting" };
            return Some(format!("it needs {what}, such as {}", typed(&further)));
        }

        let reason = "the run never gets to a point at which this value matters";
        let mut parameters = schema["properties"].as_object().into_iter().flatten();
        let Some((name, parameter)) = parameters.find(|(name, _)| change.sets(name)) else {
            return Some(reason.into());
        };
        let is_own = Algorithm::of(Some(subject), &case.parameters).has(name);
        let reason = if is_own { reason } else { "only another variant of the protocol uses it" };
        Some(match parameter["description"].as_str() {
            Some(about) => format!("{reason}.\n  `{name}`: {}", about.replace('\n', " ")),
            None => reason.into(),
        })
    }

    /// The first of the `further` options with which the typed run differs from that with the `others`.
    fn first_that_helps(
        &self,
        further: &mut dyn Iterator<Item = Override>,
        others: &[Override],
        report: &Report,
    ) -> Option<Override> {
        // A fault or a switch can make a run much longer.
        let max_events = report.events * 2 + 5_000;
        let mut spent = 0;
        while spent < MAX_SEARCHED_EVENTS {
            let option = further.next()?;
            let run = |overrides: &[Override]| {
                self.run(&[overrides, std::slice::from_ref(&option)].concat(), max_events)
            };
            let Some(typed) = run(self.overrides) else { continue };
            let Some(other) = run(others) else { continue };
            if !adds_nothing(&typed, &other) {
                return Some(option);
            }
            spent += typed.events + other.events;
        }
        None
    }
}

/// The first step of the path that `change` sets.
fn table_of(change: &Override) -> &str {
    change.key.split('.').next().unwrap_or_default()
}

/// Whether the run with a setting has the events and numbers of the `other`, and no further check. Some parameters only choose what is
/// measured or checked.
fn adds_nothing(typed: &Report, other: &Report) -> bool {
    let is_known = |rule| other.invariants.contains_key(rule);
    typed.digest == other.digest
        && typed.stats == other.stats
        && typed.invariants.keys().all(is_known)
}

/// An override for each other value of each parameter that is a switch or one of some words.
fn other_switches(schema: &Json, parameters: &Json) -> Vec<Override> {
    let mut overrides = vec![];
    for (key, parameter) in schema["properties"].as_object().into_iter().flatten() {
        let own = &parameters[key];
        let values = match own {
            Json::Bool(is_on) => vec![Json::Bool(!is_on)],
            _ => parameter_variants(parameter, schema),
        };
        for value in values.iter().filter(|value| *value != own) {
            let value = value.as_str().map_or_else(|| value.to_string(), String::from);
            overrides.push(Override { key: key.clone(), value });
        }
    }
    overrides
}

/// Why a loss or a delay of some messages, such as `--loss InstallSnapshot`, has hit none. `None` if it has, or may have.
fn why_fault_of_links_is_idle(change: &Override, report: &Report) -> Option<String> {
    let (kind, family) = match change.fault()? {
        FaultKind::Loss => (FaultKind::Loss, "loss"),
        FaultKind::Latency => (FaultKind::Latency, "delay"),
        _ => return None,
    };
    // A run that has failed may have ended before the fault.
    if report.violation.is_some() {
        return None;
    }
    let who = change.value.split('@').next()?;
    let sent: Vec<&String> = report.message_kinds.keys().collect();
    if let Some((message, _)) = kind.messages(who)
        && !sent.iter().any(|name| name.eq_ignore_ascii_case(message))
    {
        if sent.is_empty() {
            return Some("no node sends a message".into());
        }
        return Some(format!("no node sends that message: they send {}", quoted_list(&sent)));
    }
    let has_hit = report.ledger.get(family).is_none_or(|tally| tally.applied > 0);
    (!has_hit).then(|| "it has hit no message".into())
}
