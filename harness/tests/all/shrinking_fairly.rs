//! Without a control run, a failure shrinks to a run that the correct version passes.

use orrery_harness::hunt::{Method, ShrunkFailure};
use orrery_harness::property::Failing;
use orrery_harness::{Case, RunOptions, Verdict};
use orrery_search::hunt::Search;
use orrery_search::shrink::Witness;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_sim::plan::{Action, Trigger};

// The prelude has a fault of this name.
use Message::{Beat, Store, Stored};

const PRIMARY: NodeId = NodeId(1);
/// A backup suspects the primary after so many ticks without a beat.
const PATIENCE: u64 = 15;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Mistake {
    None,
    NeverResends,
    /// A backup that restarts with data answers no more.
    StaysRecovering,
    /// The primary serves only three operations.
    LeaksSlots,
    /// A beat takes back only one tick of silence.
    AddsUpSilence,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Store(OperationId),
    Stored(OperationId),
    Beat,
}

/// The primary completes one operation at a time, when `n2` has stored it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Server {
    mistake: Mistake,
    is_primary: bool,
    is_recovering: bool,
    open: Option<OperationId>,
    served: u64,
    silence: u64,
}

impl Protocol for Server {
    type Config = Mistake;
    type Message = Message;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = u32;
    type Output = ();
}

