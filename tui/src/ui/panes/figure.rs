//! The protocol's figure at the cursor, with the narration below it.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use orrery_harness::figure::{Grid, Layout, Shape, Span};
use orrery_harness::standing::lasting_faults;
use orrery_sim::NodeId;

use crate::ui::input::action::Pane;
use crate::ui::navigation::landmarks::Landmarks;
use crate::ui::render::frame::{self, Caption};
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

use super::words;

/// The fewest lines for the narration.
const CAPTION: usize = 2;
/// The lines that the figure keeps, however long the narration is.
const LOWEST: usize = 4;

/// The lines that the pane needs, if it may have `height` of them.
pub fn height(model: &Model, width: usize, height: usize) -> usize {
    let caption = caption_height(model, width, height);
    let room = height.saturating_sub(caption);
    // Heading and legend come and go. The pane keeps its size.
    let table = (model.session().header().nodes as usize + 2).min(room);
    grid(model, width, room).height().max(table) + caption
}

/// Why the run makes no progress at the cursor.
pub(super) fn stall(model: &Model) -> Option<Line> {
    // A run without goals can end blocked, and still pass.
    let event = model.index().violation().unwrap_or(model.last());
    let is_here = model.is_free_play() || event == model.cursor();
    is_here.then(|| words::stall(model))?
}

/// Whether the pane is on the screen, and has room for all that is below the figure.
pub(super) fn tells_all(model: &Model, theme: &Theme) -> bool {
    let place =
        crate::ui::render::view::arrangement_now(model).and_then(|all| all.place(Pane::Figure));
    place.is_some_and(|place| {
        let [width, height] = inner_size(place);
        wrapped_caption(model, theme, width).len() <= caption_height(model, width, height)
    })
}

fn inner_size(area: Rect) -> [usize; 2] {
    [area.width, area.height].map(|all| usize::from(all.saturating_sub(2)))
}

fn wrapped_caption(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    caption_lines(model, theme).into_iter().flat_map(|line| line.wrap(width, 2)).collect()
}

fn caption_height(model: &Model, width: usize, height: usize) -> usize {
    let is_narrated =
        model.is_narrated() || model.branches.here().marks.values().any(|note| !note.is_empty());
    if !is_narrated && stall(model).is_none() {
        return model.session().remarks().len().min(height.saturating_sub(LOWEST));
    }
    let theme = model.theme();
    wrapped_caption(model, &theme, width).len().min(height.saturating_sub(LOWEST)).max(CAPTION)
}

/// The faults that last at the cursor follow the title. There they take no line from the figure.
fn with_faults(mut title: Line, model: &Model) -> Line {
    for fault in lasting_faults(model.session().view()) {
        title.add(Tone::Fault, format!("{fault}. "));
    }
    title
}

fn grid(model: &Model, width: usize, height: usize) -> Grid {
    let view = model.session().view();
    let figure = model.session().figure().annotated(view);
    let before = model.drawing.before.clone().map(|before| before.annotated(view));
    // In free play, the table needs the room as its logs grow.
    let is_wanted = !model.is_free_play() || figure.is_crowd() || model.drawing.curve.is_some();
    let layout = Layout {
        width,
        height,
        is_ascii: model.settings.is_ascii,
        against: before.as_ref(),
        focus: Some(model.selected),
        chart: if is_wanted { model.chart(&figure) } else { None },
    };
    figure.grid_with(&layout, &wanted_nodes(model))
}

/// The nodes that a lesson points at, and that of the last sentence.
pub(super) fn wanted_nodes(model: &Model) -> Vec<NodeId> {
    let narrated =
        model.index().narrated_by(model.cursor()).and_then(|event| model.mark(event)?.node);
    let pointed =
        model.drawing.pointed.iter().filter_map(|part| part.split(' ').next()?.parse().ok());
    pointed.chain(narrated).collect()
}

/// Draws the pane with its frame.
pub fn draw(model: &Model, theme: &Theme, title: Line, area: Rect, buffer: &mut Buffer) {
    let [width, height] = inner_size(area);
    let room = height.saturating_sub(caption_height(model, width, height));
    let mut grid = grid(model, width, room);
    let offset = model.scroll[Pane::Figure.index()].min(grid.height().saturating_sub(room));
    let position = frame::position(offset, room, grid.height());
    let title = with_faults(title, model);
    let caption = Caption { title, position, is_focused: model.focus == Pane::Figure };
    let inner = frame::draw(&caption, theme, area, buffer);
    grid.lines.drain(..offset);
    grid.lines.truncate(room);
    let mut pen = Pen::new(buffer, inner, theme);
    draw_grid(&grid, (1, 1), &model.drawing.pointed, theme, &mut pen);
    let mut lines = wrapped_caption(model, theme, width);
    // The last line ends with an ellipsis if more follow.
    let rest = lines.split_off((height - room).saturating_sub(1).min(lines.len()));
    lines.extend(rest.into_iter().reduce(Line::and));
    for (line, y) in lines.iter().zip(room..) {
        pen.line(0, y, line);
    }
}

