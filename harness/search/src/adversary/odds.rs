//! The odds of the adversary's draws, each with its reason. A single number is a chance in percent, unless it is called a weight.
//! Of a list, each element is equally likely. A draw whose alternatives depend on the run, such as the size of a group, stays in its function.
//!
//! A reason says why a value is high or low, and the exact values are estimates. Measure a change with `cargo real-bugs` and several
//! seeds. It invalidates stored suspects, and can change the marks of an assignment.

use super::dice::Scale;

/// The world of a campaign.
pub(super) mod world {
    /// Crashes tear writes. The other campaigns spend no events on that recovery.
    pub(crate) const TORN_WRITES: u32 = 50;
    /// Fair ends get one in so many events. They are long, and programs are slow.
    pub(crate) const END_SHARES_OF_PROGRAMS: &[u64] = &[6, 16];
    /// The same for other nodes. Stalls need many ends, and wrong states many moves.
    pub(crate) const END_SHARES: &[u64] = &[2, 4, 8, 16];
    /// One of two workers is enough, but a primary needs its backup. Nothing says which a group is.
    pub(crate) const QUORUMS_OF_TWO: &[u32] = &[1, 1, 2];
    /// Each interrupted operation keeps a client waiting.
    pub(crate) const CLIENTS: &[u32] = &[3, 5, 8];
    /// A client that asks again soon gives each leader the same operation, which hides their conflict.
    pub(crate) const LONG_TIMEOUTS: u32 = 50;
    /// Clients know one node, and so repeat operations there. Such a world has no goals, so it is rare.
    pub(crate) const ONE_ENTRY: u32 = 15;
    /// Operations on different keys show nothing about each other.
    pub(crate) const FEW_KEYS: u32 = 90;
    /// One key gives the most conflicts, but some bugs confuse two.
    pub(crate) const KEYS: &[u32] = &[1, 1, 1, 2];
    /// A plan has few requests, so most are made.
    pub(crate) const SKIPPED_REQUESTS: &[usize] = &[0, 0, 0, 0, 0, 1];
    /// Otherwise the new version would rarely write what is written only once.
    pub(crate) const STARTS_UPGRADED: u32 = 30;
    /// Other nodes follow an upgrade. Mostly the versions stay mixed.
    pub(crate) const FURTHER_UPGRADES: &[u32] = &[0, 0, 50, 100];
}

/// The course of an episode.
pub(super) mod episode {
    use super::Scale;

    /// It begins in a rare state, so that several rare steps can add up.
    pub(crate) const CONTINUES: u32 = 90;
    /// The fair end tests the rare state itself, before any move can repair it.
    pub(crate) const ENDS_AT_ONCE: u32 = 50;
    /// From the start, it takes several moves to get anywhere.
    pub(crate) const FIRST_MOVES: Scale = Scale::new(4, 32);
    /// Many moves would leave the rare state behind.
    pub(crate) const FURTHER_MOVES: Scale = Scale::new(2, 16);
    /// Many bugs need a leader and an acknowledged operation, which random moves reach only slowly.
    pub(crate) const WARMS_UP: u32 = 70;
    /// A few long episodes would use up the events.
    pub(crate) const STOPS_WHEN_LONG: u32 = 50;
    /// One write can be lost, and a second one makes the first stale.
    pub(crate) const WARM_UP_SUCCESSES: &[usize] = &[1, 1, 2];
    /// Enough for an election and an operation.
    pub(crate) const WORK_EVENTS: Scale = Scale::new(30, 240);
    /// Some bugs need several changes of the members, and others none.
    pub(crate) const ADMINISTRATIVE_REQUESTS: &[u32] = &[0, 30, 60];
    /// The messages after the last response arrive. Otherwise only one node knows the result.
    pub(crate) const DRAINS: u32 = 70;
}

/// The weights of the moves of an episode, which are drawn from scales, and how its messages arrive.
pub(super) mod strategy {
    use super::Scale;

