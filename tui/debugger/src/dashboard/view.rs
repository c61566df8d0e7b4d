//! Draws the dashboard as a pure function of its state.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use orrery_run::verdict::Verdict;
use orrery_search::sweep::{FailedSeed, Reached};

use crate::input::keys::{self, Context};
use crate::panes::header::hint_line;
use crate::panes::words::verdict_sign;
use crate::render::frame::{self, Caption};
use crate::render::layout::SMALLEST;
use crate::render::text::{Line, Pen, draw_lines, grouped};
use crate::render::theme::{Theme, Tone};
use crate::render::view::too_small;

use super::{Dashboard, Part, State};

/// The smallest screen with both panes.
const BOTH: (u16, u16) = (80, 24);
/// The smallest width at which the panes are side by side.
const BESIDE: u16 = 110;
/// Lines above the panes.
const HEAD: u16 = 3;

/// Draws the dashboard.
pub(super) fn draw(dashboard: &Dashboard, area: Rect, buffer: &mut Buffer) {
    let settings = &dashboard.settings;
    let theme = Theme::new(settings.theme, settings.is_ascii);
    if area.width < SMALLEST.0 || area.height < SMALLEST.1 {
        return too_small(&theme, area, buffer);
    }
    let width = usize::from(area.width);
    let head =
        [heading(dashboard, &theme), bar(dashboard, &theme, width), verdicts(dashboard, &theme)];
    draw_lines(&mut Pen::new(buffer, Rect { height: HEAD, ..area }, &theme), &head, 0);
    for (part, place) in places(dashboard.focus, area) {
        draw_part(dashboard, &theme, (part, place), buffer);
    }
    let foot = Rect { y: area.bottom() - 1, height: 1, ..area };
    let line = match &dashboard.message {
        Some((tone, text)) => Line::of(*tone, format!(" {text}")),
        None => hint_line(keys::hints(Context::Sweep), &theme, width),
    };
    Pen::new(buffer, foot, &theme).line(0, 0, &line);
}

/// Where the panes are.
fn places(focus: Part, area: Rect) -> Vec<(Part, Rect)> {
    let body = Rect { y: area.y + HEAD, height: area.height - HEAD - 1, ..area };
    if area.width < BOTH.0 || area.height < BOTH.1 {
        return vec![(focus, body)];
    }
    let (failures, coverage) = if BESIDE <= area.width {
        let width = area.width * 11 / 20;
        let right = Rect { x: body.x + width, width: body.width - width, ..body };
        (Rect { width, ..body }, right)
    } else {
        let height = body.height / 2;
        let below = Rect { y: body.y + height, height: body.height - height, ..body };
        (Rect { height, ..body }, below)
    };
    vec![(Part::Failures, failures), (Part::Coverage, coverage)]
}

/// How many lines of a pane are seen on a screen of that size.
pub(super) fn page(part: Part, (width, height): (u16, u16)) -> usize {
    if width < SMALLEST.0 || height < SMALLEST.1 {
        return 1;
    }
    let places = places(part, Rect::new(0, 0, width, height));
    let place = places.into_iter().find(|(shown, _)| *shown == part);
    place.map_or(1, |(_, place)| usize::from(place.height.saturating_sub(2)).max(1))
}

fn heading(dashboard: &Dashboard, theme: &Theme) -> Line {
    let header = dashboard.sweep.header();
    let [from, to] = header.seeds;
    let bar = format!(" {} ", theme.signs.bar);
    let (sign, word, tone) = match dashboard.state() {
        State::Running => (theme.signs.is_playing, "running", Tone::Good),
        State::Stopped => (theme.signs.is_paused, "stopped", Tone::Fault),
        State::Complete => (theme.signs.good, "complete", Tone::Good),
    };
    let mut line = Line::of(Tone::Title, " sweep ").then(Tone::Title, header.what.clone());
    line.add(Tone::Plain, format!(" seeds {from}..{to}"));
    if !header.shard.is_whole() {
        line.add(Tone::Plain, format!(" shard {}", header.shard));
    }
    line.then(Tone::Frame, bar).then(tone, format!("{sign} {word}"))
}

/// The progress, as a bar and in numbers.
fn bar(dashboard: &Dashboard, theme: &Theme, width: usize) -> Line {
    let (done, all) = (dashboard.sweep.runs(), dashboard.sweep.header().runs());
    let percent = u128::from(done) * 100 / u128::from(all.max(1));
    let mut words = format!(" {} of {} runs, {percent} %", grouped(done), grouped(all));
    if dashboard.state() == State::Running {
        let left = dashboard.pace.left(all - done.min(all));
        for part in dashboard.pace.rate().into_iter().chain(left) {
            words.extend([", ", &part]);
        }
    }
    let cells = width.saturating_sub(words.chars().count() + 2).min(40);
    let full = (cells as u128 * u128::from(done) / u128::from(all.max(1))) as usize;
    let [whole, rest] = [theme.signs.levels[7], theme.signs.future];
    Line::of(Tone::Plain, " ")
        .then(Tone::Focus, whole.repeat(full))
        .then(Tone::Faint, rest.repeat(cells.saturating_sub(full)))
        .then(Tone::Plain, words)
}

