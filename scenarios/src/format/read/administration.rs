//! Reads `administration`: the requests that swarms and hunts draw, and the fields that list the members.

use orrery_run::spec::Administration;

use super::ReadContext;
use super::actions::operation;
use super::fields::{Fields, list};
use super::state_checks::paths;
use crate::document::error::Problems;
use crate::document::tree::Tree;
use crate::format::keys;

pub(super) fn administration(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Administration> {
    let mut fields = Fields::of(tree, "`administration`", problems)?;
    let mut administration = Administration::default();
    if let Some(requests) = fields.get("requests") {
        for request in list(requests, "`requests`", problems) {
            administration.requests.extend(operation(request, context, problems));
        }
    }
    if let Some(members) = fields.get("members") {
        administration.members = paths(members, problems);
    }
    fields.finish(&keys::ADMINISTRATION.names, problems);
    Some(administration)
}
