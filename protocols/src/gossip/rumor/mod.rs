//! Rumor mongering and simple epidemics: one update spreads from one site, in cycles.
//!
//! **Sources:** Demers, section 1.3 (simple epidemics: an infected site spreads the update forever) and 1.4 (complex
//! epidemics: sites lose interest in a rumor). B. Pittel, *On spreading a rumor*, SIAM J. Appl. Math. 47(1), 1987.
//!
//! **System model:** sites have clocks that agree on the cycle, and messages arrive within their cycle. Faults change
//! the numbers but violate no invariant: a site that gets no feedback does not change its state, and one that crashes
//! forgets the update.
//!
//! # The idea
//!
//! A site is *susceptible* until it gets the update, *infective* while it spreads it, and *removed* once it has lost
//! interest. In each cycle a site contacts one random other site to *push* the update, to *pull* it, or both. A site
//! that often contacts others which already know the update loses interest after a while. This needs few messages, but
//! leaves a *residue* of sites that never receive the update. `rules.rs` has these rules, and `site.rs` their variations:
//!
//! | switch | |
//! |---|---|
//! | `mode` | push: infective sites contact others. pull: all sites do, and infective ones answer. push-pull: infective sites push, all others pull |
//! | `feedback` | whether a site hears if its update was needed; blind sites lose interest whatever they meet |
//! | `removal` | after `k` cycles that count, with probability 1/`k` in each of them, or never (a simple epidemic) |
//! | `counting` | whether one needed update sets the counter back |
//! | `knowledge` | what a site knew at the start of the cycle, or what it knows when the update comes: two that reach a site in one cycle are both needed, or only one |
//! | `connection_limit`, `hunt` | how many contacts a site accepts in a cycle; how many further sites a refused one tries in it |
//! | `minimisation` | of two infective sites that meet, only the one with the smaller counter adds one; both, if they are equal |
//!
//! **Kept:** all of that, and who acts when: the sites that were infective at the start of a cycle act in it, the
//! others from the next one on. **Ours:** a cycle is an interval of each site's clock; contacts, answers and feedback
//! are messages in it, so that they show in the debugger and can be lost. A site decides at the end of the cycle
//! whether it remains interested. **Left out:** many updates at a time.
//!
#![doc = include_str!("details.md")]

mod bugs;
mod figure;
mod invariants;
mod message;
mod parameters;
mod registration;
mod rules;
mod site;

pub(crate) use parameters::Mode;
pub use registration::Rumor;
