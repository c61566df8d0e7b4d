//! A value of `crdts` as a replica. The test chooses its type when it runs, so that all types share one node.

use std::fmt::Debug;

use orrery_sim::NodeId;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::model::{self, Edit};
use crate::nested::{Actor, MapOf, Nested, Register, Set};
use crate::replicas::{Error, Library, Outcome, State, Update, Updates};

pub const VALID_OPERATIONS: &str = "validate_op accepts operations in order";
pub const VALID_STATES: &str = "validate_merge accepts the states of others";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Shape {
    Set,
    Register,
    MapOfSets,
    MapOfRegisters,
    MapOfMapsOfSets,
    MapOfMapsOfRegisters,
}

impl Shape {
    pub const fn maps(self) -> usize {
        match self {
            Self::Set | Self::Register => 0,
            Self::MapOfSets | Self::MapOfRegisters => 1,
            Self::MapOfMapsOfSets | Self::MapOfMapsOfRegisters => 2,
        }
    }

    pub const fn has_registers(self) -> bool {
        matches!(self, Self::Register | Self::MapOfRegisters | Self::MapOfMapsOfRegisters)
    }

    fn empty(self) -> Box<dyn Value> {
        match self {
            Self::Set => Box::new(Set::new()),
            Self::Register => Box::new(Register::new()),
            Self::MapOfSets => Box::new(MapOf::<Set>::new()),
            Self::MapOfRegisters => Box::new(MapOf::<Register>::new()),
            Self::MapOfMapsOfSets => Box::new(MapOf::<MapOf<Set>>::new()),
            Self::MapOfMapsOfRegisters => Box::new(MapOf::<MapOf<Register>>::new()),
        }
    }
}

/// Any of the types, with encoded operations and states.
trait Value: Send + Sync {
    fn edit(&mut self, edit: &Edit, actor: Actor) -> Option<Vec<u8>>;
    fn apply_bytes(&mut self, operation: &[u8]) -> Outcome<()>;
    fn merge_bytes(&mut self, state: &[u8]) -> Outcome<()>;
    fn save(&self) -> Vec<u8>;
    fn load(&mut self, state: &[u8]);
    fn show(&self) -> String;
    fn check(&self, updates: &Updates<Edit>, overwrites: bool) -> Outcome<()>;
}

impl<T> Value for T
where
    T: Nested + Serialize + DeserializeOwned + Send + Sync,
    T::Op: Serialize + DeserializeOwned,
{
    fn edit(&mut self, edit: &Edit, actor: Actor) -> Option<Vec<u8>> {
        let operation = match edit {
            Edit::Write(path) => self.write(path, self.context(path, actor)),
            Edit::Remove(path) => self.remove(path, self.context(path, actor))?,
        };
        let bytes = encode(&operation);
        self.apply(operation);
        Some(bytes)
    }

    /// Applies an operation even if the validation refuses it, so that the other properties are still tested.
    fn apply_bytes(&mut self, operation: &[u8]) -> Outcome<()> {
        let operation = decode(operation);
        let verdict = self.validate_op(&operation).map_err(violates(VALID_OPERATIONS));
        self.apply(operation);
        verdict
    }

    fn merge_bytes(&mut self, state: &[u8]) -> Outcome<()> {
        let other = decode(state);
        let verdict = self.validate_merge(&other).map_err(violates(VALID_STATES));
        self.merge(other);
        verdict
    }

    fn save(&self) -> Vec<u8> {
        encode(self)
    }

    fn load(&mut self, state: &[u8]) {
        *self = decode(state);
    }

    fn show(&self) -> String {
        self.text()
    }

    fn check(&self, updates: &Updates<Edit>, overwrites: bool) -> Outcome<()> {
        model::check(&self.paths(), updates, overwrites)
    }
}

pub fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_allocvec(value).expect("the library's types can be serialized")
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> T {
    postcard::from_bytes(bytes).expect("the library wrote it")
}

pub fn violates<E: Debug>(property: &'static str) -> impl Fn(E) -> Error {
    move |error| Error { property, text: format!("{error:?}") }
}

pub struct Crdt {
    value: Box<dyn Value>,
    shape: Shape,
    actor: Actor,
}

impl Library for Crdt {
    type Config = Shape;
    type Edit = Edit;

    /// A node keeps its actor after a restart. That is safe, because it syncs each edit before it sends it.
    fn new(shape: Shape, id: NodeId, _: u32) -> Self {
        Self { value: shape.empty(), shape, actor: id.0 }
    }

    fn edit(&mut self, edit: &Edit) -> Outcome<Option<Vec<u8>>> {
        Ok(self.value.edit(edit, self.actor))
    }

    fn apply(&mut self, update: &[u8]) -> Outcome<()> {
        self.value.apply_bytes(update)
    }

    fn save(&self, _: Option<&Update<Edit>>) -> Outcome<State> {
        Ok(vec![self.value.save()])
    }

    fn load(&mut self, state: &State) -> Outcome<()> {
        self.value.load(&state[0]);
        Ok(())
    }

    fn merge(&mut self, state: &State) -> Outcome<()> {
        self.value.merge_bytes(&state[0])
    }

    fn value(&self) -> String {
        self.value.show()
    }

    fn check(&self, updates: &Updates<Edit>) -> Outcome<()> {
        self.value.check(updates, self.shape.has_registers())
    }
}