impl Node for Server {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(50));
        let mistake = *start.config;
        let is_recovering =
            mistake == Mistake::StaysRecovering && start.journal.records().next().is_some();
        Self {
            mistake,
            is_primary: start.id == PRIMARY,
            is_recovering,
            open: None,
            served: 0,
            silence: 0,
        }
    }

    fn on_operation(&mut self, id: OperationId, _: u32, ctx: &mut Context<'_, Self>) {
        let is_full = self.mistake == Mistake::LeaksSlots && self.served == 3;
        if !self.is_primary {
            ctx.redirect(id, Some(PRIMARY));
        } else if self.open.is_none() && !is_full {
            self.open = Some(id);
            ctx.send(NodeId(2), Store(id));
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Self>) {
        match message {
            Store(id) if !self.is_recovering => {
                ctx.append(());
                ctx.sync();
                ctx.send(from, Stored(id));
            }
            Stored(id) if self.open == Some(id) => {
                self.open = None;
                self.served += 1;
                ctx.complete(id, ());
            }
            Beat if self.mistake == Mistake::AddsUpSilence => {
                self.silence = self.silence.saturating_sub(1);
            }
            Beat => self.silence = 0,
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        ctx.set_timer((), ms(50));
        if !self.is_primary {
            self.silence += 1;
            return;
        }
        ctx.broadcast(&Beat);
        if let Some(id) = self.open
            && self.mistake != Mistake::NeverResends
        {
            ctx.send(NodeId(2), Store(id));
        }
    }
}

fn serving(mistake: Mistake) -> PropertyTest<Server> {
    let test = orrery_harness::sweep::<Server>(mistake).nodes(2).clients(1, any::<u32>());
    test.faults(faults::none().and(Crash)).faults_for(secs(1))
}

fn serves_again(mistake: Mistake) -> PropertyTest<Server> {
    serving(mistake).after_heal_with_reason("serves", secs(2), |w| {
        match w.history().answered_since_heal().count() {
            0 => Err(String::from("no new operation has its response")),
            _ => Ok(()),
        }
    })
}

/// The smallest failure of `mistake`. The correct version must pass its run.
fn shrunk(test: impl Fn(Mistake) -> PropertyTest<Server>, mistake: Mistake) -> Failing {
    let verdict = |mistake, seed| {
        let (subject, case) = test(mistake).built();
        subject.run(&Case { seed, ..case }, &RunOptions::default()).unwrap().verdict
    };
    let tells_apart = |seed: &u64| {
        verdict(mistake, *seed) == Verdict::Fail && verdict(Mistake::None, *seed) == Verdict::Pass
    };
    let seed = (0..200).find(tells_apart).unwrap();
    let failing = test(mistake).find(seed..seed + 1).unwrap().unwrap();
    let (correct, _) = test(Mistake::None).built();
    let report = correct.run(&failing.case, &RunOptions::default()).unwrap();
    assert_eq!(report.verdict, Verdict::Pass, "{:?}\n{failing}", report.violation);
    failing
}

#[test]
#[ignore = "needs an optimised build"]
fn a_stall_keeps_only_the_operations_that_cause_it() {
    for (mistake, operations) in
        [(Mistake::NeverResends, 1), (Mistake::StaysRecovering, 1), (Mistake::LeaksSlots, 3)]
    {
        let failing = shrunk(serves_again, mistake);
        let items = &failing.case.plan.items;
        let requests = items.iter().filter(|item| matches!(item.action, Action::Request { .. }));
        assert_eq!(requests.count(), operations, "{failing}");
        assert!(failing.case.stop_at.as_nanos() < ms(2_500).as_nanos(), "{failing}");

        // The workload begins with the heal, and repeats no requested value.
        let quiet = items.iter().find(|item| item.name.as_deref() == Some("quiet")).unwrap();
        let Trigger::At(heal) = quiet.trigger else { panic!("{quiet:?}") };
        let asked = Witness::of(serves_again(Mistake::None).built().0.definition(), &failing.case)
            .unwrap()
            .asked;
        assert!(asked[0].time >= heal);
        let drawn: BTreeSet<_> = asked.iter().map(|it| it.operation.as_u64()).collect();
        for item in items {
            if let Action::Request { operation, .. } = &item.action {
                assert!(!drawn.contains(&operation.as_u64()));
            }
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_goal_keeps_the_earlier_operations_and_the_time_that_it_needs() {
    let counts_all = |mistake| {
        serving(mistake).after_heal("many", ms(50), |w| w.history().answered().count() >= 12)
    };
    shrunk(counts_all, Mistake::LeaksSlots);
    let is_late = |mistake| {
        serving(mistake).after_heal("late", secs(2), |w| {
            w.world().now().as_nanos() > secs(3).as_nanos()
                && w.history().answered_since_heal().count() > 0
        })
    };
    shrunk(is_late, Mistake::LeaksSlots);
}

#[test]
fn a_missed_goal_gives_its_reason() {
    let (subject, case) = serves_again(Mistake::LeaksSlots).faults(faults::none()).built();
    let facts = subject.run(&case, &RunOptions::default()).unwrap().violation.unwrap().facts;
    assert_eq!(facts[1], "no new operation has its response");
    assert!(facts[2].ends_with(": all nodes are up"), "{facts:?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_says_why_its_goal_has_more_time() {
    let test = serves_again(Mistake::NeverResends).faults(faults::none().and(Message));
    let (subject, case) = test.built();
    let definition = subject.definition();
    let worlds = |_| Ok(case.clone());
    // Not every campaign has goals.
    let found = (2..10).find_map(|seed| {
        let search = Search::new(&*definition, &worlds).methods(&[Method::Episodes]);
        search.seed(seed).events(3_000).run(&mut |_| ControlFlow::Continue(())).unwrap().1
    });
    let text = ShrunkFailure::of(&subject, found.unwrap(), &|| false).unwrap().to_string();
    assert!(text.contains("within 2.6s of") && text.contains("adds 600ms to the stated"), "{text}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_failure_detector_gets_no_longer_silence_than_its_test_has() {
    for faults in [faults::none().and(Crash), faults::none().and(Partition).and(Message)] {
        let accurate = |mistake| {
            let test = orrery_harness::sweep::<Server>(mistake).nodes(2).faults(faults.clone());
            test.always("no suspicion", |w| w.up().all(|server| server.silence < PATIENCE))
        };
        shrunk(accurate, Mistake::AddsUpSilence);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_smaller_cluster_has_no_more_crashes_than_it_tolerates() {
    let test = orrery_harness::sweep::<Server>(Mistake::None)
        .nodes(5)
        .faults(faults::all().except(Message).except(Disk));
    let is_down = |w: &Seen<'_, Server>, id| {
        w.node(id).is_none() && w.world().last_crash(NodeId(id)).is_some()
    };
    let test = test.always("n1 or n2 is up", move |w| !is_down(w, 1) || !is_down(w, 2));
    assert_eq!(test.find(0..200).unwrap().unwrap().case.nodes, 5);
}

#[test]
fn a_goal_that_must_stay_or_recur_gives_its_reason() {
    let test = || serving(Mistake::LeaksSlots).faults(faults::none());
    let stays = test().stays_after_heal_with_reason("led", ms(100), |_| Err("no leader".into()));
    let recurs = test().recurs_after_heal_with_reason("led", ms(100), |_| Err("no leader".into()));
    for test in [stays, recurs] {
        let (subject, case) = test.built();
        let facts = subject.run(&case, &RunOptions::default()).unwrap().violation.unwrap().facts;
        assert!(facts.contains(&String::from("no leader")), "{facts:?}");
    }
}
