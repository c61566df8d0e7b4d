//! The actions of the debugger. Keys, the mouse and scripts all produce actions.

use std::fmt;
use std::str::FromStr;

use super::mouse::Mouse;
use crate::navigation::landmarks::Landmarks;
use crate::state::shortcuts::Shortcut;

/// A pane of the details.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pane {
    /// The state, the timers and the disk of the selected node.
    Node,
    /// The messages in flight and the pending timers.
    Pending,
    /// The event at the cursor, and the state of the selected node.
    Event,
    /// The operations of clients, and the verdict.
    History,
    /// The nodes in a ring, with the links and messages between them.
    Network,
}

impl Pane {
    /// All of them, in the order of their keys.
    pub const ALL: [Self; 5] =
        [Self::Node, Self::Pending, Self::Event, Self::History, Self::Network];

    /// The digit that shows it. The digit 1 shows the picture alone.
    pub(crate) const fn digit(self) -> usize {
        self as usize + 2
    }

    /// The pane that stands so many `steps` to the right. The first one follows the last.
    pub(crate) const fn beside(self, steps: usize) -> Self {
        Self::ALL[(self as usize + steps) % Self::ALL.len()]
    }

    /// Its title.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Node => "Node",
            Self::Pending => "Pending",
            Self::Event => "Event",
            Self::History => "History",
            Self::Network => "Network",
        }
    }
}

/// One action. The names (see [`Action::name`]) are stable, because scripts use them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Goes to the next event.
    Next,
    /// Goes to the previous event.
    Previous,
    /// Goes to the next event on the selected node.
    NextOnNode,
    /// Goes to the previous event on the selected node.
    PreviousOnNode,
    /// Goes ten events forward.
    Forward,
    /// Goes ten events back.
    Backward,
    /// Scrolls the details by a page. Without them, goes to the next landmark.
    PageDown,
    /// Goes a page back.
    PageUp,
    /// Goes to the next landmark.
    NextLandmark,
    /// Goes to the previous landmark.
    PreviousLandmark,
    /// Goes to the event that caused this one.
    Cause,
    /// Goes to the first event that this one caused.
    Effect,
    /// Goes to the start, before the first event.
    Start,
    /// Goes to the last event.
    End,
    /// Starts or stops playing.
    Play,
    /// Plays faster.
    Faster,
    /// Plays slower.
    Slower,
    /// Asks which landmarks to stop at.
    Landmarks,
    /// Stops only at landmarks of this kind.
    LandmarksOf(Landmarks),
    /// Hides the lane of the selected node.
    Hide,
    /// Shows all lanes.
    ShowAll,
    /// Selects the node to the left.
    NodeLeft,
    /// Selects the node to the right.
    NodeRight,
    /// Shows the details with this pane.
    Pane(Pane),
    /// Shows the table and the picture without the details.
    Picture,
    /// Shows the next pane.
    NextPane,
    /// Shows the previous pane.
    PreviousPane,
    /// Gives the whole screen to the details, or else to the diagram, or takes it back.
    Zoom,
    /// Shows or hides the keys.
    Help,
    /// Asks where to go.
    AskGoTo,
    /// Asks what to search for.
    AskSearch,
    /// Goes to the next search result.
    NextHit,
    /// Goes to the previous search result.
    PreviousHit,
    /// Goes to an event, a time or a place.
    GoTo(String),
    /// Searches for a text in the events.
    Search(String),
    /// Asks for a breakpoint.
    AskStop,
    /// Adds a breakpoint where a predicate is true.
    StopWhere(String),
    /// Goes to the next breakpoint.
    NextStop,
    /// Goes to the previous breakpoint.
    PreviousStop,
    /// Opens the list of breakpoints.
    Stops,
    /// Shows the chain of causes of this event.
    Why,
    /// Marks the event at the cursor, or removes the mark.
    Bookmark,
    /// Opens the list of marked events.
    Bookmarks,
    /// Asks for a note on the event at the cursor.
    Note,
    /// Opens the list of all actions.
    Palette,
    /// Opens the list of export formats.
    Export,
    /// Tries other random endings from here and counts their outcomes.
    Outcomes,
    /// Tries other random endings from moments along the whole run, to find out when the failure became inevitable.
    Inquire,
    /// Asks what to look for and which faults are allowed, then explores everything that can follow the event at the cursor.
    Explore,
    /// Shows which rule was violated, the conflicting facts, and the causes.
    Explain,
    /// Opens the list of possible interventions.
    Intervene,
    /// Returns to the run without the last intervention.
    Undo,
    /// Opens the tree of runs.
    Branches,
    /// Compares this run with another one.
    Compare,
    /// Continues in the other run, at the point where the two differ.
    Other,
    /// Saves the interventions to a plan file.
    Save,
    /// Shows the command that opens this moment, and copies it.
    Copy,
    /// Switches to the next colour theme.
    Theme,
    /// Switches between using the mouse in the debugger and in the terminal.
    Mouse,
    /// Closes whatever was opened last.
    Back,
    /// Closes the run.
    Quit,
    /// Quits the program from any screen.
    Leave,
    /// Suspends the program and returns to the shell.
    Suspend,
    /// Redraws the screen.
    Redraw,
    /// Types a character into the open prompt. In a numbered or lettered list, it chooses the entry with that key.
    Type(char),
    /// Deletes the last character.
    Erase,
    /// Deletes all characters.
    EraseAll,
    /// Completes the typed text with the selected suggestion.
    Complete,
    /// Accepts what was typed or selected; in a lesson, continues.
    Accept,
    /// In a lesson: goes to the previous step.
    LessonBack,
    /// Adds an entry to the list that is open.
    Add,
    /// Renames the selected entry of a list, or edits its note.
    Rename,
    /// Switches the selected entry of a list on or off. In a run, opens the scenario's description and settings.
    Toggle,
    /// Removes the selected entry from a list.
    Remove,
    /// A thirtieth of a second has passed while playing.
    Tick,
    /// The mouse did something.
    Point(Mouse),
    /// The screen has this width and height.
    Resize(u16, u16),
    /// Hides or shows the figure.
    Figure,
    /// Shows or hides the details.
    Details,
    /// Lets a run go on beyond its end.
    RunOn,
    /// Opens the list of curves.
    Curves,
    /// Shows the curve with this name.
    Curve(String),
    /// Goes to the next beginning or end of a bar on the timeline.
    NextBar,
    /// Goes to the previous beginning or end of a bar on the timeline.
    PreviousBar,
    /// Selects the next message, timer or node.
    SelectNext,
    /// Selects the previous message, timer or node.
    SelectPrevious,
    /// Shows the selected message, or the state of the selected node.
    Read,
    /// Loses the selected message.
    Lose,
    /// Delays the selected message.
    Delay,
    /// Cuts off the selected node.
    CutOff,
    /// Makes a request or a fault that has a key of its own.
    Shortcut(Shortcut),
    /// Opens the editor of the experiment's flags.
    Edit,
    /// Leaves the run for the list of lessons and scenarios.
    OpenList,
}

