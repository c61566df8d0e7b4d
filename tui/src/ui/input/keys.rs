//! The table of all keys, with their actions and their texts in the hint line and in the help.

use super::action::{Action, Pane};
use super::key::Key;
use crate::ui::state::shortcuts::Shortcut;

/// The context in which a key is pressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Context {
    /// In the run.
    Run,
    /// While the help is open.
    Help,
    /// While a prompt is open.
    Prompt,
    /// While a list is open.
    Menu,
    /// In the list of runs, which is also a menu.
    Branches,
    /// In the list of breakpoints.
    Stops,
    /// In the list of marked events.
    Marks,
    /// In the list of all actions, which the user can filter by typing.
    Palette,
    /// While two runs are compared.
    Difference,
    /// In the list of scenarios.
    Picker,
    /// In the run of a lesson. The keys are those of a run, except for those that the lesson defines.
    Lesson,
    /// In the dashboard of a sweep.
    Sweep,
}

impl Context {
    /// All of them.
    pub const ALL: [Self; 12] = [
        Self::Run,
        Self::Help,
        Self::Prompt,
        Self::Menu,
        Self::Branches,
        Self::Stops,
        Self::Marks,
        Self::Palette,
        Self::Difference,
        Self::Picker,
        Self::Lesson,
        Self::Sweep,
    ];

    /// The context whose keys also apply here, unless this one defines them.
    const fn outer(self) -> Option<Self> {
        match self {
            Self::Branches | Self::Stops | Self::Marks => Some(Self::Menu),
            Self::Run
            | Self::Help
            | Self::Prompt
            | Self::Menu
            | Self::Palette
            | Self::Difference
            | Self::Picker
            | Self::Lesson
            | Self::Sweep => None,
        }
    }
}

/// The heading for a key in the help.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    /// Moving through the run.
    Time,
    /// Choosing what to look at.
    Space,
    /// Searching.
    Find,
    /// Doing something to the run.
    Change,
    /// Everything else.
    Program,
}

impl Group {
    /// All of them, in the order of the help.
    pub const ALL: [Self; 5] = [Self::Time, Self::Space, Self::Find, Self::Change, Self::Program];

    /// Its heading.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Time => "Moving through the run",
            Self::Space => "Choosing what to look at",
            Self::Find => "Finding",
            Self::Change => "Changing the run",
            Self::Program => "The program",
        }
    }
}

/// Whether and how a key is shown in the hint line. The lowest rank comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hint {
    /// Not at all.
    None,
    /// With these words.
    Alone(u8, &'static str),
    /// With these words, together with the next line of the table: `j/k step`.
    WithNext(u8, &'static str),
}

/// One line of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binding {
    /// Where it holds.
    pub context: Context,
    /// The keys, the usual one first.
    pub keys: &'static [Key],
    /// What they do.
    pub action: Action,
    /// Its words in the hint line.
    pub hint: Hint,
    /// Its heading in the help.
    pub group: Group,
    /// Its words in the help.
    pub help: &'static str,
}

const fn bind(
    (context, group): (Context, Group),
    keys: &'static [Key],
    action: Action,
    hint: Hint,
    help: &'static str,
) -> Binding {
    Binding { context, keys, action, hint, group, help }
}

const TIME: (Context, Group) = (Context::Run, Group::Time);
const SPACE: (Context, Group) = (Context::Run, Group::Space);
const FIND: (Context, Group) = (Context::Run, Group::Find);
const CHANGE: (Context, Group) = (Context::Run, Group::Change);
const MENU: (Context, Group) = (Context::Menu, Group::Program);
const BRANCHES: (Context, Group) = (Context::Branches, Group::Program);
const STOPS: (Context, Group) = (Context::Stops, Group::Program);
const MARKS: (Context, Group) = (Context::Marks, Group::Program);
const PALETTE: (Context, Group) = (Context::Palette, Group::Program);
const DIFFERENCE: (Context, Group) = (Context::Difference, Group::Program);
const PROGRAM: (Context, Group) = (Context::Run, Group::Program);
const HELP: (Context, Group) = (Context::Help, Group::Program);
const PROMPT: (Context, Group) = (Context::Prompt, Group::Program);
const PICKER: (Context, Group) = (Context::Picker, Group::Program);
const LESSON: (Context, Group) = (Context::Lesson, Group::Program);
const SWEEP: (Context, Group) = (Context::Sweep, Group::Program);

use Action as A;
use Hint::{Alone, None as Silent, WithNext};
use Key::{Char, Ctrl};

