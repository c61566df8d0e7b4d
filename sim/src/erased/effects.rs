//! Passes effects from a node with the protocol's types to a world without them.

use crate::context::{Context, Effect, Effects, Ending};
use crate::data::Data;
use crate::id::NodeId;
use crate::journal::Change;
use crate::node::Protocol;
use crate::time::LocalTime;

use super::{AnyData, AnyMessage, AnyProtocol, AnyTimer};

/// How many names of timers are kept for reuse. Nodes use few timers, and reusing a name allocates no memory.
const TIMERS: usize = 8;

/// Passes the effects of a typed node to a world without the protocol's types.
#[derive(Debug)]
pub(crate) struct Outlet<'a> {
    effects: &'a mut Vec<Effect<AnyProtocol>>,
    /// The names of timers that the node has used.
    timers: &'a mut Vec<AnyTimer>,
}

// Handlers call these methods in many places, so none of them is inlined.
impl Outlet<'_> {
    #[inline(never)]
    pub(crate) fn send<M: Data>(&mut self, to: NodeId, message: M) {
        self.effects.push(Effect::Send { to, message: AnyMessage::new(message) });
    }

    #[inline(never)]
    pub(crate) fn set_timer<T: Data + Ord>(&mut self, timer: T, deadline: LocalTime) {
        let timer = self.timer(timer);
        self.effects.push(Effect::SetTimer { timer, deadline });
    }

    #[inline(never)]
    pub(crate) fn note<N: Data>(&mut self, note: N) {
        self.effects.push(Effect::Note(AnyData::new(note)));
    }

    #[inline(never)]
    pub(crate) fn push<P: Protocol>(&mut self, effect: Effect<P>) {
        let effect = match effect {
            Effect::Send { to, message } => return self.send(to, message),
            Effect::SetTimer { timer, deadline } => return self.set_timer(timer, deadline),
            Effect::Note(note) => return self.note(note),
            Effect::CancelTimer { timer } => Effect::CancelTimer { timer: self.timer(timer) },
            Effect::Write(change) => Effect::Write(match change {
                Change::Append(record) => Change::Append(AnyData::new(record)),
                Change::Truncate(keep) => Change::Truncate(keep),
                Change::Checkpoint(records) => {
                    Change::Checkpoint(records.into_iter().map(AnyData::new).collect())
                }
            }),
            Effect::Sync { in_background } => Effect::Sync { in_background },
            Effect::Complete { operation, ending } => Effect::Complete {
                operation,
                ending: match ending {
                    Ending::Ok(output) => Ending::Ok(AnyData::new(output)),
                    Ending::Fail => Ending::Fail,
                    Ending::Unknown => Ending::Unknown,
                    Ending::Elsewhere(to) => Ending::Elsewhere(to),
                    Ending::HandedOver(to) => Ending::HandedOver(to),
                },
            },
            Effect::Stop => Effect::Stop,
        };
        self.effects.push(effect);
    }

    fn timer<T: Data + Ord>(&mut self, timer: T) -> AnyTimer {
        if let Some(known) = self.timers.iter().find(|known| *known.get::<T>() == timer) {
            return known.clone();
        }
        let new = AnyTimer::new(timer);
        if self.timers.len() < TIMERS {
            self.timers.push(new.clone());
        }
        new
    }
}

/// Runs a handler of a typed node in an erased context. `timers` holds the names that the node has used. They only save
/// memory and are not part of its state.
pub(super) fn within<P: Protocol, T>(
    ctx: &mut Context<'_, AnyProtocol>,
    timers: &mut Vec<AnyTimer>,
    run: impl FnOnce(&mut Context<'_, P>) -> T,
) -> T {
    let mut typed = ctx.rewired(None, |effects| {
        let Effects::Known(effects) = effects else {
            unreachable!("a world that knows no protocol takes effects of any")
        };
        Effects::Erased(Outlet { effects, timers })
    });
    let result = run(&mut typed);
    let (written, counted) = typed.results();
    ctx.take_results(written, counted);
    result
}
