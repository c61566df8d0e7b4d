//! Follows the state of a node from event to event, and finds its changes.
//!
//! An event usually changes a few leaves of a large state, and building the tree of that state takes a hundred times as long as the
//! event. So each part of the state is only hashed, and the search descends into the parts whose hash has changed. If a Raft server
//! appends an entry, the search descends into its log, and builds the tree of that one entry.

use std::ops::Range;

use orrery_sim::Value;
use orrery_sim::internal::{Container, Label, Part, Shape};

use super::patch::{Patch, Step, compare, compare_lists, compare_maps};

/// The last known state of a node.
pub(super) struct Followed {
    tree: Value,
    outline: Option<Box<Outline>>,
    /// How many elements of a long list are [shown](Value::brief).
    most: usize,
}

impl Followed {
    pub(super) fn new(state: &dyn Part, most: usize) -> Self {
        Self { tree: state.tree(most), outline: None, most }
    }

    pub(super) const fn tree(&self) -> &Value {
        &self.tree
    }

    /// Updates the tree to `state`, and returns the changes.
    pub(super) fn follow(&mut self, state: &dyn Part) -> Vec<Patch> {
        let mut search = Search { at: vec![], patches: vec![], most: self.most };
        search.follow(&mut self.tree, &mut self.outline, state);
        search.patches
    }
}

/// The direct parts of some data.
struct Outline {
    shape: Shape,
    parts: Vec<Hashed>,
}

/// One part of an [`Outline`].
struct Hashed {
    name: Name,
    fingerprint: u128,
    /// Its own parts. They are known once it has changed.
    outline: Option<Box<Outline>>,
}

/// A [`Label`] that can be kept.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Name {
    Field(&'static str),
    /// The fingerprint of a key.
    Key(u128),
    None,
}

impl Hashed {
    fn is_like(&self, other: &Self) -> bool {
        self.fingerprint == other.fingerprint && self.name == other.name
    }
}

impl Outline {
    /// `None` for a leaf. The data has about `length` parts.
    fn of(data: &dyn Part, most: usize, length: usize) -> Option<Self> {
        let mut parts = Vec::with_capacity(length);
        let shape = data.split(most, &mut |label, part| {
            let name = match label {
                Label::Field(name) => Name::Field(name),
                Label::Key(key) => Name::Key(key.fingerprint(most)),
                Label::None => Name::None,
            };
            parts.push(Hashed { name, fingerprint: part.fingerprint(most), outline: None });
        })?;
        Some(Self { shape, parts })
    }
}

/// Which parts of an old outline correspond to which of a new one. Those between `first` and `last` are replaced.
///
/// From `[a b z]` to `[a c d z]`, one part at each end corresponds. From `[a b z]` to `[a c z]`, all three do, and `b` has changed.
#[derive(Clone, Copy)]
struct Pairing {
    /// So many parts at the beginning have the same place in both. They may have changed.
    first: usize,
    /// So many parts at the end are unchanged.
    last: usize,
}

impl Pairing {
    /// `None` if the two are too different to be compared part by part.
    fn of(old: &Outline, new: &Outline) -> Option<Self> {
        if old.shape != new.shape {
            return None;
        }
        let is_as_long = old.parts.len() == new.parts.len();
        let pairs = old.parts.iter().zip(&new.parts);
        let first = if new.shape.container == Container::List && !is_as_long {
            pairs.take_while(|(old, new)| old.is_like(new)).count()
        } else {
            pairs.take_while(|(old, new)| old.name == new.name).count()
        };
        let has_same_names = is_as_long && first == new.parts.len();
        if matches!(new.shape.container, Container::Struct(_)) && !has_same_names {
            return None;
        }
        let from_end = old.parts[first..].iter().rev().zip(new.parts[first..].iter().rev());
        let last = from_end.take_while(|(old, new)| old.is_like(new)).count();
        Some(Self { first, last })
    }
}

/// The current position in the tree, and the changes found so far.
struct Search {
    at: Vec<Step>,
    patches: Vec<Patch>,
    most: usize,
}

impl Search {
    /// Updates `tree` and `outline`, which describe an earlier version of `data`.
    fn follow(&mut self, tree: &mut Value, outline: &mut Option<Box<Outline>>, data: &dyn Part) {
        let old = outline.take();
        let length = old.as_ref().map_or(0, |old| old.parts.len() + 1);
        let mut new = Outline::of(data, self.most, length);
        let is_updated = match (old, &mut new) {
            (Some(old), Some(new)) => self.follow_parts(tree, *old, new, data),
            _ => false,
        };
        if !is_updated {
            let new_tree = data.tree(self.most);
            compare(tree, &new_tree, &mut self.at, &mut self.patches);
            *tree = new_tree;
        }
        *outline = new.map(Box::new);
    }

