//! The front page of the API documentation of `orrery`.

fn one_leader() {
    use std::collections::BTreeSet;

    use orrery::node::*;
    use orrery::prelude::*;

    orrery::sweep::<Server>(())
        .nodes(3)
        .clients(1, Just(()))
        .faults(faults::all())
        .always("one leader", |w| w.up().filter(|server| server.leads()).count() <= 1)
        .sometimes("a leader", |w| w.up().any(Server::leads))
        .check();

    /// A server leads if two of three voted for it. Each votes once.
    #[derive(Clone, Serialize)]
    struct Server {
        vote: Option<NodeId>,
        voters: BTreeSet<NodeId>,
    }

    impl Server {
        fn leads(&self) -> bool {
            self.voters.len() >= 2
        }
    }

    #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
    enum Message {
        Ask,
        Vote,
    }

    #[derive(Clone, Debug, PartialEq, Eq)]
    struct Election;

    protocol!(Election {
        Message = Message,
        Record = NodeId, // The vote, on disk.
        Operation = (),  // A client asks a server to become the leader.
    });

    impl Node for Server {
        type Protocol = Election;

        fn on_start(start: Start<'_, Election>, _ctx: &mut Context<'_, Election>) -> Self {
            Self { vote: start.journal.records().next().copied(), voters: BTreeSet::new() }
        }

        fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Election>) {
            for server in NodeId::all(ctx.node_count()) {
                ctx.send(server, Message::Ask);
            }
            ctx.complete(id, ());
        }

        fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Election>) {
            match message {
                Message::Ask if self.vote.is_none() => {
                    self.vote = Some(from);
                    ctx.append(from);
                    ctx.sync(); // What follows waits for the disk.
                    ctx.send(from, Message::Vote);
                }
                Message::Ask => {}
                Message::Vote => drop(self.voters.insert(from)),
            }
        }
    }
}
