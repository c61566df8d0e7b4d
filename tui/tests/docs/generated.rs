//! Keeps the generated blocks of the manual equal to the declarations in the code.
//!
//! Such a block is Markdown between two comments. The first word of the first comment is the block's kind, and the other words
//! are its argument:
//!
//! ```text
//! <!-- generated parameters raft -->
//!
//! | parameter | meaning |
//! |---|---|
//!
//! <!-- end -->
//! ```
//!
//! Each kind has one test, which calls [`assert_current`].

use std::sync::{Mutex, PoisonError};

use super::{must_update, pages};

const START: &str = "<!-- generated ";
const END: &str = "<!-- end -->";

/// Tests run in parallel, and one page can have blocks of several kinds.
static PAGES: Mutex<()> = Mutex::new(());

/// Requires that each block of this kind is what `generate` makes of its argument. With `UPDATE_DOCS=1`, writes the blocks.
/// Returns the arguments of all these blocks, so that a test can require a block for each item.
pub(super) fn assert_current(kind: &str, generate: impl Fn(&str) -> String) -> Vec<String> {
    let _lock = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    let mut arguments = Vec::new();
    for path in pages() {
        let page = std::fs::read_to_string(&path).unwrap();
        let current = with_blocks(&page, kind, |argument| {
            arguments.push(argument.to_string());
            generate(argument)
        });
        if current == page {
            continue;
        }
        let differs = page.lines().zip(current.lines()).find(|(old, new)| old != new);
        assert!(
            must_update(),
            "{} is stale: UPDATE_DOCS=1 cargo test --workspace --test tui docs::\n{differs:#?}",
            path.display()
        );
        std::fs::write(&path, current).unwrap();
    }
    assert!(!arguments.is_empty(), "no page has `{START}{kind} -->`");
    arguments
}

/// The page with new blocks of this kind.
fn with_blocks(page: &str, kind: &str, mut generate: impl FnMut(&str) -> String) -> String {
    let mut text = String::new();
    let mut lines = page.split_inclusive('\n');
    while let Some(line) = lines.next() {
        text.push_str(line);
        let Some(argument) = argument_of(line, kind) else { continue };
        let next_comment = lines.find(|line| line.starts_with(END) || line.starts_with(START));
        assert!(next_comment.is_some_and(|it| it.starts_with(END)), "no `{END}` after {line}");
        text.extend(["\n", generate(argument).trim(), "\n\n", END, "\n"]);
    }
    text
}

/// The argument of the block that this line begins, if the block has this kind.
fn argument_of<'a>(line: &'a str, kind: &str) -> Option<&'a str> {
    let words = line.trim_end().strip_prefix(START)?.strip_suffix(" -->")?;
    let (first, argument) = words.split_once(' ').unwrap_or((words, ""));
    (first == kind).then_some(argument)
}

/// A Markdown table. The cells are Markdown too, and may have several lines and the sign `|`.
pub(super) fn table<const N: usize>(
    headings: [&str; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> String {
    let mut text = format!("| {} |\n{}|\n", headings.join(" | "), "|---".repeat(N));
    for row in rows {
        let cells = row.map(|cell| one_line(&cell).replace('|', "\\|"));
        text.extend(["| ", &cells.join(" | "), " |\n"]);
    }
    text
}

/// The text in backquotes.
pub(super) fn code(text: &str) -> String {
    format!("`{text}`")
}

/// Each text in backquotes, with commas between them.
pub(super) fn codes(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    texts.into_iter().map(|text| code(text.as_ref())).collect::<Vec<_>>().join(", ")
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The text on one line, with a full stop at its end.
pub(super) fn sentence(text: &str) -> String {
    let line = one_line(text);
    if line.is_empty() || line.ends_with(['.', '?', '!']) { line } else { line + "." }
}

#[test]
fn only_the_blocks_of_one_kind_are_replaced() {
    let other = "<!-- generated keys-of -->\nkept\n<!-- end -->\n";
    let page = format!("above\n<!-- generated keys a b -->\nold\n<!-- end -->\n{other}");
    let expected = format!("above\n<!-- generated keys a b -->\n\nA B\n\n<!-- end -->\n{other}");
    assert_eq!(with_blocks(&page, "keys", str::to_uppercase), expected);
}

#[test]
#[should_panic(expected = "no `<!-- end -->` after")]
fn a_block_without_an_end_is_refused() {
    let page = "<!-- generated keys -->\nwritten\n<!-- generated other -->\n<!-- end -->\n";
    with_blocks(page, "keys", str::to_uppercase);
}

#[test]
fn a_cell_stays_in_its_column() {
    let row = [String::from("`A|B`"), sentence("One\n  or the other")];
    let expected = "| key | meaning |\n|---|---|\n| `A\\|B` | One or the other. |\n";
    assert_eq!(table(["key", "meaning"], [row]), expected);
}
