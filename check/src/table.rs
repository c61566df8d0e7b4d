//! Hash tables with a fixed hash function, so that a search takes the same steps in every run.

use std::hash::{Hash, Hasher};

/// 2^64 divided by the golden ratio: an odd number whose bits are spread evenly.
const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;

/// A multiplicative hash without a secret key. Histories come from the user, not from an attacker.
#[derive(Default)]
struct FixedHasher {
    hash: u64,
    /// How many words it was given.
    words: usize,
}

impl FixedHasher {
    fn add(&mut self, word: u64) {
        self.hash = (self.hash.rotate_left(5) ^ word).wrapping_mul(MULTIPLIER);
        self.words = self.words.wrapping_add(1);
    }
}

impl Hasher for FixedHasher {
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.add(u64::from_le_bytes(word));
        }
        self.add(bytes.len() as u64);
    }

    fn write_u8(&mut self, i: u8) {
        self.add(u64::from(i));
    }

    fn write_u32(&mut self, i: u32) {
        self.add(u64::from(i));
    }

    fn write_i64(&mut self, i: i64) {
        self.add(i.cast_unsigned());
    }

    fn write_u64(&mut self, i: u64) {
        self.add(i);
    }

    fn write_usize(&mut self, i: usize) {
        // The value is widened, so that 32-bit and 64-bit builds agree.
        self.add(i as u64);
    }

    fn finish(&self) -> u64 {
        // A multiplication carries only upwards, and the tables use the low bits. Differences in
        // the highest bits of the last word must therefore be moved down twice.
        let mixed = (self.hash ^ (self.hash >> 32)).wrapping_mul(MULTIPLIER);
        mixed ^ (mixed >> 32)
    }
}

/// Open addressing for numbered entries that are stored elsewhere.
#[derive(Clone)]
struct Slots {
    /// The number of the entry plus one, or 0 for a free slot. The length is a power of two.
    slots: Vec<u32>,
    /// The hash of each entry, so that growing does not compute it again.
    hashes: Vec<u64>,
}

impl Slots {
    fn new() -> Self {
        Self { slots: vec![0; 64], hashes: Vec::new() }
    }

    /// Returns the number of the entry with this hash for which `is_same` holds, or else a new
    /// number. Also returns whether the number is new.
    fn find_or_add(&mut self, hash: u64, is_same: impl Fn(usize) -> bool) -> (u32, bool) {
        if (self.hashes.len() + 1) * 2 > self.slots.len() {
            self.grow();
        }
        let mask = self.slots.len() - 1;
        let mut at = hash as usize & mask;
        loop {
            match self.slots[at] {
                0 => break,
                slot => {
                    let entry = slot as usize - 1;
                    if self.hashes[entry] == hash && is_same(entry) {
                        return (slot - 1, false);
                    }
                }
            }
            at = (at + 1) & mask;
        }
        let number = u32::try_from(self.hashes.len()).expect("a budget ends a search before this");
        self.hashes.push(hash);
        self.slots[at] = number + 1;
        (number, true)
    }

    /// Returns the number of the entry with this hash for which `is_same` holds, if there is one.
    fn find(&self, hash: u64, is_same: impl Fn(usize) -> bool) -> Option<u32> {
        let mask = self.slots.len() - 1;
        let mut at = hash as usize & mask;
        loop {
            let entry = self.slots[at].checked_sub(1)?;
            if self.hashes[entry as usize] == hash && is_same(entry as usize) {
                return Some(entry);
            }
            at = (at + 1) & mask;
        }
    }

    fn grow(&mut self) {
        let mut slots = vec![0; self.slots.len() * 2];
        let mask = slots.len() - 1;
        for (slot, &hash) in (1u32..).zip(&self.hashes) {
            let mut at = hash as usize & mask;
            while slots[at] != 0 {
                at = (at + 1) & mask;
            }
            slots[at] = slot;
        }
        self.slots = slots;
    }
}

/// Gives equal states the same number. Numbers start at 0, in the order of first appearance.
#[derive(Clone)]
pub(crate) struct States<S> {
    slots: Slots,
    states: Vec<S>,
}

impl<S: Eq + Hash> States<S> {
    pub(crate) fn new() -> Self {
        Self { slots: Slots::new(), states: Vec::new() }
    }

    pub(crate) fn number(&mut self, state: S) -> u32 {
        let states = &self.states;
        let (number, is_new) = self.slots.find_or_add(hash(&state), |entry| states[entry] == state);
        if is_new {
            self.states.push(state);
        }
        number
    }

