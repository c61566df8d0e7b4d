//! Colours. Colour never carries meaning alone: each tone also differs by sign, word or weight.

use std::fmt;
use std::str::FromStr;

use orrery_explain::figure::{Shape, Span};
use orrery_sim::figure::{self, Stage};
use orrery_sim::groups::Groups;
use ratatui::style::{Color, Modifier, Style};

use super::signs::{ASCII, Signs, UNICODE};
use super::text::Line;

/// A set of colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ThemeName {
    /// For a dark background.
    #[default]
    Dark,
    /// For a light background.
    Light,
    /// Blue and orange, told apart by nearly everyone, on a dark background.
    Safe,
    /// Bright colours alone, nothing dim, on a dark background.
    Contrast,
    /// No colour at all: bold, dim, underlined and reversed only.
    Mono,
}

impl ThemeName {
    /// All of them, in the order of the key.
    pub const ALL: [Self; 5] = [Self::Dark, Self::Light, Self::Safe, Self::Contrast, Self::Mono];

    /// Its name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Dark => "dark",
            Self::Light => "light",
            Self::Safe => "colour-blind",
            Self::Contrast => "high-contrast",
            Self::Mono => "mono",
        }
    }

    /// The one after it.
    #[must_use]
    pub const fn next(self) -> Self {
        match self {
            Self::Dark => Self::Light,
            Self::Light => Self::Safe,
            Self::Safe => Self::Contrast,
            Self::Contrast => Self::Mono,
            Self::Mono => Self::Dark,
        }
    }
}

impl fmt::Display for ThemeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for ThemeName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = Self::ALL.into_iter().find(|theme| theme.name() == text);
        known.ok_or_else(|| {
            format!(
                "`{text}` is not a theme: write dark, light, colour-blind, high-contrast or mono"
            )
        })
    }
}

/// The meaning of a piece of text, which determines its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// Ordinary text.
    Plain,
    /// Less important, or not yet happened.
    Faint,
    /// A heading.
    Title,
    /// A key to press.
    Key,
    /// The frame of a pane.
    Frame,
    /// The frame of the focused pane.
    Focus,
    /// The line of the cursor.
    Cursor,
    /// What the event changed.
    Changed,
    /// What the scenario did to the world.
    Fault,
    /// A violated rule.
    Violation,
    /// The arrow of a message.
    Message,
    /// A message that did not arrive.
    Lost,
    /// A role.
    Role,
    /// A client.
    Client,
    /// The scenario's narration.
    Story,
    /// As it should be.
    Good,
    /// Not as it should be.
    Bad,
    /// What is selected.
    Selected,
    /// What was searched for.
    Hit,
}

/// The appearance: a style for each tone, the symbols, and the names of the nodes.
#[derive(Clone, Debug)]
pub struct Theme {
    name: ThemeName,
    is_ascii: bool,
    /// The signs.
    pub signs: Signs,
    /// The groups that give the nodes their names. Without any, a node is called by its id.
    pub(crate) groups: Groups,
}

impl Theme {
    /// The theme of that name, with signs from ASCII only if asked for.
    pub const fn new(name: ThemeName, is_ascii: bool) -> Self {
        let signs = if is_ascii { ASCII } else { UNICODE };
        Self { name, is_ascii, signs, groups: Groups::NONE }
    }

    /// A line of one piece. It calls the nodes by their names, also in further pieces.
    pub(crate) fn line(&self, tone: Tone, text: impl Into<String>) -> Line {
        self.empty_line().then(tone, text)
    }

    /// Like [`line`](Self::line), without a first piece.
    pub(crate) fn empty_line(&self) -> Line {
        Line::with_names_of(self.groups.clone())
    }

    /// Whether only signs from ASCII are drawn.
    pub const fn is_ascii(&self) -> bool {
        self.is_ascii
    }

    /// The style of a piece of a figure. A box is filled with its colour once it is committed.
    pub(crate) fn figure_style(&self, span: &Span) -> Style {
        self.shape_style(span.shape, span.tone)
    }

