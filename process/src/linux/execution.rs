//! The machines of one run and its copies. A machine is started only for a turn that no transcript has.
#![expect(clippy::disallowed_types, reason = "a submission has a limit of real time")]

use std::collections::BTreeMap;
use std::iter::repeat;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use orrery_kernel::{Clocks, Input};
use orrery_linux::{Cause, Machine, Source, Turn};
use orrery_sandbox::Instant;
use orrery_sim::NodeId;

use super::spec::without_byproducts;
use super::transcript::{Place, RecordedTurn, Transcripts};
use super::verdict::{Halt, HaltKind};

pub(super) struct Execution {
    pub transcripts: Arc<Transcripts>,
    /// The moment after which no turn is taken.
    end: Option<Instant>,
    /// The machine of each node, with its state.
    machines: BTreeMap<NodeId, (Place, Machine)>,
    /// The latest state of each start, by node and restart count.
    latest: BTreeMap<(NodeId, u32), Place>,
    has_added_turns: bool,
}

impl Execution {
    pub(super) const fn new(transcripts: Arc<Transcripts>, end: Option<Instant>) -> Self {
        Self {
            transcripts,
            end,
            machines: BTreeMap::new(),
            latest: BTreeMap::new(),
            has_added_turns: false,
        }
    }

    /// The state after one more turn.
    pub(super) fn turn(
        &mut self,
        before: &Place,
        clocks: Clocks,
        inputs: Vec<Input>,
    ) -> Result<Place, Halt> {
        let boot = &before.transcript.boot;
        let after = if let Some(known) = before.after(clocks, &inputs) {
            known
        } else {
            let mut machine = self.take_machine(before)?;
            let mut turn = self.execute(&mut machine, clocks, &inputs, &[])?;
            while let Some(step) = turn.end.as_ref().and_then(|end| end.handover) {
                turn.handovers.push(step);
                machine = self.take_machine(before)?;
                turn = self.execute(&mut machine, clocks, &inputs, &turn.handovers)?;
            }
            let after = before.add(clocks, inputs, turn);
            self.machines.insert(boot.id, (after.clone(), machine));
            if !std::mem::replace(&mut self.has_added_turns, true) {
                self.transcripts.branches.fetch_add(1, Ordering::Relaxed);
            }
            after
        };
        self.latest.insert((boot.id, boot.incarnation), after.clone());
        Ok(after)
    }

    pub(super) fn thread_waits(&mut self, place: &Place) -> Vec<String> {
        let ask = || {
            let Ok(mut machine) = self.take_machine(place) else { return vec![] };
            let waits = machine.thread_waits();
            self.machines.insert(place.transcript.boot.id, (place.clone(), machine));
            waits
        };
        place
            .last_turn()
            .map(|taken| taken.thread_waits.get_or_init(ask).clone())
            .unwrap_or_default()
    }

    /// Whether the command of any node has printed a line.
    pub(super) fn has_printed(&self) -> bool {
        let mut turns = self.all_turns();
        turns.any(|(_, taken)| taken.turn.lines.iter().any(|line| line.source == Source::Command))
    }

    /// Names a thread whose loop may be endless, because a crash or the end of the run has come first.
    pub(super) fn open_busy_wait(&self) -> Option<String> {
        self.latest.iter().find_map(|((node, _), place)| {
            let thread = place.last_turn()?.turn.busy_thread.clone()?;
            Some(format!(
                "on {node}, {thread} exceeded `spin_limit`, and has made no system call since"
            ))
        })
    }

    /// The latest state of each start, by node and then by time.
    pub(super) fn starts(&self) -> impl Iterator<Item = (NodeId, &Place)> {
        self.latest.iter().map(|((node, _), place)| (*node, place))
    }

    /// The turns of all starts, by node.
    pub(super) fn all_turns(&self) -> impl Iterator<Item = (NodeId, Arc<RecordedTurn>)> {
        self.starts().flat_map(|(node, place)| repeat(node).zip(place.turns()))
    }

    /// Takes all turns again on new machines. Returns the first node for which that fails.
    pub(super) fn repeat(&self) -> Option<(NodeId, Halt)> {
        for ((node, _), place) in &self.latest {
            let mut turns = place.turns();
            turns.pop_if(|last| depends_on_real_resources(&last.turn));
            if turns.last().is_none_or(|last| last.is_repeated.load(Ordering::Relaxed)) {
                continue;
            }
            if let Err(halt) = start(place).and_then(|mut it| self.replay(&mut it, &turns)) {
                return Some((*node, halt));
            }
        }
        None
    }

    /// A machine in this state: the node's present one if that can get there, or else a new one.
    fn take_machine(&mut self, place: &Place) -> Result<Machine, Halt> {
        if let Some((present, mut machine)) = self.machines.remove(&place.transcript.boot.id)
            && let Some(turns) = place.turns_since(&present)
        {
            self.replay(&mut machine, &turns)?;
            return Ok(machine);
        }
        let mut machine = start(place)?;
        self.replay(&mut machine, &place.turns())?;
        Ok(machine)
    }

    fn replay(&self, machine: &mut Machine, turns: &[Arc<RecordedTurn>]) -> Result<(), Halt> {
        for taken in turns {
            let mut again =
                self.execute(machine, taken.clocks, &taken.inputs, &taken.turn.handovers)?;
            // These hints depend on real files that no program sees.
            again.denied.clone_from(&taken.turn.denied);
            if again != taken.turn {
                return Err(Halt::of_difference(taken, &again));
            }
            taken.is_repeated.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    fn execute(
        &self,
        machine: &mut Machine,
        clocks: Clocks,
        inputs: &[Input],
        handovers: &[u64],
    ) -> Result<Turn, Halt> {
        if self.end.is_some_and(|end| Instant::now() > end) {
            return Err(Halt::new(HaltKind::Limit, "the runs have used up their real time"));
        }
        Ok(machine.turn_with(clocks, inputs.to_vec(), handovers.to_vec()))
    }
}

fn start(place: &Place) -> Result<Machine, Halt> {
    let transcript = &place.transcript;
    Machine::start(transcript.boot.clone(), without_byproducts(&transcript.spec)).map_err(
        |reason| Halt::new(HaltKind::Unknown, format!("the machine did not start: {reason}")),
    )
}

/// Whether the turn has ended by the real time or memory of this computer, which need not repeat.
pub(super) fn depends_on_real_resources(turn: &Turn) -> bool {
    turn.end
        .as_ref()
        .is_some_and(|end| matches!(end.cause, Cause::Spins | Cause::Limit | Cause::Tracer))
}
