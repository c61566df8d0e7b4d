//! Puts the answers at the end of a report into words: was the run safe, did the protocol decide, were the clients served, and what did it cost?
//!
//! An answer is a word, such as `Not all`, and the sentences that give its reasons. `safety`, `decision` and `service` beside this
//! module have chosen the word. The sentences come from the same units as the lines above.
//!
//! | answers | file |
//! |---|---|
//! | `Safe?`, `Live?` and the cost | this one |
//! | `Decided?` | `agreement` |
//! | `Converged?`, `Detected?` and `Accurate?` | `spreading` |
//! | `Served?` | `clients` |
//!
//! In a text such as `[is|are] lost`, the first word in the brackets is for one subject, and the second is for several.

mod agreement;
mod clients;
mod spreading;

use orrery_run::runner::Ignored;
use orrery_run::verdict::safety::Safety;
use orrery_run::verdict::{
    Answer, Fact, Failure, FailureKind, PropertyResult, PropertyStatus, Question, Report,
};
use orrery_sim::units::Purpose;
use orrery_sim::{NodeId, SimTime};

use super::decision::Decision;
use super::units::{Unit, distinct};
use super::{Explained, Run};
use crate::events::messages::Fate;
use crate::events::words::{capitalised, counted, grouped, inflected, listed, seconds};

/// The most gaps, and the most missing updates, that an answer names. It counts any more.
const MAX_NAMED: usize = 2;
/// A rule of liveness often has the same fact about each node that waits, so an answer shows only so many facts.
const MAX_LIVENESS_FACTS: usize = 3;

/// An answer with its sentences. `until` is the time at which the progress has stopped, if it has.
fn explained(
    question: Question,
    answer: Answer,
    until: Option<SimTime>,
    sentences: &[String],
) -> Explained {
    let fails_run = answer == Answer::No && matches!(question, Question::Safe | Question::Live);
    let headline = match until {
        Some(time) if answer == Answer::NotToTheEnd => format!("Until {}", seconds(time)),
        _ if fails_run => String::from("NO"),
        _ => capitalised(answer.words()),
    };
    let punctuated = |sentence: &String| capitalised(sentence.trim_end_matches('.')) + ".";
    let text = sentences.iter().map(punctuated).collect::<Vec<_>>().join(" ");
    Explained { question, answer, headline, text }
}

/// A clause whose subject is `nodes`: `n1 is blocked`, or `n2 and n3 are blocked`.
fn nodes_clause(nodes: &[NodeId], predicate: &str) -> String {
    format!("{} {}", listed(nodes), inflected(predicate, distinct(nodes).len()))
}

impl Run<'_> {
    /// The answer to `Safe?`, with the facts of a violation, or with the reason why it is unknown.
    pub(super) fn explain_safety(
        &self,
        safety: Safety,
        properties: &[PropertyResult],
    ) -> Explained {
        let ignored = self.runner.ignored();
        // If a rule of liveness was broken, the next answer says so, and this one must not deny it.
        let rule = if safety.violates_only_liveness() { "rule of safety" } else { "rule" };
        let sentences = match &self.violation {
            Some(failure) if safety.is_violated() => self.facts_of_safety(failure, properties),
            _ if safety.answer == Answer::Yes => vec![format!("No {rule} was broken")],
            _ if !ignored.is_empty() => ignored.iter().map(Ignored::reason).collect(),
            _ if !self.runner.checklist().is_complete() => {
                vec![String::from("The evidence is incomplete")]
            }
            _ if safety.has_held_check => {
                vec![format!("No {rule} was broken, but not all were checked")]
            }
            Some(_) => vec![String::from("No rule of safety was checked")],
            None => vec![String::from("No invariant and no history was checked")],
        };
        explained(Question::Safe, safety.answer, None, &sentences)
    }

    /// The facts that make a run unsafe.
    ///
    /// The finding of a run is that of its first violated monitor. If the last check finds both a request without a grant and a lost
    /// write, in that order, then the finding is about liveness, and the facts of the lost write are in its result.
    fn facts_of_safety(&self, failure: &Failure, properties: &[PropertyResult]) -> Vec<String> {
        let mut violated =
            properties.iter().filter(|result| result.status == PropertyStatus::Violated);
        let is_finding_of_liveness = failure.kind == FailureKind::Invariant
            && violated.next().is_some_and(|first| first.violates_liveness);
        if is_finding_of_liveness
            && let Some(result) = violated.find(|result| result.is_about_safety())
        {
            let facts = result.reason.as_deref().unwrap_or_default();
            return vec![format!("{} is violated: {facts}", result.name)];
        }
        self.facts(failure)
    }

    /// The answer to `Live?`, for a run that has violated a rule of liveness.
    pub(super) fn explain_liveness(&self) -> Option<Explained> {
        let mut facts = self.facts(self.violation.as_ref()?);
        if facts.len() > MAX_LIVENESS_FACTS {
            facts.truncate(MAX_LIVENESS_FACTS);
            facts.push(String::from("The trace has more facts"));
        }
        Some(explained(Question::Live, Answer::No, None, &facts))
    }

    /// The facts of a violation, with times in place of the numbers of events.
    fn facts(&self, failure: &Failure) -> Vec<String> {
        let facts = failure.read_facts();
        let texts: Vec<String> = facts.iter().map(|fact| self.fact_with_time(fact)).collect();
        // Two facts of a monitor conflict: "n1 leads term 2, but n2 leads term 2". A checker of histories narrates in steps.
        let is_conflict = facts.len() == 2 && facts.iter().all(|fact| !fact.is_narration);
        if is_conflict { vec![texts.join(", but ")] } else { texts }
    }

    fn fact_with_time(&self, fact: &Fact) -> String {
        match fact.event().and_then(|event| self.log.causality.time(event)) {
            Some(time) => fact.text_at(&seconds(time)),
            None => fact.text.clone(),
        }
    }

    /// The answer that the units of one kind give. `all_units` are those of all kinds.
    pub(super) fn explain_decision(
        &self,
        decision: &Decision,
        all_units: &[Unit<'_>],
    ) -> Explained {
        let units: Vec<&Unit<'_>> =
            all_units.iter().filter(|unit| unit.kind.noun == decision.kind.noun).collect();
        let sentences = match decision.kind.purpose {
            Purpose::Value => agreement::describe_value(&units),
            Purpose::Log => vec![self.describe_log(decision, &units)],
            Purpose::Transaction => self.describe_transactions(decision, &units),
            Purpose::Suspicion => spreading::describe_suspicions(decision, &units),
            _ => self.describe_spreading(decision, &units),
        };
        explained(decision.question, decision.answer, decision.last, &sentences)
    }

    /// How many messages were sent, and how many of them were lost.
    pub(super) fn cost(&self, report: &Report) -> String {
        let sent = counted(report.messages, "message");
        let messages = self.log.causality.messages().all();
        let lost = messages.iter().filter(|message| message.fate.is_loss()).count() as u64;
        // The log of a very long run stops following messages.
        let are_all_followed = self.log.causality.limit().is_none();
        if lost == 0 || !are_all_followed {
            return format!("{sent}.");
        }
        let cost = format!("{sent}, of which {} did not arrive.", grouped(lost));
        match messages.iter().filter(|message| message.fate == Fate::NoLink).count() as u64 {
            0 => cost,
            unlinked => format!("{cost} The topology has no link for {}.", grouped(unlinked)),
        }
    }
}
