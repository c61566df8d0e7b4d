//! Which operations are reads.

use std::any::Any;
use std::sync::Arc;

use orrery_sim::Protocol;
use orrery_sim::erased::AnyData;

/// The operations of our models that show what was written.
pub(super) const USUAL_NAMES: [&str; 5] = ["get", "read", "contains", "dequeue", "pop"];

type OnlyReads = Arc<dyn Fn(&AnyData) -> bool + Send + Sync>;

/// The reads that a test states. By default, the names of operations decide.
#[doc(hidden)]
#[derive(Clone, Default)]
pub struct Reads(Option<OnlyReads>);

impl Reads {
    pub fn stated(only_reads: impl Fn(&AnyData) -> bool + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(only_reads)))
    }

    pub(super) const fn are_stated(&self) -> bool {
        self.0.is_some()
    }

    /// Whether the operation changes nothing. `None` if the test does not say.
    pub fn only_reads(&self, operation: &AnyData) -> Option<bool> {
        self.0.as_ref().map(|only_reads| only_reads(operation))
    }

    /// Whether the operation shows what was written.
    pub fn contains<P: Protocol>(&self, operation: &P::Operation) -> bool {
        let erased = (operation as &dyn Any).downcast_ref();
        let stated = erased.and_then(|operation| self.only_reads(operation));
        stated.unwrap_or_else(|| has_usual_name(P::kind(operation).name))
    }
}

pub(crate) fn has_usual_name(operation: &str) -> bool {
    USUAL_NAMES.iter().any(|read| read.eq_ignore_ascii_case(operation))
}
