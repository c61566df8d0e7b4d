//! The models for which a clients' history can be linearizable.

mod steps;

use std::marker::PhantomData;
use std::sync::Arc;

use orrery_check::linearizability::Detail;
use orrery_check::{Entry, EntryKind, History, OperationId, ProcessId};
use orrery_sim::Protocol;
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::HistoryKind;

use crate::histories::history::{self, Judgement};
use crate::histories::reads::Reads;

pub use orrery_check::Model;
pub use steps::{Steps, deterministic, nondeterministic};

/// Checks whether histories of a protocol are linearizable.
pub trait Judge<P: Protocol>: Send + Sync {
    /// The name of the model.
    fn name(&self) -> String;

    /// Whether this history is linearizable; `None` if the name is one of [`MODELS`](history::MODELS), which are
    /// checked elsewhere.
    ///
    /// # Errors
    /// If the model does not know an operation or a response.
    fn judge(&self, history: HistoryRef<'_, P>) -> Option<Result<Judgement, String>>;

    /// Like [`judge`](Self::judge), but the failure needs only its kind, rule, event and time. Shrinking calls this.
    ///
    /// # Errors
    /// If the model does not know an operation or a response.
    fn find_nonlinearizable(
        &self,
        history: HistoryRef<'_, P>,
    ) -> Option<Result<Judgement, String>> {
        self.judge(history)
    }

    /// The same model for a test that states these reads; `None` if it has no use for them.
    #[doc(hidden)]
    fn with_reads(&self, _reads: &Reads) -> Option<Arc<dyn Judge<P>>> {
        None
    }
}

/// A model that [`orrery_check`] provides. It recognizes operations and responses by their names, as `orrery check` does
/// for files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Known(&'static str);

macro_rules! known {
    ($($function:ident $name:literal $about:literal)*) => {
        $(#[doc = $about] pub const fn $function() -> Known { Known($name) })*
    };
}

known! {
    kv "kv" "Keys with values. `Get { key }` responds with `Value(Option<_>)`, `Put { key, value }` and `Append { key, value }` with `Written`, \
        `Cas { key, expected, new }` with `Swapped(bool)`, and `Delete { key }` with `Deleted(bool)`."
    register "register" "One value. `Read` responds with an `Option`, alone or in any variant, and `Write(value)` with anything."
    cas_register "cas-register" "A [`register`] that also has `Cas { expected, new }`, which responds with `Swapped(bool)`."
    set "set" "`Add`, `Remove`, `Contains`, `Read`."
    counter "counter" "`Add`, `Read`."
    mutex "mutex" "`Acquire` and `Release`, each by the client that holds it."
    queue "queue" "`Enqueue`, `Dequeue`, first in, first out."
    bag "bag" "`Enqueue`, `Dequeue`, in any order."
    stack "stack" "`Push`, `Pop`."
}

impl<P: Protocol> Judge<P> for Known {
    fn name(&self) -> String {
        self.0.to_string()
    }

    fn judge(&self, _: HistoryRef<'_, P>) -> Option<Result<Judgement, String>> {
        None
    }
}

/// A model that a test defines.
pub struct Own<P, M, I, O> {
    name: &'static str,
    model: M,
    input: I,
    output: O,
    protocol: PhantomData<fn() -> P>,
}

/// A [`Model`] of the checker, for an object whose responses cannot be listed. `input` and `output` convert operations and responses
/// for it. [`deterministic`] is shorter, and compiles much faster.
pub const fn own<P, M, I, O>(name: &'static str, model: M, input: I, output: O) -> Own<P, M, I, O>
where
    P: Protocol,
    M: Model,
    I: Fn(&P::Operation) -> M::Input,
    O: Fn(&P::Output) -> M::Output,
{
    Own { name, model, input, output, protocol: PhantomData }
}

impl<P, M, I, O> Judge<P> for Own<P, M, I, O>
where
    P: Protocol,
    M: Model + Send + Sync,
    I: Fn(&P::Operation) -> M::Input + Send + Sync,
    O: Fn(&P::Output) -> M::Output + Send + Sync,
{
    fn name(&self) -> String {
        self.name.to_string()
    }

    fn judge(&self, history: HistoryRef<'_, P>) -> Option<Result<Judgement, String>> {
        Some(examine(history, &self.model, &self.input, &self.output, Detail::Explanation))
    }

    fn find_nonlinearizable(
        &self,
        history: HistoryRef<'_, P>,
    ) -> Option<Result<Judgement, String>> {
        Some(examine(history, &self.model, &self.input, &self.output, Detail::Blame))
    }
}

fn examine<P: Protocol, M: Model>(
    history: HistoryRef<'_, P>,
    model: &M,
    input_of: &dyn Fn(&P::Operation) -> M::Input,
    output_of: &dyn Fn(&P::Output) -> M::Output,
    detail: Detail,
) -> Result<Judgement, String> {
    let entries = history.iter().map(|entry| {
        let kind = match &entry.what {
            HistoryKind::Invoke(operation) => EntryKind::Invoke(input_of(operation)),
            HistoryKind::Ok(output) => EntryKind::Ok(output_of(output)),
            HistoryKind::Fail => EntryKind::Fail,
            HistoryKind::Info => EntryKind::Info,
        };
        let process = ProcessId(entry.process.0.into());
        let operation = OperationId(history::number(entry.operation));
        let made = Entry::new(process, operation, entry.time.as_nanos(), kind);
        let made = made.at_event(entry.event);
        match entry.node {
            Some(node) => made.on_node(node.0),
            None => made,
        }
    });
    let converted = History::from_entries(entries.collect::<Vec<_>>());
    let names =
        || history.iter().map(|it| history::client_name(it.process, it.operation)).collect();
    let judged = converted.map(|history| history::judged(&history, model, detail, &names));
    judged.map_err(|error| error.to_string())
}