    /// Updates `tree` part by part, and returns whether that was possible.
    fn follow_parts(
        &mut self,
        tree: &mut Value,
        mut old: Outline,
        new: &mut Outline,
        data: &dyn Part,
    ) -> bool {
        let Some(pairing) = Pairing::of(&old, new) else { return false };
        // The tree has one more entry, which says how many are left out.
        let offset = usize::from(new.shape.left_out > 0);
        let container = match (new.shape.variant, tree) {
            (Some(_), Value::Variant(_, container)) => &mut **container,
            (_, container) => container,
        };
        // A part that refuses to be serialized turns the whole tree into the text of its error.
        if number_of_parts(container) != Some(offset + old.parts.len()) {
            return false;
        }
        let has_changed = hand_over(&mut old, new, pairing);
        if !has_changed {
            return true;
        }

        let depth = self.at.len();
        self.at.extend(new.shape.variant.map(Step::name));
        let most = self.most;
        let added_places = pairing.first..new.parts.len() - pairing.last;
        let mut added = vec![];
        let mut place = 0;
        data.split(most, &mut |label, part| {
            if added_places.contains(&place) {
                added.push(entry(label, part, most));
            } else if place < pairing.first
                && old.parts[place].fingerprint != new.parts[place].fingerprint
                && let Some((step, part_tree)) = part_at(container, offset + place)
            {
                self.at.push(step);
                self.follow(part_tree, &mut new.parts[place].outline, part);
                self.at.pop();
            }
            place += 1;
        });
        let removed = offset + pairing.first..offset + old.parts.len() - pairing.last;
        self.replace(container, removed, added);
        self.at.truncate(depth);
        true
    }

    /// Replaces entries of a list or map.
    fn replace(
        &mut self,
        container: &mut Value,
        removed: Range<usize>,
        added: Vec<(Value, Value)>,
    ) {
        let Self { at, patches, .. } = self;
        if let Value::Map(entries) = container {
            compare_maps(&entries[removed.clone()], &added, removed.start, at, patches);
            entries.splice(removed, added);
        } else if let Value::List(elements) = container {
            let added: Vec<Value> = added.into_iter().map(|(_, element)| element).collect();
            compare_lists(&elements[removed.clone()], &added, removed.start, at, patches);
            elements.splice(removed, added);
        }
    }
}

/// Moves what is known about the inside of each part from `old` to `new`. Returns whether the two differ.
fn hand_over(old: &mut Outline, new: &mut Outline, pairing: Pairing) -> bool {
    let mut has_changed = pairing.first < old.parts.len().max(new.parts.len());
    for place in 0..pairing.first {
        has_changed |= old.parts[place].fingerprint != new.parts[place].fingerprint;
        new.parts[place].outline = old.parts[place].outline.take();
    }
    let from_end = old.parts.iter_mut().rev().zip(new.parts.iter_mut().rev());
    for (old, new) in from_end.take(pairing.last) {
        new.outline = old.outline.take();
    }
    has_changed
}

/// The trees of a part's key and of the part itself. An element of a list has the key `Null`.
fn entry(label: Label<'_>, part: &dyn Part, most: usize) -> (Value, Value) {
    let key = match label {
        Label::Key(key) => key.tree(most),
        Label::Field(_) | Label::None => Value::Null,
    };
    (key, part.tree(most))
}

fn number_of_parts(container: &Value) -> Option<usize> {
    match container {
        Value::List(elements) => Some(elements.len()),
        Value::Map(entries) => Some(entries.len()),
        Value::Struct(_, fields) => Some(fields.len()),
        Value::Variant(..) => Some(1),
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => None,
    }
}

