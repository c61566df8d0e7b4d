//! The goal that fields become equal at all members.

use orrery_sim::erased::AnyNode;
use orrery_sim::{NodeId, SimTime, WorldRef};

use super::fields;
use super::members::Cluster;
use crate::faults::swarm;
use crate::protocol::definition::Watch;
use crate::spec::case::Case;

/// Watches for a state in which the members that are up have equal fields.
#[derive(Clone)]
pub(crate) struct Convergence {
    paths: Vec<String>,
    /// The fields that list the members.
    members: Vec<String>,
    outside: Vec<NodeId>,
    /// Why they were not equal when it was last asked.
    difference: Option<String>,
}

impl Convergence {
    pub(crate) fn new(paths: &[String], case: &Case) -> Self {
        Self {
            paths: paths.to_vec(),
            members: case.checks.administration.members.clone(),
            outside: swarm::outside(case),
            difference: None,
        }
    }
}

/// Compares the field at `path`. The error says why it has not converged.
fn compare(path: &str, members: &[(NodeId, &AnyNode)]) -> Result<(), String> {
    let value = |node| fields::value(node, path).map(fields::sorted);
    let [(first, node), others @ ..] = members else { return Err("no member is up".into()) };
    if members.iter().all(|(_, node)| fields::is_absent(node, path)) {
        return Err(format!("no member shows `{path}`"));
    }
    let expected = value(node)?;
    if let Some(reason) = fields::why_opaque(path, &expected) {
        return Err(reason);
    }
    for (id, node) in others {
        let found = value(node)?;
        if found != expected {
            let (part, one, other) = fields::difference(path.into(), &expected, &found);
            let [one, other] = [one, other].map(fields::quoted);
            return Err(format!("`{part}` is {one} at {first}, but {other} at {id}"));
        }
    }
    Ok(())
}

impl Watch for Convergence {
    fn sees(&mut self, world: WorldRef<'_, AnyNode>, _: SimTime) -> bool {
        let cluster =
            Cluster { world: world.whole(), fields: &self.members, outside: &self.outside };
        let members = cluster.members().into_iter();
        let up: Vec<_> = members.filter_map(|id| Some((id, cluster.node(id)?))).collect();
        self.difference = self.paths.iter().find_map(|path| compare(path, &up).err());
        self.difference.is_none()
    }

    fn reason(&self) -> Option<&str> {
        self.difference.as_deref()
    }

    fn copy(&self) -> Box<dyn Watch> {
        Box::new(self.clone())
    }
}
