//! Applies actions to the model.

use orrery_explain::events::Mark;
use orrery_sim::NodeId;

use super::free_play::QUIET;
use super::model::{Model, OpenedFrom, SPEEDS, Sheet};
use super::selection::Selection;
use super::verbs::Verb;
use crate::input::action::{Action, Pane};
use crate::input::mouse::point;
use crate::input::prompt::Question;
use crate::menus::choose::in_menu;
use crate::menus::menu::Menu;
use crate::navigation::landmarks::Landmarks;
use crate::render::view;

/// A command for the event loop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Close the run.
    Close,
    /// Leave the program.
    Leave,
    /// Suspend the program.
    Suspend,
    /// Redraw everything.
    Redraw,
    /// Put this on the clipboard.
    Copy(String),
    /// Capture the mouse, or release it to the terminal.
    Mouse(bool),
}

/// The milliseconds between two ticks.
pub const TICK_MILLIS: u64 = 33;
/// The number of events to make between two checks of the time.
const BIT: u64 = 256;
/// How many events Ctrl-d and Ctrl-u move.
pub(crate) const LEAP: u64 = 10;

/// Executes `action`.
pub fn update(model: &mut Model, action: Action) -> Option<Command> {
    model.catch_up();
    let command = apply(model, action);
    model.catch_up();
    command
}

fn apply(model: &mut Model, action: Action) -> Option<Command> {
    if model.skip_animation(&action) {
        return None;
    }
    match action {
        Action::Tick => return tick(model),
        Action::Resize(width, height) => {
            model.size = (width, height);
            return None;
        }
        Action::Point(_) if model.editor.is_some() => return None,
        Action::Point(mouse) => return point(model, mouse),
        Action::Leave => return Some(Command::Leave),
        Action::Suspend => return Some(Command::Suspend),
        Action::Redraw => return Some(Command::Redraw),
        _ => model.status = None,
    }
    if model.editor.is_some() {
        return model.in_editor(&action);
    }
    if action == Action::Edit && model.is_in_about() {
        return in_run(model, action);
    }
    if model.prompt.is_some() {
        model.in_prompt(&action);
        return None;
    }
    if !model.menus.is_empty() {
        return in_menu(model, &action);
    }
    if model.difference.is_some() {
        return model.in_difference(&action);
    }
    if let (Action::Type(digit), true) = (&action, model.is_in_about()) {
        try_to(model, |model| model.change_setting(*digit));
        return None;
    }
    if let Some(offset) = model.help {
        model.help = in_help(model, offset, &action);
        return None;
    }
    in_run(model, action)
}

/// Executes `action` in the run itself.
pub(crate) fn in_run(model: &mut Model, action: Action) -> Option<Command> {
    model.has_fault_menu = false;
    match action {
        Action::SelectNext => model.select_next(),
        Action::SelectPrevious => model.select_previous(),
        Action::Accept if let Some(selection) = model.selection() => model.make_happen(selection),
        Action::Type(digit @ '1'..='9') if model.is_time_stopped() => {
            model.make_happen_by_number(digit as usize - '0' as usize);
        }
        Action::PageDown | Action::PageUp if model.shows_details() => {
            model.scroll_details(action == Action::PageDown, usize::MAX);
        }
        // The keys of a presenter's remote control move through the headlines.
        Action::PreviousLandmark | Action::PageUp => model.previous_sentence(),
        Action::NextLandmark | Action::PageDown => {
            if !model.next_sentence() {
                travel(model, &Action::NextLandmark);
            }
        }
        Action::RunOn => model.run_past_end(),
        Action::Play | Action::Faster | Action::Slower => play(model, &action),
        Action::Curves => model.open_curves(),
        Action::Curve(name) => model.drawing.curve = Some(name),
        Action::NodeLeft => select(model, false),
        Action::NodeRight => select(model, true),
        _ if change_view(model, &action) => {}
        Action::Help => open_sheet(model, Sheet::Help),
        Action::Explain => open_sheet(model, Sheet::Explanation),
        Action::Toggle => model.open_about(),
        Action::Landmarks => model.open_landmarks(),
        Action::LandmarksOf(kind) => model.stop_at_landmarks(kind),
        Action::Hide if model.is_time_stopped() => {
            model.say("x loses a message: choose one with Up and Down");
        }
        Action::Hide => hide(model),
        Action::ShowAll => model.show_all(),
        _ if find(model, &action) => {}
        Action::Palette => model.menus = vec![Menu::of_everything(String::new())],
        Action::Export => model.menus = vec![Menu::of_exports()],
        Action::Outcomes => model.outcomes(),
        Action::Inquire => model.inquire(),
        Action::Explore => model.ask_explore(),
        Action::Intervene => {
            model.play.is_on = false;
            model.open_menu();
        }
        Action::NextBar | Action::PreviousBar => model.jump(action == Action::NextBar),
        Action::Edit => model.open_editor(),
        Action::OpenList => return open_list(model),
        _ if let Some(verb) = Verb::of(&action) => model.apply_verb(verb),
        Action::Shortcut(shortcut) => model.use_shortcut(shortcut),
        Action::Undo => model.undo(),
        Action::Branches => model.open_branches(),
        Action::Compare => model.compare(),
        Action::Save => return model.save().map(Command::Copy),
        Action::Copy => return model.share_moment(),
        Action::Theme => next_theme(model),
        Action::Mouse => return Some(hand_mouse_over(model)),
        Action::Back => back(model),
        Action::Quit => return Some(quit(model)),
        _ => travel(model, &action),
    }
    None
}

