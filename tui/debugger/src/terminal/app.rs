//! The event loop: redraw if something changed, wait, handle all input, and repeat.

use std::io;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::editor::Editor;
use crate::input::action::Action;
use crate::input::key::Key;
use crate::input::keys::{self, Context};
use crate::input::mouse::Mouse;
use crate::menus::menu::Then;
use crate::render::view;
use crate::state::model::{Model, OpenedFrom};
use crate::state::update::{Command, update};

/// The largest number of characters that are taken from pasted text.
const PASTED: usize = 1_000;

/// Input from outside.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    /// A key was pressed.
    Key(Key),
    /// The mouse did something.
    Mouse(Mouse),
    /// The size of the screen changed.
    Resize,
    /// A tick of the playback.
    Tick,
    /// The system asks the program to suspend.
    Suspend,
    /// The system asks the program to end.
    Stop,
}

/// The interface to a terminal.
pub trait Console {
    /// The width and height of the screen.
    ///
    /// # Errors
    /// If the terminal does not report it.
    fn size(&mut self) -> io::Result<(u16, u16)>;

    /// Draws one frame.
    ///
    /// # Errors
    /// If writing to the terminal fails.
    fn draw(&mut self, paint: &mut dyn FnMut(Rect, &mut Buffer)) -> io::Result<()>;

    /// Waits for input and returns all of it. The result may be empty.
    ///
    /// # Errors
    /// If reading from the terminal fails.
    fn wait(&mut self, is_playing: bool) -> io::Result<Vec<Input>>;

    /// Takes the text that was pasted after the input of the last [`wait`](Console::wait).
    fn pasted(&mut self) -> Option<String> {
        None
    }

    /// Returns input that arrived together with the key that closed a screen. The next screen receives it first.
    fn give_back(&mut self, inputs: Vec<Input>);

    /// Copies a text to the clipboard, suspends the program, captures or releases the mouse, or forgets the screen's
    /// content.
    ///
    /// # Errors
    /// If writing to the terminal fails.
    fn perform(&mut self, command: &Command) -> io::Result<()>;
}

/// A screen that the event loop can run.
pub trait App {
    /// The context in which keys are interpreted.
    fn context(&self) -> Context;
    /// The action of `key` at this moment.
    fn action_of(&self, key: Key) -> Option<Action> {
        keys::action_of(self.context(), key)
    }
    /// Receives one line of pasted text. It may be typed somewhere, but is never treated as keys.
    fn paste(&mut self, _text: &str) {}
    /// Executes an action.
    fn act(&mut self, action: Action) -> Option<Command>;
    /// Draws.
    fn paint(&self, area: Rect, buffer: &mut Buffer);
    /// Whether it needs ticks.
    fn is_playing(&self) -> bool;
    /// Announces that it will get the ticks that it needs, so that it may animate.
    fn allow_animation(&mut self) {}
    /// Checks for changes that do not come from input. Returns whether a redraw is needed.
    fn refresh(&mut self) -> bool {
        false
    }
    /// Reports that a key has no function here.
    fn puzzle(&mut self, key: Key);
}

impl Model {
    /// Whether the open list assigns nodes to the sides of a partition.
    fn is_choosing_sides(&self) -> bool {
        let last = self.menus.last().and_then(|menu| menu.entries.last());
        last.is_some_and(|entry| matches!(entry.then, Then::Sides(_, Some(_))))
    }

    /// The hints of the context, and those of the keys that only some lists have.
    pub(crate) fn hints(&self) -> Vec<(String, &'static str)> {
        if self.editor.is_some() {
            return Editor::hints();
        }
        let mut hints = keys::hints(self.context());
        if self.is_in_fault_menu() {
            hints.push(("h/l or 1-9".into(), "another node"));
        } else if self.is_choosing_sides() {
            hints.push(("1-9".into(), "move a node across"));
        } else if self.is_in_about() && !self.named_settings().is_empty() {
            let digits: Vec<String> =
                ('1'..).take(self.named_settings().len()).map(String::from).collect();
            hints.insert(1, (digits.join("/"), "change a setting"));
        }
        hints
    }

