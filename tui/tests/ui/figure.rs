//! The figure in the debugger and in exports.

use std::ops::RangeInclusive;
use std::rc::Rc;

use orrery_debugger::export::{Format, export};
use orrery_debugger::model::{Model, Settings};
use orrery_explain::figure::{Figure, Layout, NodeFigure};
use orrery_explain::recording::{self, RecordedSession, Source};
use orrery_scenarios::{Catalogue, Override, registry};
use orrery_sim::NodeId;
use orrery_sim::figure::{Sketch, Slot, Stage, Tone};
use proptest::prelude::*;
use ratatui::style::Modifier;

use crate::ui::story_screen::line_with;
use crate::ui::support::live::{choose, make_all, session};
use crate::ui::support::screens::{draw, keys, screen};

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 36), (200, 50)];

fn opened(name: &str, set: &[&str], event: u64) -> Model {
    let registry = registry();
    let set: Vec<Override> = set.iter().map(|text| text.parse().unwrap()).collect();
    let case = Catalogue::builtin().load(name).unwrap().case(&registry, None, &set, &[]).unwrap();
    let session = registry.get(&case.protocol).unwrap().open(&case).unwrap();
    let mut model = Model::new(session, Settings::default());
    model.go(event);
    model
}

/// The text with this attribute in the table.
fn marked(model: &mut Model, modifier: Modifier) -> String {
    let heading = line_with(&screen(model, SIZES[1]), &["role", "term"]);
    let buffer = draw(model, SIZES[1]);
    let cells = buffer.content.iter().skip(heading * 120).take(6 * 120);
    cells
        .filter(|cell| cell.modifier.contains(modifier))
        .map(ratatui::buffer::Cell::symbol)
        .collect()
}

#[test]
#[ignore = "needs an optimised build"]
fn the_three_screens_of_a_lecture() {
    for (name, mut model) in [
        ("figure_8", opened("raft/figure-8", &[], 107)),
        ("duel", opened("paxos/duelling-proposers", &[], 20)),
        ("epidemic", opened("gossip/simple", &["nodes=1000"], 2_500)),
    ] {
        insta::assert_snapshot!(name, SIZES.map(|size| screen(&mut model, size)).join("\n\n"));
    }
}

#[test]
fn the_last_change_is_marked_and_lessons_can_point() {
    let mut model = opened("raft/figure-8", &[], 107);
    assert_eq!(marked(&mut model, Modifier::UNDERLINED), "(2 x=red )");
    keys(&mut model, "j");
    assert_eq!(marked(&mut model, Modifier::UNDERLINED), "");
    model.point_at(vec![String::from("n5 log")]);
    assert!(screen(&mut model, SIZES[1]).contains("▶(1)(3 x=blue)◀"));
    assert_eq!(marked(&mut model, Modifier::REVERSED), "");
}

#[test]
fn the_whole_value_is_one_key_away_and_data_files_have_it() {
    let mut model = opened("raft/figure-8", &[], 107);
    assert!(exported(&mut model, Format::Jsonl, None).contains("prev_log_index"));
    assert!(!screen(&mut model, SIZES[1]).contains("prev_log_index"));
    keys(&mut model, "v");
    assert!(screen(&mut model, SIZES[1]).contains("prev_log_index"));
}

#[test]
fn the_projector_and_the_page_show_a_note_at_its_event() {
    let mut model = opened("raft/figure-8", &[], 107);
    keys(&mut model, "\"ask the class<Enter>P");
    let shown = screen(&mut model, SIZES[0]);
    assert!(shown.contains("your note   ask the class") && !shown.contains("4 Event"), "{shown}");
    keys(&mut model, "j");
    let shown = screen(&mut model, SIZES[0]);
    assert!(shown.contains("The entry of term 2") && !shown.contains("your note"), "{shown}");
    let page = exported(&mut model, Format::Html, None);
    assert!(page.contains("\"note\":\"ask the class\"") && page.len() < 1_000_000);
    let slide = exported(&mut model, Format::Figure, Some(1..=107));
    let slide = roxmltree::Document::parse(&slide).unwrap();
    assert_eq!(
        slide.descendants().filter(|element| element.attribute("class") == Some("open")).count(),
        9
    );
}

