//! A row of a story is a round, a short run is whole, and a long one says what it leaves out.

use std::collections::{BTreeMap, BTreeSet};

use orrery_explain::trace::Ink;
use orrery_harness::RunOptions;
use orrery_harness::case::Clients;
use orrery_harness::counterexample::{Counterexample, Style};
use orrery_harness::prelude::*;
use orrery_sim::plan::{Action, Item, Target, Trigger};
use orrery_sim::{ClientId, Context, Node, NodeId, OperationId, Protocol, SimTime, Start};
use serde::Serialize;
use serde_json::Value as Json;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Copies;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Parcel {
    weight: u32,
    length: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Wire {
    Store { key: u32, parcel: Parcel },
    Stored { key: u32 },
}

impl Protocol for Copies {
    type Config = usize;
    type Message = Wire;
    type Timer = u32;
    type Record = ();
    type Note = ();
    type Operation = u32;
    type Output = u32;
}

/// `n1` stores a parcel at the others, and repeats that until a quorum has replied. Each keeps only its last parcel.
#[derive(Clone, Default, Serialize)]
struct Depot {
    quorum: usize,
    parcels: BTreeMap<u32, Parcel>,
    replies: BTreeSet<NodeId>,
    waiting: Option<OperationId>,
    done: u32,
}

impl Node for Depot {
    type Protocol = Copies;

    fn on_start(start: Start<'_, Copies>, _: &mut Context<'_, Copies>) -> Self {
        Self { quorum: *start.config, ..Self::default() }
    }

    fn on_operation(&mut self, id: OperationId, key: u32, ctx: &mut Context<'_, Copies>) {
        self.waiting = Some(id);
        self.on_timer(key, ctx);
    }

    fn on_timer(&mut self, key: u32, ctx: &mut Context<'_, Copies>) {
        for to in [NodeId(2), NodeId(3)] {
            ctx.send(to, Wire::Store { key, parcel: Parcel { weight: 70, length: 90 } });
        }
        ctx.set_timer(key, ms(200));
    }

    fn on_message(&mut self, from: NodeId, message: Wire, ctx: &mut Context<'_, Copies>) {
        match message {
            Wire::Store { key, parcel } => {
                self.parcels = BTreeMap::from([(key, parcel)]);
                ctx.send(from, Wire::Stored { key });
            }
            Wire::Stored { key } => {
                self.replies.insert(from);
                if self.replies.len() == self.quorum {
                    self.replies.clear();
                    self.done += 1;
                    ctx.cancel_timer(key);
                    ctx.complete(self.waiting.take().unwrap(), key);
                }
            }
        }
    }
}

fn depots(quorum: usize) -> PropertyTest<Depot> {
    orrery_harness::sweep::<Depot>(quorum).faults(faults::none())
}

/// The failure of a run with so many requests.
fn found(test: PropertyTest<Depot>, requests: u64) -> Counterexample {
    let (subject, mut case) = test.built();
    case.clients = Clients { count: 1, ..Clients::default() };
    if case.checks.goals.is_empty() {
        case.swarm = None;
    }
    for key in 1..=requests {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(100 * key)));
        let to = Some(Target::Node(NodeId(1)));
        let action = Action::Request { client: ClientId(1), to, operation: Json::from(key) };
        case.plan.items.push(Item { name: None, trigger, within: None, action });
    }
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    assert!(report.violation.is_some());
    Counterexample::of(&subject, &case, &report).unwrap()
}

fn fails_at_request(last: u32) -> Counterexample {
    let test = depots(2).faults_for(secs(5));
    found(test.always("few", move |w| w.up().all(|node| node.done < last)), last.into())
}

fn in_one_line(found: &Counterexample) -> String {
    found.to_string().split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_round_has_one_row_without_what_it_undoes_or_has_shown() {
    let page = fails_at_request(3).page(Style::screen(240, 99).ascii()).to_string();
    let text = page.split_whitespace().collect::<Vec<_>>().join(" ");
    let round = "n1 -> n2 n3 Store key=2 parcel=(weight=70 length=90): Stored parcels[2] = input.parcel, \
        parcels[1] removed (was input.parcel); n1 done 1 -> 2, waiting c1.2 -> None";
    assert!(text.contains(round), "{text}");
    assert!(!text.contains("replies +=") && !text.contains("quorum"), "{text}");
}

#[test]
fn a_run_of_several_screens_can_be_whole_and_a_longer_one_says_what_it_leaves_out() {
    let page = fails_at_request(14).unabridged().page(Style::screen(80, 24)).to_string();
    for key in 1..=14 {
        assert!(page.contains(&format!("Store key={key} ")), "{key}\n{page}");
    }
    assert!(!page.contains("Left out"), "{page}");
    let text = in_one_line(&fails_at_request(40));
    assert!(text.contains("Left out: ") && text.contains("done 39 -> 40"), "{text}");
}

#[test]
fn changes_start_in_one_column_and_colours_move_nothing() {
    let found = fails_at_request(3);
    for columns in [60, 80, 100, 160] {
        let style = Style::screen(columns, 0);
        let plain = found.page(style).story;
        let painted = found.painted_page(style, &|ink, text| match ink {
            Ink::Input if !text.is_empty() => format!("«{text}»"),
            _ => text.into(),
        });
        let column = plain[1].find("what changed").unwrap();
        for (row, plain) in painted.story.iter().zip(&plain).skip(2) {
            assert_eq!(row.replace(['«', '»'], ""), *plain);
            let change = row.rsplit(['»', '│']).next().unwrap().trim();
            let start = plain.chars().count() - change.chars().count();
            // The rest of a long change is indented.
            assert!(change.is_empty() || [column, column + 2].contains(&start), "{painted}");
        }
    }
}

#[test]
fn a_stall_is_the_way_into_it_and_one_round() {
    let test = depots(3).faults_for(ms(50));
    let test = test.after_heal("stored", secs(5), |w| w.up().any(|node| node.done > 0));
    let text = in_one_line(&found(test, 1));
    let (way, round) = text.split_once("Then only events like these").expect(&text);
    assert!(way.contains("replies += [n2 n3]"), "{text}");
    assert_eq!(round.matches("n1 -> n2 n3 Store key=1").count(), 1, "{text}");
}
