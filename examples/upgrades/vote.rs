//! A renamed field of a record loses a vote. Each server votes once, and two of three votes make a leader.

#![expect(clippy::print_stdout, reason = "`--nocapture` shows the failures")]

use std::collections::BTreeSet;
use std::marker::PhantomData;

use orrery_harness::prelude::*;
use orrery_harness::sim::{Context, Data, Node, NodeId, OperationId, Protocol, Start};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The record of the old version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Original {
    voted_for: Option<NodeId>,
}

/// Serde reads a missing `Option` as `None`, so this version forgets the vote without an error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Renamed {
    vote: Option<NodeId>,
}

/// This version reads the old name, but the old version does not read the new one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Aliased {
    #[serde(alias = "voted_for")]
    vote: Option<NodeId>,
}

/// This version keeps the old name on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Compatible {
    #[serde(rename = "voted_for")]
    vote: Option<NodeId>,
}

/// This version refuses the old name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Strict {
    vote: Option<NodeId>,
}

pub(crate) fn upgrade<R: Record>() -> PropertyTest<Versioned<Server<Original>, Server<R>>> {
    orrery_harness::sweep::<Versioned<Server<Original>, Server<R>>>(Versioned::Old(()))
        .upgrade_to(Versioned::New(()))
        .clients(2, Just(()))
        .faults_for(secs(1))
        .always("one leader", |w| {
            w.up().filter(|node| node.either(Server::leads, Server::leads)).count() <= 1
        })
}

#[test]
#[ignore = "needs an optimised build"]
fn a_renamed_field_loses_a_vote() {
    let failing = upgrade::<Renamed>().find(0..300).unwrap().unwrap();
    println!("{failing}");
    assert!(failing.summary().contains("one leader"));
    upgrade::<Compatible>().run(0..100);
}

#[test]
#[should_panic(expected = "rolled back from the new to the old version")]
fn an_alias_loses_a_vote_in_a_rollback() {
    upgrade::<Aliased>().hunt(200_000);
}

#[test]
#[ignore = "needs an optimised build"]
fn an_alias_is_enough_without_rollbacks() {
    upgrade::<Aliased>().without_rollbacks().hunt(50_000);
}

#[test]
fn a_strict_version_cannot_start() {
    let failing = upgrade::<Strict>().find(0..10).unwrap().unwrap();
    println!("{failing}");
    let fact = "runs the new version, which cannot read a record of the old version: unknown field `voted_for`";
    assert!(failing.summary().contains(fact));
}

/// The versions differ only in their record. In a project, they are two modules or two releases of a crate.
pub(crate) trait Record: Data + DeserializeOwned {
    fn new(vote: Option<NodeId>) -> Self;
    fn vote(&self) -> Option<NodeId>;
}

macro_rules! records {
    ($($record:ident.$field:ident),*) => {$(
        impl Record for $record {
            fn new($field: Option<NodeId>) -> Self {
                Self { $field }
            }
            fn vote(&self) -> Option<NodeId> {
                self.$field
            }
        }
    )*};
}
records!(Original.voted_for, Renamed.vote, Aliased.vote, Compatible.vote, Strict.vote);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Message {
    Ask,
    Vote,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Election<R>(PhantomData<R>);

impl<R: Record> Protocol for Election<R> {
    type Config = ();
    type Message = Message;
    type Timer = ();
    type Record = R;
    type Note = ();
    type Operation = (); // A client asks a server to become the leader.
    type Output = ();
}

#[derive(Clone, Serialize)]
pub(crate) struct Server<R> {
    durable: R,
    voters: BTreeSet<NodeId>,
}

impl<R> Server<R> {
    fn leads(&self) -> bool {
        2 <= self.voters.len()
    }
}

impl<R: Record> Node for Server<R> {
    type Protocol = Election<R>;

    fn on_start(start: Start<'_, Election<R>>, _: &mut Context<'_, Election<R>>) -> Self {
        let vote = start.journal.records().find_map(R::vote);
        Self { durable: R::new(vote), voters: BTreeSet::new() }
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Election<R>>) {
        for server in NodeId::all(ctx.node_count()) {
            ctx.send(server, Message::Ask);
        }
        ctx.complete(id, ());
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Election<R>>) {
        match message {
            Message::Ask if self.durable.vote().is_none() => {
                self.durable = R::new(Some(from));
                ctx.append(self.durable.clone());
                ctx.sync();
                ctx.send(from, Message::Vote);
            }
            Message::Ask => {}
            Message::Vote => drop(self.voters.insert(from)),
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Election<R>>) {}

    fn role(&self) -> &'static str {
        if self.leads() { "leader" } else { "follower" }
    }
}
