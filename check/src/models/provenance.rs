//! Determines what each append found: a value that was read shows, before each appended text, the
//! value that the append extended.
//!
//! This is sound only if appends can be distinguished: no appended text is a prefix of another one,
//! and only one operation appends the text in question. A text that replaced the value is only at
//! the beginning, so it may have a prefix in common with others. If a value can then be split in
//! several ways, only what they agree on is used.

use std::rc::Rc;

/// The texts written to one key and the values found there.
#[derive(Default)]
pub(crate) struct Texts<'a> {
    /// The texts that a value can begin with: those that replaced the value, and the initial one.
    beginnings: Vec<&'a str>,
    /// Each appended text with the operation that appended it; `None` if several did.
    appended: Vec<(&'a str, Option<usize>)>,
    found: Vec<&'a str>,
}

/// The value that each append must have found.
pub(crate) struct Met {
    /// For each operation: a value that was read, and how much of it was there before the
    /// operation.
    before: Vec<Before>,
}

#[derive(Clone)]
enum Before {
    /// Nothing is known.
    Anything,
    Exactly(Rc<str>, usize),
    /// Two values that were read require different things, so no order explains both.
    Contradictory,
}

impl Met {
    /// Returns whether the operation may find this value.
    pub(crate) fn allows(&self, index: usize, value: &str) -> bool {
        match &self.before[index] {
            Before::Anything => true,
            Before::Exactly(found, len) => found[..*len] == *value,
            Before::Contradictory => false,
        }
    }

    /// Records that the operation appended to the first `len` bytes of `whole`.
    fn note(&mut self, append: usize, whole: &Rc<str>, len: usize) {
        let before = &mut self.before[append];
        *before = match before {
            Before::Anything => Before::Exactly(Rc::clone(whole), len),
            Before::Exactly(found, known) if found[..*known] == whole[..len] => return,
            Before::Exactly(..) | Before::Contradictory => Before::Contradictory,
        };
    }
}

/// One way to split a value: a text at the beginning, and the appended texts after it.
struct Reading {
    /// The length of the text at the beginning; 0 if appends made the whole value.
    from: usize,
    /// Where the text of each append ends, and the operation that appended it.
    ends: Vec<(usize, Option<usize>)>,
    /// The number of these appends whose previous value is recorded.
    noted: usize,
}

impl Reading {
    /// Returns where the text of an append begins.
    fn start(&self, place: usize) -> usize {
        place.checked_sub(1).map_or(self.from, |before| self.ends[before].0)
    }

    /// Returns whether some text ends here.
    fn has_end(&self, at: usize) -> bool {
        at == self.from || self.ends.binary_search_by_key(&at, |&(end, _)| end).is_ok()
    }

    /// Continues to split `value`. Returns whether appended texts make up the rest.
    fn read(&mut self, value: &str, appended: &[(&str, Option<usize>)]) -> bool {
        let mut at = self.start(self.ends.len());
        while at < value.len() {
            let rest = &value[at..];
            // No text is a prefix of another one. So the only candidate is the last text that does
            // not sort after the rest.
            let next = appended.partition_point(|(text, _)| *text <= rest);
            match next.checked_sub(1).map(|text| appended[text]) {
                Some((text, append)) if rest.starts_with(text) => {
                    at += text.len();
                    self.ends.push((at, append));
                }
                Some(_) | None => return false,
            }
        }
        true
    }
}

impl<'a> Texts<'a> {
    /// Creates an empty collection. A value may begin with the initial one.
    pub(crate) fn new(initial: Option<&'a str>) -> Self {
        Self { beginnings: initial.into_iter().collect(), ..Self::default() }
    }

    /// Adds a text that this operation appended.
    pub(crate) fn appended(&mut self, text: &'a str, by: usize) {
        self.appended.push((text, Some(by)));
    }

    /// Adds a value that replaced the one before.
    pub(crate) fn put(&mut self, value: &'a str) {
        self.beginnings.push(value);
    }

    /// Adds a value that an operation found.
    pub(crate) fn found(&mut self, value: &'a str) {
        self.found.push(value);
    }

