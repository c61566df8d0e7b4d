//! The list that `i` opens. Up and down choose the verb, left and right its node. Each verb also has a letter.

use orrery_sim::NodeId;
use orrery_sim::plan::{Action as Intervention, Target, Version};

use super::interventions::{self, intervention};
use super::menu::{Entry, Menu, Then};
use crate::input::action::Action;
use crate::state::model::Model;
use crate::state::shortcuts::Shortcut;

/// The most nodes that the chosen line names.
const NAMED: usize = 7;

impl Model {
    /// Opens the list of what can be done at the cursor. Free play begins with the leader, or with a running node.
    pub fn open_menu(&mut self) {
        self.selected = self.target();
        self.menus = vec![self.fault_menu(self.selected)];
        self.has_fault_menu = true;
    }

    /// The version of a node at the cursor; `None` if the run has only one.
    pub(crate) fn version(&self, node: NodeId) -> Option<Version> {
        let declared = || self.session().case()?.new_version.as_ref().map(|_| Version::Old);
        self.index().version(node, self.cursor()).or_else(declared)
    }

    fn fault_menu(&self, node: NodeId) -> Menu {
        let header = self.session().header();
        let seed = header.seed.wrapping_add(self.reseeds + 1);
        let timers = self.timers().into_iter();
        let timers =
            timers.map(|it| intervention(format!("{} {}", it.node, it.label), it.fire())).collect();
        let mut menu =
            interventions::menu(self.session().view(), timers, node, header.clients, seed);
        if let Some(version) = self.version(node).map(Version::other) {
            let text = format!("{} {node} to the {version} version", version.action());
            let action = Intervention::install(Target::Node(node), version);
            menu.entries.insert(1, intervention(text, action));
        }
        if self.is_free_play() {
            menu.entries.extend(self.requests().iter().map(|request| {
                intervention(
                    format!("{} at {node}", request.label),
                    self.request(request, Some(node)),
                )
            }));
        }
        menu.entries.sort_by_key(rank);
        menu
    }

    /// Whether this list is in front.
    pub(crate) const fn is_in_fault_menu(&self) -> bool {
        self.has_fault_menu && self.menus.len() == 1 && self.prompt.is_none()
    }

    /// Aims the chosen verb at another node: the next one to which it applies, or the one with a digit.
    pub(crate) fn aim(&mut self, action: &Action) {
        let Some(entry) = self.menus.last().and_then(Menu::entry) else { return };
        let mut nodes: Vec<NodeId> = NodeId::all(self.session().header().nodes).collect();
        nodes.sort_by_key(|node| *node <= target(entry).unwrap_or(self.selected));
        match action {
            Action::NodeLeft => {
                nodes.pop();
                nodes.reverse();
            }
            Action::Type(digit) => nodes.retain(|node| digit.to_digit(10) == Some(node.0)),
            _ => {}
        }
        // A digit always selects its node, so that Enter cannot hit another one.
        let named = nodes.first().copied().filter(|_| matches!(action, Action::Type(_)));
        let found = nodes.into_iter().find_map(|node| {
            let menu = self.fault_menu(node);
            let alike = menu.entries.iter().filter(|other| is_same_verb(entry, other));
            let mut fitting =
                alike.filter(|other| target(other).is_none_or(|target| target == node));
            let chosen = fitting
                .next()
                .and_then(|same| menu.entries.iter().position(|other| other == same))?;
            Some((node, Menu { chosen, ..menu }))
        });
        match found.or_else(|| named.map(|node| (node, self.fault_menu(node)))) {
            Some((node, menu)) => (self.selected, self.menus) = (node, vec![menu]),
            None => self.say("there is no other node for this"),
        }
    }

    /// The letter of an entry. Those that also work without the list are the same here.
    fn letter_of(&self, entry: &Entry) -> Option<char> {
        let action = match &entry.then {
            Then::Do(action) => &**action,
            Then::Sides(..) => return Some(Shortcut::Partition.letter()),
            Then::Choose(list) => {
                let known = interventions::LETTERS.iter().find(|(title, _)| *title == list.title);
                return known.map(|(_, letter)| *letter);
            }
            _ => return None,
        };
        Some(match action {
            Intervention::Request { operation, .. } => {
                let place = self.requests().iter().position(|it| it.operation == *operation)?;
                self.key_for(*[Shortcut::Write, Shortcut::Read].get(place)?)
            }
            Intervention::Crash { .. } => Shortcut::Crash.letter(),
            Intervention::Restart(_) => Shortcut::Restart.letter(),
            Intervention::Heal(_) => Shortcut::Heal.letter(),
            Intervention::Cut(_) => 'x',
            Intervention::Pause(_) => 'z',
            Intervention::Resume(_) => 'Z',
            Intervention::Wipe(_) => 'w',
            Intervention::Release(_) => 'e',
            Intervention::Reseed(_) => 's',
            _ if action.version().is_some() => 'v',
            _ => return None,
        })
    }

    /// The place of the first entry with this letter.
    pub(crate) fn entry_with(&self, letter: char) -> Option<usize> {
        self.menus.last()?.entries.iter().position(|entry| self.letter_of(entry) == Some(letter))
    }

    /// The list as it is drawn: each line begins with its letter, and the chosen one also names the nodes to choose from.
    pub(crate) fn with_nodes(&self, menu: &Menu) -> Menu {
        let mut menu = menu.clone();
        if let Some(entry) = menu.entries.get_mut(menu.chosen)
            && let Some(aimed) = target(entry)
        {
            let nodes = &self.session().view().nodes;
            let first =
                aimed.index().saturating_sub(NAMED / 2).min(nodes.len().saturating_sub(NAMED));
            let name = |id: NodeId| if id == aimed { format!("[{id}]") } else { id.to_string() };
            let names: Vec<_> =
                nodes.iter().skip(first).take(NAMED).map(|node| name(node.id)).collect();
            entry.text = format!("{:<30} < {} >", entry.text, names.join(" "));
        }
        for (place, entry) in menu.entries.iter_mut().enumerate() {
            let letter =
                self.letter_of(entry).filter(|letter| self.entry_with(*letter) == Some(place));
            entry.text = format!("{}  {}", letter.unwrap_or(' '), entry.text);
        }
        menu
    }
}

/// The single node on which an entry acts.
fn target(entry: &Entry) -> Option<NodeId> {
    let Then::Do(action) = &entry.then else { return None };
    match action.targets().collect::<Vec<_>>()[..] {
        [Target::Node(node)] => Some(*node),
        _ => None,
    }
}

fn is_same_verb(one: &Entry, other: &Entry) -> bool {
    match (&one.then, &other.then) {
        (Then::Do(one), Then::Do(other)) => match (&**one, &**other) {
            (
                Intervention::Request { operation: one, .. },
                Intervention::Request { operation: other, .. },
            ) => one == other,
            _ => one.word() == other.word(),
        },
        (Then::Choose(one), Then::Choose(other)) => one.title == other.title,
        (Then::Sides(..), Then::Sides(..)) => true,
        _ => false,
    }
}

/// What a lecture needs comes first.
fn rank(entry: &Entry) -> u8 {
    match &entry.then {
        Then::Do(action) => match **action {
            Intervention::Crash { .. } => 0,
            Intervention::Request { .. } => 1,
            _ if action.version().is_some() => 1,
            Intervention::Cut(_) => 2,
            Intervention::Restart(_)
            | Intervention::Resume(_)
            | Intervention::Heal(_)
            | Intervention::Release(_) => 3,
            _ => 4,
        },
        Then::Sides(..) => 2,
        _ => 4,
    }
}
