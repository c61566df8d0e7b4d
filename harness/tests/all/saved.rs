//! Failures stay tests: a saved one survives a change of the code, and a pinned seed a release.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::ops::ControlFlow;

use orrery_harness::property::prelude::*;
use orrery_harness::{Case, RunOptions};
use orrery_search::hunt::Search;
use orrery_search::saved::{Fit, SavedFailure};
use orrery_search::shrink::{Knowledge, ShrinkOptions, shrink};
use orrery_sim::plan::Trigger;
use orrery_sim::{
    Context, Digest, DurationRange, Law, Links, Node, NodeId, OperationId, Probability, Protocol,
    Start,
};
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Bug {
    CountsCopies,
    CountsOldVotes,
    ForgetsVote,
    NeverRetries,
}

/// A version of the code.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
struct Code {
    bug: Option<Bug>,
    /// Whether nodes have an unrelated message and timer.
    greets: bool,
    /// Whether that timer draws its time, which shifts the draws of the others.
    jitters: bool,
    /// Whether votes have another kind.
    is_renamed: bool,
    /// How much longer a candidate waits before it tries again, in milliseconds.
    patience: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Ask(u64),
    Vote(u64),
    Grant(u64),
    Hello,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Timer {
    Retry,
    Greet,
}

impl Protocol for Code {
    type Config = Self;
    type Message = Message;
    type Timer = Timer;
    type Record = u64;
    type Note = ();
    type Operation = ();
    type Output = ();
}

/// Starts an election at each request, and votes once in a term.
#[derive(Clone, Serialize)]
struct Voter {
    code: Code,
    term: u64,
    votes: Vec<NodeId>,
    won: BTreeSet<u64>,
}

impl Voter {
    fn enter(&mut self, term: u64, ctx: &mut Context<'_, Code>) {
        (self.term, self.votes) = (term, vec![]);
        if self.code.bug != Some(Bug::ForgetsVote) {
            ctx.append(term);
        }
        ctx.sync();
    }

    fn campaign(&mut self, ctx: &mut Context<'_, Code>) {
        self.enter(self.term + 1, ctx);
        self.votes.push(ctx.id());
        ctx.broadcast(&Message::Ask(self.term));
        if self.code.bug != Some(Bug::NeverRetries) {
            let least = 100 + self.code.patience;
            ctx.set_timer_between(Timer::Retry, DurationRange::new(ms(least), ms(2 * least)));
        }
    }
}

impl Node for Voter {
    type Protocol = Code;