    /// The earlier strategy has led to a rare state, and may lead further.
    pub(crate) const IS_KEPT: u32 = 30;
    /// One kind of move can hide the bug that another shows (Groce et al., "Swarm Testing", ISSTA 2012).
    pub(crate) const LACKS_MOVE: u32 = 25;
    /// Timers begin elections and retries, and let time pass.
    pub(crate) const TIMER: Scale = Scale::new(20, 80);
    /// Only operations give the nodes something to lose.
    pub(crate) const REQUEST: Scale = Scale::new(10, 80);
    /// A change of the members matters only among other operations.
    pub(crate) const ADMINISTER: Scale = Scale::new(5, 40);
    /// Late messages are cheap, and mostly ignored.
    pub(crate) const OLD: Scale = Scale::new(4, 64);
    /// Clients also retry by themselves while time passes.
    pub(crate) const RETRY: Scale = Scale::new(2, 16);
    /// Connections lose messages in no other way.
    pub(crate) const DISCONNECT: Scale = Scale::new(3, 48);
    /// Some bugs need several crashes, but too many prevent all progress.
    pub(crate) const CRASH: Scale = Scale::new(3, 48);
    /// It matters only in a handler with several effects.
    pub(crate) const CRASH_INSIDE: Scale = Scale::new(1, 8);
    /// An episode may lose only a few disks.
    pub(crate) const WIPE: Scale = Scale::new(2, 32);
    /// The operations that overtake it cost many events.
    pub(crate) const LATE_REQUEST: Scale = Scale::new(1, 8);
    /// Held messages already have most of its effect.
    pub(crate) const PAUSE: Scale = Scale::new(1, 4);
    /// It matters only before a crash.
    pub(crate) const STALL: Scale = Scale::new(1, 8);
    /// Every strategy has this weight, or faults would pile up.
    pub(crate) const REPAIR: usize = 8;
    /// It lets logs grow and leases end, but repairs much.
    pub(crate) const WORK: Scale = Scale::new(4, 32);
    /// A test of a new version needs this weight of upgrades in every strategy.
    pub(crate) const LEAST_UPGRADE: usize = 4;
    /// A rollback needs several of them.
    pub(crate) const UPGRADE: Scale = Scale::new(4, 32);
    /// Groups already lose many messages.
    pub(crate) const LOSS: &[u32] = &[0, 0, 3, 15];
    /// Between two rounds, an old message meets a node that waits for responses.
    pub(crate) const OLD_MESSAGES: &[u32] = &[0, 0, 5, 30];
    /// A duplicate needs a held copy, which makes each copy of the run dearer.
    pub(crate) const COPIES: &[u32] = &[0, 30, 100];
    /// A note marks a moment that the protocol's author finds important.
    pub(crate) const STOPS_AT_MILESTONE: &[u32] = &[0, 5, 25];
    /// A group needs several moves to get ahead of the others.
    pub(crate) const SAME_GROUP: &[u32] = &[0, 40, 80];
    /// A new leader should use its role before the group changes.
    pub(crate) const FURTHER_REQUESTS: &[u32] = &[0, 40, 70];
    /// A restart before a later epoch tests old promises, but disturbs every election.
    pub(crate) const RESTARTS: &[u32] = &[0, 0, 0, 30];
}

/// One move, and its exchange of messages.
pub(super) mod moves {
    use super::Scale;

