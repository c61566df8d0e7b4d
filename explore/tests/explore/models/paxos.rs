//! Single-decree Paxos (L. Lamport, "The Part-Time Parliament", ACM TOCS 16, 1998) as a register that is written once.
//! There are three servers, each of which proposes, accepts and learns. Each client puts a value at one server and then
//! reads the chosen value from the next one.
//!
//! A message that its receiver would ignore stays in flight, where the receiver may need it later.

use std::hash::{Hash, Hasher};

use orrery_explore::{Model, Property};

/// Paxos with this many clients, 3 at most. Client k, from 0, puts its value at server k and then asks server (k + 1)
/// mod 3.
pub(crate) struct Paxos(pub(crate) usize);

const SERVERS: usize = 3;
const MAJORITY: u32 = 2;
const CLIENTS: usize = 3;

/// A round and the server that started it, in two bits. 0 is below all ballots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Ballot(u8);

impl Ballot {
    /// The next ballot of `server` after this one.
    const fn next(self, server: usize) -> Self {
        Self(((self.0 >> 2) + 1) << 2 | server as u8)
    }
}

/// An accepted value, identified by the client that proposed it, and its ballot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Vote {
    ballot: Ballot,
    client: u8,
}

/// The content of a message. Values are identified by the client that proposed them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Content {
    /// A client proposes its value.
    Put,
    /// A value was chosen in the ballot that the server started for the client's proposal.
    PutOk,
    /// A client reads the value.
    Get,
    /// The value.
    GetOk(u8),
    /// A server starts a ballot.
    Prepare(Ballot),
    /// Promises to ignore lower ballots, and reports the last accepted vote.
    Promise(Ballot, Option<Vote>),
    /// Asks for a vote.
    Accept(Vote),
    /// The vote was accepted.
    Accepted(Ballot),
    /// The value was chosen.
    Decided(Vote),
}

/// A message. Servers have the numbers 0 to 2, and clients follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Letter {
    /// The receiver.
    pub(crate) to: u8,
    /// The sender.
    pub(crate) from: u8,
    /// The content.
    pub(crate) content: Content,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Server {
    ballot: Ballot,
    proposal: Option<u8>,
    /// The servers that promised, one bit each.
    promises: u8,
    /// The votes that they had accepted.
    reported: [Option<Vote>; SERVERS],
    /// The servers that accepted, one bit each.
    accepts: u8,
    accepted: Option<Vote>,
    is_decided: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Client {
    /// The number of answers received.
    answers: u8,
    /// The value that it read.
    value: Option<u8>,
}

/// One state.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct PaxosState {
    servers: [Server; SERVERS],
    clients: [Client; CLIENTS],
    /// The messages in flight, sorted, because the order of sending does not matter.
    wire: Vec<Letter>,
}

impl Clone for PaxosState {
    fn clone(&self) -> Self {
        Self { servers: self.servers, clients: self.clients, wire: self.wire.clone() }
    }

    /// Reuses the memory for the messages.
    fn clone_from(&mut self, other: &Self) {
        self.servers = other.servers;
        self.clients = other.clients;
        self.wire.clone_from(&other.wire);
    }
}

// The functions below pack a state into few words. Every other state reached is already known, and hashing dominates
// the cost of recognizing it.
impl Vote {
    /// Seven bits; 0 means no vote.
    fn bits(vote: Option<Self>) -> u64 {
        vote.map_or(0, |vote| 1 + (u64::from(vote.ballot.0) << 2 | u64::from(vote.client)))
    }
}

impl Content {
    /// Four bits for the kind, then at most eleven for the data.
    fn bits(self) -> u64 {
        let (kind, rest) = match self {
            Self::Put => (0, 0),
            Self::PutOk => (1, 0),
            Self::Get => (2, 0),
            Self::GetOk(client) => (3, u64::from(client)),
            Self::Prepare(ballot) => (4, u64::from(ballot.0)),
            Self::Promise(ballot, vote) => (5, u64::from(ballot.0) | Vote::bits(vote) << 4),
            Self::Accept(vote) => (6, Vote::bits(Some(vote))),
            Self::Accepted(ballot) => (7, u64::from(ballot.0)),
            Self::Decided(vote) => (8, Vote::bits(Some(vote))),
        };
        kind | rest << 4
    }
}

impl Letter {
    fn bits(self) -> u32 {
        (u64::from(self.to) | u64::from(self.from) << 3 | self.content.bits() << 6) as u32
    }
}

impl Hash for Letter {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u32(self.bits());
    }
}

impl Server {
    fn bits(&self) -> u64 {
        let reported = self.reported.iter().fold(0, |bits, vote| bits << 7 | Vote::bits(*vote));
        u64::from(self.ballot.0)
            | self.proposal.map_or(0, |client| u64::from(client) + 1) << 4
            | u64::from(self.promises) << 8
            | u64::from(self.accepts) << 11
            | u64::from(self.is_decided) << 14
            | Vote::bits(self.accepted) << 15
            | reported << 22
    }
}

impl Client {
    fn bits(self) -> u64 {
        u64::from(self.answers) | self.value.map_or(0, |value| u64::from(value) + 1) << 2
    }
}

impl Hash for PaxosState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        for server in &self.servers {
            hasher.write_u64(server.bits());
        }
        let clients = self.clients.iter().fold(0, |bits, client| bits << 8 | client.bits());
        hasher.write_u64(clients | (self.wire.len() as u64) << 32);
        let (pairs, rest) = self.wire.as_chunks::<2>();
        for [first, second] in pairs {
            hasher.write_u64(u64::from(first.bits()) | u64::from(second.bits()) << 32);
        }
        for letter in rest {
            hasher.write_u32(letter.bits());
        }
    }
}

