//! The reports and the moments of the protocols whose bases have only units.

use orrery_harness::RunOptions;
use orrery_run::runner::Runner;
use orrery_run::verdict::{Answer, Answers, Question};
use orrery_scenarios::{Scenario, registry};
use orrery_sim::journal::Change;
use orrery_sim::step::Outcome;
use orrery_sim::{Effect, Value};

use super::overrides;
use crate::support::{case_of, run};

const COMMON: &str = "format = 1\nstop_at = '3s'\nlink = { latency = '5ms' }\n";

const VR: &str = "
protocol = 'vr'
nodes = 3
clients = { count = 2, think = '50ms', timeout = '300ms', until = '2500ms', mix = { put = 1 } }
plan = [{ at = '1s', cut = { groups = [['n1'], ['n2', 'n3']] } }]
";

const PBFT: &str = "
protocol = 'bft'
nodes = 4
parameters = { algorithm = 'pbft' }
clients = { count = 2, think = '50ms', timeout = '300ms', until = '2500ms', mix = { append = 1 } }
plan = [{ at = '1s', cut = { groups = [['n1'], ['n2', 'n3', 'n4']] } }]
";

const CHAIN: &str = "
protocol = 'chain'
nodes = 6
parameters = { servers = 3, spares = 1 }
clients = { count = 1, think = '50ms', timeout = '300ms', until = '2500ms', mix = { put = 1 } }
plan = [{ at = '1s', cut = { groups = [['n4'], ['n1', 'n2', 'n3', 'n5', 'n6']] } }]
";

const ABD: &str = "
protocol = 'abd'
nodes = 3
clients = { count = 2, think = '50ms', timeout = '10s', patience = '20s', mix = { put = 1, get = 1 } }
plan = [{ at = '1s', cut = { groups = [['n1'], ['n2'], ['n3']] } }]
";

const DYNAMO: &str = "
protocol = 'dynamo'
nodes = 5
parameters = { sloppy = true }
clients = { count = 3, think = '50ms', timeout = '300ms', keys = 2, mix = { put = 1, get = 1 } }
plan = [
  { name = 'cut', at = '1s', cut = { groups = [['n1', 'n4', 'n5'], ['n2', 'n3']] } },
  { at = '2s', heal = 'cut' },
]
";

const BULLY: &str = "
protocol = 'election'
nodes = 4
parameters = { algorithm = 'bully' }
";

const CHORD: &str = "
protocol = 'dht'
nodes = 8
parameters = { algorithm = 'chord', lookups = 200, span = '2s', joiners = 1 }
plan = [{ at = '1s', pause = 'n4' }]
";

/// A report in which nothing is wrapped, and the raw events of its run.
struct Told {
    story: Vec<String>,
    answers: Answers,
    /// The text of the answer to "Decided?", if there is one.
    decided: String,
    /// All notes, sent messages and appended records.
    facts: Vec<Value>,
}

impl Told {
    /// It also checks that a sweep gives the same answers.
    fn of(text: &str) -> Self {
        let case = case_of(&format!("{COMMON}{text}")).unwrap();
        let subject = registry().get(&case.protocol).unwrap().clone();
        let (report, properties, narrative) =
            subject.narrate(&case, &RunOptions::default(), false).unwrap();
        let page = narrative.page(&report, &properties, (10_000, 200));
        let on_progress = page.answers.iter().filter(|it| it.question != Question::Safe);
        let answers: Answers = on_progress.map(|it| (it.question, it.answer)).collect();
        let (_, progress) = super::report_and_progress(&subject, &case);
        assert_eq!(progress.map(|it| it.answers).unwrap_or_default(), answers);

        let definition = subject.definition();
        let mut runner = Runner::new(definition, &case, &RunOptions::default()).unwrap();
        runner.trace();
        let mut facts = vec![];
        while runner.step() {
            let step = runner.world().last();
            facts.extend(step.notes.iter().map(Value::of));
            facts.extend(step.outcomes.iter().filter_map(|outcome| match outcome {
                Outcome::Sent { payload, .. } => Some(Value::of(payload)),
                Outcome::Done(Effect::Write(Change::Append(record))) => Some(Value::of(record)),
                _ => None,
            }));
        }
        let decided = page.answers.iter().find(|it| it.question == Question::Decided);
        let decided = decided.map(|it| it.text.clone()).unwrap_or_default();
        let story = page.story.into_iter().map(|(_, row)| row).collect();
        Self { story, answers, decided, facts }
    }

