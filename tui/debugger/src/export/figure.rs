//! The protocol's figure as SVG.

use orrery_explain::figure::{
    Chart, Circle, Figure, Grid, Layout, RADIUS, Shape, Span, point, scaled, seconds,
};
use orrery_sim::figure::{Stage, TURN, Tone};

use crate::render::text::Line;
use crate::state::model::Model;

use super::escaped;

/// The pixels of one character of the grid.
const COLUMN: usize = 12;
const LINE: usize = 34;
/// The height of a line that has only dots.
const DOT_LINE: usize = 24;
/// The pixels between two pictures, and around them.
const MARGIN: usize = 24;
/// The radius of a ring or graph.
const CIRCLE: i64 = 150;
/// The number of columns of a chart.
const SLICES: usize = 100;

/// The colours of series. White text is legible on each.
pub const SERIES: [&str; 6] = ["#0072b2", "#a86400", "#007a5a", "#a8487e", "#5b4bb7", "#c2410c"];

pub(super) const STYLE: &str = "\
.fig text{font:20px monospace;white-space:pre;fill:currentColor}.fig .h{font-weight:bold}\
.fig .c{text-anchor:middle}.fig .r{text-anchor:end}.fig .s{font-size:14px}.fig .w{fill:#fff}\
.fig .solid{fill:currentColor}.fig .half{fill:currentColor;fill-opacity:.2;stroke:currentColor;stroke-width:3}\
.fig .open{fill:#fff;stroke:currentColor;stroke-width:2;stroke-dasharray:5 3}\
.fig .edge{fill:none;stroke:currentColor;stroke-width:1.5}.fig .new{fill:#ffe37a}";

/// The colours of a figure in a dark scheme.
const DARK: &str = "<style>@media(prefers-color-scheme:dark){\
svg>rect,.fig .w,.fig .open{fill:#0d1117}.fig .new{fill:#4d3f08}[color='#222']{color:#e6edf3}\
[color='#80868e']{color:#9ba4ae}[color='#c76a00']{color:#f0a04b}[color='#1b7a3d']{color:#56d364}\
[color='#c4281f']{color:#ff7b72}[color='#0072b2']{color:#6cb6ff}[color='#a86400']{color:#e3b341}\
[color='#007a5a']{color:#4fd1a5}[color='#a8487e']{color:#ff9bce}[color='#5b4bb7']{color:#c8a2ff}\
[color='#c2410c']{color:#ffa06b}}</style>";

/// SVG elements that can be drawn in any order.
#[derive(Default)]
pub(super) struct Picture {
    pub(super) width: usize,
    pub(super) height: usize,
    pub(super) elements: Vec<String>,
}

impl Picture {
    fn add(&mut self, tone: Tone, shapes: &str) {
        let colour = match tone {
            Tone::Faint => "#80868e",
            Tone::Plain => "#222",
            Tone::Warning => "#c76a00",
            Tone::Good => "#1b7a3d",
            Tone::Bad => "#c4281f",
            Tone::Series(number) => SERIES[(number % SERIES.len() as u64) as usize],
        };
        self.elements.push(format!("<g color='{colour}'>{shapes}</g>"));
    }
}

/// The nodes, the ring or graph, and the chart at the cursor. What differs from `before` is marked.
pub(super) fn pictures(model: &Model, before: Option<&Figure>) -> [Picture; 3] {
    let view = model.session().view();
    let figure = model.session().figure().annotated(view);
    let before = before.map(|before| before.clone().annotated(view));
    // A large crowd fills the height, which leaves out the table.
    let height =
        if 32 < figure.nodes.len() { (figure.nodes.len().isqrt() / 2 + 6).min(50) } else { 34 };
    let layout = Layout {
        width: 100,
        height,
        is_ascii: true,
        against: before.as_ref(),
        ..Layout::default()
    };
    let circle = Circle::of(&figure).map(|shown| circle(&shown, &figure)).unwrap_or_default();
    let chart = model.chart(&figure).as_ref().map(chart).unwrap_or_default();
    [nodes(&figure.nodes_grid(&layout)), circle, chart]
}

/// The pictures after `event` side by side, with the narration below.
pub(super) fn slide(model: &mut Model, event: u64) -> Picture {
    model.go(event - 1);
    let before = model.session().figure();
    model.go(event);
    let mut slide = Picture { width: MARGIN, ..Picture::default() };
    for picture in pictures(model, Some(&before)).into_iter().filter(|picture| 0 < picture.width) {
        let (x, shapes) = (slide.width, picture.elements.join("\n"));
        slide.elements.push(format!("<g transform='translate({x} {MARGIN})'>{shapes}</g>"));
        slide.width += picture.width + MARGIN;
        slide.height = slide.height.max(picture.height + 2 * MARGIN);
    }
    slide.width = slide.width.max(60 * COLUMN);
    let told = model.narration().map(|(_, text)| text);
    for text in model.note(event).into_iter().chain(told.as_deref()) {
        for line in
            Line::of(crate::render::theme::Tone::Plain, text).wrap(slide.width / COLUMN - 4, 0)
        {
            let text: String = line.pieces().iter().map(|(_, text)| escaped(text)).collect();
            let y = slide.height + 10;
            slide.add(Tone::Plain, &format!("<text x='{MARGIN}' y='{y}'>{text}</text>"));
            slide.height += LINE;
        }
    }
    slide
}

