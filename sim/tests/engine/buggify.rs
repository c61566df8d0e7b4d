//! Buggified sites, at which nodes take rare paths.

use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;
use orrery_sim::{Probability, Setup, World};

use super::support::{
    Act, Lab, On, Puppet, Script, Timer, Wish, at_time, lab, named, run, tally, world,
};

fn buggify(site: &str, share: Probability) -> Action<Wish> {
    Action::Buggify { site: site.into(), share }
}

/// Reaches two sites every 10 ms, a hundred times.
fn passer() -> Script {
    let again = [Act::NoteAt("rare", 1), Act::NoteAt("other", 2), Act::Set(Timer::Heartbeat, 10)];
    Script::new().on(On::Start, again.clone()).on(On::Rings(Timer::Heartbeat), again)
}

/// When `n1` and `n2` took the rare path, and the world after a second.
fn deviations(
    items: Vec<(u64, Action<Wish>)>,
    more: fn(&mut Setup<Lab>),
) -> (Vec<String>, World<Puppet>) {
    let mut setup = lab([passer(), passer()]);
    setup.plan.items = items
        .into_iter()
        .enumerate()
        .map(|(place, (at, action))| {
            named(["first", "second", "third"][place], at_time(at, action))
        })
        .collect();
    more(&mut setup);
    let mut world = world(setup);
    world.check_purity();
    let steps = run(&mut world, 1_000);
    let notes = steps.iter().flat_map(|step| {
        let (when, who) = (step.time, step.handled_by);
        step.notes.iter().map(move |note| format!("{when} {who:?} {note:?}"))
    });
    (notes.collect(), world)
}

#[test]
fn nodes_deviate_only_where_and_while_the_plan_says() {
    let (none, calm) = deviations(vec![], |_| {});
    assert!(none.is_empty());
    assert_eq!(tally(&calm, Family::Buggify), (0, 0, 0));
    let always = buggify("rare", Probability::ALWAYS);
    let ends = [Action::Heal(Some(String::from("first"))), Action::Heal(None), Action::Calm];
    for end in ends {
        let (notes, world) = deviations(vec![(205, always.clone()), (405, end)], |_| {});
        // At 210, 220, .. 400 ms, both nodes.
        assert_eq!(notes.len(), 40, "{notes:?}");
        assert_eq!(tally(&world, Family::Buggify), (1, 40, 40));
        assert!(world.impurity().is_none());
    }
}

#[test]
fn a_share_of_the_times_is_drawn_for_each_node_and_site_apart() {
    let quarter = Probability::ratio(1, 4);
    let rare = || (0, buggify("rare", quarter));
    let (alone, world) = deviations(vec![rare()], |_| {});
    assert!((30..75).contains(&alone.len()), "{} of 200", alone.len());
    assert!(world.impurity().is_none(), "the second run of a handler draws the same");
    let (both, _) = deviations(vec![rare(), (0, buggify("other", quarter))], |_| {});
    let of_first: Vec<&String> = both.iter().filter(|note| note.contains("Elected(1)")).collect();
    assert_eq!(of_first, alone.iter().collect::<Vec<_>>(), "another site changes nothing");
    let (seeded, _) = deviations(vec![rare()], |setup| setup.seed = 9);
    assert_ne!(seeded, alone);
}
