//! The list of all versions of the stores, and the hunt in one.

use std::ops::ControlFlow;
use std::sync::Arc;

use orrery_harness::hunt::Method;
use orrery_search::hunt::Search;
use orrery_harness::report::Failure;
use orrery_harness::{Case, Subject};

use crate::store::property_test;
use crate::{Result, caspaxos, keyspace, oplog};

/// A store with one mistake or none.
pub struct Version {
    pub name: &'static str,
    pub is_correct: bool,
    pub subject: Subject,
    pub case: Case,
}

pub struct Find {
    pub events: u64,
    pub method: Method,
}

pub fn all() -> Vec<Version> {
    use caspaxos::Mistake::{
        AcceptWithoutPromise, EarlyRetryResponse, StalePromise, UnsyncedPromise,
    };
    use keyspace::Mistake::{
        AcceptorCountedTwice, EarlyRead, GrantAfterRestart, SnapshotWithoutSessions,
    };
    use oplog::Mistake::{EarlierTermCommit, ForgottenVote, LongestLogWins, RollbackInMemory};

    let caspaxos = |mistake| property_test::<caspaxos::Replica>(mistake, 3).built();
    let oplog = |mistake| property_test::<oplog::Member>(mistake, 3).built();
    let keyspace = |mistake, nodes| property_test::<keyspace::Server>(mistake, nodes).built();
    let versions = vec![
        ("caspaxos/unsynced-promise", caspaxos(Some(UnsyncedPromise))),
        ("caspaxos/accept-without-promise", caspaxos(Some(AcceptWithoutPromise))),
        ("caspaxos/early-retry-response", caspaxos(Some(EarlyRetryResponse))),
        ("caspaxos/stale-promise", caspaxos(Some(StalePromise))),
        ("caspaxos/correct", caspaxos(None)),
        ("oplog/longest-log-wins", oplog(Some(LongestLogWins))),
        ("oplog/forgotten-vote", oplog(Some(ForgottenVote))),
        ("oplog/earlier-term-commit", oplog(Some(EarlierTermCommit))),
        ("oplog/rollback-in-memory", oplog(Some(RollbackInMemory))),
        ("oplog/correct", oplog(None)),
        ("keyspace/grant-after-restart", keyspace(Some(GrantAfterRestart), 3)),
        ("keyspace/early-read", keyspace(Some(EarlyRead), 3)),
        ("keyspace/snapshot-without-sessions", keyspace(Some(SnapshotWithoutSessions), 3)),
        ("keyspace/correct", keyspace(None, 3)),
        ("keyspace-5/acceptor-counted-twice", keyspace(Some(AcceptorCountedTwice), 5)),
        ("keyspace-5/correct", keyspace(None, 5)),
    ];
    let versions = versions.into_iter().map(|(name, (subject, case))| Version {
        name,
        is_correct: name.ends_with("/correct"),
        subject,
        case,
    });
    versions.collect()
}

impl Version {
    /// Hunts on one core. A failure that is not of the history, such as a panic, is an error.
    pub fn hunt(&self, seed: u64, events: u64, methods: &[Method]) -> Result<Option<Find>> {
        let definition = self.subject.definition();
        let worlds = |_| Ok(self.case.clone());
        let mut search = Search::new(&*definition, &worlds).seed(seed).events(events).jobs(1);
        if !methods.is_empty() {
            search = search.methods(methods);
        }
        let (coverage, found) = search.run(&mut |_| ControlFlow::Continue(()))?;
        let Some(found) = found else { return Ok(None) };
        if !found.failure().is_some_and(Failure::is_of_history) {
            let failure = found.failure().map(Failure::headline).unwrap_or_default();
            return Err(format!("{} fails, but not by its history: {failure}", self.name).into());
        }
        Ok(Some(Find { events: coverage.events(), method: found.method() }))
    }
}
