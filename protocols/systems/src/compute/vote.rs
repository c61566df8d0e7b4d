//! Volunteer computing: a server sends copies of each unit of work to untrusted hosts, and accepts the first result that
//! `quorum` different hosts return.
//!
//! **Sources:** D. Anderson, "BOINC", GRID 2004; L. Sarmenta, "Sabotage-Tolerance Mechanisms for Volunteer Computing
//! Systems", 2001. All wrong results of a unit are equal, which is the worst case for voting.

use orrery_sim::internal::{Results, counted, of_count};

use super::COORDINATOR as SERVER;
use crate::prelude::*;

/// The number of units that the server has open at a time.
const WINDOW: usize = 3;

use Y14 as COUNTS_HOST_TWICE;

bugs! {
    Y14: Easy, "the server counts two results of one host as two votes",
        breaks ["Quorum of Hosts"] of "Anderson 2004", found by ["compute/vote-chaos"];
}

/// Volunteer computing and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voting;

type Ctx<'a> = Context<'a, Voting>;

protocol!(Voting {
    Config = Arc<Parameters>,
    Message = Message,
    Timer = Timer,
    Record = Decision,
    Note = Note,
});

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of units of work.
    units: u32,
    /// The number of hosts that must return the same result.
    quorum: u32,
    /// The probability that a result is wrong.
    wrong: Probability,
    /// How long a host needs for a unit.
    work: DurationRange,
    /// The time after which the server replaces a copy that has no result.
    deadline: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            units: 200,
            quorum: 2,
            wrong: Probability::ratio(1, 10),
            work: DurationRange::new(Duration::from_millis(100), Duration::from_millis(500)),
            deadline: Duration::from_secs(1),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Compute { unit: u32 },
    Result { unit: u32, value: u64 },
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Compute { unit } => write!(f, "Compute unit {unit}"),
            Self::Result { unit, value } => write!(f, "Result {value} for unit {unit}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Work(u32),
    Deadline(u32, NodeId),
}

/// A unit and its accepted result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Decision(u32, u64);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Disputed { unit: u32 },
    Overdue { unit: u32, host: NodeId },
    Accepted { unit: u32, value: u64, voters: Vec<NodeId> },
    Finished,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disputed { unit } => write!(f, "Disputed unit {unit}"),
            Self::Overdue { unit, host } => write!(f, "Overdue unit {unit} at {host}"),
            Self::Accepted { unit, value, .. } => write!(f, "Accepted {value} for unit {unit}"),
            Self::Finished => f.write_str("Finished"),
        }
    }
}

/// The correct result of a unit. Only hosts and statistics compute it.
fn square(unit: u32) -> u64 {
    u64::from(unit).pow(2)
}

impl Registration for Voting {
    type Node = Host;
    type Parameters = Parameters;

