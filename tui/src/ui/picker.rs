//! The first screen: the available scenarios and their descriptions.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::action::Action;
use super::app::App;
use super::frame::{self, Caption};
use super::key::Key;
use super::keys::{self, Context};
use super::layout::SMALLEST;
use super::model::Settings;
use super::mouse::{Gesture, Mouse};
use super::panes::header::hint_line;
use super::panes::help;
use super::text::{Line, Pen, draw_lines};
use super::theme::{Theme, Tone};
use super::update::Command;
use super::view::too_small;

/// How many entries a page key moves.
const PAGE: usize = 10;
/// The smallest width at which a scenario's description is shown beside the list.
const BESIDE: u16 = 100;

/// A scenario to choose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PickerEntry {
    /// Its name, such as `raft/figure-8`.
    pub name: String,
    /// Its title.
    pub title: String,
    /// What it is about.
    pub about: String,
    /// Whether it is a lesson.
    pub is_lesson: bool,
}

impl PickerEntry {
    /// How well it matches all `words`, which are in lower case. The name ranks before the title, and that before the
    /// description. `None` if a word is missing.
    fn rank(&self, words: &[&str]) -> Option<usize> {
        let kind = if self.is_lesson { "lessons" } else { "" };
        let texts = [&self.name, kind, &self.title, &self.about].map(str::to_lowercase);
        let ranks = words.iter().map(|word| texts.iter().position(|text| text.contains(word)));
        Some(ranks.sum::<Option<usize>>()? + usize::from(words != [texts[0].as_str()]))
    }
}

/// The help, for a screen of this width.
fn help_lines(width: u16) -> Vec<Line> {
    let width = usize::from(width.saturating_sub(2));
    let about = "A scenario is a run that you step through and change. A lesson explains a run and asks what comes next. \
                 Type words to search names, titles and descriptions: `raft lesson`, `partition`.";
    let mut lines = Line::of(Tone::Plain, about).wrap(width, 0);
    lines.push(Line::default());
    for binding in keys::KEYS.iter().filter(|binding| binding.context == Context::Picker) {
        let keys: Vec<String> = binding.keys.iter().map(Key::to_string).collect();
        lines.extend(help::entry(Tone::Key, &keys.join(" "), binding.help, width));
    }
    lines
}

/// The state of the first screen.
pub struct Picker {
    entries: Vec<PickerEntry>,
    /// The search that is being typed.
    typed: String,
    /// The indices of the entries that match it, the best first.
    shown: Vec<usize>,
    /// The scroll position of the help, if it is open.
    help: Option<usize>,
    /// The position of the chosen entry among those that are shown.
    pub chosen: usize,
    /// The message to show, and whether it is an error.
    pub message: Option<(Tone, String)>,
    /// How it looks.
    pub settings: Settings,
    /// The width and height of the screen.
    size: (u16, u16),
}

impl Picker {
    /// The list of `entries`. The first lesson is selected, or the first entry if there is none.
    pub fn new(entries: Vec<PickerEntry>, settings: Settings) -> Self {
        let chosen = entries.iter().position(|entry| entry.is_lesson).unwrap_or(0);
        let shown = (0..entries.len()).collect();
        Self {
            entries,
            typed: String::new(),
            shown,
            help: None,
            chosen,
            message: None,
            settings,
            size: (80, 24),
        }
    }

    /// The entry that is chosen.
    pub fn entry(&self) -> Option<&PickerEntry> {
        self.entries.get(*self.shown.get(self.chosen)?)
    }

    /// Changes the search, and shows the entries that match it.
    fn search(&mut self, change: impl FnOnce(&mut String)) {
        change(&mut self.typed);
        let typed = self.typed.to_lowercase();
        // A search begins with `/` in the debugger, so people type it here too.
        let words: Vec<&str> = typed.trim_start_matches('/').split_whitespace().collect();
        let entries = self.entries.iter().enumerate();
        let mut ranked: Vec<_> =
            entries.filter_map(|(place, entry)| Some((entry.rank(&words)?, place))).collect();
        ranked.sort_unstable();
        self.shown = ranked.into_iter().map(|(_, place)| place).collect();
        self.chosen = 0;
    }

