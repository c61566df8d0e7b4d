//! Exploration of all states of small nodes.

use std::sync::atomic::{AtomicU32, Ordering};

use orrery_explore::{Finding, Order, ReportOf, Verdict};
use orrery_harness::explore::{Event, ExploreError, Faults, Nodes, NotAlike, View, Wire};
use orrery_sim::context::Ending;
use orrery_sim::{
    Context, Duration, DurationRange, LocalTime, Monitor, Monitors, Node, NodeId, OperationId,
    Protocol, Setup, SimTime, Start, Step, Violation, World, WorldRef,
};
use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Small;

/// The behaviour of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Kind {
    /// Sends these numbers to n1 at its start, in order.
    Sender(&'static [u8]),
    /// Answers every message with the same number.
    Echo,
    /// Sends 1 to n1, and again whenever its timer fires before an answer.
    Stubborn,
    /// Stores what clients write, and answers once it is durable.
    Store,
    /// The same, but answers immediately.
    HastyStore,
    /// Draws a random number at its start.
    Gambler,
    /// Reads its clock when a message arrives.
    Watcher,
    /// Sends to all others at its start, and accepts messages only from nodes with lower ids.
    Proud,
}

impl Protocol for Small {
    type Config = Kind;
    type Message = u8;
    type Timer = ();
    type Record = u8;
    type Note = ();
    type Operation = u8;
    type Output = u8;
}

#[derive(Clone, Debug, Serialize)]
struct Part {
    kind: Kind,
    /// The received numbers, in order.
    got: Vec<u8>,
    kept: Vec<u8>,
}

impl Node for Part {
    type Protocol = Small;

    fn on_start(start: Start<'_, Small>, ctx: &mut Context<'_, Small>) -> Self {
        let mut part = Self {
            kind: *start.config,
            got: Vec::new(),
            kept: start.journal.records().copied().collect(),
        };
        match part.kind {
            Kind::Sender(messages) => {
                for message in messages {
                    ctx.send(NodeId(1), *message);
                }
            }
            Kind::Stubborn => Self::ask(ctx),
            Kind::Proud => ctx.broadcast(&1),
            Kind::Gambler => part.got = vec![ctx.below(3) as u8, ctx.below(2) as u8],
            Kind::Echo | Kind::Store | Kind::HastyStore | Kind::Watcher => {}
        }
        part
    }

    fn on_message(&mut self, from: NodeId, message: u8, ctx: &mut Context<'_, Small>) {
        match self.kind {
            Kind::Echo => ctx.send(from, message),
            Kind::Watcher => self.got.push(u8::from(ctx.now() == LocalTime::default())),
            Kind::Sender(_) | Kind::Store | Kind::HastyStore | Kind::Gambler => {
                self.got.push(message);
            }
            Kind::Stubborn => {
                self.got = vec![message];
                ctx.cancel_timer(());
            }
            Kind::Proud if from < ctx.id() => self.got = vec![message],
            Kind::Proud => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Small>) {
        Self::ask(ctx);
    }

    fn on_operation(&mut self, id: OperationId, value: u8, ctx: &mut Context<'_, Small>) {
        self.kept.push(value);
        ctx.append(value);
        if self.kind == Kind::HastyStore {
            ctx.complete(id, value);
        }
        ctx.sync();
        if self.kind == Kind::Store {
            ctx.complete(id, value);
        }
    }
}

impl Part {
    fn ask(ctx: &mut Context<'_, Small>) {
        ctx.send(NodeId(1), 1);
        let second = Duration::from_secs(1);
        ctx.set_timer_between((), DurationRange::new(second, second));
    }
}

fn all(nodes: &Nodes<Part>) -> ReportOf<Nodes<Part>> {
    nodes.explore(|explorer| explorer.thorough(true)).unwrap_or_else(|error| panic!("{error}"))
}

const CRASH: Faults = Faults { drops: 0, duplicates: 0, crashes: 1 };
const DROP: Faults = Faults { drops: 1, duplicates: 0, crashes: 0 };
const DUPLICATE: Faults = Faults { drops: 0, duplicates: 1, crashes: 0 };

#[test]
fn each_echo_is_on_its_way_there_or_back_or_home() {
    for count in 1..=5 {
        let mut kinds = vec![Kind::Echo];
        kinds.extend(vec![Kind::Sender(&[7]); count]);
        let nodes = Nodes::<Part>::new(kinds);
        let report = all(&nodes);
        assert_eq!((report.states, report.terminal), (3_u64.pow(count as u32), 1));
        let depth_first = nodes.explore(|explorer| explorer.order(Order::Depth));
        let depth_first = depth_first.unwrap();
        assert_eq!((depth_first.states, depth_first.terminal), (report.states, 1));
        assert_eq!(depth_first.transitions, report.transitions);
    }
}

/// Acknowledged values must be present whenever the store is up.
fn store(kind: Kind, faults: Faults) -> Nodes<Part> {
    Nodes::new(vec![kind]).operation(NodeId(1), 5).faults(faults).always(
        "durable",
        |view: &View<'_, Part>| {
            view.answer(0) != Some(&Ending::Ok(5))
                || view.up().all(|(_, part)| part.kept.contains(&5))
        },
    )
}

