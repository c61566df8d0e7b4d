//! The names that a protocol declares, as one value.

use orrery_sim::base::Base;
use orrery_sim::buggify::Site;
use orrery_sim::registration::{NodeLimit, Registration, Statistic};
use orrery_sim::{Node, Topology, Vocabulary};

use crate::protocol::definition::Definition;

/// What a protocol declares. Each field is the item of [`Registration`] with the same name.
#[derive(Clone, Copy, Default)]
pub struct ProtocolInfo {
    pub(super) vocabulary: Option<Vocabulary>,
    pub(super) base: Option<&'static Base>,
    pub(super) probes: &'static [&'static str],
    pub(super) sites: &'static [Site],
    pub(super) moments: &'static [&'static str],
    pub(super) administrative: &'static [&'static str],
    pub(super) statistics: &'static [Statistic],
    pub(super) part_statistics: &'static [Statistic],
    pub(crate) needed_topology: Option<Topology>,
    /// As [`Registration::node_limit`].
    pub node_limit: NodeLimit,
    /// As [`Registration::HAS_CLIENT_NODES`].
    pub has_client_nodes: bool,
    /// As [`Registration::INVARIANTS`].
    pub invariants: &'static [(&'static str, &'static str)],
}

impl ProtocolInfo {
    pub(super) fn of<R: Registration>(parameters: &R::Parameters) -> Self {
        Self {
            vocabulary: R::VOCABULARY.map(|declared| Vocabulary {
                administrative: R::ADMINISTRATIVE,
                probes: R::PROBES,
                ..declared
            }),
            base: R::BASE,
            probes: R::PROBES,
            sites: R::SITES,
            moments: R::MOMENTS,
            administrative: R::ADMINISTRATIVE,
            statistics: R::STATISTICS,
            part_statistics: R::PART_STATISTICS,
            needed_topology: R::needed_topology(parameters),
            node_limit: R::node_limit(parameters),
            has_client_nodes: R::HAS_CLIENT_NODES,
            invariants: R::INVARIANTS,
        }
    }

    /// A user's definition may give each part by a method of its own.
    pub(super) fn of_definition<N: Node>(definition: &dyn Definition<N>) -> Self {
        Self {
            vocabulary: definition.vocabulary(),
            base: definition.base(),
            probes: definition.probes(),
            sites: definition.sites(),
            moments: definition.moments(),
            administrative: definition.administrative(),
            statistics: definition.statistics(),
            part_statistics: definition.part_statistics(),
            needed_topology: definition.info().needed_topology,
            node_limit: definition.info().node_limit,
            has_client_nodes: definition.info().has_client_nodes,
            invariants: definition.info().invariants,
        }
    }
}