    const NAME: &'static str = "volunteers";
    const SUMMARY: &'static str = "volunteer computing with redundant copies and voting (BOINC)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["server", "volunteer"],
        messages: Message::VARIANTS,
        timers: &["Work", "Deadline"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Y14];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal("accepted_wrong", "the share of accepted results that are wrong"),
        decimal("copies", "copies that the server sent per unit, once all units are accepted"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Quorum of Hosts", "The votes for an accepted result come from different hosts."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Arc<Parameters>>, String> {
        check_range("quorum", parameters.quorum, 1..=100)?;
        check_range("units", parameters.units, 1..=100_000)?;
        check_range("work", parameters.work.max, TIMER)?;
        check_range("deadline", parameters.deadline, TIMER)?;
        // A vote can need 2 quorum - 1 different hosts.
        check_range("nodes", nodes, 2 * parameters.quorum..=10_000)?;
        Ok(shared(parameters, nodes))
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Star)
    }

    fn monitors(_: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Host>>> {
        vec![
            Invariant::always("Quorum of Hosts", "Anderson 2004", quorum_of_hosts),
            journal_assertions(journal),
        ]
    }

    fn is_measured(_: &Note) -> bool {
        false
    }

    fn measure(world: WorldRef<'_, Host>, _: &[NoteEntry<Self>]) -> Measurements {
        let decisions = world.journal(SERVER).records();
        let units = decisions.len();
        let wrong = decisions.filter(|Decision(unit, value)| *value != square(*unit)).count();
        // Until all units are accepted, some of the copies are those of the others.
        let is_finished = units == world.config(SERVER).units as usize;
        let copies = if is_finished { sent(world, &["Compute"]) } else { None };
        let copies = copies.and_then(|copies| copies.try_into().ok());
        vec![
            ("accepted_wrong", ratio(wrong, units)),
            ("copies", copies.and_then(|copies| ratio(copies, units))),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Host>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let accepted = world.journal(SERVER).records().len();
        let units = counted(world.config(SERVER).units.into(), "unit");
        results.add(format!("of {units}, {}", of_count(accepted, "[has|have] an accepted result")));
        results.fill_or(
            "accepted_wrong",
            "<accepted_wrong%> of the accepted results are wrong",
            "no accepted result is wrong",
        );
        results.fill("on average, the server sends <copies> [copy|copies] per unit");
        results.finish()
    }
}

fn quorum_of_hosts((): &mut (), step: &Step<Voting>, world: WorldRef<'_, Host>) -> Facts {
    let Some(Note::Accepted { unit, voters, .. }) = step.notes.first() else { return vec![] };
    let (mut hosts, quorum) = (voters.clone(), world.config(SERVER).quorum);
    hosts.sort_unstable();
    hosts.dedup();
    if quorum as usize <= hosts.len() {
        return vec![];
    }
    let votes = few(voters);
    vec![(
        SERVER,
        format!(
            "accepted unit {unit} by the votes of {votes}, and needs {quorum} hosts, at {}",
            step.when()
        ),
    )]
}

/// The vote on one unit.
#[derive(Clone, Debug, Default, Serialize)]
struct Ballot {
    votes: Vec<(NodeId, u64)>,
    /// The hosts that have a copy whose deadline has not passed.
    awaited: Vec<NodeId>,
}

impl Ballot {
    fn voters(&self, value: u64) -> impl Iterator<Item = NodeId> {
        self.votes.iter().filter(move |vote| vote.1 == value).map(|vote| vote.0)
    }

    fn has_voted(&self, host: NodeId) -> bool {
        self.votes.iter().any(|vote| vote.0 == host)
    }

    /// Sends the fewest copies that could complete a quorum, to random hosts that are not yet involved.
    fn issue(&mut self, unit: u32, parameters: &Parameters, ctx: &mut Ctx<'_>) {
        let leading = self.votes.iter().map(|vote| self.voters(vote.1).count()).max();
        while leading.unwrap_or(0) + self.awaited.len() < parameters.quorum as usize {
            let host = NodeId(2 + ctx.below(u64::from(ctx.node_count() - 1)) as u32);
            if !self.has_voted(host) && !self.awaited.contains(&host) {
                self.awaited.push(host);
                ctx.send(host, Message::Compute { unit });
                ctx.set_timer(Timer::Deadline(unit, host), parameters.deadline);
            }
        }
    }
}

/// The server or a volunteer.
#[derive(Clone, Debug, Serialize)]
pub struct Host {
    #[serde(skip)]
    parameters: Arc<Parameters>,
    is_server: bool,
    /// The units that the server has not opened, the next one last.
    waiting: Vec<u32>,
    open: BTreeMap<u32, Ballot>,
    /// The units that a volunteer works on.
    computing: Vec<u32>,
}

impl Node for Host {
    type Protocol = Voting;

    fn on_start(start: Start<'_, Voting>, ctx: &mut Ctx<'_>) -> Self {
        let (parameters, is_server) = (start.config.clone(), start.id == SERVER);
        let open = BTreeMap::new();
        let mut host = Self { parameters, is_server, waiting: vec![], open, computing: vec![] };
        if is_server {
            let mut is_decided = vec![false; start.config.units as usize];
            start.journal.records().for_each(|decision| is_decided[decision.0 as usize] = true);
            let units = (0..start.config.units).rev();
            host.waiting = units.filter(|unit| !is_decided[*unit as usize]).collect();
            host.open_units(ctx);
        }
        host
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Compute { unit } if self.computing.contains(&unit) => {}
            Message::Compute { unit } => {
                self.computing.push(unit);
                ctx.set_timer_between(Timer::Work(unit), self.parameters.work);
            }
            Message::Result { unit, value } => self.count(from, unit, value, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Work(unit) => {
                self.computing.retain(|other| *other != unit);
                let value = square(unit) + u64::from(happens(self.parameters.wrong, ctx));
                ctx.send(SERVER, Message::Result { unit, value });
            }
            Timer::Deadline(unit, host) => {
                let Some(ballot) = self.open.get_mut(&unit) else { return };
                ctx.note(Note::Overdue { unit, host });
                ballot.awaited.retain(|other| *other != host);
                ballot.issue(unit, &self.parameters, ctx);
            }
        }
    }

    fn role(&self) -> &'static str {
        if self.is_server { "server" } else { "volunteer" }
    }

    fn sketch(&self) -> Option<Sketch> {
        if !self.is_server {
            return Some(Sketch::new().column("units", listed(Tone::Plain, &self.computing)));
        }
        let votes = self.open.values().flat_map(|ballot| &ballot.votes);
        let left = self.waiting.len() + self.open.len();
        let sketch = Sketch::new()
            .column("units", listed(Tone::Warning, self.open.keys()))
            .column("left", left)
            .column("votes", listed(Tone::Plain, votes.map(|(id, value)| format!("{id}:{value}"))));
        Some(sketch.curve("units left", Combine::Sum, left))
    }

    fn label(data: Labelled<'_, Voting>) -> Option<String> {
        label(data)
    }
}

