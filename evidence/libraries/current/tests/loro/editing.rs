//! Makes an edit with the methods of the library.

use std::ops::Range;

use loro::{
    Container, LoroDoc, LoroMap, LoroMovableList, LoroResult, LoroText, LoroTree, TreeID,
    ValueOrContainer,
};

use crate::edits::{Change, KEYS, ListEdit, MapEdit, Parent, STYLES, TextEdit, TreeEdit, WORDS};

/// Does nothing if the edit makes no sense, such as a deletion in an empty text.
pub fn make(doc: &LoroDoc, parent: Parent, change: Change) -> LoroResult<()> {
    let map = match parent {
        Parent::Root => return make_at_root(doc, change),
        Parent::Mergeable => return make_in_mergeable(&doc.get_map("mergeable"), change),
        Parent::Map => Some(doc.get_map("map")),
        Parent::Element(at) => element(&doc.get_movable_list("list"), at),
        Parent::Node(node) => data(&doc.get_tree("tree"), node)?,
    };
    map.map_or(Ok(()), |map| make_in_map(&map, change))
}

fn make_at_root(doc: &LoroDoc, change: Change) -> LoroResult<()> {
    match change {
        Change::Text(edit) => edit_text(&doc.get_text("text"), edit),
        Change::List(edit) => edit_list(&doc.get_movable_list("list"), edit),
        Change::Map(edit) => edit_map(&doc.get_map("map"), edit),
        Change::Tree(edit) => edit_tree(&doc.get_tree("tree"), edit),
    }
}

fn make_in_mergeable(map: &LoroMap, change: Change) -> LoroResult<()> {
    match change {
        Change::Text(edit) => edit_text(&map.ensure_mergeable_text("text")?, edit),
        Change::List(edit) => edit_list(&map.ensure_mergeable_movable_list("list")?, edit),
        Change::Map(edit) => edit_map(map, edit),
        Change::Tree(edit) => edit_tree(&map.ensure_mergeable_tree("tree")?, edit),
    }
}

#[allow(deprecated, reason = "containers that are created concurrently are meant to conflict")]
fn make_in_map(map: &LoroMap, change: Change) -> LoroResult<()> {
    match change {
        Change::Text(edit) => {
            edit_text(&map.get_or_create_container("text", LoroText::new())?, edit)
        }
        Change::List(edit) => {
            edit_list(&map.get_or_create_container("list", LoroMovableList::new())?, edit)
        }
        Change::Map(edit) => edit_map(&map.get_or_create_container("map", LoroMap::new())?, edit),
        Change::Tree(edit) => {
            edit_tree(&map.get_or_create_container("tree", LoroTree::new())?, edit)
        }
    }
}

fn element(list: &LoroMovableList, at: usize) -> Option<LoroMap> {
    match list.get(at.checked_rem(list.len())?)? {
        ValueOrContainer::Container(Container::Map(map)) => Some(map),
        _ => None,
    }
}

fn data(tree: &LoroTree, node: usize) -> LoroResult<Option<LoroMap>> {
    let nodes = descendants(tree, None);
    pick(&nodes, node).map(|node| tree.get_meta(node)).transpose()
}

fn edit_text(text: &LoroText, edit: TextEdit) -> LoroResult<()> {
    let end = text.len_unicode();
    let range = |at: usize, length: usize| -> Range<usize> { at % end..end.min(at % end + length) };
    match edit {
        TextEdit::Insert { at, word } => text.insert(at % (end + 1), WORDS[word]),
        TextEdit::Paste { at } => text.insert(at % (end + 1), &"x".repeat(300)),
        _ if end == 0 => Ok(()),
        TextEdit::Delete { at, length } => text.delete(at % end, range(at, length).len()),
        TextEdit::Mark { at, length, style } => text.mark(range(at, length), STYLES[style], true),
        TextEdit::Unmark { at, length, style } => text.unmark(range(at, length), STYLES[style]),
    }
}

fn edit_list(list: &LoroMovableList, edit: ListEdit) -> LoroResult<()> {
    let end = list.len();
    match edit {
        ListEdit::Insert { at, value } => list.insert(at % (end + 1), value),
        ListEdit::InsertMap { at } => {
            list.insert_container(at % (end + 1), LoroMap::new()).map(drop)
        }
        _ if end == 0 => Ok(()),
        ListEdit::Set { at, value } => list.set(at % end, value),
        ListEdit::SetMap { at } => list.set_container(at % end, LoroMap::new()).map(drop),
        ListEdit::Move { from, to } => list.mov(from % end, to % end),
        ListEdit::Delete { at } => list.delete(at % end, 1),
    }
}

fn edit_map(map: &LoroMap, edit: MapEdit) -> LoroResult<()> {
    match edit {
        MapEdit::Set { key, value } => map.insert(KEYS[key], value),
        MapEdit::Delete { key } => map.delete(KEYS[key]),
    }
}

fn edit_tree(tree: &LoroTree, edit: TreeEdit) -> LoroResult<()> {
    let nodes = descendants(tree, None);
    match edit {
        TreeEdit::Create { parent, at } => {
            let parent = parent.and_then(|parent| pick(&nodes, parent));
            tree.create_at(parent, at % (children(tree, parent).len() + 1)).map(drop)
        }
        TreeEdit::Move { node, parent, at } => {
            let Some(node) = pick(&nodes, node) else { return Ok(()) };
            let parent = parent.and_then(|parent| pick(&nodes, parent));
            let below = descendants(tree, Some(node));
            if parent.is_some_and(|parent| parent == node || below.contains(&parent)) {
                return Ok(());
            }
            let siblings = children(tree, parent).into_iter().filter(|child| *child != node);
            tree.mov_to(node, parent, at % (siblings.count() + 1))
        }
        TreeEdit::Delete { node } => pick(&nodes, node).map_or(Ok(()), |node| tree.delete(node)),
    }
}

fn children(tree: &LoroTree, parent: Option<TreeID>) -> Vec<TreeID> {
    tree.children(parent).unwrap_or_default()
}

fn descendants(tree: &LoroTree, parent: Option<TreeID>) -> Vec<TreeID> {
    let mut nodes = vec![];
    for child in children(tree, parent) {
        nodes.push(child);
        nodes.extend(descendants(tree, Some(child)));
    }
    nodes
}

fn pick(nodes: &[TreeID], number: usize) -> Option<TreeID> {
    number.checked_rem(nodes.len()).map(|number| nodes[number])
}
