//! Replicates a data type of a library by updates and by states, and checks that its replicas converge.

#![allow(dead_code, unused_imports, reason = "each library uses a part of this")]

mod node;
mod properties;
mod updates;

use orrery_sim::{Data, NodeId};
use serde::Serialize;
use serde::de::DeserializeOwned;

pub use properties::{SAME_VALUE, Test, convergence, must_find};
pub use updates::{Update, Updates};

/// One replica of the library's data type.
pub trait Library: Sized + Send + Sync + 'static {
    type Config: Data + Copy;
    type Edit: Data + DeserializeOwned;

    fn new(config: Self::Config, id: NodeId, incarnation: u32) -> Self;

    /// Makes an edit, and returns its update. `None` means that the edit has changed nothing.
    fn edit(&mut self, edit: &Self::Edit) -> Outcome<Option<Vec<u8>>>;

    fn apply(&mut self, update: &[u8]) -> Outcome<()>;

    /// Encodes the state. Each update that this replica lacks, or that is yet to be made, comes after `stable`.
    fn save(&self, stable: Option<&Update<Self::Edit>>) -> Outcome<State>;

    /// Gives a new replica the state that was saved.
    fn load(&mut self, state: &State) -> Outcome<()>;

    /// Adds the state of another replica.
    fn merge(&mut self, state: &State) -> Outcome<()>;

    /// What a user sees. Equal values must give equal texts.
    fn value(&self) -> String;

    /// Checks the replica against all updates that it was given. None of them waits for another.
    fn check(&self, updates: &Updates<Self::Edit>) -> Outcome<()>;
}

/// An encoded state, in as many parts as the library needs.
pub type State = Vec<Vec<u8>>;

pub type Outcome<T> = Result<T, Error>;

/// Each kind of error violates a property of its own, so that a frequent one hides no other.
pub struct Error {
    pub property: &'static str,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Setup<C> {
    pub library: C,
    pub sends: Sends,
    pub order: Order,
}

/// What the nodes send each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Sends {
    Updates,
    States,
    Both,
}

/// The order in which a node gives updates to the library. It drops one that comes too early, and asks for it again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Order {
    /// As they arrive.
    Any,
    /// Each after the earlier ones of its author.
    Source,
    /// Each after all that its author had.
    Causal,
}
