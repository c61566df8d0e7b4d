//! Reads the target of an action.

use orrery_sim::NodeId;
use orrery_sim::plan::Target;
use orrery_sim::predicate::LEADER;
use orrery_sim::vocabulary::meant;

use crate::document::error::{Problem, Problems};
use crate::document::tree::Tree;
use crate::support::usual;
use orrery_sim::text::quoted_list;

use super::super::ReadContext;
use super::super::fields::{is_in_run, one_or_more, text};

/// The nodes of the part that `tree` names. A role of the same name takes precedence.
fn of_part(tree: &Tree, context: &ReadContext<'_>, problems: &mut Problems) -> Option<Vec<NodeId>> {
    let written = tree.as_text()?.trim();
    let role = context.vocabulary().and_then(|vocabulary| meant(written, vocabulary.roles));
    if role.is_some() { None } else { context.parts.named(tree, problems) }
}

/// A node id, a node of a part, `ITEM.node`, or the word for a role.
pub(super) fn target(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Target> {
    let written = text(tree, problems)?.trim();
    if let Ok(id) = written.parse::<NodeId>() {
        return is_in_run(id, context.nodes, problems, |message| tree.problem(message))
            .then_some(Target::Node(id));
    }
    if let Some(nodes) = of_part(tree, context, problems) {
        if let count @ 2.. = nodes.len() {
            let help = context.parts.groups().correction_of(written).unwrap_or_else(|| {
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
        let is_there = context.check_item_node(item, problems, |message| tree.problem(message));
        return is_there.then(|| Target::Item(item.into()));
    }
    let is_word =
        !written.is_empty() && written.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if is_word && context.items.contains_key(written) {
        let help = format!("write `{written}.node` for the node that the item acted on");
        problems.push(
            tree.problem(format!("`{written}` is an item of the plan, not a node")).help(help),
        );
        return None;
    }
    if let Some(help) = context.parts.groups().correction_of(written) {
        problems.push(tree.problem(format!("`{written}` is not a node")).help(help));
        return None;
    }
    let roles = context.vocabulary().map(|vocabulary| vocabulary.roles);
    let role = match roles {
        Some(roles) => meant(written, roles),
        None => is_word.then_some(written),
    };
    if let Some(role) = role {
        return Some(Target::Role(role.into()));
    }
    if context.has_drawn_items && written == LEADER {
        return Some(Target::Role(LEADER.into()));
    }
    let base = context.subject.and_then(|subject| subject.definition().base());
    let aliases = base.map_or(&[][..], |base| base.aliases);
    if let Some((_, meaning)) = aliases.iter().find(|it| it.0.eq_ignore_ascii_case(written)) {
        return target(&tree.made(&(*meaning).into()), context, problems);
    }
    let mut known = context.algorithm.own(roles.unwrap_or(&[LEADER]).iter().copied());
    for (alias, _) in aliases {
        if !known.contains(alias) {
            known.push(alias);
        }
    }
    problems.push(no_node(tree, written, &known, context));
    None
}

fn no_node(tree: &Tree, written: &str, roles: &[&str], context: &ReadContext<'_>) -> Problem {
    let problem = tree.problem(format!("`{written}` is not a node"));
    if usual::meant(written, roles).is_some() {
        return problem.suggest(written, roles, "roles");
    }
    if let Some(hint) = context.parts.hint(written) {
        return problem.help(hint);
    }
    let help = match roles {
        [] => String::from("this protocol has no roles: write a node, such as `n1`"),
        _ => format!("write a node such as `n1`, or one of the roles {}", quoted_list(roles)),
    };
    if ["random", "any"].contains(&written.to_lowercase().as_str()) {
        return problem
            .help(format!("{help}\n`--random-faults` draws the faults and their nodes instead"));
    }
    problem.help(help).fix(written, "n1")
}

pub(super) fn targets(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Vec<Target> {
    let read = |tree| match of_part(tree, context, problems) {
        Some(nodes) => nodes.into_iter().map(Target::Node).collect(),
        None => Vec::from_iter(target(tree, context, problems)),
    };
    one_or_more(tree).iter().flat_map(read).collect()
}
