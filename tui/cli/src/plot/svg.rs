//! Plots as SVG, one below the other.

use orrery_debugger::export::{SERIES, escaped};
use orrery_explain::figure::{decimal, scaled};

use super::Plot;

/// The edges of the area inside the axes, in pixels.
const LEFT: usize = 90;
const RIGHT: usize = 870;
const TOP: usize = 56;
const BOTTOM: usize = 296;
/// The height of a line of text.
const LINE: usize = 26;

pub(super) fn file(plots: &[Plot]) -> String {
    let (mut groups, mut height) = (vec![], 0);
    for (number, plot) in plots.iter().enumerate() {
        let mut shapes = axes(plot);
        for place in 0..plot.series.len() {
            let colour = SERIES[if plot.has_bars { number } else { place } % SERIES.len()];
            shapes.push(format!("<g color='{colour}' fill='{colour}'>{}</g>", series(plot, place)));
        }
        groups.push(format!("<g transform='translate(0 {height})'>{}</g>", shapes.join("\n")));
        height += BOTTOM + LINE * (2 + if plot.has_bars { 0 } else { plot.series.len() });
    }
    let width = RIGHT + 40;
    format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {width} {height}' width='{width}' height='{height}' \
         font-family='sans-serif' font-size='17' fill='#222'>\n<rect width='100%' height='100%' fill='#fff'/>\n{}\n</svg>\n",
        groups.join("\n")
    )
}

fn pitch(plot: &Plot) -> usize {
    ((RIGHT - LEFT) / plot.places.len()).max(2)
}

fn axes(plot: &Plot) -> Vec<String> {
    let (_, [high, low]) = plot.axis();
    let mut shapes = vec![format!(
        "<text x='{LEFT}' y='32' font-weight='bold'>{}</text>\
         <path d='M{LEFT} {TOP}V{BOTTOM}H{RIGHT}' fill='none' stroke='#666'/>\
         <text x='{LEFT}' y='{TOP}' dx='-8' dy='6' text-anchor='end'>{high}</text>\
         <text x='{LEFT}' y='{BOTTOM}' dx='-8' text-anchor='end'>{low}</text>",
        escaped(&plot.title)
    )];
    let widest = plot.places.iter().map(|place| place.chars().count()).max().unwrap_or(0);
    let every = (10 * widest + 20).div_ceil(pitch(plot));
    for (place, name) in plot.places.iter().enumerate().step_by(every) {
        let (x, name) = (LEFT + place * pitch(plot) + pitch(plot) / 2, escaped(name));
        shapes
            .push(format!("<text x='{x}' y='{BOTTOM}' dy='22' text-anchor='middle'>{name}</text>"));
    }
    shapes
}

fn series(plot: &Plot, number: usize) -> String {
    let ((name, values), (range, _), pitch) = (&plot.series[number], plot.axis(), pitch(plot));
    let height = |value: i64| BOTTOM - scaled(value, range, BOTTOM - TOP);
    let mut shapes = vec![];
    for (place, value) in values.iter().enumerate() {
        let Some(value) = *value else { continue };
        let (x, y) = (LEFT + place * pitch, height(value));
        let tip = format!(
            "<title>{}: {}</title>",
            escaped(&plot.places[place]),
            decimal(value, plot.scale)
        );
        if plot.has_bars {
            shapes
                .push(format!("<path d='M{x} {BOTTOM}V{y}h{}V{BOTTOM}z'>{tip}</path>", pitch - 1));
            continue;
        }
        let x = x + pitch / 2;
        shapes.push(format!("<circle cx='{x}' cy='{y}' r='4'>{tip}</circle>"));
        if let Some(next) = values.get(place + 1).copied().flatten().map(height) {
            let to = x + pitch;
            shapes.push(format!(
                "<path d='M{x} {y}L{to} {next}' stroke='currentColor' stroke-width='2'/>"
            ));
        }
    }
    if !plot.has_bars {
        let y = BOTTOM + LINE * (2 + number);
        shapes.push(format!("<text x='{LEFT}' y='{y}'>&#9679; {}</text>", escaped(name)));
    }
    shapes.concat()
}
