//! A database replicated at all sites by direct mail, rumors and anti-entropy, with death certificates for what is
//! deleted.
//!
//! **Source:** Demers: 1.1 (the database and its timestamps), 1.2 (direct mail), 1.3 (anti-entropy, checksums, recent
//! update lists, peel back), 1.4 (rumors), 1.5 (backing up), 2 (deletion and death certificates), 3 (spatial
//! distributions). Comparison by hash trees: R. Merkle, *A digital signature based on a conventional encryption
//! function*, CRYPTO 1987, as in the paper on Dynamo, SOSP 2007, section 4.7.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links, wall clocks that roughly
//! agree: an update with an older timestamp loses.
//!
//! # The idea
//!
//! Every site has a copy of the whole database. For each key it has an item and the timestamp of its update, and the
//! newer timestamp wins. Updates are sent to all sites by *mail*, or spread as a *rumor* until most sites know them.
//! Both may miss some sites. *Anti-entropy* misses none: each site regularly compares its whole database with that of a
//! random other site, and both keep what is newer. Comparing everything is expensive if almost everything is equal, so
//! there are four ways to compare.
//!
//! A deleted key must not simply be removed, because anti-entropy would restore it. So a *death certificate* spreads
//! like any other update. It cannot be kept forever. After `tau_1` all sites drop it except a few *retention sites*,
//! which keep it *dormant* for `tau_2`. If an obsolete item reaches a dormant certificate, the certificate is
//! reactivated with a new activation timestamp and spreads again.
//!
//! **Kept:** all of that. **Ours:** the site where a delete happens is one of its retention sites; an update is newer
//! than what its site has, whatever the clock shows; an update is durable before other sites receive it; the hash tree,
//! which is newer than the paper. **Left out:** compaction of the journal, several updates per mail, the topology of
//! the Xerox internet.
//!
//! A dormant certificate is no part of the database, of checksums or of comparisons. A reactivated one keeps its original
//! timestamp, so it deletes no later value. Without a copy at the site of the delete, an outage longer than `tau_1` could
//! leave none at all.
//!
//! # Invariants
//!
//! | name | statement |
//! |---|---|
//! | No Creation | a client wrote each item that a site has, with the same timestamp |
//! | Newer Wins | an item is replaced only by a newer one, unless it is an expired certificate |
//! | Convergence | once nothing has happened for 2 ⌈log₂ *n*⌉ + 30 comparisons of each site, all sites have the same values. With a `space`, each adopted entry starts the count again, up to this number times the greatest distance from `n1` |
//! | No Resurrection | none of the values on which the sites converge was deleted |

mod base;
mod bugs;
mod compare;
mod entry;
mod figure;
mod invariants;
mod message;
mod parameters;
mod registration;
mod site;
mod space;
mod units;

use entry::Entry;
use message::{Means, Note};
pub use parameters::{Distribution, Parameters};
pub use registration::Database;
use site::Site;
pub use space::Space;
