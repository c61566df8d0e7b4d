//! Names the parts of a node's state, such as `peers[n2].next`, and divides a state into the pieces that get a line each.

use orrery_run::notation::key_text;
use orrery_run::text::clipped;
use orrery_sim::Value;

use super::Notation;
use super::scalars::{Scalars, add_scalars, is_name};

/// The most characters of a key in a path.
const MAX_KEY_WIDTH: usize = 72;
/// A map or struct with more characters is divided into [`Piece`]s.
const MAX_PIECE_WIDTH: usize = 40;

/// The name of a state that has no fields, such as an enum.
pub(super) const WHOLE_STATE: &str = "state";

/// The way from a state to one of its parts. The default is the root, which is the whole state.
#[derive(Clone, Default)]
pub(super) struct Path {
    /// The path as it is printed: `peers[n2].next`.
    pub text: String,
    /// The same without keys and indices: `peers.next`.
    pub field: String,
    /// The scalars of the keys on the way.
    pub keys: Scalars,
}

impl Path {
    pub(super) const fn is_root(&self) -> bool {
        self.text.is_empty()
    }

    pub(super) fn to_field(&self, name: &str) -> Self {
        let dot = if self.is_root() { "" } else { "." };
        Self {
            text: format!("{}{dot}{name}", self.text),
            field: format!("{}{dot}{name}", self.field),
            keys: self.keys.clone(),
        }
    }

    pub(super) fn to_index(&self, index: usize) -> Self {
        Self { text: format!("{}[{index}]", self.text), ..self.clone() }
    }

    /// The path to an entry of a map. A flattened struct is a map, and so is a program's object. So a key like `voted_for` is a field.
    pub(super) fn to_entry(&self, key: &Value) -> Self {
        if matches!(key, Value::Text(text) if self.is_root() || is_name(text)) {
            return self.to_field(&key.to_string());
        }
        let key_text = clipped(&key_text(key), MAX_KEY_WIDTH);
        let mut path = Self { text: format!("{}[{key_text}]", self.text), ..self.clone() };
        add_scalars(key, &mut path.keys);
        path
    }
}

/// Whether two printed paths are the same, or one leads into the other, as `jobs` and `jobs[1].state` do.
pub(super) fn overlap(one: &str, other: &str) -> bool {
    let contains = |outer: &str, inner: &str| {
        let rest = inner.strip_prefix(outer);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    };
    contains(one, other) || contains(other, one)
}

/// A field of a state, or an entry of a long map in it.
pub(super) struct Piece {
    /// Its printed path, which is empty for a state without fields.
    pub path: String,
    pub value: Value,
    pub entry: Option<MapEntry>,
}

/// Where a piece stands in its map.
pub(super) struct MapEntry {
    /// The path of the map.
    pub map: String,
    pub key: Value,
}

impl Piece {
    /// Whether a change at this path changes the piece.
    pub(super) fn is_changed_at(&self, path: &str) -> bool {
        self.path.is_empty() || overlap(&self.path, path)
    }

    /// Whether both pieces are entries of one map.
    pub(super) fn is_sibling_of(&self, other: &Self) -> bool {
        matches!((&self.entry, &other.entry), (Some(own), Some(other)) if own.map == other.map)
    }
}

/// The pieces of which a state consists, in its own order.
pub(super) fn pieces(state: &Value) -> Vec<Piece> {
    let mut pieces = vec![];
    add_pieces(&Path::default(), state, &mut pieces);
    pieces
}

fn add_pieces(path: &Path, value: &Value, pieces: &mut Vec<Piece>) {
    let is_divided = path.is_root() || Notation::RUST.write(value).len() > MAX_PIECE_WIDTH;
    match value {
        Value::Struct(_, fields) if is_divided && !fields.is_empty() => {
            for (name, field) in fields {
                add_pieces(&path.to_field(name), field, pieces);
            }
        }
        // The state of a program is a map from the names of its variables.
        Value::Map(variables) if path.is_root() && !variables.is_empty() => {
            for (name, variable) in variables {
                add_pieces(&path.to_entry(name), variable, pieces);
            }
        }
        Value::Map(entries) if is_divided && !entries.is_empty() => {
            for (key, value) in entries {
                let entry = Some(MapEntry { map: path.text.clone(), key: key.clone() });
                pieces.push(Piece { path: path.to_entry(key).text, value: value.clone(), entry });
            }
        }
        _ => pieces.push(Piece { path: path.text.clone(), value: value.clone(), entry: None }),
    }
}