    fn on_start(start: Start<'_, Code>, ctx: &mut Context<'_, Code>) -> Self {
        let term = start.journal.records().next_back().copied().unwrap_or(0);
        let mut voter = Self { code: *start.config, term, votes: vec![], won: BTreeSet::new() };
        if voter.code.greets {
            voter.on_timer(Timer::Greet, ctx);
        }
        voter
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Code>) {
        let Code { bug, is_renamed, .. } = self.code;
        match message {
            Message::Ask(term) if self.term < term => {
                self.enter(term, ctx);
                ctx.send(from, if is_renamed { Message::Grant(term) } else { Message::Vote(term) });
            }
            Message::Vote(term) | Message::Grant(term)
                if !self.votes.is_empty()
                    && (term == self.term || bug == Some(Bug::CountsOldVotes))
                    && (!self.votes.contains(&from) || bug == Some(Bug::CountsCopies)) =>
            {
                self.votes.push(from);
                if ctx.node_count() as usize / 2 < self.votes.len() {
                    self.won.insert(self.term);
                    self.votes.clear();
                }
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Code>) {
        if timer == Timer::Greet {
            ctx.broadcast(&Message::Hello);
            ctx.set_timer(Timer::Greet, ms(170));
            if self.code.jitters {
                ctx.set_timer_between(Timer::Greet, DurationRange::new(ms(90), ms(250)));
            }
        } else if !self.votes.is_empty() {
            self.campaign(ctx);
        }
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Code>) {
        if self.term < 8 {
            self.campaign(ctx);
        }
        ctx.complete(id, ());
    }
}

fn elections(code: Code) -> PropertyTest<Voter> {
    orrery_harness::sweep::<Voter>(code)
        .clients(2, Just(()))
        .faults_for(secs(1))
        .always("one winner", |w| {
            let mut terms = BTreeSet::new();
            w.up().flat_map(|voter| &voter.won).all(|term| terms.insert(term))
        })
        .after_heal("decided", secs(1), |w| w.up().all(|voter| voter.votes.is_empty()))
}

pub(crate) fn hunted<N: orrery_harness::Testable>(test: PropertyTest<N>) -> Case {
    let (subject, case) = test.built();
    let (definition, worlds) = (subject.definition(), |_| Ok(case.clone()));
    let search = Search::new(definition, &worlds).events(200_000).jobs(1);
    let (_, found) = search.run(&mut |_| ControlFlow::Continue(())).unwrap();
    let calls = Cell::new(0);
    let is_due = || 200 < calls.replace(calls.get() + 1);
    found
        .expect("the hunt finds the bug")
        .shrink(&subject, Knowledge::default(), &is_due)
        .unwrap()
        .case
}

fn survives(bug: Bug, world: fn(PropertyTest<Voter>) -> PropertyTest<Voter>) {
    let code = Code { bug: Some(bug), ..Code::default() };
    let swept = world(elections(code)).find(0..500).unwrap().expect("the sweep finds the bug");
    for case in [swept.case, hunted(world(elections(code)))] {
        let saved = SavedFailure::of(&elections(code).built().0, &case).unwrap().unwrap();
        let fit = |code| saved.replay(&elections(code).built().0, &case).unwrap().fit;
        assert_eq!(fit(code), Fit::Same);
        assert_eq!(fit(Code { greets: true, ..code }), Fit::Fails, "{saved:?}");
        for edited in [
            Code { greets: true, jitters: true, ..code },
            Code { greets: true, is_renamed: true, ..code },
            Code { patience: 60, ..code },
        ] {
            let fit = fit(edited);
            assert!(
                matches!(fit, Fit::Same | Fit::Fails | Fit::FailsNearby),
                "{edited:?}: {fit:?}"
            );
        }
        assert_eq!(fit(Code { greets: true, ..Code::default() }), Fit::Passes);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_duplicate_survives() {
    survives(Bug::CountsCopies, |test| {
        let mut links = Links::default();
        links.default.latency = Law::Exponential(ms(30));
        links.default.duplicate = Probability::ratio(50, 100);
        test.nodes(4).clients(4, Just(())).links(Just(links))
    });
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_late_message_survives() {
    survives(Bug::CountsOldVotes, |test| test);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_crash_survives_on_connections() {
    survives(Bug::ForgetsVote, |test| test.connections().faults(faults::none().and(Crash)));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_stall_survives() {
    survives(Bug::NeverRetries, |test| test);
}

#[test]
#[ignore = "needs an optimised build"]
fn an_explored_failure_gets_distinct_times_and_survives() {
    let code = Code { bug: Some(Bug::ForgetsVote), ..Code::default() };
    let bounds = Bounds::new().operations(2).timers(0).crashes(1);
    let found = elections(code).nodes(3).find_by_exploring(bounds).unwrap().unwrap();
    let (explored, _) = found.run.unwrap();
    let (subject, _) = elections(code).built();
    let cases = [0, 12, 150].map(|runs| {
        let options = ShrinkOptions { runs, ..ShrinkOptions::default() };
        shrink(&subject, &explored, &options).unwrap().case
    });
    for case in &cases {
        // The first item holds all messages.
        let times = case.plan.items[1..].iter().map(|item| match item.trigger {
            Trigger::At(time) => time,
            _ => panic!("{item:?}"),
        });
        assert!(times.is_sorted_by(|one, next| one < next), "{:#?}", case.plan);
        let saved = SavedFailure::of(&subject, case).unwrap().unwrap();
        let fit = |code| saved.replay(&elections(code).built().0, case).unwrap().fit;
        assert_eq!(fit(code), Fit::Same);
        assert_eq!(fit(Code { greets: true, jitters: true, ..code }), Fit::Fails);
    }
    let saved = SavedFailure::of(&subject, &cases[2]).unwrap().unwrap();
    let (fixed, _) = elections(Code::default()).built();
    assert_eq!(saved.replay(&fixed, &cases[2]).unwrap().fit, Fit::Passes);
}

/// Users pin seeds in their tests. Each line covers one way in which a property test draws its runs.
#[test]
fn property_tests_keep_their_golden_digests() {
    let test = || elections(Code { greets: true, ..Code::default() });
    let drawn = test()
        .links(strategies::links(strategies::topologies()))
        .disks(strategies::disks())
        .clocks(strategies::clocks(3, ppm(100)))
        .swarm(strategies::swarms())
        .plan(strategies::plans(3, secs(1), 4));
    let harsh = faults::all().and(Amnesia).and(Rot).and(Byzantine).drift(ppm(200));
    let tests = vec![
        ("defaults", orrery_harness::sweep(Code::default()).clients(2, Just(()))),
        ("no-faults", test().faults(faults::none())),
        ("harsh", test().nodes(5).faults(harsh.down_at_most(1))),
        ("connections", test().connections()),
        ("aimed", test().aimed(20)),
        ("core", test().heals_only_a_core().outages(ms(100)..ms(400))),
        ("strategies", drawn),
    ];
    let mut lines = String::new();
    for (name, test) in tests {
        let (subject, case) = test.built();
        let run = |seed| subject.run(&Case { seed, ..case.clone() }, &RunOptions::default());
        let digests: Vec<String> = (0..20).map(|seed| run(seed).unwrap().digest).collect();
        writeln!(lines, "{name} {}", Digest::of(&digests).unwrap()).unwrap();
    }
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/golden-digests.txt");
    let text = std::fs::read_to_string(path).unwrap();
    let (header, mut committed): (String, String) =
        text.split_inclusive('\n').partition(|line| line.starts_with('#'));
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, format!("{header}{lines}")).unwrap();
        committed.clone_from(&lines);
    }
    let how =
        "only a corrected result may change them: UPDATE_GOLDEN=1 cargo test --workspace golden";
    assert_eq!(lines, committed, "pinned seeds have other runs; {how}");
    let entry = format!("# Last change `{:.8}`: ", Digest::of(&lines).unwrap().to_string());
    assert!(header.starts_with(&entry), "begin {path} with \"{entry}\" and the reason");
}
