//! Upgrades as items of a plan.

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Item, Target, Trigger, Version};
use orrery_sim::{NodeId, SetupError, World};

use super::support::{
    Act, N1, N2, On, Puppet, Wish, at, diary, idle, item, lab, ms, node, ping, role, run, tally,
};

fn upgrade(trigger: Trigger, node: Target) -> Item<Wish> {
    Item::new(trigger, Action::Upgrade(node))
}

fn world_with(item: Item<Wish>) -> Result<World<Puppet>, SetupError> {
    let mut setup = lab([idle(), idle()]);
    setup.plan.items.push(item);
    World::new(setup)
}

/// Runs a world of two nodes. Only the new version of `n1` pings `n2` when it restarts.
fn finish(mut world: World<Puppet>) -> World<Puppet> {
    world.set_new_version(vec![idle().on(On::Restart, [Act::Send(2, ping(1))]), idle()]);
    run(&mut world, 1_000);
    world
}

#[test]
fn an_upgrade_restarts_its_node_after_any_trigger() {
    let on_start = Trigger::When("start on n2".parse().unwrap());
    for trigger in [Trigger::At(at(5)), Trigger::Behind(2), on_start] {
        let world = finish(world_with(upgrade(trigger, node(1))).unwrap());
        assert_eq!(diary(&world, N2).len(), 1);
        assert_eq!(tally(&world, Family::Crash), (1, 1, 1));
    }
}

#[test]
fn an_ordinary_timer_is_no_upgrade() {
    let fire = Action::Fire { node: node(1), timer: "upgrade".into() };
    let world = finish(world_with(item(Trigger::At(at(5)), fire)).unwrap());
    assert_eq!(world.installed(N1), None);
    assert_eq!(tally(&world, Family::Intervention), (1, 1, 0));
}

#[test]
fn an_upgrade_waits_for_its_role_and_other_items_can_follow_it() {
    let mut setup = lab([idle().on(On::Start, [Act::Become("leader", 1)]), idle()]);
    let later = Trigger::After { item: "first".into(), delay: ms(5) };
    setup.plan.items.push(item(later, Action::Pause(Target::Item("first".into()))));
    let mut first = upgrade(Trigger::Behind(0), role("leader"));
    first.name = Some("first".into());

    setup.plan.items.push(first);
    let world = finish(World::new(setup).unwrap());
    assert_eq!(world.installed(N1), Some(Version::New));
    assert!(world.is_paused(N1));
}

#[test]
fn an_upgrade_must_name_an_existing_node() {
    let setup = lab([idle(), idle()]);
    let wrong = upgrade(Trigger::Behind(2), node(9));
    let error = Some(SetupError::NoSuchNode(NodeId(9), 2));
    assert_eq!(world_with(wrong.clone()).err(), error);

    let mut world = World::new(setup).unwrap();
    assert_eq!(world.add_item(wrong).err(), error);
    world.add_item(upgrade(Trigger::Behind(2), node(1))).unwrap();
    assert_eq!(finish(world).installed(N1), Some(Version::New));
}
