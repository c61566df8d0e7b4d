//! The Rust port of Porcupine, on the same histories of a register.

use std::collections::BTreeMap;
use std::hint::black_box;
use std::time::Duration;

use orrery_check::EntryKind;
use orrery_check::register::{Input, Output};
use porcupine_rs::{CheckResult, Model, Operation, check_operations_timeout};

use crate::Task;
use crate::linear::Workload;

/// The search has no other limit, and its memory grows all the time.
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone, Debug)]
struct Register;

impl Model for Register {
    type State = Option<i64>;
    type Op = (Input<i64>, Output<i64>);
    type Metadata = ();

    fn init() -> Option<i64> {
        None
    }

    fn step(state: &Option<i64>, (input, output): &Self::Op) -> (bool, Option<i64>) {
        match input {
            Input::Read => (*output == Output::Value(*state), *state),
            Input::Write(new) => (true, Some(*new)),
            Input::Cas { expected, new } => {
                let swaps = *state == Some(*expected);
                let next = if swaps { Some(*new) } else { *state };
                (*output == Output::Swapped(swaps), next)
            }
        }
    }
}

pub(crate) fn task(workload: Workload) -> Result<Task, String> {
    let mut invocations = BTreeMap::new();
    let mut operations: Vec<Operation<Register>> = Vec::new();
    for (index, entry) in workload.entries().into_iter().enumerate() {
        match entry.kind {
            EntryKind::Invoke(input) => drop(invocations.insert(entry.process, (index, input))),
            EntryKind::Ok(output) => {
                let (invoked, input) = invocations.remove(&entry.process).expect("an invocation");
                operations.push(Operation {
                    client_id: None,
                    call_time: invoked as i64,
                    return_time: index as i64,
                    op: (input, output),
                    metadata: None,
                });
            }
            EntryKind::Fail | EntryKind::Info => unreachable!("each generated operation succeeds"),
        }
    }
    match check_operations_timeout(&operations, TIMEOUT) {
        CheckResult::Ok => {}
        CheckResult::Unknown => return Err(format!("no verdict in {TIMEOUT:?}")),
        CheckResult::Illegal => return Err(String::from("the wrong verdict")),
    }
    Ok(Task::new(move || _ = black_box(porcupine_rs::check_operations(&operations))))
}
