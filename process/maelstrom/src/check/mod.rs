//! Judges a history by the rules of its workload.
//!
//! A shrinker removes and moves operations freely. So no checker assumes that a history came from
//! the generators: values may repeat, and only the time of a read determines whether it is final.

mod availability;
mod bridge;
mod counter;
mod cycle;
mod elle;
mod finals;
mod jepsen;
mod kafka;
mod lin_kv;
mod origin;
mod report;
mod set;
mod txn;
mod write_cycles;

use std::collections::BTreeMap;

use crate::json::{Atom, brief, int, kind};
use crate::{Extent, Finding, Operation, Test, Workload};

use finals::Finals;
pub(crate) use finals::is_update;
use report::violated;
pub(crate) use report::{call, describe};

/// The result of a check. The error is a finding other than [`Finding::Holds`].
type Checked<T = ()> = Result<T, Finding>;

/// Like [`Test::judge`], if clients ask only the nodes in `entries`. The other nodes need not answer a final read.
pub fn judge_with_entries(
    test: &Test,
    history: &[Operation],
    extent: Extent,
    entries: Option<&[u32]>,
) -> Finding {
    test.check(history, extent, entries).err().unwrap_or(Finding::Holds)
}

impl Test {
    /// Judges a history whose operations are in the order of their invocations.
    pub fn judge(&self, history: &[Operation], extent: Extent) -> Finding {
        judge_with_entries(self, history, extent, None)
    }

    /// Returns how long each element of `broadcast` or `g-set` took to become stable, sorted.
    ///
    /// The latency starts when the element is first acknowledged or read. It ends at the invocation
    /// of the last read that lacks the element. An element that the last read lacks has none.
    pub fn stable_latencies(&self, history: &[Operation]) -> Vec<u64> {
        match self.workload {
            Workload::Broadcast | Workload::GSet => {
                set::stable_latencies(self, &jepsen::recorded(self, history))
            }
            _ => Vec::new(),
        }
    }

    fn check(&self, history: &[Operation], extent: Extent, entries: Option<&[u32]>) -> Checked {
        self.validate().map_err(Finding::Unknown)?;
        let (original, history) = (history, &*jepsen::recorded(self, history));
        history.iter().try_for_each(|operation| self.check_form(operation))?;
        let finals = Finals::new(self, history, extent, entries);
        let rules = match self.workload {
            _ if history.is_empty() => Ok(()),
            Workload::Echo => echo(history),
            Workload::UniqueIds => unique_ids(history),
            Workload::Broadcast | Workload::GSet => set::check(self, history, &finals),
            Workload::GCounter | Workload::PnCounter => counter::check(self, history, &finals),
            Workload::LinKv => lin_kv::check(self, history),
            Workload::Kafka => kafka::check(self, history, &finals),
            Workload::TxnRwRegister if self.as_maelstrom => elle::check(self, history, extent),
            Workload::TxnListAppend | Workload::TxnRwRegister => txn::check(self, history, &finals),
        };
        let Extent::Whole { healed_at } = extent else { return rules };
        if self.as_maelstrom {
            let successes = jepsen::successes(self, history, original);
            return worst([rules, successes, availability::share(self, history)]);
        }
        worst([
            availability::evidence(history, healed_at),
            rules,
            availability::share(self, history),
            availability::of_echoes(self, history, healed_at),
        ])
    }

    fn check_form(&self, operation: &Operation) -> Checked {
        let (request, reply) = (&operation.request, operation.reply());
        self.check_request(request).map_err(Finding::Unknown)?;
        let may_differ = self.as_maelstrom && self.workload == Workload::TxnRwRegister;
        if !operation.is_ok()
            || (may_differ && self.fits_schema(request, reply))
            || (kind(reply) == "error" && self.is_answer(request, int(&reply["code"])))
        {
            return Ok(());
        }
        self.check_reply(request, reply).map_err(|right| {
            violated("well-formed replies", format!("expected {right}"), operation, &[])
        })
    }
}

/// Returns the first violation, or else the first unknown result.
fn worst(results: impl IntoIterator<Item = Checked>) -> Checked {
    let mut so_far = Ok(());
    for result in results {
        if matches!(result, Err(Finding::Violated(_))) {
            return result;
        }
        so_far = so_far.and(result);
    }
    so_far
}

/// Returns the operations of one type.
fn of_kind<'a>(history: &'a [Operation], name: &str) -> impl Iterator<Item = &'a Operation> {
    history.iter().filter(move |operation| kind(&operation.request) == name)
}

/// Returns the acknowledged operations of one type, in the order of their replies.
fn answered<'a>(history: &'a [Operation], name: &str) -> Vec<&'a Operation> {
    let mut operations: Vec<_> =
        of_kind(history, name).filter(|operation| operation.is_ok()).collect();
    operations.sort_by_key(|operation| operation.end().position);
    operations
}

fn echo(history: &[Operation]) -> Checked {
    for operation in answered(history, "echo") {
        let (sent, returned) = (&operation.request["echo"], &operation.reply()["echo"]);
        if sent != returned {
            let what =
                format!("{} returned {}, not {}", operation.server(), brief(returned), brief(sent));
            return Err(violated("exact echoes", what, operation, &[]));
        }
    }
    Ok(())
}

fn unique_ids(history: &[Operation]) -> Checked {
    let mut owners = BTreeMap::new();
    for operation in answered(history, "generate") {
        let id = &operation.reply()["id"];
        if let Some(first) = owners.insert(Atom::of(id), operation) {
            let what = format!("the id {} was returned twice", brief(id));
            return Err(violated("unique ids", what, operation, &[first]));
        }
    }
    Ok(())
}