    pub(crate) fn shape_style(&self, shape: Shape, tone: figure::Tone) -> Style {
        let (series, ground) = match self.name {
            ThemeName::Light => ([25, 130, 29, 126, 56, 160], [231, 254]),
            _ => ([117, 214, 79, 218, 147, 227], [16, 236]),
        };
        let colour = match tone {
            figure::Tone::Faint => return self.style(Tone::Faint),
            _ if self.name == ThemeName::Mono => None,
            figure::Tone::Plain => self.style(Tone::Plain).fg,
            figure::Tone::Warning => self.style(Tone::Role).fg,
            figure::Tone::Good => self.style(Tone::Good).fg,
            figure::Tone::Bad => self.style(Tone::Bad).fg,
            figure::Tone::Series(number) => Some(Color::Indexed(series[(number % 6) as usize])),
        };
        let [ink, shade] = ground.map(Color::Indexed);
        match (shape, colour) {
            (Shape::Slot(Stage::Accepted), Some(colour)) => Style::new().fg(colour).bg(shade),
            (Shape::Slot(_), Some(colour)) => Style::new().fg(ink).bg(colour),
            (Shape::Heading, _) => Style { fg: colour, ..self.style(Tone::Title) },
            _ => Style { fg: colour, ..Style::new() },
        }
    }

    /// The style of `tone`.
    pub const fn style(&self, tone: Tone) -> Style {
        let weight = weight(tone);
        match self.name {
            ThemeName::Mono => Style::new().add_modifier(weight.union(mono(tone))),
            ThemeName::Dark => colour(dark(tone)).add_modifier(weight),
            ThemeName::Light => colour(light(tone)).add_modifier(weight),
            ThemeName::Safe => colour(safe(tone)).add_modifier(weight),
            ThemeName::Contrast => colour(contrast(tone)).add_modifier(weight),
        }
    }
}

const fn colour((text, ground): (Option<Color>, Option<Color>)) -> Style {
    let mut style = Style::new();
    style.fg = text;
    style.bg = ground;
    style
}

/// The text attributes that all themes use.
const fn weight(tone: Tone) -> Modifier {
    match tone {
        Tone::Title | Tone::Key | Tone::Focus | Tone::Fault | Tone::Violation | Tone::Role => {
            Modifier::BOLD
        }
        Tone::Changed => Modifier::BOLD.union(Modifier::UNDERLINED),
        Tone::Selected => Modifier::REVERSED,
        Tone::Hit => Modifier::UNDERLINED,
        Tone::Cursor => Modifier::BOLD,
        Tone::Plain
        | Tone::Faint
        | Tone::Frame
        | Tone::Message
        | Tone::Lost
        | Tone::Client
        | Tone::Story
        | Tone::Good
        | Tone::Bad => Modifier::empty(),
    }
}

/// The additional attributes in the theme without colours.
const fn mono(tone: Tone) -> Modifier {
    match tone {
        Tone::Faint | Tone::Frame | Tone::Lost => Modifier::DIM,
        Tone::Violation | Tone::Bad => Modifier::REVERSED,
        Tone::Story => Modifier::ITALIC,
        Tone::Plain
        | Tone::Title
        | Tone::Key
        | Tone::Focus
        | Tone::Cursor
        | Tone::Changed
        | Tone::Fault
        | Tone::Message
        | Tone::Role
        | Tone::Client
        | Tone::Good
        | Tone::Selected
        | Tone::Hit => Modifier::empty(),
    }
}

type Colours = (Option<Color>, Option<Color>);

const fn dark(tone: Tone) -> Colours {
    let text = match tone {
        Tone::Plain | Tone::Title | Tone::Selected | Tone::Hit => return (None, None),
        Tone::Cursor => return (None, Some(Color::Indexed(237))),
        Tone::Faint | Tone::Frame => Color::Indexed(244),
        Tone::Key | Tone::Focus => Color::Cyan,
        Tone::Changed | Tone::Role => Color::Yellow,
        Tone::Fault | Tone::Lost => Color::Indexed(176),
        Tone::Violation | Tone::Bad => Color::LightRed,
        Tone::Message | Tone::Client => Color::LightBlue,
        Tone::Story => Color::LightCyan,
        Tone::Good => Color::Green,
    };
    (Some(text), None)
}

