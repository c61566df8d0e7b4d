//! Which scenarios have an [adaptive swarm](orrery_harness::adaptive), and what they leave to it.

use orrery_harness::adaptive::{Stated, long_timeout};
use orrery_harness::{Case, Subject, words};
use orrery_sim::ledger::{Drawn, Family};
use orrery_sim::{Duration, SimTime};
use serde_json::json;

use crate::catalogue::is_builtin;
use crate::overrides::Override;
use crate::property_test::case_of;
use crate::scenario::{Origin, Scenario};
use crate::tree::{Tree, Value};

/// The keys that fix the length of a run.
const LENGTH_KEYS: [&str; 4] = ["stop_at", "swarm.until", "clients.until", "liveness.at"];
/// The shortest time for which faults occur, unless a file states it. Machines need longer to start.
const FAULT_TIME: Duration = Duration::from_secs(5);
const FAULT_TIME_OF_MACHINES: Duration = Duration::from_secs(12);

/// Whether a file has format 2, whose swarm is adaptive in every run.
fn has_format_2(document: &Tree) -> bool {
    document.at("format").is_some_and(|tree| matches!(tree.value, Value::Integer(2)))
}

fn stated_in(document: &Tree) -> Stated {
    let has_any = |keys: &[&str]| keys.iter().any(|key| document.at(key).is_some());
    let mut stated = Stated::default();
    stated.outage = has_any(&["swarm.outage"]);
    stated.length = has_any(&LENGTH_KEYS);
    stated.delay = has_any(&["swarm.delay"]);
    stated.think = has_any(&["clients.think", "clients.rate"]);
    stated.timeouts = has_any(&["clients.timeout", "clients.patience", "clients.retry"]);
    stated.leaves_limits = !has_any(&["check.goals"]);
    stated
}

/// Whether the swarm of a file names no kind of fault.
fn names_no_fault(swarm: &Tree) -> bool {
    let of_families = Family::ALL.into_iter().filter_map(|family| match family.traits().drawn {
        Drawn::Count { key, .. } | Drawn::Share { key, .. } => Some(key),
        Drawn::Otherwise => None,
    });
    let mut keys = of_families.chain(["delay", "bandwidth", "swizzles", "buggify", "drift"]);
    keys.all(|key| swarm.at(key).is_none())
}

/// Fills in what a file of format 2 with a swarm may leave out: the kinds of faults, and the length of the run.
pub(crate) fn complete(document: &mut Tree, subject: Option<&dyn Subject>) {
    let Some(swarm) = document.at("swarm").filter(|it| it.as_table().is_some()) else { return };
    if !has_format_2(document) {
        return;
    }
    let is_machine = subject.is_some_and(Subject::traces_programs);
    let has_length = stated_in(document).length || document.at("plan").is_some();
    let mut defaults = vec![];
    if names_no_fault(swarm) {
        defaults.extend([
            ("swarm.crashes", json!(6)),
            ("swarm.pauses", json!(4)),
            ("swarm.partitions", json!(4)),
            ("swarm.clogs", json!(2)),
            ("swarm.loss", json!("10%")),
            ("swarm.duplicate", json!("10%")),
            ("swarm.delay", json!("20ms")),
            // The user has not named these faults, and one node has no link to cut.
            ("check.harmless", json!(Family::ALL.map(Family::name)[..])),
        ]);
    }
    if !has_length {
        let (until, end_of_goals) = usual_length(document, is_machine);
        let reading = subject.and_then(|subject| time_for_final_reads(document, subject));
        let stop_at = end_of_goals.saturating_add(reading.unwrap_or_default());
        let text = |time: SimTime| json!(time.since(SimTime::ZERO).to_string());
        defaults.extend([("swarm.until", text(until)), ("stop_at", text(stop_at))]);
    }
    for (key, value) in defaults {
        let table = key.split_once('.').and_then(|(table, _)| document.at(table));
        // The reader reports a value that should be a table.
        if document.at(key).is_none() && table.is_none_or(|it| it.as_table().is_some()) {
            document.set(key, document.made(&value));
        }
    }
}

/// The time that the protocol needs after its clients stop. `None` if it runs no programs, or if its parameters are wrong.
fn time_for_final_reads(document: &Tree, subject: &dyn Subject) -> Option<Duration> {
    let definition = subject.definition()?.with(&document.at("parameters")?.to_json()).ok()?;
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

/// Makes the swarm of `case` adaptive, if its file or its nodes ask for that. `document` has only what the user has written.
pub(crate) fn apply(
    case: &mut Case,
    document: &Tree,
    subject: Option<&dyn Subject>,
    origin: Origin,
) {
    let has_adaptive_nodes = || subject.is_some_and(|it| it.node_kind(case).has_adaptive_swarms());
    if case.swarm.is_some() && (has_format_2(document) || has_adaptive_nodes()) {
        let mut stated = stated_in(document);
        // Release 0.1.7 treated all limits as its own choice.
        stated.leaves_limits |= origin == Origin::RecordingOf017;
        case.make_adaptive(stated);
    }
}

impl Scenario {
    /// Makes the swarm of `case` adaptive for a hunt.
    pub(crate) fn adapt_for_hunt(
        &self,
        case: &mut Case,
        overrides: &[Override],
        subject: &dyn Subject,
    ) {
        if let Some(stated) = self.stated(case, overrides, subject) {
            case.make_adaptive(stated);
        }
    }

    /// The times that the user has stated. `None` if no swarm is left to Orrery: a built-in scenario has chosen all its times and moments.
    fn stated(&self, case: &Case, overrides: &[Override], subject: &dyn Subject) -> Option<Stated> {
        if case.swarm.is_none() || is_builtin(self.name(), self.text()) {
            return None;
        }
        match case_of(subject).filter(|_| self.name() == subject.name()) {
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
        subject: &dyn Subject,
    ) -> Option<String> {
        if self.stated(case, overrides, subject)?.outage {
            return None;
        }
        let long = long_timeout(&*subject.definition()?, case)?;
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
fn stated_for_test(case: &Case, test: &Case, subject: &dyn Subject) -> Option<Stated> {
    let mut stated = subject.definition()?.test_settings().stated()?;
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
