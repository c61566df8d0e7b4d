//! What only Orrery's other crates need. Nothing here is promised: it can change or go in any release.

pub use crate::monitors::results::{Results, nodes_by};
pub use crate::monitors::words::{
    counted, grouped, inflected, listed, listed_clients, number, of_count, of_mean, of_nodes,
    rough, seconds, span,
};
pub use crate::support::sorting::{sort_by, sort_by_key};
pub use crate::support::summary::Summary;
pub use crate::support::value::difference::{Difference, differences};
pub use crate::support::value::long_map::long_map;
pub use crate::support::value::parts::{Container, Label, Part, Shape};
