//! Nodes for property tests. Each writes a record and tells all others every 50 ms.

use std::collections::BTreeMap;

use orrery_harness::property::prelude::*;
use orrery_sim::{Bug, Context, Difficulty, Node, NodeId, Protocol, Start};
use serde::Serialize;

/// Like [`Flaw::FallsSilent`], as a planted bug.
pub(crate) const SILENT: Bug = Bug {
    id: "SILENT",
    summary: "a node that has restarted twice sends nothing",
    breaks: &[],
    source: "none",
    difficulty: Difficulty::Easy,
    found_by: &[],
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Flaw {
    None,
    /// A node that has restarted twice sends nothing.
    FallsSilent,
    /// `n2` never returns from its tenth timer.
    HangsInTimer,
    /// A node never returns from its restart.
    HangsInRestart,
    /// The first timer of `n1` takes a third of a second.
    Dawdles,
    /// A copy forgets what it has heard.
    CopyForgets,
    /// A copy forgets a field that its state does not show, and that matters only later.
    CopyForgetsHidden,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Peers;

impl Protocol for Peers {
    type Config = Flaw;
    type Message = ();
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

#[derive(Serialize)]
pub(crate) struct Peer {
    flaw: Flaw,
    pub id: NodeId,
    pub restarts: u32,
    pub ticks: u64,
    /// The tick at which it last heard from each node.
    heard: BTreeMap<NodeId, u64>,
    /// The longest time between two messages of one node, in ticks.
    pub longest_silence: u64,
    #[serde(skip)]
    is_original: bool,
}

impl Peer {
    /// From how many nodes it has heard in the last ten ticks.
    pub(crate) fn hears(&self) -> usize {
        self.heard.values().filter(|tick| self.ticks <= **tick + 10).count()
    }
}

impl Clone for Peer {
    fn clone(&self) -> Self {
        let forgets = self.flaw == Flaw::CopyForgets;
        let heard = if forgets { BTreeMap::new() } else { self.heard.clone() };
        Self { heard, is_original: self.flaw != Flaw::CopyForgetsHidden, ..*self }
    }
}

/// Returns true, unless it hangs.
pub(crate) fn hang_if(hangs: bool) -> bool {
    if hangs {
        loop {
            std::thread::park();
        }
    }
    true
}

impl Node for Peer {
    type Protocol = Peers;

    fn on_start(start: Start<'_, Peers>, ctx: &mut Context<'_, Peers>) -> Self {
        let (flaw, id, restarts) = (*start.config, start.id, start.incarnation);
        hang_if(flaw == Flaw::HangsInRestart && 0 < restarts);
        ctx.set_timer((), ms(50));
        let heard = BTreeMap::new();
        Self { flaw, id, restarts, ticks: 0, heard, longest_silence: 0, is_original: true }
    }

    fn on_message(&mut self, from: NodeId, (): (), _: &mut Context<'_, Peers>) {
        let last = self.heard.insert(from, self.ticks).unwrap_or(self.ticks);
        self.longest_silence = self.longest_silence.max(self.ticks - last);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Peers>) {
        let moment = (self.flaw, self.id.0, self.ticks);
        hang_if(moment == (Flaw::HangsInTimer, 2, 9));
        #[expect(clippy::disallowed_methods, reason = "the handler is meant to be slow")]
        if moment == (Flaw::Dawdles, 1, 0) {
            std::thread::sleep(std::time::Duration::from_millis(300));
        }
        ctx.set_timer((), ms(50));
        let is_silent = 2 <= self.restarts && (self.flaw == Flaw::FallsSilent || ctx.bug(&SILENT));
        if !is_silent && (self.is_original || self.ticks < 5) {
            ctx.broadcast(&());
        }
        self.ticks += 1;
        ctx.append(());
        ctx.sync();
    }
}

/// A test of three nodes under all faults of the crash-recovery model.
pub(crate) fn peers(flaw: Flaw) -> PropertyTest<Peer> {
    orrery_harness::sweep::<Peer>(flaw).nodes(3)
}
