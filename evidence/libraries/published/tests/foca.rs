//! A node that runs `foca`, a SWIM library. The library hands out timers and bytes through a trait, and stores nothing.
//!
//! To test a library of this kind:
//!
//! 1. Implement its trait for a struct that borrows the context. The node makes one such struct for each call.
//! 2. Give each timer a number. Setting a timer that is already set moves it, so two equal timers of the library would fire only once.
//!    The node keeps the library's value, and `on_timer` gives it back. The timer's text is for counterexamples.
//! 3. Keep the errors that the library returns. A node that ignores them hides the library's own checks.
//! 4. Do what the library leaves to its user. Every few seconds, this node greets the nodes that it does not know. It takes a new
//!    identity after a restart, which `start.incarnation` counts, and when it stays alone.
//! 5. Let the outages outlast the library's timeouts.
//! 6. Give each kind of error a property of its own. With `.keep_going()`, a hunt reports one counterexample for each property.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use foca::{
    Codec, Config, Foca, Identity, NoCustomBroadcast, Notification, PostcardCodec, Runtime,
};
use orrery_harness::property::prelude::*;
use orrery_sim::foreign::{Printed, Serialized};
use orrery_sim::{
    Context, Duration, DurationRange, Kind, Labelled, Node, NodeId, Protocol, Replayed, Start,
};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;
use serde::{Deserialize, Serialize};

/// Three members. The outages outlast the six seconds in which a silent member is declared down.
#[track_caller]
fn cluster() -> PropertyTest<Replayed<Member>> {
    orrery_harness::sweep::<Replayed<Member>>(())
        .nodes(3)
        .faults(faults::all().except(Disk).down_at_most(2))
        .outages(ms(0)..secs(18))
}

/// The library keeps working, and finds all members again.
#[track_caller]
fn recovery() -> PropertyTest<Replayed<Member>> {
    cluster()
        .always("no error", |w| w.up().find_map(|n| n.error.clone()).map_or(Ok(()), Err))
        .after_heal("all know all", secs(120), |w| w.up().all(|n| n.others().len() == 2))
}

/// The list of members is right.
#[track_caller]
fn lists() -> PropertyTest<Replayed<Member>> {
    cluster().always("nobody is its own peer", |w| {
        w.up().all(|n| n.peers.iter().all(|peer| peer.node != n.id.node))
    })
}

#[test]
fn hunt_recovery() {
    recovery().hunt(1_000_000);
}

#[test]
fn sweep_recovery() {
    recovery().run(0..300);
}

#[test]
fn hunt_lists() {
    lists().hunt(1_000_000);
}

#[test]
fn sweep_lists() {
    lists().run(0..300);
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Swim;

impl Protocol for Swim {
    type Config = ();
    type Message = Printed<Packet>;
    type Timer = Timer;
    type Record = ();
    type Note = Serialized<Notification<Id>>;
    type Operation = ();
    type Output = ();
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Timer {
    /// Time to greet the nodes that are not members.
    Join,
    /// A timer of the library, with a number of its own. Equal timers would replace each other.
    Library(u64, String),
}

/// A member that restarts, or that was declared down, returns under a new identity.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Id {
    node: u32,
    restarts: u32,
    renewals: u32,
}

impl Identity for Id {
    fn renew(&self) -> Option<Self> {
        Some(Self { renewals: self.renewals + 1, ..*self })
    }

    fn has_same_prefix(&self, other: &Self) -> bool {
        self.node == other.node
    }
}

impl fmt::Debug for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}.{}.{}", self.node, self.restarts, self.renewals)
    }
}

type Library = Foca<Id, PostcardCodec, ChaCha8Rng, NoCustomBroadcast>;

fn library(id: Id, ctx: &mut Context<'_, Swim>) -> Library {
    // Versions differ in how long they remember a dead member by default.
    let config =
        Config { remove_down_after: std::time::Duration::from_secs(40), ..Config::simple() };
    Foca::new(id, config, ChaCha8Rng::seed_from_u64(ctx.below(u64::MAX)), PostcardCodec)
}

#[derive(Serialize)]
struct Member {
    #[serde(skip)]
    library: Library,
    #[serde(skip)]
    timers: Timers,
    id: Id,
    peers: Vec<Id>,
    /// The first error that the library returned.
    error: Option<String>,
}

/// The timers that the library has handed out and not got back.
#[derive(Default)]
struct Timers {
    pending: BTreeMap<u64, foca::Timer<Id>>,
    count: u64,
}

/// What the library sees of the world during one call.
struct Host<'a, 'b> {
    ctx: &'a mut Context<'b, Swim>,
    timers: &'a mut Timers,
}