/// The column of the first box, or 0 if there is none.
fn first_box(grid: &Grid) -> usize {
    let is_box = |span: &&Span| span.node.is_some() && matches!(span.shape, Shape::Slot(_));
    grid.lines.iter().flatten().filter(is_box).map(|span| span.x).min().unwrap_or(0)
}

/// Draws a grid with its box width and line spacing scaled by these factors.
pub(crate) fn draw_grid(
    grid: &Grid,
    (across, down): (usize, usize),
    pointed: &[String],
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let fixed = first_box(grid);
    for (line, spans) in grid.lines.iter().enumerate() {
        let is_legend = line + 1 == grid.height() && spans.iter().all(|span| span.node.is_none());
        let across = if is_legend || fixed == 0 { 1 } else { across };
        let tall = if is_legend { 1 } else { (down - 1).max(1) };
        let scaled = |x: usize| x + x.saturating_sub(fixed) * (across - 1);
        let is_pointed = |span: &Span| pointed.iter().any(|part| is_meant(span, part));
        let signs = arrows(spans, is_pointed, pen.width(), theme);
        for (x, sign) in &signs {
            pen.put(scaled(*x), line * down + (tall - 1) / 2, Tone::Key, sign);
        }
        let emphasis = if signs.is_empty() { Modifier::UNDERLINED } else { Modifier::BOLD };
        for span in spans {
            let (mut x, y) = (scaled(span.x), line * down);
            if let Some(node) = span.node {
                pen.mark_node(node, x, y, span.text.chars().count());
            }
            let mut style = theme.figure_style(span);
            if is_pointed(span) {
                style = style.add_modifier(emphasis);
            }
            if matches!(span.shape, Shape::Slot(_)) {
                let width = span.end() - span.x;
                let wide = (width * across - 1).max(width);
                for y in y..y + tall {
                    pen.put_styled(x, y, style, &" ".repeat(wide));
                }
                x += (wide - width) / 2;
            }
            if span.is_changed {
                style = style.add_modifier(theme.style(Tone::Changed).add_modifier);
            }
            pen.put_styled(x, y + (tall - 1) / 2, style, &span.text);
        }
    }
}

/// The arrows beside the parts of a line that are pointed at, with their columns, where these are free. Reverse video would make
/// an accepted entry look committed.
fn arrows(
    spans: &[Span],
    is_pointed: impl Fn(&Span) -> bool,
    width: usize,
    theme: &Theme,
) -> Vec<(usize, &'static str)> {
    let mut arrows = vec![];
    for part in spans.chunk_by(|one, next| is_pointed(one) && is_pointed(next)) {
        if is_pointed(&part[0]) {
            let left = part.iter().map(|span| span.x).min().and_then(|x| x.checked_sub(1));
            arrows.extend(left.map(|x| (x, theme.signs.head_right)));
            arrows.extend(part.iter().map(Span::end).max().map(|x| (x, theme.signs.head_left)));
        }
    }
    arrows.retain(|(x, _)| *x < width && spans.iter().all(|it| !(it.x..it.end()).contains(x)));
    arrows
}

fn is_meant(span: &Span, part: &str) -> bool {
    let (first, rest) = part.split_once(' ').unwrap_or((part, ""));
    match first.parse() {
        Ok(node) => span.node == Some(node) && (rest.is_empty() || span.part == rest),
        Err(_) => span.part == part,
    }
}

/// What stands in place of the first sentence. The title may be false with other settings, so these replace it.
fn opening(model: &Model) -> String {
    let changed = model.changed_settings();
    if changed.is_empty() {
        return model.session().header().title.clone();
    }
    let words =
        changed.iter().map(|setting| format!("{}: {}", setting.label, setting.chosen().label));
    words.collect::<Vec<_>>().join(", ")
}

/// What only an observer of all nodes knows.
pub(super) fn remarks(model: &Model) -> Vec<Line> {
    let theme = &model.theme();
    model.session().remarks().iter().map(|remark| theme.line(Tone::Good, remark)).collect()
}

/// The user's note, the violation and the narration. The narration stays until the next one.
fn caption_lines(model: &Model, theme: &Theme) -> Vec<Line> {
    let here = words::shown_row(model, model.cursor());
    let mut lines = remarks(model);
    if let Some(rule) = here.and_then(|row| row.violation.clone()) {
        lines.push(theme.line(Tone::Violation, format!("! {rule}")));
    }
    lines.extend(stall(model));
    let note = model.note(model.cursor());
    lines.extend(note.map(|note| theme.line(Tone::Key, format!("Note: {note}"))));
    let is_story =
        model.landmarks == Landmarks::Narrated && model.index().violation() != Some(model.cursor());
    let told = is_story.then(|| model.told(model.cursor())).flatten();
    lines.push(match told.map(|text| (model.cursor(), text)).or_else(|| model.narration()) {
        None if !model.session().remarks().is_empty() => return lines,
        None => theme.line(Tone::Faint, opening(model)),
        Some((event, text)) if event == model.cursor() => {
            theme.line(Tone::Story, format!("{} {text}", theme.signs.story))
        }
        Some((event, text)) => theme.line(Tone::Faint, format!("#{event} {text}")),
    });
    lines
}
