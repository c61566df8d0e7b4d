//! The tree of runs that `T` opens.

use orrery_check::text::clip;
use orrery_sim::SimTime;

use super::menu::{Entry, List, Menu, Then};
use crate::input::action::Action;
use crate::panes::words;
use crate::render::theme::{Theme, Tone};
use crate::state::branches::Branch;
use crate::state::model::Model;

/// The width of a run's picture.
const BAR: usize = 24;
/// The longest name to show completely.
const NAME: usize = 26;
/// The shortest chain that is folded.
const CHAIN: usize = 3;

/// A line of the list: one run, or a folded chain.
struct Row<'a> {
    depth: usize,
    runs: Vec<&'a Branch>,
}

impl Row<'_> {
    fn indent(&self) -> String {
        "  ".repeat(self.depth.min(4))
    }
}

impl Model {
    /// Opens the list of runs.
    pub(crate) fn open_branches(&mut self) {
        self.branches.unfolded.clear();
        let here = self.branches.here().id();
        let chosen = self.rows().iter().position(|row| row.runs[0].id() == here);
        self.menus = vec![self.branches_menu(chosen.unwrap_or(0))];
    }

    /// Shows each run of the chain in this line.
    pub(super) fn unfold_branches(&mut self, line: usize) {
        let row = self.rows().into_iter().nth(line);
        let ids: Vec<u32> = row.into_iter().flat_map(|row| row.runs).map(Branch::id).collect();
        self.branches.unfolded.extend(ids);
        self.refresh_list();
    }

    /// Whether a run is only a step to the next one. One that the user has named or saved is more than that.
    fn is_foldable(&self, branch: &Branch) -> bool {
        let parents = self.branches.all().iter().filter_map(|other| other.origin);
        parents.filter(|(parent, _)| *parent == branch.id()).count() == 1
            && branch.origin.is_some()
            && branch.id() != self.branches.here().id()
            && branch.name == branch.first_name
            && branch.saved.is_none()
            && !self.branches.unfolded.contains(&branch.id())
    }

    fn rows(&self) -> Vec<Row<'_>> {
        let tree = self.branches.tree();
        let mut rows = vec![];
        // In the tree, an only child directly follows its parent.
        for chain in tree.chunk_by(|one, next| self.is_foldable(one.1) && self.is_foldable(next.1))
        {
            for runs in chain.chunks(if chain.len() >= CHAIN { chain.len() } else { 1 }) {
                rows.push(Row {
                    depth: runs[0].0,
                    runs: runs.iter().map(|(_, run)| *run).collect(),
                });
            }
        }
        rows
    }

    /// The list of runs as they are now.
    pub(crate) fn branches_menu(&self, chosen: usize) -> Menu {
        let theme = Theme::new(self.settings.theme, self.settings.is_ascii);
        let ellipsis = theme.signs.ellipsis;
        let rows = self.rows();
        let end =
            |branch: &Branch| branch.session.marks().last().map_or(SimTime::ZERO, |mark| mark.time);
        let longest = self.branches.all().iter().map(end).max().unwrap_or_default();
        let name = |row: &Row<'_>| clip(&(row.indent() + &row.runs[0].name), NAME, ellipsis);
        let width = rows.iter().map(|row| name(row).chars().count()).max().unwrap_or(0);
        let entry = |row: &Row<'_>| {
            if let [first, .., last] = row.runs[..] {
                let names = format!("{} {ellipsis} {}", first.name, last.name);
                let text = format!("+ {}{} changes: {names}", row.indent(), row.runs.len());
                return Entry { text, then: Then::Act(Action::ShowAll) };
            }
            let branch = row.runs[0];
            let here =
                if branch.id() == self.branches.here().id() { theme.signs.local } else { " " };
            let picture = picture(branch, longest, &theme);
            let text = format!("{here} {:<width$} {picture} {}", name(row), facts(branch, &theme));
            Entry { text, then: Then::Branch(branch.id()) }
        };
        let title = "runs: their time, how they end, how many events";
        Menu::of_list(List::Branches, title, rows.iter().map(entry).collect(), chosen)
    }
}

/// How a run ends, the number of its events, and where it left its parent.
fn facts(branch: &Branch, theme: &Theme) -> String {
    let is_open = branch.session.free_play().is_some() && branch.index.violation().is_none();
    let (verdict, more) = if branch.session.is_complete() && !is_open {
        (words::ending(&*branch.session, theme).0, "")
    } else {
        (theme.signs.ellipsis, "+")
    };
    let events = format!("{}{more}", branch.session.events());
    let left = branch.origin.map_or_else(String::new, |(_, event)| format!(" left at #{event}"));
    format!("{verdict} {events:>6}{left}")
}

/// A small picture of a run: the part that it shares with its parent, its landmarks, and its end.
fn picture(branch: &Branch, longest: SimTime, theme: &Theme) -> String {
    let marks = branch.session.marks();
    let signs = &theme.signs;
    let slice = |time: SimTime| {
        let part =
            u128::from(time.as_nanos()) * BAR as u128 / u128::from(longest.as_nanos().max(1));
        (part as usize).min(BAR - 1)
    };
    let time_of =
        |event: u64| branch.session.mark_of(event).map_or(SimTime::ZERO, |mark| mark.time);
    let left = branch.origin.map_or(0, |(_, event)| event);
    let shared = if left == 0 { 0 } else { slice(time_of(left)) };
    let end = slice(marks.last().map_or(SimTime::ZERO, |mark| mark.time));
    let mut cells = vec![" "; BAR];
    for (place, cell) in cells.iter_mut().enumerate().take(end + 1) {
        *cell = if place < shared { signs.future } else { signs.wire };
    }
    let landmarks = branch.index.landmarks();
    for event in &landmarks[landmarks.partition_point(|event| *event <= left)..] {
        let sign = branch.session.mark_of(*event);
        if let Some((sign, tone)) = sign.and_then(|mark| words::mark(mark, theme))
            && matches!(tone, Tone::Fault | Tone::Role | Tone::Violation)
        {
            cells[slice(time_of(*event))] = sign;
        }
    }
    cells.concat()
}