    /// A move that stopped early has left its actor in the middle of something, so the next one mostly stays there.
    pub(crate) const NEW_ACTOR_AFTER_STOP: u32 = 25;
    /// Conflicts need several nodes that act.
    pub(crate) const NEW_ACTOR: u32 = 65;
    /// What was not delivered becomes old. Otherwise the next move would complete the exchange.
    pub(crate) const LEAVES_MESSAGES: u32 = 70;
    /// The first inputs of an operation do most of its writes.
    pub(crate) const INPUT_OF_CRASH: Scale = Scale::new(1, 8);
    /// Handlers have few effects.
    pub(crate) const EFFECTS_BEFORE_CRASH: Scale = Scale::new(1, 8);
    /// A node that stays down is hardly different from one that is cut off.
    pub(crate) const RESTARTS_AT_ONCE: u32 = 70;
    /// The rest of the exchange then meets what the node has recovered.
    pub(crate) const RESTARTS_IN_EXCHANGE: u32 = 60;
    /// Timeouts can take many heartbeats.
    pub(crate) const ROUNDS_OF_WORK: Scale = Scale::new(6, 192);
    /// An election and a write take two rounds each, so most exchanges leave one half done.
    pub(crate) const ROUNDS: &[usize] = &[0, 1, 1, 2, 2, 3, 4, 4, 6, 8, 12];
    /// Other nodes would only redirect the request.
    pub(crate) const ADMINISTERS_AT_LEADER: u32 = 70;
    /// It can take several operations until a node forgets a held one.
    pub(crate) const OVERTAKING_SUCCESSES: &[usize] = &[1, 3, 9];
    /// Otherwise faults can overtake it too.
    pub(crate) const RELEASES_REQUEST: u32 = 70;
    /// Waiting for a later timer would fire those of the other nodes first.
    pub(crate) const EARLIEST_TIMER: u32 = 50;
    /// If no client is idle, only a retry brings a request. But time passes until then.
    pub(crate) const RETRIES_IF_BUSY: u32 = 50;
    /// Some timers fire only in an idle system.
    pub(crate) const REQUESTS_WHILE_WAITING: &[u32] = &[0, 10, 30];
    /// Otherwise they stay open, so that a crash can lose those writes.
    pub(crate) const AWAITS_LAST_SYNCS: u32 = 50;
    /// The order of sending makes progress, and other orders make races.
    pub(crate) const SHUFFLES: u32 = 50;
    /// The next move can then hit the node in a state that no episode has tested.
    pub(crate) const STOPS_AT_NEW_STEP: u32 = 30;
}

/// Which messages arrive, and which old ones.
pub(super) mod network {
    /// A declared kind can be one that has not been sent yet.
    pub(crate) const BLOCKS_DECLARED_KIND: u32 = 50;
    /// Nodes that have missed the latest events are the most likely to contradict them.
    pub(crate) const PREFERS_IDLE_PEERS: u32 = 35;
    /// Together, the others can form a rival group. Alone, they stay behind.
    pub(crate) const REST_IS_TOGETHER: u32 = 50;
    /// Nothing else disturbs such an exchange.
    pub(crate) const FILTER_WITHOUT_PARTITION: u32 = 50;
    /// A bare majority needs all its messages.
    pub(crate) const FILTER_IN_PARTITION: u32 = 10;
    /// It should last for several partitions.
    pub(crate) const ENDS_LONG_FILTER: u32 = 15;
    /// Some bugs need one kind of message to be missing for long, and others need all kinds.
    pub(crate) const LONG_FILTER: u32 = 50;
    /// The actor has changed last, so an old message fits it least.
    pub(crate) const OLD_TO_ACTOR: u32 = 60;
    /// Duplicates would crowd out the late messages.
    pub(crate) const ONLY_UNDELIVERED: u32 = 40;
    /// A false quorum can take several.
    pub(crate) const OLD_MESSAGES: &[usize] = &[1, 1, 2, 3];
    /// A message of a later epoch would tell the actor that it is behind.
    pub(crate) const HIDES_LATER_EPOCHS: u32 = 75;
    /// One old message can make the node ignore the next.
    pub(crate) const REPLAYED_CLASSES: &[u32] = &[100, 100, 60];
    /// The harm can lie in the response to an old message.
    pub(crate) const ROUNDS_OF_RESPONSES: &[usize] = &[0, 1, 1, 2];
    /// The suspect often has to act on what it believes, before a follow-up can show harm.
    pub(crate) const SUSPECT_ACTS_FIRST: u32 = 50;
    /// A restarted node may accept what it had refused.
    pub(crate) const REPLAYS_IN_FOLLOW_UP: u32 = 50;
}

