//! What a frame of the debugger costs: a step and the screen after it, on a wide terminal. At most 16 ms, which is a frame at 60 Hz.
//! Run with `cargo bench --package orrery-benches --bench frame`.

use divan::Bencher;
use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::update::update;
use orrery_scenarios::{Catalogue, registry};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

/// The run with the most events, and those with the most nodes.
const RUNS: [&str; 3] = ["raft/chaos", "gossip/simple nodes=1000", "swim/overlay-scale"];
const SCREEN: Rect = Rect::new(0, 0, 200, 60);

fn main() {
    divan::main();
}

/// The debugger in the middle of a run that is made to its end.
fn opened(name: &str) -> Model {
    let mut words = name.split(' ');
    let name = words.next().expect("a name");
    let registry = registry();
    let scenario = Catalogue::builtin().load(name).expect("a bundled scenario");
    let set: Vec<_> = words.map(|word| word.parse().expect("a setting")).collect();
    let case = scenario.case(&registry, None, &set, &[]).expect("its case");
    let subject = registry.get(&case.protocol).expect("its protocol");
    let mut model = Model::new(subject.begin(&case).expect("its run"), Settings::default());
    while model.is_busy() {
        update(&mut model, Action::Tick);
    }
    update(&mut model, Action::Resize(SCREEN.width, SCREEN.height));
    let middle = model.last() / 2;
    update(&mut model, Action::GoTo(middle.to_string()));
    model
}

#[divan::bench(args = RUNS, sample_count = 50, sample_size = 1)]
fn step_and_draw(bencher: Bencher<'_, '_>, name: &str) {
    let mut model = opened(name);
    bencher.bench_local(|| {
        update(&mut model, Action::Next);
        let mut buffer = Buffer::empty(SCREEN);
        model.paint(SCREEN, &mut buffer);
        buffer
    });
}

#[divan::bench(args = RUNS, sample_count = 50, sample_size = 1)]
fn draw_alone(bencher: Bencher<'_, '_>, name: &str) {
    let model = opened(name);
    bencher.bench_local(|| {
        let mut buffer = Buffer::empty(SCREEN);
        model.paint(SCREEN, &mut buffer);
        buffer
    });
}