/// Goes to a place, searches, or deals with breakpoints and marks. Returns whether `action` asks for that.
fn find(model: &mut Model, action: &Action) -> bool {
    match action {
        Action::AskGoTo => model.ask(Question::GoTo, String::new()),
        Action::AskSearch => model.ask(Question::Search, String::new()),
        Action::AskStop => model.ask(Question::StopWhere, String::new()),
        Action::GoTo(text) => try_to(model, |model| model.go_to(text)),
        Action::Search(text) => try_to(model, |model| model.search_for(text)),
        Action::StopWhere(text) => try_to(model, |model| model.stop_where(text)),
        Action::NextHit => model.next_hit(true),
        Action::PreviousHit => model.next_hit(false),
        Action::NextStop | Action::PreviousStop if model.watches.stops.is_empty() => {
            model.ask(Question::StopWhere, String::new());
        }
        Action::NextStop => model.head(true, false),
        Action::PreviousStop => model.head(false, false),
        Action::Stops => model.open_stops(),
        Action::Why => model.open_why(),
        Action::Bookmark => model.bookmark(),
        Action::Bookmarks => model.open_bookmarks(),
        Action::Note => model.ask_note(model.cursor()),
        _ => return false,
    }
    true
}

/// Shows or hides a part of the screen. Returns whether `action` asks for that.
fn change_view(model: &mut Model, action: &Action) -> bool {
    match action {
        Action::Figure => model.drawing.is_hidden = !model.drawing.is_hidden,
        Action::Zoom => model.is_zoomed = !model.is_zoomed,
        Action::Pane(pane) => model.show_pane(*pane),
        Action::Picture => {
            model.hide_details();
            model.drawing.is_hidden = false;
        }
        Action::Details if model.shows_details() => model.hide_details(),
        Action::NextPane if model.has_details => model.show_pane(model.pane.beside(1)),
        Action::PreviousPane if model.has_details => {
            model.show_pane(model.pane.beside(Pane::ALL.len() - 1));
        }
        Action::Details | Action::NextPane | Action::PreviousPane => model.show_pane(model.pane),
        _ => return false,
    }
    true
}

/// Ends the program, or goes back to the list from which the run was opened.
fn quit(model: &Model) -> Command {
    if model.opened_from == Some(OpenedFrom::Shell) { Command::Leave } else { Command::Close }
}

/// Closes the run for the list of lessons and scenarios, if the program has that list.
fn open_list(model: &mut Model) -> Option<Command> {
    if model.settings.has_picker {
        return Some(Command::Close);
    }
    model.say("`orrery tui` without a name lists the lessons and scenarios");
    None
}

fn open_sheet(model: &mut Model, sheet: Sheet) {
    model.sheet = sheet;
    model.has_about = false;
    model.help = Some(0);
}

fn next_theme(model: &mut Model) {
    model.settings.theme = model.settings.theme.next();
    model.say(format!("colours: {}", model.settings.theme));
}

/// Captures or releases the mouse.
fn hand_mouse_over(model: &mut Model) -> Command {
    let has_mouse = !model.settings.has_mouse;
    model.settings.has_mouse = has_mouse;
    let whose = if has_mouse { "the debugger" } else { "the terminal, to select text" };
    model.say(format!("the mouse belongs to {whose}"));
    Command::Mouse(has_mouse)
}

/// Executes a request from a script or the user, and reports errors.
fn try_to(model: &mut Model, intervention: impl FnOnce(&mut Model) -> Result<(), String>) {
    if let Err(problem) = intervention(model) {
        model.problem(problem);
    }
}

