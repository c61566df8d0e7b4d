//! The papers' invariants in one line: each notices its mistakes and passes the correct node, in each of the three searches.

use orrery_harness::node::*;
use orrery_harness::prelude::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Mistake {
    LosesEntry,
    ChangesEntry,
    ForgetsSum,
    CountsDown,
    ForgetsLast,
    /// Changes an early element of a state that has become large.
    CorruptsLargeState,
}

use Mistake::{ChangesEntry, CorruptsLargeState, CountsDown, ForgetsLast, ForgetsSum, LosesEntry};

/// A cluster of one. A restart begins a new epoch if the log has grown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Solo {
    mistake: Option<Mistake>,
    term: u64,
    log: Vec<u64>,
    commit: usize,
    sum: u64,
    /// A restart resets these.
    requests: i64,
    last: Option<(u64, usize)>,
    phase: Phase,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Phase {
    Even,
    Odd { since: usize },
}

/// The second node can be of a kind without these fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
enum Member {
    Solo(Solo),
    Other { is_idle: bool },
}

impl Protocol for Member {
    /// The mistake, and whether the second node is of the other kind.
    type Config = (Option<Mistake>, bool);
    type Message = ();
    type Timer = ();
    type Record = u64;
    type Note = ();
    type Operation = u64;
    type Output = ();
}

impl Node for Member {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        let (mistake, is_mixed) = *start.config;
        if is_mixed && ctx.id() == NodeId(2) {
            return Self::Other { is_idle: true };
        }
        let mut log: Vec<u64> = start.journal.records().copied().collect();
        let term = log.len() as u64 + 1;
        let mut sum = log.iter().sum();
        match mistake {
            Some(LosesEntry) => log.clear(),
            Some(ChangesEntry) => log.fill(0),
            Some(ForgetsSum) => sum = 0,
            _ => {}
        }
        let commit = log.len();
        Self::Solo(Solo {
            mistake,
            term,
            log,
            commit,
            sum,
            requests: 0,
            last: None,
            phase: Phase::Even,
        })
    }

    fn on_operation(&mut self, id: OperationId, amount: u64, ctx: &mut Context<'_, Self>) {
        let Self::Solo(node) = self else { return ctx.complete(id, ()) };
        node.log.push(amount);
        node.commit += 1;
        node.sum += amount;
        node.requests += if node.mistake == Some(CountsDown) { -1 } else { 1 };
        node.last = Some((node.term, node.commit));
        node.phase =
            if node.commit % 2 == 1 { Phase::Odd { since: node.commit } } else { Phase::Even };
        match node.mistake {
            Some(ForgetsLast) if node.requests == 2 => node.last = None,
            Some(CorruptsLargeState) if node.commit == 150 && ctx.id() == NodeId(2) => {
                node.log[3] = 0;
            }
            _ => {}
        }
        ctx.append(amount);
        ctx.sync();
        ctx.complete(id, ());
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Self>) {}

    fn role(&self) -> &'static str {
        if matches!(self, Self::Solo(node) if node.term > 1 || node.requests > 0) {
            "leader"
        } else {
            ""
        }
    }

    fn epoch(&self) -> u64 {
        if let Self::Solo(node) = self { node.term } else { 0 }
    }
}

type Test = PropertyTest<Member>;

fn test(mistake: Option<Mistake>, is_mixed: bool) -> Test {
    orrery_harness::sweep::<Member>((mistake, is_mixed))
        .nodes(2)
        .clients(2, Just(1))
        .faults(faults::none().and(Message).and(Crash))
        .faults_for(ms(500))
}

/// The failure of a sweep. A hunt and an exploration must agree on whether there is one.
fn failure(test: impl Fn() -> Test) -> Option<String> {
    let swept = test().find(0..10).unwrap().map(|it| it.to_string());
    assert_eq!(test().find_by_hunting(1_000).unwrap().is_some(), swept.is_some());
    let explored = test().find_by_exploring(Bounds::new().operations(2).crashes(1));
    assert_eq!(explored.unwrap().is_some(), swept.is_some());
    swept
}

fn assert_notices(check: fn(Test) -> Test, mistakes: &[(Mistake, &str)]) {
    assert_eq!(failure(|| check(test(None, true))), None);
    for (mistake, fact) in mistakes {
        let text = failure(|| check(test(Some(*mistake), true))).unwrap();
        assert!(text.contains(fact), "{text}");
    }
}

#[test]
fn two_leaders_may_not_share_an_epoch() {
    assert_notices(|test| test.one_per_epoch("leader"), &[]);
    let text = failure(|| test(None, false).one_per_epoch("leader")).unwrap();
    assert!(text.contains("was leader in epoch 1"), "{text}");
}

#[test]
fn a_leader_has_what_was_committed() {
    assert_notices(
        |test| test.leader_has_committed(LogFields::new("log", "commit")),
        &[(LosesEntry, "with nothing at position 1"), (ChangesEntry, "with 0 at position 1")],
    );
}

#[test]
fn equal_positions_have_equal_states() {
    assert_notices(
        |test| test.agrees_on_state("sum", "commit"),
        &[(ForgetsSum, "n1 has `sum` = 0 with `commit` =")],
    );
}

#[test]
fn a_field_may_fall_only_at_a_restart_or_with_its_variant() {
    assert_notices(
        |test| test.never_decreases(["requests", "last", "phase.Odd.since"]),
        &[(CountsDown, "lowered `requests` to -1"), (ForgetsLast, "lowered `last` to nothing")],
    );
}

#[test]
fn a_large_state_fails_at_its_first_wrong_position() {
    let violation = |mistake| {
        let test =
            test(mistake, false).clients(8, Just(1)).faults(faults::none()).faults_for(secs(10));
        let (subject, case) = test.agrees_on_state("log", "commit").built();
        subject.run(&case, &orrery_harness::RunOptions::default()).unwrap().violation
    };
    assert_eq!(violation(None), None);
    let facts = violation(Some(CorruptsLargeState)).unwrap().facts.concat();
    assert!(facts.contains("`log[3]` = 0 with `commit` = 150"), "{facts}");
}

#[test]
fn a_check_that_judges_nothing_is_no_pass() {
    let test = || test(None, true).faults(faults::none());
    let tests = vec![
        (test().one_per_epoch("primary"), "was ever `primary`"),
        (test().leader_has_committed(LogFields::new("log", "commit")), "earlier `epoch`"),
        (test().leader_has_committed(LogFields::new("logs", "commit")), "did you mean `log`?"),
        (test().agrees_on_state("sum", "commit"), "no two nodes"),
        (test().agrees_on_state("sum", "log"), "`log` must be a number"),
        (test().never_decreases(["term"]), "no running node changed"),
        (test().never_decreases(["log"]), "`log` must be a number"),
    ];
    for (test, reason) in tests {
        let error = test.find(0..1).unwrap_err();
        assert!(error.0.contains(reason), "{error}");
    }
}