#[test]
fn what_is_answered_before_it_is_durable_is_lost_by_some_crash() {
    let nodes = store(Kind::HastyStore, CRASH);
    let report = all(&nodes);
    let path = report.finding("durable").and_then(Finding::path).unwrap();
    let events: Vec<_> = path.actions().map(|action| action.event.clone()).collect();
    assert_eq!(events, [Event::Ask(0), Event::Crash, Event::Start { survivors: 0 }]);
    let told: Vec<_> = path.actions().map(|action| format!("{action:?}")).collect();
    assert_eq!(told, ["n1 is asked operation 0", "n1 crashes", "n1 restarts, 0 unsynced survive"]);
}

#[test]
fn what_is_answered_when_it_is_durable_survives_every_crash() {
    assert_eq!(all(&store(Kind::Store, CRASH)).verdict(), Verdict::Holds);
    assert_eq!(all(&store(Kind::HastyStore, Faults::default())).verdict(), Verdict::Holds);
}

#[test]
fn a_crash_leaves_every_prefix_of_what_was_not_synced() {
    let kept = |wanted: &'static [u8]| {
        move |view: &View<'_, Part>| {
            view.node(NodeId(1)).is_some_and(|part| part.kept == wanted) && view.answer(0).is_none()
        }
    };
    let nodes = Nodes::new(vec![Kind::Store])
        .operation(NodeId(1), 5)
        .faults(CRASH)
        .sometimes("restarts with it", move |view: &View<'_, Part>| {
            kept(&[5])(view) && view.journal(NodeId(1)).unsynced().len() == 0
        })
        .sometimes("restarts without it", kept(&[]));
    assert_eq!(all(&nodes).verdict(), Verdict::Holds);
}

#[test]
fn answers_wait_for_the_disk() {
    let nodes = Nodes::new(vec![Kind::Store]).operation(NodeId(1), 5);
    let nodes = nodes.sometimes("answered", |view: &View<'_, Part>| view.answer(0).is_some());
    let report = all(&nodes);
    let path = report.finding("answered").and_then(Finding::path).unwrap();
    let events: Vec<_> = path.actions().map(|action| action.event.clone()).collect();
    assert_eq!(events, [Event::Ask(0), Event::Synced]);
}

#[test]
fn every_number_is_drawn() {
    let mut nodes = Nodes::new(vec![Kind::Gambler, Kind::Gambler]);
    for (first, second) in [(0, 0), (2, 1), (1, 0)] {
        nodes = nodes.sometimes(format!("{first}{second}"), move |view: &View<'_, Part>| {
            view.node(NodeId(2)).is_some_and(|part| part.got == [first, second])
        });
    }
    let report = all(&nodes);
    assert_eq!((report.states, report.verdict()), (36, Verdict::Holds));
}

#[test]
fn links_keep_the_order_only_where_they_are_said_to() {
    let reversed = |wire| {
        let nodes = Nodes::new(vec![Kind::Store, Kind::Sender(&[1, 2])]).wire(wire);
        let nodes = nodes.sometimes("reversed", |view: &View<'_, Part>| {
            view.node(NodeId(1)).is_some_and(|part| part.got == [2, 1])
        });
        all(&nodes).verdict()
    };
    assert_eq!(reversed(Wire::Unordered), Verdict::Holds);
    assert_eq!(reversed(Wire::InOrder), Verdict::Violated);
}

#[test]
fn equal_messages_stand_for_each_other() {
    let nodes = Nodes::new(vec![Kind::Store, Kind::Sender(&[1, 1, 1])]);
    assert_eq!((all(&nodes).states, all(&nodes).transitions), (4, 3));
}

