//! The view change of PBFT.

use std::collections::BTreeMap;

use orrery_sim::{NodeId, bug};

use super::messages::{Command, Message, Note, PbftMessage, Proof};
use super::pbft::Pbft;
use super::service::Turn;
use crate::byzantine::bugs::{OMITS_PREPARED, UNCHECKED_NEW_VIEW};

type Proofs = BTreeMap<NodeId, Proof>;

impl Pbft {
    /// Leaves the current view for a later one, and tells all replicas what this one has prepared.
    pub(super) fn change_view(&mut self, view: u64, turn: &mut Turn<'_, '_>) {
        if view <= self.view {
            return;
        }
        (self.view, self.is_changing) = (view, true);
        self.instances.retain(|(old, _), _| view <= *old);
        self.view_changes.retain(|old, _| view <= *old);
        let mut proof = self.proof.clone();
        bug!(turn.ctx, OMITS_PREPARED, proof.prepared.clear());
        turn.broadcast(&Message::Pbft(PbftMessage::ViewChange { view, proof }));
    }

    pub(super) fn count_view_change(
        &mut self,
        from: NodeId,
        view: u64,
        proof: Proof,
        turn: &mut Turn<'_, '_>,
    ) {
        self.stabilise(&proof.stable, turn);
        self.wishes.raise(from, view);
        // One of f + 1 replicas is loyal, so traitors alone cannot force a view change.
        self.change_view(self.wishes.shared_by(turn.config.faults + 1), turn);
        if view < self.view || !turn.config.leads(view) {
            return;
        }
        let proofs = self.view_changes.entry(view).or_default();
        if proofs.insert(from, proof).is_none() && proofs.len() == turn.config.quorum() {
            let (orders, proofs) = (orders_from(proofs), proofs.clone());
            turn.broadcast(&Message::Pbft(PbftMessage::NewView { view, proofs, orders }));
        }
    }

    /// A replica repeats the new primary's computation before it accepts the new view.
    pub(super) fn enter(
        &mut self,
        view: u64,
        proofs: &Proofs,
        orders: Vec<(usize, Command)>,
        turn: &mut Turn<'_, '_>,
    ) {
        if view < self.view || (view == self.view && !self.is_changing) {
            return;
        }
        let mut is_valid = turn.config.quorum() <= proofs.len() && orders == orders_from(proofs);
        bug!(turn.ctx, UNCHECKED_NEW_VIEW, is_valid = true);
        if !is_valid {
            return turn.note(Note::Refused { view });
        }
        self.change_view(view, turn);
        self.is_changing = false;
        turn.note(Note::Entered { view });
        for proof in proofs.values() {
            self.stabilise(&proof.stable, turn);
        }
        self.assigned = 0;
        for (sequence, command) in orders {
            self.assigned = sequence;
            self.instance(view, sequence).command = Some(command);
        }
    }
}

/// The set O. Each sequence number above the latest stable checkpoint keeps the command that was prepared in the highest
/// view. Null requests fill the gaps.
fn orders_from(proofs: &Proofs) -> Vec<(usize, Command)> {
    let min_s = proofs.values().map(|proof| proof.stable.len()).max().unwrap_or(0);
    let max_s = proofs.values().flat_map(|proof| proof.prepared.keys()).max().copied().unwrap_or(0);
    let order = |sequence| {
        let latest = proofs.values().filter_map(|proof| proof.prepared.get(&sequence)).max();
        (sequence, latest.map_or(Command::Null, |(_, command)| *command))
    };
    (min_s + 1..=max_s).map(order).collect()
}