    fn heading(&self, theme: &Theme) -> Line {
        let remark = if self.typed.is_empty() {
            String::from(" type to filter; a lesson explains as it goes")
        } else {
            format!(" {} of {}", self.shown.len(), self.entries.len())
        };
        Line::of(Tone::Title, " orrery ")
            .then(Tone::Key, "search: ")
            .then(Tone::Plain, self.typed.clone())
            .then(Tone::Key, theme.signs.caret)
            .then(Tone::Faint, remark)
    }

    /// The scroll position of the help after `action`; `None` if it closes the help.
    fn in_help(&self, offset: usize, action: &Action) -> Option<usize> {
        let page = usize::from(self.size.1.saturating_sub(4));
        let most = help_lines(self.size.0).len().saturating_sub(page);
        let offset = match action {
            Action::Back => return None,
            Action::Next => offset + 1,
            Action::Previous => offset.saturating_sub(1),
            Action::PageDown => offset + page,
            Action::PageUp => offset.saturating_sub(page),
            Action::Start => 0,
            Action::End => most,
            _ => offset,
        };
        Some(offset.min(most))
    }

    fn theme(&self) -> Theme {
        Theme::new(self.settings.theme, self.settings.is_ascii)
    }

    fn list(&self, theme: &Theme, width: usize) -> Vec<Line> {
        let names = self.entries.iter().map(|entry| entry.name.chars().count()).max().unwrap_or(0);
        let names = names.min(width / 2);
        let line = |(place, entry): (usize, &PickerEntry)| {
            let is_chosen = place == self.chosen;
            let (sign, tone) =
                if is_chosen { (theme.signs.cursor, Tone::Selected) } else { (" ", Tone::Title) };
            let name = super::text::clip(&entry.name, names, theme.signs.ellipsis);
            let line = Line::of(Tone::Focus, format!("{sign} ")).then(tone, name).pad_to(names + 4);
            let line = line.then(Tone::Role, if entry.is_lesson { "lesson  " } else { "        " });
            line.then(Tone::Plain, entry.title.clone())
        };
        self.shown.iter().map(|place| &self.entries[*place]).enumerate().map(line).collect()
    }

    fn about(&self, width: usize) -> Vec<Line> {
        let Some(entry) = self.entry() else {
            let words = if self.entries.is_empty() {
                "there are no scenarios to choose from"
            } else {
                "nothing matches: Esc clears the search"
            };
            return vec![Line::of(Tone::Plain, words)];
        };
        let mut lines = Line::of(Tone::Title, entry.title.clone()).wrap(width, 0);
        lines.push(Line::default());
        // Line breaks within a paragraph are those of the file, not of this pane.
        for paragraph in entry.about.split("\n\n") {
            let words: Vec<&str> = paragraph.split_whitespace().collect();
            lines.extend(Line::of(Tone::Plain, words.join(" ")).wrap(width, 0));
            lines.push(Line::default());
        }
        lines
    }

    /// The first visible entry in a list of this height.
    fn offset(&self, height: usize) -> usize {
        self.chosen.saturating_sub(height / 2).min(self.shown.len().saturating_sub(height))
    }

    /// Chooses the entry below the mouse, or opens the one that is chosen.
    fn point(&mut self, mouse: Mouse) -> Option<Command> {
        if let Some(step) = mouse.gesture.as_step() {
            return self.act(step);
        }
        let [_, list, ..] = Self::places(Rect::new(0, 0, self.size.0, self.size.1));
        let height = usize::from(list.height.saturating_sub(2));
        let line = usize::from(mouse.y.checked_sub(list.y + 1)?);
        let is_inside =
            self.help.is_none() && list.contains((mouse.x, mouse.y).into()) && line < height;
        let place = self.offset(height) + line;
        if !is_inside || self.shown.len() <= place || mouse.gesture != Gesture::Press {
            return None;
        }
        if place == self.chosen {
            return self.act(Action::Accept);
        }
        self.chosen = place;
        None
    }

    /// The first line, the list, the selected entry's description, and the last line.
    fn places(area: Rect) -> [Rect; 4] {
        let top = Rect { height: 1, ..area };
        let foot = Rect { y: area.bottom().saturating_sub(1), height: 1, ..area };
        let body = Rect { y: area.y + 1, height: area.height.saturating_sub(2), ..area };
        if BESIDE <= area.width {
            let width = area.width * 3 / 5;
            let list = Rect { width, ..body };
            return [
                top,
                list,
                Rect { x: area.x + width, width: area.width - width, ..body },
                foot,
            ];
        }
        let height = body.height * 3 / 5;
        let about = Rect { y: body.y + height, height: body.height - height, ..body };
        [top, Rect { height, ..body }, about, foot]
    }
}