    fn all(&self, kind: &'static str) -> impl Iterator<Item = &Value> {
        self.facts.iter().filter(move |fact| fact.kind() == Some(kind))
    }

    fn count(&self, kind: &'static str) -> usize {
        self.all(kind).count()
    }

    fn highest(&self, kind: &'static str, field: &str) -> usize {
        let numbers = self.all(kind).filter_map(|fact| fact.field(field)?.as_int());
        usize::try_from(numbers.max().unwrap()).unwrap()
    }

    fn has_line(&self, parts: &[&str]) -> bool {
        self.story.iter().any(|row| parts.iter().all(|part| row.contains(part)))
    }

    #[track_caller]
    fn assert_line(&self, parts: &[&str]) {
        assert!(self.has_line(parts), "no {parts:?} in {:#?}", self.story);
    }

    /// The lines with one of these forms of an outcome tell so many units, and at least one.
    #[track_caller]
    fn assert_units(&self, forms: &[&str], expected: usize) {
        let rows = self.story.iter().filter(|row| forms.iter().any(|form| row.contains(form)));
        // A line begins with its time, and then with a number or with the name of its only unit.
        let units =
            |row: &String| row.split_whitespace().nth(1).unwrap().parse().unwrap_or(1_usize);
        assert_eq!(rows.map(units).sum::<usize>(), expected, "{forms:?} in {:#?}", self.story);
        assert!(expected > 0, "{forms:?}");
    }
}

#[test]
fn vr_tells_its_view_change_and_the_entries_of_the_old_primary() {
    let mut told = Told::of(VR);
    told.assert_line(&["2 entries of n1 are committed after all, because n2 has proposed them"]);
    // The line about the entries of n2 counts these two.
    told.story.retain(|row| !row.contains("after all"));
    told.assert_line(&[
        "View 1 begins with n2 as its primary, after a timeout",
        "lost in the partition",
    ]);
    told.assert_line(&[
        "2 entries of n1 are not committed in their view",
        "1 of 3 acknowledgements",
    ]);
    told.assert_line(&["Two leaders: n1 still believes that it leads"]);
    let committed = told.highest("Committed", "op");
    told.assert_units(&["is committed", "are committed"], committed);
    let sentence = format!("{committed} entries are committed; n2 leads at the end");
    assert!(told.decided.starts_with(&sentence), "{}", told.decided);
    assert_eq!(told.answers[&Question::Decided], Answer::Yes);
}

#[test]
fn vr_without_a_quorum_completes_no_view_change() {
    let told = Told::of(&VR.replace(
        "cut = { groups = [['n1'], ['n2', 'n3']] }",
        "crash = 'n1' }, { at = '1s', crash = 'n2'",
    ));
    told.assert_line(&["view changes are begun by n3, and never completed: n1 and n2 were down"]);
    assert!(!told.has_line(&["begins with"]), "{:#?}", told.story);
    assert_eq!(told.answers[&Question::Decided], Answer::NotToTheEnd);
}

#[test]
fn pbft_changes_its_view_and_hotstuff_does_not_claim_to() {
    for (algorithm, has_view_change) in [("'pbft'", true), ("'hotstuff'", false)] {
        let told = Told::of(&PBFT.replace("'pbft'", algorithm));
        assert_eq!(told.has_line(&["View 1 begins with n2 as its primary"]), has_view_change);
        assert_eq!(told.has_line(&["primary"]), has_view_change, "{:#?}", told.story);
        let executed = told.highest("Executed", "sequence");
        // The steps of an entry that is told in full name its number.
        let in_full = (1..=executed).filter(|entry| {
            let ending = format!(" as entry {entry}");
            told.story.iter().any(|row| row.contains(" execute") && row.ends_with(&ending))
        });
        told.assert_units(&["is executed", "are executed"], executed - in_full.count());
        assert_eq!(told.decided, format!("{executed} entries are executed by a loyal replica."));
    }
}

