//! The planted bugs.

use orrery_sim::{Bug, bugs};

pub(super) use Y1 as REDELIVERS_WITH_NEW_KEY;
pub(super) use Y4 as RETRY_WITHOUT_KEY;
pub(super) use Y5 as UNLIMITED_RETRIES;
pub(super) use Y6 as HALF_OPEN_PASSES_ALL;
pub(super) use Y7 as CACHES_PURGED_VERSION;
pub(super) use Y8 as STALE_STOCK_CHECK;
pub(super) use Y9 as FORGETS_PACKET_IDS;
pub(super) use Y11 as TRUSTS_EXPIRED_ANSWER;
pub(super) use Y12 as FORGETS_NONCE_EARLY;
pub(super) use Y15 as AGE_BY_WALL_CLOCK;
pub(super) use Y20 as BUCKET_OVERFILLS;
pub(super) use Y21 as NO_DEADLINE_AFTER_QUEUE;
pub(super) use Y22 as ACK_BEFORE_PERSIST;
pub(super) use Y23 as SILENCE_IS_HEALTHY;
pub(super) use Y24 as LEAKS_WORKER;
pub(super) use Y25 as DELETES_READING_WHEN_SENT;
pub(super) use Y26 as ROLLBACK_NOT_DURABLE;
pub(super) use Y27 as NO_FALLBACK_WHILE_OPEN;

bugs! {
    Y1: Easy, "a task whose lease expired is issued again under a new key, so both results are applied",
        breaks ["Effect Once"] of "Gray and Cheriton 1989", found by ["service/broker", "service/chaos"];
    Y4: Easy, "a retry carries no idempotency key",
        breaks ["Effect Once"] of "Birrell and Nelson 1984", found by ["service/payment", "service/flash-sale"];
    Y5: Easy, "a caller retries without limit",
        breaks ["Retry Limit"] of "Bronson et al. 2021", found by ["service/retry-storm"];
    Y6: Easy, "a half-open circuit breaker lets all calls pass",
        breaks ["One Probe"] of "Nygard, Release It!", found by ["service/breaker"];
    Y7: Easy, "a cache stores a reply that a purge has overtaken",
        breaks ["Purged Stays Purged"] of "Nishtala et al. 2013", found by ["service/cdn", "service/chaos"];
    Y8: Easy, "a store checks the stock when it begins an order, and takes the item when it ends it",
        breaks ["Never Oversold"] of "O'Neil 1986", found by ["service/flash-sale"];
    Y9: Easy, "a broker forgets the packet ids in a crash, although publishers may still repeat them",
        breaks ["Effect Once"] of "MQTT 3.1.1, section 4.3.3", found by ["service/broker"];
    Y11: Easy, "a guard that cannot reach the authority trusts an expired answer",
        breaks ["Revocation"] of "RFC 7662, section 4", found by ["service/tokens"];
    Y12: Easy, "a guard forgets a nonce while its timestamp is still acceptable",
        breaks ["No Replay"] of "RFC 4120, section 3.2.3", found by ["service/tokens"];
    Y15: Easy, "a cache computes the age of a copy from the origin's timestamp and its own wall clock",
        breaks ["Freshness"] of "RFC 9111, section 4.2.3", found by ["service/cdn"];
    Y20: Easy, "a token bucket keeps filling when it is full",
        breaks ["Rate Limit"] of "Turner 1986", found by ["service/bucket"];
    Y21: Easy, "a server checks the deadline when a request arrives, but not when it leaves the queue",
        breaks ["No Late Work"] of "Beyer et al. 2016, chapter 22", found by ["service/layers"];
    Y22: Easy, "a broker acknowledges a message before it is on disk",
        breaks ["No Lost Write"] of "MQTT 3.1.1, section 4.3.2", found by ["service/broker"];
    Y23: Easy, "a rollout counts a silent device as healthy",
        breaks ["Halt on Failure"] of "Beyer et al. 2016, chapter 27", found by ["service/rollout"];
    Y24: Easy, "a server does not free its worker when a call fails",
        breaks ["Conservation"] of "Nygard, Release It!", found by ["service/breaker"];
    Y25: Easy, "a device deletes a reading from its disk when it sends it",
        breaks ["No Lost Reading"] of "MQTT 3.1.1, section 4.3.2", found by ["service/fleet-chaos"];
    Y26: Easy, "a recalled device rolls back only until its next restart",
        breaks ["Recall Is Final"] of "A/B updates", found by ["service/fleet-chaos"];
    Y27: Easy, "a site takes a request back after a timeout, but not while its breaker is open",
        breaks ["Site Autonomy"] of "Satyanarayanan 2017", found by ["service/edge-chaos"];
}

pub(super) const ALL: &[Bug] =
    &[Y1, Y4, Y5, Y6, Y7, Y8, Y9, Y11, Y12, Y15, Y20, Y21, Y22, Y23, Y24, Y25, Y26, Y27];
