//! What an adversary tends to do.

use super::dice::Dice;
use super::episode::Game;
use super::reach::Reach;

/// How a move begins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Opening {
    Timer,
    Ask,
    Administer,
    /// Old messages arrive.
    Old,
    /// A client asks again.
    Retry,
    Disconnect,
    Crash,
    /// The node of the next delivery or request crashes inside it.
    CrashInside,
    Wipe,
    /// A request is kept back, or arrives at last.
    LateRequest,
    Pause,
    Stall,
    /// A fault ends.
    Repair,
    /// Time passes and the group works as usual.
    Work,
    /// An upgrade or a rollback.
    Upgrade,
}

/// The habits of an adversary. They are drawn, so that some episodes lack what would hide a bug (Groce et al., "Swarm
/// Testing", ISSTA 2012). Shares are in percent.
#[derive(Clone)]
pub(super) struct Habits {
    pub openings: [(Opening, usize); 15],
    /// The share of the messages that an exchange skips.
    pub loss: u32,
    /// The share of the rounds after which old messages arrive.
    pub late: u32,
    /// The share of the delivered messages that can arrive again.
    pub copies: u32,
    /// The share of the notes and new roles at which a move stops.
    pub interrupts: u32,
    /// The share of the moves that keep the group of the one before.
    pub loyalty: u32,
    /// The share of the exchanges after which a client asks the actor, and the exchange continues.
    pub sequels: u32,
    /// The share of the messages of a later epoch whose receiver restarts right before them.
    pub restarts: u32,
    pub reach: Reach,
}

impl Habits {
    /// The habits of an episode that continues one with the habits `before`. Those have led to a rare state, so some
    /// episodes keep them.
    pub(super) fn after(before: Option<Self>, game: &Game<'_>, dice: &mut Dice) -> Self {
        match before {
            Some(before) if dice.percent(30) => before,
            Some(Self { reach, .. }) => Self::draw(game, reach, dice),
            None => Self::draw(game, Reach::everything(game.arena.case.nodes), dice),
        }
    }

    fn draw(game: &Game<'_>, reach: Reach, dice: &mut Dice) -> Self {
        let mut some =
            |least, doublings| if dice.percent(25) { 0 } else { dice.scaled(least, doublings) };
        let is_administered = !game.arena.operations.administrative.is_empty();
        let mut openings = [
            (Opening::Timer, 0),
            (Opening::Ask, some(10, 3)),
            (Opening::Administer, some(5, 3) * usize::from(is_administered)),
            (Opening::Old, some(4, 4)),
            (Opening::Retry, some(2, 3)),
            (Opening::Disconnect, some(3, 4) * usize::from(game.arena.allows_disconnects())),
            (Opening::Crash, some(3, 4)),
            (Opening::CrashInside, some(1, 3) * usize::from(game.arena.crashes_inside)),
            (Opening::Wipe, some(2, 4) * usize::from(0 < game.arena.wipes)),
            (Opening::LateRequest, some(1, 3) * usize::from(game.arena.allows_late_requests())),
            (Opening::Pause, some(1, 2)),
            (Opening::Stall, some(1, 3)),
            (Opening::Repair, 8),
            (Opening::Work, some(4, 3)),
            // Other worlds draw nothing here, so they keep their episodes.
            (Opening::Upgrade, if game.arena.installable.is_empty() { 0 } else { 4 + some(4, 3) }),
        ];
        openings[0].1 = dice.scaled(20, 2);
        Self {
            openings,
            loss: dice.pick(&[0, 0, 3, 15]),
            late: dice.pick(&[0, 0, 5, 30]),
            copies: dice.pick(&[0, 30, 100]),
            interrupts: dice.pick(&[0, 5, 25]),
            loyalty: dice.pick(&[0, 40, 80]),
            sequels: dice.pick(&[0, 40, 70]),
            restarts: dice.pick(&[0, 0, 0, 30]) * u32::from(game.arena.allows_restarts()),
            reach,
        }
    }
}
