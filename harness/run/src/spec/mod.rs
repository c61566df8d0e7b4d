//! What describes a run before it is made.

pub(crate) mod case;
pub(crate) mod checks;
pub mod motif;
pub(crate) mod never;
pub(crate) mod options;
pub(crate) mod plan;
pub(crate) mod settings;
pub(crate) mod state_check;
pub(crate) mod swarm;

pub use case::{Case, CaseError, Clients, Liveness, Narration};
pub use checks::{Checks, Goal, Lasting};
pub use never::Never;
pub use options::{Gauge, Position, RunOptions};
pub use plan::{PlanItem, start_of_episode, start_of_workload, starts_workload};
pub use settings::{Administration, NewVersion, Stated};
pub use state_check::{LogFields, StateCheck};
pub use swarm::{DrawnSwarm, Swarm};
