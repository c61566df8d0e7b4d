//! The planted bugs.

use orrery_sim::bugs;

pub(super) use C19 as CAUSAL_SKIPS_GAP;
pub(super) use C35 as DELIVERS_EVERY_COPY;
pub(super) use C36 as NO_RELAY;
pub(super) use C37 as DELIVERS_WITHOUT_MAJORITY;
pub(super) use C38 as FIFO_SKIPS_GAP;
pub(super) use C39 as SKIPS_POSITION;
pub(super) use C40 as MAJORITY_OF_ACKS;
pub(super) use C41 as OVERTAKES_OPEN_PRIORITY;

bugs! {
    C19: Easy, "causal broadcast delivers any later message of a sender, not only the next one",
        breaks ["Causal Order"] of "Birman, Schiper and Stephenson 1991", found by ["broadcast/causal"];
    C35: Easy, "a process delivers every copy of a message",
        breaks ["Integrity"] of "Cachin, Guerraoui and Rodrigues 2011", found by ["broadcast/best-effort", "broadcast/reliable"];
    C36: Easy, "reliable broadcast does not relay messages",
        breaks ["Agreement"] of "Cachin, Guerraoui and Rodrigues 2011", found by ["broadcast/reliable"];
    C37: Easy, "uniform broadcast delivers without waiting for a majority",
        breaks ["Uniform Agreement"] of "Cachin, Guerraoui and Rodrigues 2011", found by ["broadcast/uniform"];
    C38: Easy, "FIFO broadcast skips a gap in a sender's numbers",
        breaks ["FIFO Order"] of "Cachin, Guerraoui and Rodrigues 2011", found by ["broadcast/fifo"];
    C39: Easy, "a process skips a gap in the sequencer's positions",
        breaks ["Total Order"] of "Défago, Schiper and Urbán 2004", found by ["broadcast/sequencer"];
    C40: Easy, "a process delivers after acknowledgements from only a majority",
        breaks ["Total Order", "Causal Order"] of "Lamport 1978", found by ["broadcast/lamport"];
    C41: Easy, "an agreed message overtakes one whose priority is still open",
        breaks ["Total Order"] of "Birman and Joseph 1987", found by ["broadcast/isis"];
}