/// The actions without parameters, by name.
const NAMED: [(&str, Action); 95] = [
    ("next", Action::Next),
    ("previous", Action::Previous),
    ("next-on-node", Action::NextOnNode),
    ("previous-on-node", Action::PreviousOnNode),
    ("forward", Action::Forward),
    ("backward", Action::Backward),
    ("page-down", Action::PageDown),
    ("page-up", Action::PageUp),
    ("next-landmark", Action::NextLandmark),
    ("previous-landmark", Action::PreviousLandmark),
    ("cause", Action::Cause),
    ("effect", Action::Effect),
    ("start", Action::Start),
    ("end", Action::End),
    ("play", Action::Play),
    ("faster", Action::Faster),
    ("slower", Action::Slower),
    ("landmarks", Action::Landmarks),
    ("landmarks-all", Action::LandmarksOf(Landmarks::All)),
    ("landmarks-faults", Action::LandmarksOf(Landmarks::Faults)),
    ("landmarks-roles", Action::LandmarksOf(Landmarks::Roles)),
    ("landmarks-told", Action::LandmarksOf(Landmarks::Narrated)),
    ("landmarks-clients", Action::LandmarksOf(Landmarks::Clients)),
    ("landmarks-losses", Action::LandmarksOf(Landmarks::Losses)),
    ("hide", Action::Hide),
    ("show-all", Action::ShowAll),
    ("node-left", Action::NodeLeft),
    ("node-right", Action::NodeRight),
    ("picture", Action::Picture),
    ("pane-nodes", Action::Pane(Pane::Node)),
    ("pane-pending", Action::Pane(Pane::Pending)),
    ("pane-event", Action::Pane(Pane::Event)),
    ("pane-history", Action::Pane(Pane::History)),
    ("pane-network", Action::Pane(Pane::Network)),
    ("figure", Action::Figure),
    ("details", Action::Details),
    ("run-on", Action::RunOn),
    ("curves", Action::Curves),
    ("next-pane", Action::NextPane),
    ("previous-pane", Action::PreviousPane),
    ("zoom", Action::Zoom),
    ("help", Action::Help),
    ("ask-go-to", Action::AskGoTo),
    ("ask-search", Action::AskSearch),
    ("next-hit", Action::NextHit),
    ("previous-hit", Action::PreviousHit),
    ("ask-stop", Action::AskStop),
    ("next-stop", Action::NextStop),
    ("previous-stop", Action::PreviousStop),
    ("stops", Action::Stops),
    ("why", Action::Why),
    ("bookmark", Action::Bookmark),
    ("bookmarks", Action::Bookmarks),
    ("note", Action::Note),
    ("palette", Action::Palette),
    ("export", Action::Export),
    ("outcomes", Action::Outcomes),
    ("inquire", Action::Inquire),
    ("explore", Action::Explore),
    ("explain", Action::Explain),
    ("intervene", Action::Intervene),
    ("undo", Action::Undo),
    ("branches", Action::Branches),
    ("compare", Action::Compare),
    ("other", Action::Other),
    ("save", Action::Save),
    ("copy", Action::Copy),
    ("theme", Action::Theme),
    ("mouse", Action::Mouse),
    ("back", Action::Back),
    ("quit", Action::Quit),
    ("leave", Action::Leave),
    ("complete", Action::Complete),
    ("accept", Action::Accept),
    ("lesson-back", Action::LessonBack),
    ("add", Action::Add),
    ("rename", Action::Rename),
    ("toggle", Action::Toggle),
    ("remove", Action::Remove),
    ("next-bar", Action::NextBar),
    ("previous-bar", Action::PreviousBar),
    ("select-next", Action::SelectNext),
    ("select-previous", Action::SelectPrevious),
    ("read", Action::Read),
    ("lose", Action::Lose),
    ("delay", Action::Delay),
    ("cut-off", Action::CutOff),
    ("first-request", Action::Shortcut(Shortcut::Write)),
    ("second-request", Action::Shortcut(Shortcut::Read)),
    ("crash", Action::Shortcut(Shortcut::Crash)),
    ("restart", Action::Shortcut(Shortcut::Restart)),
    ("partition", Action::Shortcut(Shortcut::Partition)),
    ("heal", Action::Shortcut(Shortcut::Heal)),
    ("edit", Action::Edit),
    ("open-list", Action::OpenList),
];