    pub(crate) fn get(&self, number: u32) -> &S {
        &self.states[number as usize]
    }

    /// Returns the number of a state. The state is cloned only if it is new.
    pub(crate) fn number_of(&mut self, state: &S) -> u32
    where
        S: Clone,
    {
        let states = &self.states;
        let (number, is_new) = self.slots.find_or_add(hash(state), |entry| states[entry] == *state);
        if is_new {
            self.states.push(state.clone());
        }
        number
    }

    /// Returns the number of a state, if it has one.
    pub(crate) fn find(&self, state: &S) -> Option<u32> {
        self.slots.find(hash(state), |entry| self.states[entry] == *state)
    }

    pub(crate) fn len(&self) -> usize {
        self.states.len()
    }
}

pub(crate) fn hash(state: &impl Hash) -> u64 {
    let mut hasher = FixedHasher::default();
    state.hash(&mut hasher);
    hasher.finish()
}

/// The words that [`States`] and the allocator need for a state beside its content.
const OVERHEAD: usize = 6;

/// Returns roughly how many words of memory a stored state takes. Its hash covers its content, so this also holds if
/// its [`weight`](crate::Model::weight) leaves something out, such as the texts in a set.
pub(crate) fn footprint(state: &impl Hash, weight: usize) -> u64 {
    let mut hasher = FixedHasher::default();
    state.hash(&mut hasher);
    (OVERHEAD + hasher.words.max(weight)) as u64
}

fn hash_of(sequence: &[u64]) -> u64 {
    let mut hasher = FixedHasher::default();
    for &word in sequence {
        hasher.add(word);
    }
    hasher.finish()
}

/// A set of short sequences of words, all in one buffer, since a search stores millions of them.
pub(crate) struct Visited {
    slots: Slots,
    words: Vec<u64>,
    /// The end of each sequence in `words`.
    ends: Vec<usize>,
}

impl Visited {
    pub(crate) fn new() -> Self {
        Self { slots: Slots::new(), words: Vec::new(), ends: Vec::new() }
    }

    pub(crate) fn len(&self) -> usize {
        self.ends.len()
    }

    /// Returns the number of words of all sequences together.
    pub(crate) fn words(&self) -> usize {
        self.words.len()
    }

    /// Whether the set contains the sequence.
    pub(crate) fn contains(&self, sequence: &[u64]) -> bool {
        self.slots.find(hash_of(sequence), |entry| self.is(entry, sequence)).is_some()
    }

    fn is(&self, entry: usize, sequence: &[u64]) -> bool {
        let start = if entry == 0 { 0 } else { self.ends[entry - 1] };
        &self.words[start..self.ends[entry]] == sequence
    }

    /// Adds the sequence. Returns whether it was new.
    pub(crate) fn insert(&mut self, sequence: &[u64]) -> bool {
        let (words, ends) = (&self.words, &self.ends);
        let is_same = |entry: usize| {
            let start = if entry == 0 { 0 } else { ends[entry - 1] };
            &words[start..ends[entry]] == sequence
        };
        let (_, is_new) = self.slots.find_or_add(hash_of(sequence), is_same);
        if is_new {
            self.words.extend_from_slice(sequence);
            self.ends.push(self.words.len());
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_are_numbered_by_first_appearance() {
        let mut states = States::new();
        let numbers: Vec<u32> = (0..1_000u64).map(|i| states.number(i % 300)).collect();
        let expected: Vec<u32> = (0..1_000).map(|i| i % 300).collect();
        assert_eq!(numbers, expected);
        assert_eq!(*states.get(299), 299);
    }

    #[test]
    fn one_bit_is_enough_for_another_place() {
        let low = |word: u64| hash_of(&[7, word]) & 0xFFF;
        for bit in 0..64 {
            let same = (0..64).filter(|other| low(1 << bit) == low(1 << other)).count();
            assert!(same <= 2, "bit {bit} falls together with {same} others");
        }
    }

    #[test]
    fn sequences_of_different_lengths_differ() {
        let mut visited = Visited::new();
        assert!(visited.insert(&[1, 2]));
        assert!(visited.insert(&[1]));
        assert!(visited.insert(&[1, 2, 0]));
        assert!(!visited.insert(&[1, 2]));
        assert_eq!(visited.len(), 3);
    }
}
