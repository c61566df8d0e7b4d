//! Edits and reads the types that a `Map` can hold, to any depth.

use std::collections::BTreeSet;
use std::fmt::Debug;

use crdts::ctx::AddCtx;
use crdts::map::Val;
use crdts::{CvRDT, MVReg, Map, Orswot};

pub type Actor = u32;
pub type Set = Orswot<u8, Actor>;
pub type Register = MVReg<u8, Actor>;
pub type MapOf<V> = Map<u8, V, Actor>;

/// The keys of nested maps, and then a member of a set or a value of a register.
pub type Path = Vec<u8>;

/// Each context is read from the place that it changes, just before the change, as the library's README requires.
pub trait Nested: Val<Actor> + CvRDT + Debug {
    fn context(&self, path: &[u8], actor: Actor) -> AddCtx<Actor>;

    fn write(&self, path: &[u8], context: AddCtx<Actor>) -> Self::Op;

    /// Removes all that begins with `path`. It is `None` if there is no such thing.
    fn remove(&self, path: &[u8], context: AddCtx<Actor>) -> Option<Self::Op>;

    /// The paths of all members or values.
    fn paths(&self) -> BTreeSet<Path>;

    fn text(&self) -> String;
}

impl Nested for Set {
    fn context(&self, path: &[u8], actor: Actor) -> AddCtx<Actor> {
        self.contains(&path[0]).derive_add_ctx(actor)
    }

    fn write(&self, path: &[u8], context: AddCtx<Actor>) -> Self::Op {
        self.add(path[0], context)
    }

    fn remove(&self, path: &[u8], _: AddCtx<Actor>) -> Option<Self::Op> {
        let member = self.contains(&path[0]);
        member.val.then(|| self.rm(path[0], member.derive_rm_ctx()))
    }

    fn paths(&self) -> BTreeSet<Path> {
        self.iter().map(|member| vec![*member.val]).collect()
    }

    fn text(&self) -> String {
        format!("{:?}", BTreeSet::from_iter(self.read().val))
    }
}

impl Nested for Register {
    fn context(&self, _: &[u8], actor: Actor) -> AddCtx<Actor> {
        self.read().derive_add_ctx(actor)
    }

    fn write(&self, path: &[u8], context: AddCtx<Actor>) -> Self::Op {
        MVReg::write(self, path[0], context)
    }

    fn remove(&self, _: &[u8], _: AddCtx<Actor>) -> Option<Self::Op> {
        None
    }

    fn paths(&self) -> BTreeSet<Path> {
        self.read().val.into_iter().map(|value| vec![value]).collect()
    }

    /// The library promises no order of concurrent values.
    fn text(&self) -> String {
        let mut values = self.read().val;
        values.sort_unstable();
        format!("{values:?}")
    }
}

impl<V: Nested> Nested for MapOf<V> {
    fn context(&self, path: &[u8], actor: Actor) -> AddCtx<Actor> {
        self.get(&path[0]).derive_add_ctx(actor)
    }

    fn write(&self, path: &[u8], context: AddCtx<Actor>) -> Self::Op {
        self.update(path[0], context, |value, context| value.write(&path[1..], context))
    }

    fn remove(&self, path: &[u8], context: AddCtx<Actor>) -> Option<Self::Op> {
        let (value, read) = self.get(&path[0]).split();
        let value = value?;
        if path.len() == 1 {
            return Some(self.rm(path[0], read.derive_rm_ctx()));
        }
        let copy = AddCtx { clock: context.clock.clone(), dot: context.dot };
        let inner = value.remove(&path[1..], copy)?;
        Some(self.update(path[0], context, |_, _| inner))
    }

    fn paths(&self) -> BTreeSet<Path> {
        let mut paths = BTreeSet::new();
        for (key, value) in self.iter().map(|entry| entry.val) {
            paths.extend(value.paths().into_iter().map(|rest| [vec![*key], rest].concat()));
        }
        paths
    }

    fn text(&self) -> String {
        let entries = self.iter().map(|entry| format!("{}: {}", entry.val.0, entry.val.1.text()));
        format!("{{{}}}", entries.collect::<Vec<_>>().join(", "))
    }
}