impl Runtime<Id> for Host<'_, '_> {
    fn submit_after(&mut self, event: foca::Timer<Id>, after: std::time::Duration) {
        self.timers.count += 1;
        let timer = Timer::Library(self.timers.count, format!("{event:?}"));
        self.ctx.set_timer(timer, Duration::from_nanos(after.as_nanos() as u64));
        self.timers.pending.insert(self.timers.count, event);
    }

    fn send_to(&mut self, to: Id, data: &[u8]) {
        let header: foca::Header<Id> =
            PostcardCodec.decode_header(data).expect("the library wrote it");
        let packet = Printed::encoded(Kind::of(&header.message), Packet(data.into()), data.into());
        self.ctx.send(NodeId(to.node), packet);
    }

    fn notify(&mut self, notification: Notification<Id>) {
        self.ctx.note(Serialized::new(notification));
    }
}

impl Member {
    /// Calls the library, and copies what claims and the debugger look at.
    fn call(
        &mut self,
        ctx: &mut Context<'_, Swim>,
        method: impl FnOnce(&mut Library, Host<'_, '_>) -> Result<(), foca::Error>,
    ) {
        if let Err(error) = method(&mut self.library, Host { ctx, timers: &mut self.timers }) {
            self.error.get_or_insert(format!("{:?} gets {error:?}", self.id));
        }
        self.id = *self.library.identity();
        self.peers = self.library.iter_members().copied().collect();
    }

    /// The other nodes that it takes for members.
    fn others(&self) -> BTreeSet<u32> {
        self.peers.iter().map(|peer| peer.node).filter(|node| *node != self.id.node).collect()
    }

    /// Members that have declared each other down ignore each other, and can do so in turns for ever.
    fn begin_anew_if_alone(&mut self, ctx: &mut Context<'_, Swim>) {
        if self.others().is_empty() {
            self.id.renewals += 1;
            self.library = library(self.id, ctx);
            self.timers.pending.clear();
        }
    }

    fn join(&mut self, ctx: &mut Context<'_, Swim>) {
        ctx.set_timer_between(Timer::Join, DurationRange::new(secs(2), secs(4)));
        let known = self.others();
        for NodeId(node) in ctx.others().filter(|other| !known.contains(&other.0)) {
            let to = Id { node, restarts: 0, renewals: 0 };
            self.call(ctx, |library, host| library.announce(to, host));
        }
    }
}

impl Node for Member {
    type Protocol = Swim;

    fn on_start(start: Start<'_, Swim>, ctx: &mut Context<'_, Swim>) -> Self {
        let id = Id { node: start.id.0, restarts: start.incarnation, renewals: 0 };
        let library = library(id, ctx);
        let mut member =
            Self { library, timers: Timers::default(), id, peers: vec![], error: None };
        member.join(ctx);
        member
    }

    fn on_message(&mut self, _: NodeId, packet: Printed<Packet>, ctx: &mut Context<'_, Swim>) {
        self.call(ctx, |library, host| library.handle_data(&packet.into_inner().0, host));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Swim>) {
        match timer {
            Timer::Join => {
                self.begin_anew_if_alone(ctx);
                self.join(ctx);
            }
            Timer::Library(number, _) => {
                if let Some(event) = self.timers.pending.remove(&number) {
                    self.call(ctx, |library, host| library.handle_timer(event, host));
                }
            }
        }
    }

    fn label(data: Labelled<'_, Swim>) -> Option<String> {
        match data {
            Labelled::Message(packet) => Some(format!("{packet:?}")),
            Labelled::Note(note) => Some(format!("{note:?}")),
            Labelled::Timer(Timer::Library(_, event)) => Some(event.clone()),
            _ => None,
        }
    }

    fn role(&self) -> &'static str {
        if self.peers.is_empty() { "alone" } else { "member" }
    }
}

/// The bytes of a message.
#[derive(Clone)]
struct Packet(Vec<u8>);

/// Stories show this text: the header, and the news about members that follow it.
impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rest = self.0.as_slice();
        let header: foca::Header<Id> =
            PostcardCodec.decode_header(&mut rest).map_err(|_| fmt::Error)?;
        write!(f, "{:?} from {:?} to {:?}", header.message, header.src, header.dst)?;
        // Two bytes count the members.
        rest = rest.get(2..).unwrap_or_default();
        while let Ok(member) = Codec::<Id>::decode_member(&mut PostcardCodec, &mut rest) {
            write!(f, ", {:?} is {:?}", member.id(), member.state())?;
        }
        Ok(())
    }
}
