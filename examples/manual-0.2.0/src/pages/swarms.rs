//! `docs/reference/faults/swarms.md`

use orrery::node::*;
use orrery::sim::buggify::Site;

const EARLY_SNAPSHOT: Site = Site { name: "early-snapshot", about: "a snapshot of a short log" };

fn take_snapshot<P: Protocol>(applied: u64, limit: u64, ctx: &mut Context<'_, P>) {
    if applied < limit && !ctx.buggify(EARLY_SNAPSHOT) {
        return;
    }
}
