//! The clocks of a program, in nanoseconds.

const SECOND: u64 = 1_000_000_000;
/// The wall clock shows 2024-01-01 00:00 UTC when the node's clock shows 0.
const EPOCH: u64 = 1_704_067_200 * SECOND;
/// Programs make identifiers from the time, so two readings of the wall clock differ by this much.
const WALL_TICK: u64 = 1_000;
/// The `clockid` of the wall clock. All others are monotonic.
pub(crate) const REALTIME: u64 = 0;

pub(crate) struct Clock {
    /// The clock of the node, which can jump back.
    node: i64,
    /// The monotonic time that corresponds to `node`.
    base: u64,
    /// Programs seed their random numbers from the wall clock, so nodes that start together must not read the same.
    offset: u64,
    /// The last readings.
    monotonic: u64,
    wall: u64,
}

impl Clock {
    pub(crate) const fn new(seed: u64) -> Self {
        let (base, offset) = (100_000 * SECOND, seed % (100 * WALL_TICK));
        Self { node: 0, base, offset, monotonic: base, wall: EPOCH + offset }
    }

    /// Follows the clock of the node.
    pub(crate) fn set(&mut self, node: i64) {
        let wall = (EPOCH + self.offset).saturating_add_signed(node);
        if node < self.node {
            self.wall = wall;
        } else {
            self.wall = self.wall.max(wall);
            self.reach(self.base.saturating_add(node.abs_diff(self.node)));
        }
        self.node = node;
    }

    /// Advances the monotonic clock to `time`, unless it is there already.
    pub(crate) fn reach(&mut self, time: u64) {
        self.base = self.base.max(time);
        self.monotonic = self.monotonic.max(time);
    }

    /// The time on the node's clock until the monotonic clock shows `deadline`.
    pub(crate) const fn until(&self, deadline: u64) -> u64 {
        deadline.saturating_sub(self.base)
    }

    pub(crate) const fn monotonic(&self) -> u64 {
        self.monotonic
    }

    /// The monotonic time at which the wall clock shows `wall`.
    pub(crate) const fn monotonic_at(&self, wall: u64) -> u64 {
        self.monotonic.saturating_add(wall.saturating_sub(self.wall))
    }

    /// Reads a clock. As on a real machine, each reading is later than the one before.
    pub(crate) const fn read(&mut self, id: u64) -> u64 {
        let (time, tick) =
            if id == REALTIME { (&mut self.wall, WALL_TICK) } else { (&mut self.monotonic, 1) };
        *time = time.saturating_add(tick);
        *time
    }
}
