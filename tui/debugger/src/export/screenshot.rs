//! The debugger's screen as SVG, in the colours of its theme.

use ratatui::buffer::{Buffer, Cell, CellWidth as _};
use ratatui::style::{Color, Modifier};

use super::escaped;
use super::screen::{SIZE, painted, written};
use crate::render::theme::ThemeName;
use crate::state::model::Model;

/// In pixels: the width and height of a cell, and the margin around the screen.
const COLUMN: u16 = 9;
const LINE: u16 = 18;
const MARGIN: u16 = 12;

/// The colours that a terminal gives to the text and the background of a plain cell.
#[derive(Clone, Copy)]
pub(super) struct Terminal {
    ink: u32,
    ground: u32,
    is_light: bool,
}

impl Terminal {
    /// The terminal for which the theme of `model` is made.
    pub(super) fn of(model: &Model) -> Self {
        if model.settings.theme == ThemeName::Light {
            Self { ink: 0x001f_2328, ground: 0x00ff_ffff, is_light: true }
        } else {
            Self { ink: 0x00e6_edf3, ground: 0x000d_1117, is_light: false }
        }
    }

    /// The colours of a cell's text and background.
    fn colours(self, cell: &Cell) -> (u32, u32) {
        let ink = self.shade(cell.fg).unwrap_or(self.ink);
        let ground = self.shade(cell.bg).unwrap_or(self.ground);
        if cell.modifier.contains(Modifier::REVERSED) { (ground, ink) } else { (ink, ground) }
    }

    /// The six hues of [`NAMED`] are too pale for a white background, so a light terminal has them at half their brightness.
    fn shade(self, colour: Color) -> Option<u32> {
        let is_hue = NAMED[1..=6].iter().any(|(name, _)| *name == colour);
        let [_, red, green, blue] = rgb(colour)?.to_be_bytes();
        let divisor = if self.is_light && is_hue { 2 } else { 1 };
        Some(u32::from_be_bytes([0, red / divisor, green / divisor, blue / divisor]))
    }
}

/// The first 16 colours of a terminal.
const NAMED: [(Color, u32); 16] = [
    (Color::Black, 0x0000_0000),
    (Color::Red, 0x00f4_7067),
    (Color::Green, 0x0056_d364),
    (Color::Yellow, 0x00e3_b341),
    (Color::Blue, 0x0053_9bf5),
    (Color::Magenta, 0x00d2_8cff),
    (Color::Cyan, 0x0039_c5cf),
    (Color::Gray, 0x00b1_bac4),
    (Color::DarkGray, 0x006e_7681),
    (Color::LightRed, 0x00ff_7b72),
    (Color::LightGreen, 0x007e_e787),
    (Color::LightYellow, 0x00f8_e3a1),
    (Color::LightBlue, 0x0079_c0ff),
    (Color::LightMagenta, 0x00e2_c5ff),
    (Color::LightCyan, 0x008a_e8f0),
    (Color::White, 0x00ff_ffff),
];

/// The screen at the cursor.
pub fn export(model: &mut Model) -> String {
    let terminal = Terminal::of(model);
    let [grounds, texts] = layers(&painted(model, SIZE), terminal);
    file(SIZE, terminal, &format!("{}\n{}", grounds.join("\n"), texts.join("\n")))
}

/// The elements of a screen: its backgrounds, and the texts above them.
pub(super) fn layers(buffer: &Buffer, terminal: Terminal) -> [Vec<String>; 2] {
    let colours = |cell| terminal.colours(cell);
    let (mut grounds, mut texts) = (Vec::new(), Vec::new());
    for line in 0..buffer.area.height {
        let cells: Vec<(u16, &Cell)> = written(buffer, line).collect();
        let y = MARGIN + line * LINE;
        for run in cells.chunk_by(|one, other| colours(one.1).1 == colours(other.1).1) {
            let ((x, width), (_, ground)) = (extent(run), colours(run[0].1));
            grounds.extend((ground != terminal.ground).then(|| {
                format!(
                    "<rect x='{x}' y='{y}' width='{width}' height='{LINE}' fill='#{ground:06x}'/>"
                )
            }));
        }
        texts.extend(
            cells
                .chunk_by(|one, other| joins(one.1, other.1))
                .filter_map(|run| text(run, y, terminal)),
        );
    }
    [grounds, texts]
}

/// The file for a screen of this size.
pub(super) fn file((columns, lines): (u16, u16), terminal: Terminal, elements: &str) -> String {
    let ground = terminal.ground;
    let width = columns * COLUMN + 2 * MARGIN;
    let height = lines * LINE + 2 * MARGIN;
    format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {width} {height}' width='{width}' height='{height}' xml:space='preserve'>\n\
         <style>text{{font-family:Menlo,'DejaVu Sans Mono',Consolas,monospace;font-size:15px;white-space:pre}}</style>\n\
         <rect width='100%' height='100%' rx='8' fill='#{ground:06x}'/>\n{elements}\n</svg>\n"
    )
}

/// Whether two cells can be one text. A symbol may come from another font, with another width.
fn joins(one: &Cell, other: &Cell) -> bool {
    let (left, right) = (one.symbol(), other.symbol());
    one.style() == other.style() && (left == right || (left.is_ascii() && right.is_ascii()))
}

/// The left end and the width of these cells.
fn extent(run: &[(u16, &Cell)]) -> (u16, u16) {
    let columns: u16 = run.iter().map(|(_, cell)| cell.cell_width().max(1)).sum();
    (MARGIN + run[0].0 * COLUMN, columns * COLUMN)
}

/// `None` if the cells are blank.
fn text(run: &[(u16, &Cell)], top: u16, terminal: Terminal) -> Option<String> {
    let is_written = |(_, cell): &(u16, &Cell)| cell.symbol() != " ";
    let run = &run[run.iter().position(is_written)?..=run.iter().rposition(is_written)?];
    let ((x, width), y, cell) = (extent(run), top + 14, run[0].1);
    let styles = [
        (Modifier::BOLD, " font-weight='bold'"),
        (Modifier::DIM, " opacity='.6'"),
        (Modifier::ITALIC, " font-style='italic'"),
        (Modifier::UNDERLINED, " text-decoration='underline'"),
    ];
    let style = styles.map(|(flag, style)| if cell.modifier.contains(flag) { style } else { "" });
    let text = escaped(&run.iter().map(|(_, cell)| cell.symbol()).collect::<String>());
    let (ink, _) = terminal.colours(cell);
    let style = style.concat();
    Some(format!(
        "<text x='{x}' y='{y}' textLength='{width}' fill='#{ink:06x}'{style}>{text}</text>"
    ))
}

/// `None` for the terminal's default. Indices are those of xterm: 16 names, a cube of 216, and 24 greys.
fn rgb(colour: Color) -> Option<u32> {
    let [red, green, blue] = match colour {
        Color::Rgb(red, green, blue) => [red, green, blue],
        Color::Indexed(index @ 232..) => [8 + 10 * (index - 232); 3],
        Color::Indexed(index @ 16..) => {
            [36, 6, 1].map(|unit| [0, 95, 135, 175, 215, 255][usize::from((index - 16) / unit % 6)])
        }
        Color::Indexed(index) => return Some(NAMED[usize::from(index)].1),
        _ => return NAMED.iter().find(|(name, _)| *name == colour).map(|(_, rgb)| *rgb),
    };
    Some(u32::from_be_bytes([0, red, green, blue]))
}
