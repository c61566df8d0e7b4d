//! Connections: no message is lost until they break, and both nodes are told when they do.

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Disturbance, LinkFault, MessageFilter};
use orrery_sim::step::{Arrival, Event};
use orrery_sim::{DurationRange, Law, Order, Probability, Setup, TiePolicy, World};

use super::support::{
    Act, Lab, N1, N2, On, Puppet, Script, Timer, Wish, after_a_second, at_time, crash, diary, idle,
    lab, ms, named, node, ping, pings, run, tally, when, world,
};

/// `n1` sends to `n2` at 0, 20 and 40 ms, over a connection that breaks after 100 ms without an answer.
fn connected() -> Setup<Lab> {
    let sender = Script::new()
        .on(On::Start, [Act::Send(2, ping(1)), Act::Set(Timer::Election, 20)])
        .on(On::Rings(Timer::Election), [Act::Send(2, ping(2)), Act::Set(Timer::Heartbeat, 20)])
        .on(On::Rings(Timer::Heartbeat), [Act::Send(2, ping(3))]);
    let mut setup = lab([sender, idle()]);
    setup.links.default.order = Order::Connection(ms(100));
    setup
}

fn cut() -> Action<Wish> {
    Action::Cut(Cut::Isolate(node(1)))
}

#[test]
fn both_nodes_are_told_that_they_are_connected_before_anything_arrives() {
    let world = after_a_second(connected());
    let expected = [
        "0s connected to n1",
        "10ms Ping(1) from n1",
        "30ms Ping(2) from n1",
        "50ms Ping(3) from n1",
    ];
    assert_eq!(diary(&world, N2), expected);
    assert_eq!(diary(&world, N1)[0], "0s connected to n2");
}

#[test]
fn links_without_connections_tell_nothing() {
    let mut setup = connected();
    setup.links.default.order = Order::Fifo;
    setup.plan.items = vec![at_time(5, Action::Disconnect(Cut::Halves)), at_time(6, cut())];
    let world = after_a_second(setup);
    assert_eq!(diary(&world, N2), [""; 0]);
    assert_eq!(tally(&world, Family::Disconnect), (1, 1, 0));
}

#[test]
fn a_short_cut_delays_messages_and_a_long_one_breaks_the_connection() {
    let mut setup = connected();
    setup.plan.items = vec![named("it", at_time(5, cut())), at_time(90, Action::Heal(None))];
    let world = after_a_second(setup.clone());
    let late = ["90ms Ping(1) from n1", "90ms Ping(2) from n1", "90ms Ping(3) from n1"];
    assert_eq!(diary(&world, N2)[1..], late);
    assert_eq!(world.counters().lost, 0);

    setup.plan.items[1] = at_time(300, Action::Heal(None));
    let world = after_a_second(setup);
    let told = ["105ms disconnected from n1", "300ms connected to n1"];
    assert_eq!(diary(&world, N2)[1..], told);
    assert_eq!(diary(&world, N1)[3..], ["105ms disconnected from n2", "300ms connected to n2"]);
    assert_eq!(world.counters().lost, 3);
}

#[test]
fn a_cut_one_way_breaks_the_connection_too() {
    let mut setup = connected();
    let way = Cut::OneWay(vec![node(2)], vec![node(1)]);
    setup.plan.items = vec![at_time(15, Action::Cut(way))];
    let world = after_a_second(setup);
    assert_eq!(diary(&world, N2)[4..], ["115ms disconnected from n1"]);
}

#[test]
fn the_plan_breaks_a_connection_and_it_is_established_again() {
    let mut setup = connected();
    setup.plan.items = vec![at_time(25, Action::Disconnect(Cut::Halves))];
    let mut world = world(setup);
    let steps = run(&mut world, 1_000);
    let expected = [
        "0s connected to n1",
        "10ms Ping(1) from n1",
        "25ms disconnected from n1",
        "25ms connected to n1",
        "50ms Ping(3) from n1",
    ];
    assert_eq!(diary(&world, N2), expected);
    let lost = steps.iter().find_map(|step| match step.event {
        Event::Arrive { message, arrival: Arrival::CutOff, .. } => Some(message.number),
        _ => None,
    });
    assert_eq!(lost, Some(2));
    assert_eq!(tally(&world, Family::Disconnect), (1, 1, 1));
}