/// A file with a slide alone. It follows the reader's colour scheme.
pub(super) fn alone(mut slide: Picture) -> String {
    slide.elements.push(DARK.into());
    file(&slide, &Picture::default())
}

/// A file with a slide, and below it another picture.
pub(super) fn file(slide: &Picture, below: &Picture) -> String {
    let (width, top) = (slide.width.max(below.width), slide.height);
    let height = top + below.height;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" height=\"{height}\">\n\
         <style>{STYLE}</style>\n<rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n\
         <g transform=\"translate(0 {top})\">{}</g>\n<g class=\"fig\">{}</g>\n</svg>\n",
        below.elements.concat(),
        slide.elements.join("\n")
    )
}

fn nodes(grid: &Grid) -> Picture {
    let mut picture = Picture { width: (grid.width() + 2) * COLUMN, ..Picture::default() };
    for line in &grid.lines {
        let is_dots = line.iter().all(|span| span.shape == Shape::Dot);
        let pitch = line.get(1).map_or(DOT_LINE, |second| second.x * COLUMN);
        let height = if is_dots { pitch } else { LINE };
        for span in line {
            picture.add(span.tone, &shape(span, picture.height, height));
        }
        picture.height += height;
    }
    picture
}

/// A span in the line that begins at `top`.
fn shape(span: &Span, top: usize, height: usize) -> String {
    let (x, width) = (span.x * COLUMN + COLUMN / 2, (span.end() - span.x) * COLUMN);
    let rect = |class: &str, inset: usize| {
        let (x, y) = (x + inset, top + inset);
        let [width, height] = [width, height].map(|size| size.saturating_sub(2 * inset));
        format!("<rect class='{class}' x='{x}' y='{y}' width='{width}' height='{height}' rx='4'/>")
    };
    let text = |class: &str, x: usize, text: &str| {
        format!("<text class='{class}' x='{x}' y='{}'>{}</text>", top + 24, escaped(text))
    };
    let mark =
        if span.is_changed && span.shape != Shape::Dot { rect("new", 0) } else { String::new() };
    mark + &match span.shape {
        Shape::Text => text("", x, &span.text),
        Shape::Heading => text("h", x, &span.text),
        Shape::Dot => {
            let radius = height.min(DOT_LINE) * if span.tone == Tone::Faint { 2 } else { 4 } / 10;
            let (x, y) = (x + COLUMN / 2, top + height / 2);
            let class = if span.tone == Tone::Bad { "open" } else { "solid" };
            format!("<circle class='{class}' cx='{x}' cy='{y}' r='{radius}'/>")
        }
        Shape::Slot(stage) => {
            let (fill, ink) = match stage {
                Stage::Accepted => ("open", "c"),
                Stage::Committed => ("half", "c"),
                Stage::Applied => ("solid", "c w"),
            };
            rect(fill, 3) + &text(ink, x + width / 2, span.text[1..span.text.len() - 1].trim_end())
        }
    }
}

/// The centre and the width of each small text in a picture.
#[derive(Default)]
struct Labels(Vec<((i64, i64), usize)>);

impl Labels {
    /// Writes `text` at the first of `places` where it covers no other. Without such a place, it becomes a tooltip.
    fn put(&mut self, class: &str, text: &str, places: &[(i64, i64)]) -> String {
        let (width, text) = (9 * text.chars().count() + 2, escaped(text));
        let is_free = |(x, y): &(i64, i64)| {
            self.0.iter().all(|((its_x, its_y), its_width)| {
                width + its_width <= 2 * x.abs_diff(*its_x) as usize || 14 <= y.abs_diff(*its_y)
            })
        };
        let Some((x, y)) = places.iter().copied().find(is_free) else {
            return format!("<title>{text}</title>");
        };
        self.0.push(((x, y), width));
        format!("<text class='{class}' x='{x}' y='{y}' dy='5'>{text}</text>")
    }
}

