//! The requests and faults that have one key each.

use orrery_explain::events::{RowKind, leads};
use orrery_sim::plan::{Action as Intervention, Cut, Target};
use orrery_sim::{ClientId, NodeId};
use serde_json::Value as Json;

use super::model::Model;
use super::selection::Selection;

/// A change of the run that needs no menu.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shortcut {
    /// The first request that free play offers.
    Write,
    /// The second one.
    Read,
    /// Crashes the selected node.
    Crash,
    /// Restarts a crashed node.
    Restart,
    /// Cuts off the smaller half of the nodes, with the selected one.
    Partition,
    /// Heals the network.
    Heal,
}

/// The key of a second request that is no read. `R` beside "propose blue" would suggest red.
const OTHER_VALUE: char = 'V';

impl Shortcut {
    pub(crate) const ALL: [Self; 6] =
        [Self::Write, Self::Read, Self::Crash, Self::Restart, Self::Partition, Self::Heal];

    pub(crate) const fn letter(self) -> char {
        match self {
            Self::Write => 'W',
            Self::Read => 'R',
            Self::Crash => 'D',
            Self::Restart => 'U',
            Self::Partition => 'p',
            Self::Heal => 'H',
        }
    }
}

impl Model {
    /// The node for a request or a fault. Until the user selects one, free play takes the leader, or a running node.
    pub(crate) fn target(&self) -> NodeId {
        if self.menus.is_empty()
            && let Some(Selection::Node(node)) = self.selection()
        {
            return node;
        }
        if self.is_pinned || !self.is_free_play() || !self.menus.is_empty() {
            return self.selected;
        }
        let running = self.session().view().nodes.iter().rev().filter(|node| node.is_up);
        let leader = running.max_by_key(|node| leads(&node.role).then_some(node.epoch));
        leader.map_or(self.selected, |node| node.id)
    }

    pub(super) fn use_shortcut(&mut self, shortcut: Shortcut) {
        match self.intervention_of(shortcut) {
            Ok(intervention) => {
                let was_playing = self.play.is_on;
                let moment = self.moment();
                let selection = self.selection();
                if let Err(problem) = self.try_intervene(&intervention) {
                    return self.problem(problem);
                }
                if let Intervention::Request { client, .. } = intervention {
                    self.go_to_invocation(client);
                    if self.is_time_stopped() {
                        self.complete_syncs();
                    }
                }
                self.mark_since(moment);
                self.play.is_on = was_playing;
                if matches!(selection, Some(Selection::Node(_))) {
                    self.drawing.selection = selection;
                }
            }
            Err(reason) => self.say(reason),
        }
    }

    /// Goes on to the event in which the client asks, if no time passes until then. The figure shows nothing before it.
    fn go_to_invocation(&mut self, client: ClientId) {
        let now = self.session().view().time;
        let later = (self.cursor() + 1..=self.last()).filter_map(|event| self.row(event));
        let invocation = later
            .take_while(|row| row.time == now)
            .find(|row| matches!(row.kind, RowKind::Ask { client: asker, .. } if asker == client));
        if let Some(row) = invocation {
            self.go(row.number);
        }
    }

    /// The key that the screen names for a shortcut.
    pub(crate) fn key_for(&self, shortcut: Shortcut) -> char {
        match (shortcut, self.label_of(shortcut)) {
            (Shortcut::Read, Some(label)) if !label.starts_with('r') => OTHER_VALUE,
            _ => shortcut.letter(),
        }
    }

    /// The words for a shortcut. `None` if the run has no such request.
    pub(crate) fn label_of(&self, shortcut: Shortcut) -> Option<String> {
        Some(match shortcut {
            Shortcut::Write => self.requests().first()?.label.clone(),
            Shortcut::Read => self.requests().get(1)?.label.clone(),
            Shortcut::Crash => "crash".into(),
            Shortcut::Restart => "restart".into(),
            Shortcut::Partition => "partition".into(),
            Shortcut::Heal => "heal".into(),
        })
    }

    /// What a shortcut does at the cursor, or why it does nothing.
    pub(crate) fn intervention_of(&self, shortcut: Shortcut) -> Result<Intervention<Json>, String> {
        let nodes = &self.session().view().nodes;
        let target = self.target();
        let request = |place: usize| match self.requests().get(place) {
            Some(request) => Ok(self.request(request, Some(target))),
            None => {
                Err(String::from("this scenario has no request for that key: i shows all changes"))
            }
        };
        match shortcut {
            Shortcut::Write => request(0),
            Shortcut::Read => request(1),
            Shortcut::Crash if nodes.iter().any(|node| node.id == target && node.is_up) => {
                Ok(Intervention::Crash { node: Target::Node(target), after_effects: None })
            }
            Shortcut::Crash => Err(format!("{target} is down: h and l select another node")),
            Shortcut::Restart => {
                let crashed = nodes.iter().filter(|node| !node.is_up && node.incarnation > 0);
                let node =
                    crashed.min_by_key(|node| node.id != target).ok_or("no node has crashed")?;
                Ok(Intervention::Restart(Target::Node(node.id)))
            }
            Shortcut::Partition => self.partition(target),
            Shortcut::Heal if self.may_have_link_faults() => Ok(Intervention::Heal(None)),
            Shortcut::Heal => Err(String::from("the network has no partition")),
        }
    }

    /// Cuts the network in two halves, with `target` in the smaller one.
    fn partition(&self, target: NodeId) -> Result<Intervention<Json>, String> {
        let mut rest: Vec<NodeId> = NodeId::all(self.session().header().nodes).collect();
        if rest.len() < 2 {
            return Err(String::from("a partition needs two nodes"));
        }
        let half = rest.len() / 2;
        let first = (target.index() / half * half).min(rest.len() - half);
        let side: Vec<NodeId> = rest.drain(first..first + half).collect();
        let closed = &self.session().view().closed;
        let is_closed = |from: NodeId, to: NodeId| closed.contains((from, to));
        let is_cut_off = |&one: &NodeId| {
            rest.iter().all(|&other| is_closed(one, other) && is_closed(other, one))
        };
        if side.iter().all(is_cut_off) {
            return Err(String::from(
                "this partition exists: H heals it, and i p chooses other sides",
            ));
        }
        let groups = [side, rest].map(|group| group.into_iter().map(Target::Node).collect());
        Ok(Intervention::Cut(Cut::Groups(groups.into())))
    }

    pub(crate) fn may_have_link_faults(&self) -> bool {
        let view = self.session().view();
        let mut is_disturbed = false;
        // The view shows neither a disturbance, nor a flapping between two of its cuts.
        let items = self.session().case().into_iter().flat_map(|case| &case.interventions);
        for item in items.filter(|item| item.behind() < Some(self.cursor())) {
            match item.action {
                Intervention::Disturb(_) | Intervention::Flap(_) => is_disturbed = true,
                Intervention::Heal(None) => is_disturbed = false,
                _ => {}
            }
        }
        is_disturbed || !view.closed.is_empty() || !view.clogged.is_empty()
    }
}
