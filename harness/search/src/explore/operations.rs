//! Chooses the few operations of an exploration, so that one of them can see the effect of another.
//!
//! A seed's first operations may be two reads, or have different keys. Any store passes those.
//!
//! From a workload, the search chooses a write, then other kinds on the same key, and last a read of that key. The seed
//! decides among equally good ones. Reads are named `get`, `read`, `contains`, `dequeue` or `pop`. If a single client has
//! only other names, its operations are also explored in the opposite order.

use std::collections::{BTreeMap, VecDeque};

use orrery_run::histories::Reads;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, PlanItem};
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::erased::{AnyData, AnyProtocol};
use orrery_sim::plan::Action;
use orrery_sim::random::{Domain, Randomness, StreamId};
use orrery_sim::{ClientId, Protocol, Sequence, Value};

/// A client chooses among so many of the operations that it would draw.
const CANDIDATES: usize = 96;
/// The writes of our models that change an empty object.
const CREATING: [&str; 7] = ["put", "write", "append", "add", "insert", "enqueue", "push"];

/// How far one operation of a history can have seen another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Dependency {
    #[default]
    None,
    /// An operation began after another had completed, and got a response.
    Sequence,
    /// A read began after a write of its key had completed, and has completed too.
    ReadAfterWrite,
}

impl Dependency {
    pub(super) fn of<P: Protocol>(history: &Sequence<HistoryEntry<P>>, reads: &Reads) -> Self {
        let mut strongest = Self::None;
        let mut completed: Vec<Access> = vec![];
        let mut open = BTreeMap::new();
        for entry in history {
            if let HistoryKind::Invoke(operation) = &entry.what {
                open.insert(entry.operation, (Access::of::<P>(operation, reads), completed.len()));
            } else if let Some((access, earlier)) = open.remove(&entry.operation) {
                if earlier > 0 && !matches!(entry.what, HistoryKind::Info) {
                    strongest = Self::Sequence;
                }
                if matches!(entry.what, HistoryKind::Ok(_)) {
                    if completed[..earlier].iter().any(|write| access.reads(write)) {
                        return Self::ReadAfterWrite;
                    }
                    completed.push(access);
                }
            }
        }
        strongest
    }
}

/// What an operation does, as far as its name and its fields tell.
struct Access {
    kind: &'static str,
    is_read: bool,
    /// The field `key`.
    key: Option<Value>,
    /// The key, or else the first field.
    subject: Option<Value>,
}

impl Access {
    fn of<P: Protocol>(operation: &P::Operation, reads: &Reads) -> Self {
        let kind = P::kind(operation).name;
        let value = Value::of(operation);
        let key = value.field("key").cloned();
        let subject = key.as_ref().or_else(|| first_field(&value)).cloned();
        Self { kind, is_read: reads.contains::<P>(operation), key, subject }
    }

    /// Whether this is a read that can see `write`. An operation without a key has the whole object.
    fn reads(&self, write: &Self) -> bool {
        let has_same_key = self.key.is_none() || write.key.is_none() || self.key == write.key;
        self.is_read && !write.is_read && has_same_key
    }

    /// Whether both seem to be about one thing. Within one kind, an equal first field may only be an equal value.
    fn meets(&self, other: &Self) -> bool {
        if self.key.is_none() && self.kind == other.kind {
            return true;
        }
        self.subject.is_none() || other.subject.is_none() || self.subject == other.subject
    }
}

fn first_field(value: &Value) -> Option<&Value> {
    match value {
        Value::Null | Value::Map(_) => None,
        Value::Variant(_, content) => first_field(content),
        Value::List(items) => items.first(),
        Value::Struct(_, fields) => fields.first().map(|(_, field)| field),
        Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => Some(value),
    }
}

struct Candidate {
    client: ClientId,
    operation: AnyData,
    access: Access,
}

impl Candidate {
    fn new(client: ClientId, operation: AnyData, reads: &Reads) -> Self {
        Self { client, access: Access::of::<AnyProtocol>(&operation, reads), operation }
    }
}

/// The operations of one exploration.
pub(super) struct Operations {
    /// Each client invokes its own in this order.
    pub list: Vec<(ClientId, AnyData)>,
    /// What some order must have, so that a check of the history could have failed.
    pub needed: Dependency,
    /// Whether one client has all of them, and their names do not say which should come first.
    pub has_arbitrary_order: bool,
}