fn circle(circle: &Circle<'_>, figure: &Figure) -> Picture {
    let has_badges = figure.nodes.iter().any(|node| node.sketch.badge.is_some());
    let room_for_badges = if has_badges { 24 } else { 0 };
    let centre = CIRCLE + 50 + room_for_badges;
    let size = 2 * centre.unsigned_abs() as usize;
    let mut picture = Picture { width: size, height: size, elements: vec![] };
    let at = |position: u32, radius: i64| {
        let (x, y) = point(position);
        (centre + x * radius / RADIUS, centre + y * radius / RADIUS)
    };
    if circle.is_ring {
        let ring = format!("<circle class='edge' cx='{centre}' cy='{centre}' r='{CIRCLE}'/>");
        picture.add(Tone::Faint, &ring);
    }
    let mut labels = Labels::default();
    for (from, to, label) in &circle.edges {
        let ((x, y), (to_x, to_y)) = (at(*from, CIRCLE), at(*to, CIRCLE));
        let (right, down) = (to_x - x, to_y - y);
        let length = (right * right + down * down).isqrt().max(1);
        // A point that lies `back` pixels before the end, and `aside` pixels beside the edge.
        let near = |back: i64, aside: i64| {
            let x = to_x - (right * back + down * aside) / length;
            (x, to_y - (down * back - right * aside) / length)
        };
        let [tip, left, right] =
            [near(9, 0), near(19, 4), near(19, -4)].map(|(x, y)| format!("{x} {y}"));
        let places = [26, -26, 44].map(|aside| near(length / 2, aside));
        let words =
            labels.put("c s", &label.text, if circle.edges.len() <= 8 { &places } else { &[] });
        let arrow = format!("<path class='edge' d='M{x} {y}L{tip}M{left}L{tip}L{right}'/>");
        picture.add(label.tone, &(words + &arrow));
    }
    let is_legible = figure.marks().count() <= 40;
    for (position, mark) in figure.marks() {
        let [(x, y), (to_x, to_y), places @ ..] =
            [0, 10, 25, 42, 59].map(|depth| at(*position, CIRCLE - depth));
        let text = labels.put("c s", &mark.text, if is_legible { &places } else { &[] });
        picture.add(mark.tone, &format!("{text}<path class='edge' d='M{x} {y}L{to_x} {to_y}'/>"));
    }
    if let Some((_, path)) = figure.path() {
        let text = escaped(&path.caption);
        picture
            .add(Tone::Plain, &format!("<text class='c s' x='{centre}' y='{size}'>{text}</text>"));
        picture.height += MARGIN;
    }
    for (position, node, tone) in &circle.places {
        let (x, y) = at(*position, CIRCLE);
        // A name moves along the circle, in hundredths of a turn.
        let places = [0, 1, 99, 2, 98, 3, 97]
            .map(|by| at(position % TURN + by * TURN / 100, CIRCLE + 27 + room_for_badges / 2));
        let badge = figure.nodes[node.index()].sketch.badge;
        let text = badge.map_or_else(|| node.to_string(), |(_, badge)| format!("{node}:{badge}"));
        let name =
            labels.put("c s h", &text, if circle.places.len() <= 40 { &places } else { &[] });
        picture.add(*tone, &format!("{name}<circle class='solid' cx='{x}' cy='{y}' r='6'/>"));
    }
    picture
}

fn chart(chart: &Chart<'_>) -> Picture {
    let (left, top, bottom, column) = (70, 50, 210, 3);
    let right = left + SLICES * column;
    let title = chart.title();
    let width = (right + MARGIN).max(left + title.chars().count() * 9);
    let mut picture = Picture { width, height: bottom + MARGIN, elements: vec![] };
    let (values, (low, high)) = chart.slices(SLICES);
    picture.add(
        Tone::Plain,
        &format!("<text class='s h' x='{left}' y='24'>{}</text>", escaped(&title)),
    );
    let [highest, lowest] = [high, low].map(|bound| chart.curve.decimal(bound));
    let axes = format!(
        "<path class='edge' d='M{left} {top}V{bottom}H{right}'/>\
         <text class='s r' x='{left}' y='{top}' dx='-5' dy='10'>{highest}</text>\
         <text class='s r' x='{left}' y='{bottom}' dx='-5'>{lowest}</text>\
         <text class='s r' x='{right}' y='{bottom}' dy='18'>{}</text>",
        seconds(chart.end())
    );
    picture.add(Tone::Faint, &axes);
    for (slice, value) in values.into_iter().enumerate() {
        let height = value.map_or(0, |value| scaled(value, (low, high), bottom - top));
        let x = left + slice * column;
        let bar = format!("<path class='solid' d='M{x} {bottom}v-{height}h{column}.5v{height}z'/>");
        picture.add(Tone::Series(0), &bar);
    }
    picture
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_takes_its_first_free_place_or_becomes_a_tooltip() {
        let (mut labels, places) = (Labels::default(), [(0, 0), (10, 0), (0, 14)]);
        assert!(labels.put("c", "n1", &places).contains("x='0' y='0'"));
        assert!(labels.put("c", "n2", &places).contains("x='0' y='14'"));
        assert_eq!(labels.put("c", "<n3>", &places), "<title>&lt;n3&gt;</title>");
    }
}
