//! A calendar queue (Brown 1988) that is told its load in advance. A key has its time in the upper 64 bits.

pub struct Calendar {
    days: Vec<Vec<u128>>,
    /// The keys of the current day, the first one last.
    today: Vec<u128>,
    day: usize,
    /// A key shifted by this is its day.
    shift: u32,
}

impl Calendar {
    /// A year is longer than `horizon`. Few keys should be further ahead.
    pub fn new(day_length: u64, horizon: u64) -> Self {
        let bits = day_length.next_power_of_two().ilog2();
        let days = vec![vec![]; ((horizon >> bits) + 2).next_power_of_two() as usize];
        Self { days, today: vec![], day: 0, shift: 64 + bits }
    }

    #[inline]
    pub fn push(&mut self, key: u128) {
        let (day, mask) = ((key >> self.shift) as usize, self.days.len() - 1);
        if day == self.day {
            self.today.insert(self.today.partition_point(|other| key < *other), key);
        } else {
            self.days[day & mask].push(key);
        }
    }

    /// The queue must not be empty.
    #[inline]
    pub fn pop(&mut self) -> u128 {
        loop {
            if let Some(key) = self.today.pop() {
                return key;
            }
            self.day += 1;
            let mask = self.days.len() - 1;
            std::mem::swap(&mut self.today, &mut self.days[self.day & mask]);
            self.today.sort_unstable_by(|one, other| other.cmp(one));
            // Keys of later years go back.
            while self.today.first().is_some_and(|key| self.day < (key >> self.shift) as usize) {
                self.days[self.day & mask].push(self.today.remove(0));
            }
        }
    }
}
