//! Participants learn the outcome within the bound: without faults, after repairs, and in non-blocking protocols also
//! if only some nodes are left. Each promise is also violated once, to show that the test can detect it.

use orrery_protocols::commit::bugs::T19;
use orrery_protocols::commit::invariants::{Promise, decision_bound};
use orrery_protocols::commit::{Commit, Form, Parameters};
use orrery_sim::plan::Action;
use orrery_sim::testing::at;
use orrery_sim::{Bug, Law, Link, Setup};

use super::support::{
    ALL, Run, ask, chaos, crash, crash_inside, hurried, item, ms, quiet, restart, transfer,
};

/// How many participants are in doubt.
fn in_doubt(run: &Run) -> usize {
    let participants = run.world.up().filter_map(|(_, site)| site.participant.as_ref());
    participants.filter(|participant| !participant.in_doubt().is_empty()).count()
}

/// All faults end at 2 200 ms, and clients continue.
#[test]
fn after_repair_everybody_decides_in_time() {
    for form in ALL {
        let mut waited = 0;
        for seed in 200..250 {
            let mut setup = chaos(seed, &hurried(form), &[]);
            setup.plan.items.push(item(2_200, Action::Calm));
            let bound = decision_bound(&setup.configs[0]);
            let mut run = Run::new(setup);
            run.until(2_200);
            waited += in_doubt(&run);
            let end = at(2_300).saturating_add(bound).as_nanos() / 1_000_000;
            run.safely_until(end);
        }
        assert!(5 < waited, "{form:?}: only {waited} were in doubt: too few to prove anything");
    }
}

/// A bank that has voted yes crashes. So does the coordinator, before it decides. No node will tell the bank the
/// outcome unasked.
fn both_crash(form: Form, bugs: &[Bug]) -> Run {
    let parameters = Parameters { variant: form, read_only: false, ..Parameters::default() };
    let mut setup = quiet(1, 3, &parameters, bugs);
    setup.plan.items = vec![
        item(100, ask(1, transfer(30))),
        item(135, crash(1)),
        item(135, crash(3)),
        item(500, restart(1)),
        item(500, restart(3)),
    ];
    Run::new(setup)
}

#[test]
fn t19_who_comes_back_in_doubt_and_does_not_ask_waits_for_ever() {
    for form in [Form::TwoPhase, Form::PresumedAbort] {
        let mut run = both_crash(form, &[]);
        run.safely_until(4_000);
        assert_eq!(run.stuck(3), (0, 0), "{form:?}");
        let mut run = both_crash(form, &[T19]);
        assert_eq!(run.finish(4_000).broken(), Some("Decided after Repair"), "{form:?}");
    }
}

/// The coordinator receives the last vote and crashes permanently.
fn without_coordinator(form: Form) -> Setup<Commit> {
    let parameters = Parameters { variant: form, read_only: false, ..Parameters::default() };
    let mut setup = quiet(1, 3, &parameters, &[]);
    let last = if form.is_paxos() { "deliver Phase2a to n1 #3" } else { "deliver Vote to n1 #3" };
    setup.plan.items = vec![item(100, ask(1, transfer(30))), crash_inside(last, 0)];
    setup
}

#[test]
fn who_does_not_block_decides_without_the_coordinator() {
    for form in [Form::ThreePhase, Form::PaxosCommit, Form::FasterPaxosCommit] {
        let mut run = Run::new(without_coordinator(form));
        run.safely_until(200);
        assert_eq!(in_doubt(&run), 3, "{form:?}");
        run.safely_until(12_000);
        assert_eq!(in_doubt(&run), 0, "{form:?}");
    }
}

#[test]
fn two_phase_commit_cannot_promise_that() {
    let blocking =
        [Form::TwoPhase, Form::PresumedAbort, Form::PresumedCommit, Form::InitiatedTwoPhase];
    for form in blocking {
        // The protocol's own promises are kept, because the coordinator does not return.
        Run::new(without_coordinator(form)).safely_until(12_000);
        let mut run = Run::promised(without_coordinator(form), Promise::NonBlocking);
        assert_eq!(run.finish(12_000).broken(), Some("Non-Blocking"), "{form:?}");
    }
}

/// Without faults, only links that are slower than the timeouts can exceed the bound.
#[test]
fn without_faults_everybody_decides_in_time() {
    for (latency, broken) in [(ms(10), None), (ms(2_000), Some("Decided without Faults"))] {
        let patient =
            Parameters { work_timeout: ms(90_000), idle: ms(90_000), ..Parameters::default() };
        let mut setup = quiet(1, 3, &Parameters { variant: Form::Linear, ..patient }, &[]);
        setup.links.default = Link { latency: Law::Constant(latency), ..Link::default() };
        setup.plan.items = vec![item(100, ask(1, transfer(30)))];
        let mut run = Run::new(setup);
        assert_eq!(run.finish(60_000).broken(), broken, "{latency}");
    }
}
