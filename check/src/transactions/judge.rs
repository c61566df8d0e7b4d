//! Decides which isolation levels a history satisfies. It tries the strongest level first. If the
//! history violates that one, the other levels are decided one by one, from the weakest.

use crate::sorting;

use super::cycles::{Cycle, Finder, Step};
use super::dependencies::{DEPENDS, Dependencies, Events, order_mask};
use super::facts::{Direct, Facts};
use super::graph::{Arc, Graph, Kind, Node};
use super::history::{Family, Transactions, Txn};
use super::lattice::{Level, Order, Rule, Standing};
use super::past::Past;
use super::polygraph::{self, Answer, Form};
use super::repair::Repair;
use super::weak::{self, Inferred, Missed, Written};
use super::{causal, lists, registers};

use Rule::{
    Causal, ParallelSnapshot, Pl2, Prefix, ReadAtomic, ReadCommitted, ReadUncommitted,
    Serializable, Snapshot,
};

/// The largest number of version orders that are tried for parallel snapshot isolation.
const ORDERS: u64 = 2_000;
/// The repair of an order gives up after so many steps for each node. A level that only the report names gets a hundredth.
const REPAIR_STEPS: u64 = 2_000;

/// Why a level is violated.
#[derive(Clone, Debug)]
pub(crate) enum Anomaly {
    /// One or two transactions show it, without a cycle.
    Direct(Direct),
    /// A cycle: each of the transactions comes before the next.
    Cycle(Cycle),
    /// No commit order explains every read of these transactions. The list is empty if they are not known.
    NoOrder(Level, Vec<Txn>),
}

impl Anomaly {
    /// Returns the weakest level that the anomaly is known to violate.
    pub(crate) fn level(&self) -> Level {
        match self {
            Self::Direct(direct) => direct.level.alone(),
            Self::Cycle(cycle) => cycle.level,
            Self::NoOrder(level, _) => *level,
        }
    }

    /// Returns the name of the anomaly in the literature.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Direct(direct) => direct.name,
            Self::Cycle(cycle) => cycle.name,
            Self::NoOrder(..) => "no-order",
        }
    }
}

/// An order that shows that a history satisfies a level.
#[derive(Clone, Debug)]
pub(crate) enum Shown {
    /// The committed transactions in a serial order. Each reads what those before it wrote.
    Serial(Vec<Txn>),
    /// The starts and commits of the transactions. `true` marks a commit.
    Events(Vec<(Txn, bool)>),
    /// The commits of the transactions. Their order agrees with the version orders as far as reads show these.
    Versions(Vec<Txn>),
}

/// The result of judging a history.
pub(crate) struct Judgement {
    pub(crate) standing: Standing,
    /// In the order in which they were found.
    pub(crate) anomalies: Vec<Anomaly>,
    /// Orders, each with the level that it shows.
    pub(crate) orders: Vec<(Level, Shown)>,
    pub(crate) steps: u64,
}

impl Judgement {
    /// Returns the anomaly that best explains why a level is violated: the one that the weakest level forbids.
    pub(crate) fn against(&self, level: Level) -> Option<&Anomaly> {
        let counts = |anomaly: &&Anomaly| level.implies(anomaly.level());
        self.anomalies.iter().filter(counts).min_by_key(|anomaly| anomaly.level())
    }

    /// Returns the anomaly of this name that violates the level.
    pub(crate) fn named(&self, name: &str, level: Level) -> Option<&Anomaly> {
        let counts = |anomaly: &&Anomaly| level.implies(anomaly.level());
        let named = self.anomalies.iter().filter(|anomaly| anomaly.name() == name);
        named.filter(counts).min_by_key(|anomaly| anomaly.level())
    }
}

/// Returns the facts that a history implies, using the analysis for its family.
pub(crate) fn facts(history: &Transactions) -> Facts {
    match history.family {
        Family::Lists => lists::analyse(history),
        Family::Registers(initial) => registers::analyse(history, initial),
    }
}

/// Decides every level that can be decided. If the history satisfies the level `asked`, an order shows it.
pub(crate) fn judge(history: &Transactions, facts: &Facts, asked: Level, budget: u64) -> Judgement {
    let dependencies = Dependencies::new(history, facts);
    let mut judge = Judge {
        history,
        facts,
        finder: Finder {
            dependencies: &dependencies,
            budget: budget / 100,
            steps: 0,
            is_spent: false,
        },
        asked,
        budget,
        written: None,
        standing: Standing::default(),
        anomalies: Vec::new(),
        orders: Vec::new(),
    };
    judge.run();
    let Judge { standing, anomalies, orders, finder, .. } = judge;
    Judgement { standing, anomalies, orders, steps: finder.steps }
}