#[test]
fn messages_are_lost_and_doubled_as_often_as_the_budget_says() {
    let got = |faults, count| {
        let nodes = Nodes::new(vec![Kind::Store, Kind::Sender(&[1, 1])]).faults(faults);
        let nodes = nodes.sometimes("got", move |view: &View<'_, Part>| {
            view.wire().count() == 0
                && view.node(NodeId(1)).is_some_and(|part| part.got.len() == count)
        });
        all(&nodes).verdict() == Verdict::Holds
    };
    assert_eq!(
        [0, 1, 2, 3].map(|count| got(Faults::default(), count)),
        [false, false, true, false]
    );
    assert_eq!([0, 1, 2, 3].map(|count| got(DROP, count)), [false, true, true, false]);
    assert_eq!([1, 2, 3, 4].map(|count| got(DUPLICATE, count)), [false, true, true, false]);
}

#[test]
fn whoever_asks_once_may_wait_for_good() {
    let home = |kind, faults| {
        let nodes = Nodes::new(vec![Kind::Echo, kind])
            .faults(faults)
            .eventually("home", |view: &View<'_, Part>| {
                view.node(NodeId(2)).is_some_and(|part| !part.got.is_empty())
            });
        nodes.explore(|explorer| explorer.max_depth(12)).unwrap()
    };
    assert_eq!(home(Kind::Sender(&[1]), Faults::default()).verdict(), Verdict::Holds);
    let lost = home(Kind::Sender(&[1]), DROP);
    let path = lost.finding("home").and_then(Finding::path).unwrap();
    let end = path.actions().last().map(|action| &action.event);
    assert!(matches!(end, Some(Event::Drop { .. })) && path.repeats_from.is_none(), "{path}");
    // Its timer may fire again and again, so the number of messages grows without bound and no depth is enough.
    assert_eq!(home(Kind::Stubborn, DROP).verdict(), Verdict::Unknown);
}

#[test]
fn a_node_that_reads_a_clock_is_refused_unless_time_stands_still() {
    let watcher = || Nodes::<Part>::new(vec![Kind::Watcher, Kind::Sender(&[1])]);
    let error = watcher().explore(|explorer| explorer).unwrap_err();
    assert!(matches!(&error, ExploreError::ReadsClock { node: NodeId(1), .. }), "{error}");
    assert_eq!(
        error.to_string(),
        "n1 asks for the time, or draws a duration, in n2>n1 1: there is no time when every order is explored. \
         `freeze_time` freezes every clock instead"
    );
    let frozen = watcher().freeze_time().sometimes("at 0", |view: &View<'_, Part>| {
        view.node(NodeId(1)).is_some_and(|part| part.got == [1])
    });
    assert_eq!(all(&frozen).verdict(), Verdict::Holds);
}

#[test]
fn a_message_to_a_node_that_is_down_is_lost() {
    let nodes = Nodes::new(vec![Kind::Store, Kind::Sender(&[1])]).faults(CRASH);
    let nodes = nodes.sometimes("lost", |view: &View<'_, Part>| {
        view.wire().count() == 0
            && view.up().count() == 2
            && view.node(NodeId(1)).is_some_and(|part| part.got.is_empty())
    });
    assert_eq!(all(&nodes).verdict(), Verdict::Holds);
}

/// An echo and this many identical senders.
fn senders(count: usize) -> Nodes<Part> {
    let mut kinds = vec![Kind::Echo];
    kinds.extend(vec![Kind::Sender(&[7]); count]);
    Nodes::new(kinds)
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn of_nodes_that_are_alike_it_counts_how_many_are_where() {
    for count in 2..=crate::size(3, 5_u64) {
        let alike = senders(count as usize).alike().unwrap();
        let reduced = alike.explore(|explorer| explorer.symmetry(true)).unwrap();
        // Each sender is in one of three stages. So there are as many states as ways to distribute the senders over
        // them.
        assert_eq!(reduced.states, (count + 1) * (count + 2) / 2);
        let full = alike.explore(|explorer| explorer).unwrap();
        assert_eq!((full.states, full.verdict()), (3_u64.pow(count as u32), reduced.verdict()));
    }
}

#[test]
fn what_is_said_of_any_node_is_found_among_those_that_are_alike() {
    let home = |count: usize| {
        senders(3).faults(DROP).sometimes("home", move |view: &View<'_, Part>| {
            let got = view.up().filter(|(id, part)| *id != NodeId(1) && !part.got.is_empty());
            view.wire().count() == 0 && got.count() == count
        })
    };
    for count in 0..=3 {
        let full = all(&home(count)).verdict();
        let alike = home(count).alike().unwrap();
        let reduced = alike.explore(|explorer| explorer.symmetry(true).thorough(true)).unwrap();
        assert_eq!(reduced.verdict(), full, "{count}");
    }
}

