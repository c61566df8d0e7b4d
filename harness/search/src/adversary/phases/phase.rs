//! One phase: the messages of a group arrive, its disks answer, and time passes, until its operations have succeeded.

use orrery_sim::step::{Event, Outcome};
use orrery_sim::{Effect, Node, NodeId, SimTime};

use super::requests::Clients;
use super::walk::Walk;
use crate::adversary::episode::Game;
use crate::adversary::odds;
use crate::adversary::old_messages::old_responses;

/// The operations of a phase.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Task {
    Write,
    Read,
    /// Those of the workload, on any key.
    Any,
    Administer,
    /// None but those that are open.
    Finish,
    /// None, and no success ends the phase.
    Wait,
}

/// After how many cut points a phase ends early. A cut point is a step that writes, syncs, changes a role or an epoch, begins
/// or ends an operation, or handles a new kind of message.
#[derive(Clone, Copy)]
pub(super) enum Cut {
    Never,
    AfterStart(usize),
    /// They count from the request of the last operation.
    AfterRequest(usize),
    /// It ends where a hold begins. An average kind of message has this chance, in percent.
    AtHold(u32),
}

/// How long timers may fire.
#[derive(Clone, Copy)]
pub(super) enum Timers {
    Always,
    /// Until a node has accepted the last request.
    UntilRequest,
    Until(SimTime),
}

/// The draws of a phase. Shares are in percent.
pub(super) struct Phase {
    pub group: Vec<NodeId>,
    pub task: Task,
    pub cut: Cut,
    pub timers: Timers,
    /// The most steps for one operation. Without it, the latest operations of the campaign decide.
    pub steps: Option<usize>,
    /// It makes so many more requests than it needs successes, because a node can accept one and then lose its role.
    pub spare_requests: usize,
    /// Whether a copy of the run may read before its first write.
    pub may_read_first: bool,
    /// So many operations must succeed.
    pub operations: usize,
    /// So many are open at once.
    pub concurrency: usize,
    /// The steps before the first request.
    pub delay: usize,
    /// Whether messages and syncs come in a random order.
    pub is_shuffled: bool,
    /// Whether the messages that follow the last success still arrive.
    pub drains: bool,
    /// The share of the requests between nodes that first get the response to an earlier one.
    pub old_responses: u32,
    /// The share of the cut points at which old messages arrive.
    pub old_messages: u32,
}

impl Phase {
    /// The number of successes that end it.
    pub(super) fn wanted(&self) -> usize {
        self.operations.max(self.concurrency)
    }

    /// One undisturbed read.
    pub(super) fn reading(group: &[NodeId]) -> Self {
        Self {
            group: group.to_vec(),
            task: Task::Read,
            cut: Cut::Never,
            timers: Timers::Always,
            steps: None,
            spare_requests: 2,
            may_read_first: false,
            operations: 1,
            concurrency: 1,
            delay: 0,
            is_shuffled: false,
            drains: false,
            old_responses: 0,
            old_messages: 0,
        }
    }
}

