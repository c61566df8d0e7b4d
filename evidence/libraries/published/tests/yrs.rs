//! A node that runs `yrs`, a library of replicated documents. It accepts updates in any order and any number of times.
//!
//! To test that the replicas of such a library converge:
//!
//! 1. Name each update outside of the library, by its author and a number, because the library's own version vectors are under test.
//! 2. Send each update as it is, so that the network reorders and duplicates updates. A node regularly tells the others which updates
//!    it has, and they send the rest one by one. The library's own synchronisation would repair what the test looks for.
//! 3. Write the updates to the journal, and apply them again after a restart. Sync an edit before you send it.
//! 4. Give the library its id, which it would otherwise draw at random.
//! 5. Copy the document's value into a field after each call, so that properties and the debugger see it.
//! 6. Require after every event that nodes with the same updates have the same value. Use `.sometimes` to check that nodes do have the
//!    same updates now and then.
//! 7. Let the clients edit only a few places, so that their edits conflict.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use orrery_harness::property::prelude::*;
use orrery_sim::{
    Context, DurationRange, Labelled, Node, NodeId, OperationId, Protocol, Replayed, Start,
};
use published::Outcome;
use serde::{Deserialize, Serialize};
use yrs::updates::decoder::Decode;
use yrs::{Doc, GetString, Text, TextRef, Transact};

#[track_caller]
fn convergence(order: Order) -> PropertyTest<Replayed<Editor>> {
    let letter = (b'a'..=b'z').prop_map(char::from);
    let insert = (0..4_u32, letter).prop_map(|(at, letter)| Edit::Insert { at, letter });
    orrery_harness::sweep::<Replayed<Editor>>(order)
        .nodes(3)
        .clients(2, prop_oneof![3 => insert, 1 => (0..4_u32).prop_map(|at| Edit::Delete { at })])
        .faults(faults::all())
        .faults_for(secs(2))
        .always("the same updates give the same text", |w| {
            for (one, other) in w.up().flat_map(|one| w.up().map(move |other| (one, other))) {
                if one.text != other.text && one.has_the_same(other) {
                    return Err(format!(
                        "{} shows {:?}, {} shows {:?}",
                        one.id, one.text, other.id, other.text
                    ));
                }
            }
            Ok(())
        })
        .sometimes("all have the same updates", |w| {
            w.node(1).is_some_and(|first| {
                10 < first.updates.len() && w.up().all(|n| n.has_the_same(first))
            })
        })
}

#[test]
#[ignore = "finds a bug in each version that was tried"]
fn hunt_convergence() {
    convergence(Order::Any).hunt(1_000_000);
}

#[test]
#[ignore = "finds a bug in each version that was tried"]
fn sweep_convergence() {
    convergence(Order::Any).run(0..500);
}

#[test]
fn hunt_in_causal_order() {
    convergence(Order::Causal).hunt(200_000);
}

#[test]
fn sweep_in_causal_order() {
    convergence(Order::Causal).run(0..100);
}

/// The order in which a node gives updates to the library.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Order {
    /// As they arrive, which the library allows.
    Any,
    /// Each after all that its author had. One that comes too early is dropped, and asked for again.
    Causal,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Yrs;

impl Protocol for Yrs {
    type Config = Order;
    type Message = Message;
    type Timer = ();
    type Record = Update;
    type Note = String;
    type Operation = Edit;
    type Output = ();
}

/// A place beyond the end of the text means its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Edit {
    Insert { at: u32, letter: char },
    Delete { at: u32 },
}

/// The author of an update, and its number there.
type Name = (NodeId, usize);

/// What the library made of an edit.
#[derive(Clone, PartialEq, Eq, Serialize)]
struct Update {
    name: Name,
    /// The last update of each node that the author had.
    after: BTreeMap<NodeId, usize>,
    edit: Edit,
    bytes: Vec<u8>,
}

impl fmt::Debug for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{} {:?}", self.name.0, self.name.1, self.edit)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Update(Update),
    /// Asks for all updates but these.
    Have(BTreeSet<Name>),
}

