//! Counter-based random numbers. Every draw has an address: domain, entities and position. So adding a node, switching
//! off a fault or drawing once more in a protocol does not change any other draw.
//!
//! Words are generated 64 at a time and cached per stream. A copy of a world leaves the cache behind, so a checkpoint
//! costs a few bytes per link.

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use crate::time::{Duration, DurationRange};

/// Part of every key. It must change whenever the same seed would give different draws.
pub const RNG_VERSION: u64 = 1;

/// The number of 32-bit words that are generated at a time: four blocks of `ChaCha8`.
const CHUNK: usize = 64;
/// The number of words for each message of a link.
const GROUP: usize = 8;
/// The position of the two delay words in a group.
pub(crate) const DELAY: usize = 4;

/// The purpose of a stream of random words. Its number is part of the stream's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Domain {
    /// Swarm configurations and generated plans.
    Config = 1,
    /// The operations and think times of clients. From: the client.
    Workload = 2,
    /// The draws of a node. From: the node; to: its restart count.
    Node = 3,
    /// The effects of a link on messages. From: the sender; to: the receiver.
    Link = 4,
    /// The duration of syncs, and what a crash preserves. From: the node.
    Disk = 5,
    /// Clock offsets and rates, and the errors of wall clock corrections. From: the node.
    Clock = 6,
    /// The draws of faults when they occur. From: the plan item or intervention; to: the sender of the affected
    /// message, or 0 if there is none.
    Fault = 7,
    /// The order of simultaneous events.
    Tie = 8,
    /// The delays of slow nodes. From: the node.
    Service = 9,
    /// The behaviour of byzantine nodes. From: the sender; to: the receiver; position: the message's number.
    Byzantine = 10,
    /// The content of damaged messages. From: the sender; to: the receiver.
    Damage = 11,
    /// Whether a node takes the rare path at a site. From: the node; to: the site's number.
    Site = 12,
}

/// The largest entity number in an address, 2^28 - 1.
const ENTITY_MAX: u32 = (1 << 28) - 1;

/// The address of one stream: 8 bits for the domain, 28 for `from`, 28 for `to`. Different streams have different
/// addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StreamId(u64);

impl StreamId {
    /// The stream of `domain` for the entities `from` and `to`. Panics if an entity's number exceeds 2^28 - 1.
    pub const fn new(domain: Domain, from: u32, to: u32) -> Self {
        assert!(from <= ENTITY_MAX && to <= ENTITY_MAX, "an entity's number has at most 28 bits");
        Self(((domain as u64) << 56) | ((from as u64) << 28) | to as u64)
    }
}

/// The bits of a chunk's number from this one on count how often the source was reseeded. No run draws 2^54 words of a
/// stream.
const EPOCH_SHIFT: u32 = 48;
/// The mask for the other bits of a chunk's number.
const CHUNK_BITS: u64 = (1 << EPOCH_SHIFT) - 1;

/// The source of all draws in one run: `ChaCha8` with a key derived from the seed and [`RNG_VERSION`].
#[derive(Clone, Debug)]
pub struct Randomness {
    rng: ChaCha8Rng,
    /// How often it was reseeded, in the bits from [`EPOCH_SHIFT`] on. This is part of the number of every chunk, so
    /// cached chunks of an earlier seed are recognized at no cost.
    epoch: u64,
}

