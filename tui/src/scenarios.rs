//! Scenario files, their catalogue, and the tokens of runs. The crate `orrery-scenarios` has the same names.

#[cfg(feature = "builtin")]
pub use orrery_scenarios::registry;
pub use orrery_scenarios::{
    Catalogue, Fitted, Override, OverrideError, PlanFile, PlanFileError, Resolved, Revised,
    Scenario, ScenarioError, ScenarioErrors, Token, TokenError, WriteError, starter_protocol,
    write_case, write_test_scenario,
};
