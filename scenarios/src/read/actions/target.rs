//! Reads the target of an action.

use orrery_sim::NodeId;
use orrery_sim::plan::Target;
use orrery_sim::vocabulary::meant;

use crate::error::Problems;
use crate::tree::Tree;
use orrery_sim::suggest::{closest, quoted_list};

use super::super::Surroundings;
use super::super::fields::{is_in_run, one_or_more, text};

/// The nodes of the part that `tree` names. A role of the same name takes precedence.
fn of_part(tree: &Tree, around: &Surroundings<'_>, problems: &mut Problems) -> Option<Vec<NodeId>> {
    let written = tree.as_text()?.trim();
    let role = around.vocabulary().and_then(|vocabulary| meant(written, vocabulary.roles));
    if role.is_some() { None } else { around.parts.named(tree, problems) }
}

/// A node id, a node of a part, `ITEM.node`, or the word for a role.
pub(super) fn target(
    tree: &Tree,
    around: &Surroundings<'_>,
    problems: &mut Problems,
) -> Option<Target> {
    let written = text(tree, problems)?.trim();
    if let Ok(id) = written.parse::<NodeId>() {
        return is_in_run(id, around.nodes, problems, |message| tree.problem(message))
            .then_some(Target::Node(id));
    }
    if let Some(nodes) = of_part(tree, around, problems) {
        if let count @ 2.. = nodes.len() {
            let help = around.parts.groups().correction_of(written).unwrap_or_else(|| {
                format!("name one of them, from `{written}[1]` to `{written}[{count}]`")
            });
            problems.push(tree.problem(format!("`{written}` has {count} nodes")).help(help));
        }
        return nodes.first().copied().map(Target::Node);
    }
    if let Some((item, field)) = written.split_once('.') {
        if field != "node" {
            let help = format!("write `{item}.node` for the node that the item `{item}` acted on");
            problems.push(tree.problem(format!("`{written}` is not a node")).help(help));
            return None;
        }
        let is_there = around.check_item_node(item, problems, |message| tree.problem(message));
        return is_there.then(|| Target::Item(item.into()));
    }
    let is_word =
        !written.is_empty() && written.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if is_word && around.items.contains_key(written) {
        let help = format!("write `{written}.node` for the node that the item acted on");
        problems.push(
            tree.problem(format!("`{written}` is an item of the plan, not a node")).help(help),
        );
        return None;
    }
    if let Some(help) = around.parts.groups().correction_of(written) {
        problems.push(tree.problem(format!("`{written}` is not a node")).help(help));
        return None;
    }
    let roles = around.vocabulary().map(|vocabulary| vocabulary.roles);
    let role = match roles {
        Some(roles) => meant(written, roles),
        None => Some(written).filter(|_| is_word),
    };
    if role.is_none() {
        let near = roles.and_then(|roles| closest(written, roles));
        let help = match roles {
            Some(_) if near.is_some() => format!("did you mean `{}`?", near.unwrap_or_default()),
            Some([]) => String::from("write a node (`n1`), or the node of an item (`crash.node`)"),
            Some(roles) => format!(
                "write a node (`n1`), the node of an item (`crash.node`), or a role: {}",
                quoted_list(roles)
            ),
            None => String::from(
                "write a node (`n1`), a role (`leader`), or the node of an item (`crash.node`)",
            ),
        };
        let help = around.parts.hint(written).filter(|_| near.is_none()).unwrap_or(help);
        problems.push(tree.problem(format!("`{written}` is not a node")).help(help));
    }
    role.map(|role| Target::Role(role.into()))
}

pub(super) fn targets(
    tree: &Tree,
    around: &Surroundings<'_>,
    problems: &mut Problems,
) -> Vec<Target> {
    let read = |tree| match of_part(tree, around, problems) {
        Some(nodes) => nodes.into_iter().map(Target::Node).collect(),
        None => Vec::from_iter(target(tree, around, problems)),
    };
    one_or_more(tree).iter().flat_map(read).collect()
}
