//! All tests of the checkers, in one program: each program would compile the checkers for its models again.

mod aggregates;
mod agreement;
mod appends;
mod blame;
mod causal;
mod causal_scale;
mod checking_page;
mod entries;
mod evidence;
mod files;
mod format_laws;
mod formats;
mod hierarchy;
mod jepsen;
mod manifest;
mod memory;
mod models;
mod monitors;
mod own_histories;
mod plain;
mod random;
mod recorded;
mod scale;
mod sentences;
mod sequential;
mod sessions;
mod stories;
mod subjects;
mod transactions;

/// The number of random histories: an eighth of `all`, unless `ORRERY_ALL` is set or `ORRERY_CASES` gives the number.
#[expect(clippy::disallowed_methods, reason = "how much to test is no part of a run")]
fn cases<N: std::str::FromStr + From<u8> + std::ops::Div<Output = N>>(all: N) -> N {
    let usual = all / N::from(sample(8, 1));
    std::env::var("ORRERY_CASES").ok().and_then(|cases| cases.parse().ok()).unwrap_or(usual)
}

/// The size of a long test: `few`, or `all` if `ORRERY_ALL` is set.
#[expect(clippy::disallowed_methods, reason = "how much to test is no part of a run")]
fn sample<T>(few: T, all: T) -> T {
    if std::env::var_os("ORRERY_ALL").is_some() { all } else { few }
}

/// Whether a history satisfies the definition of its rule, if only because nothing in it could be wrong.
fn is_valid(report: &orrery_check::Report) -> bool {
    report.holds()
        || matches!(&report.finding, orrery_check::Finding::Unknown(why) if why.is_vacuous())
}