impl Randomness {
    /// The source for `seed`.
    pub fn new(seed: u64) -> Self {
        let mut key = [0_u8; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        key[8..16].copy_from_slice(&RNG_VERSION.to_le_bytes());
        key[16..].copy_from_slice(b"orrery streams 1");
        Self { rng: ChaCha8Rng::from_seed(key), epoch: 0 }
    }

    /// Replaces the seed by `seed`. Each stream continues from its current position.
    pub fn reseed(&mut self, seed: u64) {
        let epoch = self.epoch + (1 << EPOCH_SHIFT);
        *self = Self { epoch, ..Self::new(seed) };
    }

    /// A generator at the start of chunk `chunk` of `stream`.
    fn generator(&self, stream: StreamId, chunk: u64) -> ChaCha8Rng {
        let mut rng = self.rng.clone();
        rng.set_stream(stream.0);
        rng.set_word_pos(u128::from(chunk & CHUNK_BITS) * CHUNK as u128);
        rng
    }

    /// Generates all words of chunk `chunk` of `stream`, as the little-endian bytes that the generator gives on every
    /// platform. All streams share one generator, so that it stays in the processor's cache.
    #[inline]
    fn fill(&mut self, stream: StreamId, chunk: u64, bytes: &mut [u8; 4 * CHUNK]) {
        // The position is set before the stream, at the start of a chunk. In this order no words are generated
        // needlessly.
        self.rng.set_word_pos(u128::from(chunk & CHUNK_BITS) * CHUNK as u128);
        self.rng.set_stream(stream.0);
        self.rng.fill_bytes(bytes);
    }

    /// The first [`Draw::bits`] of [`Randomness::at`], but without creating a generator.
    pub(crate) fn bits_at(&mut self, stream: StreamId, position: u64) -> u64 {
        self.rng.set_word_pos(u128::from(position & CHUNK_BITS) * CHUNK as u128);
        self.rng.set_stream(stream.0);
        self.rng.next_u64()
    }

    /// A generator at the start of chunk `position` of `stream`. Each chunk holds the draws for one thing, such as the
    /// `position`-th operation of a client.
    pub fn at(&self, stream: StreamId, position: u64) -> Draw<'static> {
        Draw(Source::Own(Box::new(self.generator(stream, position))))
    }
}

/// A position in one stream. The generated words are only a cache, which a clone leaves behind, so that a checkpoint of
/// a world with many links stays small.
#[derive(Debug)]
pub struct Stream {
    id: StreamId,
    /// The number of words drawn so far.
    position: u64,
    /// The current chunk, if it was generated.
    ahead: Option<Box<Ahead>>,
    /// The delay words of one chunk, for links that need nothing else. They are small enough that thousands of links
    /// fit into the processor's cache.
    delays: Option<Box<Delays>>,
}

/// All words of a chunk.
#[derive(Debug)]
struct Ahead {
    chunk: u64,
    bytes: [u8; 4 * CHUNK],
}

/// The two delay words of each group in a chunk.
#[derive(Debug)]
struct Delays {
    chunk: u64,
    bits: [u64; CHUNK / GROUP],
}

impl Clone for Stream {
    fn clone(&self) -> Self {
        Self { position: self.position, ..Self::new(self.id) }
    }
}

impl Stream {
    /// The start of the stream `id`.
    pub const fn new(id: StreamId) -> Self {
        Self { id, position: 0, ahead: None, delays: None }
    }

    /// The next 32 bits.
    #[inline]
    pub fn word(&mut self, randomness: &mut Randomness) -> u32 {
        let (bytes, start) = self.bytes(1, randomness);
        u32::from_le_bytes(bytes.as_chunks().0[start])
    }

    /// The next group of eight words. Groups are aligned, and each belongs to one message of a link.
    #[inline(always)]
    pub fn group(&mut self, randomness: &mut Randomness) -> [u32; GROUP] {
        let (bytes, start) = self.bytes(GROUP as u64, randomness);
        let groups: &[[[u8; 4]; GROUP]] = bytes.as_chunks().0.as_chunks().0;
        let mut words = [0; GROUP];
        for (word, bytes) in words.iter_mut().zip(&groups[start / GROUP]) {
            *word = u32::from_le_bytes(*bytes);
        }
        words
    }

    /// The two delay words of the next group.
    #[inline(always)]
    pub fn delay(&mut self, randomness: &mut Randomness) -> u64 {
        let chunk = (self.position / CHUNK as u64) | randomness.epoch;
        let start = self.position as usize % CHUNK;
        self.position = self.position.wrapping_add(GROUP as u64);
        match &self.delays {
            Some(delays) if delays.chunk == chunk => delays.bits[start / GROUP],
            Some(_) | None => self.more_delays(chunk, start / GROUP, randomness),
        }
    }