const fn light(tone: Tone) -> Colours {
    let text = match tone {
        Tone::Plain | Tone::Title | Tone::Selected | Tone::Hit => return (None, None),
        Tone::Cursor => return (None, Some(Color::Indexed(254))),
        Tone::Faint | Tone::Frame => Color::Indexed(243),
        Tone::Key | Tone::Focus | Tone::Story => Color::Indexed(24),
        Tone::Changed | Tone::Role => Color::Indexed(94),
        Tone::Fault | Tone::Lost => Color::Magenta,
        Tone::Violation | Tone::Bad => Color::Indexed(124),
        Tone::Message | Tone::Client => Color::Blue,
        Tone::Good => Color::Indexed(22),
    };
    (Some(text), None)
}

/// Blue for good and orange for bad results.
const fn safe(tone: Tone) -> Colours {
    let text = match tone {
        Tone::Plain | Tone::Title | Tone::Selected | Tone::Hit => return (None, None),
        Tone::Cursor => return (None, Some(Color::Indexed(237))),
        Tone::Faint | Tone::Frame => Color::Indexed(244),
        Tone::Key | Tone::Focus | Tone::Message | Tone::Client | Tone::Good | Tone::Story => {
            Color::Indexed(75)
        }
        Tone::Changed | Tone::Role => Color::Indexed(230),
        Tone::Fault | Tone::Lost | Tone::Violation | Tone::Bad => Color::Indexed(208),
    };
    (Some(text), None)
}

/// Each at least ten times as bright as black (WCAG 2.1, 1.4.6 asks for seven), also on the blue line of the cursor.
const fn contrast(tone: Tone) -> Colours {
    let text = match tone {
        Tone::Selected | Tone::Hit => return (None, None),
        Tone::Cursor => return (None, Some(Color::Indexed(17))),
        Tone::Plain | Tone::Title | Tone::Faint | Tone::Frame => Color::Indexed(231),
        Tone::Key | Tone::Focus | Tone::Changed | Tone::Role => Color::Indexed(226),
        Tone::Fault | Tone::Lost => Color::Indexed(225),
        Tone::Violation | Tone::Bad => Color::Indexed(222),
        Tone::Message | Tone::Client | Tone::Story => Color::Indexed(123),
        Tone::Good => Color::Indexed(120),
    };
    (Some(text), None)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TONES: [Tone; 19] = [
        Tone::Plain,
        Tone::Faint,
        Tone::Title,
        Tone::Key,
        Tone::Frame,
        Tone::Focus,
        Tone::Cursor,
        Tone::Changed,
        Tone::Fault,
        Tone::Violation,
        Tone::Message,
        Tone::Lost,
        Tone::Role,
        Tone::Client,
        Tone::Story,
        Tone::Good,
        Tone::Bad,
        Tone::Selected,
        Tone::Hit,
    ];

    #[test]
    fn mono_has_no_colour() {
        let theme = Theme::new(ThemeName::Mono, false);
        for tone in TONES {
            let style = theme.style(tone);
            assert_eq!((style.fg, style.bg), (None, None), "{tone:?}");
        }
    }

    /// The part of white's luminance that a colour of the cube has (WCAG 2.1, relative luminance).
    #[expect(clippy::float_arithmetic, reason = "a formula of the standard, in a test")]
    fn luminance(colour: Color) -> f64 {
        let Color::Indexed(index @ 16..=231) = colour else {
            panic!("{colour:?} is not in the cube")
        };
        // The six steps of the cube, made linear.
        let level = |step: u8| [0.0, 0.114, 0.242, 0.429, 0.680, 1.0][usize::from(step)];
        let cube = index - 16;
        0.2126 * level(cube / 36) + 0.7152 * level(cube / 6 % 6) + 0.0722 * level(cube % 6)
    }

    #[test]
    fn high_contrast_is_high() {
        let theme = Theme::new(ThemeName::Contrast, false);
        let ground = theme.style(Tone::Cursor).bg.unwrap();
        for text in TONES.into_iter().filter_map(|tone| theme.style(tone).fg) {
            let ratio = (luminance(text) + 0.05) / (luminance(ground) + 0.05);
            assert!(7.0 <= ratio, "{text:?} on {ground:?}: {ratio}");
        }
    }

    #[test]
    fn names_read_back() {
        for theme in ThemeName::ALL {
            assert_eq!(theme.name().parse(), Ok(theme));
        }
        assert!("pink".parse::<ThemeName>().unwrap_err().contains("mono"));
    }
}
