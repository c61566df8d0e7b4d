//! Releases up to 0.1.8 had several kernels, and the parameter `kernel_revision` selected one. It is still read, and has no effect.

use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;

const KEY: &str = "kernel_revision";

impl Scenario {
    /// The note for a person who has written `kernel_revision`, in this scenario or in these overrides.
    ///
    /// Orrery itself has written it into recordings and saved failures, so those get no note.
    #[doc(hidden)]
    pub fn note_on_kernel(&self, overrides: &[Override]) -> Option<&'static str> {
        if self.protocol() != "linux" || self.is_of_recording() {
            return None;
        }
        let is_in_file = self.saved_failure().is_none()
            && self.document().at(&format!("parameters.{KEY}")).is_some();
        if is_in_file || overrides.iter().any(|change| change.sets(KEY)) {
            Some(
                "`kernel_revision` has no effect, because all runs have the same kernel: delete it",
            )
        } else {
            None
        }
    }
}