    /// What the footer says about `q`.
    pub(crate) fn quit_words(&self) -> &'static str {
        if self.opened_from == Some(OpenedFrom::List) { "back to list" } else { "quit" }
    }

    /// In a run that was opened from a list, `q quit` becomes `q back to list`.
    pub(crate) fn say_where_q_leads(&self, hints: &mut [(String, &'static str)]) {
        if self.opened_from != Some(OpenedFrom::List) {
            return;
        }
        let Some(index) = hints.iter().position(|(keys, _)| keys == "q") else { return };
        hints[index].1 = self.quit_words();
        // A narrow footer leaves out its last hints. These words are longer, so they move ahead of one other hint.
        hints.swap(index, index.saturating_sub(1));
    }

    /// Whether no page, list or prompt has the keys.
    pub(crate) fn is_in_run(&self) -> bool {
        self.context() == Context::Run
    }
}

impl App for Model {
    fn action_of(&self, key: Key) -> Option<Action> {
        let is_aiming = self.is_in_fault_menu();
        match key {
            _ if self.editor.is_some() => Editor::action_of(key),
            _ if self.is_in_run()
                && let Some(action) = self.selection_action(key) =>
            {
                Some(action)
            }
            Key::Char('h') | Key::Left if is_aiming => Some(Action::NodeLeft),
            Key::Char('l') | Key::Right if is_aiming => Some(Action::NodeRight),
            Key::Char(digit @ '1'..='9')
                if is_aiming || self.is_choosing_sides() || self.is_in_about() =>
            {
                Some(Action::Type(digit))
            }
            Key::Char(letter) if is_aiming && self.entry_with(letter).is_some() => {
                Some(Action::Type(letter))
            }
            Key::Char('r') if self.is_in_about() => Some(Action::Edit),
            Key::Char('a') if self.is_in_about() => Some(Action::Back),
            _ => keys::action_of(self.context(), key),
        }
    }

    fn context(&self) -> Context {
        Self::context(self)
    }

    fn act(&mut self, action: Action) -> Option<Command> {
        update(self, action)
    }

    fn paste(&mut self, text: &str) {
        match self.context() {
            _ if let Some(editor) = &mut self.editor => editor.insert(text),
            Context::Prompt => self.type_in(text),
            Context::Palette => {
                text.chars().for_each(|letter| drop(self.act(Action::Type(letter))));
            }
            _ => self.say("pasted text is ignored here: open a prompt first, with /, g or s"),
        }
    }

    fn paint(&self, area: Rect, buffer: &mut Buffer) {
        view::draw(self, area, buffer);
    }

    fn is_playing(&self) -> bool {
        if self.is_animating() {
            return !self.animation.is_frozen();
        }
        self.play.is_on || self.is_busy()
    }

    fn allow_animation(&mut self) {
        self.animation.is_enabled = true;
    }

    fn puzzle(&mut self, key: Key) {
        self.skip_animation(&Action::Back);
        self.say(format!("{key} does nothing here; ? shows the keys"));
    }
}

/// Runs `app` until the user closes it or quits. Returns which.
///
/// # Errors
/// If the terminal fails.
pub fn drive(app: &mut dyn App, console: &mut dyn Console) -> io::Result<Command> {
    app.allow_animation();
    let mut is_stale = true;
    loop {
        if is_stale {
            let (width, height) = console.size()?;
            app.act(Action::Resize(width, height));
            console.draw(&mut |area, buffer| app.paint(area, buffer))?;
        }
        let mut inputs = console.wait(app.is_playing())?.into_iter();
        is_stale = app.refresh();
        while let Some(input) = inputs.next() {
            is_stale = true;
            let command = match input {
                Input::Stop => return Ok(Command::Leave),
                Input::Suspend => Some(Command::Suspend),
                Input::Resize => None,
                Input::Tick => app.act(Action::Tick),
                Input::Key(key) => press(app, key),
                Input::Mouse(mouse) => app.act(Action::Point(mouse)),
            };
            match command {
                Some(command @ (Command::Close | Command::Leave)) => {
                    console.give_back(inputs.collect());
                    return Ok(command);
                }
                Some(command) => console.perform(&command)?,
                None => {}
            }
        }
        if let Some(text) = console.pasted() {
            let letters = text.trim_matches(char::is_control).chars().take(PASTED);
            let line: String =
                letters.map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
            app.paste(&line);
            is_stale = true;
        }
    }
}

/// Executes the action that `key` has in `app`.
pub fn press(app: &mut dyn App, key: Key) -> Option<Command> {
    let Some(action) = app.action_of(key) else {
        app.puzzle(key);
        return None;
    };
    app.act(action)
}
