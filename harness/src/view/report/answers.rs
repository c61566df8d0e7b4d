//! Words the answers below a story: was the run safe, did the protocol decide, were the clients served, and what did it cost?

use orrery_sim::step::Arrival;
use orrery_sim::units::{Purpose, UnitStep};
use orrery_sim::{NodeId, SimTime};

use super::decision::{Decision, Stuck};
use super::log::Attempt;
use super::safety::Safety;
use super::service::Availability;
use super::units::{Outcome, Unit, distinct, nodes_of};
use super::waits::{Wait, WaitEnd};
use super::{Explained, Run};
use crate::run::runner::Ignored;
use crate::run::verdict::finding::{Fact, Finding};
use crate::run::verdict::properties::{PropertyResult, PropertyStatus};
use crate::run::verdict::report::{Failure, FailureKind, Report};
use crate::view::events::messages::Fate;
use crate::view::events::words::{
    capitalised, counted, grouped, inflected, joined, listed, listed_clients, seconds, span,
};
use crate::view::report::progress::{Answer, Question};

/// The most gaps, and the most missing updates, that an answer names.
const NAMED: usize = 2;
/// A rule of liveness often has the same fact about each node that waits, so an answer shows only so many facts.
const MAX_LIVENESS_FACTS: usize = 3;
/// So many last waits of a blocked node show why it is blocked.
const LAST_WAITS: usize = 3;

/// `until` is the time at which the progress has stopped.
fn explained(
    question: Question,
    answer: Answer,
    until: Option<SimTime>,
    sentences: &[String],
) -> Explained {
    let headline = match until {
        Some(time) if answer == Answer::NotToTheEnd => format!("Until {}", seconds(time)),
        // Only these answers fail a run.
        _ if answer == Answer::No && matches!(question, Question::Safe | Question::Live) => {
            String::from("NO")
        }
        _ => capitalised(answer.words()),
    };
    let sentences =
        sentences.iter().map(|it| format!("{}.", capitalised(it.trim_end_matches('.'))));
    Explained { question, answer, headline, text: sentences.collect::<Vec<_>>().join(" ") }
}

/// `nodes`, followed by a text in their number.
fn of_nodes(nodes: &[NodeId], text: &str) -> String {
    format!("{} {}", listed(nodes), inflected(text, distinct(nodes).len()))
}

