//! The edits that clients make. A position beyond the end of a container wraps around.

use orrery_harness::property::prelude::*;
use serde::{Deserialize, Serialize};

/// The keys of a map. The first four hold containers.
pub const KEYS: [&str; 6] = ["text", "list", "map", "tree", "a", "b"];
pub const WORDS: [&str; 4] = ["a", "b", "cd", "é😀f"];
/// A bold range grows with text at its end, and a link does not.
pub const STYLES: [&str; 2] = ["bold", "link"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Edit {
    Change(Parent, Change),
    Undo,
    Redo,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    Text(TextEdit),
    List(ListEdit),
    Map(MapEdit),
    Tree(TreeEdit),
}

/// Where the container is that an edit changes. An edit creates it if it is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Parent {
    Root,
    /// In the root map.
    Map,
    /// In another root map, where containers that are created concurrently become one.
    Mergeable,
    /// In a map that is an element of the root list.
    Element(usize),
    /// In the data of a node of the root tree.
    Node(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TextEdit {
    Insert {
        at: usize,
        word: usize,
    },
    /// Inserts 300 letters. A shallow snapshot has another form if so many operations follow its root.
    Paste {
        at: usize,
    },
    Delete {
        at: usize,
        length: usize,
    },
    Mark {
        at: usize,
        length: usize,
        style: usize,
    },
    Unmark {
        at: usize,
        length: usize,
        style: usize,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ListEdit {
    Insert { at: usize, value: i32 },
    InsertMap { at: usize },
    Set { at: usize, value: i32 },
    SetMap { at: usize },
    Move { from: usize, to: usize },
    Delete { at: usize },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MapEdit {
    Set { key: usize, value: i32 },
    Delete { key: usize },
}

/// Nodes are numbered in preorder. The parent `None` is the top of the tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TreeEdit {
    Create { parent: Option<usize>, at: usize },
    Move { node: usize, parent: Option<usize>, at: usize },
    Delete { node: usize },
}

/// Edits only a few places, so that edits conflict.
fn places() -> impl Strategy<Value = usize> {
    0..4_usize
}

pub fn parents() -> impl Strategy<Value = Parent> {
    prop_oneof![
        5 => Just(Parent::Root),
        1 => Just(Parent::Map),
        1 => Just(Parent::Mergeable),
        1 => places().prop_map(Parent::Element),
        1 => places().prop_map(Parent::Node),
    ]
}

pub fn of_text(parents: impl Strategy<Value = Parent>) -> impl Strategy<Value = Edit> {
    let marks = || (places(), 1..4_usize, 0..STYLES.len());
    let edits = prop_oneof![
        9 => (places(), 0..WORDS.len()).prop_map(|(at, word)| TextEdit::Insert { at, word }),
        1 => places().prop_map(|at| TextEdit::Paste { at }),
        9 => (places(), 1..4_usize).prop_map(|(at, length)| TextEdit::Delete { at, length }),
        3 => marks().prop_map(|(at, length, style)| TextEdit::Mark { at, length, style }),
        3 => marks().prop_map(|(at, length, style)| TextEdit::Unmark { at, length, style }),
    ];
    (parents, edits).prop_map(|(parent, edit)| Edit::Change(parent, Change::Text(edit)))
}

pub fn of_list(parents: impl Strategy<Value = Parent>) -> impl Strategy<Value = Edit> {
    let edits = prop_oneof![
        2 => (places(), 0..9).prop_map(|(at, value)| ListEdit::Insert { at, value }),
        1 => places().prop_map(|at| ListEdit::InsertMap { at }),
        1 => (places(), 0..9).prop_map(|(at, value)| ListEdit::Set { at, value }),
        1 => places().prop_map(|at| ListEdit::SetMap { at }),
        3 => (places(), places()).prop_map(|(from, to)| ListEdit::Move { from, to }),
        2 => places().prop_map(|at| ListEdit::Delete { at }),
    ];
    (parents, edits).prop_map(|(parent, edit)| Edit::Change(parent, Change::List(edit)))
}

pub fn of_map(parents: impl Strategy<Value = Parent>) -> impl Strategy<Value = Edit> {
    let edits = prop_oneof![
        (4..KEYS.len(), 0..3).prop_map(|(key, value)| MapEdit::Set { key, value }),
        (0..KEYS.len()).prop_map(|key| MapEdit::Delete { key }),
    ];
    (parents, edits).prop_map(|(parent, edit)| Edit::Change(parent, Change::Map(edit)))
}

pub fn of_tree(parents: impl Strategy<Value = Parent>) -> impl Strategy<Value = Edit> {
    let nodes = || prop_oneof![Just(None), places().prop_map(Some)];
    let moves = (places(), nodes(), places());
    let edits = prop_oneof![
        2 => (nodes(), places()).prop_map(|(parent, at)| TreeEdit::Create { parent, at }),
        3 => moves.prop_map(|(node, parent, at)| TreeEdit::Move { node, parent, at }),
        1 => places().prop_map(|node| TreeEdit::Delete { node }),
    ];
    (parents, edits).prop_map(|(parent, edit)| Edit::Change(parent, Change::Tree(edit)))
}
