//! Averaging by gossip: every site finds the mean of all sites' values, without a central site that collects them.
//!
//! **Sources:** D. Kempe, A. Dobra and J. Gehrke, *Gossip-Based Computation of Aggregate Information*, FOCS 2003, cited
//! as "Kempe": push-sum. M. Jelasity, A. Montresor and O. Babaoglu, *Gossip-based aggregation in large dynamic
//! networks*, ACM TOCS 23(3), 2005, cited as "Jelasity": pairwise averaging.
//!
//! **System model:** sites have clocks that agree on the cycle. Messages may be delayed and overtaken, but none is lost
//! or duplicated, and no site crashes, because the messages in flight contain a part of what is averaged.
//!
//! # The idea
//!
//! *Push-sum:* a site has a sum and a weight, and its estimate is their quotient. In each cycle it keeps half of both
//! and sends the other half to a random site, which adds them to its own. The totals never change, so all quotients
//! approach the mean.
//!
//! *Pairwise:* a site asks a random other site, and both replace their values by the mean. This exchange must be
//! atomic, so a site refuses other requests while it waits for a response.
//!
//! **Kept:** all of that; the orders of pairwise averaging that Jelasity compares: every site asks once per cycle, or
//! at random times, or all are matched in pairs twice per cycle. **Ours:** integers, of which no unit is lost: what
//! does not divide by two stays with one of both, so that *mass conservation* is an identity; partners are always
//! others; refusals. **Left out:** other aggregates, restarts of the protocol in epochs, sites that come and go.
//!
#![doc = include_str!("details.md")]

mod bugs;
mod figure;
mod invariants;
mod message;
mod outcome;
mod parameters;
mod registration;
mod site;

pub use registration::Averaging;
