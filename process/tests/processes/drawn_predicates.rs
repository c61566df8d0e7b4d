//! Drawn predicates on drawn states get the same answers from a Rust node, a Python node and a plain evaluator.

use std::collections::{BTreeMap, BTreeSet};

use orrery::node::*;
use orrery::prelude::{faults, ms};
use orrery_harness::{Case, RunOptions, Subject};
use orrery_run::runner::Runner;
use orrery_scenarios::Scenario;
use orrery_sim::{Digest, Predicate};
use serde::Serializer;

use super::support::Folder;

const NODES: u32 = 3;
const ROUNDS: u32 = 12;
const PREDICATES: u32 = 100;
const WORDS: [&str; 3] = ["blue", "green", "red"];
/// Their names have another order in the alphabet.
const IDS: [u32; 3] = [2, 9, 10];

const PROGRAM: &str = r#"
from orrery import Node, run

class Drawn(Node):
    def on_start(self, journal: list) -> None:
        self.round = -1
        self.on_timer("next")

    def on_timer(self, name: str) -> None:
        vars(self).update(STATES[self.round + 1][self.node_ids.index(self.id)])
        self.round += 1
        self.set_timer("next", 0.01)

run(Drawn)
"#;

/// A seed, and the number of draws so far.
struct Dice(u32, u32);

impl Dice {
    fn below(&mut self, bound: u32) -> u32 {
        self.1 += 1;
        let bits = Digest::of(&(self.0, self.1)).unwrap().bits();
        ((bits >> 64 ^ bits) >> 16) as u32 % bound
    }

    fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u32) as usize]
    }

    fn tenths(&mut self) -> i64 {
        self.one_of(&[-105, -25, -1, 0, 1, 2, 3, 20, 95, 100, 105])
    }

    fn ballot(&mut self) -> Ballot {
        Ballot { round: self.one_of(&[9, 10]), node: NodeId(self.one_of(&IDS)) }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Ballot {
    round: i64,
    node: NodeId,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Drawn {
    round: u32,
    count: i64,
    #[serde(serialize_with = "as_float")]
    balance: i64,
    colour: &'static str,
    voted_for: Option<NodeId>,
    promised: Ballot,
    accepted: Option<Ballot>,
    votes: BTreeSet<NodeId>,
    matched: BTreeMap<NodeId, i64>,
    slots: BTreeMap<u32, i64>,
    clock: [i64; 3],
}

fn decimal(tenths: i64) -> String {
    format!("{}{}.{}", if tenths < 0 { "-" } else { "" }, tenths.abs() / 10, tenths.abs() % 10)
}

/// A digest refuses floats, so only people and predicates see one.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde requires this signature")]
fn as_float<S: Serializer>(tenths: &i64, serializer: S) -> Result<S::Ok, S::Error> {
    if serializer.is_human_readable() {
        serializer.serialize_f64(decimal(*tenths).parse().unwrap())
    } else {
        serializer.serialize_i64(*tenths)
    }
}

impl Drawn {
    fn new(round: u32, id: NodeId) -> Self {
        let dice = &mut Dice(round * NODES + id.0, 0);
        Self {
            round,
            count: dice.tenths() / 10,
            balance: dice.tenths(),
            colour: dice.one_of(&WORDS),
            voted_for: dice.one_of(&[None, Some(2), Some(9), Some(10)]).map(NodeId),
            promised: dice.ballot(),
            accepted: if dice.below(4) > 0 { Some(dice.ballot()) } else { None },
            votes: (0..2).map(|_| NodeId(dice.one_of(&IDS))).collect(),
            matched: (0..3).map(|_| (NodeId(dice.one_of(&IDS)), dice.one_of(&[2, 10]))).collect(),
            slots: (0..3).map(|_| (dice.one_of(&IDS), dice.one_of(&[2, 10]))).collect(),
            clock: [(); 3].map(|()| dice.one_of(&[2, 10])),
        }
    }

    /// One ballot is a tuple, and the other a dictionary.
    fn in_python(&self) -> String {
        let Self { count, colour, promised: Ballot { round, node }, slots, clock, .. } = self;
        let balance = decimal(self.balance);
        let voted_for = self.voted_for.map_or("None".into(), |id| format!("'{id}'"));
        let accepted = self
            .accepted
            .map_or("None".into(), |it| format!("dict(node='{}', round={})", it.node, it.round));
        let votes: BTreeSet<_> = self.votes.iter().map(NodeId::to_string).collect();
        let matched: BTreeMap<_, _> =
            self.matched.iter().map(|(id, it)| (id.to_string(), it)).collect();
        format!(
            "dict(count={count}, balance={balance}, colour={colour:?}, voted_for={voted_for}, promised=({round}, '{node}'), \
             accepted={accepted}, votes={votes:?}, matched={matched:?}, slots={slots:?}, clock={clock:?})"
        )
    }
}

impl Protocol for Drawn {
    type Config = ();
    type Message = ();
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl Node for Drawn {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(10));
        Self::new(0, start.id)
    }

    fn on_operation(&mut self, _: OperationId, (): (), _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        *self = Self::new(self.round + 1, ctx.id());
        ctx.set_timer((), ms(10));
    }
}

/// A value of the plain evaluator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Plain {
    Missing,
    Null,
    Tenths(i64),
    Word(&'static str),
    Ballot(i64, NodeId),
    Vector([i64; 3]),
}

/// In this order, `and` is the minimum and `or` the maximum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Truth {
    No,
    Unknown,
    Yes,
}