const fn is_too_small((width, height): (u16, u16)) -> bool {
    width < SMALLEST.0 || height < SMALLEST.1
}

impl App for Picker {
    fn context(&self) -> Context {
        if self.help.is_some() { Context::Help } else { Context::Picker }
    }

    fn paste(&mut self, text: &str) {
        self.help = None;
        self.search(|typed| typed.push_str(text));
    }

    fn act(&mut self, action: Action) -> Option<Command> {
        if !matches!(action, Action::Resize(..)) {
            self.message = None;
        }
        let last = self.shown.len().saturating_sub(1);
        match action {
            Action::Resize(width, height) => self.size = (width, height),
            Action::Point(mouse) => return self.point(mouse),
            Action::Quit | Action::Leave => return Some(Command::Leave),
            // The message about a screen that is too small offers this key.
            Action::Type('q') if is_too_small(self.size) => return Some(Command::Leave),
            Action::Suspend => return Some(Command::Suspend),
            Action::Redraw => return Some(Command::Redraw),
            _ if self.help.is_some() => {
                self.help = self.help.and_then(|offset| self.in_help(offset, &action));
            }
            Action::Help => self.help = Some(0),
            Action::Erase | Action::EraseAll if self.typed.is_empty() => {
                self.message = Some((Tone::Plain, String::from("Ctrl-c quits")));
            }
            Action::Type(letter) => self.search(|typed| typed.push(letter)),
            Action::Erase => self.search(|typed| _ = typed.pop()),
            Action::EraseAll => self.search(String::clear),
            Action::Next => self.chosen = (self.chosen + 1).min(last),
            Action::Previous => self.chosen = self.chosen.saturating_sub(1),
            Action::PageDown => self.chosen = (self.chosen + PAGE).min(last),
            Action::PageUp => self.chosen = self.chosen.saturating_sub(PAGE),
            Action::Start => self.chosen = 0,
            Action::End => self.chosen = last,
            Action::Theme => self.settings.theme = self.settings.theme.next(),
            Action::Accept if self.shown.is_empty() => return None,
            Action::Accept => return Some(Command::Close),
            _ => {}
        }
        None
    }

    fn paint(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.theme();
        if is_too_small((area.width, area.height)) {
            return too_small(&theme, area, buffer);
        }
        let [top, list_place, about_place, foot] = Self::places(area);
        Pen::new(buffer, top, &theme).line(0, 0, &self.heading(&theme));

        let height = usize::from(list_place.height.saturating_sub(2));
        let lines = self.list(&theme, usize::from(list_place.width.saturating_sub(2)));
        let offset = self.offset(height);
        let title = Line::of(Tone::Focus, "Scenarios ");
        let position = frame::position(offset, height, lines.len());
        let caption = Caption { title, position, is_focused: true };
        let inner = frame::draw(&caption, &theme, list_place, buffer);
        draw_lines(&mut Pen::new(buffer, inner, &theme), &lines, offset);

        let name = self.entry().map_or("", |entry| entry.name.as_str());
        let title = Line::of(Tone::Title, format!("{name} "));
        let caption = Caption { title, ..Caption::default() };
        let inner = frame::draw(&caption, &theme, about_place, buffer);
        let lines = self.about(inner.width.into());
        draw_lines(&mut Pen::new(buffer, inner, &theme), &lines, 0);

        if let Some(offset) = self.help {
            let body = list_place.union(about_place);
            help::draw("Help", &help_lines(area.width), offset, &theme, body, buffer);
        }
        let mut pen = Pen::new(buffer, foot, &theme);
        let line = match &self.message {
            Some((tone, text)) => Line::of(*tone, format!(" {text}")),
            None => hint_line(keys::hints(self.context()), &theme, area.width.into()),
        };
        pen.line(0, 0, &line);
    }

    fn is_playing(&self) -> bool {
        false
    }

    fn puzzle(&mut self, key: Key) {
        self.message = Some((Tone::Plain, format!("{key} does nothing here; ? shows all keys")));
    }
}
