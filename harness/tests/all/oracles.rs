//! Each oracle notices its mistake and spares the correct twin, and the adversary's faults repeat from a plan.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use orrery_harness::hunt::{Coverage, Method, ShrunkFailure};
use orrery_harness::prelude::*;
use orrery_harness::{RunOptions, Verdict};
use orrery_search::hunt::Search;
use orrery_sim::plan::Action;
use orrery_sim::{ClientId, Context, Duration, Node, NodeId, OperationId, Protocol, Start};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Flaw {
    None,
    CheckpointOmitsVote,
    SavesOnlyOwnVote,
    AdoptsAnyTerm,
    CountsOldVotes,
    CountsRequests,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Ask(u64),
    Vote(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Stand,
    Look,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Election;

impl Protocol for Election {
    type Config = Flaw;
    type Message = Message;
    type Timer = ();
    type Record = (u64, Option<NodeId>);
    type Note = ();
    type Operation = Operation;
    type Output = ();
}

#[derive(Clone, Serialize)]
struct Server {
    flaw: Flaw,
    term: u64,
    vote: Option<NodeId>,
    voters: BTreeSet<NodeId>,
    requests: u64,
    /// The length of the journal at the start, less its checkpoint. The next checkpoint resets it, and loses nothing.
    replayed: usize,
    latest: BTreeMap<ClientId, u64>,
    has_late_request: bool,
}

impl Server {
    fn vote(&mut self, term: u64, candidate: NodeId, ctx: &mut Context<'_, Election>) {
        (self.term, self.vote, self.voters) = (term, Some(candidate), BTreeSet::new());
        let is_saved = self.flaw != Flaw::SavesOnlyOwnVote || candidate == ctx.id();
        ctx.append((term, self.vote.filter(|_| is_saved)));
        ctx.sync();
        ctx.set_timer((), Duration::from_millis(20));
    }
}

impl Node for Server {
    type Protocol = Election;

    fn on_start(start: Start<'_, Election>, ctx: &mut Context<'_, Election>) -> Self {
        let (term, vote) = start.journal.records().next_back().copied().unwrap_or_default();
        let records = start.journal.records().count();
        ctx.set_timer((), Duration::from_millis(20));
        Self {
            flaw: *start.config,
            term,
            vote,
            voters: BTreeSet::new(),
            requests: 0,
            replayed: records.saturating_sub(1),
            latest: BTreeMap::new(),
            has_late_request: false,
        }
    }

    fn on_operation(&mut self, id: OperationId, what: Operation, ctx: &mut Context<'_, Election>) {
        self.has_late_request |= self.latest.insert(id.client, id.number) > Some(id.number);
        if what == Operation::Stand {
            let me = ctx.id();
            self.vote(self.term + 1, me, ctx);
            for peer in NodeId::all(ctx.node_count()).filter(|peer| *peer != me) {
                ctx.send(peer, Message::Ask(self.term));
            }
        }
        ctx.complete(id, ());
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Election>) {
        match message {
            Message::Ask(term) => {
                self.requests += u64::from(self.flaw == Flaw::CountsRequests);
                let is_free = self.term == term && self.vote.is_none();
                if self.term < term || is_free || self.flaw == Flaw::AdoptsAnyTerm {
                    self.vote(term, from, ctx);
                    ctx.send(from, Message::Vote(term));
                }
            }
            Message::Vote(term) if term == self.term || self.flaw == Flaw::CountsOldVotes => {
                self.voters.insert(from);
            }
            Message::Vote(_) => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Election>) {
        let vote = self.vote.filter(|_| self.flaw != Flaw::CheckpointOmitsVote);
        ctx.checkpoint(vec![(self.term, vote)]);
        ctx.sync();
    }

    fn epoch(&self) -> u64 {
        self.term
    }
}

/// A test without a claim that a flaw could break.
fn election(flaw: Flaw) -> PropertyTest<Server> {
    let operations = prop_oneof![Just(Operation::Stand), Just(Operation::Look)];
    let test = orrery_harness::sweep(flaw).nodes(3).clients(5, operations);
    test.faults(faults::all()).always("nothing", |_| true)
}

fn one_leader(flaw: Flaw) -> PropertyTest<Server> {
    election(flaw).always("one leader", |world| {
        let mut terms = BTreeSet::new();
        world.up().filter(|it| !it.voters.is_empty()).all(|it| terms.insert(it.term))
    })
}

/// The coverage, the story of each kind of suspect, and the failure.
fn hunt(test: PropertyTest<Server>) -> (Coverage, BTreeMap<String, String>, Option<ShrunkFailure>) {
    let (subject, case) = test.built();
    let (definition, worlds) = (subject.definition(), |_| Ok(case.clone()));
    let search = Search::new(definition, &worlds).methods(&[Method::Episodes]).events(40_000);
    let (coverage, found) = search.run(&mut |_| ControlFlow::Continue(())).unwrap();
    let stories = coverage.suspects().filter(|_| found.is_none()).map(|suspect| {
        let example = ShrunkFailure::of_suspect(&subject, suspect, &worlds)
            .unwrap()
            .expect("the step repeats");
        assert!(example.story.len() <= 30, "{:#?}", example.story);
        assert_ne!(example.report.verdict, Verdict::Fail);
        (suspect.kind().into(), example.story.join("\n"))
    });
    let stories = stories.collect();
    let finding = found
        .map(|found| ShrunkFailure::of(&subject, found, &|| false).unwrap())
        .inspect(|finding| {
            let again = subject.run(&finding.case, &RunOptions::default()).unwrap();
            assert_eq!((again.verdict, &again.digest), (Verdict::Fail, &finding.report.digest));
        });
    (coverage, stories, finding)
}

#[test]
#[ignore = "needs an optimised build"]
fn a_correct_node_does_not_fail() {
    let (coverage, suspects, finding) = hunt(one_leader(Flaw::None));
    assert!(finding.is_none(), "{finding:#?}");
    // A vote for a candidate is still valid after its restart.
    let intended = ["checkpoint/replayed", "restart/replayed", "stale-reply/Vote"];
    assert!(suspects.keys().all(|kind| intended.contains(&&**kind)), "{suspects:#?}");
    let stored = serde_json::to_string(&coverage).unwrap();
    assert_eq!(serde_json::from_str::<Coverage>(&stored).unwrap(), coverage);
}

#[test]
#[ignore = "needs an optimised build"]
fn an_oracle_gives_a_verdict_only_on_request() {
    for (flaw, rule, kind) in [
        (Flaw::CheckpointOmitsVote, "Checkpoint Keeps State", "checkpoint/vote"),
        (Flaw::AdoptsAnyTerm, "Epoch Never Falls", "epoch"),
    ] {
        let (_, suspects, finding) = hunt(election(flaw));
        assert!(finding.is_none() && suspects.contains_key(kind), "{suspects:#?}");
        let failure = hunt(election(flaw).oracles()).2.expect(rule).report.violation.unwrap();
        assert_eq!(failure.rule, rule);
        assert!(failure.facts[1].contains(kind), "{failure:?}");
        let (_, suspects, finding) = hunt(election(flaw).oracles().harmless(kind));
        assert!(finding.is_none() && !suspects.contains_key(kind), "{suspects:#?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_suspect_without_harm_is_listed_with_a_short_run() {
    let without_crashes = || faults::all().except(Crash);
    for (flaw, faults, kind, fact) in [
        (Flaw::SavesOnlyOwnVote, faults::all(), "restart/vote", "loses `vote` = n"),
        (Flaw::CountsOldVotes, without_crashes(), "stale-reply/Vote", "changes `voters`"),
        (Flaw::CountsRequests, without_crashes(), "late-duplicate/Ask", "changes `requests`"),
    ] {
        let (_, suspects, finding) = hunt(election(flaw).faults(faults));
        assert!(finding.is_none());
        assert!(suspects.get(kind).is_some_and(|story| story.contains(fact)), "{suspects:#?}");
    }
    assert_eq!(hunt(election(Flaw::None).faults(without_crashes())).1, BTreeMap::new());
}

#[test]
fn a_story_marks_the_suspect_step_and_a_declaration_hides_no_harm() {
    let story = hunt(one_leader(Flaw::CountsOldVotes)).2.unwrap().story.join("\n");
    assert!(story.contains("^ suspect step") && story.contains("`voters`"), "{story}");
    let finding = hunt(one_leader(Flaw::CountsOldVotes).harmless("stale-reply")).2.unwrap();
    assert_eq!(finding.report.violation.unwrap().rule, "one leader");
}

#[test]
#[should_panic(expected = "begin it with one of checkpoint, restart")]
fn an_unknown_kind_of_suspect_is_refused() {
    drop(election(Flaw::None).harmless("stale"));
}

/// Whether the test fails in an episode whose plan has such an action.
fn fails_by(test: PropertyTest<Server>, is_it: fn(&Action<serde_json::Value>) -> bool) -> bool {
    let episode = hunt(test).2.filter(|finding| finding.is_episode);
    episode.is_some_and(|found| found.case.plan.items.iter().any(|item| is_it(&item.action)))
}

#[test]
#[ignore = "needs an optimised build"]
fn the_adversary_delays_requests_only_where_nodes_pause() {
    let test =
        || election(Flaw::None).always("in order", |w| w.up().all(|it| !it.has_late_request));
    assert!(fails_by(test(), |it| matches!(it, Action::Hold(filter) if filter.selects_requests())));
    assert!(hunt(test().faults(faults::all().except(Pause))).2.is_none());
}

#[test]
fn the_adversary_wipes_a_disk() {
    let test = election(Flaw::None).faults(faults::all().and(Amnesia)).always("votes stay", |w| {
        let voters = w.up().map(|it| it.voters.len()).max();
        voters < Some(2) || w.up().all(|it| it.vote.is_some())
    });
    assert!(fails_by(test, |it| matches!(it, Action::Wipe(_))));
}

/// No node goes down while it handles an event in a later term.
#[derive(Clone, Serialize)]
struct Uninterrupted;

impl orrery_sim::Monitor<Server> for Uninterrupted {
    fn name(&self) -> &'static str {
        "uninterrupted"
    }

    fn after(
        &mut self,
        step: &orrery_sim::Step<Election>,
        world: orrery_sim::WorldRef<'_, Server>,
    ) -> Result<(), orrery_sim::Violation> {
        let is_later = world.up().all(|(_, server)| 2 < server.term);
        // A monitor sees the last state of such a node. Only then does a node wait for a disk that has no sync to make.
        let has_crashed = |id: NodeId| world.waits_for_disk(id) && !world.is_syncing(id);
        let down = step.handled_by.filter(|id| is_later && has_crashed(*id));
        let (rule, source) = (self.name(), "this test");
        down.map_or(Ok(()), |id| {
            Err(orrery_sim::Violation { rule, source, facts: vec![], nodes: vec![id] })
        })
    }
}

#[test]
fn the_adversary_crashes_a_node_inside_an_event() {
    let test = election(Flaw::None).monitor(Uninterrupted);
    assert!(fails_by(test, |it| matches!(it, Action::Crash { after_effects: Some(_), .. })));
}
