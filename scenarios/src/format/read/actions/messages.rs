//! Actions on messages: `hold`, `disturb`, and those that name a single message.

use orrery_sim::NodeId;
use orrery_sim::plan::{Disturbance, LinkFault, MessageAddress, MessageFilter};

use crate::document::error::Problems;
use crate::document::tree::Tree;
use crate::format::keys;

use super::super::ReadContext;
use super::super::fields::{Fields, explained, is_in_run, probability, text};
use super::super::law::{burst, law};
use super::super::links::bandwidth;
use super::target::target;

/// Reads the fields that select messages.
fn filter(
    fields: &mut Fields<'_>,
    may_select_requests: bool,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> MessageFilter {
    let [from, to] = ["from", "to"].map(|key| {
        let tree = fields.get(key);
        tree.and_then(|tree| target(tree, context, problems))
    });
    let (kind, from_role) = (fields.get("kind"), fields.get("from_role"));
    let clients = from_role.filter(|tree| tree.as_text() == Some(MessageFilter::CLIENTS));
    let of_requests = clients.is_some() && may_select_requests;
    if let Some(tree) = clients.filter(|_| of_requests && from.is_some()) {
        problems.push(tree.problem("the clients are no node").help("leave out `from`"));
    }
    let kind = kind.and_then(|tree| {
        if of_requests {
            context.declared(tree, "operation", |all| all.operations, problems)
        } else {
            context.declared(tree, "message", |all| all.messages, problems)
        }
    });
    let mut role = |tree| context.declared(tree, "role", |all| all.roles, problems);
    let from_role = if of_requests {
        Some(MessageFilter::CLIENTS.into())
    } else {
        from_role.and_then(&mut role)
    };
    let to_role = fields.get("to_role").and_then(role);
    MessageFilter { from, to, kind, from_role, to_role }
}

/// Reads the table of the action called `what`, which only selects messages.
pub(super) fn filtered(
    tree: &Tree,
    what: &str,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<MessageFilter> {
    let mut fields = Fields::of(tree, &format!("`{what}`"), problems)?;
    let filter = filter(&mut fields, true, context, problems);
    fields.finish(&keys::FILTER.names, problems);
    Some(filter)
}

/// Reads a filter and exactly one fault.
pub(super) fn disturb(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Disturbance> {
    const FAULTS: [&str; 6] = ["loss", "burst", "corruption", "duplicate", "delay", "bandwidth"];
    let mut fields = Fields::of(tree, "`disturb`", problems)?;
    let filter = filter(&mut fields, false, context, problems);
    let written: Vec<_> = FAULTS.into_iter().filter_map(|key| fields.entry(key)).collect();
    fields.finish(&keys::DISTURBANCE.names, problems);
    let [entry] = written.as_slice() else {
        let message = match written.len() {
            0 => String::from("this does not say what goes wrong"),
            _ => format!(
                "this has `{}` and `{}`, but an item does one thing",
                written[0].key, written[1].key
            ),
        };
        let help = "write exactly one of `loss = \"20%\"`, `burst = { .. }`, `corruption = \"1%\"`, \
            `duplicate = \"5%\"`, `delay = \"20ms\"` and `bandwidth = { .. }`";
        problems.push(tree.problem(message).help(help));
        return None;
    };
    let tree = &entry.value;
    let fault = match entry.key.as_str() {
        "loss" => LinkFault::Loss(probability(tree, problems)?),
        "burst" => LinkFault::Burst(burst(tree, problems)?),
        "corruption" => LinkFault::Corruption(probability(tree, problems)?),
        "bandwidth" => LinkFault::Bandwidth(bandwidth(tree, problems)?),
        "duplicate" => LinkFault::Duplication(probability(tree, problems)?),
        _ => LinkFault::Delay(law(tree, problems)?),
    };
    Some(Disturbance { filter, fault })
}

/// `"n1>n2#17"`.
pub(super) fn message(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<MessageAddress> {
    let written = text(tree, problems)?;
    let address: MessageAddress =
        written.parse().map_err(|error: String| problems.push(explained(tree, &error))).ok()?;
    let ends = [address.from, address.to];
    let problem = |message| tree.problem(message);
    // The services of programs are one further node.
    let has_services = context.subject.is_some_and(|subject| subject.runs_programs());
    let is_service =
        |id: NodeId| has_services && context.nodes.is_some_and(|nodes| id.0 == nodes + 1);
    let is_known = |id| is_service(id) || is_in_run(id, context.nodes, problems, problem);
    ends.into_iter().all(is_known).then_some(address)
}
