//! Lets messages carry a long collection without hashing it each time.

use serde::{Serialize, Serializer};

use crate::support::digest::{Digest, Unrecorded};
use crate::support::measure::{Padding, UNMEASURED, size_of};

/// The digest and the size of the elements of a collection. They stand for it in the digest of a run and in the size of a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    digest: u128,
    bytes: u64,
}

impl Summary {
    /// The summary of a list with one more element at its end.
    #[must_use]
    pub fn followed_by(self, element: &impl Serialize) -> Self {
        let digest = digest_of(&(self.digest, element));
        Self { digest, bytes: self.bytes + size_of(element) }
    }

    /// The summary of a set with a new element. The order of the additions does not matter.
    #[must_use]
    pub fn with_member(self, element: &impl Serialize) -> Self {
        // The last word of a digest is hardly mixed. Without the words after it, {1, 4} and {2, 3} could have equal sums.
        let digest = self.digest.wrapping_add(digest_of(&(element, [0_u64; 3])));
        Self { digest, bytes: self.bytes + size_of(element) }
    }

    /// Serializes the collection whose `elements` it summarizes. People see only the elements.
    ///
    /// # Errors
    /// Those of the serializer.
    pub fn serialize_with<S: Serializer>(
        &self,
        elements: &impl Serialize,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            return elements.serialize(serializer);
        }
        let bytes = size_of::<[u8]>(&[]) + self.bytes;
        let padding = Padding::new(u32::try_from(bytes).unwrap_or(u32::MAX));
        (Unmeasured(self.digest), padding, Unrecorded::new(elements)).serialize(serializer)
    }
}

fn digest_of(data: &impl Serialize) -> u128 {
    Digest::of(data).expect("the elements of a summarized collection have no floats").bits()
}

/// A digest that adds nothing to the size of a message.
struct Unmeasured(u128);

impl Serialize for Unmeasured {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_newtype_struct(UNMEASURED, &self.0)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn of_set(members: impl Iterator<Item = u64>) -> Summary {
        members.fold(Summary::default(), |summary, member| summary.with_member(&member))
    }

    #[test]
    fn the_summary_of_a_set_depends_on_its_members_and_not_on_their_order() {
        let mut digests = BTreeSet::new();
        for bits in 0..1_u64 << 10 {
            let members = (0..10).filter(|member| bits >> member & 1 == 1);
            let summary = of_set(members.clone());
            assert_eq!(summary, of_set(members.rev()));
            assert!(digests.insert(summary.digest), "{bits:b}");
        }
    }
}
