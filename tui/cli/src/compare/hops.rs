//! Gives the clients of all protocols the same hops.
//!
//! A client of Raft reaches a server directly. A client of primary-backup asks a node of its own, which sends the request over the
//! network. With 10 ms for each message, the same write would take 20 ms in the first and 40 ms in the second. So in a comparison, the
//! links of such nodes take no time and lose nothing, and their request and response do not count as messages.

use orrery_scenarios::Override;

use crate::args::Which;
use crate::resolve::{Resolved, resolve};
use crate::{Cli, CliError};

/// A request and its response.
const MESSAGES_OF_CLIENT: f64 = 2.0;

/// The run that `which` names, with clients that reach their servers at once. An override does that, so that a token repeats the run.
pub(super) fn resolve_with_direct_clients(
    cli: &Cli,
    mut which: Which,
) -> Result<Resolved, CliError> {
    let resolved = resolve(cli, &which)?;
    let Resolved { subject, case, .. } = &resolved;
    // A scenario with links of its own has said where its clients are.
    let has_own_links = !case.links.overrides.is_empty() || case.links.geography.is_some();
    if !has_client_nodes(&resolved) || has_own_links {
        return Ok(resolved);
    }
    let definition = subject.definition().with(&case.parameters).map_err(CliError::Input)?;
    let nodes: Vec<String> =
        definition.entries(case.nodes).iter().map(|id| format!("'{id}'")).collect();
    let nodes = nodes.join(",");
    let value = format!("[{{from=[{nodes}],to='all',both=true,latency='0s',loss='0%'}}]");
    which.set.insert(0, Override { key: String::from("links"), value });
    resolve(cli, &which)
}

/// The messages of one operation, without those between a client's node and the servers.
#[expect(clippy::float_arithmetic, reason = "a printed decimal")]
pub(super) fn messages_of_servers(resolved: &Resolved, messages: f64) -> f64 {
    if has_client_nodes(resolved) { (messages - MESSAGES_OF_CLIENT).max(0.0) } else { messages }
}

fn has_client_nodes(resolved: &Resolved) -> bool {
    resolved.subject.definition().info().has_client_nodes
}