/// All keys. The first line that matches the context and the key applies.
pub static KEYS: &[Binding] = &[
    bind(TIME, &[Key::Enter, Char(']'), Key::Right], A::NextLandmark, Silent, "the next headline"),
    bind(
        TIME,
        &[Char('['), Key::Left, Key::Backspace],
        A::PreviousLandmark,
        Silent,
        "the headline before",
    ),
    bind(TIME, &[Char('j')], A::Next, Silent, "the next event"),
    bind(TIME, &[Char('k')], A::Previous, Silent, "the event before"),
    bind(TIME, &[Char(' ')], A::Play, Silent, "play and pause"),
    bind(TIME, &[Char('>')], A::Faster, Silent, "play faster"),
    bind(TIME, &[Char('<')], A::Slower, Silent, "play slower"),
    bind(
        TIME,
        &[Char('}')],
        A::NextBar,
        Silent,
        "the next beginning or end of a bar on the timeline",
    ),
    bind(TIME, &[Char('{')], A::PreviousBar, Silent, "the one before"),
    bind(
        TIME,
        &[Char('f')],
        A::Landmarks,
        Silent,
        "choose where else Enter stops: faults alone, roles, clients, losses ...",
    ),
    bind(TIME, &[Char(',')], A::Cause, Silent, "the event that caused this one"),
    bind(TIME, &[Char('.')], A::Effect, Silent, "the first event that this one caused"),
    bind(TIME, &[Char('J')], A::NextOnNode, Silent, "the next event on the selected node"),
    bind(TIME, &[Char('K')], A::PreviousOnNode, Silent, "the previous event on the selected node"),
    bind(TIME, &[Ctrl('d')], A::Forward, Silent, "ten events on"),
    bind(TIME, &[Ctrl('u')], A::Backward, Silent, "ten events back"),
    bind(
        TIME,
        &[Char('g')],
        A::AskGoTo,
        Silent,
        "go to an event, a time, `violation`, `start`, `end`, or where something holds: `note Elected`; g twice: to the start",
    ),
    bind(TIME, &[Key::Home], A::Start, Silent, "before the first event"),
    bind(TIME, &[Char('G'), Key::End], A::End, Silent, "the last event"),
    bind(TIME, &[Char('+')], A::RunOn, Silent, "run on: let the run go on beyond its end"),
    bind(SPACE, &[Key::Down], A::SelectNext, Silent, "select a message, or the next one"),
    bind(SPACE, &[Key::Up], A::SelectPrevious, Silent, "select a node, or the one before"),
    bind(SPACE, &[Char('h')], A::NodeLeft, Silent, "select the node to the left"),
    bind(SPACE, &[Char('l')], A::NodeRight, Silent, "select the node to the right"),
    bind(SPACE, &[Char('P')], A::Details, Silent, "show or hide the details"),
    bind(SPACE, &[Key::Tab], A::NextPane, Silent, "the next pane of the details"),
    bind(SPACE, &[Key::BackTab], A::PreviousPane, Silent, "the previous pane of the details"),
    bind(SPACE, &[Char('1'), Char('7')], A::Picture, Silent, "the table and the picture alone"),
    bind(SPACE, &[Char('2')], A::Pane(Pane::Node), Silent, "details: a node, with its disk"),
    bind(SPACE, &[Char('3')], A::Pane(Pane::Pending), Silent, "details: what is pending"),
    bind(SPACE, &[Char('4')], A::Pane(Pane::Event), Silent, "details: the event at the cursor"),
    bind(SPACE, &[Char('5')], A::Pane(Pane::History), Silent, "details: the clients' history"),
    bind(SPACE, &[Char('6')], A::Pane(Pane::Network), Silent, "details: the network"),
    bind(SPACE, &[Char('F')], A::Figure, Silent, "hide or show the figure: the table of nodes"),
    bind(SPACE, &[Char('v')], A::Read, Silent, "read the fields of a message, or of a node"),
    bind(
        SPACE,
        &[Char('S')],
        A::Curves,
        Silent,
        "choose the statistic or count that is drawn over time",
    ),
    bind(SPACE, &[Char('x')], A::Hide, Silent, "hide the lane of the selected node"),
    bind(
        SPACE,
        &[Char('X')],
        A::ShowAll,
        Silent,
        "open a headline that counts; show all lanes and events, or fold them",
    ),
    bind(
        SPACE,
        &[Key::PageDown],
        A::PageDown,
        Silent,
        "a page of the details; without them, the next headline",
    ),
    bind(SPACE, &[Key::PageUp], A::PageUp, Silent, "a page back"),
    bind(
        SPACE,
        &[Char('z')],
        A::Zoom,
        Silent,
        "zoom: give the whole screen to the details or the diagram, or take it back",
    ),
    bind(FIND, &[Char('/')], A::AskSearch, Silent, "search the events for a text"),
    bind(FIND, &[Char('n')], A::NextHit, Silent, "the next match"),
    bind(FIND, &[Char('N')], A::PreviousHit, Silent, "the previous match"),
    bind(FIND, &[Char('b')], A::Why, Silent, "because: the chain of events that led to this one"),
    bind(
        FIND,
        &[Char('s')],
        A::AskStop,
        Silent,
        "stop where something holds: a new breakpoint, such as `crash leader then note Elected`",
    ),
    bind(FIND, &[Char('c')], A::NextStop, Silent, "continue to the next breakpoint"),
    bind(FIND, &[Char('C')], A::PreviousStop, Silent, "go back to the previous breakpoint"),
    bind(FIND, &[Char('B')], A::Stops, Silent, "all breakpoints, to go there, switch off, delete"),
    bind(FIND, &[Char('m')], A::Bookmark, Silent, "mark this event, or remove its mark"),
    bind(FIND, &[Char('"')], A::Note, Silent, "write a note on this event, which marks it"),
    bind(FIND, &[Char('\'')], A::Bookmarks, Silent, "all marked events, with their notes"),
    bind(
        FIND,
        &[Char('!')],
        A::Explain,
        Silent,
        "why the run ends as it does: the rule, the facts, what led there",
    ),
    bind(
        FIND,
        &[Char('I')],
        A::Inquire,
        Silent,
        "inevitable: the point from which the run had to fail, as a line above the others",
    ),
    bind(
        CHANGE,
        &[Char('o')],
        A::Outcomes,
        Silent,
        "draw ten other endings from here, and count their verdicts",
    ),
    bind(
        CHANGE,
        &[Char('E')],
        A::Explore,
        Silent,
        "can it happen from here, in any order? Ask for a predicate or a violated rule",
    ),
    bind(
        CHANGE,
        &[Char('i')],
        A::Intervene,
        Silent,
        "what if: crash, partition, drop, delay, fire, reseed ... at the cursor",
    ),
    bind(
        CHANGE,
        &[Char('a')],
        A::Toggle,
        Silent,
        "about the scenario: its description, its settings and their effect",
    ),
    bind(
        CHANGE,
        &[Char('r')],
        A::Edit,
        Silent,
        "edit the flags of this experiment, and run it again",
    ),
    bind(
        CHANGE,
        &[Char('W')],
        A::Shortcut(Shortcut::Write),
        Silent,
        "write: the first request of free play",
    ),
    bind(
        CHANGE,
        &[Char('R'), Char('V')],
        A::Shortcut(Shortcut::Read),
        Silent,
        "read, or another value: the second request of free play",
    ),
    bind(
        CHANGE,
        &[Char('D')],
        A::Shortcut(Shortcut::Crash),
        Silent,
        "down: crash the selected node",
    ),
    bind(
        CHANGE,
        &[Char('U')],
        A::Shortcut(Shortcut::Restart),
        Silent,
        "up: restart a crashed node",
    ),
    bind(
        CHANGE,
        &[Char('p')],
        A::Shortcut(Shortcut::Partition),
        Silent,
        "partition: cut off the smaller half, with the selected node",
    ),
    bind(CHANGE, &[Char('H')], A::Shortcut(Shortcut::Heal), Silent, "heal the network"),
    bind(CHANGE, &[Char('u')], A::Undo, Silent, "undo the last intervention"),
    bind(
        CHANGE,
        &[Char('T')],
        A::Branches,
        Silent,
        "the tree of runs: open, rename, compare or delete a branch",
    ),
    bind(
        CHANGE,
        &[Char('=')],
        A::Compare,
        Silent,
        "compare with the previous run: both from the first difference on",
    ),
    bind(CHANGE, &[Char('w')], A::Save, Silent, "write what was done into a plan file"),
    bind(PROGRAM, &[Char(':')], A::Palette, Silent, "everything that can be done, by name"),
    bind(
        PROGRAM,
        &[Char('e')],
        A::Export,
        Silent,
        "write the run as a picture, a page, a trace ...",
    ),
    bind(PROGRAM, &[Char('?')], A::Help, Silent, "show or hide this help"),
    bind(PROGRAM, &[Char('y')], A::Copy, Silent, "share: copy a command, as a link to this moment"),
    bind(PROGRAM, &[Char('t')], A::Theme, Silent, "the next set of colours"),
    bind(
        PROGRAM,
        &[Char('M')],
        A::Mouse,
        Silent,
        "give the mouse to the terminal, to select text, or take it back",
    ),
    bind(PROGRAM, &[Ctrl('l')], A::Redraw, Silent, "redraw the screen"),
    bind(
        PROGRAM,
        &[Ctrl('z')],
        A::Suspend,
        Silent,
        "back to the shell for a while (`fg` comes back)",
    ),
    bind(PROGRAM, &[Key::Esc], A::Back, Silent, "one step out: of a pane, a search, a selection"),
    bind(PROGRAM, &[Char('q')], A::Quit, Silent, "quit: close the run"),
    bind(PROGRAM, &[Ctrl('c')], A::Leave, Silent, "leave, wherever you are"),
    bind(HELP, &[Char('j'), Key::Down], A::Next, WithNext(1, "scroll"), "a line down"),
    bind(HELP, &[Char('k'), Key::Up], A::Previous, Silent, "a line up"),
    bind(HELP, &[Key::PageDown, Char(' '), Ctrl('d')], A::PageDown, Silent, "a page down"),
    bind(HELP, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "a page up"),
    bind(HELP, &[Key::Home], A::Start, Silent, "the first line"),
    bind(HELP, &[Char('G'), Key::End], A::End, Silent, "the last line"),
    bind(HELP, &[Key::Esc, Char('?'), Char('q')], A::Back, Alone(0, "close"), "close the help"),
    bind(HELP, &[Ctrl('c')], A::Leave, Silent, "leave"),
    bind(HELP, &[Ctrl('z')], A::Suspend, Silent, "back to the shell for a while"),
    bind(PROMPT, &[Key::Enter], A::Accept, Alone(1, "go"), "accept"),
    bind(PROMPT, &[Key::Tab], A::Complete, Alone(2, "complete"), "accept the suggestion"),
    bind(PROMPT, &[Key::Down], A::Next, Silent, "the next offer"),
    bind(PROMPT, &[Key::Up], A::Previous, Silent, "the offer before"),
    bind(PROMPT, &[Key::Esc], A::Back, Alone(0, "cancel"), "cancel"),
    bind(PROMPT, &[Key::Backspace], A::Erase, Silent, "delete the last character"),
    bind(PROMPT, &[Ctrl('u')], A::EraseAll, Silent, "take everything back"),
    bind(PROMPT, &[Ctrl('c')], A::Leave, Silent, "leave"),
    bind(PROMPT, &[Ctrl('z')], A::Suspend, Silent, "back to the shell for a while"),
    bind(MENU, &[Char('j'), Key::Down], A::Next, WithNext(2, "choose"), "the next one"),
    bind(MENU, &[Char('k'), Key::Up], A::Previous, Silent, "the one before"),
    bind(MENU, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "ten on"),
    bind(MENU, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "ten back"),
    bind(MENU, &[Key::Home, Char('g')], A::Start, Silent, "the first one"),
    bind(MENU, &[Key::End, Char('G')], A::End, Silent, "the last one"),
    bind(MENU, &[Key::Enter], A::Accept, Alone(1, "do it"), "do it"),
    bind(MENU, &[Key::Esc, Char('q')], A::Back, Alone(0, "cancel"), "cancel"),
    bind(MENU, &[Ctrl('c')], A::Leave, Silent, "leave"),
    bind(MENU, &[Ctrl('z')], A::Suspend, Silent, "back to the shell for a while"),
    bind(BRANCHES, &[Key::Enter], A::Accept, Alone(1, "open"), "look at this run"),
    bind(BRANCHES, &[Char('=')], A::Compare, Alone(3, "compare"), "compare it with this run"),
    bind(BRANCHES, &[Char('r')], A::Rename, Alone(4, "rename"), "rename it"),
    bind(BRANCHES, &[Char('d')], A::Remove, Alone(5, "delete"), "delete it and its branches"),
    bind(STOPS, &[Key::Enter], A::Accept, Alone(1, "go there"), "go to its next match"),
    bind(STOPS, &[Char('a')], A::Add, Alone(3, "add"), "another breakpoint"),
    bind(STOPS, &[Char(' ')], A::Toggle, Alone(4, "on/off"), "switch it on or off"),
    bind(STOPS, &[Char('d')], A::Remove, Alone(5, "delete"), "forget it"),
    bind(MARKS, &[Key::Enter], A::Accept, Alone(1, "go there"), "go to this event"),
    bind(MARKS, &[Char('r')], A::Rename, Alone(4, "note"), "write a note on it"),
    bind(MARKS, &[Char('d')], A::Remove, Alone(5, "unmark"), "remove its mark"),
    bind(PALETTE, &[Key::Down], A::Next, WithNext(2, "choose"), "the next one"),
    bind(PALETTE, &[Key::Up], A::Previous, Silent, "the one before"),
    bind(PALETTE, &[Key::PageDown], A::PageDown, Silent, "ten on"),
    bind(PALETTE, &[Key::PageUp], A::PageUp, Silent, "ten back"),
    bind(PALETTE, &[Key::Enter], A::Accept, Alone(1, "do it"), "do it"),
    bind(PALETTE, &[Key::Esc], A::Back, Alone(0, "cancel"), "cancel"),
    bind(PALETTE, &[Key::Backspace], A::Erase, Silent, "delete the last character"),
    bind(PALETTE, &[Ctrl('u')], A::EraseAll, Silent, "take everything back"),
    bind(PALETTE, &[Ctrl('c')], A::Leave, Silent, "leave"),
    bind(PALETTE, &[Ctrl('z')], A::Suspend, Silent, "back to the shell for a while"),
    bind(DIFFERENCE, &[Char('j'), Key::Down], A::Next, WithNext(1, "step"), "the next line"),
    bind(DIFFERENCE, &[Char('k'), Key::Up], A::Previous, Silent, "the line before"),
    bind(DIFFERENCE, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "ten on"),
    bind(DIFFERENCE, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "ten back"),
    bind(DIFFERENCE, &[Key::Home, Char('g')], A::Start, Silent, "the first line"),
    bind(DIFFERENCE, &[Key::End, Char('G')], A::End, Silent, "the last line"),
    bind(DIFFERENCE, &[Key::Enter], A::Accept, Alone(2, "go there"), "go to this event"),
    bind(
        DIFFERENCE,
        &[Key::Tab],
        A::Other,
        Alone(3, "go there in the other run"),
        "go to the event of the other run",
    ),
    bind(DIFFERENCE, &[Key::Esc, Char('q'), Char('=')], A::Back, Alone(0, "close"), "close"),
    bind(DIFFERENCE, &[Ctrl('c')], A::Leave, Silent, "leave"),
    bind(DIFFERENCE, &[Ctrl('z')], A::Suspend, Silent, "back to the shell for a while"),
    bind(PICKER, &[Key::Down], A::Next, WithNext(1, "choose"), "the next entry"),
    bind(PICKER, &[Key::Up], A::Previous, Silent, "the previous entry"),
    bind(PICKER, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "ten entries down"),
    bind(PICKER, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "ten entries up"),
    bind(PICKER, &[Key::Home], A::Start, Silent, "the first entry"),
    bind(PICKER, &[Key::End], A::End, Silent, "the last entry"),
    bind(
        PICKER,
        &[Key::Enter],
        A::Accept,
        Alone(2, "open"),
        "open it; q there returns to this list",
    ),
    bind(PICKER, &[Key::Backspace], A::Erase, Silent, "delete the last character of the search"),
    bind(PICKER, &[Key::Esc], A::EraseAll, Alone(4, "clear"), "clear the search"),
    bind(PICKER, &[Char('?')], A::Help, Alone(0, "help"), "show or hide this help"),
    bind(PICKER, &[Ctrl('t')], A::Theme, Silent, "the next set of colours"),
    bind(PICKER, &[Ctrl('z')], A::Suspend, Silent, "back to the shell for a while"),
    bind(PICKER, &[Ctrl('l')], A::Redraw, Silent, "redraw the screen"),
    bind(PICKER, &[Ctrl('c'), Ctrl('q')], A::Leave, Alone(3, "quit"), "quit"),
    bind(LESSON, &[Key::Enter], A::Accept, Alone(1, "go on"), "continue the lesson"),
    bind(LESSON, &[Key::Backspace], A::LessonBack, Alone(0, "back"), "the lesson's previous step"),
    bind(SWEEP, &[Char('j'), Key::Down], A::Next, WithNext(2, "choose"), "the next one"),
    bind(SWEEP, &[Char('k'), Key::Up], A::Previous, Silent, "the one before"),
    bind(SWEEP, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "a page on"),
    bind(SWEEP, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "a page back"),
    bind(SWEEP, &[Key::Home, Char('g')], A::Start, Silent, "the first one"),
    bind(SWEEP, &[Key::End, Char('G')], A::End, Silent, "the last one"),
    bind(SWEEP, &[Key::Enter], A::Accept, Alone(1, "open the run"), "open the run that failed"),
    bind(SWEEP, &[Key::Tab], A::NextPane, Alone(3, "pane"), "use the other pane"),
    bind(SWEEP, &[Key::BackTab], A::PreviousPane, Silent, "use the other pane"),
    bind(SWEEP, &[Char('t')], A::Theme, Alone(4, "colours"), "the next set of colours"),
    bind(SWEEP, &[Ctrl('z')], A::Suspend, Silent, "back to the shell for a while"),
    bind(SWEEP, &[Ctrl('l')], A::Redraw, Silent, "redraw the screen"),
    bind(SWEEP, &[Char('q'), Key::Esc], A::Quit, Alone(0, "close"), "close the dashboard"),
    bind(SWEEP, &[Ctrl('c')], A::Leave, Silent, "leave"),
];