/// Recognises the cut points of a phase.
struct CutPoints {
    standings: Vec<Standing>,
    /// The links and kinds of the messages that have arrived since the last request.
    arrivals: Vec<(NodeId, NodeId, &'static str)>,
}

/// The role and the epoch of a node that is up.
pub(super) type Standing = Option<(&'static str, u64)>;

pub(super) fn standing(game: &Game<'_>, id: NodeId) -> Standing {
    game.world().node(id).map(|node| (node.role(), node.epoch()))
}

impl CutPoints {
    fn new(game: &Game<'_>) -> Self {
        Self { standings: game.nodes().map(|id| standing(game, id)).collect(), arrivals: vec![] }
    }

    /// Whether the last event, which `node` has handled, is one.
    fn observe(&mut self, game: &Game<'_>, node: NodeId) -> bool {
        let step = game.world().last();
        let is_new_input = match &step.event {
            Event::Synced { .. } => true,
            Event::Ask { attempt: 1, .. } => {
                self.arrivals.clear();
                true
            }
            // Nodes without a disk have few other cut points.
            Event::Arrive { kind, message, .. } => {
                let arrival = (message.from, node, kind.name);
                let is_new = !self.arrivals.contains(&arrival);
                self.arrivals.extend(is_new.then_some(arrival));
                is_new
            }
            _ => false,
        };
        let now = standing(game, node);
        let before = std::mem::replace(&mut self.standings[node.index()], now);
        let writes = |outcome: &Outcome<_>| matches!(outcome, Outcome::Done(Effect::Write(_)));
        is_new_input || before != now || !step.ended.is_empty() || step.outcomes.iter().any(writes)
    }
}

impl Cut {
    /// Counts a cut point. Returns whether the phase ends there.
    const fn is_reached(&mut self, has_made_requests: bool) -> bool {
        let left = match self {
            Self::AfterStart(left) => left,
            Self::AfterRequest(left) if has_made_requests => left,
            Self::AfterRequest(_) | Self::AtHold(_) | Self::Never => return false,
        };
        let is_reached = *left == 0;
        *left = left.saturating_sub(1);
        is_reached
    }
}

impl Walk<'_> {
    /// Plays a phase whose faults are in place. Returns whether an operation of it has succeeded.
    pub(super) fn work(&mut self, phase: &Phase) -> bool {
        assert!(phase.wanted() > 0, "a phase wants at least one success");
        let mut clients = Clients::new(&self.game, phase);
        let mut cut_points = CutPoints::new(&self.game);
        let mut cut = phase.cut;
        let mut last_step = self.patience(phase);
        let mut step = 0;
        let mut successes = 0;
        let mut passed_kinds = vec![];
        while step < last_step && !self.is_over() {
            step += 1;
            let first_message = self.game.episode.messages.len();
            // Time passes last, so that no timeout fires while its response could arrive.
            let has_moved = (step > phase.delay && self.request(phase, &mut clients))
                || self.deliver_or_sync(phase.is_shuffled)
                || (self.may_wait(phase, &clients) && self.game.wait_for_any())
                || self.request(phase, &mut clients);
            if !has_moved || self.game.has_ended() {
                break;
            }
            let node = self.game.world().last().handled_by.filter(|id| phase.group.contains(id));
            let Some(node) = node else { continue };
            clients.notice_step(node);
            self.adversary.actor = node;
            if let Cut::AtHold(chance) = cut
                && self.try_hold(first_message, chance, &mut passed_kinds)
            {
                break;
            }
            let is_cut_point = cut_points.observe(&self.game, node);
            if is_cut_point {
                self.remember(node);
                if cut.is_reached(clients.has_made_all(phase)) {
                    break;
                }
            }
            self.deliver_old_responses(first_message, phase.old_responses);
            if is_cut_point && self.dice().percent(phase.old_messages) {
                self.adversary.deliver_old(&mut self.game);
            }
            if clients.successes(&self.game) > successes {
                successes = clients.successes(&self.game);
                last_step = step + self.patience(phase);
            }
            if successes >= phase.wanted() && phase.task != Task::Wait {
                self.shared.requests.record_length(step / successes);
                if phase.drains {
                    self.drain();
                }
                break;
            }
        }
        clients.successes(&self.game) > 0
    }

    /// Whether time may pass.
    fn may_wait(&mut self, phase: &Phase, clients: &Clients) -> bool {
        match phase.timers {
            Timers::Until(time) => self.game.world().now() < time,
            Timers::UntilRequest if clients.has_made_all(phase) => false,
            // A group without timers would wait until the clients give up, which uses up the time of the walk.
            Timers::UntilRequest | Timers::Always => {
                let has_timer = |id: &NodeId| self.game.timers(*id).next().is_some();
                phase.group.iter().any(has_timer)
                    || self.dice().percent(odds::phases::WAITS_WITHOUT_TIMER)
            }
        }
    }

    /// The most steps for one operation. A minority seldom completes one.
    fn patience(&mut self, phase: &Phase) -> usize {
        let usual = self.shared.requests.usual_length(self.game.arena.case.nodes);
        if let Some(steps) = phase.steps {
            steps
        } else if self.dice().percent(odds::phases::IS_LONG) {
            4 * usual
        } else if phase.group.len() < self.majority() || phase.task == Task::Finish {
            phase.delay + 2 + self.dice().below(usual / 4 + 1)
        } else {
            phase.delay + usual
        }
    }

    /// Lets a message arrive, or a disk answer. Returns false if neither is possible.
    fn deliver_or_sync(&mut self, is_shuffled: bool) -> bool {
        self.apply_holds();
        let Self { game, adversary, .. } = self;
        let before = game.world().events();
        let mut round = adversary.deliverable_fresh(game);
        round.retain(|index| !game.world().is_paused(game.episode.messages[*index].address.to));
        let syncs_first =
            round.is_empty() || (is_shuffled && adversary.dice.percent(odds::phases::SYNCS_FIRST));
        if syncs_first && game.pending_sync().is_some() {
            return game.wait_for_any();
        }
        if is_shuffled && !game.arena.is_fifo {
            adversary.dice.shuffle(&mut round);
        }
        round.into_iter().any(|index| {
            adversary.deliver(game, index);
            game.world().events() > before
        })
    }

    /// Delivers what is on its way, and what follows from that.
    pub(super) fn drain(&mut self) {
        for _ in 0..8 * self.game.arena.case.nodes {
            if !self.deliver_or_sync(false) {
                break;
            }
        }
    }

    /// Answers the requests from `first_message` on with responses to earlier ones. A node that counts such a response
    /// believes in a quorum that it does not have.
    fn deliver_old_responses(&mut self, first_message: usize, share: u32) {
        let Self { game, adversary, .. } = self;
        let last = first_message + 4 * game.arena.case.nodes as usize;
        // The responses can cause further requests.
        for index in first_message..last {
            if index >= game.episode.messages.len() {
                break;
            }
            if game.episode.messages[index].answers.is_none()
                && adversary.dice.percent(share)
                && let Some(response) = adversary.dice.any(old_responses(game, index))
            {
                adversary.deliver(game, response);
            }
        }
    }
}
