//! Reads `play`.

use orrery_explain::session::play::{FreePlay, Request};

use crate::document::error::Problems;
use crate::document::tree::Tree;
use crate::format::keys;

use super::actions::operation;
use super::fields::{Fields, list, needed, text};
use super::{ANYTHING, ReadContext};

const EXAMPLE: &str = r#"write `{ label = "read x", operation = { Get = { key = "x" } } }`"#;

/// The table `play` of a document. Its errors are reported when the case is read.
pub(crate) fn free_play(document: &Tree) -> Option<FreePlay> {
    play(&document.as_table()?.get("play")?.value, &ANYTHING, &mut Problems::default())
}

pub(super) fn play(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<FreePlay> {
    let mut fields = Fields::of(tree, "`play`", problems)?;
    let needs = fields.get("needs").and_then(|tree| text(tree, problems)).map(String::from);
    let mut play = FreePlay { needs, ..FreePlay::default() };
    if let Some(tree) = fields.get("linearizable") {
        super::checks::linearizable_model(tree, context.subject, problems);
        play.linearizable = tree.as_text().map(String::from);
    }
    let lists = [("requests", &mut play.requests), ("node_requests", &mut play.node_requests)];
    for (key, requests) in lists {
        let Some(tree) = fields.get(key) else { continue };
        let trees = list(tree, &format!("`{key}`"), problems).iter();
        *requests = trees.filter_map(|tree| request(tree, context, problems)).collect();
        if context.clients == 0 && !requests.is_empty() {
            let help = "write `clients = { count = 1 }`";
            problems.push(tree.problem("these requests have no client").help(help));
        }
    }
    fields.finish(&keys::PLAY.names, problems);
    Some(play)
}

fn request(tree: &Tree, context: &ReadContext<'_>, problems: &mut Problems) -> Option<Request> {
    let mut fields = Fields::of(tree, "a request", problems)?;
    let label = needed(&mut fields, "label", tree, EXAMPLE, problems);
    let asked = needed(&mut fields, "operation", tree, EXAMPLE, problems);
    fields.finish(&keys::REQUEST.names, problems);
    Some(Request::new(text(label?, problems)?, operation(asked?, context, problems)?))
}