/// The fair end.
pub(super) mod ending {
    /// Most stalls show at once.
    pub(crate) const IS_BRIEF: u32 = 85;
    /// A stall can spare the first operation.
    pub(crate) const BRIEF_OPERATIONS: &[u64] = &[1, 3];
    /// They see what the moves have left, but can also repair it.
    pub(crate) const OPERATIONS: &[u64] = &[0, 4, 4];
    /// A spare node can stand in for a stuck one.
    pub(crate) const LEAVES_NODES_DOWN: u32 = 70;
    /// Monitors can then judge the final state, but a rest is long.
    pub(crate) const RESTS: u32 = 40;
    /// They are the likely obstacles.
    pub(crate) const STALE_NODES_STAY_UP: u32 = 50;
    /// The moves have prepared their absence.
    pub(crate) const ABSENT_NODES_STAY_DOWN: u32 = 70;
}

/// The method `rounds`.
pub(super) mod rounds {
    /// Bare majorities leave more nodes in disagreement.
    pub(crate) const REACHES_ALL: u32 = 15;
    /// A node that counts one believes in a quorum that it does not have.
    pub(crate) const OLD_RESPONSES: u32 = 75;
    /// The last round mostly fails, so half-done operations pile up.
    pub(crate) const COMPLETIONS: &[u32] = &[5, 5, 30];
    /// Otherwise the last round would seldom begin.
    pub(crate) const EARLIER_ROUND_SUCCEEDS: u32 = 90;
    /// They test the promises that were made since.
    pub(crate) const OLD_REQUESTS: &[u32] = &[0, 10, 40];
    /// They test whether promises are durable.
    pub(crate) const RESTARTS: &[u32] = &[0, 20, 50];
    /// A conflict needs a second value, but clients are few.
    pub(crate) const OPERATIONS: &[u32] = &[10, 10, 40];
    /// A log needs entries, but a single decision must still be open.
    pub(crate) const WARMS_UP: u32 = 40;
    /// A short timer mostly repeats requests, and a long one begins anew.
    pub(crate) const LONGEST_TIMER: u32 = 70;
    /// Requests that nobody has received yet serve as well as new ones.
    pub(crate) const REUSES_REQUESTS: u32 = 70;
    /// One miscounted response then makes a quorum.
    pub(crate) const LACKS_ONE_RESPONSE: u32 = 70;
}

/// The method `phases`.
pub(super) mod phases {
    use super::Scale;