/// The names of the actions with a text parameter, and of those that only the event loop or a text field produces.
const OTHERS: [&str; 12] = [
    "go-to",
    "search",
    "stop-where",
    "suspend",
    "redraw",
    "type",
    "erase",
    "erase-all",
    "tick",
    "resize",
    "point",
    "curve",
];

impl Action {
    /// Its stable name.
    pub fn name(&self) -> &'static str {
        match self {
            Self::GoTo(_) => OTHERS[0],
            Self::Search(_) => OTHERS[1],
            Self::StopWhere(_) => OTHERS[2],
            Self::Suspend => OTHERS[3],
            Self::Redraw => OTHERS[4],
            Self::Type(_) => OTHERS[5],
            Self::Erase => OTHERS[6],
            Self::EraseAll => OTHERS[7],
            Self::Tick => OTHERS[8],
            Self::Resize(..) => OTHERS[9],
            Self::Point(_) => OTHERS[10],
            Self::Curve(_) => OTHERS[11],
            named => NAMED.iter().find(|(_, action)| action == named).map_or("", |(name, _)| name),
        }
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::GoTo(text) | Self::Search(text) | Self::StopWhere(text) => {
                write!(f, "{} {text}", self.name())
            }
            Self::Type(letter) => write!(f, "{} {letter}", self.name()),
            Self::Resize(width, height) => write!(f, "{} {width}x{height}", self.name()),
            _ => f.pad(self.name()),
        }
    }
}

impl FromStr for Action {
    type Err = String;

    /// Parses an action in a script: a name, or `go-to 1842`, or `search crash`.
    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        if let Some((_, action)) = NAMED.iter().find(|(name, _)| *name == text) {
            return Ok(action.clone());
        }
        match text.split_once(' ') {
            Some(("go-to", place)) => Ok(Self::GoTo(place.trim().into())),
            Some(("search", words)) => Ok(Self::Search(words.trim().into())),
            Some(("stop-where", words)) => Ok(Self::StopWhere(words.trim().into())),
            _ => Err(format!(
                "`{text}` is not an action: write one like `next`, `next-landmark`, `go-to 1.2s` or `search crash`"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actions_read_back_as_they_print_and_have_one_name_each() {
        let with_text = [Action::GoTo("1.2s".into()), Action::Search("crash n5".into())];
        let with_text = with_text.into_iter().chain([Action::StopWhere("crash n5".into())]);
        for action in NAMED.map(|(_, action)| action).into_iter().chain(with_text) {
            assert_eq!(action.to_string().parse(), Ok(action));
        }
        let mut names: Vec<&str> = NAMED.iter().map(|(name, _)| *name).chain(OTHERS).collect();
        names.sort_unstable();
        let count = names.len();
        names.dedup();
        assert_eq!(names.len(), count);
        assert!("fly".parse::<Action>().unwrap_err().contains("next-landmark"));
    }
}