fn verdicts(dashboard: &Dashboard, theme: &Theme) -> Line {
    let (report, expected) = (dashboard.sweep.report(), dashboard.sweep.header().expected);
    let mut line = Line::of(Tone::Plain, " ");
    for verdict in [Verdict::Pass, Verdict::Fail, Verdict::Unknown, Verdict::Error] {
        let count = report.counts.get(verdict.word()).copied().unwrap_or(0);
        if 0 < count || verdict == expected {
            let (sign, tone) = verdict_sign(verdict, theme);
            line.add(tone, format!("{sign} {} {verdict}   ", grouped(count)));
        }
    }
    line.then(Tone::Faint, format!("expected: {expected}"))
}

fn draw_part(
    dashboard: &Dashboard,
    theme: &Theme,
    (part, place): (Part, Rect),
    buffer: &mut Buffer,
) {
    let is_focused = dashboard.focus == part;
    let height = usize::from(place.height.saturating_sub(2));
    let width = usize::from(place.width.saturating_sub(2));
    let (name, lines, offset) = match part {
        Part::Failures => {
            let lines = failures(dashboard, theme, width);
            (failures_title(dashboard), lines, dashboard.chosen.saturating_sub(height / 2))
        }
        Part::Coverage => {
            (String::from("Coverage"), coverage(dashboard, theme, width), dashboard.scroll)
        }
    };
    let offset = offset.min(lines.len().saturating_sub(height));
    let tone = if is_focused { Tone::Focus } else { Tone::Title };
    let title = Line::of(tone, format!("{name} "));
    let position = frame::position(offset, height, lines.len());
    let inner = frame::draw(&Caption { title, position, is_focused }, theme, place, buffer);
    draw_lines(&mut Pen::new(buffer, inner, theme), &lines, offset);
}

fn failures_title(dashboard: &Dashboard) -> String {
    let report = dashboard.sweep.report();
    let (failed, shown) = (report.failed, report.failures.len() as u64);
    match failed {
        0 => String::from("Not as expected: none"),
        _ if shown < failed => {
            format!("Not as expected: {}, the first {}", grouped(failed), grouped(shown))
        }
        _ => format!("Not as expected: {}", grouped(failed)),
    }
}

/// A line for each run that was not as expected.
fn failures(dashboard: &Dashboard, theme: &Theme, width: usize) -> Vec<Line> {
    let failures = &dashboard.sweep.report().failures;
    if failures.is_empty() {
        let expected = dashboard.sweep.header().expected;
        let text = format!("Every run so far ends `{expected}`, as the scenario expects.");
        return Line::of(Tone::Plain, text).wrap(width, 0);
    }
    let digits = failures.last().map_or(1, |failure| failure.seed.to_string().len());
    let line = |(place, failure): (usize, &FailedSeed)| {
        let is_chosen = place == dashboard.chosen && dashboard.focus == Part::Failures;
        let (cursor, tone) =
            if is_chosen { (theme.signs.cursor, Tone::Selected) } else { (" ", Tone::Title) };
        let (sign, verdict) = verdict_sign(failure.verdict, theme);
        Line::of(Tone::Focus, format!("{cursor} "))
            .then(tone, format!("seed {:<digits$}", failure.seed))
            .then(verdict, format!(" {sign} "))
            .then(Tone::Plain, format!("{}: ", failure.found_by))
            .then(Tone::Faint, failure.fact.clone())
    };
    failures.iter().enumerate().map(line).collect()
}

/// The probes that were reached and the faults that had an effect.
pub(super) fn coverage(dashboard: &Dashboard, theme: &Theme, width: usize) -> Vec<Line> {
    let (report, runs) = (dashboard.sweep.report(), dashboard.sweep.runs());
    let mut lines = Vec::new();
    let reached = |name: &String, reached: &Reached| {
        let (sign, tone) = match reached.runs {
            0 => (theme.signs.lost, Tone::Bad),
            _ => (theme.signs.good, Tone::Good),
        };
        let share = match reached.runs {
            0 => String::from("never"),
            some => format!("{} %", (some * 100).div_ceil(runs.max(1))),
        };
        row((sign, tone), name, &share, width, theme)
    };
    for (title, all) in [("goals", &report.goals), ("probes", &report.probes)] {
        if all.is_empty() {
            continue;
        }
        let some = all.values().filter(|reached| 0 < reached.runs).count();
        let text = format!("{some} of {} {title} reached, with their share of runs:", all.len());
        lines.push(Line::of(Tone::Title, text));
        lines.extend(all.iter().map(|(name, one)| reached(name, one)));
    }
    if !report.ledger.is_empty() {
        lines.push(Line::of(
            Tone::Title,
            "Faults that changed something, of the runs that had them:",
        ));
    }
    for (name, family) in &report.ledger {
        let (sign, tone) = match family.runs_effective {
            0 => (theme.signs.lost, Tone::Bad),
            _ => (theme.signs.good, Tone::Good),
        };
        let of = family.runs.max(family.runs_effective);
        let numbers = format!("{} of {}", grouped(family.runs_effective), grouped(of));
        lines.push(row((sign, tone), name, &numbers, width, theme));
    }
    if lines.is_empty() {
        lines.push(Line::of(Tone::Plain, "The scenario has neither goals, probes nor faults."));
    }
    lines
}

/// A sign, a name, and a number to the right.
fn row((sign, tone): (&str, Tone), name: &str, number: &str, width: usize, theme: &Theme) -> Line {
    let room = width.saturating_sub(number.chars().count() + 4);
    let name = orrery_check::text::clip(name, room, theme.signs.ellipsis);
    let line = Line::of(tone, format!("{sign} ")).then(Tone::Plain, name);
    line.pad_to(width.saturating_sub(number.chars().count() + 1)).then(tone, number)
}
