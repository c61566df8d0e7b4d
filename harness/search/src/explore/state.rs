//! The states of the explorer, and how they are compared.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use orrery_explore::Fingerprint;
use orrery_sim::alone::LoneNode;
use orrery_sim::context::Ending;
use orrery_sim::{Data, Digest, Node, NodeId, Protocol, Value};
use serde::Serialize;

use super::judge::Broken;
use super::memory::Judged;
use super::{Faults, Wire};

/// A message in flight.
pub(super) struct Letter<P: Protocol> {
    pub to: NodeId,
    pub from: NodeId,
    /// The digest of the message.
    pub digest: u128,
    /// Identifies the link and the message.
    pub key: Fingerprint,
    pub message: P::Message,
}

impl<P: Protocol> Letter<P> {
    pub(super) fn new(from: NodeId, to: NodeId, message: P::Message) -> Self {
        let digest = digest_of_data::<P>(0, &message);
        Self { to, from, digest, key: Fingerprint::of(&(digest, from.0, to.0)), message }
    }

    pub(super) const fn link(&self) -> (NodeId, NodeId) {
        (self.to, self.from)
    }
}

impl<P: Protocol> PartialEq for Letter<P> {
    fn eq(&self, other: &Self) -> bool {
        self.link() == other.link() && self.digest == other.digest && self.message == other.message
    }
}

/// A node with the digest of everything that its future may depend on.
#[derive(Debug)]
pub(super) struct Placed<N: Node> {
    pub site: LoneNode<N>,
    pub digest: u128,
    /// Identifies the node's state when it was last down or the exploration began, and all its inputs and draws since.
    /// Unlike the digest, it also covers what the node does not serialize, such as the state of a library.
    pub lineage: Fingerprint,
}

impl<N: Node> Placed<N> {
    pub(super) fn new(site: LoneNode<N>) -> Rc<Self> {
        let digest = site.digest().bits();
        Rc::new(Self { lineage: Fingerprint::of(&(site.id().0, digest)), site, digest })
    }

    /// The node `site` that this one became by `input`.
    pub(super) fn succeeded_by(&self, site: LoneNode<N>, input: &impl Hash) -> Rc<Self> {
        if site.node().is_none() {
            return Self::new(site);
        }
        let digest = site.digest().bits();
        Rc::new(Self { site, digest, lineage: Fingerprint::of(&(self.lineage, input)) })
    }
}

impl<N: Node> Hash for Placed<N> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(self.digest);
    }
}

/// A response to a client.
#[derive(Debug)]
pub(super) struct Answer<P: Protocol> {
    pub ending: Ending<P::Output>,
    pub digest: u128,
}

impl<P: Protocol> Answer<P> {
    pub(super) fn new(ending: Ending<P::Output>) -> Rc<Self> {
        let digest = match &ending {
            Ending::Ok(output) => digest_of_data::<P>(0, output),
            Ending::Fail => digest_of(&1_u8),
            Ending::Unknown => digest_of(&2_u8),
            Ending::Elsewhere(to) => digest_of(&(3_u8, to)),
            Ending::HandedOver(to) => digest_of(&(4_u8, to)),
        };
        Rc::new(Self { ending, digest })
    }

    pub(super) fn tree(&self) -> Value {
        match &self.ending {
            Ending::Ok(output) => Value::of(&(0_u8, output)),
            Ending::Fail => Value::Int(1),
            Ending::Unknown => Value::Int(2),
            Ending::Elsewhere(to) => Value::of(&(3_u8, to)),
            Ending::HandedOver(to) => Value::of(&(4_u8, to)),
        }
    }

    /// Whether this is the last response that the client waits for.
    pub(super) const fn is_last(&self) -> bool {
        !matches!(self.ending, Ending::Elsewhere(_) | Ending::HandedOver(_))
    }
}

/// The latest answer to an operation, if it has one.
type Answered<P> = Option<Rc<Answer<P>>>;

/// One state. It shares all nodes with its neighbouring states except the one that changed.
pub struct NodesState<N: Node> {
    pub(super) sites: Vec<Rc<Placed<N>>>,
    /// Sorted by receiver and sender, then by digest, or in the order of sending if the link keeps it.
    pub(super) wire: Vec<Rc<Letter<N::Protocol>>>,
    /// For each operation, whether it was invoked.
    pub(super) asked: Rc<[bool]>,
    pub(super) answers: Rc<[Answered<N::Protocol>]>,
    /// The faults that may still occur.
    pub(super) left: Faults,
    /// How many timers may still fire; any number if absent.
    pub(super) timers_left: Option<u32>,
    /// The memory of the monitors, if there are any.
    pub(super) judged: Option<Rc<Judged<N>>>,
    pub(super) broken: Option<Rc<Broken>>,
    /// The goals that the path to it has reached, one bit for each.
    pub(super) reached: u64,
    /// A digest that is the same for all states that differ only by a permutation of nodes. Set only if symmetry is
    /// used.
    pub(super) representative: Option<Fingerprint>,
}

