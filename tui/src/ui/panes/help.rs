//! The help: one page of keys, and then what the signs mean. `:` lists all commands. Other texts over the panes are drawn the same way.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::ui::render::frame::{self, Caption};
use crate::ui::render::text::{Line, Pen, draw_lines};
use crate::ui::render::theme::{Theme, Tone};

/// Cells for the keys.
const KEYS_WIDTH: usize = 14;

/// Keys under a heading, each with its meaning.
struct Section {
    title: &'static str,
    keys: &'static [(&'static str, &'static str)],
}

/// The first page in the story view. It fits a screen of 80 by 24.
const STORY_PAGE: [Section; 3] = [
    Section {
        title: "Eight keys",
        keys: &[
            ("Enter Right", "the next headline"),
            ("[ Left", "the headline before"),
            ("Up Down", "select a message or a node; a click does too, Esc ends it"),
            ("Space", "play and pause; < and > change the speed"),
            ("y", "share this moment"),
            ("P", "switch between the story and the debugger"),
            ("q", "quit"),
            ("?", "this help"),
        ],
    },
    Section {
        title: "With a selection",
        keys: &[
            ("v", "read the message, or the state of the node"),
            ("x d", "lose the message; delay it"),
            ("D U", "crash the node now (down); restart it (up)"),
            ("x H", "cut the node off from all others; heal the network"),
            ("u", "undo the last change"),
        ],
    },
    Section {
        title: "More",
        keys: &[
            ("r i", "edit the flags and run them; all faults and requests"),
            ("X j k", "open a headline that counts; the next, the previous event"),
            (":", "every command, by name: type a word, such as `lesson`"),
        ],
    },
];

/// What follows that page.
const FREE_PLAY: Section = Section {
    title: "In free play",
    keys: &[
        ("1 to 9", "deliver that message, or fire that timer"),
        ("Enter", "the same for the selected line"),
        ("W R", "the first and the second request, at the node that h and l choose"),
        ("E", "ask whether something can happen from here"),
    ],
};

/// The first page in the debugger. It fits a screen of 80 by 24.
const DEBUGGER_PAGE: [Section; 2] = [
    Section {
        title: "Eight keys",
        keys: &[
            ("] Enter", "the next important event"),
            ("[", "the one before"),
            ("j k", "the next and the previous event"),
            ("Space", "play and pause; < and > change the speed"),
            ("i", "crash a node, partition the network, make a request"),
            ("P", "switch between the story and the debugger"),
            ("q", "quit"),
            ("?", "this help"),
        ],
    },
    Section {
        title: "More",
        keys: &[
            ("u", "undo the last change"),
            ("h l", "select a node"),
            ("Tab z", "use the next pane; give it the whole screen"),
            ("g /", "go to an event or a time; search for a text"),
            ("!", "explain a violation, or a lack of progress"),
            ("a r", "read about the scenario; edit its flags and run them"),
            ("y", "share the run"),
            ("Esc", "close what is open"),
            (":", "every command with its key, by name"),
        ],
    },
];

impl Section {
    fn lines(&self, width: usize) -> Vec<Line> {
        let mut lines = vec![Line::of(Tone::Title, self.title)];
        for (keys, meaning) in self.keys {
            lines.extend(entry(Tone::Key, keys, meaning, width));
        }
        lines
    }
}

/// The text of the help in the story view.
pub(in crate::ui) fn story_lines(width: usize) -> Vec<Line> {
    let mut lines: Vec<Line> = STORY_PAGE.iter().flat_map(|section| section.lines(width)).collect();
    lines.push(Line::default());
    lines.extend(FREE_PLAY.lines(width));
    lines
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
    let mut lines: Vec<Line> =
        DEBUGGER_PAGE.iter().flat_map(|section| section.lines(width)).collect();
    lines.push(Line::default());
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