#[test]
fn a_statistic_over_time_ends_with_the_value_of_the_report() {
    let mut model = opened("raft/figure-8", &[], u64::MAX);
    keys(&mut model, "S");
    choose(&mut model, "forced_writes");
    let writes = model.session().report().stats["forced_writes"].value;
    assert!(screen(&mut model, SIZES[0]).contains(&format!("forced_writes: {writes}\n")));
}

#[test]
fn two_branches_have_their_figures_side_by_side() {
    let mut model = opened("raft/figure-8", &[], 107);
    model.open_beside(session("raft/figure-8", 8, &["R1"]));
    keys(&mut model, "=");
    make_all(&mut model);
    let shown = screen(&mut model, SIZES[1]);
    assert!(shown.lines().any(|line| line.contains("(1)") && line.contains("[1]")), "{shown}");
}

#[test]
fn a_recording_borrows_the_figure_only_from_the_same_run() {
    let live = opened("raft/figure-8", &[], 107);
    let path = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("illustrated.orrery");
    let case = live.session().case().unwrap();
    recording::write(
        &path,
        registry().get("raft").unwrap().record(case, &Source::default()).unwrap(),
    )
    .unwrap();
    for (bugs, is_same) in [(&[][..], true), (&["R1"], false)] {
        let twin = session("raft/figure-8", 8, bugs);
        let recorded = RecordedSession::begin(&path).unwrap().illustrated_by(twin, || None);
        let mut model = Model::new(Box::new(recorded), Settings::default());
        make_all(&mut model);
        model.go(107);
        assert_eq!(model.session().figure() == live.session().figure(), is_same);
        assert_eq!(model.here() == live.here(), is_same);
    }
}

/// A node with any text in the forms that the bits of `forms` select.
fn node(id: u32, text: &str, forms: u8, length: u64) -> Rc<NodeFigure> {
    let others = || NodeId::all(id.min(3));
    let slot = |_| Some(Slot::new(text, Tone::Series(length), Stage::Applied));
    let sketch =
        (0..8).filter(|bit| forms >> bit & 1 == 1).fold(Sketch::new(), |sketch, bit| match bit {
            0 => sketch.column(text, text),
            1 => sketch.strip(text, 0..length + u64::from(id), slot),
            2 => sketch.dot(text),
            3 => sketch.beliefs(text, others().map(|id| (id, text.into()))),
            4 => sketch.on_ring(u64::from(id) * length, 100),
            5 => sketch.details("legend", (length / 2..length).map(|at| (at, text.into()))),
            6 => sketch.tier(id as usize % 2, text).badge("id", length),
            _ => sketch.edges(text, others()),
        });
    Rc::new(NodeFigure { id: NodeId(id), is_down: id == 2, status: text.into(), sketch })
}

proptest! {
    #[test]
    fn any_figure_keeps_its_width_and_shows_no_control_character(
        (nodes, text, forms, length) in (0..50_u32, "[a 語\u{1b}\n\t]{0,30}", 0..=255_u8, 0..200_u64),
        (width, height) in (0..200_usize, 0..40_usize),
    ) {
        let figure = Figure { nodes: (1..=nodes).map(|id| node(id, &text, forms, length)).collect() };
        let grid = figure.grid(&Layout { width, height, ..Layout::default() });
        let text = grid.text();
        prop_assert!(grid.width() <= width.max(45), "{}", text.join("\n"));
        prop_assert!(!text.concat().contains(char::is_control));
        prop_assert!(grid.lines.iter().flat_map(|line| line.windows(2)).all(|two| two[0].end() <= two[1].x));
    }
}

fn exported(model: &mut Model, format: Format, range: Option<RangeInclusive<u64>>) -> String {
    let mut file = vec![];
    export(model, format, range, &mut file).unwrap();
    String::from_utf8(file).unwrap()
}