    /// Returns what each of `count` operations must have found, or `None` if nothing is known of
    /// any.
    pub(crate) fn met(mut self, count: usize) -> Option<Met> {
        self.appended.sort_unstable();
        // A text that several operations appended shows nothing about any of them.
        let mut appended: Vec<(&str, Option<usize>)> = Vec::with_capacity(self.appended.len());
        for (text, append) in self.appended {
            match appended.last_mut() {
                Some((last, writer)) if *last == text => *writer = None,
                _ => appended.push((text, append)),
            }
        }
        let is_ambiguous = |pair: &[(&str, Option<usize>)]| pair[1].0.starts_with(pair[0].0);
        if appended.is_empty() || appended[0].0.is_empty() || appended.windows(2).any(is_ambiguous)
        {
            return None;
        }
        let beginnings = Beginnings::new(self.beginnings);
        let mut met = Met { before: vec![Before::Anything; count] };
        self.found.sort_unstable();
        self.found.dedup();
        // In this order, a value comes right before those that extend it. So most of the split is
        // known from the value before.
        let (mut last, mut readings): (&str, Vec<Reading>) = ("", Vec::new());
        for value in self.found {
            let shared = shared_prefix(last, value);
            last = value;
            readings =
                beginnings.of(value).map(|from| resumed(&mut readings, from, shared)).collect();
            let mut right: Vec<&mut Reading> = readings
                .iter_mut()
                .filter_map(|reading| reading.read(value, &appended).then_some(reading))
                .collect();
            // If there is no way to split the value, no operation can have written it. The search
            // will find this.
            let Some((one, others)) = right.split_first_mut() else { continue };
            let whole: Rc<str> = Rc::from(value);
            for place in one.noted..one.ends.len() {
                let start = one.start(place);
                if let Some(append) = one.ends[place].1
                    && others.iter().all(|other| other.has_end(start))
                {
                    met.note(append, &whole, start);
                }
            }
            if others.is_empty() {
                one.noted = one.ends.len();
            }
        }
        Some(met)
    }
}

/// Returns the split of the previous value as far as the next value is the same.
fn resumed(readings: &mut [Reading], from: usize, shared: usize) -> Reading {
    let same = readings.iter_mut().find(|reading| reading.from == from && from <= shared);
    let Some(Reading { ends, noted, .. }) = same else {
        return Reading { from, ends: Vec::new(), noted: 0 };
    };
    let mut ends = std::mem::take(ends);
    ends.truncate(ends.partition_point(|&(end, _)| end <= shared));
    Reading { from, noted: (*noted).min(ends.len()), ends }
}

/// The texts that a value can begin with.
struct Beginnings<'a> {
    texts: Vec<&'a str>,
    /// For each text, the longest other text that is a prefix of it.
    shorter: Vec<Option<usize>>,
}

impl<'a> Beginnings<'a> {
    fn new(mut texts: Vec<&'a str>) -> Self {
        texts.sort_unstable();
        texts.dedup();
        // An empty text at the beginning cannot be distinguished from none.
        texts.retain(|text| !text.is_empty());
        let mut shorter: Vec<Option<usize>> = Vec::with_capacity(texts.len());
        for (at, text) in texts.iter().enumerate() {
            let chain = std::iter::successors(at.checked_sub(1), |&before| shorter[before]);
            let found = chain.into_iter().find(|&before| text.starts_with(texts[before]));
            shorter.push(found);
        }
        Self { texts, shorter }
    }

    /// Returns the length of each text that is a prefix of `value`, and 0 for none of them.
    fn of(&self, value: &str) -> impl Iterator<Item = usize> {
        // All texts that sort between a text and an extension of it are extensions of it too.
        let last = self.texts.partition_point(|text| *text <= value).checked_sub(1);
        let chain = std::iter::successors(last, |&text| self.shorter[text]);
        let begins = chain.filter(|&text| value.starts_with(self.texts[text]));
        begins.map(|text| self.texts[text].len()).chain([0])
    }
}

/// Returns the length of the common prefix of two values in bytes.
pub(super) fn shared_prefix(one: &str, other: &str) -> usize {
    if other.starts_with(one) {
        return one.len();
    }
    one.bytes().zip(other.bytes()).take_while(|(a, b)| a == b).count()
}
