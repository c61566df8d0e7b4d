//! Responses to clients that are lost.

use orrery_sim::client::HistoryKind;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Item, Target, Trigger};
use orrery_sim::{ClientId, Duration, NodeId, World};

use super::support::{Act, On, Puppet, Script, Wish, at_time, lab, ms, named, run, tally, world};

fn lose(away: Option<Duration>) -> Item<Wish> {
    named("loss", at_time(0, Action::LoseResponse { client: ClientId(1), away }))
}

/// n1 redirects to n2, which answers 1 to a first attempt and 2 to a retry. c1 asks n1 at 100 ms. Its timeout is 500 ms, and its
/// patience is 2 s.
fn after_ten_seconds(items: Vec<Item<Wish>>) -> World<Puppet> {
    let mut setup = lab([
        Script::new().on(On::IsAsked, [Act::Redirect(Some(NodeId(2)))]),
        Script::new().on(On::IsAsked, [Act::CompleteByAttempt]),
    ]);
    setup.clients.count = 1;
    setup.clients.entries = vec![NodeId(1), NodeId(2)];
    setup.plan.items = items;
    let request = Action::Request { client: ClientId(1), operation: Wish::Read, to: None };
    setup.plan.items.push(at_time(100, request));
    let mut world = world(setup);
    run(&mut world, 10_000);
    world
}

/// The millisecond and the output of the only response that the client has got.
fn response(world: &World<Puppet>) -> (u64, u32) {
    assert_eq!(world.history().len(), 2, "all attempts are one operation");
    let entry = world.history().iter().next_back().unwrap();
    let HistoryKind::Ok(output) = entry.what else { panic!("{entry:?}") };
    (entry.time.as_nanos() / 1_000_000, output)
}

#[test]
fn the_redirect_arrives_and_the_client_retries_at_its_timeout() {
    assert_eq!(response(&after_ten_seconds(vec![])), (110, 1));
    let world = after_ten_seconds(vec![lose(None)]);
    assert_eq!(response(&world), (620, 2));
    assert_eq!(tally(&world, Family::LostResponse), (1, 1, 1));
}

#[test]
fn a_client_that_was_away_retries_whatever_its_patience() {
    assert_eq!(response(&after_ten_seconds(vec![lose(Some(ms(5_000)))])), (5_120, 2));
}

#[test]
fn the_end_of_the_faults_ends_an_absence_and_a_wait() {
    let with_calm = |millis| vec![lose(Some(ms(5_000))), at_time(millis, Action::Calm)];
    assert_eq!(response(&after_ten_seconds(with_calm(3_000))), (3_010, 2));
    assert_eq!(response(&after_ten_seconds(with_calm(50))), (110, 1));
}

#[test]
fn an_item_waits_only_as_long_as_it_says() {
    let world = after_ten_seconds(vec![Item { within: Some(ms(50)), ..lose(None) }]);
    assert_eq!(response(&world), (110, 1));
    assert_eq!(tally(&world, Family::LostResponse), (1, 0, 0));
}

#[test]
fn other_items_follow_the_loss_and_find_the_responder() {
    let pause = Action::Pause(Target::Item("loss".into()));
    let later = Item::new(Trigger::After { item: "loss".into(), delay: ms(100) }, pause);
    let world = after_ten_seconds(vec![lose(None), later]);
    assert!(world.is_paused(NodeId(2)) && !world.is_paused(NodeId(1)));
}