#[derive(Serialize)]
struct Editor {
    #[serde(skip)]
    document: Doc,
    id: NodeId,
    order: Order,
    /// All that the library was given or has made.
    #[serde(skip)]
    updates: BTreeMap<Name, Update>,
    text: String,
}

impl Editor {
    /// The node does not keep this handle, because it is not `Send`.
    fn field(&self) -> TextRef {
        self.document.get_or_insert_text("text")
    }

    fn has_causes_of(&self, update: &Update) -> bool {
        update.after.iter().all(|(node, last)| self.updates.contains_key(&(*node, *last)))
    }

    /// Whether both have the same updates, and none of them waits for another. Until then the text is the library's choice.
    fn has_the_same(&self, other: &Self) -> bool {
        self.updates.keys().eq(other.updates.keys())
            && self.updates.values().all(|update| self.has_causes_of(update))
    }

    fn apply(&mut self, update: &Update) {
        let decoded = yrs::Update::decode_v1(&update.bytes).expect("the library wrote it");
        self.document.transact_mut().apply_update(decoded).must_succeed();
        self.remember(update);
    }

    fn remember(&mut self, update: &Update) {
        self.updates.insert(update.name, update.clone());
        self.text = self.field().get_string(&self.document.transact());
    }
}

impl Node for Editor {
    type Protocol = Yrs;

    fn on_start(start: Start<'_, Yrs>, ctx: &mut Context<'_, Yrs>) -> Self {
        // The library would draw a random id. A client that restarts must not use its old one.
        let document =
            Doc::with_client_id(u64::from(start.incarnation * ctx.node_count() + start.id.0));
        let mut editor = Self {
            document,
            id: start.id,
            order: *start.config,
            updates: BTreeMap::new(),
            text: String::new(),
        };
        start.journal.records().for_each(|update| editor.apply(update));
        ctx.set_timer_between((), DurationRange::new(ms(200), ms(400)));
        editor
    }

    fn on_operation(&mut self, id: OperationId, edit: Edit, ctx: &mut Context<'_, Yrs>) {
        // A retry would be a second edit.
        if !ctx.is_first_attempt() {
            return ctx.give_up(id);
        }
        let length = self.text.len() as u32;
        let field = self.field();
        let mut transaction = self.document.transact_mut();
        match edit {
            Edit::Insert { at, letter } => {
                field.insert(&mut transaction, at.min(length), &letter.to_string());
            }
            Edit::Delete { .. } if length == 0 => return ctx.fail(id),
            Edit::Delete { at } => field.remove_range(&mut transaction, at.min(length - 1), 1),
        }
        let bytes = transaction.encode_update_v1();
        drop(transaction);
        let after: BTreeMap<NodeId, usize> = self.updates.keys().copied().collect();
        let name = (self.id, after.get(&self.id).map_or(1, |last| last + 1));
        let update = Update { name, after, edit, bytes };
        self.remember(&update);
        ctx.note(self.text.clone());
        ctx.append(update.clone());
        ctx.sync();
        ctx.broadcast(&Message::Update(update));
        ctx.complete(id, ());
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Yrs>) {
        match message {
            Message::Update(update) => {
                if self.order == Order::Causal && !self.has_causes_of(&update) {
                    return;
                }
                let is_new = !self.updates.contains_key(&update.name);
                self.apply(&update);
                if is_new {
                    ctx.note(self.text.clone());
                    ctx.append(update);
                }
            }
            Message::Have(names) => {
                for update in self.updates.values().filter(|update| !names.contains(&update.name)) {
                    ctx.send(from, Message::Update(update.clone()));
                }
            }
        }
    }

    fn label(data: Labelled<'_, Yrs>) -> Option<String> {
        match data {
            Labelled::Message(Message::Update(update)) => Some(format!("{update:?}")),
            Labelled::Note(text) => Some(format!("shows {text:?}")),
            _ => None,
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Yrs>) {
        ctx.set_timer_between((), DurationRange::new(ms(200), ms(400)));
        ctx.broadcast(&Message::Have(self.updates.keys().copied().collect()));
    }
}