impl Run<'_> {
    pub(super) fn safety(&self, safety: Safety, properties: &[PropertyResult]) -> Explained {
        let ignored = self.runner.ignored();
        // `Live?` follows with a broken rule.
        let rule = if safety.violates_only_liveness() { "rule of safety" } else { "rule" };
        let sentences = match self.violation {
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

    /// The facts that make a run unsafe. If it violates a rule of liveness too, its failure may be about that rule.
    fn facts_of_safety(&self, failure: &Failure, properties: &[PropertyResult]) -> Vec<String> {
        let mut violated =
            properties.iter().filter(|result| result.status == PropertyStatus::Violated);
        // The failure of a run is that of its first violated monitor.
        if failure.kind() == FailureKind::Invariant
            && violated.next().is_some_and(|first| first.violates_liveness)
            && let Some(result) = violated.find(|result| result.is_about_safety())
        {
            let facts = result.reason.as_deref().unwrap_or_default();
            return vec![format!("{} is violated: {facts}", result.name)];
        }
        self.facts(failure)
    }

    /// The answer of a run that has violated a rule of liveness.
    pub(super) fn liveness(&self) -> Option<Explained> {
        let mut facts = self.facts(self.violation?);
        if facts.len() > MAX_LIVENESS_FACTS {
            facts.truncate(MAX_LIVENESS_FACTS);
            facts.push(String::from("The trace has more facts"));
        }
        Some(explained(Question::Live, Answer::No, None, &facts))
    }

    /// The facts of a violation, with times in place of the numbers of events.
    fn facts(&self, failure: &Failure) -> Vec<String> {
        let finding = Finding::from(failure);
        let facts = finding.plain_facts();
        let with_time =
            |fact: &Fact| match fact.event().and_then(|event| self.log.causality.time(event)) {
                Some(time) => fact.text_at(&seconds(time)),
                None => fact.text.clone(),
            };
        let texts: Vec<String> = facts.iter().map(with_time).collect();
        match facts {
            [one, other] if !one.is_narration && !other.is_narration => vec![texts.join(", but ")],
            _ => texts,
        }
    }

    pub(super) fn decision(&self, decision: &Decision, all: &[Unit<'_>]) -> Explained {
        let units: Vec<&Unit<'_>> =
            all.iter().filter(|unit| unit.kind.noun == decision.kind.noun).collect();
        let sentences = match decision.kind.purpose {
            Purpose::Value => vec![value(&units)],
            Purpose::Log => vec![self.log_sentence(decision, &units)],
            Purpose::Transaction => self.transactions(decision, &units),
            Purpose::Suspicion => suspicions(decision, &units),
            _ => self.spreading(decision, &units),
        };
        explained(decision.question, decision.answer, decision.last, &sentences)
    }

    fn log_sentence(&self, decision: &Decision, units: &[&Unit<'_>]) -> String {
        let nodes = || NodeId::all(self.lives.nodes());
        let good = || units.iter().copied().filter(|unit| unit.is_success());
        let decided = decision.kind.decided;
        // If entries are not the attempts of a leader, roles need not show who leads: a traitor's does not.
        let shows_leaders = decision.kind.quorum.is_some();
        if good().next().is_none() {
            let has_led =
                self.log.new_roles.iter().flatten().any(|it| self.leads(it.what.node, it.event));
            let noun = inflected(decision.kind.noun, 1);
            return match (has_led, units) {
                _ if !shows_leaders => format!("No {noun} is {decided}"),
                (false, _) => format!("No {noun} is {decided}; no node ever leads"),
                (true, []) => format!("No {noun} is proposed"),
                (true, _) => format!("No {noun} is {decided}"),
            };
        }
        let count = distinct(good().map(|unit| unit.key().index)).len();
        let verb = inflected("[is|are]", count);
        let outcome = format!("{} {verb} {decided}", counted(count as u64, decision.kind.noun));
        if !shows_leaders {
            return outcome;
        }
        let mut leaders: Vec<NodeId> = nodes().filter(|node| self.leads(*node, u64::MAX)).collect();
        // The newest leader comes last.
        leaders.sort_by_key(|node| self.log.new_roles[node.index()].last().map(|it| it.event));
        let lead = match &leaders[..] {
            [] => String::from("no node leads at the end"),
            _ if decision.answer != Answer::Yes => {
                of_nodes(&leaders, "still [believes that it leads|believe that they lead]")
            }
            [only] => format!("{only} leads at the end"),
            [old @ .., new] => {
                format!(
                    "{new} leads at the end, and {}",
                    of_nodes(old, "still [believes that it does|believe that they do]")
                )
            }
        };
        format!("{outcome}; {lead}")
    }

    fn transactions(&self, decision: &Decision, units: &[&Unit<'_>]) -> Vec<String> {
        let is_stuck = |unit: &Unit<'_>| decision.stuck.iter().any(|it| it.key == unit.key());
        let mut sentences = vec![];
        match units {
            [] if decision.stuck.is_empty() => {
                sentences.push(String::from("No transaction has begun"));
            }
            [] => {}
            [only] if only.outcome == Outcome::Open && is_stuck(only) => {}
            [only] => sentences.push(self.transaction(only)),
            [first, ..]
                if first.outcome != Outcome::Open
                    && units.iter().all(|it| it.outcome == first.outcome) =>
            {
                sentences.push(format!("All {} {}", self.names(units), self.outcome(units)));
            }
            _ => {
                let word = |unit: &Unit<'_>| match unit.outcome {
                    Outcome::Step(step) => step.name,
                    _ if self.is_under_way(unit) => "under way",
                    _ => "undecided",
                };
                let mut words: Vec<&str> = units.iter().map(|unit| word(unit)).collect();
                words.sort_unstable();
                let mut groups: Vec<&[&str]> = words.chunk_by(|one, other| one == other).collect();
                groups.sort_by_key(|group| std::cmp::Reverse(group.len()));
                let parts: Vec<String> = groups
                    .iter()
                    .map(|it| format!("{} {}", grouped(it.len() as u64), it[0]))
                    .collect();
                sentences.push(format!("{}: {}", self.names(units), parts.join(", ")));
            }
        }
        for awaited in distinct(decision.stuck.iter().map(|stuck| stuck.awaited)) {
            let stuck: Vec<&Stuck> =
                decision.stuck.iter().filter(|it| it.awaited == awaited).collect();
            let blocked: Vec<&Unit<'_>> = units
                .iter()
                .copied()
                .filter(|unit| stuck.iter().any(|it| it.key == unit.key()))
                .collect();
            sentences.push(self.blocked(&stuck, &blocked));
        }
        sentences
    }

    /// The outcome of the only transaction.
    fn transaction(&self, unit: &Unit<'_>) -> String {
        let sentence = format!("{} {}", self.name(unit), self.outcome(&[unit]));
        let Outcome::Step(step) = unit.outcome else { return sentence };
        let deciders = nodes_of(unit.marks.iter().copied().filter(|mark| mark.taken.step == step));
        let mut down = distinct(self.waits(unit).iter().map(|wait| wait.node));
        down.retain(|node| !deciders.contains(node) && self.lives.is_down(*node, u64::MAX));
        match down[..] {
            [] => format!("{sentence} at {}", listed(&deciders)),
            _ => format!(
                "{sentence} at {}; {}",
                listed(&deciders),
                of_nodes(&down, "[is|are] down without a decision")
            ),
        }
    }

    /// Who waits for one thing in these transactions, and why.
    fn blocked(&self, stuck: &[&Stuck], units: &[&Unit<'_>]) -> String {
        let nodes = distinct(stuck.iter().map(|it| it.node));
        let mut text =
            format!("{} {}", of_nodes(&nodes, "[is|are] blocked, waiting for"), stuck[0].awaited);
        let Some(unit) = units.first() else { return text };
        // The only transaction of its protocol has no key in its name.
        if unit.kind.name.contains('{') {
            text = format!("{text} on {}", self.names(units));
        }
        let mut last_waits: Vec<Wait> = vec![];
        let mut since = SimTime::ZERO;
        for it in stuck {
            let mut own =
                units.iter().filter(|unit| unit.key() == it.key).flat_map(|unit| &unit.marks);
            let began = own
                .find(|mark| mark.node == it.node && mark.taken.step.awaited == Some(it.awaited));
            since = since.max(began.map_or(it.since, |mark| mark.time));
            let is_in_vain = |wait: &&Wait| {
                wait.node == it.node
                    && matches!(self.end_of(wait), WaitEnd::Open | WaitEnd::Timeout)
            };
            if it.key == unit.key() {
                last_waits
                    .extend(self.waits(unit).iter().rev().filter(is_in_vain).take(LAST_WAITS));
            }
        }
        text = format!("{text} since {}", seconds(since));
        match self.cause_of(unit, &self.blame_waits(unit, &last_waits)) {
            cause if cause.is_empty() || units.len() > 1 => text,
            cause => format!("{text}: {cause}"),
        }
    }

    /// How far updates, or the news of crashes, have come.
    fn spreading(&self, decision: &Decision, units: &[&Unit<'_>]) -> Vec<String> {
        let those = |is_meant: &dyn Fn(&Unit<'_>) -> bool| -> Vec<&Unit<'_>> {
            units.iter().copied().filter(|unit| is_meant(unit)).collect()
        };
        let good = those(&|unit| unit.is_success());
        let mut sentences = vec![];
        if !good.is_empty() {
            let share = if good.len() == units.len() {
                String::new()
            } else {
                format!("{} of ", grouped(good.len() as u64))
            };
            sentences.push(format!("{share}{} {}", self.names(units), self.outcome(&good)));
        }
        let is_ended =
            |unit: &Unit<'_>| matches!(unit.outcome, Outcome::Step(step) if !step.is_success);
        let others = [
            (those(&|unit| unit.outcome == Outcome::Replaced), "[is|are] overwritten on the way"),
            (those(&|unit| unit.outcome == Outcome::Lost), "[is|are] lost"),
            (those(&is_ended), "[ends|end] first, in a restart"),
            (those(&|unit| self.is_under_way(unit)), "[is|are] too recent to judge"),
        ];
        for (some, outcome) in others.into_iter().filter(|(some, _)| !some.is_empty()) {
            sentences.push(format!("{} {}", self.names(&some), inflected(outcome, some.len())));
        }
        let is_lacked = |unit: &Unit<'_>| {
            let is_open = unit.is_for(Purpose::Update) || unit.outcome == Outcome::Open;
            is_open
                && unit.outcome != Outcome::Lost
                && decision.stuck.iter().any(|it| it.key == unit.key())
        };
        let mut lacked = those(&is_lacked);
        sentences.extend(self.lacks(decision, &lacked));
        lacked.retain(|unit| self.is_still_spreading(unit));
        if !lacked.is_empty() {
            let verb = inflected("[is|are]", lacked.len());
            sentences.push(format!("{} {verb} still spreading", self.names(&lacked)));
        }
        if self.lives.running(u64::MAX).next().is_none() {
            sentences.push(String::from("No node runs at the end"));
        }
        sentences
    }

    /// Whether an update has reached another node shortly before the end.
    fn is_still_spreading(&self, unit: &Unit<'_>) -> bool {
        let last = unit.marks.iter().rfind(|mark| unit.spreads(mark));
        unit.is_for(Purpose::Update)
            && last.is_some_and(|mark| !self.ending.is_long_after(mark.time))
    }

    /// Which nodes lack these updates, or the news of these crashes.
    fn lacks(&self, decision: &Decision, lacked: &[&Unit<'_>]) -> Vec<String> {
        let lacking = |unit: &&Unit<'_>| {
            distinct(decision.stuck.iter().filter(|it| it.key == unit.key()).map(|it| it.node))
        };
        let sets = distinct(lacked.iter().map(lacking));
        if sets.len() > NAMED {
            let verb = if decision.question == Question::Detected {
                "[has|have] not noticed"
            } else {
                "[lacks|lack]"
            };
            return vec![format!(
                "{} some of {}",
                of_nodes(&sets.concat(), verb),
                self.names(lacked)
            )];
        }
        let mut sentences = vec![];
        for nodes in &sets {
            let some: Vec<&Unit<'_>> =
                lacked.iter().copied().filter(|unit| lacking(unit) == *nodes).collect();
            sentences.push(if decision.question == Question::Detected {
                let members: Vec<NodeId> = some.iter().map(|unit| unit.key().node).collect();
                format!(
                    "{} {} failed",
                    of_nodes(nodes, "[has|have] not declared"),
                    listed(&members)
                )
            } else if some.len() <= NAMED {
                let names: Vec<String> = some.iter().map(|unit| self.name(unit)).collect();
                format!("{} {}", of_nodes(nodes, "[lacks|lack]"), joined(&names, "and"))
            } else {
                format!("{} {}", of_nodes(nodes, "[lacks|lack]"), self.names(&some))
            });
        }
        sentences
    }

    /// `is_explained` says that the story has the cause of a request that waits.
    pub(super) fn service(&self, service: &Availability, is_explained: bool) -> Option<Explained> {
        let answer = service.answer()?;
        let mut counts = vec![];
        if let Some(typical) = span(service.typical) {
            counts.push(format!(
                "{} served, typically in {typical}",
                counted(service.served, "request")
            ));
        }
        let others = [
            (service.refused, "refused"),
            (service.unknown, "with an unknown outcome"),
            (service.given_up, "given up"),
        ];
        for (count, outcome) in others.into_iter().filter(|(count, _)| *count > 0) {
            let number = if counts.is_empty() { counted(count, "request") } else { grouped(count) };
            counts.push(format!("{number} {outcome}"));
        }
        let mut sentences: Vec<String> =
            Some(counts.join("; ")).filter(|it| !it.is_empty()).into_iter().collect();
        if service.gaps.len() > NAMED {
            let lengths =
                span(service.gaps.iter().map(|[from, to]| to.since(*from))).unwrap_or_default();
            sentences.push(format!(
                "None in {} of {lengths}",
                counted(service.gaps.len() as u64, "gap")
            ));
        } else if !service.gaps.is_empty() {
            let gap =
                |[from, to]: &[SimTime; 2]| format!("from {} to {}", seconds(*from), seconds(*to));
            sentences.push(format!(
                "None {}",
                joined(&service.gaps.iter().map(gap).collect::<Vec<_>>(), "and")
            ));
        }
        sentences.extend(self.waiting_clients(service, is_explained));
        if sentences.is_empty() {
            sentences.push(String::from("The run ends before the first response"));
        }
        Some(explained(Question::Served, answer, service.last_success, &sentences))
    }

    fn waiting_clients(&self, service: &Availability, is_explained: bool) -> Option<String> {
        let since = service.waiting.iter().map(|(_, since)| *since).max()?;
        let clients: Vec<_> =
            service.waiting.iter().map(|(operation, _)| operation.client).collect();
        let inflect = |text| inflected(text, clients.len());
        let text = format!(
            "{} {} waited since {}",
            listed_clients(&clients),
            inflect("[has|have]"),
            seconds(since)
        );
        let attempts: Vec<&[Attempt]> =
            clients.iter().map(|it| &self.log.attempts[it.index()][..]).collect();
        let asked = distinct(attempts.iter().copied().flatten().map(|it| it.node));
        if asked.iter().all(|node| self.lives.is_down(*node, u64::MAX)) {
            let which = inflected("which [is|are] down", asked.len());
            return Some(format!(
                "{text}: {} only {}, {which}",
                inflect("[it asks|they ask]"),
                listed(&asked)
            ));
        }
        let is_kept = |it: &&Attempt| it.arrival == Arrival::Handled && !it.is_redirected;
        let keepers = distinct(
            attempts.iter().map(|own| distinct(own.iter().filter(is_kept).map(|it| it.node))),
        );
        Some(match &keepers[..] {
            [nodes] if !nodes.is_empty() && !is_explained => {
                format!(
                    "{text}: {} took {}, and never answered",
                    listed(nodes),
                    inflect("[the request|the requests]")
                )
            }
            _ => text,
        })
    }

    pub(super) fn cost(&self, report: &Report) -> String {
        let sent = counted(report.messages, "message");
        let messages = self.log.causality.messages().all();
        let lost = messages.iter().filter(|message| message.fate.is_loss()).count() as u64;
        let are_all_known = self.log.causality.limit().is_none();
        if lost == 0 || !are_all_known {
            return format!("{sent}.");
        }
        let cost = format!("{sent}, of which {} did not arrive.", grouped(lost));
        match messages.iter().filter(|message| message.fate == Fate::NoLink).count() as u64 {
            0 => cost,
            unlinked => format!("{cost} The topology has no link for {}.", grouped(unlinked)),
        }
    }
}

fn value(units: &[&Unit<'_>]) -> String {
    let chosen = units.iter().filter(|unit| unit.is_success()).filter_map(|unit| unit.end);
    let Some(first) = chosen.min_by_key(|end| end.event) else {
        return String::from("No value is chosen");
    };
    let marks = units.iter().flat_map(|unit| unit.marks.iter().copied());
    let learners = nodes_of(marks.filter(|mark| mark.taken.step.name == UnitStep::LEARNED));
    let have = if learners.len() > 1 { "have" } else { "has" };
    format!(
        "The value {} is chosen at {}; {} {have} learned it",
        first.mark.taken.text,
        seconds(first.time),
        listed(&learners)
    )
}

fn suspicions(decision: &Decision, units: &[&Unit<'_>]) -> Vec<String> {
    let failed = units.iter().filter(|unit| unit.outcome != Outcome::Open && !unit.is_success());
    let members = distinct(failed.map(|unit| unit.key().node));
    let mut sentences = vec![match (&members[..], units) {
        ([], []) => String::from("No live member is suspected"),
        ([], _) => format!(
            "No live member is declared failed, in {}",
            counted(units.len() as u64, decision.kind.noun)
        ),
        _ => of_nodes(&members, "[is|are] declared failed while up"),
    }];
    let nodes = distinct(decision.stuck.iter().map(|it| it.node));
    let members = distinct(decision.stuck.iter().map(|it| it.key.node));
    if !nodes.is_empty() {
        let is_each = nodes.len() * members.len() == decision.stuck.len();
        let whom = if is_each { listed(&members) } else { String::from("live members") };
        sentences.push(format!(
            "At the end, {} {whom} failed",
            of_nodes(&nodes, "still [considers|consider]")
        ));
    }
    sentences
}