const fn truth(is_true: bool) -> Truth {
    if is_true { Truth::Yes } else { Truth::No }
}

#[derive(Clone, Copy)]
enum Sort {
    Number,
    Node,
    Word,
    Ballot,
    Clock,
    Map,
}

/// Draws the text of a value, and computes it. `own` is the state of `self`, inside a fold.
fn term(dice: &mut Dice, sort: Sort, nodes: &[Drawn], own: Option<&Drawn>) -> (String, Plain) {
    let place = dice.below(NODES) as usize;
    let (who, it) = match own {
        Some(own) if dice.below(3) > 0 => ("self".into(), own),
        _ => (format!("n{}", place + 1), &nodes[place]),
    };
    let key = dice.one_of(&IDS);
    let tenths = dice.tenths();
    let entry = |value: Option<&i64>| value.map_or(Plain::Missing, |it| Plain::Tenths(it * 10));
    let id = |id: NodeId| Plain::Tenths(i64::from(id.0) * 10);
    let ballot = |it: Ballot| Plain::Ballot(it.round, it.node);
    match (sort, dice.below(8)) {
        (Sort::Number, 0) => (format!("{who}.count"), Plain::Tenths(it.count * 10)),
        (Sort::Number, 1) => {
            (format!("{who}.matched[n{key}]"), entry(it.matched.get(&NodeId(key))))
        }
        (Sort::Number, 2) => (format!("{who}.slots[{key}]"), entry(it.slots.get(&key))),
        (Sort::Number, 3) => (decimal(tenths), Plain::Tenths(tenths)),
        (Sort::Number, 4) => {
            (format!("{who}.balance - {}", decimal(tenths)), Plain::Tenths(it.balance - tenths))
        }
        (Sort::Number, 5) => {
            ("min(balance)".into(), Plain::Tenths(nodes.iter().map(|it| it.balance).min().unwrap()))
        }
        (Sort::Number, _) => (format!("{who}.balance"), Plain::Tenths(it.balance)),
        (Sort::Node, 0..3) => (format!("n{key}"), id(NodeId(key))),
        (Sort::Node, _) => (format!("{who}.voted_for"), it.voted_for.map_or(Plain::Null, id)),
        (Sort::Word, 0..3) => (format!("{:?}", WORDS[place]), Plain::Word(WORDS[place])),
        (Sort::Word, _) => (format!("{who}.colour"), Plain::Word(it.colour)),
        (Sort::Ballot, 0) => {
            ("max(promised)".into(), nodes.iter().map(|it| ballot(it.promised)).max().unwrap())
        }
        (Sort::Ballot, 1..3) => (format!("10.n{key}"), Plain::Ballot(10, NodeId(key))),
        (Sort::Ballot, 3..5) => {
            (format!("{who}.accepted"), it.accepted.map_or(Plain::Null, ballot))
        }
        (Sort::Ballot, _) => (format!("{who}.promised"), ballot(it.promised)),
        (Sort::Clock, _) => (format!("{who}.clock.elementwise"), Plain::Vector(it.clock)),
        (Sort::Map, _) => {
            let counts = IDS.map(|id| it.matched.get(&NodeId(id)).copied().unwrap_or(0));
            (format!("{who}.matched"), Plain::Vector(counts))
        }
    }
}

fn compare(one: Plain, sign: &str, other: Plain) -> Truth {
    let is_at_most = |one, other| match (one, other) {
        (Plain::Null, _) | (_, Plain::Null) => false,
        (Plain::Vector(one), Plain::Vector(other)) => (0..3).all(|at| one[at] <= other[at]),
        _ => one <= other,
    };
    let pair = [one, other];
    if pair.contains(&Plain::Missing) {
        return Truth::No;
    }
    if !pair.contains(&Plain::Null)
        && std::mem::discriminant(&one) != std::mem::discriminant(&other)
    {
        return Truth::Unknown;
    }
    truth(match sign {
        "=" => one == other,
        "!=" => one != other,
        "<=" => is_at_most(one, other),
        ">=" => is_at_most(other, one),
        "<" => is_at_most(one, other) && one != other,
        _ => is_at_most(other, one) && one != other,
    })
}

