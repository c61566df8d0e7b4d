//! The part of a run that properties can read.

use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::HistoryKind;
use orrery_sim::{ClientId, Member, Node, NodeId, OperationId, Protocol, SimTime, WorldRef};

/// A run at one moment.
///
/// After [`heals_only_a_core`](super::PropertyTest::heals_only_a_core), a property of
/// [`after_heal`](super::PropertyTest::after_heal) sees only the nodes of the [`core`](Self::core). The others look as if
/// they were down, except in [`world`](Self::world).
pub struct Seen<'a, N: Node> {
    world: WorldRef<'a, N>,
    since: SimTime,
    /// Earlier responses are hidden.
    window: SimTime,
    /// The nodes outside of the core.
    outside: &'a [NodeId],
    /// The fields that list the members.
    members: &'a [String],
}

impl<'a, N: Node> Seen<'a, N> {
    pub(super) const fn new(world: WorldRef<'a, N>, since: SimTime, outside: &'a [NodeId]) -> Self {
        Self { world, since, window: SimTime::ZERO, outside, members: &[] }
    }

    pub(super) const fn with_members(mut self, fields: &'a [String]) -> Self {
        self.members = fields;
        self
    }

    /// Those nodes of [`up`](Self::up) that are [members](super::PropertyTest::members). Only goals and `sometimes` know them; for
    /// an invariant, all nodes are members.
    pub fn members(&self) -> impl Iterator<Item = &'a N> + use<'a, N> {
        let world = self.world;
        let outside = self.outside;
        let members = world.erased().map(|world| {
            orrery_run::checks::Cluster { world, fields: self.members, outside }.members()
        });
        let is_member = move |id: &NodeId| members.as_ref().is_none_or(|it| it.contains(id));
        world
            .up()
            .filter(move |(id, _)| is_member(id) && !outside.contains(id))
            .map(|(_, node)| node)
    }

    pub(super) const fn hide_responses_before(&mut self, time: SimTime) {
        self.window = time;
    }

    /// The nodes that are up.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.after_heal("one leader", secs(5), |w| w.up().filter(|server| server.is_leader).count() == 1)
    ///     .run(0..1_000);
    /// # }
    /// ```
    pub fn up(&self) -> impl Iterator<Item = &'a N> + use<'a, N> {
        let outside = self.outside;
        self.world.up().filter(move |(id, _)| !outside.contains(id)).map(|(_, node)| node)
    }

    /// The state of a node, where `n1` is `node(1)`; `None` while it is down.
    pub fn node(&self, number: u32) -> Option<&'a N> {
        self.world.node(NodeId(number)).filter(|_| !self.outside.contains(&NodeId(number)))
    }

    /// The nodes that were healed, in a property of [`after_heal`](super::PropertyTest::after_heal). Other properties get all
    /// nodes.
    pub fn core(&self) -> impl Iterator<Item = NodeId> + use<'a, N> {
        let outside = self.outside;
        NodeId::all(self.world.node_count()).filter(move |id| !outside.contains(id))
    }

    /// The operations of clients so far. A property that must [recur](super::PropertyTest::recurs_after_heal) gets only those that
    /// have returned since it was last true, or else since the last fault.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.sometimes("a read sees a write", |w| {
    ///     w.history().answered().any(|answer| answer.operation == Op::Read && answer.output > 0)
    /// })
    /// .run(0..1_000);
    /// # }
    /// ```
    pub const fn history(&self) -> Answers<'a, N::Protocol> {
        Answers {
            entries: self.world.history(),
            since: self.since,
            window: self.window,
            client: None,
        }
    }

    /// Whether nothing is pending: no message in flight or held back, and no effect that waits for a disk.
    pub fn is_quiet(&self) -> bool {
        let waits = self.core().any(|id| self.world.waits_for_disk(id));
        self.world.in_flight() == 0 && self.world.kept_back() == 0 && !waits
    }

    /// Everything else: names, clocks, journals, messages in flight.
    pub const fn world(&self) -> WorldRef<'a, N> {
        self.world
    }
}

impl<'a, P: Protocol> Seen<'a, Member<P>> {
    /// The nodes of a group that are up. Panics if the test has no such group, or if its nodes have another type.
    #[track_caller]
    pub fn group<N: Node<Protocol = P>>(
        &self,
        name: &str,
    ) -> impl Iterator<Item = &'a N> + use<'a, P, N> {
        let group = match self.world.groups().named(name) {
            Ok(group) => group,
            Err(problem) => panic!("{problem}"),
        };
        let mut nodes = vec![];
        for member in group.nodes().filter_map(|id| self.node(id.0)) {
            let Some(node) = member.get() else {
                let wanted = std::any::type_name::<N>();
                panic!(
                    "the nodes of `{name}` have the type `{}`, not `{wanted}`",
                    member.type_name()
                );
            };
            nodes.push(node);
        }
        nodes.into_iter()
    }
}