/// Up to `count` operations for the clients of `calm`, in turn: first the requests that are among `items`,
/// and then drawn ones.
pub(super) fn choose(
    case: &Case,
    calm: &Runner,
    items: Vec<&PlanItem>,
    count: usize,
) -> Result<Operations, CaseError> {
    let clients = || (1..=calm.case().clients.count).map(ClientId);
    let reads = &calm.definition().test_settings().reads;
    let mut requests = planned_requests(calm, items, reads)?;
    let mut drawn = vec![];
    for client in clients().take(count.max(1)) {
        let operations = next_operations(case, calm, client, count + CANDIDATES)?;
        drawn.extend(
            operations.into_iter().map(|operation| Candidate::new(client, operation, reads)),
        );
    }
    let needed = needed(&requests, &drawn);
    let has_requests = !requests.is_empty();

    let mut chosen: Vec<Candidate> = vec![];
    for client in clients().cycle() {
        if chosen.len() == count || (requests.is_empty() && drawn.is_empty()) {
            break;
        }
        if let Some(index) = requests.iter().position(|it| it.client == client) {
            chosen.extend(requests.remove(index));
        } else if let Some(index) = best(client, &drawn, &chosen, count) {
            chosen.push(drawn.remove(index));
        }
    }
    let has_one_client = chosen.len() > 1 && clients().count() == 1;
    Ok(Operations {
        list: chosen.into_iter().map(|it| (it.client, it.operation)).collect(),
        needed,
        has_arbitrary_order: has_one_client && !has_requests && needed == Dependency::Sequence,
    })
}

/// The operations that `client` would invoke next, with the mix that `case` states.
fn next_operations(
    case: &Case,
    calm: &Runner,
    client: ClientId,
    count: usize,
) -> Result<Vec<AnyData>, CaseError> {
    // A swarm draws a mix for each run, which may lack all reads.
    let has_drawn_mix = case.clients.workload != calm.case().clients.workload;
    let workload = match &case.clients.workload {
        Some(stated) if has_drawn_mix && case.swarm.is_some() => stated,
        _ => return Ok(calm.world().next_operations(client, count)),
    };
    let generator = calm.definition().generator(workload).map_err(CaseError)?;
    let randomness = Randomness::new(case.seed);
    let stream = StreamId::new(Domain::Workload, client.0, 0);
    let invoked = calm.world().history().iter().map(|entry| entry.operation);
    let last = invoked.filter(|id| id.client == client).map(|id| id.number).max().unwrap_or(0);
    let draw = |number| generator(client, number, &mut randomness.at(stream, number));
    Ok((last + 1..).map_while(draw).take(count).collect())
}

fn planned_requests(
    calm: &Runner,
    items: Vec<&PlanItem>,
    reads: &Reads,
) -> Result<VecDeque<Candidate>, CaseError> {
    let case = calm.case();
    let mut requests = VecDeque::new();
    for item in items {
        if let Action::Request { client, operation, .. } = &item.action {
            let operation = calm.definition().operation(operation).map_err(|error| {
                CaseError(format!("an operation of `{}`: {error}", case.protocol))
            })?;
            requests.push_back(Candidate::new(*client, operation, reads));
        }
    }
    Ok(requests)
}

fn needed(requests: &VecDeque<Candidate>, drawn: &[Candidate]) -> Dependency {
    let draws = |is_read| drawn.iter().any(|it| it.access.is_read == is_read);
    let follows_write = |(index, read): (usize, &Candidate)| {
        requests.range(..index).any(|write| read.access.reads(&write.access))
    };
    if (draws(true) && draws(false)) || requests.iter().enumerate().any(follows_write) {
        Dependency::ReadAfterWrite
    } else if drawn.iter().any(|it| it.access.kind != drawn[0].access.kind) {
        Dependency::Sequence
    } else {
        Dependency::None
    }
}

/// The index of the next operation of `client`: first a write, last a read of its key, and other kinds on that key between them.
fn best(
    client: ClientId,
    drawn: &[Candidate],
    chosen: &[Candidate],
    count: usize,
) -> Option<usize> {
    let own = (0..drawn.len()).filter(|index| drawn[*index].client == client);
    // Each key puts the best first. Of equal ones, `min_by_key` takes the earliest.
    let Some(write) = chosen.iter().map(|it| &it.access).find(|it| !it.is_read) else {
        let clients = drawn.last()?.client.0 as usize;
        let reader = ClientId(((count - 1) % clients) as u32 + 1);
        return own.min_by_key(|index| {
            let access = &drawn[*index].access;
            let creates = CREATING.iter().any(|name| name.eq_ignore_ascii_case(access.kind));
            let mut reads = drawn.iter().filter(|it| it.client == reader && it.access.is_read);
            (access.is_read, !creates, !reads.any(|read| read.access.meets(access)))
        });
    };
    let is_last = chosen.len() + 1 == count;
    own.min_by_key(|index| {
        let access = &drawn[*index].access;
        // The last operation will be a read too.
        let uses = chosen.iter().filter(|it| it.access.kind == access.kind).count()
            + usize::from(access.is_read);
        (is_last && !access.is_read, uses, !access.meets(write))
    })
}