impl PaxosState {
    fn send(&mut self, from: usize, to: usize, content: Content) {
        let letter = Letter { to: to as u8, from: from as u8, content };
        let at = self.wire.partition_point(|other| *other < letter);
        self.wire.insert(at, letter);
    }

    fn broadcast(&mut self, from: usize, content: Content) {
        for to in (0..SERVERS).filter(|to| *to != from) {
            self.send(from, to, content);
        }
    }

    /// Whether the receiver would ignore the message in its current state.
    fn is_ignored(&self, letter: Letter) -> bool {
        let Some(server) = self.servers.get(letter.to as usize) else { return false };
        match letter.content {
            Content::Get => !server.is_decided,
            _ if server.is_decided => true,
            Content::Put => server.proposal.is_some(),
            Content::Prepare(ballot) => server.ballot >= ballot,
            Content::Promise(ballot, _) | Content::Accepted(ballot) => server.ballot != ballot,
            Content::Accept(vote) => server.ballot > vote.ballot,
            Content::Decided(_) => false,
            Content::PutOk | Content::GetOk(_) => true,
        }
    }

    fn deliver_to_client(&mut self, id: usize, content: Content) {
        let client = &mut self.clients[id - SERVERS];
        match (content, client.answers) {
            (Content::PutOk, 0) => {
                client.answers = 1;
                self.send(id, (id - SERVERS + 1) % SERVERS, Content::Get);
            }
            (Content::GetOk(value), 1) => *client = Client { answers: 2, value: Some(value) },
            _ => {}
        }
    }

    fn deliver_to_server(&mut self, id: usize, from: usize, content: Content) {
        let server = &mut self.servers[id];
        match content {
            Content::Put => {
                server.proposal = Some(from as u8);
                server.ballot = server.ballot.next(id);
                server.promises = 1 << id;
                server.reported[id] = server.accepted;
                let ballot = server.ballot;
                self.broadcast(id, Content::Prepare(ballot));
            }
            Content::Prepare(ballot) => {
                server.ballot = ballot;
                let accepted = server.accepted;
                self.send(id, from, Content::Promise(ballot, accepted));
            }
            Content::Promise(ballot, vote) => self.promised(id, from, ballot, vote),
            Content::Accept(vote) => {
                server.ballot = vote.ballot;
                server.accepted = Some(vote);
                self.send(id, from, Content::Accepted(vote.ballot));
            }
            Content::Accepted(_) => self.accepted(id, from),
            Content::Decided(vote) => {
                server.ballot = vote.ballot;
                server.accepted = Some(vote);
                server.is_decided = true;
            }
            Content::Get => {
                if let Some(vote) = server.accepted {
                    self.send(id, from, Content::GetOk(vote.client));
                }
            }
            Content::PutOk | Content::GetOk(_) => {}
        }
    }

    fn promised(&mut self, id: usize, from: usize, ballot: Ballot, vote: Option<Vote>) {
        let server = &mut self.servers[id];
        server.promises |= 1 << from;
        server.reported[from] = vote;
        if server.promises.count_ones() != MAJORITY {
            return;
        }
        // Every server that promised has reported. The entries of the others are empty, which sorts below all votes.
        let last = server.reported.iter().flatten().max();
        let Some(client) = last.map(|vote| vote.client).or(server.proposal) else { return };
        let vote = Vote { ballot, client };
        server.proposal = Some(client);
        server.accepted = Some(vote);
        server.accepts |= 1 << id;
        self.broadcast(id, Content::Accept(vote));
    }

    fn accepted(&mut self, id: usize, from: usize) {
        let server = &mut self.servers[id];
        server.accepts |= 1 << from;
        if server.accepts.count_ones() != MAJORITY {
            return;
        }
        server.is_decided = true;
        let (Some(client), ballot) = (server.proposal, server.ballot) else { return };
        self.broadcast(id, Content::Decided(Vote { ballot, client }));
        self.send(id, client as usize, Content::PutOk);
    }
}

impl Paxos {
    /// Whether all servers that know the chosen value agree.
    #[expect(clippy::unused_self, reason = "a property takes the model")]
    pub(crate) fn agrees(&self, state: &PaxosState) -> bool {
        let decided = state.servers.iter().filter(|server| server.is_decided);
        let mut values = decided.filter_map(|server| server.accepted).map(|vote| vote.client);
        values.next().is_none_or(|first| values.all(|value| value == first))
    }
}

impl Model for Paxos {
    type State = PaxosState;
    type Action = Letter;

    fn initial(&self) -> Vec<PaxosState> {
        let mut state = PaxosState::default();
        for client in 0..self.0 {
            state.send(SERVERS + client, client % SERVERS, Content::Put);
        }
        vec![state]
    }

    fn actions(&self, state: &PaxosState, actions: &mut Vec<Letter>) {
        actions.extend(state.wire.iter().filter(|letter| !state.is_ignored(**letter)));
    }

    fn step(&self, state: &mut PaxosState, letter: &Letter) {
        let Letter { to, from, content } = *letter;
        if let Ok(at) = state.wire.binary_search(letter) {
            state.wire.remove(at);
        }
        if (to as usize) < SERVERS {
            state.deliver_to_server(to as usize, from as usize, content);
        } else {
            state.deliver_to_client(to as usize, content);
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("agreement", Self::agrees)]
    }
}
