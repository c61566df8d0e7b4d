//! Tells why a run of a student's server has not passed, whether it has failed or has no verdict.

use orrery_explain::counterexample::Counterexample;
use orrery_harness::sim::EventTime;
use orrery_harness::sim::groups::Groups;
use orrery_process::is_breach;
use orrery_process::symptoms::Symptoms;
use orrery_run::spec::Case;
use orrery_run::verdict::{self, Report, Verdict, is_output, verbatim};

use super::bench::Bench;
use super::exceptions;
use crate::{Error, Failure, Mishap};

/// The facts of a missed goal begin with the goal and the faults. The others describe the end of the run.
const FACTS_OF_GOAL: usize = 2;

pub(super) struct Diagnosis {
    raised: Option<Raised>,
    symptoms: Symptoms,
    /// Whether something has not happened, while nothing wrong has.
    lacks_progress: bool,
    is_goal: bool,
    is_crash: bool,
}

/// An exception that a node has printed.
struct Raised {
    when: EventTime,
    message: String,
    is_of_network: bool,
    /// A sentence with the message, and then its places.
    facts: Vec<String>,
}

impl Diagnosis {
    /// Repeats the run of `case`. `failure` has the words of its verdict.
    pub(super) fn of(
        bench: &Bench<'_>,
        case: &Case,
        report: &Report,
        failure: &Failure,
    ) -> Result<Self, Error> {
        let is_goal = report.violation.as_ref().is_some_and(verdict::Failure::is_goal);
        let is_crash = failure.rule.as_deref().is_some_and(is_breach);
        let lacks_progress = is_goal || report.verdict != Verdict::Fail;
        // A run that was cut short has had no time for its requests.
        let is_unserved = lacks_progress && failure.mishap.is_none();
        let mut symptoms = bench.pool.symptoms_of(case, is_unserved)?;
        // A spent budget names its message itself.
        if failure.mishap == Some(Mishap::EventBudget) || !lacks_progress {
            symptoms.flood = None;
        }
        let groups = bench.subject(case).groups(case);
        let of_request = symptoms.unserved.iter_mut().flat_map(|it| &mut it.facts);
        for fact in of_request.chain(&mut symptoms.flood) {
            *fact = groups.with_names(fact).into();
        }
        let raised =
            raised(bench, &symptoms, &groups, if is_crash { Some(&failure.facts) } else { None });
        Ok(Self { raised, symptoms, lacks_progress, is_goal, is_crash })
    }

    /// The events that show why the run has made no progress. If there are some, a shrunk run would say no more.
    pub(super) fn events(&self) -> Vec<EventTime> {
        match (&self.symptoms.unserved, &self.raised) {
            (Some(unserved), _) => unserved.events.clone(),
            (None, Some(raised)) if self.lacks_progress && !raised.is_of_network => {
                vec![raised.when]
            }
            _ => vec![],
        }
    }

    /// Adds what it has found to the failure's words. An exception becomes the sentence.
    pub(super) fn add_to(&self, failure: &mut Failure) {
        let verdict = [vec![failure.sentence.clone()], failure.facts.clone()].concat();
        failure.facts = self.around(&verdict, if self.is_goal { 1 + FACTS_OF_GOAL } else { 1 });
        failure.sentence = failure.facts.remove(0);
    }

    /// The run with these findings.
    pub(super) fn counterexample(
        &self,
        bench: &Bench<'_>,
        case: &Case,
        report: &Report,
    ) -> Result<Counterexample, Error> {
        let named = report.with_names(&bench.subject(case).groups(case));
        let verdict = named.violation.as_ref().map_or(&[][..], verdict::Failure::plain_facts);
        let central = if self.is_goal { FACTS_OF_GOAL } else { 1 };
        let facts = self.around(verdict, central);
        Ok(Counterexample::around(bench.subject(case), case, report, &self.events(), &facts)?)
    }

    /// The facts of the `verdict`, with the findings before and after them. So many of those facts are `central`.
    fn around(&self, verdict: &[String], central: usize) -> Vec<String> {
        let mut facts = verdict.to_vec();
        if self.symptoms.unserved.is_some() || (self.is_goal && !self.events().is_empty()) {
            let rest = facts.split_off(central.min(facts.len()));
            facts.extend(self.symptoms.unserved.iter().flat_map(|it| it.facts.clone()));
            // The findings say more than the state at the end, but they have no denials.
            let is_denial =
                |fact: &String| self.symptoms.denials.iter().any(|it| fact.ends_with(it));
            facts.extend(rest.into_iter().filter(is_denial));
        }
        facts.extend(self.symptoms.flood.clone());
        let Some(raised) = &self.raised else { return facts };
        if raised.facts.len() > 1 && quotes(&facts, &raised.message) {
            facts.retain(|fact| !is_output(fact));
        }
        // A peer that is down hardly explains a wrong result.
        if raised.is_of_network && !self.lacks_progress && !self.is_crash {
            [facts, raised.facts.clone()].concat()
        } else {
            [raised.facts.clone(), facts].concat()
        }
    }
}

fn quotes(facts: &[String], message: &str) -> bool {
    let message = orrery_process::traces::stable(message);
    facts.iter().any(|fact| is_output(fact) && fact.contains(&message))
}

/// The exception that most likely shows the mistake: the one that has ended a program with the facts of this `crash`, or else the first.
fn raised(
    bench: &Bench<'_>,
    symptoms: &Symptoms,
    groups: &Groups,
    crash: Option<&[String]>,
) -> Option<Raised> {
    let mut all = vec![];
    for (node, printed) in &symptoms.printed {
        let lines: Vec<_> = printed.iter().map(|(_, line)| line.as_str()).collect();
        all.extend(exceptions::find(&lines).into_iter().map(|it| (printed[it.line].0, *node, it)));
    }
    all.sort_by_key(|(when, ..)| *when);
    let fatal = all.iter().rfind(|(.., it)| crash.is_some_and(|facts| quotes(facts, it.message)));
    let first = || all.iter().find(|(.., it)| !it.is_of_network());
    // Early errors of the network also come from a peer that has not started yet.
    let (when, node, exception) = fatal.or_else(first).or(all.last())?;
    let mut facts =
        vec![format!("an exception on {}: {}", groups.name_of(*node), verbatim(exception.message))];
    facts.extend(exception.places(&bench.built.files));
    let message = exception.message.into();
    Some(Raised { when: *when, message, is_of_network: exception.is_of_network(), facts })
}