impl Host {
    fn open_units(&mut self, ctx: &mut Ctx<'_>) {
        while self.open.len() < WINDOW
            && let Some(unit) = self.waiting.pop()
        {
            self.open.entry(unit).or_default().issue(unit, &self.parameters, ctx);
        }
        if self.open.is_empty() {
            ctx.note(Note::Finished);
        }
    }

    /// Counts a result, also after its deadline. A host has one vote for each unit.
    fn count(&mut self, host: NodeId, unit: u32, value: u64, ctx: &mut Ctx<'_>) {
        let Some(ballot) = self.open.get_mut(&unit) else { return };
        let mut has_voted = ballot.has_voted(host);
        bug!(ctx, COUNTS_HOST_TWICE, has_voted = false);
        if has_voted {
            return;
        }
        ballot.votes.push((host, value));
        ballot.awaited.retain(|other| *other != host);
        ctx.cancel_timer(Timer::Deadline(unit, host));
        let voters: Vec<NodeId> = ballot.voters(value).collect();
        if voters.len() < self.parameters.quorum as usize {
            if voters.len() == 1 && 1 < ballot.votes.len() {
                ctx.note(Note::Disputed { unit });
            }
            return ballot.issue(unit, &self.parameters, ctx);
        }
        self.open.remove(&unit);
        ctx.append(Decision(unit, value));
        ctx.sync();
        ctx.note(Note::Accepted { unit, value, voters });
        self.open_units(ctx);
    }
}

/// Each unit waits, is open or has a decision in the journal, and only one of these.
fn journal(host: &Host, decisions: Records<'_, Decision>) -> Option<String> {
    let units = if host.is_server { host.parameters.units } else { 0 };
    let mut places = vec![0; units as usize];
    let decided = decisions.map(|Decision(unit, _)| unit);
    decided.chain(&host.waiting).chain(host.open.keys()).for_each(|it| places[*it as usize] += 1);
    let (unit, count) = places.into_iter().enumerate().find(|(_, count)| *count != 1)?;
    Some(format!("has unit {unit} in {count} places among the waiting, open and decided ones"))
}