/// The lines of the table that apply in a context, the most specific first.
fn lines(context: Context) -> impl Iterator<Item = &'static Binding> {
    let of = |context| KEYS.iter().filter(move |line| Some(line.context) == context);
    let is_new = move |line: &&Binding| {
        !of(Some(context)).any(|binding| binding.keys.first() == line.keys.first())
    };
    of(Some(context)).chain(of(context.outer()).filter(is_new))
}

/// The action of `key` in a context. In a prompt, every character is typed.
pub(crate) fn action_of(context: Context, key: Key) -> Option<Action> {
    let bound = lines(context).find(|line| line.keys.contains(&key));
    match (bound, context, key) {
        (Some(line), _, _) => Some(line.action.clone()),
        (None, Context::Prompt | Context::Palette | Context::Picker, Char(letter)) => {
            Some(Action::Type(letter))
        }
        (None, Context::Lesson, key) => action_of(Context::Run, key),
        (None, _, _) => None,
    }
}

/// The key for `action` in a run, as text.
pub fn key_of(action: &Action) -> String {
    let line = KEYS.iter().find(|line| line.context == Context::Run && line.action == *action);
    line.and_then(|line| line.keys.first()).map(Key::to_string).unwrap_or_default()
}

/// The hints for a context: keys and texts, the most useful first. The first one must always be shown.
pub fn hints(context: Context) -> Vec<(String, &'static str)> {
    let mut ranked = Vec::new();
    let lines: Vec<&Binding> = lines(context).collect();
    for (position, line) in lines.iter().enumerate() {
        let first_key = line.keys.first().map(Key::to_string).unwrap_or_default();
        match line.hint {
            Hint::None => {}
            Alone(rank, words) => ranked.push((rank, first_key, words)),
            WithNext(rank, words) => {
                let next = lines.get(position + 1).and_then(|next| next.keys.first());
                let both = next.map_or(first_key.clone(), |next| format!("{first_key}/{next}"));
                ranked.push((rank, both, words));
            }
        }
    }
    ranked.sort_by_key(|(rank, _, _)| *rank);
    ranked.into_iter().map(|(_, keys, words)| (keys, words)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_key_has_two_meanings_in_one_place() {
        for context in Context::ALL {
            let lines = KEYS.iter().filter(|line| line.context == context);
            let mut keys: Vec<Key> = lines.flat_map(|line| line.keys.iter().copied()).collect();
            keys.sort_unstable();
            let count = keys.len();
            keys.dedup();
            assert_eq!(keys.len(), count, "{context:?}");
            assert_eq!(action_of(context, Ctrl('c')), Some(Action::Leave), "{context:?}");
        }
    }

    #[test]
    fn a_question_takes_every_letter() {
        for letter in ['q', 'j', '?', ' ', 'é'] {
            assert_eq!(action_of(Context::Prompt, Char(letter)), Some(Action::Type(letter)));
        }
        assert_eq!(action_of(Context::Prompt, Ctrl('d')), None);
    }

    #[test]
    fn hints_come_from_the_table() {
        let hints = hints(Context::Menu);
        assert_eq!(hints[0], ("Esc".into(), "cancel"));
        assert_eq!(hints[2], ("j/k".into(), "choose"));
        assert_eq!(key_of(&Action::NextLandmark), "Enter");
    }
}
