//! Whether enough nodes are up depends on the recorded members, and not on those that a node believes in.

use orrery_explain::report::{Obstacle, Stall};
use orrery_scenarios::registry;

use crate::support::case_of;

/// Whether a run with these `settings` and this `plan` ends without a core, if the nodes in `down` crash late.
fn lacks_core(settings: &str, plan: &str, down: &[&str]) -> bool {
    let crash = |node| format!("{{ at = '999ms', crash = '{node}' }}");
    let crashes = down.iter().map(crash).collect::<Vec<_>>().join(", ");
    let text = format!(
        "format = 1\ntitle = 'Members'\nstop_at = '1s'\nlink.latency = '2ms'\nclients.count = 1\n{settings}
         plan = [{plan}, {crashes}]
         check = {{ always = [], goals = [{{ name = 'never', when = 'complete Get' }}] }}"
    );
    let case = case_of(&text).unwrap();
    let session = registry().get(&case.protocol).unwrap().begin(&case).unwrap();
    Stall::of_run(&*session).unwrap().obstacles.contains(&Obstacle::TooFew(None))
}

#[test]
fn a_raft_server_that_forgets_a_change_excuses_nothing() {
    let plan = "{ at = '10ms', fire = { node = 'n1', timer = 'Election' } },
        { at = '50ms', request = { client = 'c1', operation.RemoveServer.server = 'n2', to = 'n1' } }";
    for bugs in ["[]", "['R31']"] {
        let settings = format!(
            "protocol = 'raft'\nnodes = 2\nparameters = {{ snapshot_after = 2, pre_vote = true }}\nbugs = {bugs}"
        );
        assert!(!lacks_core(&settings, plan, &["n2"]), "{bugs}");
        assert!(lacks_core(&settings, plan, &["n1"]), "{bugs}");
    }
}

#[test]
fn multi_paxos_needs_its_new_acceptors() {
    let settings = "protocol = 'multi-paxos'\nnodes = 3";
    let plan =
        "{ at = '400ms', request = { client = 'c1', operation.Reconfigure.members = ['n1'] } }";
    assert!(!lacks_core(settings, plan, &["n2", "n3"]));
    assert!(lacks_core(settings, plan, &["n1"]));
}

#[test]
fn a_removed_server_is_no_chain() {
    let settings = "protocol = 'chain'\nnodes = 4\nparameters.servers = 2";
    let removal = "{ at = '10ms', crash = 'n2' }, { at = '999ms', restart = 'n2' }";
    let restart = "{ at = '800ms', crash = 'n1' }, { at = '810ms', restart = 'n1' }";
    for plan in [removal.into(), format!("{removal}, {restart}")] {
        assert!(!lacks_core(settings, &plan, &["n2"]));
        assert!(lacks_core(settings, &plan, &["n3"]));
    }
}