    /// A retry completes a half-done operation, which hides a loss. Other bugs need just that retry.
    pub(crate) const PATIENT_CLIENTS: u32 = 60;
    /// The events of walks from rare states. New walks reach deep states by themselves.
    pub(crate) const CONTINUED_EVENTS: u64 = 50;
    /// The same where a copy must repeat all calls.
    pub(crate) const CONTINUED_EVENTS_IF_DEAR: u64 = 30;
    /// A walk has only groups and restarts. The other faults cost events, and can hide a bug.
    pub(crate) const IS_PLAIN: u32 = 55;
    /// That finds rare states, but doubles the cost of an event.
    pub(crate) const COMPARES_FIELDS: u32 = 50;
    /// A lost write takes about three.
    pub(crate) const FIRST_PHASES: &[usize] = &[2, 3, 4, 5, 6, 7];
    /// Many would leave the rare state behind.
    pub(crate) const FURTHER_PHASES: &[usize] = &[0, 1, 1, 1, 2, 2];
    /// The nodes that have been left out are the most likely to have missed something.
    pub(crate) const READS_AT_IDLE_NODES: u32 = 70;
    /// A second majority can contradict the first.
    pub(crate) const LAST_READS: &[usize] = &[1, 2];
    /// Memory can hide what a disk has lost.
    pub(crate) const RESTARTS_BEFORE_READ: u32 = 40;
    /// Moves have the rarer faults, such as lost disks, upgrades, and crashes inside a handler.
    pub(crate) const MOVE: u32 = 10;
    /// It shows an acknowledgement before the sync, but blocks a correct bare majority.
    pub(crate) const STALL: u32 = 15;
    /// It stops an operation at one kind of message.
    pub(crate) const FILTER: u32 = 20;
    /// The weight of a bare majority as the group. Two of them overlap the least.
    pub(crate) const MAJORITY: usize = 90;
    /// That of all nodes, which repair their differences.
    pub(crate) const ALL_NODES: usize = 5;
    /// That of any size. A minority leaves entries that are not committed.
    pub(crate) const ANY_GROUP: usize = 30;
    /// Only with them can a minority succeed.
    pub(crate) const OLD_RESPONSES_IN_MINORITY: u32 = 90;
    /// They can bring old data there.
    pub(crate) const OLD_RESPONSES_IN_MAJORITY: u32 = 35;
    /// A false quorum can need one for every request.
    pub(crate) const OLD_RESPONSES: &[u32] = &[30, 100];
    /// They mostly end what the group is doing.
    pub(crate) const HAS_OLD_MESSAGES: u32 = 30;
    /// At each cut point, so a phase gets a few.
    pub(crate) const OLD_MESSAGES: u32 = 20;
    /// The weight of a write as the task. Writes make the nodes differ.
    pub(crate) const WRITE: usize = 10;
    /// That of a read. Copies of the run read anyway.
    pub(crate) const READ: usize = 3;
    /// That of any operation, in case reads and writes were guessed wrongly.
    pub(crate) const ANY_OPERATION: usize = 1;
    /// That of no new operation, which would overwrite a half-done one.
    pub(crate) const FINISH: usize = 2;
    /// That of an administrative request. Their bugs need two in a row.
    pub(crate) const ADMINISTER: usize = 6;
    /// An operation has only a few, besides one for each node.
    pub(crate) const CUT_POINTS: Scale = Scale::new(1, 8);
    /// The weight of a complete phase. Only an acknowledged write can be lost.
    pub(crate) const UNCUT: usize = 35;
    /// That of a cut which leaves an operation half done.
    pub(crate) const CUT_AFTER_REQUEST: usize = 40;
    /// That of a cut which leaves an election half done.
    pub(crate) const CUT_AFTER_START: usize = 25;
    /// Snapshots need them, but they cost many events.
    pub(crate) const HAS_MANY_OPERATIONS: u32 = 8;
    /// Enough for a snapshot in a small world.
    pub(crate) const MANY_OPERATIONS: Scale = Scale::new(2, 8);
    /// Batches and gaps need several open operations.
    pub(crate) const IS_CONCURRENT: u32 = 20;
    /// Each can leave a client waiting.
    pub(crate) const CONCURRENCY: &[usize] = &[2, 2, 3];
    /// Most requests should reach a leader right after its election.
    pub(crate) const DELAYS_REQUEST: u32 = 25;
    /// The order of sending makes progress, and other orders make races.
    pub(crate) const SHUFFLES: u32 = 50;
    /// Mostly only one node should know of the success.
    pub(crate) const DRAINS: u32 = 25;
    /// The node that has answered knows the most.
    pub(crate) const AVOIDS_LAST_ACTOR: u32 = 70;
    /// It is in the middle of something.
    pub(crate) const RESTARTS_CUT_NODE: u32 = 35;
    /// It has writes to lose.
    pub(crate) const RESTARTS_UNSYNCED_NODE: u32 = 25;
    /// It may have omitted a write.
    pub(crate) const RESTARTS_OTHER_NODE: u32 = 10;
    /// A restarted node may accept old messages that it had refused.
    pub(crate) const REPLAYS: u32 = 25;
    /// A group continues what was interrupted. Otherwise it must recover from the loss.
    pub(crate) const KEEPS_MESSAGES: u32 = 40;
    /// A paused node makes no events, and its epoch does not run ahead.
    pub(crate) const PAUSES_OTHERS: u32 = 80;
    /// What such a crash leaves does not show in the fields.
    pub(crate) const RESTARTS_BETWEEN_WRITES: u32 = 50;
    /// Waiting until the clients give up uses up the time of the walk.
    pub(crate) const WAITS_WITHOUT_TIMER: u32 = 10;
    /// The usual length is learned from successes, and could never grow otherwise.
    pub(crate) const IS_LONG: u32 = 3;
    /// Messages should mostly overtake a sync.
    pub(crate) const SYNCS_FIRST: u32 = 30;
    /// It may accept in a rare state.
    pub(crate) const ASKS_REFUSING_ROLE: u32 = 2;
    /// Another majority must know the operation, but mostly needs an election first.
    pub(crate) const READS_AFTER_SUCCESS: u32 = 30;
    /// The operation must survive the restart of all who took part.
    pub(crate) const RESTARTS_PARTICIPANTS: u32 = 70;
    /// A deposed leader must not answer from its old state.
    pub(crate) const READS_AT_OUTSIDERS: u32 = 40;
    /// They can make it believe that it still leads.
    pub(crate) const OLD_RESPONSES_FOR_OUTSIDERS: &[u32] = &[0, 100];
    /// The write would hide that an earlier one is lost.
    pub(crate) const READS_BEFORE_WRITE: u32 = 50;
}

