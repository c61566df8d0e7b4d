//! Makes a [`Subject`] of a typed [`Registration`] or [`Definition`].

use std::sync::Arc;

use serde::de::DeserializeOwned;

use orrery_run::Runnable;
use orrery_run::histories::model::Judge;
use orrery_run::protocol::{
    Codec, Definition, Testable, Transferable, definition, definition_with, erased,
};
use orrery_sim::registration::Registration;
use orrery_sim::{Node, Protocol};

use crate::subject::Subject;

/// The protocol registered by `R`, for a [`Registry`](crate::subject::Registry).
pub fn registered<R: Registration>() -> Subject {
    defined(definition::<R>())
}

/// Like [`registered`], with a model of its own for the history of its clients. Scenarios name it as they name those of
/// [`MODELS`](orrery_run::histories::MODELS), and property tests use the same value.
///
/// ```text
/// Cli::new().with(registered_with::<Tickets>(model::own("tickets", Office, input, output)))
/// ```
pub fn registered_with<R: Registration>(
    model: impl Judge<<R::Node as Node>::Protocol> + 'static,
) -> Subject {
    defined(definition_with::<R>(vec![Arc::new(model)], None))
}

/// Like [`registered`], for a protocol that `orrery serve` can also run on real sockets and disks. Its messages and records
/// must implement `Deserialize`.
pub fn servable<R: Registration>() -> Subject
where
    MessageOf<R>: DeserializeOwned,
    RecordOf<R>: DeserializeOwned,
{
    servable_as::<R, MessageOf<R>, RecordOf<R>>()
}

/// Like [`servable`], for a protocol whose `Serialize` leaves something out. Messages travel as `M`, and records are stored as `S`.
pub fn servable_as<R, M, S>() -> Subject
where
    R: Registration,
    M: Transferable<MessageOf<R>>,
    S: Transferable<RecordOf<R>>,
{
    let codec = Codec::new::<<R::Node as Node>::Protocol, M, S>();
    defined(definition_with::<R>(vec![], Some(codec)))
}

type MessageOf<R> = <<<R as Registration>::Node as Node>::Protocol as Protocol>::Message;
type RecordOf<R> = <<<R as Registration>::Node as Node>::Protocol as Protocol>::Record;

/// The subject of a definition, for everything that runs, shrinks and shows a [`Subject`].
pub fn defined<N: Testable>(definition: Arc<dyn Definition<N>>) -> Subject {
    Subject(Runnable::new(erased(definition)))
}
