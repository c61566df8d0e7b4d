// Figures and labels.

use super::nodes::Sample;
use super::sim::NodeId;
use super::sim::figure::{
    Cell, Combine, Labelled, MOST, Path, Sketch, Slot, Stage, Strip, TURN, Tone,
};

fn sketch(cell: Cell) -> Sketch {
    let slot = |number: u64| Some(Slot::new(number, Tone::Series(number), Stage::Committed));
    let cells = vec![(NodeId(1), cell.clone())];
    Sketch::new()
        .column("term", 1)
        .column("voted for", Cell::or_dash(Some(NodeId(1))))
        .column("voters", Cell::list([1, 2]))
        .strip("log", 1..9, slot)
        .stretches(1, slot)
        .details("commands", [(1, String::from("put"))])
        .short_details([(1, "p")])
        .main_columns(&["term"])
        .internal_fields(&["timer"])
        .badge("term", 1)
        .links(cells.clone())
        .legend(&[(Stage::Accepted, "written"), (Stage::Applied, "executed")])
        .dot(Tone::Good.on("up"))
        .beliefs("believes", cells.clone())
        .on_ring(1, 64)
        .marks(64, [(1, cell)])
        .path(1, String::from("lookup"), cells)
        .target(1, 64, "key")
        .edges("knows", [NodeId(2)])
        .tier(0, "servers")
        .votes(1, 2)
        .queue(3)
        .pointers("next", [(NodeId(2), 1)])
        .curve("messages", Combine::Sum, 1_usize)
        .curve("term", Combine::Highest, 1_u64)
        .curve("clock", Combine::Spread, 1_i64)
}

fn reads(sketch: &Sketch, cell: &Cell, slot: &Slot) {
    let _: [Tone; 5] = [Tone::Faint, Tone::Plain, Tone::Warning, Tone::Bad, cell.tone];
    let _: (&String, &Cell, Stage) = (&cell.text, &slot.cell, slot.stage);
    let _: (&[(String, Cell)], &[Strip]) = (&sketch.columns, &sketch.strips);
    let _: &Option<Path> = &sketch.path;
    let _: (usize, u32) = (MOST, TURN);
}

fn label(data: Labelled<'_, Sample>) -> String {
    let _ = data.value();
    match data {
        Labelled::Message(message) => message.clone(),
        Labelled::Timer(timer) => timer.to_string(),
        Labelled::Record(record) => record.to_string(),
        Labelled::Note(note) => note.to_string(),
        Labelled::Operation(operation) => format!("{operation:?}"),
        Labelled::Output(output) => output.to_string(),
    }
}