/// The method `races`.
pub(super) mod races {
    /// Fewer than in phases, because a retry is a part of many races.
    pub(crate) const PATIENT_CLIENTS: u32 = 35;
    /// Races share their beginnings, which cost the most events.
    pub(crate) const CONTINUES: u32 = 88;
    /// Nothing has overtaken the holds, so further moves would mostly repeat other races.
    pub(crate) const STOPS_WITHOUT_PROGRESS: u32 = 70;
    /// The loss of the held messages can do harm too.
    pub(crate) const NEVER_RELEASES: u32 = 50;
    /// Each depth of a kept state with its weight. Most races need few moves. The last depth also has all deeper states.
    pub(crate) const DEPTHS: &[(usize, usize)] = &[(0, 8), (1, 7), (2, 3), (3, 1)];
    /// A short run leaves more time, and is cheaper to copy.
    pub(crate) const SIMPLER_RUN_REPLACES: u32 = 70;
    /// A key hides much, so any run has a chance.
    pub(crate) const OTHER_RUN_REPLACES: u32 = 12;
    /// Most of the deep states are never used, and a copy costs as much as several events.
    pub(crate) const EVICTS: u32 = 30;
    /// For each kind of message. An operation has a few kinds, and the last one needs a chance too.
    pub(crate) const HOLD: u32 = 36;
    /// Even the rarest kind passes sometimes, so that the messages behind it can be held too.
    pub(crate) const LIKELIEST_HOLD: u64 = 70;
    /// A step has more messages than syncs.
    pub(crate) const HOLDS_DISK: u32 = 30;
    /// Otherwise most holds would be in the first election.
    pub(crate) const WARMS_UP: u32 = 60;
    /// A hold that stays open would mostly block the operations that should overtake it.
    pub(crate) const CLOSES_HOLD: u32 = 75;
    /// Some races have two late events, but a hold interrupts the move.
    pub(crate) const FURTHER_HOLD: u32 = 50;
    /// The weight of an operation as the move. It outdates the data of a held message.
    pub(crate) const OPERATE: usize = 10;
    /// That of a restart, which loses locks and reuses ids.
    pub(crate) const RESTART: usize = 7;
    /// That of a smaller group. It outdates an epoch, but an election is long.
    pub(crate) const LEAVE_OUT: usize = 5;
    /// That of a heal, by which a node learns what it has missed.
    pub(crate) const HEAL: usize = 4;
    /// That of a timeout, after which a response is no longer expected.
    pub(crate) const WAIT: usize = 6;
    /// Only its sender and its receiver know of a held message.
    pub(crate) const AIMS_AT_HOLD: u32 = 80;
    /// A timeout would also end the operation that is held.
    pub(crate) const STOPS_TIMERS: u32 = 90;
    /// The weight of a write as the operation. It changes the state.
    pub(crate) const WRITE: usize = 10;
    /// That of a read which may be overtaken itself. Other reads hardly matter, and have the weight 1.
    pub(crate) const HELD_READ: usize = 8;
    /// That of an administrative request, which changes the state too.
    pub(crate) const ADMINISTER: usize = 10;
    /// Apart from its holds, the run should mostly be healthy.
    pub(crate) const SHUFFLES: u32 = 30;
    /// The receiver of a held message should know of the operation.
    pub(crate) const DRAINS: u32 = 90;
    /// A success during a hold may have come too early.
    pub(crate) const TESTS_SUCCESS: u32 = 40;
    /// The memory of the others can hide a loss.
    pub(crate) const RESTARTS_SEVERAL: u32 = 25;
    /// A held message can then rest on data that is gone.
    pub(crate) const WIPES: u32 = 50;
    /// A late message can then tip another majority.
    pub(crate) const BARE_MAJORITY: u32 = 35;
    /// It probably lacks a node that every operation needs.
    pub(crate) const AVOIDS_FAILING_GROUP: u32 = 90;
    /// The node that was left out then meets the held message in the new epoch.
    pub(crate) const HEALS_AT_ONCE: u32 = 40;
    /// Some timeouts count many ticks of one timer.
    pub(crate) const WAITS_LONG: u32 = 15;
    /// The harm can lie in the responses.
    pub(crate) const DRAINS_AFTER_RELEASE: u32 = 85;
    /// A release with a usual effect has completed an operation, perhaps wrongly.
    pub(crate) const EXAMINES_SUCCESS: u32 = 40;
    /// Correct nodes ignore most late messages.
    pub(crate) const EXAMINES_USUAL_EFFECT: u32 = 10;
    /// The receiver's reaction can then reach the others.
    pub(crate) const HEALS_BEFORE_RELEASE: u32 = 50;
    /// A node is easily misled right after a restart.
    pub(crate) const RESTARTS_RECEIVER: u32 = 20;
    /// So is one that waits for responses.
    pub(crate) const ASKS_RECEIVER: u32 = 20;
    /// A late sync does harm mostly if its writes are lost.
    pub(crate) const CRASHES_STALLED_NODE: u32 = 70;
    /// The later messages can repair its harm.
    pub(crate) const RELEASES_ONLY_FIRST: u32 = 35;
    /// So many earlier messages arrive again, with weights. They can rebuild the state that the held one expects.
    pub(crate) const DUPLICATES: &[(usize, usize)] = &[(0, 5), (1, 3), (3, 1)];
    /// They show a lost write, but their elections can repair a stale node.
    pub(crate) const READS_BY_MAJORITIES: u32 = 50;
    /// The same if no history is checked, so that only their elections matter.
    pub(crate) const READS_BY_MAJORITIES_UNJUDGED: u32 = 15;
    /// The nodes that were left out have the oldest state.
    pub(crate) const READS_ELSEWHERE: u32 = 50;
    /// No other node can correct them there.
    pub(crate) const READS_IN_MINORITY: u32 = 50;
}

/// The method `exhaustive`.
pub(super) mod exhaustive {
    use super::Scale;

    /// The first election has races of its own.
    pub(crate) const BEGINS_AT_START: u32 = 25;
    /// Enough for an election and a few operations.
    pub(crate) const FIRST_STEPS: Scale = Scale::new(8, 128);
    /// Time must pass between requests too.
    pub(crate) const REQUESTS: u32 = 30;
    /// Each node multiplies the number of orders.
    pub(crate) const NODES: &[usize] = &[1, 1, 1, 2];
    /// So does each fault or timeout.
    pub(crate) const FAULTS: &[usize] = &[1, 2, 2, 2, 3];
    /// So do syncs that may end at any time.
    pub(crate) const SLOW_DISKS: u32 = 25;
    /// It takes a read to see a wrong write.
    pub(crate) const OPERATIONS: &[usize] = &[1, 2, 2, 2];
    /// A change of the members mostly races with an ordinary operation.
    pub(crate) const ADMINISTERS: u32 = 30;
    /// Other nodes would only redirect the request.
    pub(crate) const ASKS_LEADER: u32 = 70;
}
