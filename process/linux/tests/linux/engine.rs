//! Plays the engine for one machine. Its disk answers at once.

use std::time::Duration;

use orrery_kernel::crash::{FileSystem, recover_undamaged};
use orrery_kernel::wire::Record;
use orrery_kernel::{Boot, Clocks, Effect, Input};
use orrery_linux::{Cause, End, Machine, Source, Spec, Turn};
use orrery_sim::erased::AnyData;
use orrery_sim::groups::Groups;
use orrery_sim::{ClientId, Ending, NodeId, OperationId, Position};

const MAX_TURNS: usize = 20_000;

/// One start of a machine, until it has ended or has nothing left to do.
pub(crate) struct Run {
    pub(crate) machine: Machine,
    pub(crate) turns: Vec<Turn>,
    pub(crate) replies: Vec<String>,
    pub(crate) disk: Vec<Record>,
}

impl Run {
    pub(crate) fn of(spec: Spec) -> Self {
        Self::with(spec, 1, vec![])
    }

    /// Starts after a power failure, which loses all of `disk` that it may.
    pub(crate) fn with(spec: Spec, seed: u64, disk: Vec<Record>) -> Self {
        Self::play(spec, seed, disk, &[])
    }

    /// Gives the client each request as soon as the one before has its reply.
    pub(crate) fn asking(spec: Spec, requests: &[&str]) -> Self {
        Self::play(spec, 1, vec![], requests)
    }

    fn play(spec: Spec, seed: u64, mut disk: Vec<Record>, requests: &[&str]) -> Self {
        let mut operations = (0..).zip(requests).map(|(number, line)| {
            Input::Operation(
                OperationId { client: ClientId(1), number },
                AnyData::new(line.to_string()),
            )
        });
        let mut replies = vec![];
        let mut draws = [1, 0].into_iter().cycle();
        let recovered = recover_undamaged(&disk, FileSystem::Posix, &mut |_| draws.next().unwrap());
        let mut written = Position::default();
        let mut clocks =
            Clocks::new(Duration::from_secs(1_000_000_000), Duration::from_secs(1_777_777_777));
        let boot = Boot {
            id: NodeId(1),
            node_count: 1,
            groups: Groups::default(),
            incarnation: 0,
            seed,
            clocks,
            recovered,
            written,
        };
        let mut machine = Machine::start(boot, spec).unwrap();
        let mut turns = vec![];
        let mut inputs = vec![operations.next().unwrap_or(Input::Time)];
        while !inputs.is_empty() && turns.len() < MAX_TURNS {
            let turn = machine.turn(clocks, std::mem::take(&mut inputs));
            for effect in &turn.effects {
                match effect {
                    // The tests want to see what a power failure loses at once.
                    Effect::Append(Record::WriteBack { .. }) => written.0 += 1,
                    Effect::Append(record) => {
                        disk.push(record.clone());
                        written.0 += 1;
                    }
                    Effect::Checkpoint(records) => {
                        disk.clone_from(records);
                        written.0 += 1;
                    }
                    Effect::Sync => inputs.push(Input::Synced(written, Ok(()))),
                    Effect::Answer(_, Ending::Ok(line)) => {
                        replies.push(line.clone().into());
                        inputs.extend(operations.next());
                    }
                    Effect::RareChange => {}
                    other => panic!("a lone machine has the effect {other:?}"),
                }
            }
            if inputs.is_empty()
                && let Some(sleep) = turn.sleep
            {
                clocks = Clocks::new(clocks.monotonic + sleep, clocks.wall + sleep);
                inputs.push(Input::Time);
            }
            turns.push(turn);
        }
        Self { machine, turns, replies, disk }
    }

    pub(crate) fn restart(self, spec: Spec) -> Self {
        drop(self.machine);
        Self::with(spec, 2, self.disk)
    }

    pub(crate) fn lines_of(&self, source: Source) -> Vec<&str> {
        let lines = self.turns.iter().flat_map(|turn| &turn.lines);
        lines.filter(|line| line.source == source).map(|line| line.text.as_str()).collect()
    }

    pub(crate) fn end(&self) -> Option<&End> {
        self.turns.iter().find_map(|turn| turn.end.as_ref())
    }

    /// What the command has printed. It must not have failed.
    #[track_caller]
    pub(crate) fn output(&self) -> Vec<&str> {
        let lines = self.lines_of(Source::Command);
        assert_eq!(self.end(), None, "{lines:#?}");
        lines
    }

    #[track_caller]
    pub(crate) fn assert_end(&self, cause: Cause, parts: &[&str]) {
        let Some(end) = self.end() else { panic!("it goes on, after {:#?}", self.output()) };
        let text = format!("{}\n{}", end.reason, end.facts.join("\n"));
        assert!(end.cause == cause && parts.iter().all(|part| text.contains(part)), "{end:#?}");
    }
}
