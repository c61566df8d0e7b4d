//! The first screen: the topics, their scenarios and lessons, and a search.

use std::rc::Rc;

use orrery_explain::session::Session;
use orrery_scenarios::topics::{Entry, Index, Kind};
use orrery_scenarios::{Catalogue, Scenario};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::editor::experiments::Experiments;
use crate::editor::{COMMAND, Editor};
use crate::input::action::Action;
use crate::input::key::Key;
use crate::input::keys::{self, Context};
use crate::input::mouse::{Gesture, Mouse};
use crate::panes::header::hint_line;
use crate::panes::help;
use crate::render::frame::{self, Caption};
use crate::render::layout::SMALLEST;
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};
use crate::render::view::too_small;
use crate::state::model::{Model, Settings};
use crate::state::update::Command;
use crate::terminal::app::App;

/// How many entries a page key moves.
const PAGE: usize = 10;
/// The smallest width at which a scenario's description is shown beside the list.
const BESIDE: u16 = 170;
/// The rows that the list keeps above a long description, with its frame.
const LEAST_LIST: u16 = 6;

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
    fn indexed(&self, catalogue: &Catalogue) -> Entry {
        let Self { name, title, about, is_lesson } = self;
        if *is_lesson {
            return Entry::lesson(name, title, about);
        }
        Entry::scenario(
            name,
            title,
            about,
            catalogue.get(name).as_ref().map_or("", Scenario::protocol),
        )
    }
}

/// A line of the list.
#[derive(Clone, Copy)]
enum Row {
    /// The way to the editor.
    Experiment,
    /// The topic with this index.
    Topic(usize),
    /// The entry with this index.
    Entry(usize, Kind),
    /// So many folded entries of the open topic.
    More(usize),
}

