//! A user may crash any node of any built-in scenario. The run then ends soon, and its narration stays true.
//!
//! The tests try a sample. With `ORRERY_ALL=1` they try every scenario with every node, or in a large one with nodes of each role.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use orrery_explain::events::{Mark, MarkKind};
use orrery_harness::Case;
use orrery_harness::session::{Row, RowKind};
use orrery_scenarios::{Catalogue, Golden, registry};
use orrery_sim::plan::{Action, Item, Target, Trigger};
use orrery_sim::{Duration, NodeId};

use crate::tests_all;

/// The most nodes of a scenario that are all tried.
const FEW_NODES: u32 = 12;
/// The most events of a scenario in the sample, and of one whose end is far away.
const SHORT_RUN: u64 = 1_000;
const OPEN_RUN: u64 = 10_000;

fn case(name: &str, setting: Option<&str>) -> Case {
    let set: Vec<_> = setting.iter().map(|text| text.parse().unwrap()).collect();
    Catalogue::builtin().load(name).unwrap().case(&registry(), None, &set, &[]).unwrap()
}

fn with_crash(case: &Case, node: NodeId, event: u64) -> Case {
    let action = Action::Crash { node: Target::Node(node), after_effects: None };
    let crash = Item { name: None, trigger: Trigger::Behind(event), within: None, action };
    Case { interventions: vec![crash], ..case.clone() }
}

/// The number of events of a run, and its wanted rows.
fn run(case: &Case, is_wanted: fn(&Mark) -> bool) -> (u64, Vec<Row>) {
    let (events, mut rows) = (Cell::new(0), Vec::new());
    let wants = |event, mark: &Mark| {
        events.set(event);
        is_wanted(mark)
    };
    let registry = registry();
    let subject = registry.get(&case.protocol).unwrap();
    subject.tell(case, &wants, &mut |row| rows.push(row)).unwrap();
    (events.get(), rows)
}

fn story(case: &Case) -> String {
    let (_, rows) = run(case, Mark::is_narrated);
    rows.into_iter().flat_map(|row| row.narration).collect::<Vec<_>>().join("\n")
}

/// All nodes, or the first and the last of each role.
fn victims(case: &Case) -> Vec<NodeId> {
    let start = Case { event_budget: 4 * u64::from(case.nodes), ..case.clone() };
    let mut roles = BTreeMap::<_, BTreeSet<NodeId>>::new();
    for row in run(&start, |mark| mark.kind == MarkKind::Start).1 {
        roles.entry(row.new_role).or_default().extend(row.node);
    }
    for nodes in roles.values_mut().filter(|_| FEW_NODES < case.nodes) {
        *nodes = nodes.first().into_iter().chain(nodes.last()).copied().collect();
    }
    roles.into_values().flatten().collect()
}

fn nodes_in(text: &str) -> impl Iterator<Item = NodeId> {
    let words = text.split(|letter: char| !letter.is_alphanumeric());
    words.filter_map(|word| word.strip_prefix('n')?.parse().ok().map(NodeId))
}

fn is_narrated_or_fault(mark: &Mark) -> bool {
    mark.is_narrated() || matches!(mark.kind, MarkKind::Fault(_))
}

/// The nodes of its event. The sentence on a cut describes the whole network, so the nodes of earlier cuts and clogs count too.
fn involved(row: &Row, rows: &[Row]) -> BTreeSet<NodeId> {
    let event = format!("{:?}", Row { narration: vec![], ..row.clone() }).replace("NodeId(", "n");
    let mut nodes: BTreeSet<NodeId> = nodes_in(&event).collect();
    if matches!(row.kind, RowKind::Fault { word: "cut", .. }) {
        for earlier in rows.iter().take_while(|other| other.number < row.number) {
            if let RowKind::Fault { word: "cut" | "clog", pairs } = &earlier.kind {
                nodes.extend(pairs.iter().flat_map(<[NodeId; 2]>::from));
            }
        }
    }
    nodes
}

/// The sentences that say more than their event shows: they name another node, another fault, or a missing field.
fn unfounded<'a>(row: &'a Row, rows: &[Row]) -> impl Iterator<Item = &'a String> {
    let involved = involved(row, rows);
    row.narration.iter().filter(move |sentence| {
        // Bridges, and the links that are still cut, come from the state of the network.
        let of_event = match sentence.split_once(", with ") {
            _ if sentence.starts_with("Some links are repaired.") => "",
            Some((sides, _)) if sentence.ends_with("as a bridge") => sides,
            _ => sentence,
        };
        nodes_in(of_event).any(|named| !involved.contains(&named))
            || (sentence.contains(" crashes") && !row.title.starts_with("crash"))
            || sentence.starts_with('{')
    })
}

