//! A worker counts its lease from the arrival of the grant, so a late grant outlasts the lease at the server. The
//! twin counts from the time at which it sent the request.

use orrery_harness::Testable;
use orrery_tokio::prelude::*;

use super::Config;
use super::lock::{Begin, Lease, Lock};

pub(super) const RULE: &str = "no answer after that of a later holder";

/// Answers with its token while it holds the lock.
struct Worker;

impl App for Worker {
    type Config = Config;
    type Operation = ();
    type Output = u64;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        let begin = if host.config().is_wrong { Begin::Reply } else { Begin::Request };
        let lease = Lease::keep(host.id(), begin);
        host.answer(async move |()| lease.token()).await
    }
}

pub(super) fn test(is_wrong: bool) -> PropertyTest<impl Testable> {
    orrery_tokio::sweep_services(Config { is_wrong })
        .group::<Isolated<Lock>>("lock", 1)
        .group::<Isolated<Worker>>("worker", 2)
        .clients_ask("worker")
        // The operations of a single client do not overlap.
        .clients(1, Just(()))
        .always(RULE, |w| w.history().answered().map(|answer| answer.output).is_sorted())
        .after_heal("served", secs(45), |w| w.history().ok_since_heal(()) > 0)
}
