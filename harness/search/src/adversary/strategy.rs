//! The strategy of an episode: the weights of its moves, and how its messages are delivered.

use super::connectivity::Connectivity;
use super::dice::Dice;
use super::episode::Game;
use super::odds;

/// How a move begins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MoveKind {
    /// Time passes until a timer fires.
    Timer,
    /// A client invokes an operation.
    Request,
    /// An administrative request, such as a change of membership.
    Administer,
    /// Old messages arrive.
    Old,
    /// A client asks again.
    Retry,
    Disconnect,
    Crash,
    /// A client invokes an operation. A node crashes while it handles that, or one of the next few inputs.
    CrashInside,
    Wipe,
    /// A request is held, or arrives at last.
    LateRequest,
    Pause,
    /// A disk stops answering.
    Stall,
    /// A fault ends.
    Repair,
    /// Time passes and the group works as usual.
    Work,
    /// An upgrade or a rollback.
    Upgrade,
}

/// The probabilities that guide an adversary. They are drawn, so that some episodes lack what would hide a bug (Groce et al., "Swarm
/// Testing", ISSTA 2012). Shares are in percent.
#[derive(Clone)]
pub(super) struct Strategy {
    /// Each kind of move with its weight.
    pub weights: [(MoveKind, usize); 15],
    /// The share of the messages that an exchange skips.
    pub loss: u32,
    /// The share of the rounds after which old messages arrive.
    pub old_messages: u32,
    /// The share of the delivered messages that can arrive again.
    pub copies: u32,
    /// The share of the milestones at which a move stops. A milestone is a note, or a client that gives up.
    pub stops_at_milestone: u32,
    /// The share of the moves that keep the group of the one before.
    pub same_group: u32,
    /// The share of the exchanges after which a client asks the actor, and the exchange continues.
    pub further_requests: u32,
    /// The share of the messages of a later epoch whose receiver restarts right before them.
    pub restarts: u32,
    /// The links that work in the current move.
    pub connectivity: Connectivity,
}

impl Strategy {
    /// The strategy of an episode that continues one with the strategy `before`. That has led to a rare state, so some
    /// episodes keep it.
    pub(super) fn after(before: Option<Self>, game: &Game<'_>, dice: &mut Dice) -> Self {
        match before {
            Some(before) if dice.percent(odds::strategy::IS_KEPT) => before,
            Some(Self { connectivity, .. }) => Self::draw(game, connectivity, dice),
            None => Self::draw(game, Connectivity::everything(game.arena.case.nodes), dice),
        }
    }

    fn draw(game: &Game<'_>, connectivity: Connectivity, dice: &mut Dice) -> Self {
        let mut weight =
            |scale| if dice.percent(odds::strategy::LACKS_MOVE) { 0 } else { dice.on_scale(scale) };
        let is_administered = !game.arena.operations.administrative.is_empty();
        let mut weights = [
            (MoveKind::Timer, 0),
            (MoveKind::Request, weight(odds::strategy::REQUEST)),
            (
                MoveKind::Administer,
                weight(odds::strategy::ADMINISTER) * usize::from(is_administered),
            ),
            (MoveKind::Old, weight(odds::strategy::OLD)),
            (MoveKind::Retry, weight(odds::strategy::RETRY)),
            (
                MoveKind::Disconnect,
                weight(odds::strategy::DISCONNECT) * usize::from(game.arena.allows_disconnects()),
            ),
            (MoveKind::Crash, weight(odds::strategy::CRASH)),
            (
                MoveKind::CrashInside,
                weight(odds::strategy::CRASH_INSIDE) * usize::from(game.arena.crashes_inside),
            ),
            (MoveKind::Wipe, weight(odds::strategy::WIPE) * usize::from(game.arena.wipes > 0)),
            (
                MoveKind::LateRequest,
                weight(odds::strategy::LATE_REQUEST)
                    * usize::from(game.arena.allows_late_requests()),
            ),
            (MoveKind::Pause, weight(odds::strategy::PAUSE)),
            (MoveKind::Stall, weight(odds::strategy::STALL)),
            (MoveKind::Repair, odds::strategy::REPAIR),
            (MoveKind::Work, weight(odds::strategy::WORK)),
            // Other worlds draw nothing here, so they keep their episodes.
            (
                MoveKind::Upgrade,
                if game.arena.installable.is_empty() {
                    0
                } else {
                    odds::strategy::LEAST_UPGRADE + weight(odds::strategy::UPGRADE)
                },
            ),
        ];
        // Every strategy has timers, because they let time pass.
        weights[0].1 = dice.on_scale(odds::strategy::TIMER);
        Self {
            weights,
            loss: dice.pick(odds::strategy::LOSS),
            old_messages: dice.pick(odds::strategy::OLD_MESSAGES),
            copies: dice.pick(odds::strategy::COPIES),
            stops_at_milestone: dice.pick(odds::strategy::STOPS_AT_MILESTONE),
            same_group: dice.pick(odds::strategy::SAME_GROUP),
            further_requests: dice.pick(odds::strategy::FURTHER_REQUESTS),
            restarts: dice.pick(odds::strategy::RESTARTS) * u32::from(game.arena.allows_restarts()),
            connectivity,
        }
    }
}