#[test]
fn a_crash_is_noticed_after_the_timeout_or_when_the_node_is_back() {
    let mut setup = connected();
    setup.plan.items = vec![at_time(45, crash(node(1))), at_time(400, Action::Restart(node(1)))];
    let world = after_a_second(setup.clone());
    let told = ["145ms disconnected from n1", "400ms connected to n1"];
    assert_eq!(diary(&world, N2)[4..], told);
    assert_eq!(diary(&world, N1), ["400ms restart with []", "400ms connected to n2"]);

    setup.plan.items[1] = at_time(100, Action::Restart(node(1)));
    let world = after_a_second(setup);
    let told = ["100ms disconnected from n1", "100ms connected to n1"];
    assert_eq!(diary(&world, N2)[4..], told);
}

#[test]
fn what_a_node_sends_as_it_starts_again_arrives() {
    let mut setup = lab([Script::new().on(On::Restart, [Act::Send(2, ping(9))]), idle()]);
    setup.links.default.order = Order::Connection(ms(100));
    setup.plan.items = vec![at_time(5, crash(node(1))), at_time(50, Action::Restart(node(1)))];
    let world = after_a_second(setup);
    assert_eq!(diary(&world, N2)[3..], ["60ms Ping(9) from n1"]);
}

#[test]
fn what_is_sent_without_a_connection_is_lost() {
    let mut setup = connected();
    setup.links.default.order = Order::Connection(ms(10));
    setup.plan.items = vec![at_time(1, cut()), at_time(35, Action::Heal(None))];
    let world = after_a_second(setup);
    assert_eq!(diary(&world, N2)[3..], ["50ms Ping(3) from n1"]);
}

#[test]
fn a_paused_node_is_told_when_it_resumes() {
    let mut setup = connected();
    setup.plan.items = vec![
        at_time(5, Action::Pause(node(2))),
        at_time(45, Action::Disconnect(Cut::Halves)),
        at_time(80, Action::Resume(node(2))),
    ];
    let world = after_a_second(setup);
    let expected = [
        "0s connected to n1",
        "80ms Ping(1) from n1",
        "80ms Ping(2) from n1",
        "80ms disconnected from n1",
        "80ms connected to n1",
    ];
    assert_eq!(diary(&world, N2), expected);
}

#[test]
fn a_connection_repairs_what_its_links_do_to_messages() {
    let mut setup = lab([Script::new().on(On::Start, pings(2, 200)), idle()]);
    let link = &mut setup.links.default;
    link.latency = Law::Uniform(DurationRange::new(ms(1), ms(50)));
    (link.order, link.loss) = (Order::Connection(ms(500)), Probability::ratio(1, 10));
    (link.duplicate, link.corruption) = (Probability::ratio(1, 5), Probability::ratio(1, 5));
    let fault = LinkFault::Loss(Probability::ratio(1, 4));
    let disturb = Action::Disturb(Disturbance { filter: MessageFilter::default(), fault });
    setup.plan.items = vec![at_time(0, disturb)];
    setup.tie = TiePolicy::Shuffled;
    let world = after_a_second(setup);
    let heard = diary(&world, N2);
    assert_eq!(heard.len(), 201);
    for (number, line) in heard[1..].iter().enumerate() {
        assert!(line.ends_with(&format!("Ping({}) from n1", number + 1)), "{line}");
    }
}

#[test]
fn plans_can_wait_for_connections() {
    let mut setup = connected();
    setup.plan.items = vec![
        at_time(25, Action::Disconnect(Cut::Halves)),
        when("disconnected n2", Action::Pause(node(1))),
        when("disconnect from n1 to n2", Action::Pause(node(2))),
    ];
    let mut world = world(setup);
    let paused: Vec<_> = run(&mut world, 100)
        .into_iter()
        .filter_map(|step| match step.event {
            Event::Action(outcome) if outcome.word == "pause" => outcome.node,
            _ => None,
        })
        .collect();
    assert_eq!(paused, [N2, N1]);
}

#[test]
fn too_many_nodes_for_connections_are_refused_at_once() {
    let mut setup = lab(vec![idle(); 1_001]);
    setup.links.default.order = Order::Connection(ms(100));
    let error = World::<Puppet>::new(setup).unwrap_err().to_string();
    assert_eq!(error, "the links: at most 1000 nodes can have connections, not 1001");
}
