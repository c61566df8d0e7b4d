//! Converts between released types and the private types of the core.
//!
//! Users' programs build released structs field by field, and match on all variants of released enums. So these types cannot grow.
//! The code that runs and searches works with private types, and converts where a public function begins or ends.
//!
//! | released type | type of the core | converted in |
//! |---|---|---|
//! | `Case`, `Checks` | `RunSpec`, `CheckSpec` (`harness/src/run/spec/mod.rs`) | `harness/src/compat/case.rs`, `checks.rs` |
//! | `Failure`, whose facts are text | `Finding`, `Fact` (`harness/src/run/verdict/finding.rs`) | `harness/src/compat/failure.rs`, `fact.rs` |
//! | `Action`, `Item` | `EngineAction`, `EngineItem` (`sim/src/faults/plan/engine.rs`) | `sim/src/faults/compat.rs` |
//! | `Subject` | `Definition`; the shrinker asks through `Tested` | `harness/src/registered.rs`, `harness/src/compat/shrink.rs` |
//! | `Row` | the engine's `Step` | `harness/src/view/events/describe`, and back in `harness/src/compat/row.rs` |
//!
//! The *core* is `run`, `explore`, and `adversary`, `hunt`, `saved` and `shrink` in `find`. The test of layers forbids it to import
//! `Case`, `Checks`, `Failure`, `Subject` or `Row`, except in the modules with public entry points, which that test lists.
//! Sweeps, property tests and sessions keep `Case`. They pass it to a `Subject` or return it from a `Session`, and users may
//! implement both traits.
//!
//! A released type carries some newer data in its strings and lists. Only a crate's module `compat` knows these encodings. It adds
//! typed methods to the released types, and all other code uses those methods. Programs and stored files depend on the encodings, so
//! they never change.
//!
//! | place | what it also holds |
//! |---|---|
//! | `Checks::always` | conformance, oracles, harmless suspects, lasting goals, the rules over fields and events, administrative requests, the fields of the members, goals of convergence, and ignored rules |
//! | `Swarm::counts` | the number of aimed faults, and the settings of an adaptive swarm |
//! | `Case::parameters` | the new version |
//! | `Action::Fire` | an upgrade, a rollback or a termination |
//! | the texts of a `Failure` | its kind, and the events, quotations and calls in its facts |
//! | the texts of a `Row` | the kinds of its effects, and the details of its fault |
//! | `PredicateError::help` | the name that was meant |
//! | Maelstrom's operations | an unknown node |

pub(crate) mod case;
mod checks;
mod counterexample;
pub(crate) mod effect;
pub(crate) mod fact;
pub(crate) mod failure;
pub(crate) mod history;
mod row;
pub(crate) mod run;
pub(crate) mod shrink;
pub(crate) mod subject;