    #[inline(never)]
    fn more_delays(&mut self, chunk: u64, group: usize, randomness: &mut Randomness) -> u64 {
        let fresh = || Box::new(Delays { chunk, bits: [0; CHUNK / GROUP] });
        let delays = self.delays.get_or_insert_with(fresh);
        delays.chunk = chunk;
        let mut bytes = [0; 4 * CHUNK];
        randomness.fill(self.id, chunk, &mut bytes);
        let pairs: &[[[u8; 8]; GROUP / 2]] = bytes.as_chunks().0.as_chunks().0;
        for (bits, pairs) in delays.bits.iter_mut().zip(pairs) {
            *bits = u64::from_le_bytes(pairs[DELAY / 2]);
        }
        delays.bits[group]
    }

    /// Skips a group without generating it, because its words are not needed.
    #[inline]
    pub(crate) const fn skip_group(&mut self) {
        self.position += GROUP as u64;
    }

    /// Advances by `count` words. Returns the bytes of the chunk and the position of the first word in it.
    #[inline(always)]
    fn bytes(&mut self, count: u64, randomness: &mut Randomness) -> (&[u8; 4 * CHUNK], usize) {
        let chunk = (self.position / CHUNK as u64) | randomness.epoch;
        let start = self.position as usize % CHUNK;
        self.position = self.position.wrapping_add(count);
        let fresh = || Box::new(Ahead { chunk: !chunk, bytes: [0; 4 * CHUNK] });
        let ahead = self.ahead.get_or_insert_with(fresh);
        if ahead.chunk != chunk {
            ahead.chunk = chunk;
            randomness.fill(self.id, chunk, &mut ahead.bytes);
        }
        (&ahead.bytes, start)
    }
}

/// Draws numbers without rejection, so that each draw takes a fixed number of words.
pub struct Draw<'a>(Source<'a>);

enum Source<'a> {
    Own(Box<ChaCha8Rng>),
    Borrowed(&'a mut Stream, &'a mut Randomness),
}

impl<'a> Draw<'a> {
    /// Draws from `stream`.
    pub fn new(stream: &'a mut Stream, randomness: &'a mut Randomness) -> Self {
        Self(Source::Borrowed(stream, randomness))
    }

    /// 32 uniform bits.
    pub fn word(&mut self) -> u32 {
        match &mut self.0 {
            Source::Own(rng) => rng.next_u32(),
            Source::Borrowed(stream, randomness) => stream.word(randomness),
        }
    }

    /// 64 uniform bits: two words.
    pub fn bits(&mut self) -> u64 {
        let low = self.word();
        join(low, self.word())
    }

    /// A number below `bound`, uniform up to 2^-64 by multiply-and-shift. Panics if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        assert!(0 < bound, "there is no number below 0");
        scale(self.bits(), bound)
    }

    /// A duration from the half-open `range`; its start if the range is empty.
    pub fn between(&mut self, range: DurationRange) -> Duration {
        uniform(self.bits(), range)
    }

    /// Whether an event with this probability happens.
    pub fn chance(&mut self, probability: crate::randomness::probability::Probability) -> bool {
        probability.holds(self.word())
    }
}