/// The actions that move the cursor. Moving by hand ends playing.
fn travel(model: &mut Model, action: &Action) {
    if model.travel_on(action) {
        return;
    }
    if *action == Action::End {
        model.is_making = true;
    }
    if *action == Action::Next && model.cursor() == model.last() {
        model.make(1);
    }
    let (here, node) = (model.cursor(), model.selected);
    let mark = model.mark(here);
    let index = model.index();
    let (target, otherwise) = match action {
        Action::Next => ((here < model.last()).then(|| here + 1), "this is the last event"),
        Action::Previous => (here.checked_sub(1), "this is the start of the run"),
        Action::NextOnNode => {
            (index.on_node_after(node, here), "nothing more happens on this node")
        }
        Action::PreviousOnNode => {
            (index.on_node_before(node, here), "nothing happened on this node before")
        }
        Action::Forward => (Some(here.saturating_add(LEAP)), ""),
        Action::Backward => (Some(here.saturating_sub(LEAP)), ""),
        // `next_sentence` has found none.
        Action::NextLandmark => (None, "no landmark after this event: f chooses which"),
        Action::Cause => (mark.and_then(Mark::cause), "no event caused this one"),
        Action::Effect => (index.effects_of(here).next(), "this event caused no other"),
        Action::Start => (Some(0), ""),
        Action::End => (Some(model.last()), ""),
        _ => return,
    };
    model.play.is_on = false;
    model.stay();
    match target {
        Some(event) if event.min(model.last()) == here => {
            model.say(if here == 0 {
                "this is the start of the run"
            } else {
                "this is the last event"
            });
        }
        Some(event) if matches!(action, Action::Start | Action::End) => model.go(event),
        Some(event) => model.step_to(event),
        None if model.is_hiding() && matches!(action, Action::NextOnNode | Action::Effect) => {
            model.say("there is none so far, and later events are hidden");
        }
        None if is_quiet(model) && matches!(action, Action::Next | Action::NextLandmark) => {
            model.say(QUIET);
        }
        None if *action == Action::NextLandmark && model.landmarks == Landmarks::Narrated => {
            model.say(words_at_end(model));
        }
        None => model.say(otherwise),
    }
}

/// What the user can do after the last headline.
fn words_at_end(model: &Model) -> String {
    if !model.session().is_complete() {
        return String::from("no further sentence so far: the run has not been made to its end");
    }
    let onward = if model.can_run_on() { "+ runs on" } else { "r edits the flags" };
    let exit =
        if model.opened_from == Some(OpenedFrom::List) { "returns to the list" } else { "quits" };
    format!("this is the end: [ goes back, {onward}, q {exit}")
}

/// Whether a run without further events only waits for the user.
fn is_quiet(model: &Model) -> bool {
    model.is_free_play() && model.index().violation().is_none()
}

fn play(model: &mut Model, action: &Action) {
    let speed = model.play.speed;
    match action {
        Action::Faster => model.play.speed = (speed + 1).min(SPEEDS.len() - 1),
        Action::Slower => model.play.speed = speed.saturating_sub(1),
        _ if model.play.is_on => model.play.is_on = false,
        _ if model.cursor() == model.last() && !model.is_predicting() => {
            model.say(if is_quiet(model) {
                QUIET
            } else {
                "this is the last event: g g goes back to the start"
            });
            return;
        }
        _ => {
            model.play.is_on = true;
            model.play.saved = 0;
        }
    }
    if *action != Action::Play {
        model.say(format!("{} events per second", SPEEDS[model.play.speed]));
    }
}

/// Works for a time too short to notice.
#[cfg(not(target_family = "wasm"))]
#[expect(
    clippy::disallowed_types,
    reason = "how much is made at a time depends on the machine, what is made does not"
)]
fn work(model: &mut Model) {
    /// How much of a tick is for work.
    const WORKING_MILLIS: u64 = 20;
    let end = std::time::Instant::now() + std::time::Duration::from_millis(WORKING_MILLIS);
    while model.is_busy() && std::time::Instant::now() < end {
        work_once(model);
    }
}

// In a browser, only the page has a clock. It repeats the tick instead.
#[cfg(target_family = "wasm")]
use work_once as work;

/// Makes a few more events of an incomplete run, and searches a few for breakpoints.
fn work_once(model: &mut Model) {
    if model.is_making() {
        model.make(BIT);
    }
    model.make_walkthrough(BIT);
    if model.is_revealing() {
        model.reveal();
    }
    model.look_on(BIT);
    // The run itself comes first.
    if model.drawn.is_under_way() && !model.is_making() {
        model.draw_on(BIT);
    }
    if model.exploration.is_some() && !model.is_making() {
        model.explore_on();
    }
    model.compare_on();
    if let Some(branch) = model.unmeasured().and_then(|id| model.branches.get_mut(id)) {
        branch.session.advance(BIT);
        branch.index.extend(&*branch.session);
    }
}