impl<N: Node> NodesState<N> {
    pub(super) fn site(&self, id: NodeId) -> &LoneNode<N> {
        &self.sites[id.index()].site
    }

    pub(super) const fn has_reached(&self, goal: usize) -> bool {
        self.reached >> goal & 1 == 1
    }

    pub(super) fn put(&mut self, letter: Rc<Letter<N::Protocol>>, wire: Wire) {
        let key = |letter: &Letter<N::Protocol>| match wire {
            Wire::Unordered => (letter.link(), letter.digest),
            Wire::InOrder => (letter.link(), 0),
        };
        let place = self.wire.partition_point(|other| key(other) <= key(&letter));
        self.wire.insert(place, letter);
    }

    /// Removes a message in flight.
    pub(super) fn remove(
        &mut self,
        to: NodeId,
        from: NodeId,
        message: &<N::Protocol as Protocol>::Message,
    ) {
        let place = self
            .wire
            .iter()
            .position(|letter| letter.link() == (to, from) && letter.message == *message);
        if let Some(place) = place {
            self.wire.remove(place);
        }
    }

    /// The violation found in this state, if there is one. Such a state has no successors.
    pub fn broken(&self) -> Option<&Broken> {
        self.broken.as_deref()
    }

    /// The parts that contain no node ids.
    pub(super) fn rest(&self) -> impl Hash + PartialEq + '_ {
        let answered = self.answers.iter();
        let answered = answered.fold(0_u64, |bits, answer| bits << 1 | u64::from(answer.is_some()));
        let broken = self.broken().map(|broken| &broken.rule);
        (&*self.asked, answered, self.left, self.timers_left, broken, self.reached)
    }

    /// The digests of all parts that are compared by digest, because nodes need not implement `Eq`.
    fn digests(&self) -> impl Iterator<Item = Option<u128>> + '_ {
        let sites = self.sites.iter().map(|placed| Some(placed.digest));
        let answers = self.answers.iter().map(|answer| answer.as_ref().map(|given| given.digest));
        sites.chain(answers).chain([self.judged.as_ref().map(|judged| judged.digest)])
    }
}

impl<N: Node> Clone for NodesState<N> {
    fn clone(&self) -> Self {
        Self {
            sites: self.sites.clone(),
            wire: self.wire.clone(),
            asked: Rc::clone(&self.asked),
            answers: Rc::clone(&self.answers),
            left: self.left,
            timers_left: self.timers_left,
            judged: self.judged.clone(),
            broken: self.broken.clone(),
            reached: self.reached,
            representative: self.representative,
        }
    }

    fn clone_from(&mut self, other: &Self) {
        self.sites.clone_from(&other.sites);
        self.wire.clone_from(&other.wire);
        self.asked.clone_from(&other.asked);
        self.answers.clone_from(&other.answers);
        (self.left, self.timers_left) = (other.left, other.timers_left);
        self.judged.clone_from(&other.judged);
        self.broken.clone_from(&other.broken);
        self.reached = other.reached;
        self.representative = other.representative;
    }
}

impl<N: Node> PartialEq for NodesState<N> {
    fn eq(&self, other: &Self) -> bool {
        if self.representative.is_some() {
            return self.representative == other.representative;
        }
        self.rest() == other.rest() && self.digests().eq(other.digests()) && self.wire == other.wire
    }
}

impl<N: Node> Eq for NodesState<N> {}

impl<N: Node> Hash for NodesState<N> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        if let Some(representative) = self.representative {
            return representative.hash(hasher);
        }
        self.sites.iter().for_each(|placed| hasher.write_u128(placed.digest));
        self.wire.iter().for_each(|letter| letter.key.hash(hasher));
        self.answers
            .iter()
            .for_each(|answer| answer.as_ref().map(|given| given.digest).hash(hasher));
        self.judged.iter().for_each(|judged| hasher.write_u128(judged.digest));
        (self.wire.len(), self.rest()).hash(hasher);
    }
}

impl<N: Node + fmt::Debug> fmt::Debug for NodesState<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, placed) in self.sites.iter().enumerate() {
            let id = NodeId(number as u32 + 1);
            match placed.site.node() {
                Some(node) => write!(f, "{id}: {node:?}; ")?,
                None => write!(f, "{id} is down; ")?,
            }
        }
        write!(f, "on the wire:")?;
        for Letter { to, from, message, .. } in self.wire.iter().map(Rc::as_ref) {
            write!(f, " {from}>{to} {message:?}")?;
        }
        Ok(())
    }
}

/// The digest of a protocol's data, for data of this kind.
pub(super) fn digest_of_data<P: Protocol>(kind: u64, data: &impl Data) -> u128 {
    let mut digest = Digest::default();
    digest.word(kind);
    P::feed(&mut digest, data).unwrap_or_else(|error| panic!("{error}"));
    digest.bits()
}

/// The digest of a protocol's data. It contains no floats, which worlds refuse as well.
fn digest_of<T: Serialize + ?Sized>(data: &T) -> u128 {
    Digest::of(data).unwrap_or_else(|error| panic!("{error}")).bits()
}