/// The output function of `SplitMix64` (Steele, Lea and Flood 2014). Every bit of the result depends on every bit of `state`.
/// It serves hashes and small generators outside of a world's streams.
#[doc(hidden)]
#[inline]
pub const fn splitmix64(state: u64) -> u64 {
    let mixed = (state ^ (state >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    mixed ^ (mixed >> 31)
}

/// Two words as one number.
pub(crate) const fn join(low: u32, high: u32) -> u64 {
    (high as u64) << 32 | low as u64
}

/// `bits` scaled to a number below `bound`.
pub(crate) const fn scale(bits: u64, bound: u64) -> u64 {
    ((bits as u128 * bound as u128) >> 64) as u64
}

/// `bits` scaled into the half-open `range`.
#[inline]
pub(crate) fn uniform(bits: u64, range: DurationRange) -> Duration {
    let width = range.max.saturating_sub(range.min).as_nanos();
    Duration::from_nanos(range.min.as_nanos() + scale(bits, width))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_are_pinned() {
        // Golden words. If they change, RNG_VERSION must change too.
        let mut randomness = Randomness::new(42);
        let mut stream = Stream::new(StreamId::new(Domain::Link, 1, 2));
        let words: Vec<u32> = (0..4).map(|_| stream.word(&mut randomness)).collect();
        assert_eq!(words, GOLDEN);
    }

    const GOLDEN: [u32; 4] = [1_978_789_956, 4_172_964_797, 407_676_063, 583_945_043];

    #[test]
    fn a_clone_goes_on_where_the_original_stood() {
        let mut randomness = Randomness::new(7);
        let mut stream = Stream::new(StreamId::new(Domain::Node, 3, 0));
        for _ in 0..75 {
            stream.word(&mut randomness);
        }
        let mut copy = stream.clone();
        let mut other = Stream::new(StreamId::new(Domain::Node, 4, 0));
        for _ in 0..200 {
            other.word(&mut randomness);
            assert_eq!(stream.word(&mut randomness), copy.word(&mut randomness));
        }
    }

    #[test]
    fn groups_that_were_passed_over_keep_their_words() {
        let id = StreamId::new(Domain::Link, 2, 1);
        let mut randomness = Randomness::new(3);
        let mut all = Stream::new(id);
        let groups: Vec<_> = (0..60).map(|_| all.group(&mut randomness)).collect();
        for step in 1..25 {
            let mut some = Stream::new(id);
            for place in (0..60).step_by(step) {
                assert_eq!(some.group(&mut randomness), groups[place], "every {step}th");
                (1..step).for_each(|_| some.skip_group());
            }
        }
    }

    #[test]
    fn what_is_drawn_after_a_reseed_is_what_the_other_seed_has_there() {
        let id = StreamId::new(Domain::Link, 1, 2);
        let draw = |reseeds: &[(usize, u64)]| {
            let (mut randomness, mut stream) = (Randomness::new(1), Stream::new(id));
            let words = (0..200).map(|place| {
                for (_, seed) in reseeds.iter().filter(|(at, _)| *at == place) {
                    randomness.reseed(*seed);
                    // A copy has no cached words and still draws the same.
                    assert_eq!(
                        stream.clone().word(&mut randomness.clone()),
                        stream.clone().word(&mut randomness)
                    );
                }
                stream.word(&mut randomness)
            });
            words.collect::<Vec<u32>>()
        };
        let (one, two) = (draw(&[]), draw(&[(0, 2)]));
        let mixed = draw(&[(70, 2), (130, 1)]);
        assert_eq!((&mixed[..70], &mixed[130..]), (&one[..70], &one[130..]));
        assert_eq!(mixed[70..130], two[70..130]);
        assert_ne!(one[70..130], two[70..130]);
    }

    #[test]
    fn one_stream_read_alone_or_among_others_is_the_same() {
        let id = StreamId::new(Domain::Link, 1, 2);
        let mut alone = Randomness::new(9);
        let mut first = Stream::new(id);
        let words: Vec<u32> = (0..300).map(|_| first.word(&mut alone)).collect();
        let mut at = alone.at(id, 1);
        assert_eq!(at.word(), words[CHUNK]);
        assert_eq!(alone.bits_at(id, 1), join(words[CHUNK], words[CHUNK + 1]));
        let mut second = Stream::new(id);
        let groups: Vec<u32> = (0..37).flat_map(|_| second.group(&mut alone)).collect();
        assert_eq!(groups[..], words[..296]);
    }
}
