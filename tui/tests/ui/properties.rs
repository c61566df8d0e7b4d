//! Any keys on any screen: nothing panics, the cursor stays within the run, and a step back undoes a step forward.

use crate::ui::support::screens::{draw, keys, open};
use crate::ui::support::session::{nothing, ring, split_brain};
use crate::ui::support::story::FakeSession;
use orrery_debugger::action::Action;
use orrery_debugger::key::Key;
use orrery_debugger::keys::KEYS;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::mouse::{Gesture, Mouse};
use orrery_debugger::update::update;
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum UserInput {
    Press(Key),
    Point(Mouse),
    Tick,
    Draw(u16, u16),
}

fn any_mouse() -> impl Strategy<Value = Mouse> {
    let gesture = prop_oneof![
        4 => Just(Gesture::Press),
        1 => Just(Gesture::Drag),
        1 => Just(Gesture::WheelDown),
        1 => Just(Gesture::WheelUp),
    ];
    (0_u16..140, 0_u16..50, gesture).prop_map(|(x, y, gesture)| Mouse { x, y, gesture })
}

fn any_key() -> impl Strategy<Value = Key> {
    let bound: Vec<Key> = KEYS.iter().flat_map(|line| line.keys.iter().copied()).collect();
    prop_oneof![
        8 => proptest::sample::select(bound),
        1 => any::<char>().prop_map(Key::Char),
        1 => "[0-9a-z.#]".prop_map(|text| Key::Char(text.chars().next().unwrap_or('x'))),
    ]
}

fn any_user_input() -> impl Strategy<Value = UserInput> {
    prop_oneof![
        10 => any_key().prop_map(UserInput::Press),
        3 => any_mouse().prop_map(UserInput::Point),
        1 => Just(UserInput::Tick),
        1 => (0_u16..200, 0_u16..200).prop_map(|(width, height)| UserInput::Draw(width, height)),
        1 => (30_u16..130, 8_u16..45).prop_map(|(width, height)| UserInput::Draw(width, height)),
    ]
}

fn any_session() -> impl Strategy<Value = usize> {
    0_usize..3
}

fn session(which: usize) -> FakeSession {
    match which {
        0 => split_brain(),
        1 => ring(30, 60),
        _ => nothing(),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: crate::size(12, 96), ..ProptestConfig::default() })]

    #[test]
    #[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
    fn nothing_panics(which in any_session(), is_ascii: bool, user_inputs in proptest::collection::vec(any_user_input(), 1..60)) {
        let settings = Settings { is_ascii, has_picker: true, ..Settings::default() };
        let mut model = Model::new(Box::new(session(which)), settings);
        for user_input in user_inputs {
            match user_input {
                UserInput::Press(key) => drop(orrery_debugger::app::press(&mut model, key)),
                UserInput::Point(mouse) => drop(update(&mut model, Action::Point(mouse))),
                UserInput::Tick => drop(update(&mut model, Action::Tick)),
                UserInput::Draw(width, height) => drop(draw(&mut model, (width, height))),
            }
            prop_assert!(model.cursor() <= model.last());
            prop_assert!((1..=model.session().header().nodes).contains(&model.selected.0));
        }
        draw(&mut model, (120, 40));
    }

    #[test]
    #[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
    fn a_step_back_undoes_a_step(start in 1_u64..51) {
        let mut model = open(split_brain());
        model.go(start - 1);
        keys(&mut model, "j");
        let before = (model.cursor(), model.session().view().clone(), draw(&mut model, (120, 40)));
        keys(&mut model, "jk");
        // If the event at the cursor has no node, the selected node may differ.
        if model.here().is_some_and(|row| row.node.is_some()) {
            let after = (model.cursor(), model.session().view().clone(), draw(&mut model, (120, 40)));
            prop_assert!(before == after);
        }
        prop_assert_eq!(model.cursor(), start);
    }
}