#[test]
#[ignore = "needs an optimised build"]
fn no_crash_causes_a_runaway_or_an_unfounded_sentence() {
    let mut faults = Vec::new();
    for (place, golden) in Golden::all().enumerate() {
        let part = golden.part().map(|part| part.to_string());
        let mut case = case(golden.scenario(), part.as_deref());
        let usual: u64 = golden.result.split(' ').nth(2).unwrap().parse().unwrap();
        let is_open_ended = Duration::from_secs(3_600).as_nanos() <= case.stop_at.as_nanos();
        let most = if is_open_ended { OPEN_RUN } else { SHORT_RUN };
        if most < usual && !tests_all() {
            continue;
        }
        case.event_budget = 30_000 + 10 * usual;
        let mut nodes = victims(&case);
        if !(tests_all() || (is_open_ended && usual <= SHORT_RUN)) {
            nodes = vec![nodes[place % nodes.len()]];
        }
        let moments = [Some(usual / 3), tests_all().then_some(case.nodes.into())];
        for event in moments.into_iter().flatten() {
            for node in &nodes {
                let (events, rows) = run(&with_crash(&case, *node, event), is_narrated_or_fault);
                let crash = format!("{}, {node} crashes behind event {event}", golden.name);
                if case.event_budget <= events {
                    faults.push(format!("{crash}: a run of {usual} events has {events} or more"));
                }
                let later = rows.iter().filter(|row| event < row.number);
                let sentences = later.flat_map(|row| unfounded(row, &rows));
                faults.extend(sentences.map(|sentence| format!("{crash}: {sentence}")));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn only_the_sentence_on_a_later_cut_may_name_the_nodes_of_a_cut() {
    let (_, rows) = run(&case("replication/read-inversion", None), is_narrated_or_fault);
    let may_name = |row: &Row, node: &str| {
        let row = Row { narration: vec![format!("{node} is cut off")], ..row.clone() };
        unfounded(&row, &rows).count() == 0
    };
    // The first cut is between n3 and n5, and the second between n1 and n6.
    let cuts: Vec<&Row> = rows.iter().filter(|row| row.title.starts_with("cut")).collect();
    assert!(may_name(cuts[1], "n5"));
    assert!(!may_name(cuts[1], "n2"));
    assert!(!may_name(cuts[0], "n6"));
    assert!(!may_name(rows.last().unwrap(), "n5"));
}

/// Users also add crashes to the plan itself.
#[test]
#[ignore = "needs an optimised build"]
fn a_note_on_any_crash_or_restart_takes_its_node_from_the_event() {
    for golden in Golden::all() {
        for note in case(golden.scenario(), None).narration {
            let is_of_any = ["crash", "restart"].contains(&note.when.text());
            assert!(!is_of_any || note.say.starts_with("{node} "), "{}: {}", golden.name, note.say);
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_crash_silences_the_notes_that_it_makes_false() {
    for (name, node, event, claim) in [
        ("store/ring", 1, 50, "The other owners of its keys go on"),
        ("paxos/two-reports", 3, 3, "n1 and n3 are a majority"),
        ("raft/stale-read", 1, 40, "still acts as the leader"),
        ("gossip/residue", 1, 30, "Nobody tells the rumor any more"),
        ("service/autoscale", 1, 50, "The load rises"),
    ] {
        let case = case(name, None);
        assert!(story(&case).contains(claim), "{name}");
        assert!(!story(&with_crash(&case, NodeId(node), event)).contains(claim), "{name}");
    }
}

#[test]
fn the_base_or_else_the_general_notes_go_on_after_a_crash() {
    for (name, sentence) in
        [("raft/election", "wins a majority"), ("replication/view-change", "asks for view")]
    {
        let story = story(&with_crash(&case(name, None), NodeId(1), 5));
        assert!(story.contains(sentence), "{story}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_choke_frees_a_slot_only_if_there_are_slots() {
    let frees = |setting| story(&case("peers/swarm", Some(setting))).contains("frees a slot");
    assert_eq!(["choking=true", "choking=false"].map(frees), [true, false]);
}
