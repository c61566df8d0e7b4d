//! A node that owns one replica.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::sync::Arc;

use orrery_harness::property::ms;
use orrery_sim::{
    Context, Data, DurationRange, Labelled, Node, NodeId, OperationId, Protocol, Start,
};
use serde::Serialize;

use super::properties::SAME_AFTER_LOADING;
use super::updates::{Name, Snapshot, Update, Updates};
use super::{Library, Order, Outcome, Sends, Setup};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replication<C, E>(PhantomData<(C, E)>);

impl<C: Data, E: Data> Protocol for Replication<C, E> {
    type Config = Setup<C>;
    type Message = Message<E>;
    type Timer = ();
    type Record = Record<E>;
    type Note = String;
    type Operation = E;
    type Output = ();
}

type ProtocolOf<L> = Replication<<L as Library>::Config, <L as Library>::Edit>;
type Ctx<'a, L> = Context<'a, ProtocolOf<L>>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message<E> {
    Update(Update<E>),
    State(Snapshot<E>),
    /// The sender has these updates on its disk, and asks for all others.
    Have(BTreeSet<Name>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record<E> {
    Update(Update<E>),
    Merged(Snapshot<E>),
    Checkpoint(Snapshot<E>),
}

/// What has happened to a node since it started.
#[derive(Default)]
pub struct Reached {
    pub early_updates: usize,
    pub repeated_updates: usize,
    pub merged_states: usize,
    pub has_restarted_from_checkpoint: bool,
}

#[derive(Serialize)]
#[serde(bound = "")]
pub struct Replica<L: Library> {
    pub id: NodeId,
    pub value: String,
    /// The first error of each kind.
    #[serde(skip)]
    pub errors: BTreeMap<&'static str, String>,
    #[serde(skip)]
    pub library: L,
    #[serde(skip)]
    pub updates: Updates<L::Edit>,
    #[serde(skip)]
    pub reached: Reached,
    #[serde(skip)]
    setup: Setup<L::Config>,
    #[serde(skip)]
    incarnation: u32,
    /// Updates that another node has on its disk. All its updates that are not among them come after them.
    #[serde(skip)]
    confirmed: BTreeMap<NodeId, BTreeSet<Name>>,
}

impl<L: Library> Replica<L> {
    fn keep_error<T>(&mut self, outcome: Outcome<T>) -> Option<T> {
        match outcome {
            Ok(result) => Some(result),
            Err(error) => {
                self.errors.entry(error.property).or_insert(error.text);
                None
            }
        }
    }

    /// Returns whether the update is new to the library.
    fn apply(&mut self, update: &Update<L::Edit>) -> bool {
        if !self.updates.allows(update, self.setup.order) {
            return false;
        }
        let is_new = !self.updates.has(update.name);
        self.reached.early_updates += usize::from(!self.updates.allows(update, Order::Causal));
        self.reached.repeated_updates += usize::from(!is_new);
        let outcome = self.library.apply(&update.bytes);
        self.keep_error(outcome);
        self.updates.insert(update);
        is_new
    }

    fn merge(&mut self, snapshot: &Snapshot<L::Edit>) {
        self.reached.merged_states += 1;
        let outcome = self.library.merge(&snapshot.state);
        self.keep_error(outcome);
        self.updates.extend(&snapshot.updates);
    }

    fn load(&mut self, snapshot: &Snapshot<L::Edit>) -> L {
        let mut library = L::new(self.setup.library, self.id, self.incarnation);
        let outcome = library.load(&snapshot.state);
        self.keep_error(outcome);
        library
    }

    /// Reads and checks the replica after a change.
    fn read(&mut self, ctx: &mut Ctx<'_, L>) {
        let value = self.library.value();
        if value != self.value {
            ctx.note(value.clone());
            self.value = value;
        }
        if self.updates.is_complete() {
            let outcome = self.library.check(&self.updates);
            self.keep_error(outcome);
        }
    }

    /// The latest update that all nodes have confirmed.
    fn stable(&self, ctx: &Ctx<'_, L>) -> Option<&Update<L::Edit>> {
        if self.confirmed.len() + 1 < ctx.node_count() as usize {
            return None;
        }
        self.updates
            .iter()
            .filter(|update| self.confirmed.values().all(|names| names.contains(&update.name)))
            .max_by_key(|update| update.after.values().sum::<usize>())
    }

    fn snapshot(&mut self, ctx: &mut Ctx<'_, L>) -> Option<Snapshot<L::Edit>> {
        let may_forget = ctx.below(2) == 0;
        let stable = if may_forget { self.stable(ctx) } else { None };
        let outcome = self.library.save(stable);
        let state = Arc::new(self.keep_error(outcome)?);
        Some(Snapshot { state, updates: self.updates.clone(), value: self.value.clone() })
    }

    /// Replaces the journal by a snapshot. Half of the time the node goes on with a replica that is loaded from it.
    fn checkpoint(&mut self, ctx: &mut Ctx<'_, L>) {
        let Some(snapshot) = self.snapshot(ctx) else { return };
        let loaded = self.load(&snapshot).value();
        if loaded != self.value {
            let text = format!("it saved {} and loaded {loaded}", self.value);
            self.errors.entry(SAME_AFTER_LOADING).or_insert(text);
        }
        if ctx.below(2) == 0 {
            // A library may decode lazily, so this replica is one that nobody has read.
            self.library = self.load(&snapshot);
        }
        ctx.checkpoint(vec![Record::Checkpoint(snapshot)]);
    }

    fn send_missing(&mut self, to: NodeId, names: &BTreeSet<Name>, ctx: &mut Ctx<'_, L>) {
        if self.updates.iter().all(|update| names.contains(&update.name)) {
            return;
        }
        let sends_state = match self.setup.sends {
            Sends::Updates => false,
            Sends::States => true,
            Sends::Both => ctx.below(2) == 0,
        };
        if !sends_state {
            for update in self.updates.iter().filter(|update| !names.contains(&update.name)) {
                ctx.send(to, Message::Update(update.clone()));
            }
        } else if let Some(snapshot) = self.snapshot(ctx) {
            // The snapshot may rely on this node not forgetting its stable update.
            ctx.sync();
            ctx.send(to, Message::State(snapshot));
        }
    }
}

fn set_timer<P: Protocol<Timer = ()>>(ctx: &mut Context<'_, P>) {
    ctx.set_timer_between((), DurationRange::new(ms(100), ms(300)));
}

impl<L: Library> Node for Replica<L> {
    type Protocol = ProtocolOf<L>;

    fn on_start(start: Start<'_, ProtocolOf<L>>, ctx: &mut Ctx<'_, L>) -> Self {
        let mut replica = Self {
            id: start.id,
            value: String::new(),
            errors: BTreeMap::new(),
            library: L::new(start.config.library, start.id, start.incarnation),
            updates: Updates::new(),
            reached: Reached::default(),
            setup: *start.config,
            incarnation: start.incarnation,
            confirmed: BTreeMap::new(),
        };
        for record in start.journal.records() {
            match record {
                Record::Update(update) => _ = replica.apply(update),
                Record::Merged(snapshot) => replica.merge(snapshot),
                Record::Checkpoint(snapshot) => {
                    replica.library = replica.load(snapshot);
                    replica.updates = snapshot.updates.clone();
                    replica.reached.has_restarted_from_checkpoint = true;
                }
            }
        }
        replica.read(ctx);
        set_timer(ctx);
        replica
    }

    fn on_operation(&mut self, id: OperationId, edit: L::Edit, ctx: &mut Ctx<'_, L>) {
        // A retry would be a second edit.
        if !ctx.is_first_attempt() {
            return ctx.give_up(id);
        }
        let outcome = self.library.edit(&edit);
        let Some(bytes) = self.keep_error(outcome).flatten() else { return ctx.fail(id) };
        let update = self.updates.next(self.id, edit, bytes);
        self.updates.insert(&update);
        self.read(ctx);
        ctx.append(Record::Update(update.clone()));
        ctx.sync();
        if self.setup.sends != Sends::States {
            ctx.broadcast(&Message::Update(update));
        } else if let Some(snapshot) = self.snapshot(ctx) {
            ctx.broadcast(&Message::State(snapshot));
        }
        ctx.complete(id, ());
    }

    fn on_message(&mut self, from: NodeId, message: Message<L::Edit>, ctx: &mut Ctx<'_, L>) {
        match message {
            Message::Update(update) => {
                if self.apply(&update) {
                    ctx.append(Record::Update(update));
                }
                self.read(ctx);
            }
            Message::State(snapshot) => {
                self.merge(&snapshot);
                ctx.append(Record::Merged(snapshot));
                self.read(ctx);
            }
            Message::Have(names) => {
                self.send_missing(from, &names, ctx);
                if self.updates.has_complete(&names) {
                    self.confirmed.insert(from, names);
                }
            }
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_, L>) {
        set_timer(ctx);
        if ctx.below(3) == 0 {
            self.checkpoint(ctx);
        }
        ctx.sync();
        ctx.broadcast(&Message::Have(self.updates.names()));
    }

    fn label(data: Labelled<'_, ProtocolOf<L>>) -> Option<String> {
        match data {
            Labelled::Message(Message::Update(update)) => Some(format!("{update:?}")),
            Labelled::Message(Message::State(snapshot)) => Some(format!("{snapshot:?}")),
            Labelled::Message(Message::Have(names)) => Some(format!("has {}", names.len())),
            Labelled::Record(record) => Some(format!("{record:?}")),
            Labelled::Operation(edit) => Some(format!("{edit:?}")),
            Labelled::Note(_) => Some(String::from("new value")),
            _ => None,
        }
    }
}
