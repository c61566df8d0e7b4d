//! One thread measures all process groups, and kills those that exceed a limit.
//!
//! The kernel's resource limits are unsuitable. They count address space, of which the JVM and Go
//! reserve far more than they use. A hard CPU limit cannot be renewed, and Go ignores a soft one.
//! Neither adds up the descendants of a process.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{io, thread};

use rustix::param::clock_ticks_per_second;
use rustix::process::{Pid, RawPid, Signal, kill_process_group};

use super::census::{Census, Usage};
use crate::Limits;
use crate::native::size;

const INTERVAL: Duration = Duration::from_millis(100);

static LEDGER: Mutex<Ledger> = Mutex::new(Ledger { accounts: BTreeMap::new(), watched: false });

struct Ledger {
    accounts: BTreeMap<RawPid, Account>,
    /// Whether the thread runs. It ends when no account is left.
    watched: bool,
}

fn ledger() -> MutexGuard<'static, Ledger> {
    LEDGER.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Enforces the limits of a process group until it is dropped.
#[derive(Debug)]
pub(super) struct Meter(RawPid);

impl Meter {
    pub(super) fn start(group: Pid, limits: Limits) -> io::Result<Self> {
        let mut ledger = ledger();
        if !ledger.watched {
            thread::Builder::new().name("meter".to_owned()).spawn(watch)?;
            ledger.watched = true;
        }
        let account = Account { group, limits, ticks: 0, ticks_at_renewal: 0, excess: None };
        ledger.accounts.insert(group.as_raw_pid(), account);
        Ok(Self(group.as_raw_pid()))
    }

    /// Counts CPU time from the latest measurement on.
    pub(super) fn renew(&self) {
        if let Some(account) = ledger().accounts.get_mut(&self.0) {
            account.ticks_at_renewal = account.ticks;
        }
    }

    /// Why the group was killed, if it was.
    pub(super) fn excess(&self) -> Option<String> {
        ledger().accounts.get(&self.0)?.excess.clone()
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        ledger().accounts.remove(&self.0);
    }
}

struct Account {
    group: Pid,
    limits: Limits,
    ticks: u64,
    ticks_at_renewal: u64,
    excess: Option<String>,
}

impl Account {
    fn enforce(&mut self, usage: &Usage) {
        self.ticks = usage.ticks;
        let seconds = self.ticks.saturating_sub(self.ticks_at_renewal) / clock_ticks_per_second();
        let limit = if usage.threads > self.limits.processes {
            format!("{} processes and threads", self.limits.processes)
        } else if usage.memory > self.limits.memory {
            format!("{} of memory", size(self.limits.memory))
        } else if seconds >= self.limits.cpu_seconds {
            format!("{} s of CPU time", self.limits.cpu_seconds)
        } else {
            return;
        };
        self.excess.get_or_insert(format!("exceeded its limit of {limit}"));
        let _ = kill_process_group(self.group, Signal::KILL);
    }
}

#[expect(clippy::disallowed_methods, reason = "processes use resources in real time")]
fn watch() {
    let mut census = Census::default();
    loop {
        thread::sleep(INTERVAL);
        let usages = census.take(|group| ledger().accounts.contains_key(&group));
        let mut ledger = ledger();
        if ledger.accounts.is_empty() {
            ledger.watched = false;
            return;
        }
        for (group, usage) in usages {
            if let Some(account) = ledger.accounts.get_mut(&group) {
                account.enforce(&usage);
            }
        }
    }
}
