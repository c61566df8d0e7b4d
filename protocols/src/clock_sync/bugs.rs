//! The planted bugs.

use orrery_sim::bugs;

pub(super) use C42 as IGNORES_ROUND_TRIP;
pub(super) use C43 as IGNORES_SERVER_DELAY;
pub(super) use C44 as AVERAGES_FAULTY_CLOCK;
pub(super) use C45 as OMITS_OWN_CLOCK;
pub(super) use C46 as SETS_CLOCK_BACK;

bugs! {
    C42: Easy, "a node adopts the remote time without adding half the round trip",
        breaks ["Error Bound"] of "Cristian 1989", found by ["clocks/sync", "clocks/sync-chaos"];
    C43: Easy, "NTP computes the offset as if the server had replied at once",
        breaks ["Error Bound"] of "RFC 5905", found by ["clocks/ntp"];
    C44: Easy, "the Berkeley master includes a faulty clock in the average",
        breaks ["goal `the faulty clock does not drag the master along`"] of "Gusella and Zatti 1989", found by ["clocks/berkeley"];
    C45: Easy, "a node leaves its own clock out of the average",
        breaks ["Error Bound"] of "Lundelius and Lynch 1984", found by ["clocks/lundelius-lynch"];
    C46: Easy, "a clock that is ahead is set back instead of slowed down",
        breaks ["Monotonic Clock"] of "Cristian 1989", found by ["clocks/berkeley", "clocks/sync-chaos"];
}
