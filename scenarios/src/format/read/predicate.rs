//! Reads predicates. Errors point at the exact columns in the file.

use orrery_run::spec::Never;
use orrery_sim::predicate::{PredicateError, Who};
use orrery_sim::{Predicate, Vocabulary};

use crate::document::error::{Problem, Problems};
use crate::document::tree::Tree;

use super::ReadContext;
use super::fields::{is_in_run, text};

/// Reads a predicate. It may refer only to nodes, clients and items that the scenario has.
pub(super) fn predicate(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Predicate> {
    let written = text(tree, problems)?;
    let read = Predicate::parse(&context.parts.groups().with_padded_ids(written));
    let predicate = in_words_of(context.vocabulary().as_ref(), read, tree, problems)?;
    for name in predicate.names() {
        let problem = |message| tree.problem_in(&name.span, message);
        match &name.who {
            Who::Node(node) => {
                is_in_run(*node, context.nodes, problems, problem);
            }
            Who::Client(client) if context.clients < client.0 => {
                let help =
                    format!("the scenario has {} clients: raise `clients.count`", context.clients);
                problems.push(problem(format!("there is no {client}")).help(help));
            }
            Who::ItemNode(item) => {
                context.check_item_node(item, problems, problem);
            }
            // As in `role = "worker"`, which means no node.
            Who::Role(role) if written.contains(&format!("{role:?}")) => {}
            // As in `deliver to worker`, which means any node of the group.
            Who::Role(role)
                if context.parts.groups().named(role).is_ok()
                    && !written.contains(&format!("{role}.")) => {}
            Who::Role(role) if let Some(help) = context.parts.groups().correction_of(role) => {
                problems.push(problem(format!("`{role}` is not a node")).help(help));
            }
            Who::Client(_) | Who::Role(_) => {}
        }
    }
    Some(predicate)
}

/// The predicate that was parsed from `tree`, if the protocol declares all names in it.
pub(crate) fn in_words_of(
    vocabulary: Option<&Vocabulary>,
    read: Result<Predicate, PredicateError>,
    tree: &Tree,
    problems: &mut Problems,
) -> Option<Predicate> {
    let known = match vocabulary {
        Some(vocabulary) => read.and_then(|predicate| predicate.in_words_of(vocabulary)),
        None => read,
    };
    known.map_err(|error| report(error, tree, problems)).ok()
}

/// Reads an entry of `check.never`.
pub(super) fn never(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Never> {
    let nodes = context.nodes.unwrap_or(u32::MAX);
    let written = text(tree, problems)?;
    let groups = context.parts.groups();
    let parse =
        |text: &str| Never::parse(text, context.vocabulary().as_ref(), nodes, context.clients);
    // Only an error needs the columns of the file. The text of a rule becomes its name.
    let read =
        parse(&groups.with_ids(written)).or_else(|_| parse(&groups.with_padded_ids(written)));
    read.map_err(|error| report(error, tree, problems)).ok()
}

fn report(error: PredicateError, tree: &Tree, problems: &mut Problems) {
    let problem = tree.problem_in(&error.span, error.message);
    problems.push(Problem { help: error.help.map(|help| help.to_string()), ..problem });
}
