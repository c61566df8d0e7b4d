//! Echo, ids, availability, sets, counters and `lin-kv`.

use orrery_maelstrom::{Extent, Json, Outcome, Workload};
use serde_json::json;

use crate::script::{SECOND, Script, WHOLE};

fn broadcast(message: i64) -> Json {
    json!({"type": "broadcast", "message": message})
}

fn add(delta: i64) -> Json {
    json!({"type": "add", "delta": delta})
}

impl Script {
    fn has(self, client: u32, messages: &[i64]) -> Self {
        self.ok(client, json!({"type": "read"}), json!({"messages": messages}))
    }

    fn counts(self, client: u32, value: i64) -> Self {
        self.ok(client, json!({"type": "read"}), json!({"value": value}))
    }

    fn id(self, client: u32, id: &Json) -> Self {
        self.ok(client, json!({"type": "generate"}), json!({"id": id}))
    }
}

fn sent() -> Script {
    Script::new(Workload::Broadcast).done(1, broadcast(7))
}

#[test]
fn an_echo_is_exact() {
    let echo = |reply| {
        Script::new(Workload::Echo).ok(1, json!({"type": "echo", "echo": 1}), reply).verdict(WHOLE)
    };
    assert_eq!(echo(json!({"echo": 1})), "holds");
    assert_eq!(echo(json!({"echo": "1"})), "exact echoes");
    assert_eq!(echo(json!({})), "well-formed replies");
}

#[test]
fn every_echo_returns() {
    let request = || json!({"type": "echo", "echo": 1});
    let echoed = |script: Script| script.ok(1, request(), json!({"echo": 1}));
    let after = |outcome| echoed(Script::new(Workload::Echo)).push(1, request(), outcome);
    assert_eq!(after(Outcome::Fail).verdict(WHOLE), "every echo returns");
    assert_eq!(after(Outcome::Unknown).verdict(WHOLE), "every echo returns");
    let during_a_fault = Extent::Whole { healed_at: None };
    assert_eq!(after(Outcome::Fail).verdict(during_a_fault), "holds");
}

#[test]
fn numbers_keep_their_value() {
    use orrery_maelstrom::numbers::{parse, write};

    let text = r#"[1208925819614629174706177,-9223372036854775809,{"a\"1.5":1798000000.5714285},1e400,"1e3",7]"#;
    assert_eq!(write(parse(text).unwrap().to_string()), text);
    for step in 1..2_000_u64 {
        let double = f64::from_bits(step.wrapping_mul(0x9e37_79b9_7f4a_7c15) & !(1 << 62));
        let parsed = parse(&format!("{double:e}")).unwrap();
        assert_eq!(parsed.as_f64().map(f64::to_bits), Some(double.to_bits()));
    }
    let [first, second] =
        ["1798000000000000000001", "1798000000000000000002"].map(|id| parse(id).unwrap());
    let ids = || Script::new(Workload::UniqueIds).id(1, &first);
    assert_eq!(ids().id(2, &second).verdict(WHOLE), "holds");
    assert_eq!(
        ids().id(2, &first).explanation()[0],
        "the id 1798000000000000000001 was returned twice"
    );
}

#[test]
fn ids_differ_in_more_than_the_order_of_keys() {
    let first = || Script::new(Workload::UniqueIds).id(1, &json!({"a": 1, "b": 2}));
    assert_eq!(first().id(2, &json!({"b": 1, "a": 2})).whole(), ["holds"; 2]);
    assert_eq!(first().id(2, &json!({"b": 2, "a": 1})).whole(), ["unique ids"; 2]);
}

#[test]
fn availability_counts_ended_operations() {
    let first = Script::new(Workload::UniqueIds).id(1, &json!(1));
    let silent = first.clone().push(2, json!({"type": "generate"}), Outcome::Unknown);
    assert_eq!(silent.whole(), ["unknown", "holds"]);
    let mut half = first.push(1, json!({"type": "generate"}), Outcome::Unknown);
    half.test.availability_ppb = Some(500_000_000);
    assert_eq!(half.verdict(WHOLE), "holds");
    half.test.availability_ppb = Some(500_000_001);
    assert_eq!(half.verdict(WHOLE), "availability");
    half.history[1].ended = None;
    assert_eq!(half.verdict(WHOLE), "holds");
}

#[test]
fn only_a_final_read_can_lose_a_message() {
    assert_eq!(sent().has(2, &[]).wait(10).has(1, &[7]).has(2, &[7]).whole(), ["holds"; 2]);
    assert_eq!(sent().wait(10).has(1, &[7]).whole(), ["unknown", "holds"]);
    assert_eq!(sent().wait(9).has(2, &[]).whole(), ["unknown"; 2]);
    let lost = sent().wait(10).has(2, &[]);
    assert_eq!(
        lost.explanation(),
        [
            "the final read of n2 lacks 7",
            "n2 answered c2's read with messages=[] at 10.000000s (#3)",
            "n1 acknowledged c1's broadcast message=7 at 0.000000s (#1)",
        ]
    );
    assert_eq!(lost.verdict(Extent::Prefix), "holds");
    assert_eq!(lost.verdict(Extent::Whole { healed_at: Some(1) }), "unknown");
    assert_eq!(lost.verdict(Extent::Whole { healed_at: None }), "unknown");
    assert_eq!(lost.clone().done(1, broadcast(8)).verdict(WHOLE), "unknown");
    assert_eq!(lost.has(1, &[7]).whole(), ["no lost messages", "holds"]);
}