/// The operations of clients so far.
pub struct Answers<'a, P: Protocol> {
    entries: HistoryRef<'a, P>,
    since: SimTime,
    /// Earlier responses are hidden.
    window: SimTime,
    /// Only the operations of this client.
    client: Option<ClientId>,
}

/// An operation that took effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answered<P: Protocol> {
    /// The client.
    pub client: ClientId,
    /// What was requested.
    pub operation: P::Operation,
    /// The response.
    pub output: P::Output,
    /// When it was invoked.
    pub invoked: SimTime,
    /// When it returned.
    pub answered: SimTime,
}

#[expect(clippy::needless_pass_by_value, reason = "`ok(Op::Acquire)` reads as it is meant")]
impl<'a, P: Protocol> Answers<'a, P> {
    pub(super) const fn of_client(client: ClientId, entries: HistoryRef<'a, P>) -> Self {
        Self { entries, since: SimTime::ZERO, window: SimTime::ZERO, client: Some(client) }
    }

    /// How often this operation took effect.
    pub fn ok(&self, operation: P::Operation) -> usize {
        self.answered().filter(|answer| answer.operation == operation).count()
    }

    /// How often this operation took effect, of those invoked after the last fault ended. Only for
    /// [`after_heal`](super::PropertyTest::after_heal).
    pub fn ok_since_heal(&self, operation: P::Operation) -> usize {
        self.answered_since_heal().filter(|answer| answer.operation == operation).count()
    }

    /// All operations that took effect, in the order of their responses.
    pub fn answered(&self) -> impl Iterator<Item = Answered<P>> + use<'a, P> {
        self.returned_since(self.window)
    }

    /// The operations that took effect, of those invoked after the last fault ended. Only for
    /// [`after_heal`](super::PropertyTest::after_heal).
    pub fn answered_since_heal(&self) -> impl Iterator<Item = Answered<P>> + use<'a, P> {
        let since = self.since;
        self.returned_since(since).filter(move |answer| answer.invoked >= since)
    }

    /// Every invocation and every end of an operation, in order, from the start of the run.
    pub const fn entries(&self) -> HistoryRef<'a, P> {
        self.entries
    }

    fn returned_since(&self, since: SimTime) -> impl Iterator<Item = Answered<P>> + use<'a, P> {
        let mut open: Vec<(OperationId, P::Operation, SimTime)> = vec![];
        let client = self.client;
        let entries = self.entries;
        // A claim that recurs is called after every event, so it must not read the history from its beginning.
        let mut first = 0;
        let mut end = entries.len();
        while first < end {
            let middle = first.midpoint(end);
            if self.entries.range(middle..middle + 1).all(|entry| entry.time < since) {
                first = middle + 1;
            } else {
                end = middle;
            }
        }
        self.entries.range(first..self.entries.len()).filter_map(move |entry| {
            let id = entry.operation;
            if client.is_some_and(|client| client != id.client) {
                return None;
            }
            match entry.what {
                HistoryKind::Invoke(operation) => {
                    open.push((id, operation, entry.time));
                    None
                }
                HistoryKind::Ok(output) => {
                    let (_, operation, invoked) =
                        match open.iter().position(|(other, ..)| *other == id) {
                            Some(index) => open.swap_remove(index),
                            None => invocation_before(entries, first, id)?,
                        };
                    let answered = entry.time;
                    Some(Answered { client: id.client, operation, output, invoked, answered })
                }
                HistoryKind::Fail | HistoryKind::Info => None,
            }
        })
    }
}

/// The invocation of `id` among the entries before `end`, with its time. It is usually one of the last.
fn invocation_before<P: Protocol>(
    entries: HistoryRef<'_, P>,
    end: usize,
    id: OperationId,
) -> Option<(OperationId, P::Operation, SimTime)> {
    let index =
        (0..end).rfind(|index| entries.asked(*index).is_some_and(|(other, _)| other == id))?;
    let entry = entries.range(index..end).next()?;
    let HistoryKind::Invoke(operation) = entry.what else { return None };
    Some((id, operation, entry.time))
}

/// The result of a property: a `bool`, or a message that says what is wrong.
pub trait Held {
    /// Converts the result. An empty message means that nothing more is known.
    ///
    /// # Errors
    /// If the property is violated.
    fn held(self) -> Result<(), String>;
}

impl Held for bool {
    fn held(self) -> Result<(), String> {
        if self { Ok(()) } else { Err(String::new()) }
    }
}

impl Held for Result<(), String> {
    fn held(self) -> Result<(), String> {
        self
    }
}
