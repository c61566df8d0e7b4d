//! Spatial distributions: sites choose nearby partners more often than distant ones (Demers, section 3).

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{Context, NodeId};

use crate::shared::neighbours;

use super::registration::Database;

/// The weight of a partner at distance 1.
const UNIT: u64 = 1 << 40;

/// The layout of the sites.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Space {
    /// All at the same distance.
    #[default]
    Uniform,
    /// In a row, `n1` at one end.
    Line,
    /// In a circle.
    Ring,
    /// A square grid, filled row by row, with Manhattan distances.
    Grid,
}

impl Space {
    /// The distance between two sites; 1 if all have the same.
    pub fn distance(self, a: NodeId, b: NodeId, nodes: u32) -> u32 {
        let apart = a.0.abs_diff(b.0);
        match self {
            Self::Uniform => 1,
            Self::Line => apart,
            Self::Ring => apart.min(nodes - apart),
            Self::Grid => {
                let side = (nodes - 1).isqrt() + 1;
                let place = |id: NodeId| ((id.0 - 1) / side, (id.0 - 1) % side);
                let ((row, column), (other_row, other_column)) = (place(a), place(b));
                row.abs_diff(other_row) + column.abs_diff(other_column)
            }
        }
    }

    /// The relative weight of a partner at that distance.
    fn weight(distance: u32, exponent: u32) -> u64 {
        let power = u64::from(distance).checked_pow(exponent).unwrap_or(u64::MAX);
        (UNIT / power.max(1)).max(1)
    }

    /// A partner among the neighbours.
    pub(crate) fn partner(self, exponent: u32, ctx: &mut Context<'_, Database>) -> NodeId {
        if self == Self::Uniform {
            return neighbours::random(ctx);
        }
        self.partner_except(&BTreeSet::new(), exponent, ctx)
    }

    /// So many different partners, or all neighbours if there are fewer.
    pub(super) fn partners(
        self,
        count: u32,
        exponent: u32,
        ctx: &mut Context<'_, Database>,
    ) -> BTreeSet<NodeId> {
        let mut partners = BTreeSet::from([self.partner(exponent, ctx)]);
        for _ in 1..neighbours::count(ctx).min(count.into()) {
            let next = self.partner_except(&partners, exponent, ctx);
            partners.insert(next);
        }
        partners
    }

    fn partner_except(
        self,
        taken: &BTreeSet<NodeId>,
        exponent: u32,
        ctx: &mut Context<'_, Database>,
    ) -> NodeId {
        let me = ctx.id();
        let nodes = ctx.node_count();
        let weight = |other: NodeId| {
            if taken.contains(&other) {
                0
            } else {
                Self::weight(self.distance(me, other, nodes), exponent)
            }
        };
        let total = ctx.neighbours().map(weight).sum();
        let mut rest = ctx.below(total);
        let is_it = |other: &NodeId| {
            let weight = weight(*other);
            let is_it = rest < weight;
            rest = rest.saturating_sub(weight);
            is_it
        };
        ctx.neighbours().find(is_it).expect("what is drawn is below the sum of all weights")
    }
}
