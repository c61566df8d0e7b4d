//! The scenario's description, its settings, and their effect.

use unicode_width::UnicodeWidthStr as _;

use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::branches::Branch;
use crate::state::model::Model;

use super::words;

/// The text that `a` opens.
pub(crate) fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let title = vec![theme.line(Tone::Title, &model.session().header().title)];
    let paragraphs = description(model).map(|line| vec![line]);
    let parts = [title, settings(model), effect(model, theme)].into_iter().chain(paragraphs);
    let parts = parts.chain([experiment(model)]);
    let parts: Vec<Vec<Line>> = parts.filter(|part| !part.is_empty()).collect();
    parts.join(&Line::default()).into_iter().flat_map(|line| line.wrap(width, 0)).collect()
}

/// The size of the run, its flags and bugs, and the parameters of its protocol.
fn experiment(model: &Model) -> Vec<Line> {
    let theme = &model.theme();
    let Some((source, case)) = model.source().zip(model.session().case()) else { return vec![] };
    let mut rows = vec![
        ("protocol", case.protocol.clone()),
        ("nodes", case.nodes.to_string()),
        ("clients", case.clients.count.to_string()),
        ("seed", case.seed.to_string()),
    ];
    if !model.is_free_play() {
        rows.push(("duration", words::short_time(case.stop_at)));
    }
    for change in &source.overrides {
        let label = change.option().unwrap_or(&change.key);
        if !["nodes", "clients", "duration"].contains(&label) {
            rows.push((label, change.value.clone()));
        }
    }
    let bugs = source.registry.get(&case.protocol).map_or(&[][..], |subject| subject.bugs());
    for bug in bugs.iter().filter(|bug| case.bugs.iter().any(|id| id == bug.id)) {
        rows.push(("bug", format!("{}: {}", bug.id, bug.summary)));
    }
    for (key, value) in case.parameters.as_object().into_iter().flatten() {
        let is_simple = !value.is_null() && !value.is_array() && !value.is_object();
        if is_simple && rows.iter().all(|(label, _)| label != key) {
            rows.push((key, value.as_str().map_or_else(|| value.to_string(), String::from)));
        }
    }
    let mut heading = theme.line(Tone::Title, "Settings of this run");
    if model.experiments.is_some() {
        heading = heading.then(Tone::Key, "   r").then(Tone::Plain, " edits its flags");
    }
    let widest = rows.iter().map(|(label, _)| label.width()).max().unwrap_or(0);
    let row = |(label, value): (&str, String)| {
        theme.line(Tone::Plain, format!("   {label}")).pad_to(widest + 6).then(Tone::Plain, value)
    };
    [heading].into_iter().chain(rows.into_iter().map(row)).collect()
}

/// Each setting with its key and its values.
fn settings(model: &Model) -> Vec<Line> {
    let theme = &model.theme();
    let settings = model.named_settings();
    let widest = settings.iter().map(|setting| setting.label.width()).max().unwrap_or(0);
    let mut lines = vec![];
    for (setting, key) in settings.iter().zip(1..) {
        let mut line = theme
            .line(Tone::Key, format!(" {key} "))
            .then(Tone::Plain, &setting.label)
            .pad_to(widest + 5);
        for (place, choice) in setting.choices.iter().enumerate() {
            if place == setting.current {
                line.add(Tone::Selected, format!("[{}]", choice.label));
            } else {
                line.add(Tone::Plain, format!(" {} ", choice.label));
            }
        }
        lines.push(line);
    }
    lines
}

/// The numbers and the verdict of the whole run, after those of its baseline.
fn effect(model: &Model, theme: &Theme) -> Vec<Line> {
    if model.is_free_play() || model.is_hiding() {
        return vec![];
    }
    let now = results(model.branches.here(), theme);
    let widest = now.iter().map(|(label, _)| label.width()).max().unwrap_or(0);
    let start = |label: &str| theme.line(Tone::Plain, format!("   {label}")).pad_to(widest + 6);
    let Some(before) = model.baseline().map(|branch| results(branch, theme)) else {
        return now.into_iter().map(|(label, value)| start(&label).and(value)).collect();
    };
    let column = before.iter().map(|(_, value)| value.width()).fold(6, usize::max) + 3;
    let row = |label: &str, was: Line, is: Line| start(label).and(was.pad_to(column)).and(is);
    let mut lines =
        vec![row("", theme.line(Tone::Title, "before"), theme.line(Tone::Title, "now"))];
    for (label, value) in now {
        let was = before.iter().find(|(other, _)| *other == label).map(|(_, was)| was.clone());
        lines.push(row(&label, was.unwrap_or_default(), value));
    }
    lines
}

fn results(branch: &Branch, theme: &Theme) -> Vec<(String, Line)> {
    let session = &*branch.session;
    let numbers = branch.source.as_ref().zip(session.case()).and_then(|(source, case)| {
        Some(source.scenario.numbers(source.registry.get(&case.protocol)?, case, session.report()))
    });
    let (sign, tone, ending) = words::ending(session, theme);
    let failure = session.report().violation.as_ref().filter(|failure| !failure.is_goal());
    let rule = failure.map(|failure| format!(": {}", failure.rule)).unwrap_or_default();
    let numbers = numbers
        .into_iter()
        .flatten()
        .map(|number| (number.label, theme.line(Tone::Plain, number.text)));
    let all = numbers
        .chain([("the run ends".into(), theme.line(tone, format!("{sign} {ending}{rule}")))]);
    let known = |value| {
        if session.is_complete() { value } else { theme.line(Tone::Faint, theme.signs.ellipsis) }
    };
    all.map(|(label, value)| (label, known(value))).collect()
}

/// The paragraphs of the description.
fn description(model: &Model) -> impl Iterator<Item = Line> {
    let theme = model.theme();
    let about = model.source().map_or("", |source| source.scenario.about());
    about.split("\n\n").map(move |paragraph| {
        // Code is between backticks.
        let tones = [Tone::Plain, Tone::Story].into_iter().cycle();
        let pieces = paragraph.split('`').zip(tones);
        pieces
            .fold(theme.empty_line(), |line, (text, tone)| line.then(tone, text.replace('\n', " ")))
    })
}
