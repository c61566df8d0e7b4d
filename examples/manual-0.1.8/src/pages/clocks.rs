//! `docs/reference/faults/clocks.md`

use orrery::node::*;

fn compare<P: Protocol>(ctx: &Context<'_, P>) {
    let time = ctx.wall_clock();
    let interval = ctx.wall_interval();
    interval.contains(time); // it may be now
    interval.is_after(time); // it has passed for certain: TT.after
    interval.is_before(time); // it has not come for certain: TT.before
}