#[test]
fn nodes_that_are_told_apart_are_not_alike() {
    let of = |kinds: Vec<Kind>| Nodes::<Part>::new(kinds).alike().map(drop);
    assert_eq!(of(vec![Kind::Echo, Kind::Sender(&[1])]), Err(NotAlike::None));
    // Nodes that compare ids are detected, and so are nodes that count by them.
    let error = of(vec![Kind::Proud; 3]).unwrap_err();
    assert!(matches!(error, NotAlike::ToldApart { .. }), "{error}");
}

/// Nodes that have started, with one monitor.
fn monitored<N>(kinds: Vec<Kind>, monitor: impl Monitor<N> + 'static) -> Nodes<N>
where
    N: Node<Protocol = Small> + Clone,
{
    let count = kinds.len();
    let mut world = World::<N>::new(Setup::new(1, kinds)).unwrap();
    while world.up().count() < count {
        world.step(SimTime::MAX).unwrap();
    }
    let monitors: Monitors<N> = [Box::new(monitor) as Box<dyn Monitor<N>>].into_iter().collect();
    Nodes::from_world(&world, Box::new(monitors)).unwrap()
}

/// n2 must get its echo before n3 does.
#[derive(Clone, Serialize)]
struct InTurn;

impl Monitor<Part> for InTurn {
    fn name(&self) -> &'static str {
        "in turn"
    }

    fn after(&mut self, step: &Step<Small>, world: WorldRef<'_, Part>) -> Result<(), Violation> {
        let is_home = |id| world.node(NodeId(id)).is_some_and(|part| !part.got.is_empty());
        if step.handled_by == Some(NodeId(2)) && is_home(3) {
            return Err(Violation { rule: "in turn", source: "", facts: vec![], nodes: vec![] });
        }
        Ok(())
    }
}

#[test]
fn a_step_is_checked_again_if_its_monitor_read_a_node_that_has_changed() {
    let kinds = vec![Kind::Echo, Kind::Sender(&[7]), Kind::Sender(&[7])];
    let report = all(&monitored(kinds, InTurn));
    // The same step of n2 is correct on shorter paths, which are checked first.
    let path = report.finding("in turn").and_then(Finding::path).unwrap();
    let nodes: Vec<_> = path.actions().map(|action| action.node.0).collect();
    assert_eq!(nodes, [1, 1, 3, 2]);
}

/// How many messages all [`Secretive`] nodes have handled.
static HANDLED: AtomicU32 = AtomicU32::new(0);

/// Remembers the last number that it got without serializing it. It reports a note if a client guesses the number.
#[derive(Clone, Debug, Serialize)]
struct Secretive {
    #[serde(skip)]
    last: u8,
}

impl Node for Secretive {
    type Protocol = Small;

    fn on_start(start: Start<'_, Small>, ctx: &mut Context<'_, Small>) -> Self {
        Part::on_start(start, ctx);
        Self { last: 0 }
    }

    fn on_message(&mut self, _: NodeId, message: u8, _: &mut Context<'_, Small>) {
        HANDLED.fetch_add(1, Ordering::Relaxed);
        self.last = message;
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Small>) {}

    fn on_operation(&mut self, _: OperationId, guess: u8, ctx: &mut Context<'_, Small>) {
        if guess == self.last {
            ctx.note(());
        }
    }
}

/// No node reports a note.
#[derive(Clone, Serialize)]
struct Silent;

impl Monitor<Secretive> for Silent {
    fn name(&self) -> &'static str {
        "silent"
    }

    fn after(&mut self, step: &Step<Small>, _: WorldRef<'_, Secretive>) -> Result<(), Violation> {
        if step.notes.is_empty() {
            return Ok(());
        }
        Err(Violation { rule: "silent", source: "", facts: vec![], nodes: vec![] })
    }
}

#[test]
fn states_share_an_outcome_only_if_the_node_had_the_same_inputs() {
    let guessed_at = |node| {
        let nodes = monitored(vec![Kind::Store, Kind::Sender(&[5])], Silent);
        nodes.operation(NodeId(node), 5).explore(|explorer| explorer).unwrap()
    };
    // The message is handled once, although it is in transit before and after the operation of n2.
    let report = guessed_at(2);
    assert_eq!((report.transitions, HANDLED.load(Ordering::Relaxed)), (4, 1));
    assert_eq!(report.verdict(), Verdict::Holds);
    // n1 has the same digest before and after the message, but handles the operation differently.
    assert_eq!(guessed_at(1).verdict(), Verdict::Violated);
}
