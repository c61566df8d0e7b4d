//! The edits to a source file, and the list of its mutants.

use std::ops::Range;

use syn::spanned::Spanned;

use crate::Mutant;

/// The longest quotation of code in the description of a mutant, in characters.
const QUOTED: usize = 70;

pub(crate) struct Text<'a> {
    source: &'a str,
    first: usize,
    /// The function that is being rewritten.
    pub(crate) function: String,
    /// Replacements. Those that start at the same byte are applied in this order.
    edits: Vec<(Range<usize>, String)>,
    mutants: Vec<Mutant>,
}

impl<'a> Text<'a> {
    pub(crate) const fn new(source: &'a str, first: usize) -> Self {
        Self { source, first, function: String::new(), edits: vec![], mutants: vec![] }
    }

    /// Adds a mutant of `code`, and returns the number of its switch.
    pub(crate) fn mutant(&mut self, code: &impl Spanned, change: &str) -> usize {
        let change = format!("`{}` {change}", self.quote(code));
        let is_twin = |other: &&Mutant| {
            other.function == self.function && other.change.split(" #").next() == Some(&change)
        };
        let change = match self.mutants.iter().filter(is_twin).count() {
            0 => change,
            twins => format!("{change} #{}", twins + 1),
        };
        let line = code.span().start().line;
        self.mutants.push(Mutant { line, function: self.function.clone(), change });
        self.first + self.mutants.len() - 1
    }

    /// The number of mutants so far.
    pub(crate) const fn count(&self) -> usize {
        self.mutants.len()
    }

    pub(crate) fn before(&mut self, code: &impl Spanned, text: impl Into<String>) {
        let start = code.span().byte_range().start;
        self.edits.push((start..start, text.into()));
    }

    pub(crate) fn after(&mut self, code: &impl Spanned, text: impl Into<String>) {
        let end = code.span().byte_range().end;
        self.edits.push((end..end, text.into()));
    }

    pub(crate) fn replace(&mut self, code: &impl Spanned, text: impl Into<String>) {
        self.edits.push((code.span().byte_range(), text.into()));
    }

    /// The code on one line.
    fn quote(&self, code: &impl Spanned) -> String {
        let lines = self.source[code.span().byte_range()].lines().map(str::trim);
        let lines: Vec<&str> = lines.filter(|line| !line.starts_with("//")).collect();
        let code = lines.join(" ").replace(" .", ".").replace("( ", "(");
        match code.char_indices().nth(QUOTED) {
            Some((end, _)) => format!("{}..", &code[..end]),
            None => code,
        }
    }

    pub(crate) fn finish(mut self) -> (String, Vec<Mutant>) {
        self.edits.sort_by_key(|(range, _)| range.start);
        let (mut rewritten, mut copied) = (String::new(), 0);
        for (range, text) in &self.edits {
            rewritten += &self.source[copied..range.start];
            rewritten += text;
            copied = range.end;
        }
        (rewritten + &self.source[copied..], self.mutants)
    }
}
