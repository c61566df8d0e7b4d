//! The planted bugs.

use orrery_sim::Bug;

orrery_protocols::easy_bugs! {
    Y1: "a task whose lease expired is issued again under a new key, so both results are applied",
        breaks ["Effect Once"] of "Gray and Cheriton 1989", found by ["service/broker", "service/chaos"];
    Y4: "a retry carries no idempotency key",
        breaks ["Effect Once"] of "Birrell and Nelson 1984", found by ["service/payment", "service/flash-sale"];
    Y5: "a caller retries without limit",
        breaks ["Retry Limit"] of "Bronson et al. 2021", found by ["service/retry-storm"];
    Y6: "a half-open circuit breaker lets all calls pass",
        breaks ["One Probe"] of "Nygard, Release It!", found by ["service/breaker"];
    Y7: "a cache stores a reply that a purge has overtaken",
        breaks ["Purged Stays Purged"] of "Nishtala et al. 2013", found by ["service/cdn", "service/chaos"];
    Y8: "a store checks the stock when it begins an order, and takes the item when it ends it",
        breaks ["Never Oversold"] of "O'Neil 1986", found by ["service/flash-sale"];
    Y9: "a broker forgets the packet ids in a crash, although publishers may still repeat them",
        breaks ["Effect Once"] of "MQTT 3.1.1, section 4.3.3", found by ["service/broker"];
    Y11: "a guard that cannot reach the authority trusts an expired answer",
        breaks ["Revocation"] of "RFC 7662, section 4", found by ["service/tokens"];
    Y12: "a guard forgets a nonce while its timestamp is still acceptable",
        breaks ["No Replay"] of "RFC 4120, section 3.2.3", found by ["service/tokens"];
    Y15: "a cache computes the age of a copy from the origin's timestamp and its own wall clock",
        breaks ["Freshness"] of "RFC 9111, section 4.2.3", found by ["service/cdn"];
    Y20: "a token bucket keeps filling when it is full",
        breaks ["Rate Limit"] of "Turner 1986", found by ["service/bucket"];
    Y21: "a server checks the deadline when a request arrives, but not when it leaves the queue",
        breaks ["No Late Work"] of "Beyer et al. 2016, chapter 22", found by ["service/layers"];
    Y22: "a broker acknowledges a message before it is on disk",
        breaks ["No Lost Write"] of "MQTT 3.1.1, section 4.3.2", found by ["service/broker"];
    Y23: "a rollout counts a silent device as healthy",
        breaks ["Halt on Failure"] of "Beyer et al. 2016, chapter 27", found by ["service/rollout"];
    Y24: "a server does not free its worker when a call fails",
        breaks ["Conservation"] of "Nygard, Release It!", found by ["service/breaker"];
    Y25: "a device deletes a reading from its disk when it sends it",
        breaks ["No Lost Reading"] of "MQTT 3.1.1, section 4.3.2", found by ["service/fleet-chaos"];
    Y26: "a recalled device rolls back only until its next restart",
        breaks ["Recall Is Final"] of "A/B updates", found by ["service/fleet-chaos"];
    Y27: "a site takes a request back after a timeout, but not while its breaker is open",
        breaks ["Site Autonomy"] of "Satyanarayanan 2017", found by ["service/edge-chaos"];
}

pub(super) const ALL: &[Bug] =
    &[Y1, Y4, Y5, Y6, Y7, Y8, Y9, Y11, Y12, Y15, Y20, Y21, Y22, Y23, Y24, Y25, Y26, Y27];