/// Plays for one tick. Stops at the end, at a violation and at a breakpoint.
fn tick(model: &mut Model) -> Option<Command> {
    // Other work would make the arrows stutter.
    if model.is_animating() {
        model.animate();
        return None;
    }
    if model.is_busy() {
        work(model);
        model.arrive();
        model.refresh_list();
    }
    if !model.play.is_on || model.play_story() {
        return None;
    }
    let saved = model.play.saved + SPEEDS[model.play.speed] * TICK_MILLIS;
    model.play.saved = saved % 1_000;
    let here = model.cursor();
    model.reveal_to(here + saved / 1_000);
    // After the searched part of the run, there may be an unknown breakpoint.
    let known = model.watches.known_to().max(here);
    let target = model.past_silence(here + saved / 1_000).min(model.last()).min(known);
    if target == here {
        // A hidden run only turns out to be over after its last event was played.
        if here == model.last() && model.session().is_complete() {
            model.play.is_on = false;
        }
        return None;
    }
    let broken = model.index().violation().filter(|event| here < *event && *event <= target);
    let stop = model.watches.stop_within(here, broken.unwrap_or(target));
    let stop = stop.map(|(event, stop)| (event, stop.text().to_owned()));
    model.go(stop.as_ref().map_or(broken.unwrap_or(target), |(event, _)| *event));
    model.drawing.is_stepping = true;
    if let Some((_, text)) = stop {
        model.play.is_on = false;
        model.say(format!("stopped at the breakpoint {text}; Space resumes"));
    } else if broken.is_some() {
        model.play.is_on = false;
        model.say("stopped where the run fails; Space resumes");
    } else if target == model.last() && model.session().is_complete() {
        model.play.is_on = false;
        model.say(if is_quiet(model) { QUIET } else { "this is the end of the run" });
    }
    None
}

/// Selects the next node with a lane. Free play draws its nodes in a ring, so there the first one follows the last.
fn select(model: &mut Model, is_right: bool) {
    let now = model.target();
    let all = NodeId::all(model.session().header().nodes.max(1));
    let seen: Vec<NodeId> = all.filter(|node| !model.hidden.contains(node)).collect();
    let (next, other_end) = if is_right {
        (seen.iter().find(|node| **node > now), seen.first())
    } else {
        (seen.iter().rfind(|node| **node < now), seen.last())
    };
    let next = if model.is_free_play() { next.or(other_end) } else { next };
    choose(model, next.copied().unwrap_or(now));
}

/// Selects `node`, whatever happens next.
fn choose(model: &mut Model, node: NodeId) {
    model.selected = node;
    model.is_pinned = true;
    if matches!(model.selection(), Some(Selection::Node(_))) {
        return model.select(Some(Selection::Node(node)));
    }
    let escape = if model.is_free_play() { "ends that" } else { "follows the events again" };
    model.say(format!("{node} stays selected; Esc {escape}"));
}

/// Hides the lane of the selected node, unless it is the last one.
fn hide(model: &mut Model) {
    let node = model.selected;
    if model.session().header().nodes as usize <= model.hidden.len() + 1 {
        return model.say("this is the last lane: X shows all");
    }
    model.hidden.insert(node);
    select(model, true);
    if model.selected == node {
        select(model, false);
    }
    model.say(format!(
        "{node} has no lane now: X shows it again. To lose a message, select it with Down"
    ));
}

/// Closes the innermost thing that is open, but never the run.
fn back(model: &mut Model) {
    if model.play.is_on {
        model.play.is_on = false;
    } else if model.reading.is_some() {
        model.reading = None;
    } else if model.selection().is_some() {
        model.select(None);
    } else if model.stop_drawing() {
        model.say("no more endings are drawn");
    } else if model.exploration.take().is_some() {
        model.say("no longer exploring");
    } else if model.stay() {
        model.say("the search was stopped");
    } else if model.is_making() && model.has_details {
        // Only the first line above the details shows that the run is being made.
        model.is_making = false;
        model.say("the rest of the run is not simulated; G continues it");
    } else if model.is_zoomed {
        model.is_zoomed = false;
    } else if model.search.is_some() || model.watches.asked.is_some() {
        model.search = None;
        model.watches.asked = None;
    } else if model.is_pinned {
        model.is_pinned = false;
        if let Some(node) = model.mark(model.cursor()).and_then(|mark| mark.node) {
            model.selected = node;
        }
    } else if model.has_details {
        model.hide_details();
    } else if model.opened_from == Some(OpenedFrom::List) {
        model.say("nothing is open: q returns to the list");
    } else {
        model.say("nothing is open: q quits");
    }
}

fn in_help(model: &Model, offset: usize, action: &Action) -> Option<usize> {
    let (page, all) = view::sheet_extent(model);
    let most = all.saturating_sub(page);
    Some(match action {
        Action::Next => (offset + 1).min(most),
        Action::Previous => offset.saturating_sub(1),
        Action::PageDown => (offset + page).min(most),
        Action::PageUp => offset.saturating_sub(page),
        Action::Start => 0,
        Action::End => most,
        Action::Back | Action::Help | Action::Quit => return None,
        _ => offset,
    })
}
