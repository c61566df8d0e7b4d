//! Finds the parts in which two trees differ.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use super::Value;

/// An innermost part in which two trees differ. Its value is `None` in a tree that lacks it.
pub struct Difference<'a> {
    /// The labels on the way to the part, the outermost first.
    pub path: Vec<String>,
    /// The part in the first tree.
    pub before: Option<&'a Value>,
    /// The part in the second tree.
    pub after: Option<&'a Value>,
}

/// All differences of two trees, in the order of `after`. The parts that only `before` has follow their siblings.
///
/// `parts` lists the parts of a value with their labels. Parts with equal labels are compared, and a value without parts differs as a whole.
pub fn differences<'a>(
    before: &'a Value,
    after: &'a Value,
    parts: &dyn Fn(&'a Value) -> Vec<(String, &'a Value)>,
) -> Vec<Difference<'a>> {
    if before == after {
        return vec![];
    }
    let (old_parts, new_parts) = (parts(before), parts(after));
    if !is_same_kind(before, after) || (old_parts.is_empty() && new_parts.is_empty()) {
        return vec![Difference { path: vec![], before: Some(before), after: Some(after) }];
    }
    // Two keys can have the same label. The first one counts.
    let old_by_label: BTreeMap<_, _> = old_parts.iter().rev().cloned().collect();
    let new_labels: BTreeSet<_> = new_parts.iter().map(|(label, _)| label).collect();
    let mut found = vec![];
    for (label, new) in &new_parts {
        let Some(old) = old_by_label.get(label) else {
            found.push(Difference { path: vec![label.clone()], before: None, after: Some(new) });
            continue;
        };
        for mut inner in differences(old, new, parts) {
            inner.path.insert(0, label.clone());
            found.push(inner);
        }
    }
    for (label, old) in old_parts.iter().filter(|(label, _)| !new_labels.contains(label)) {
        found.push(Difference { path: vec![label.clone()], before: Some(old), after: None });
    }
    found
}

/// `Leader { term: t1 }` and `Follower { term: t2 }` are of different kinds, so their terms are not compared.
fn is_same_kind(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Variant(a, one), Value::Variant(b, other)) => a == b && is_same_kind(one, other),
        _ => discriminant(one) == discriminant(other),
    }
}
