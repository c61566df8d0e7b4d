//! What a scenario leaves to its swarm: the kinds of faults, and their times.

use orrery_explain::events::words;
use orrery_harness::Subject;
use orrery_run::runner::adaptation::long_timeout;
use orrery_run::spec::{Case, Stated};
use orrery_sim::ledger::{Drawn, Family};
use orrery_sim::{Duration, SimTime};
use serde_json::{Value as Json, json};

use crate::cases::catalogue::is_builtin;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::tree::{Tree, Value};
use crate::format::property_test::case_of;

/// The keys that fix the length of a run.
const LENGTH_KEYS: [&str; 4] = ["stop_at", "swarm.until", "clients.until", "liveness.at"];
/// The shortest time for which faults occur, unless a file states it. Machines need longer to start.
const FAULT_TIME: Duration = Duration::from_secs(5);
const FAULT_TIME_OF_MACHINES: Duration = Duration::from_secs(12);

/// Whether the swarm states `adaptive = false`, so that nothing in its faults depends on the nodes.
fn is_fixed(document: &Tree) -> bool {
    document.at("swarm.adaptive").is_some_and(|tree| matches!(tree.value, Value::Boolean(false)))
}

fn stated_in(document: &Tree) -> Stated {
    let has_any = |keys: &[&str]| keys.iter().any(|key| document.at(key).is_some());
    Stated {
        outage: has_any(&["swarm.outage"]),
        length: has_any(&LENGTH_KEYS),
        delay: has_any(&["swarm.delay"]),
        think: has_any(&["clients.think", "clients.rate"]),
        timeouts: has_any(&["clients.timeout", "clients.patience", "clients.retry"]),
        leaves_limits: !has_any(&["check.goals"]),
    }
}

/// Whether the swarm of a file names no kind of fault.
pub(super) fn names_no_fault(swarm: &Tree) -> bool {
    let of_families = Family::ALL.into_iter().filter_map(|family| match family.traits().drawn {
        Drawn::Count { key, .. } | Drawn::Share { key, .. } => Some(key),
        Drawn::Otherwise => None,
    });
    let mut keys = of_families.chain(["delay", "bandwidth", "swizzles", "buggify", "drift"]);
    keys.all(|key| swarm.at(key).is_none())
}

/// Fills in what a file with a swarm may leave out: the kinds of faults, and the length of the run.
pub(crate) fn complete(document: &mut Tree, subject: Option<&Subject>) {
    let Some(swarm) = document.at("swarm").filter(|it| it.as_table().is_some()) else { return };
    let is_machine = subject.is_some_and(|subject| subject.traces_programs());
    let has_length = stated_in(document).length || document.at("plan").is_some();
    let mut defaults = vec![];
    if names_no_fault(swarm) {
        let runs_programs = subject.is_some_and(|subject| subject.runs_programs());
        let faults = if runs_programs { faults_of_programs() } else { faults_of_any_model() };
        defaults.extend(faults.into_iter().map(|(key, most)| (format!("swarm.{key}"), most)));
        // The user has not named these faults, and one node has no link to cut.
        defaults.push(("check.harmless".into(), json!(Family::ALL.map(Family::name)[..])));
    }
    if !has_length {
        let (until, end_of_goals) = usual_length(document, is_machine);
        let reading = subject.and_then(|subject| time_for_final_reads(document, subject));
        let stop_at = end_of_goals.saturating_add(reading.unwrap_or_default());
        let text = |time: SimTime| json!(time.since(SimTime::ZERO).to_string());
        defaults.extend([("swarm.until".into(), text(until)), ("stop_at".into(), text(stop_at))]);
    }
    for (key, value) in defaults {
        let table = key.split_once('.').and_then(|(table, _)| document.at(table));
        // The reader reports a value that should be a table.
        if document.at(&key).is_none() && table.is_none_or(|it| it.as_table().is_some()) {
            document.set(&key, document.made(&value));
        }
    }
}

/// The keys of a swarm for a program. A program states no fault model, so it gets what every distributed system must expect.
fn faults_of_programs() -> Vec<(&'static str, Json)> {
    vec![
        ("crashes", json!(6)),
        ("pauses", json!(4)),
        ("partitions", json!(4)),
        ("clogs", json!(2)),
        ("loss", json!("10%")),
        ("duplicate", json!("10%")),
        ("delay", json!("20ms")),
    ]
}

/// The keys of a swarm with every kind of fault. A swarm draws only those that the protocol's fault model has.
fn faults_of_any_model() -> Vec<(&'static str, Json)> {
    let mut faults = vec![("delay", json!("20ms")), ("drift", json!("10%"))];
    for family in Family::ALL {
        match family.traits().drawn {
            Drawn::Count { key, usual } if usual > 0 => faults.push((key, json!(usual))),
            Drawn::Share { key, usual } => faults.push((key, json!(format!("{usual}%")))),
            Drawn::Count { .. } | Drawn::Otherwise => {}
        }
    }
    faults
}

