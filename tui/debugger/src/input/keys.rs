//! The table of all keys, with their actions and their texts in the hint line and in the help.

use super::action::{Action, Pane};
use super::key::Key;
use crate::state::shortcuts::Shortcut;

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
    /// What the keys do, as an imperative. The manual shows it, and `:` finds the command by any of its words.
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
    bind(
        TIME,
        &[Key::Enter, Char(']'), Key::Right],
        A::NextLandmark,
        Silent,
        "go to the next headline",
    ),
    bind(
        TIME,
        &[Char('['), Key::Left, Key::Backspace],
        A::PreviousLandmark,
        Silent,
        "go to the previous headline",
    ),
    bind(TIME, &[Char('j')], A::Next, Silent, "go to the next event"),
    bind(TIME, &[Char('k')], A::Previous, Silent, "go to the previous event"),
    bind(TIME, &[Char(' ')], A::Play, Silent, "play the run, or pause it"),
    bind(TIME, &[Char('>')], A::Faster, Silent, "play faster"),
    bind(TIME, &[Char('<')], A::Slower, Silent, "play slower"),
    bind(
        TIME,
        &[Char('}')],
        A::NextBar,
        Silent,
        "go to the next beginning or end of a bar on the timeline",
    ),
    bind(
        TIME,
        &[Char('{')],
        A::PreviousBar,
        Silent,
        "go to the previous beginning or end of a bar on the timeline",
    ),
    bind(
        TIME,
        &[Char('f')],
        A::Landmarks,
        Silent,
        "choose where else Enter stops, for example at each loss",
    ),
    bind(TIME, &[Char(',')], A::Cause, Silent, "go to the event that caused this one"),
    bind(TIME, &[Char('.')], A::Effect, Silent, "go to the first event that this one caused"),
    bind(TIME, &[Char('J')], A::NextOnNode, Silent, "go to the next event on the selected node"),
    bind(
        TIME,
        &[Char('K')],
        A::PreviousOnNode,
        Silent,
        "go to the previous event on the selected node",
    ),
    bind(TIME, &[Ctrl('d')], A::Forward, Silent, "go ten events forward"),
    bind(TIME, &[Ctrl('u')], A::Backward, Silent, "go ten events back"),
    bind(
        TIME,
        &[Char('g')],
        A::AskGoTo,
        Silent,
        "go to an event, a time, `violation`, `start`, `end`, or a predicate such as `note Elected`; g twice goes to the start",
    ),
    bind(TIME, &[Key::Home], A::Start, Silent, "go to the start, before the first event"),
    bind(TIME, &[Char('G'), Key::End], A::End, Silent, "go to the last event"),
    bind(TIME, &[Char('+')], A::RunOn, Silent, "let the run go on beyond its end"),
    bind(
        SPACE,
        &[Key::Down],
        A::SelectNext,
        Silent,
        "select a message, or move the selection down",
    ),
    bind(SPACE, &[Key::Up], A::SelectPrevious, Silent, "select a node, or move the selection up"),
    bind(SPACE, &[Char('h')], A::NodeLeft, Silent, "select the node to the left"),
    bind(SPACE, &[Char('l')], A::NodeRight, Silent, "select the node to the right"),
    bind(SPACE, &[Char('P')], A::Details, Silent, "show or hide the details"),
    bind(SPACE, &[Key::Tab], A::NextPane, Silent, "show the next pane of the details"),
    bind(SPACE, &[Key::BackTab], A::PreviousPane, Silent, "show the previous pane of the details"),
    bind(SPACE, &[Char('1'), Char('7')], A::Picture, Silent, "show only the table and the picture"),
    bind(
        SPACE,
        &[Char('2')],
        A::Pane(Pane::Node),
        Silent,
        "show the details of a node, with its timers and its disk",
    ),
    bind(
        SPACE,
        &[Char('3')],
        A::Pane(Pane::Pending),
        Silent,
        "show the details of the pending messages and timers",
    ),
    bind(
        SPACE,
        &[Char('4')],
        A::Pane(Pane::Event),
        Silent,
        "show the details of the current event",
    ),
    bind(
        SPACE,
        &[Char('5')],
        A::Pane(Pane::History),
        Silent,
        "show the details of the clients' history",
    ),
    bind(SPACE, &[Char('6')], A::Pane(Pane::Network), Silent, "show the details of the network"),
    bind(
        SPACE,
        &[Char('F')],
        A::Figure,
        Silent,
        "hide or show the figure, which is the table of nodes",
    ),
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
        "unfold the headline, or all lanes and events, or fold them again",
    ),
    bind(
        SPACE,
        &[Key::PageDown],
        A::PageDown,
        Silent,
        "scroll the details down; without them, go to the next headline",
    ),
    bind(
        SPACE,
        &[Key::PageUp],
        A::PageUp,
        Silent,
        "scroll the details up; without them, go to the previous headline",
    ),
    bind(
        SPACE,
        &[Char('z')],
        A::Zoom,
        Silent,
        "zoom the details or the diagram to the whole screen, or back",
    ),
    bind(FIND, &[Char('/')], A::AskSearch, Silent, "search the events for a text"),
    bind(FIND, &[Char('n')], A::NextHit, Silent, "go to the next match of the search"),
    bind(FIND, &[Char('N')], A::PreviousHit, Silent, "go to the previous match of the search"),
    bind(
        FIND,
        &[Char('b')],
        A::Why,
        Silent,
        "show the chain of events that led to this one (because)",
    ),
    bind(
        FIND,
        &[Char('s')],
        A::AskStop,
        Silent,
        "stop at a new breakpoint, such as `crash leader then note Elected`",
    ),
    bind(FIND, &[Char('c')], A::NextStop, Silent, "continue to the next breakpoint"),
    bind(FIND, &[Char('C')], A::PreviousStop, Silent, "go back to the previous breakpoint"),
    bind(
        FIND,
        &[Char('B')],
        A::Stops,
        Silent,
        "list all breakpoints, to visit, switch off or delete them",
    ),
    bind(FIND, &[Char('m')], A::Bookmark, Silent, "mark this event, or remove its mark"),
    bind(FIND, &[Char('"')], A::Note, Silent, "write a note on this event, which marks it"),
    bind(FIND, &[Char('\'')], A::Bookmarks, Silent, "list all marked events, with their notes"),
    bind(FIND, &[Char('!')], A::Explain, Silent, "explain why the run ends as it does"),
    bind(
        FIND,
        &[Char('I')],
        A::Inquire,
        Silent,
        "estimate from which event on the failure was inevitable",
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
        "ask whether a predicate or a violation can happen from here, in any order of events",
    ),
    bind(
        CHANGE,
        &[Char('i')],
        A::Intervene,
        Silent,
        "add a fault or request here: crash, partition, drop, delay, fire, reseed and more",
    ),
    bind(
        CHANGE,
        &[Char('a')],
        A::Toggle,
        Silent,
        "read about the scenario, and change its settings",
    ),
    bind(
        CHANGE,
        &[Char('r')],
        A::Edit,
        Silent,
        "edit the flags of this run's command, and run it again",
    ),
    bind(
        CHANGE,
        &[Char('W')],
        A::Shortcut(Shortcut::Write),
        Silent,
        "make the first request of free play, which is usually a write",
    ),
    bind(
        CHANGE,
        &[Char('R'), Char('V')],
        A::Shortcut(Shortcut::Read),
        Silent,
        "make the second request of free play, such as a read",
    ),
    bind(
        CHANGE,
        &[Char('D')],
        A::Shortcut(Shortcut::Crash),
        Silent,
        "crash the selected node (down)",
    ),
    bind(
        CHANGE,
        &[Char('U')],
        A::Shortcut(Shortcut::Restart),
        Silent,
        "restart a crashed node (up)",
    ),
    bind(
        CHANGE,
        &[Char('p')],
        A::Shortcut(Shortcut::Partition),
        Silent,
        "partition the network, with the selected node in the smaller half",
    ),
    bind(CHANGE, &[Char('H')], A::Shortcut(Shortcut::Heal), Silent, "heal the network"),
    bind(CHANGE, &[Char('u')], A::Undo, Silent, "undo the last intervention"),
    bind(
        CHANGE,
        &[Char('T')],
        A::Branches,
        Silent,
        "show the tree of runs, to open, rename, compare or delete a branch",
    ),
    bind(
        CHANGE,
        &[Char('=')],
        A::Compare,
        Silent,
        "compare this run with the previous one, from their first difference on",
    ),
    bind(CHANGE, &[Char('w')], A::Save, Silent, "write your changes into a plan file"),
    bind(PROGRAM, &[Char(':')], A::Palette, Silent, "list all commands, and filter them by typing"),
    bind(
        PROGRAM,
        &[Char('e')],
        A::Export,
        Silent,
        "export the run, for example as a picture, a page or a trace",
    ),
    bind(PROGRAM, &[Char('?')], A::Help, Silent, "show or hide the help"),
    bind(
        PROGRAM,
        &[Char('y')],
        A::Copy,
        Silent,
        "share this moment: copy a command that serves as a link to it",
    ),
    bind(PROGRAM, &[Char('t')], A::Theme, Silent, "switch to the next set of colours"),
    bind(
        PROGRAM,
        &[Char('M')],
        A::Mouse,
        Silent,
        "give the mouse to the terminal, to select text, or take it back",
    ),
    bind(PROGRAM, &[Ctrl('l')], A::Redraw, Silent, "redraw the screen"),
    bind(PROGRAM, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(
        PROGRAM,
        &[Key::Esc],
        A::Back,
        Silent,
        "leave a pane, a search or a selection, but never the run",
    ),
    bind(PROGRAM, &[Char('q')], A::Quit, Silent, "close the run, and quit or go back to the list"),
    bind(PROGRAM, &[Ctrl('c')], A::Leave, Silent, "leave the program, wherever you are"),
    bind(HELP, &[Char('j'), Key::Down], A::Next, WithNext(1, "scroll"), "scroll down by a line"),
    bind(HELP, &[Char('k'), Key::Up], A::Previous, Silent, "scroll up by a line"),
    bind(
        HELP,
        &[Key::PageDown, Char(' '), Ctrl('d')],
        A::PageDown,
        Silent,
        "scroll down by a page",
    ),
    bind(HELP, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "scroll up by a page"),
    bind(HELP, &[Key::Home], A::Start, Silent, "go to the first line"),
    bind(HELP, &[Char('G'), Key::End], A::End, Silent, "go to the last line"),
    bind(HELP, &[Key::Esc, Char('?'), Char('q')], A::Back, Alone(0, "close"), "close the help"),
    bind(HELP, &[Ctrl('c')], A::Leave, Silent, "leave the program"),
    bind(HELP, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(PROMPT, &[Key::Enter], A::Accept, Alone(1, "go"), "accept what you have typed"),
    bind(PROMPT, &[Key::Tab], A::Complete, Alone(2, "complete"), "accept the suggestion"),
    bind(PROMPT, &[Key::Down], A::Next, Silent, "choose the next suggestion"),
    bind(PROMPT, &[Key::Up], A::Previous, Silent, "choose the previous suggestion"),
    bind(PROMPT, &[Key::Esc], A::Back, Alone(0, "cancel"), "cancel, and change nothing"),
    bind(PROMPT, &[Key::Backspace], A::Erase, Silent, "delete the last character"),
    bind(PROMPT, &[Ctrl('u')], A::EraseAll, Silent, "delete all that you have typed"),
    bind(PROMPT, &[Ctrl('c')], A::Leave, Silent, "leave the program"),
    bind(PROMPT, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(MENU, &[Char('j'), Key::Down], A::Next, WithNext(2, "choose"), "choose the next entry"),
    bind(MENU, &[Char('k'), Key::Up], A::Previous, Silent, "choose the previous entry"),
    bind(MENU, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "go ten lines down"),
    bind(MENU, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "go ten lines up"),
    bind(MENU, &[Key::Home, Char('g')], A::Start, Silent, "choose the first entry"),
    bind(MENU, &[Key::End, Char('G')], A::End, Silent, "choose the last entry"),
    bind(MENU, &[Key::Enter], A::Accept, Alone(1, "do it"), "carry out the chosen entry"),
    bind(MENU, &[Key::Esc, Char('q')], A::Back, Alone(0, "cancel"), "cancel, and change nothing"),
    bind(MENU, &[Ctrl('c')], A::Leave, Silent, "leave the program"),
    bind(MENU, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(BRANCHES, &[Key::Enter], A::Accept, Alone(1, "open"), "open the chosen run"),
    bind(
        BRANCHES,
        &[Char('=')],
        A::Compare,
        Alone(3, "compare"),
        "compare the chosen run with the open one",
    ),
    bind(BRANCHES, &[Char('r')], A::Rename, Alone(4, "rename"), "rename the chosen run"),
    bind(
        BRANCHES,
        &[Char('d')],
        A::Remove,
        Alone(5, "delete"),
        "delete the chosen run and its branches",
    ),
    bind(
        STOPS,
        &[Key::Enter],
        A::Accept,
        Alone(1, "go there"),
        "go to the next match of the chosen breakpoint",
    ),
    bind(STOPS, &[Char('a')], A::Add, Alone(3, "add"), "add another breakpoint"),
    bind(
        STOPS,
        &[Char(' ')],
        A::Toggle,
        Alone(4, "on/off"),
        "switch the chosen breakpoint on or off",
    ),
    bind(STOPS, &[Char('d')], A::Remove, Alone(5, "delete"), "delete the chosen breakpoint"),
    bind(MARKS, &[Key::Enter], A::Accept, Alone(1, "go there"), "go to this event"),
    bind(MARKS, &[Char('r')], A::Rename, Alone(4, "note"), "write a note on the chosen event"),
    bind(MARKS, &[Char('d')], A::Remove, Alone(5, "unmark"), "remove the mark of the chosen event"),
    bind(PALETTE, &[Key::Down], A::Next, WithNext(2, "choose"), "choose the next entry"),
    bind(PALETTE, &[Key::Up], A::Previous, Silent, "choose the previous entry"),
    bind(PALETTE, &[Key::PageDown], A::PageDown, Silent, "go ten lines down"),
    bind(PALETTE, &[Key::PageUp], A::PageUp, Silent, "go ten lines up"),
    bind(PALETTE, &[Key::Enter], A::Accept, Alone(1, "do it"), "carry out the chosen entry"),
    bind(PALETTE, &[Key::Esc], A::Back, Alone(0, "cancel"), "cancel, and change nothing"),
    bind(PALETTE, &[Key::Backspace], A::Erase, Silent, "delete the last character"),
    bind(PALETTE, &[Ctrl('u')], A::EraseAll, Silent, "delete all that you have typed"),
    bind(PALETTE, &[Ctrl('c')], A::Leave, Silent, "leave the program"),
    bind(PALETTE, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(DIFFERENCE, &[Char('j'), Key::Down], A::Next, WithNext(1, "step"), "go to the next line"),
    bind(DIFFERENCE, &[Char('k'), Key::Up], A::Previous, Silent, "go to the previous line"),
    bind(DIFFERENCE, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "go ten lines down"),
    bind(DIFFERENCE, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "go ten lines up"),
    bind(DIFFERENCE, &[Key::Home, Char('g')], A::Start, Silent, "go to the first line"),
    bind(DIFFERENCE, &[Key::End, Char('G')], A::End, Silent, "go to the last line"),
    bind(DIFFERENCE, &[Key::Enter], A::Accept, Alone(2, "go there"), "go to this event"),
    bind(
        DIFFERENCE,
        &[Key::Tab],
        A::Other,
        Alone(3, "go there in the other run"),
        "go to the event of the other run",
    ),
    bind(
        DIFFERENCE,
        &[Key::Esc, Char('q'), Char('=')],
        A::Back,
        Alone(0, "close"),
        "close the comparison",
    ),
    bind(DIFFERENCE, &[Ctrl('c')], A::Leave, Silent, "leave the program"),
    bind(DIFFERENCE, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(PICKER, &[Key::Down], A::Next, WithNext(1, "choose"), "choose the next entry"),
    bind(PICKER, &[Key::Up], A::Previous, Silent, "choose the previous entry"),
    bind(PICKER, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "go ten entries down"),
    bind(PICKER, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "go ten entries up"),
    bind(PICKER, &[Key::Home], A::Start, Silent, "choose the first entry"),
    bind(PICKER, &[Key::End], A::End, Silent, "choose the last entry"),
    bind(
        PICKER,
        &[Key::Enter],
        A::Accept,
        Alone(2, "open"),
        "open the chosen entry; q there returns to this list",
    ),
    bind(PICKER, &[Key::Backspace], A::Erase, Silent, "delete the last character of the search"),
    bind(PICKER, &[Key::Esc], A::EraseAll, Alone(4, "clear"), "clear the search"),
    bind(PICKER, &[Char('?')], A::Help, Alone(0, "help"), "show or hide the help"),
    bind(PICKER, &[Ctrl('t')], A::Theme, Silent, "switch to the next set of colours"),
    bind(PICKER, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(PICKER, &[Ctrl('l')], A::Redraw, Silent, "redraw the screen"),
    bind(PICKER, &[Ctrl('c'), Ctrl('q')], A::Leave, Alone(3, "quit"), "quit the program"),
    bind(LESSON, &[Key::Enter], A::Accept, Alone(1, "go on"), "continue the lesson"),
    bind(
        LESSON,
        &[Key::Backspace],
        A::LessonBack,
        Alone(0, "back"),
        "go back to the lesson's previous step",
    ),
    bind(SWEEP, &[Char('j'), Key::Down], A::Next, WithNext(2, "choose"), "choose the next entry"),
    bind(SWEEP, &[Char('k'), Key::Up], A::Previous, Silent, "choose the previous entry"),
    bind(SWEEP, &[Key::PageDown, Ctrl('d')], A::PageDown, Silent, "scroll down by a page"),
    bind(SWEEP, &[Key::PageUp, Ctrl('u')], A::PageUp, Silent, "scroll up by a page"),
    bind(SWEEP, &[Key::Home, Char('g')], A::Start, Silent, "choose the first entry"),
    bind(SWEEP, &[Key::End, Char('G')], A::End, Silent, "choose the last entry"),
    bind(SWEEP, &[Key::Enter], A::Accept, Alone(1, "open the run"), "open the run that failed"),
    bind(SWEEP, &[Key::Tab], A::NextPane, Alone(3, "pane"), "use the other pane"),
    bind(SWEEP, &[Key::BackTab], A::PreviousPane, Silent, "use the other pane"),
    bind(SWEEP, &[Char('t')], A::Theme, Alone(4, "colours"), "switch to the next set of colours"),
    bind(SWEEP, &[Ctrl('z')], A::Suspend, Silent, "go back to the shell, until you type `fg`"),
    bind(SWEEP, &[Ctrl('l')], A::Redraw, Silent, "redraw the screen"),
    bind(SWEEP, &[Char('q'), Key::Esc], A::Quit, Alone(0, "close"), "close the dashboard"),
    bind(SWEEP, &[Ctrl('c')], A::Leave, Silent, "leave the program"),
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
pub(crate) fn key_of(action: &Action) -> String {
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