/// The help, for a screen of this width.
fn help_lines(width: u16) -> Vec<Line> {
    let width = usize::from(width.saturating_sub(2));
    let about = "A scenario is a run that you step through and change. A lesson explains a run and asks what comes next. \
                 Type words to search all topics: `raft lesson`, `2pc`, `partition`.";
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
    index: Index,
    /// The open topic.
    topic: Option<usize>,
    /// The search that is being typed.
    typed: String,
    shown: Vec<Row>,
    /// The scroll position of the help, if it is open.
    help: Option<usize>,
    /// The command line, if the program has one.
    experiments: Option<Rc<dyn Experiments>>,
    /// The editor of an experiment, while it is open.
    editor: Option<Editor>,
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
    /// The topics of `entries`. A few entries are listed directly, and the first lesson among them is selected.
    pub fn new(entries: Vec<PickerEntry>, settings: Settings) -> Self {
        let catalogue = Catalogue::builtin();
        let mut picker = Self {
            index: entries.iter().map(|entry| entry.indexed(&catalogue)).collect(),
            entries,
            topic: None,
            typed: String::new(),
            shown: Vec::new(),
            help: None,
            experiments: None,
            editor: None,
            chosen: 0,
            message: None,
            settings,
            size: (80, 24),
        };
        picker.search(String::clear);
        let is_lesson = |row: &Row| matches!(row, Row::Entry(_, Kind::Lesson));
        picker.chosen = picker.shown.iter().position(is_lesson).unwrap_or(0);
        picker
    }

    /// Offers the user's own experiment first, here and in each topic.
    pub fn with_experiments(mut self, experiments: Rc<dyn Experiments>) -> Self {
        self.experiments = Some(experiments);
        self.search(String::clear);
        self
    }

    /// The line with which the editor opens.
    fn example(&self) -> Option<String> {
        let topic = self.topic.map(|topic| self.index.topics()[topic].title.as_str());
        self.experiments.as_ref()?.example(topic)
    }

    fn offer_experiment(&mut self) {
        if self.example().is_some() {
            self.shown.insert(0, Row::Experiment);
        }
    }

    pub(crate) const fn is_editing(&self) -> bool {
        self.editor.is_some()
    }

    /// Gives the run of the edited line to `open`. The editor closes, unless it has an error to show.
    pub(crate) fn open_experiment(
        &mut self,
        open: impl FnOnce(Box<dyn Session>) -> Result<Model, String>,
    ) -> Option<Model> {
        let model = self.editor.as_mut()?.accept(|experiment| {
            let session = experiment.subject.begin(&experiment.case);
            let mut model = open(session.map_err(|error| error.to_string())?)?;
            if let Some(remark) = experiment.remark {
                model.say(remark);
            }
            Ok(model)
        })?;
        self.editor = None;
        Some(model)
    }

    /// The place of a topic among the rows.
    fn place_of(&self, topic: usize) -> Option<usize> {
        self.shown.iter().position(|row| matches!(row, Row::Topic(other) if *other == topic))
    }

    /// Opens the topic with this title, or else searches for it. Returns whether that shows anything.
    pub fn look_up(&mut self, query: &str) -> bool {
        let topic =
            self.index.topics().iter().position(|topic| topic.title.eq_ignore_ascii_case(query));
        match topic.and_then(|topic| self.place_of(topic)) {
            Some(place) => {
                self.chosen = place;
                self.accept();
            }
            None => self.search(|typed| typed.push_str(query)),
        }
        !self.shown.is_empty()
    }

    /// The entry that is chosen. `None` on a topic.
    pub fn entry(&self) -> Option<&PickerEntry> {
        let Row::Entry(place, _) = self.shown.get(self.chosen)? else { return None };
        self.entries.get(*place)
    }

    fn rows<'e>(&self, entries: impl IntoIterator<Item = &'e Entry>) -> Vec<Row> {
        let row = |entry: &Entry| {
            let wanted = (&entry.name, entry.kind == Kind::Lesson);
            let place = self.entries.iter().position(|it| (&it.name, it.is_lesson) == wanted)?;
            Some(Row::Entry(place, entry.kind))
        };
        entries.into_iter().filter_map(row).collect()
    }

    /// Changes the search, and shows the entries of all topics that match it. Without a search, it shows the topics.
    fn search(&mut self, change: impl FnOnce(&mut String)) {
        change(&mut self.typed);
        // A search begins with `/` in the debugger, so people type it here too.
        let query = self.typed.trim_start_matches('/').trim();
        self.shown = if !query.is_empty() {
            self.rows(self.index.search(query))
        } else if self.entries.len() <= PAGE {
            let kinds = self.entries.iter().map(|entry| entry.indexed(&Catalogue::empty()).kind);
            kinds.enumerate().map(|(place, kind)| Row::Entry(place, kind)).collect()
        } else {
            (0..self.index.topics().len()).map(Row::Topic).collect()
        };
        let left = self.topic.take();
        if query.is_empty() {
            self.offer_experiment();
        }
        self.chosen = left.and_then(|topic| self.place_of(topic)).unwrap_or(0);
    }

    /// Opens the chosen topic, fold or entry.
    fn accept(&mut self) -> Option<Command> {
        match *self.shown.get(self.chosen)? {
            Row::Entry(..) => return Some(Command::Close),
            Row::Experiment => {
                self.editor = Some(Editor::new(self.experiments.clone()?, &self.example()?));
            }
            Row::More(_) => {
                self.shown = self.rows(&self.index.topics()[self.topic?].entries);
                self.offer_experiment();
            }
            Row::Topic(topic) => {
                let all = &self.index.topics()[topic].entries;
                let (first, more) = all.split_at(all.partition_point(|it| it.kind < Kind::More));
                self.shown = self.rows(first);
                self.shown.extend((!more.is_empty()).then_some(Row::More(more.len())));
                (self.topic, self.chosen) = (Some(topic), 0);
                self.offer_experiment();
            }
        }
        None
    }

    fn shows_topics(&self) -> bool {
        matches!(self.shown.last(), Some(Row::Topic(_)))
    }

    fn heading(&self, theme: &Theme) -> Line {
        let remark = if self.topic.is_some() {
            String::from(" Esc returns to the topics")
        } else if self.shows_topics() {
            String::from(" open a topic, or type: 2pc, vector clock, cache")
        } else if self.typed.is_empty() {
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

    /// The name, the kind and the title of a row.
    fn cells(&self, row: Row) -> (String, &'static str, &str) {
        match row {
            Row::Experiment => (
                String::from("your own experiment"),
                "",
                "choose the nodes, the network and the faults",
            ),
            Row::Topic(topic) => {
                let topic = &self.index.topics()[topic];
                (topic.title.clone(), "", &topic.summary)
            }
            Row::Entry(place, kind) => {
                let entry = &self.entries[place];
                (
                    entry.name.clone(),
                    if kind == Kind::Story { "" } else { kind.word() },
                    &entry.title,
                )
            }
            Row::More(count) => (format!("{count} more"), "", "Random faults and special cases"),
        }
    }

    fn list(&self, theme: &Theme, width: usize) -> Vec<Line> {
        let cells: Vec<_> = self.shown.iter().map(|row| self.cells(*row)).collect();
        let names = cells.iter().map(|(name, ..)| name.chars().count()).max().unwrap_or(0);
        let names = names.min(width / 2);
        let kinds = if cells.iter().all(|(_, kind, _)| kind.is_empty()) { 0 } else { 8 };
        let line = |(place, (name, kind, title)): (usize, (String, &str, &str))| {
            let is_chosen = place == self.chosen;
            let (sign, tone) =
                if is_chosen { (theme.signs.cursor, Tone::Selected) } else { (" ", Tone::Title) };
            let name = orrery_check::text::clip(&name, names, theme.signs.ellipsis);
            let line = Line::of(Tone::Focus, format!("{sign} ")).then(tone, name).pad_to(names + 4);
            line.then(Tone::Role, format!("{kind:kinds$}")).then(Tone::Plain, title)
        };
        cells.into_iter().enumerate().map(line).collect()
    }

    fn about(&self, width: usize) -> Vec<Line> {
        let plain = |text: &str| Line::of(Tone::Plain, text).wrap(width, 0);
        let entry = match self.shown.get(self.chosen) {
            Some(Row::Entry(place, _)) => &self.entries[*place],
            Some(Row::Topic(topic)) => return plain(&self.index.topics()[*topic].contents()),
            Some(Row::Experiment) => {
                let example = self.example().unwrap_or_default();
                return plain(&format!("Enter lets you edit and run: {COMMAND}{example}"));
            }
            Some(Row::More(_)) => {
                return plain("These scenarios are mainly tests. Enter shows them.");
            }
            None if self.entries.is_empty() => {
                return plain("there are no scenarios to choose from");
            }
            None => return plain("nothing matches: Esc clears the search"),
        };
        let mut lines = Line::of(Tone::Title, entry.title.clone()).wrap(width, 0);
        // Line breaks within a paragraph are those of the file, not of this pane.
        for paragraph in entry.about.split("\n\n") {
            lines.push(Line::default());
            lines.extend(plain(&paragraph.split_whitespace().collect::<Vec<_>>().join(" ")));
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
        let [_, list, ..] = self.places(Rect::new(0, 0, self.size.0, self.size.1));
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
    fn places(&self, area: Rect) -> [Rect; 4] {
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
        let needed = self.about(area.width.saturating_sub(2).into()).len() + 2;
        let spare = body.height.saturating_sub(needed.try_into().unwrap_or(u16::MAX));
        let most = if self.shows_topics() { body.height } else { body.height * 3 / 5 };
        let height = spare.max(LEAST_LIST).min(most);
        let about = Rect { y: body.y + height, height: body.height - height, ..body };
        [top, Rect { height, ..body }, about, foot]
    }
}

const fn is_too_small((width, height): (u16, u16)) -> bool {
    width < SMALLEST.0 || height < SMALLEST.1
}

impl App for Picker {
    fn context(&self) -> Context {
        if self.is_editing() {
            Context::Prompt
        } else if self.help.is_some() {
            Context::Help
        } else {
            Context::Picker
        }
    }

    fn action_of(&self, key: Key) -> Option<Action> {
        if self.is_editing() {
            Editor::action_of(key)
        } else {
            keys::action_of(self.context(), key)
        }
    }

    fn paste(&mut self, text: &str) {
        if let Some(editor) = &mut self.editor {
            return editor.insert(text);
        }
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
            Action::Point(mouse) if !self.is_editing() => return self.point(mouse),
            Action::Quit | Action::Leave => return Some(Command::Leave),
            // The message about a screen that is too small offers this key.
            Action::Type('q') if is_too_small(self.size) => return Some(Command::Leave),
            Action::Suspend => return Some(Command::Suspend),
            Action::Redraw => return Some(Command::Redraw),
            Action::Back if self.is_editing() => self.editor = None,
            Action::Accept if self.is_editing() => return Some(Command::Close),
            _ if let Some(editor) = &mut self.editor => editor.edit(&action),
            _ if self.help.is_some() => {
                self.help = self.help.and_then(|offset| self.in_help(offset, &action));
            }
            Action::Help => self.help = Some(0),
            Action::Erase | Action::EraseAll if self.typed.is_empty() && self.topic.is_none() => {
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
            Action::Accept => return self.accept(),
            _ => {}
        }
        None
    }

    fn paint(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.theme();
        if is_too_small((area.width, area.height)) {
            return too_small(&theme, area, buffer);
        }
        let [top, list_place, about_place, foot] = self.places(area);
        if let Some(editor) = &self.editor {
            editor.draw(&theme, area, buffer);
            let hints = hint_line(Editor::hints(), &theme, area.width.into());
            Pen::new(buffer, foot, &theme).line(0, 0, &hints);
            return;
        }
        Pen::new(buffer, top, &theme).line(0, 0, &self.heading(&theme));

        let height = usize::from(list_place.height.saturating_sub(2));
        let lines = self.list(&theme, usize::from(list_place.width.saturating_sub(2)));
        let offset = self.offset(height);
        let title = if self.shows_topics() { "Topics" } else { "Scenarios" };
        let title = self.topic.map_or(title, |topic| &self.index.topics()[topic].title);
        let title = Line::of(Tone::Focus, format!("{title} "));
        let position = frame::position(offset, height, lines.len());
        let caption = Caption { title, position, is_focused: true };
        let inner = frame::draw(&caption, &theme, list_place, buffer);
        draw_lines(&mut Pen::new(buffer, inner, &theme), &lines, offset);

        let name = self.shown.get(self.chosen).map(|row| self.cells(*row).0).unwrap_or_default();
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
