//! The help: all keys, from their table, and what the signs mean. Other texts over the panes are drawn the same way.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::ui::input::action::Action;
use crate::ui::input::key::Key;
use crate::ui::input::keys::{Context, Group, KEYS, key_of};
use crate::ui::render::frame::{self, Caption};
use crate::ui::render::text::{Line, Pen, draw_lines};
use crate::ui::render::theme::{Theme, Tone};

/// Cells for the keys.
const KEYS_WIDTH: usize = 14;

/// The keys that a first lecture needs.
const FIRST: [(Action, &str); 10] = [
    (Action::NextLandmark, "go to the next important event"),
    (Action::PreviousLandmark, "go back to the one before"),
    (Action::Next, "step one event forward"),
    (Action::Previous, "step one event back"),
    (Action::Play, "play and pause"),
    (Action::Intervene, "crash a node, partition the network, make a request"),
    (Action::Undo, "undo that"),
    (Action::Toggle, "read about the scenario, and change its settings"),
    (Action::Explain, "explain a violation, or a lack of progress"),
    (Action::Quit, "quit"),
];

/// The keys that differ in the story view.
const STORY: [(&str, &str); 11] = [
    (
        "Enter Right",
        "the next headline, after the messages that cause it; a second press skips them",
    ),
    ("[ Left", "the headline before"),
    ("X", "open a fold such as `17 entries are committed`, or close it"),
    ("{ }", "jump along the timeline; a click goes to a time"),
    ("r", "edit the flags in the first line, and run them"),
    ("Space", "play headline after headline"),
    ("Tab", "the debugger, also for later runs; P leads back"),
    ("E", "ask whether something can happen from here"),
    ("Up Down", "free play: choose a message or a timer for Enter"),
    ("1 to 9", "free play: deliver that message, or fire that timer"),
    ("x", "free play: lose the chosen message"),
];

/// The text of the help in the story view.
pub(in crate::ui) fn story_lines(theme: &Theme, width: usize) -> Vec<Line> {
    let mut all = vec![Line::of(Tone::Title, "The story view")];
    all.extend(STORY.iter().flat_map(|(keys, meaning)| entry(Tone::Key, keys, meaning, width)));
    all.push(Line::default());
    all.extend(lines(theme, width));
    all
}

/// Draws a text over the panes.
pub fn draw(
    title: &str,
    lines: &[Line],
    offset: usize,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    Pen::new(buffer, area, theme).clear();
    let height = usize::from(area.height.saturating_sub(2));
    let offset = offset.min(lines.len().saturating_sub(height));
    let caption = Caption {
        title: Line::of(Tone::Focus, format!("{title} ")),
        position: frame::position(offset, height, lines.len()),
        is_focused: true,
    };
    let inner = frame::draw(&caption, theme, area, buffer);
    draw_lines(&mut Pen::new(buffer, inner, theme), lines, offset);
}

/// The text of the help.
pub fn lines(theme: &Theme, width: usize) -> Vec<Line> {
    let mut lines = vec![Line::of(Tone::Title, "Ten keys to begin with")];
    for (action, meaning) in &FIRST {
        lines.extend(entry(Tone::Key, &key_of(action), meaning, width));
    }
    lines.push(Line::default());
    for group in Group::ALL {
        lines.push(Line::of(Tone::Title, group.title()));
        let bindings =
            KEYS.iter().filter(|line| line.context == Context::Run && line.group == group);
        for binding in bindings {
            let keys: Vec<String> = binding.keys.iter().map(Key::to_string).collect();
            lines.extend(entry(Tone::Key, &keys.join(" "), binding.help, width));
        }
        lines.push(Line::default());
    }
    lines.push(Line::of(Tone::Title, "The space-time diagram"));
    let words = "Time runs downward, one event per line in the order in which they happened. Each node has a lane. \
                 An arrow is drawn on the line where the message arrives; its sender is further up (the cause).";
    lines.extend(Line::of(Tone::Plain, words).wrap(width, 0));
    for (tone, sign, meaning) in legend(theme) {
        lines.extend(entry(tone, &sign, meaning, width));
    }
    lines
}

/// A key or a sign with its meaning.
pub(crate) fn entry(tone: Tone, key: &str, meaning: &str, width: usize) -> Vec<Line> {
    let line = Line::of(Tone::Plain, "  ").then(tone, key).pad_to(KEYS_WIDTH);
    line.then(Tone::Plain, " ").then(Tone::Plain, meaning).wrap(width, KEYS_WIDTH + 1)
}

fn legend(theme: &Theme) -> Vec<(Tone, String, &'static str)> {
    let signs = &theme.signs;
    let arrow = format!("{}{}{}{}", signs.send_right, signs.wire, signs.head_right, signs.arrived);
    let lost = format!("{}{}{}{}", signs.send_right, signs.wire_lost, signs.wire_lost, signs.lost);
    vec![
        (Tone::Message, arrow, "a message arrives and is handled"),
        (
            Tone::Lost,
            lost,
            "a message that is lost: in flight, in a partition, or because the node is down",
        ),
        (Tone::Plain, signs.local.into(), "something local: a start, a timer, the disk"),
        (Tone::Role, signs.star.into(), "the node becomes the one that others follow"),
        (Tone::Role, signs.new_role.into(), "margin: another change of role"),
        (Tone::Client, signs.client.into(), "a client's request; c in the margin"),
        (Tone::Fault, format!("{} {}", signs.crash, signs.lane_down), "a crash; the node is down"),
        (Tone::Fault, signs.paused.into(), "the node is paused: its events wait"),
        (Tone::Fault, signs.cut.into(), "the link between these neighbours is cut"),
        (Tone::Fault, "x r p u".into(), "margin: crash, restart, pause, resume"),
        (
            Tone::Fault,
            "P H h l k i".into(),
            "margin: partition, heal, hold, release, clock, another intervention",
        ),
        (Tone::Violation, "!".into(), "margin: a rule is violated here, or a node's code panicked"),
        (Tone::Story, signs.story.into(), "margin: the scenario narrates this event"),
        (Tone::Key, "b m".into(), "margin: a breakpoint of yours; an event that you marked"),
        (Tone::Faint, signs.future.into(), "margin: this has not happened yet at the cursor"),
        (Tone::Changed, "~ +".into(), "in a state: changed or new since the previous event"),
    ]
}