#[test]
fn a_majority_is_no_quorum_of_pbft() {
    let sides = "['n1', 'n2', 'n3', 'n4'], ['n5', 'n6', 'n7']";
    let text = PBFT.replace("nodes = 4", "nodes = 7").replace("['n1'], ['n2', 'n3', 'n4']", sides);
    let told = Told::of(&text);
    told.assert_line(&["The change to view 1", "never completed", "lost in the partition"]);
    told.assert_line(&["proposed by n1, but executed by no loyal replica", "n5, n6 and n7"]);
    assert!(!told.has_line(&["majority"]) && !told.has_line(&[" of 7"]), "{:#?}", told.story);
    assert_eq!(told.answers[&Question::Decided], Answer::NotToTheEnd);
}

#[test]
fn a_chain_tells_its_reconfigurations_beside_the_requests() {
    for protocol in ["'chain'", "'craq'"] {
        let told = Told::of(&CHAIN.replace("'chain'", protocol));
        told.assert_line(&["n1 times out, and takes n4, the tail, out", "Alive from n4 was lost"]);
        told.assert_units(&["out of the chain"], told.count("Failed"));
        told.assert_units(&["n5 joins the chain as its tail"], 1);
        told.assert_units(&["is served", "are served"], told.count("Replied"));
    }
}

#[test]
fn abd_counts_the_phases_of_its_operations() {
    let told = Told::of(ABD);
    let [began, queried, propagated, completed] =
        ["Began", "Queried", "Propagated", "Completed"].map(|kind| told.count(kind));
    told.assert_units(&["are completed"], completed);
    told.assert_line(&[&format!(
        "({queried} queried a majority, {propagated} stored at a majority)"
    )]);
    told.assert_units(&["never completed: messages were lost in the partition"], began - completed);
}

#[test]
fn dynamo_counts_hints_handoffs_repairs_and_siblings() {
    let told = Told::of(DYNAMO);
    let versions = |fact: &Value| fact.field("siblings")?.field("versions")?.len();
    let hints = told.all("Hinted").filter(|fact| versions(fact) > Some(0));
    told.assert_units(&["stored at"], hints.count());
    told.assert_units(&["handoff"], told.count("HandoffReply"));
    told.assert_units(&["a repair to another owner"], told.count("Repair"));
    let found = told.all("Read").filter_map(|fact| fact.field("found")?.len());
    told.assert_units(&["siblings"], found.filter(|versions| *versions > 1).count());
}

#[test]
fn each_candidacy_is_won_or_given_up() {
    let bully = Told::of(&format!("{BULLY}plan = [{{ at = '1s', crash = 'n4' }}]"));
    bully.assert_line(&["n3 times out, and wins the election with id 3: n4 was down"]);
    let rings = ["chang-roberts", "hirschberg-sinclair"]
        .map(|name| Told::of(&BULLY.replace("bully", name)));
    for told in rings.iter().chain([&bully]) {
        told.assert_units(&["wins the election"], told.count("Elected"));
        told.assert_units(&["given up for another"], told.count("Started") - told.count("Elected"));
    }
}

#[test]
fn a_hash_table_counts_its_lookups_and_joins() {
    for (algorithm, is_followed) in [("chord", true), ("kademlia", false)] {
        let told = Told::of(&CHORD.replace("chord", algorithm));
        told.assert_units(&["gets a result", "get a result"], told.count("Found"));
        told.assert_units(&["completed by n8"], told.count("Joined"));
        assert_eq!(
            told.has_line(&["rerouted around a silent node"]),
            is_followed,
            "{:#?}",
            told.story
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_moment_comes() {
    for text in [VR, PBFT, CHAIN, ABD, DYNAMO, BULLY, CHORD] {
        let scenario = Scenario::from_text("x.toml", &format!("{COMMON}{text}")).unwrap();
        let case = |set: &[&str]| scenario.case(&registry(), None, &overrides(set), &[]).unwrap();
        let subject = registry().get(&case(&[]).protocol).unwrap().clone();
        let base = subject.definition().base().unwrap();
        assert!(base.moments().count() > 1, "{text}");
        for moment in base.moments() {
            let report = run(&case(&[&format!("faults.crash=n1@{}", moment.name)]));
            assert_eq!(report.ledger["crash"].applied, 1, "{} in {text}", moment.name);
        }
    }
}
