//! `docs/reference/debugger.md`

fn from_rust() -> Result<(), Box<dyn std::error::Error>> {
    use orrery_harness::Session;
    use orrery_scenarios::{Catalogue, registry};
    use orrery_sim::plan::{Action, Target};
    use orrery_sim::NodeId;

    let registry = registry();
    let case = Catalogue::builtin().load("raft/leader-crash")?.case(&registry, Some(7), &[], &[])?;
    let raft = registry.get("raft").unwrap();

    let mut run = raft.open(&case)?;           // complete; `begin` computes nothing yet
    run.seek(700)?;                            // run.view() is the state after event 700
    let mut other = run.fork(&Action::Crash { node: Target::Node(NodeId(1)), after_effects: None })?;
    other.complete();                          // or in parts: other.advance(10_000)
    println!("{}", other.report().verdict);

    let again = raft.run(other.case().unwrap(), &Default::default())?;
    assert_eq!(again.digest, other.report().digest);
    Ok(())
}