struct Judge<'a> {
    history: &'a Transactions,
    facts: &'a Facts,
    finder: Finder<'a>,
    asked: Level,
    budget: u64,
    written: Option<Written>,
    standing: Standing,
    anomalies: Vec<Anomaly>,
    orders: Vec<(Level, Shown)>,
}

impl Judge<'_> {
    fn run(&mut self) {
        for direct in &self.facts.direct {
            self.standing.violate(direct.level.alone());
            self.anomalies.push(Anomaly::Direct(direct.clone()));
        }
        if !self.strongest() {
            for level in Level::all() {
                let is_known = self.standing.of(level).is_some();
                if !is_known && (level.order < Order::RealTime || self.history.has_invocations) {
                    self.decide(level);
                }
            }
        }
        if self.standing.of(self.asked) == Some(true) && !self.is_shown() {
            // If a read contradicts the order for the strongest level, another order must show
            // the level that was asked for.
            self.decide(self.asked);
        }
    }

    /// Whether an order shows that the history satisfies the level that was asked for.
    fn is_shown(&self) -> bool {
        let shows =
            |level: Level| self.standing.of(level) == Some(true) && level.implies(self.asked);
        self.asked.rule == ParallelSnapshot || self.orders.iter().any(|(level, _)| shows(*level))
    }

    /// Whether the dependencies have no cycle at the strongest level that applies to the history.
    /// Then they have none at any weaker level either.
    fn strongest(&mut self) -> bool {
        let order = if self.history.has_invocations { Order::RealTime } else { Order::Session };
        let level = Serializable.with(order);
        let holds =
            if self.is_complete() { self.serial(level) } else { self.solve(level) == Some(Ok(())) };
        if !holds {
            return false;
        }
        // Levels that direct anomalies violate stay violated.
        self.standing.keep(level);
        true
    }

    /// Whether the version order of every key is known, except for appends that nobody read.
    fn is_complete(&self) -> bool {
        self.facts.chains.iter().all(|chain| chain.is_known)
    }

    /// Whether the version orders leave no choice: each key has at most one append that nobody read.
    fn is_forced(&self) -> bool {
        self.is_complete() && self.facts.chains.iter().all(|chain| chain.loose.len() <= 1)
    }

    /// Whether the dependencies have no cycle at all. If so, a commit order that shows it is kept.
    fn serial(&mut self, level: Level) -> bool {
        let mask = DEPENDS | Kind::ReadWrite.mask() | order_mask(level.order);
        let graph = self.finder.dependencies.graph(mask);
        self.finder.steps += graph.nodes() as u64;
        let components = graph.components();
        if !components.is_acyclic() {
            return false;
        }
        let order = self.transactions(components.order());
        self.orders.push((level, Shown::Serial(order)));
        true
    }

    /// Returns the committed transactions among these nodes.
    fn transactions(&self, mut nodes: Vec<Node>) -> Vec<Txn> {
        nodes.retain(|&node| self.facts.is_committed.get(node as usize) == Some(&true));
        nodes
    }

    /// Returns the starts and commits that these nodes stand for, of committed transactions only.
    fn happenings(&self, nodes: Vec<Node>) -> Vec<(Txn, bool)> {
        let dependencies = self.finder.dependencies;
        let happening = |node: Node| Some((dependencies.txn(node)?, node < dependencies.txns));
        let is_committed = |(txn, _): &(Txn, bool)| self.facts.is_committed[*txn as usize];
        nodes.into_iter().filter_map(happening).filter(is_committed).collect()
    }

    /// Keeps the commit order of an acyclic graph, if it shows the level that was asked for.
    fn show(&mut self, level: Level, graph: &Graph) {
        if level.implies(self.asked) && !self.is_shown() {
            let order = self.transactions(graph.components().order());
            self.orders.push((level, Shown::Versions(order)));
        }
    }

    fn decide(&mut self, level: Level) {
        let mask = match level.rule {
            ReadUncommitted => Kind::WriteWrite.mask(),
            Pl2 => DEPENDS,
            ReadCommitted | ReadAtomic | Causal => return self.axiom(level),
            Prefix | ParallelSnapshot | Snapshot => return self.snapshots(level),
            Serializable => return self.serializable(level),
        };
        let graph = self.finder.dependencies.graph(mask | order_mask(level.order));
        let found = self.finder.in_graph(level, &graph);
        if found.is_none() {
            self.show(level, &graph);
        }
        self.settle(level, found);
    }

    fn settle(&mut self, level: Level, found: Option<Cycle>) {
        match found {
            Some(cycle) => {
                self.standing.violate(level);
                self.anomalies.push(Anomaly::Cycle(cycle));
            }
            None => self.standing.keep(level),
        }
    }

    /// Decides a level that is defined by the axiom of Biswas and Enea.
    fn axiom(&mut self, level: Level) {
        let in_sessions = level.rule.with(Order::Session);
        if level == Causal.alone() && self.standing.of(in_sessions).is_none() {
            // Session order makes causal consistency easier to decide, and most histories satisfy it too.
            self.decide(in_sessions);
            if self.standing.of(level).is_some() {
                return;
            }
        }
        let (history, facts) = (self.history, self.facts);
        if let Some(cycle) = self.finder.plain(level, DEPENDS | order_mask(level.order)) {
            return self.settle(level, Some(cycle));
        }
        let written = self.written.get_or_insert_with(|| Written::new(history, facts));
        let inferred = if level.rule == Causal {
            causal::causal(history, facts, written, level.order, self.budget)
        } else {
            let by_step = level.rule == ReadCommitted;
            Some(weak::direct(history, facts, written, by_step, level.order, self.budget))
        };
        // `None` means that the budget did not suffice. The level stays undecided.
        if let Some(inferred) = inferred {
            self.finder.steps += inferred.arcs.len() as u64;
            let found = self.inferred(level, &inferred);
            if found.is_some() || !inferred.is_partial {
                self.settle(level, found);
            }
        }
    }

    fn inferred(&mut self, level: Level, inferred: &Inferred) -> Option<Cycle> {
        // A level with session order is judged only if the history satisfies the level without it.
        let name = match (level.rule, level.order) {
            (ReadCommitted, Order::None) => "observed-transaction-vanishes",
            (ReadAtomic, Order::None) => "fractured-read",
            _ => "causality-violation",
        };
        if let Some(missed) = inferred.missed {
            let mut steps = self.seen(level, missed);
            steps.push(Step { from: missed.read.txn, to: missed.seen, kind: Kind::ReadWrite });
            let component = steps.len();
            return Some(Cycle { level, name, steps, component, members: Vec::new() });
        }
        let mask = DEPENDS | order_mask(level.order);
        let graph = self.finder.dependencies.graph_with(mask, &inferred.arcs);
        let found = self.finder.in_graph(level, &graph);
        if found.is_none() && !inferred.is_partial {
            self.show(level, &graph);
        }
        found.map(|cycle| Cycle { name, ..cycle })
    }

    /// Returns the dependencies by which the reader had seen the transaction whose write it missed.
    fn seen(&self, level: Level, missed: Missed) -> Vec<Step> {
        let (from, to) = (missed.seen, missed.read.txn);
        let start = self.facts.reads.partition_point(|read| read.txn < to);
        let mut reads = self.facts.reads[start..].iter().take_while(|read| read.txn == to);
        let family = self.history.family;
        if reads.any(|read| self.facts.shown_by(family, read).contains(&from)) {
            return vec![Step { from, to, kind: Kind::WriteRead }];
        }
        if level.rule != Causal {
            return vec![Step { from, to, kind: Kind::Session }];
        }
        let past = Past::new(self.history, self.facts, level.order);
        past.path(from, |txn| txn == to).unwrap_or_default()
    }

    fn snapshots(&mut self, level: Level) {
        let Level { rule, order } = level;
        let found = match rule {
            Prefix => self.finder.in_events(level, Events::Prefix, order),
            ParallelSnapshot => {
                self.finder.is_spent = false;
                self.finder.single(level, order)
            }
            _ => self.finder.in_events(level, Events::Snapshot, order),
        };
        if rule == ParallelSnapshot && found.is_none() && self.finder.is_spent {
            // There may be a cycle that the search did not find.
            return;
        }
        if found.is_some() || self.is_forced() {
            if found.is_none() && level == self.asked && !self.is_shown() {
                let events = if rule == Prefix { Events::Prefix } else { Events::Snapshot };
                let graph = self.finder.dependencies.events(events, order);
                let order = self.happenings(graph.components().order());
                self.orders.push((level, Shown::Events(order)));
            }
            self.settle(level, found);
        } else if rule == ParallelSnapshot {
            self.try_orders(level);
        } else {
            self.search(level);
        }
    }

    /// Decides parallel snapshot isolation for a small history by trying every version order.
    fn try_orders(&mut self, level: Level) {
        let loose = self.facts.chains.iter().map(|chain| chain.loose.len() as u64);
        let orders = loose.flat_map(|count| 1..=count).try_fold(1, |orders: u64, next| {
            orders.checked_mul(next).filter(|&orders| orders <= ORDERS)
        });
        let Some(orders) = orders else { return };
        for number in 0..=orders {
            let Some(facts) = self.facts.ordered(number) else {
                self.standing.violate(level);
                self.anomalies.push(Anomaly::NoOrder(level, Vec::new()));
                return;
            };
            let dependencies = Dependencies::new(self.history, &facts);
            let mut finder = Finder {
                dependencies: &dependencies,
                budget: self.budget,
                steps: 0,
                is_spent: false,
            };
            let depends = DEPENDS | order_mask(level.order);
            let is_kept = finder.plain(level, depends).is_none()
                && finder.single(level, level.order).is_none();
            self.finder.steps += finder.steps;
            if finder.is_spent {
                return;
            }
            if is_kept {
                return self.standing.keep(level);
            }
        }
    }

    fn serializable(&mut self, level: Level) {
        if self.is_complete() && self.serial(level) {
            self.standing.keep(level);
            return;
        }
        let mask = DEPENDS | Kind::ReadWrite.mask() | order_mask(level.order);
        if let Some(cycle) = self.finder.plain(level, mask) {
            self.settle(level, Some(cycle));
        } else {
            self.search(level);
        }
    }

    /// Decides a level by searching for a version order.
    fn search(&mut self, level: Level) {
        match self.solve(level) {
            Some(Ok(())) => self.standing.keep(level),
            Some(Err(txns)) => {
                self.standing.violate(level);
                self.anomalies.push(Anomaly::NoOrder(level, txns));
            }
            None if self.is_complete() && self.in_turn(level) => self.standing.keep(level),
            None => {}
        }
    }

    /// Whether the appends that nobody read can take effect in the order that the rest of the
    /// history suggests. If not, nothing is known.
    fn in_turn(&mut self, level: Level) -> bool {
        let events = if level.rule == Prefix { Events::Prefix } else { Events::Snapshot };
        let (dependencies, order) = (self.finder.dependencies, level.order);
        let components = dependencies.events(events, order).components();
        self.finder.steps += components.of.len() as u64;
        let mut more = Vec::new();
        for chain in self.facts.chains.iter().filter(|chain| chain.loose.len() > 1) {
            let mut writers = chain.loose.clone();
            sorting::sort_by_key(&mut writers, |&txn| {
                std::cmp::Reverse(components.of[txn as usize])
            });
            more.extend(writers.windows(2).map(|two| Arc::new(two[0], two[1], Kind::WriteWrite)));
        }
        if !components.is_acyclic() {
            return false;
        }
        let components = dependencies.events_with(events, order, &more).components();
        if !components.is_acyclic() {
            return false;
        }
        let order = self.happenings(components.order());
        self.orders.push((level, Shown::Events(order)));
        true
    }

    /// Whether there is a version order that the level allows. `None` if this is unknown. The error has the
    /// transactions that have no order, if they are known.
    fn solve(&mut self, level: Level) -> Option<Result<(), Vec<Txn>>> {
        let (dependencies, order) = (self.finder.dependencies, level.order);
        let (graph, form) = match level.rule {
            Serializable => {
                let mask = DEPENDS | Kind::ReadWrite.mask() | order_mask(order);
                (dependencies.graph(mask), Form::Serial)
            }
            Prefix => (dependencies.events(Events::Prefix, order), Form::Events(Events::Prefix)),
            _ => (dependencies.events(Events::Snapshot, order), Form::Events(Events::Snapshot)),
        };
        let steps = &mut self.finder.steps;
        let Some(repair) = Repair::new(self.history, dependencies, self.facts, &graph, form) else {
            return Some(Err(Vec::new()));
        };
        let decides_verdict = level.implies(self.asked) && self.standing.of(self.asked).is_none();
        let per_node = if decides_verdict { REPAIR_STEPS } else { REPAIR_STEPS / 100 };
        let budget = self.budget.min(per_node * graph.nodes() as u64);
        let mut answer = repair.solve(budget, steps);
        if answer == Answer::Spent {
            answer = polygraph::solve(dependencies, self.facts, &graph, form, self.budget, steps);
        }
        match answer {
            Answer::Spent => None,
            Answer::None(txns) => Some(Err(txns)),
            Answer::Order(nodes) => {
                let order = match form {
                    Form::Serial => Shown::Serial(self.transactions(nodes)),
                    Form::Events(_) => Shown::Events(self.happenings(nodes)),
                };
                self.orders.push((level, order));
                Some(Ok(()))
            }
        }
    }
}