/// The time that the protocol needs after its clients stop. `None` if it runs no programs, or if its parameters are wrong.
fn time_for_final_reads(document: &Tree, subject: &Subject) -> Option<Duration> {
    let definition = subject.definition().with(&document.at("parameters")?.to_json()).ok()?;
    Some(definition.host()?.time_for_final_reads())
}

/// The end of the faults, and of the run. Five outages fit, and then each goal has its time.
fn usual_length(document: &Tree, is_machine: bool) -> (SimTime, SimTime) {
    let times =
        |time: Duration, count: u64| Duration::from_nanos(time.as_nanos().saturating_mul(count));
    let outage = document.at("swarm.outage").and_then(Tree::as_text);
    let longest = outage.and_then(|text| text.rsplit("..").next()?.trim().parse().ok());
    let least = if is_machine { FAULT_TIME_OF_MACHINES } else { FAULT_TIME };
    let fault_time = longest.map_or(least, |outage| times(outage, 5).max(least));
    let of_goal = |goal: &Tree| {
        let within = goal.at("within")?.as_duration()?;
        let must_last = goal.at("stays").or(goal.at("recurs")).is_some();
        Some(if must_last { times(within, 3) } else { within })
    };
    let half = Duration::from_nanos(fault_time.as_nanos() / 2);
    let rest = document.items("check.goals").iter().filter_map(of_goal).fold(half, Duration::max);
    let from = document.at("swarm.from").and_then(Tree::as_duration).unwrap_or_default();
    let until = SimTime::ZERO.saturating_add(from).saturating_add(fault_time);
    (until, until.saturating_add(rest))
}

impl Scenario {
    /// Lets the swarm of `case` adapt all that its user has not stated. `ready` is the whole document, with its base.
    pub(super) fn adapt(
        &self,
        case: &mut Case,
        overrides: &[Override],
        ready: &Tree,
        subject: Option<&Subject>,
    ) {
        if case.swarm.is_none() || is_fixed(ready) || self.origin.had_fixed_swarm(ready) {
            return;
        }
        let stated = match subject.and_then(|it| Some((it, self.test_of(it)?))) {
            Some((subject, test)) => stated_for_test(case, &test, subject),
            None => Some(stated_in(&self.document_for(overrides, subject))),
        };
        if let Some(mut stated) = stated {
            stated.leaves_limits |= self.origin.let_all_limits_grow();
            case.make_adaptive(stated);
        }
    }

    /// The case of the property test, if this is its own scenario.
    fn test_of(&self, subject: &Subject) -> Option<Case> {
        case_of(subject).filter(|_| self.name() == subject.name())
    }

    /// The times that the user has stated. `None` if no swarm is left to Orrery: a built-in scenario has chosen all its times and moments.
    fn stated(&self, case: &Case, overrides: &[Override], subject: &Subject) -> Option<Stated> {
        if case.swarm.is_none() || is_builtin(self.name(), self.text()) {
            return None;
        }
        match self.test_of(subject) {
            Some(test) => stated_for_test(case, &test, subject),
            None => Some(stated_in(&self.document_with(overrides))),
        }
    }

    /// A timeout of the nodes that no outage of `case` can outlast, with the lines that would change that.
    #[doc(hidden)]
    pub fn untested_timeout(
        &self,
        case: &Case,
        overrides: &[Override],
        subject: &Subject,
    ) -> Option<String> {
        if self.stated(case, overrides, subject)?.outage {
            return None;
        }
        let long = long_timeout(subject.definition(), case)?;
        let swarm = case.swarm.as_ref()?;
        let needed = swarm.from.saturating_add(long.suitable * 2);
        let mut lines = format!("swarm.outage = \"{}\"", long.suitable);
        if swarm.until < needed {
            let until = needed.since(SimTime::ZERO);
            let stop_at = until + case.stop_at.since(swarm.until).max(long.suitable);
            lines = format!("{lines}\nswarm.until = \"{until}\"\nstop_at = \"{stop_at}\"");
        }
        Some(format!("a timeout: {}. Set:\n{lines}", words::long_timeout(&long)))
    }
}

/// The scenario of a test has all its times written out. Those count that the test states, or that an override has changed.
fn stated_for_test(case: &Case, test: &Case, subject: &Subject) -> Option<Stated> {
    let mut stated = subject.definition().test_settings().stated()?;
    let (swarm, of_test) = case.swarm.as_ref().zip(test.swarm.as_ref())?;
    stated.outage |= swarm.outage != of_test.outage;
    stated.length |=
        (swarm.from, swarm.until, case.stop_at) != (of_test.from, of_test.until, test.stop_at);
    stated.delay |= swarm.delay != of_test.delay;
    stated.think |= case.clients.think != test.clients.think;
    stated.timeouts |= (case.clients.timeout, case.clients.patience)
        != (test.clients.timeout, test.clients.patience);
    Some(stated)
}