/// The part at `place`, and the step that leads to it.
fn part_at(container: &mut Value, place: usize) -> Option<(Step, &mut Value)> {
    match container {
        Value::List(elements) => Some((Step::Place(place), elements.get_mut(place)?)),
        Value::Map(entries) => Some((Step::Place(place), &mut entries.get_mut(place)?.1)),
        Value::Struct(_, fields) => {
            let (name, value) = fields.get_mut(place)?;
            Some((Step::name(name), value))
        }
        Value::Variant(name, inner) => Some((Step::name(name), inner)),
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => None,
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::collections::BTreeMap;

    use proptest::collection::{btree_map, vec};
    use proptest::proptest;
    use serde::Serialize;
    use serde_json::json;

    use super::*;

    const MAX_ITEMS: usize = 64;

    #[derive(Clone, Copy, Serialize)]
    struct Term(u64);

    #[derive(Clone, Serialize)]
    enum Role {
        Follower,
        Candidate(Term, u8),
        Leader { next: Vec<Term>, last: Option<Term> },
        Boxed(BTreeMap<String, Term>),
    }

    #[derive(Clone, Serialize)]
    struct Node {
        role: Role,
        log: Vec<(Term, &'static str)>,
        map: BTreeMap<u8, Role>,
        big: u128,
    }

    fn node(role: Role, log: &[(u64, &'static str)], map: &[(u8, Role)]) -> Node {
        let log = log.iter().map(|(term, text)| (Term(*term), *text)).collect();
        Node { role, log, map: map.iter().cloned().collect(), big: u128::MAX }
    }

    fn leader(next: &[u64], last: Option<u64>) -> Role {
        Role::Leader { next: next.iter().copied().map(Term).collect(), last: last.map(Term) }
    }

    fn boxed(pairs: &[(&str, u64)]) -> Role {
        Role::Boxed(pairs.iter().map(|(key, term)| ((*key).to_string(), Term(*term))).collect())
    }

    fn states() -> Vec<Node> {
        let (a, b) = (leader(&[1, 2], None), leader(&[1, 3], Some(4)));
        vec![
            node(Role::Follower, &[], &[]),
            node(Role::Candidate(Term(1), 2), &[(1, "a")], &[(1, a.clone())]),
            node(
                Role::Candidate(Term(1), 3),
                &[(1, "b"), (2, "c")],
                &[(1, b.clone()), (2, a.clone())],
            ),
            node(a.clone(), &[(1, "a"), (1, "b"), (2, "c")], &[(0, a.clone()), (1, b.clone())]),
            node(b, &[(1, "b"), (2, "c")], &[(2, boxed(&[("x", 1)]))]),
            node(
                leader(&[2], Some(4)),
                &[(3, "b"), (2, "d")],
                &[(2, boxed(&[("x", 2), ("y", 1)]))],
            ),
            node(boxed(&[("y", 2)]), &[(2, "d")], &[(2, Role::Follower), (3, a)]),
        ]
    }

    /// Follows the states in their order. After each, the tree and the written patches must give that state.
    fn check_following<T: Serialize>(states: &[&T], most: usize) {
        let mut followed = Followed::new(states[0], most);
        let mut read_back = Value::brief(states[0], most);
        for state in states {
            let expected = Value::brief(state, most);
            let patches = followed.follow(*state);
            assert_eq!(*followed.tree(), expected);
            assert_eq!(patches.is_empty(), read_back == expected, "{patches:?}");
            let text = serde_json::to_string(&patches).unwrap();
            let patches: Vec<Patch> = serde_json::from_str(&text).unwrap();
            patches.iter().try_for_each(|patch| patch.apply(&mut read_back)).unwrap();
            assert_eq!(read_back, expected, "{text}");
        }
    }

    /// Goes from each state to each other one. It goes there and back several times, because each change reveals one more level of parts.
    fn check_all_pairs<T: Serialize>(states: &[T], most: usize) {
        for old in states {
            for new in states {
                check_following(&[old, new].repeat(5), most);
            }
        }
    }

    #[test]
    fn any_state_is_followed_to_any_other() {
        for most in [1, MAX_ITEMS] {
            check_all_pairs(&states(), most);
        }
    }

    #[test]
    fn a_small_change_is_a_small_patch() {
        let text = |old: &Node, new: &Node| {
            let mut followed = Followed::new(old, MAX_ITEMS);
            let first = followed.follow(new);
            for _ in 0..5 {
                followed.follow(old);
                assert_eq!(followed.follow(new), first);
            }
            serde_json::to_string(&first).unwrap()
        };
        let mut old = node(leader(&[1, 2], None), &[(1, "a"); 99], &[(1, Role::Follower)]);
        let mut new = old.clone();
        new.role = leader(&[1, 3], None);
        let expected = r##"[[["role","Leader","next",1],{"to":{"#":"Term","n":3}}]]"##;
        assert_eq!(text(&old, &new), expected);
        (new, old) = (old.clone(), new);
        new.role = old.role.clone();
        new.log.push((Term(2), "b"));
        new.map.insert(1, Role::Candidate(Term(1), 1));
        let entry = r##"[["log"],{"splice":[99,0,[[{"#":"Term","n":2},"b"]]]}]"##;
        let role = r##"[["map",0],{"to":{"@":"Candidate","":[{"#":"Term","n":1},1]}}]"##;
        assert_eq!(text(&old, &new), format!("[{entry},{role}]"));
        old.log.remove(0);
        new = old.clone();
        old.log.insert(0, (Term(0), "first"));
        assert_eq!(text(&old, &new), r#"[[["log"],{"splice":[0,1,[]]}]]"#);
    }

    #[test]
    fn what_grows_is_followed_at_its_end() {
        let mut grown = node(Role::Follower, &[], &[]);
        let mut followed = Followed::new(&grown, 4);
        let mut read_back = followed.tree().clone();
        for number in 0..40 {
            grown.log.push((Term(number), "entry"));
            grown.map.insert(number as u8, Role::Candidate(Term(number), 0));
            let patches = followed.follow(&grown);
            assert_eq!(*followed.tree(), Value::brief(&grown, 4));
            assert!(patches.len() <= 3, "{patches:?}");
            patches.iter().try_for_each(|patch| patch.apply(&mut read_back)).unwrap();
            assert_eq!(read_back, *followed.tree());
        }
        grown.log.drain(..20);
        grown.map.clear();
        followed.follow(&grown);
        assert_eq!(*followed.tree(), Value::brief(&grown, 4));
    }

    /// A type that changes its shape from one moment to the next.
    #[test]
    fn shapes_that_resemble_each_other_are_not_mistaken() {
        #[derive(Serialize)]
        struct Outer(Term);
        #[derive(Serialize)]
        #[serde(untagged)]
        enum Any {
            Plain(u64),
            Id(Term),
            Nested(Outer),
            Text(char),
            List((u64, u64)),
            Float(f32),
            None(()),
        }
        let all = [
            Any::Plain(1),
            Any::Id(Term(1)),
            Any::Nested(Outer(Term(1))),
            Any::Text('1'),
            Any::List((1, 1)),
            Any::Float(1.5),
            Any::None(()),
        ];
        check_all_pairs(&all, MAX_ITEMS);
        check_all_pairs(&all.map(|any| vec![any]), MAX_ITEMS);
    }

    #[test]
    fn json_values_with_the_same_digest_are_told_apart() {
        let all =
            json!([0, false, null, "", [], {}, [0], [[]], {"a": 0}, {"b": 0}, [[1], 2], [[1, 2]]]);
        let states: Vec<_> =
            all.as_array().unwrap().iter().map(|it| json!({"log": [it]})).collect();
        check_all_pairs(&states, MAX_ITEMS);
    }

    #[test]
    fn a_value_that_moves_to_another_optional_field_is_a_change() {
        #[derive(Serialize)]
        struct Optional {
            #[serde(skip_serializing_if = "Option::is_none")]
            one: Option<u8>,
            #[serde(skip_serializing_if = "Option::is_none")]
            other: Option<u8>,
        }
        let states =
            [[Optional { one: Some(1), other: None }], [Optional { one: None, other: Some(1) }]];
        check_all_pairs(&states, MAX_ITEMS);
    }

    #[test]
    fn a_text_is_followed_as_a_whole_although_its_compact_form_is_a_long_list() {
        struct Word(&'static str);
        impl Serialize for Word {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() {
                    return serializer.serialize_str(self.0);
                }
                serializer.collect_seq(self.0.bytes())
            }
        }
        check_all_pairs(&[[Word("leader")], [Word("reader")]], 1);
    }

    #[test]
    fn following_a_log_reads_only_its_end() {
        struct Counted<'a>(&'a Cell<usize>);
        impl Serialize for Counted<'_> {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.0.update(|reads| reads + 1);
                serializer.serialize_unit()
            }
        }
        let reads = Cell::new(0);
        let log: Vec<Counted<'_>> = (0..10_000).map(|_| Counted(&reads)).collect();
        let state = (log,);
        let mut followed = Followed::new(&state, 4);
        followed.follow(&state);
        reads.set(0);
        assert_eq!(followed.follow(&state), []);
        assert_eq!(reads.get(), 4);
    }

    proptest! {
        #[test]
        fn random_nested_states_are_followed(
            states in vec(btree_map(0..6_u8, vec(0..3_u8, 0..7), 0..6), 1..20),
            most in 1..4_usize,
        ) {
            check_following(&states.iter().collect::<Vec<_>>(), most);
        }
    }
}
