//! Basic `HotStuff` (Yin, Malkhi, Reiter, Golan Gueta and Abraham, PODC 2019). Chaining is left out.
//!
//! The paper leaves the pacemaker open. Here a replica that times out broadcasts a wish for the next view. It joins f + 1
//! wishes, and enters the view with n − f of them or with a certificate.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::messages::{Command, HotStuffMessage, Log, Message, Note, Phase, Qc};
use super::service::{Turn, Wishes};
use crate::byzantine::bugs::{VOTES_AGAINST_LOCK, VOTES_TWICE_IN_PHASE};

/// What a replica has received and done in one view.
#[derive(Clone, Debug, Default, Serialize)]
struct View {
    has_announced: bool,
    has_proposed: bool,
    new_views: BTreeMap<NodeId, Qc>,
    proposals: Vec<(Command, Qc)>,
    voted: BTreeSet<Phase>,
    votes: BTreeMap<(Phase, Log), BTreeSet<NodeId>>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct HotStuff {
    pub view: u64,
    pub prepare_qc: Qc,
    pub locked_qc: Qc,
    views: BTreeMap<u64, View>,
    wishes: Wishes,
}

impl HotStuff {
    /// View 0 belongs to the certificate of the empty branch.
    pub(super) fn new() -> Self {
        Self { view: 1, ..Self::default() }
    }

    pub(super) fn receive(
        &mut self,
        from: NodeId,
        message: HotStuffMessage,
        turn: &mut Turn<'_, '_>,
    ) {
        match message {
            HotStuffMessage::NewView { view, justify } => {
                self.views.entry(view).or_default().new_views.insert(from, justify);
            }
            HotStuffMessage::Prepare { view, command, justify }
                if from == turn.config.leader(view) =>
            {
                self.views.entry(view).or_default().proposals.push((command, justify));
            }
            HotStuffMessage::Vote { view, phase, branch } if view == self.view => {
                self.count_vote(from, phase, branch, turn);
            }
            HotStuffMessage::PreCommit { justify } => self.follow(Phase::PreCommit, justify, turn),
            HotStuffMessage::Commit { justify } => self.follow(Phase::Commit, justify, turn),
            HotStuffMessage::Decide { justify } => {
                turn.catch_up(&justify.branch);
                self.enter(justify.view + 1, turn);
            }
            HotStuffMessage::Wish { view } => {
                self.wishes.raise(from, view);
                self.wish(self.wishes.shared_by(turn.config.faults + 1), turn);
                self.enter(self.wishes.shared_by(turn.config.quorum()), turn);
            }
            _ => {}
        }
    }

    /// Runs the prepare phase as far as the received messages allow. A view stays idle until somebody needs it.
    pub(super) fn advance(&mut self, turn: &mut Turn<'_, '_>) {
        let view = self.view;
        let current = self.views.entry(view).or_default();
        let is_needed = !turn.service.pending.is_empty() || view <= self.wishes.of(turn.config.id);
        if is_needed && !current.has_announced {
            current.has_announced = true;
            let message = HotStuffMessage::NewView { view, justify: self.prepare_qc.clone() };
            turn.send(turn.config.leader(view), Message::HotStuff(message));
        }
        // The leader extends the highest certificate that a quorum knows.
        if is_needed
            && !current.has_proposed
            && turn.config.quorum() <= current.new_views.len()
            && let Some(high_qc) = current.new_views.values().max_by_key(|qc| qc.view)
        {
            current.has_proposed = true;
            // No pending request is in the part of the branch that this replica has executed.
            let executed = high_qc.branch.common_len(&turn.service.log);
            let is_new = |command: &Command| {
                high_qc.branch.elements_from(executed).all(|other| other != command)
            };
            let mut requests = turn.service.pending.iter().map(|(command, _)| *command);
            let command = requests.find(is_new).unwrap_or(Command::Null);
            turn.note(Note::Proposed { view, sequence: high_qc.branch.len() + 1, command });
            turn.propose(view, command, high_qc);
        }
        for (command, Qc { view: justified_in, mut branch }) in
            std::mem::take(&mut current.proposals)
        {
            branch.push(command);
            let mut is_safe = self.safe_node(&branch, justified_in);
            bug!(turn.ctx, VOTES_AGAINST_LOCK, is_safe = true);
            if is_safe || turn.config.is_traitor {
                self.vote(Phase::Prepare, branch, turn);
            } else {
                turn.note(Note::Refused { view });
            }
        }
        turn.await_request(view);
    }

    /// A proposal must extend the locked branch (the safety rule), or have a later certificate (the liveness rule).
    fn safe_node(&self, branch: &Log, justified_in: u64) -> bool {
        branch.extends(&self.locked_qc.branch) || self.locked_qc.view < justified_in
    }

    /// A loyal replica votes once in each phase of a view.
    fn vote(&mut self, phase: Phase, branch: Log, turn: &mut Turn<'_, '_>) {
        let view = self.view;
        let mut is_first = self.views.entry(view).or_default().voted.insert(phase);
        bug!(turn.ctx, VOTES_TWICE_IN_PHASE, is_first = true);
        if is_first || turn.config.is_traitor {
            let vote = HotStuffMessage::Vote { view, phase, branch };
            turn.send(turn.config.leader(view), Message::HotStuff(vote));
        }
    }

    /// The leader combines n − f votes into the certificate that opens the next phase.
    fn count_vote(&mut self, from: NodeId, phase: Phase, branch: Log, turn: &mut Turn<'_, '_>) {
        let votes = &mut self.views.entry(self.view).or_default().votes;
        let voters = votes.entry((phase, branch.clone())).or_default();
        if voters.insert(from) && voters.len() == turn.config.quorum() {
            let justify = Qc { view: self.view, branch };
            turn.broadcast(&Message::HotStuff(match phase {
                Phase::Prepare => HotStuffMessage::PreCommit { justify },
                Phase::PreCommit => HotStuffMessage::Commit { justify },
                Phase::Commit => HotStuffMessage::Decide { justify },
            }));
        }
    }

    /// The pre-commit phase stores the certificate, and the commit phase also locks it.
    fn follow(&mut self, phase: Phase, qc: Qc, turn: &mut Turn<'_, '_>) {
        self.enter(qc.view, turn);
        let (view, sequence) = (qc.view, qc.branch.len());
        let Some(&command) = qc.branch.last().filter(|_| view == self.view) else { return };
        if self.prepare_qc != qc {
            self.prepare_qc.clone_from(&qc);
            turn.note(Note::Prepared { view, sequence, command });
        }
        if phase == Phase::Commit && self.locked_qc != qc {
            self.locked_qc.clone_from(&qc);
            turn.note(Note::Locked { view, sequence, command });
        }
        self.vote(phase, qc.branch, turn);
    }

    pub(super) fn wish(&mut self, view: u64, turn: &mut Turn<'_, '_>) {
        if self.wishes.raise(turn.config.id, view) {
            turn.broadcast(&Message::HotStuff(HotStuffMessage::Wish { view }));
        }
    }

    fn enter(&mut self, view: u64, turn: &mut Turn<'_, '_>) {
        if self.view < view {
            self.view = view;
            self.views.retain(|old, _| view <= *old);
            turn.note(Note::Entered { view });
        }
    }
}
