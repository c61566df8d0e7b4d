//! The main result of a run, such as the messages for each entry to a critical section.
//!
//! The protocol writes the sentences, in [`Registration::describe_outcome`](orrery_sim::Registration::describe_outcome).

use orrery_run::text::one_line;

use super::Run;
use crate::events::words::capitalised;

impl Run<'_> {
    /// The sentences as one text, which is empty if the protocol has none.
    pub(super) fn result(&self) -> String {
        let mut notes = self.runner.notes().iter().cloned();
        let world = self.runner.world().into();
        let outcome = self.runner.definition().describe_outcome(world, &mut notes);
        let sentences: Vec<String> =
            outcome.iter().map(|sentence| capitalised(&one_line(sentence)) + ".").collect();
        self.with_names(&sentences.join(" "))
    }
}
