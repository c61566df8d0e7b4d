//! `docs/test/libraries.md`. The module `omnipaxos` stands in for that library.

use orrery_harness::definition::{ConfigOf, Testable};
use orrery_harness::property::prelude::*;
use orrery_sim::Replayed;

use omni::Use;

fn under_faults<N: Testable>(config: ConfigOf<N>) -> PropertyTest<N> {
    orrery_harness::sweep::<N>(config)
}

fn without_faults<N: Testable>(config: ConfigOf<N>) -> PropertyTest<N> {
    under_faults::<N>(config).faults(faults::none())
}

type Omni = Replayed<omni::Server>;

#[test]
fn omnipaxos_survives_faults() {
    under_faults::<Omni>(Use::Right).connections().hunt(1_000_000);
    under_faults::<Omni>(Use::Right).connections().run(0..300);
}

#[test]
fn omnipaxos_keeps_its_leader() {
    without_faults::<Omni>(Use::Right).connections().run(0..200);
}

fn finds_a_wrong_use() {
    let test = under_faults::<Omni>(Use::WithoutSync).connections();
    let failing = test.find(0..1_000).unwrap().expect("this use of the library is wrong");
    assert!(failing.summary().starts_with("replicas agree"), "{failing}");
}

mod omni {
    use orrery_sim::foreign::{Serialized, Writes};
    use orrery_sim::{Context, Duration, Kind, Node, NodeId, Protocol, Start};
    use serde::Serialize;

    use super::omnipaxos::{self, Cluster, Message, OmniPaxos};

    const TICK: Duration = Duration::from_millis(10);

    type Command = u64;
    type Change = u64;
    type Executed = u64;
    type Operation = u64;
    type Output = u64;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
    pub enum Use {
        Right,
        WithoutSync,
    }

    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Omni;

    impl Protocol for Omni {
        type Config = Use;
        type Message = Serialized<Message<Command>>;
        type Timer = ();
        type Record = Vec<Change>;
        type Note = Executed;
        type Operation = Operation;
        type Output = Output;
    }

    #[derive(Serialize)]
    pub struct Server {
        #[serde(skip)]
        library: OmniPaxos<Command, Disk>,
        #[serde(skip)]
        writes: Writes<Vec<Change>>,
        usage: Use,
        store: Store,
    }

    impl Node for Server {
        type Protocol = Omni;

        fn on_start(start: Start<'_, Omni>, ctx: &mut Context<'_, Omni>) -> Self {
            let (cluster, server) = (Cluster, start.id.0);
            let mut disk = Disk::default();
            start.journal.records().flatten().for_each(|change| disk.apply(change));
            let writes = disk.writes.clone();
            let library = cluster.build_for_server(server, disk).expect("the configuration is valid");
            ctx.set_timer((), TICK);
            Self { library, writes, usage: *start.config, store: Store }
        }

        fn on_message(
            &mut self,
            _from: NodeId,
            _message: Serialized<Message<Command>>,
            _ctx: &mut Context<'_, Omni>,
        ) {
        }

        fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Omni>) {
            ctx.set_timer((), TICK);
            self.library.tick();
            self.work(ctx);
        }
    }

    impl Server {
        fn work(&mut self, ctx: &mut Context<'_, Omni>) {
            self.writes.save(ctx);
            let mut messages = vec![];
            self.library.take_outgoing_messages(&mut messages);
            for message in messages {
                let to = NodeId(message.get_receiver() as u32);
                ctx.send(to, Serialized::of_kind(kind(&message), message));
            }
            let decided = self.library.read_decided_suffix(self.store.executed()).unwrap_or_default();
            for entry in decided {
                if let omnipaxos::util::LogEntry::Decided(command) = entry {
                    self.store.execute(&command, ctx);
                }
            }
        }
    }

    fn kind(message: &Message<Command>) -> Kind {
        Kind::of(message)
    }

    #[derive(Default)]
    struct Disk {
        writes: Writes<Vec<Change>>,
    }

    impl Disk {
        fn apply(&mut self, _change: &Change) {}
    }

    #[derive(Serialize)]
    struct Store;

    impl Store {
        fn executed(&self) -> usize {
            0
        }

        fn execute(&mut self, command: &Command, ctx: &mut Context<'_, Omni>) {
            ctx.note(*command);
        }
    }
}

mod omnipaxos {
    pub mod util {
        pub enum LogEntry<T> {
            Decided(T),
            Undecided(T),
        }
    }

    #[derive(Clone, Debug, serde::Serialize)]
    pub struct Message<T>(T);

    impl<T> Message<T> {
        pub fn get_receiver(&self) -> u64 {
            1
        }
    }

    pub struct Cluster;

    impl Cluster {
        pub fn build_for_server<T, S>(self, _id: u32, storage: S) -> Option<OmniPaxos<T, S>> {
            Some(OmniPaxos(vec![], storage))
        }
    }

    pub struct OmniPaxos<T, S>(Vec<T>, S);

    impl<T, S> OmniPaxos<T, S> {
        pub fn tick(&mut self) {}

        pub fn take_outgoing_messages(&mut self, _messages: &mut Vec<Message<T>>) {}

        pub fn read_decided_suffix(&self, _from: usize) -> Option<Vec<util::LogEntry<T>>> {
            None
        }
    }
}
