//! Reading a remote clock (Cristian, "Probabilistic Clock Synchronization", 1989).

use orrery_sim::bug;

use super::Ctx;
use super::bugs::IGNORES_ROUND_TRIP;
use super::clock::{Estimate, nanos};
use super::host::Host;

impl Host {
    /// Estimates a remote clock that showed `remote` between the beginning of the round and the hardware time `now`. The reply
    /// took between `min_delay` and the round trip minus `min_delay`. The middle of this interval has the smallest worst error.
    pub(super) fn read_remote_clock(&self, remote: i64, now: i64, ctx: &Ctx<'_>) -> Estimate {
        let half_trip = (ctx.now().as_nanos() - self.since) / 2;
        let mut remote_now = remote + half_trip;
        bug!(ctx, IGNORES_ROUND_TRIP, remote_now = remote);
        let bound = (half_trip - nanos(self.parameters.min_delay)).max(0);
        Estimate { correction: remote_now - now, bound, since: self.since }
    }
}
