//! The help: one page of keys, and then what the signs mean. `:` lists all commands. Other pages are drawn the same way.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::render::frame::{self, Caption};
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};

/// Cells for the keys.
const KEYS_WIDTH: usize = 14;

/// Keys under a heading, each with its meaning.
struct Section {
    title: &'static str,
    keys: &'static [(&'static str, &'static str)],
}

/// The first page. It fits a screen of 80 by 24.
const FIRST_PAGE: [Section; 3] = [
    Section {
        title: "Watch the run",
        keys: &[
            ("Enter [", "the next headline; the one before (also Right and Left)"),
            ("j k", "the next event; the one before"),
            ("Space", "play and pause; < and > change the speed"),
            ("g +", "go to a time or an event; at the end, let the run go on"),
            ("P Tab", "show or hide the details; their next pane"),
        ],
    },
    Section {
        title: "Change it",
        keys: &[
            ("Up Down", "select a node or a message; a click does too, Esc ends it"),
            ("v", "read the fields of the message, or the state of the node"),
            ("x d", "lose the message; delay it"),
            ("D U", "crash the node now (down); restart it (up)"),
            ("x p H", "cut the node off; partition the network; heal it"),
            ("i r", "all faults and requests; edit the flags and run them"),
            ("u", "undo the last change"),
        ],
    },
    Section {
        title: "More",
        keys: &[
            ("X", "open a headline that counts; elsewhere, show every event"),
            ("! a", "explain a violation; read about the scenario"),
            ("y q", "share this moment; quit"),
            (":", "every command, by name: type a word, or a time such as 6s"),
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

impl Section {
    fn lines(&self, width: usize) -> Vec<Line> {
        let mut lines = vec![Line::of(Tone::Title, self.title)];
        for (keys, meaning) in self.keys {
            lines.extend(entry(Tone::Key, keys, meaning, width));
        }
        lines
    }
}

/// Draws a page over the screen.
pub(crate) fn draw(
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
pub(crate) fn lines(theme: &Theme, width: usize) -> Vec<Line> {
    let mut lines: Vec<Line> = FIRST_PAGE.iter().flat_map(|section| section.lines(width)).collect();
    lines.push(Line::default());
    lines.extend(FREE_PLAY.lines(width));
    lines.push(Line::default());
    lines.push(Line::of(Tone::Title, "The diagram of messages"));
    let words = "Time runs downward, and each node has a lane. An arrow is drawn on the line where its message arrives. \
                 At a headline, the diagram has the events that explain it. After j or k, it has all events.";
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
    let start = format!("{}{}{}", signs.send_right, signs.wire, signs.head_right);
    vec![
        (Tone::Message, arrow, "a message arrives and is handled"),
        (Tone::Bad, format!("{start}{}", signs.refusal), "an answer that says no"),
        (Tone::Message, format!("{start}{}", signs.lane), "a message that is still under way"),
        (
            Tone::Lost,
            lost,
            "a message that is lost: in flight, in a partition, or because the node is down",
        ),
        (Tone::Plain, signs.local.into(), "something local: a start, a timer, the disk"),
        (Tone::Role, signs.star.into(), "an outcome: the node is elected, commits or decides"),
        (Tone::Client, signs.client.into(), "a client's request"),
        (Tone::Fault, format!("{} {}", signs.crash, signs.lane_down), "a crash; the node is down"),
        (Tone::Fault, signs.paused.into(), "the node is paused: its events wait"),
        (Tone::Fault, signs.cut.into(), "the link between these neighbours is cut"),
        (Tone::Violation, "!".into(), "margin: a rule is violated here"),
        (Tone::Key, "b m".into(), "margin: a breakpoint of yours; an event that you marked"),
        (Tone::Faint, signs.future.into(), "margin: this has not happened yet at the cursor"),
        (Tone::Changed, "~ +".into(), "in a state: changed or new since the previous event"),
    ]
}
