//! Tests in one program: each program links everything.

mod agreement;
mod aimed;
mod answers;
mod broadcast_clocks_byzantine;
mod catalogue;
mod conformance;
mod crashes;
mod damage;
mod explore;
mod golden;
mod invariants;
mod lasting;
mod lessons;
mod monitors;
mod rare;
mod recordings;
mod reference;
mod schema;
mod shrunk;
mod time_travel;

/// Whether the tests over all protocols take every case, and not a sample.
#[expect(clippy::disallowed_methods, reason = "it decides which runs are made, not what happens")]
fn tests_all() -> bool {
    std::env::var_os("ORRERY_ALL").is_some()
}
