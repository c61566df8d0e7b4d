//! `process/maelstrom/README.md`

fn judges() {
    use orrery_maelstrom::{Extent, Finding, Moment, Operation, Outcome, Test, Workload};
    use serde_json::json;

    // Two nodes return the same id.
    let test = Test::new(Workload::UniqueIds, 2);
    let at = |position| Moment { time: 0, event: 0, position };
    let history = [(1, 0), (2, 2)].map(|(client, position)| Operation {
        client,
        node: Some(client),
        request: test.generate("generate", client, 1, &mut |_| 0).into(),
        invoked: at(position),
        ended: Some(at(position + 1)),
        outcome: Outcome::Ok(json!({"type": "generate_ok", "id": 1}).into()),
    });
    let Finding::Violated(violation) = test.judge(&history, Extent::Prefix) else { panic!() };
    assert_eq!(violation.facts[0], "the id 1 was returned twice");
}