fn comparison(dice: &mut Dice, nodes: &[Drawn], own: Option<&Drawn>) -> (String, Truth) {
    use Sort::{Ballot, Clock, Map, Node, Number, Word};
    let mut sorts = [dice.one_of(&[Number, Number, Node, Word, Ballot, Ballot, Clock, Map]); 2];
    let mut sign = dice.one_of(&["=", "!=", "<", "<=", ">", ">="]);
    match dice.below(8) {
        0 => sorts = dice.one_of(&[[Number, Node], [Map, Number], [Word, Clock]]),
        // A fraction and a written ballot are texts, which are simply unequal to other texts.
        1 => {
            sorts = dice.one_of(&[[Number, Word], [Ballot, Number], [Word, Ballot]]);
            sign = dice.one_of(&["<", ">="]);
        }
        _ => {}
    }
    let [(left, one), (right, other)] = sorts.map(|sort| term(dice, sort, nodes, own));
    (format!("{left} {sign} {right}"), compare(one, sign, other))
}

fn condition(dice: &mut Dice, depth: u32, nodes: &[Drawn], own: Option<&Drawn>) -> (String, Truth) {
    match if depth > 0 { dice.below(9) } else { 8 } {
        0 => {
            let (text, inner) = condition(dice, depth - 1, nodes, own);
            let opposite = if inner == Truth::Unknown { inner } else { truth(inner == Truth::No) };
            (format!("not ({text})"), opposite)
        }
        choice @ (1 | 2) => {
            let [(left, one), (right, other)] =
                [(); 2].map(|()| condition(dice, depth - 1, nodes, own));
            if choice == 1 {
                (format!("({left}) and ({right})"), one.min(other))
            } else {
                (format!("({left}) or ({right})"), one.max(other))
            }
        }
        choice @ (3 | 4) => {
            // The same seed gives each node the same text.
            let seed = dice.below(u32::MAX);
            let each =
                nodes.iter().map(|it| condition(&mut Dice(seed, 0), depth - 1, nodes, Some(it)));
            let (text, answer) = if choice == 3 { each.max() } else { each.min() }.unwrap();
            (format!("{}({text})", if choice == 3 { "any" } else { "all" }), answer)
        }
        5 => {
            let id = NodeId(dice.one_of(&IDS));
            let count = nodes.iter().filter(|it| it.votes.contains(&id)).count();
            (format!("count({id} in votes) > 1"), truth(count > 1))
        }
        _ => comparison(dice, nodes, own),
    }
}

fn states(round: u32) -> Vec<Drawn> {
    NodeId::all(NODES).map(|id| Drawn::new(round, id)).collect()
}

fn assert_plain_answers(subject: &Subject, case: &Case) {
    let mut runner = Runner::new(subject.definition(), case, &RunOptions::default()).unwrap();
    let mut dice = Dice(0, 0);
    let mut answers = BTreeMap::<Truth, u32>::new();
    for round in 0..ROUNDS {
        let has_begun = Predicate::parse(&format!("count(round = {round}) = {NODES}")).unwrap();
        while !has_begun.holds(runner.world()) {
            assert!(runner.step(), "{:?}", runner.conclude().violation);
        }
        let nodes = states(round);
        for _ in 0..PREDICATES {
            let (text, expected) = condition(&mut dice, 2, &nodes, None);
            let predicate = Predicate::parse(&text).expect(&text);
            assert_eq!(Predicate::parse(&predicate.to_string()).unwrap(), predicate);
            let answer = predicate.decide(None, runner.world()).map_or(Truth::Unknown, truth);
            assert_eq!(answer, expected, "{text}\n{nodes:?}");
            *answers.entry(answer).or_default() += 1;
        }
    }
    assert!(answers.len() == 3 && answers.values().all(|count| *count > 80), "{answers:?}");
}

#[test]
fn a_rust_node_gives_the_plain_answers() {
    let (subject, case) = orrery::sweep::<Drawn>(()).nodes(NODES).faults(faults::none()).built();
    assert_plain_answers(&subject, &case);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_python_node_gives_the_plain_answers() {
    let list = |items: Vec<String>| format!("[{}]", items.join(",\n"));
    let rounds =
        (0..ROUNDS).map(|round| list(states(round).iter().map(Drawn::in_python).collect()));
    let folder = Folder::python("drawn-predicates");
    folder.write("node.py", &format!("STATES = {}\n{PROGRAM}", list(rounds.collect())));
    let text = format!(
        "format = 1\ntitle = 'T'\nprotocol = 'process'\nnodes = {NODES}\nstop_at = '1s'\ncommand = ['python3', '{}/node.py']",
        folder.current.display()
    );
    let registry = orrery_scenarios::registry();
    let case =
        Scenario::from_text("drawn", &text).unwrap().case(&registry, None, &[], &[]).unwrap();
    assert_plain_answers(registry.get("process").unwrap(), &case);
}