#[test]
fn a_message_needs_a_sender() {
    let after = |outcome| sent().push(1, broadcast(-8), outcome);
    assert_eq!(after(Outcome::Unknown).has(2, &[-8]).prefix(), ["holds"; 2]);
    assert_eq!(
        after(Outcome::Fail).has(2, &[-8]).prefix(),
        ["failed writes stay invisible", "holds"]
    );
    assert_eq!(after(Outcome::Fail).done(1, broadcast(-8)).has(2, &[-8]).prefix(), ["holds"; 2]);
    assert_eq!(sent().has(2, &[8]).prefix(), ["no invented values", "holds"]);
    let early = sent().has(2, &[8]).done(1, broadcast(8));
    assert_eq!(early.verdict(Extent::Prefix), "no invented values");
    assert_eq!(early.overlap().prefix(), ["holds"; 2]);
}

#[test]
fn an_unacknowledged_message_must_spread_once_it_is_read() {
    let unsure = || sent().push(1, broadcast(8), Outcome::Unknown);
    assert_eq!(
        unsure().wait(10).has(1, &[7, 8]).has(2, &[7]).whole(),
        ["holds", "no lost messages"]
    );
    assert_eq!(unsure().has(1, &[7, 8]).wait(10).has(2, &[7]).whole(), ["no lost messages"; 2]);
}

#[test]
fn a_latency_ends_at_the_last_read_without_the_message() {
    let script = sent().done(1, broadcast(8)).done(1, broadcast(9));
    let script = script.wait(1).has(1, &[7, 8, 9]).wait(1).has(2, &[8]).wait(5).has(2, &[7, 8]);
    assert_eq!(script.test.stable_latencies(&script.history), [0, 2 * SECOND]);
}

#[test]
fn a_counter_reads_a_sum_of_adds() {
    let added = Script::new(Workload::PnCounter).done(1, add(4)).done(2, add(-1));
    let added = added.push(1, add(10), Outcome::Unknown).push(1, add(100), Outcome::Fail);
    for value in [-1, 0, 3, 4, 9, 10, 13, 14] {
        assert_eq!(added.clone().counts(1, value).prefix(), ["holds"; 2]);
    }
    for value in [-2, 1, 8, 15, 100] {
        assert_eq!(added.clone().counts(1, value).prefix(), ["reads are sums of adds", "holds"]);
    }
    let ends = |value| added.clone().wait(10).counts(1, 3).counts(2, value).whole();
    assert_eq!(ends(13), ["holds"; 2]);
    assert_eq!(ends(4), ["final reads count every add"; 2]);
    assert_eq!(ends(103), ["reads are sums of adds", "holds"]);
}

#[test]
fn too_many_sums_are_unknown() {
    let mut script = Script::new(Workload::GCounter).done(1, add(0));
    for power in 1..63 {
        script = script.push(1, add(1 << power), Outcome::Unknown);
    }
    assert_eq!(script.wait(10).counts(1, 1).counts(2, 1).whole(), ["unknown"; 2]);
}

fn write(value: i64) -> Json {
    json!({"type": "write", "key": 0, "value": value})
}

#[test]
fn positions_order_operations_of_one_instant() {
    let first = Script::new(Workload::LinKv).done(1, write(1));
    let read =
        |script: Script| script.ok(2, json!({"type": "read", "key": 0}), json!({"value": 1}));
    assert_eq!(read(first.clone().push(2, write(2), Outcome::Unknown)).whole(), ["holds"; 2]);
    let stale = read(first.done(1, write(2)));
    assert_eq!(
        stale.explanation()[..5],
        [
            "no order of the operations on key 0 explains the reply to o2",
            "c1 wrote key 0 = 2 (#3).",
            "Later, c2 read key 0 = 1 (#5). Expected: 2.",
            "c1  [1========]         [2========]",
            "c2                                          [3!=======]",
        ]
    );
    assert_eq!(stale.overlap().whole(), ["holds"; 2]);
}

#[test]
fn errors_of_a_cas_are_results() {
    for (key, from, code, verdict) in [
        (0, 2, 22, "holds"),
        (0, 1, 22, "linearizability"),
        (0, 2, 20, "linearizability"),
        (1, 2, 20, "holds"),
        (1, 2, 22, "linearizability"),
    ] {
        let cas = json!({"type": "cas", "key": key, "from": from, "to": 3});
        let script =
            Script::new(Workload::LinKv).done(1, write(1)).ok(2, cas, json!({"code": code}));
        assert_eq!(script.clone().prefix(), [verdict, "holds"]);
        assert_eq!(script.whole(), [verdict, "each type succeeds"]);
    }
}

#[test]
fn maelstrom_carries_on_after_a_malformed_reply() {
    // Go leaves out an empty list that is marked `omitempty`.
    let omitted = || sent().done(2, json!({"type": "read"})).wait(10);
    assert_eq!(omitted().has(1, &[7]).whole(), ["well-formed replies", "holds"]);
    assert_eq!(omitted().whole(), ["well-formed replies"; 2]);
    let mut total = omitted().has(1, &[7]);
    total.test.availability_ppb = Some(SECOND);
    assert_eq!(total.whole()[1], "availability");
}

#[test]
fn maelstrom_judges_without_an_answer_to_a_final_read() {
    let silent =
        |script: Script| script.wait(10).push(1, json!({"type": "read"}), Outcome::Unknown).whole();
    assert_eq!(silent(sent().has(2, &[7])), ["unknown", "holds"]);
    assert_eq!(silent(sent().has(2, &[])), ["unknown", "no lost messages"]);
    assert_eq!(
        silent(Script::new(Workload::GCounter).done(1, add(1)).counts(2, 0)),
        ["unknown", "holds"]
    );
    assert_eq!(
        Script::new(Workload::Broadcast).wait(10).has(1, &[]).has(2, &[]).whole(),
        ["holds", "unknown"]
    );
}
