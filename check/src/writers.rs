//! The writers of each key, grouped by lines. Each writer of a line has seen the one before it, as in a process.

/// A writer of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Writer {
    pub(crate) key: u32,
    pub(crate) line: u32,
    /// Its position in its line, from 0.
    pub(crate) place: u32,
    pub(crate) who: u32,
}

/// The writers of each key, by line and in the order of the line.
pub(crate) struct Writers {
    all: Vec<Writer>,
    /// The end in `all` of the writers of one key in one line.
    ends: Vec<u32>,
    /// The end in `ends` of the lines of each key, after a 0.
    keys: Vec<u32>,
}

impl Writers {
    pub(crate) fn new(keys: usize, mut all: Vec<Writer>) -> Self {
        all.sort_unstable();
        let (mut of, mut ends) = (vec![0; keys + 1], Vec::new());
        for run in all.chunk_by(|a, b| (a.key, a.line) == (b.key, b.line)) {
            ends.push(ends.last().unwrap_or(&0) + run.len() as u32);
            of[run[0].key as usize + 1] = ends.len() as u32;
        }
        for index in 1..of.len() {
            of[index] = of[index].max(of[index - 1]);
        }
        Self { all, ends, keys: of }
    }

    /// Returns the number of lines that have writers of the key.
    pub(crate) fn lines(&self, key: u32) -> usize {
        (self.keys[key as usize + 1] - self.keys[key as usize]) as usize
    }

    /// Returns the last writer of the key in each line among those that were seen. `seen` returns
    /// how many members of a line were seen.
    pub(crate) fn seen<'a>(
        &'a self,
        key: u32,
        seen: impl Fn(u32) -> u32 + 'a,
    ) -> impl Iterator<Item = Writer> + 'a {
        let (start, end) = (self.keys[key as usize] as usize, self.keys[key as usize + 1] as usize);
        let mut from = start.checked_sub(1).map_or(0, |before| self.ends[before] as usize);
        self.ends[start..end].iter().filter_map(move |&to| {
            let line = &self.all[from..to as usize];
            from = to as usize;
            let visible = seen(line[0].line);
            if visible <= line[0].place {
                return None;
            }
            Some(line[line.partition_point(|writer| writer.place < visible) - 1])
        })
    }
}
