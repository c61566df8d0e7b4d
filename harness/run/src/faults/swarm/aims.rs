//! Aimed faults: they wait for a moment of the protocol instead of a time.
//!
//! A deep bug needs a few faults that fit together, so a run does not draw each fault on its own. It draws a few
//! *tactics*, such as "crash a node briefly just after it has voted", and repeats each of them. The time of the faults
//! is divided into windows, and a tactic strikes at most once in each. All of it becomes ordinary items of the plan.
//! So the engine draws no faults, and shrinking, recordings and the debugger need no new concept.
//!
//! A run draws two to four *tactics*, and new ones after about 60 faults. The fault begins at the moment or shortly after
//! it, mostly at the node of the moment:
//!
//! | fault | what happens |
//! |---|---|
//! | crash | the node crashes, and often restarts within milliseconds. At `deliver`, `timer`, `invoke` and `sync`, half of the crashes fall between two effects of the handler |
//! | partition | all or some of the node's links are cut, in one direction or both. Messages that it has just sent are lost |
//! | clog | the same links keep their messages, including those just sent |
//! | hold | messages of one kind from or to the node are held; not on links that keep the order of messages |
//! | delay, duplication | such messages are late, or arrive twice |
//! | pause, disk-stall | the node is paused, or its disk stalls; the latter only in a swarm with `stalls` |
//!
//! Half of the clogs and holds last until a second moment. No fault lasts longer than `outage` allows. Only families of the
//! protocol's fault model are used, whether or not the swarm has their keys.
//!
//! Shrinking gives the faults fixed times and nodes. Only a crash inside an event keeps its trigger.

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{
    Action, Cut, DiskFault, Disturbance, Item, LinkFault, MessageFilter, Target, Trigger,
};
use orrery_sim::predicate::{Comparison, EventKind, Expr, Literal, Path, Root, Who};
use orrery_sim::random::Draw;
use orrery_sim::{Duration, DurationRange, Law, NodeId, Order, Predicate, Probability, SimTime};

use super::Faults;
use super::moments::{Moments, any_of};
use super::outages::mend;

/// New tactics are drawn after about this many faults, so that a long run tries several combinations.
const ROUND: u64 = 60;
/// The largest number of tactics at one time.
const TACTICS: u64 = 4;
/// The largest number of effects before a crash inside an event.
const EFFECTS: u64 = 5;
/// The shortest time between two items of a fault. It keeps their order when shrinking gives them fixed times.
pub(super) const INSTANT: Duration = Duration::from_nanos(1);

/// The families of aimed faults, each as often as its weight.
const FAMILIES: [Family; 16] = [
    Family::Crash,
    Family::Crash,
    Family::Crash,
    Family::Crash,
    Family::Partition,
    Family::Partition,
    Family::Partition,
    Family::Clog,
    Family::Clog,
    Family::Hold,
    Family::Hold,
    Family::Delay,
    Family::Delay,
    Family::Duplication,
    Family::Pause,
    Family::DiskStall,
];

/// A fault that is repeated at a moment.
struct Tactic {
    moment: Predicate,
    family: Family,
    victim: Victim,
    reach: Reach,
    /// The kind of the messages that it affects; all kinds if absent.
    message: Option<String>,
    /// It lets up to this many matches of the moment pass.
    passes: u64,
    /// The longest time from the moment to the fault.
    lag: Duration,
    /// The longest duration of the fault.
    length: Duration,
    /// The moment at which the fault ends early, and whether that must happen at the node of the first moment.
    end: Option<(Predicate, bool)>,
}

/// The node that a fault affects.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Victim {
    /// The node at which the moment happened.
    There,
    Leader,
    Any,
}

/// The links of the victim that a fault affects.
#[derive(Clone, Copy)]
struct Reach {
    sends: bool,
    receives: bool,
    /// Whether it affects the links to all other nodes, or to some.
    is_whole: bool,
}

impl Faults<'_> {
    /// Draws the aimed faults.
    pub(super) fn aim(&mut self, moments: &Moments) {
        let families: Vec<Family> =
            FAMILIES.into_iter().filter(|candidate| self.bears(*candidate)).collect();
        let draw = &mut self.stream(Family::Moment);
        let most = u64::from(self.case.aimed());
        let rounds = most.div_ceil(ROUND);
        let mut number = 0;
        for round in parts((self.swarm.from, self.swarm.until), rounds) {
            let tactics = (2 + draw.below(TACTICS - 1)).min(most);
            for _ in 0..tactics {
                let Some(family) = any_of(&families, draw) else { return };
                let tactic = self.tactic(*family, moments, draw);
                let windows = ((most / rounds / tactics) >> u64::from(draw.below(4) == 0)).max(1);
                for window in parts(round, windows) {
                    number += 1;
                    self.strike(&tactic, number, window, draw);
                }
            }
        }
    }

    /// Whether aimed faults of this family keep to the fault model and to the order of messages that links promise.
    pub(super) fn bears(&self, family: Family) -> bool {
        self.model.families.contains(&family)
            && (!family.traits().takes_node_away || 0 < self.model.down_at_most)
            && match family {
                Family::Hold => self.case.links.all().all(|link| link.order == Order::Free),
                // Not every protocol has a disk.
                Family::DiskStall => 0 < self.swarm.count(family),
                _ => true,
            }
    }

    fn tactic(&self, family: Family, moments: &Moments, draw: &mut Draw<'_>) -> Tactic {
        // A fault and its lag must fit into the time of the faults.
        let phase = self.swarm.until.since(self.swarm.from).as_nanos();
        let outage = self.swarm.outage.as_nanos().min(phase / 2);
        let keeps_messages = matches!(family, Family::Hold | Family::Clog);
        let end = (keeps_messages && draw.below(2) == 0)
            .then(|| (moments.draw(draw), draw.below(2) == 0));
        // The time that matters to a protocol is unknown, so each order of magnitude gets its share. Nodes that return
        // at once still meet the messages of their past.
        let halvings = match family {
            _ if end.is_some() => 0,
            Family::Crash => draw.below(8),
            _ => draw.below(4),
        };
        let lag =
            if end.is_some() || draw.below(2) == 0 { 0 } else { outage >> (3 + draw.below(6)) };
        let direction = draw.below(3);
        Tactic {
            moment: moments.draw(draw),
            family,
            victim: match draw.below(8) {
                0 => Victim::Leader,
                1 => Victim::Any,
                _ => Victim::There,
            },
            reach: Reach {
                sends: direction != 0,
                receives: direction != 1,
                is_whole: draw.below(2) == 0,
            },
            message: moments.message(draw).filter(|_| draw.below(4) != 0),
            passes: [0, 0, 1, 3][draw.below(4) as usize],
            lag: Duration::from_nanos(lag),
            length: Duration::from_nanos(outage >> halvings),
            end,
        }
    }

    /// Adds the items of one fault, which waits for its moment in `window`.
    fn strike(&mut self, tactic: &Tactic, number: u64, window: Window, draw: &mut Draw<'_>) {
        let mut up_to = |least: Duration, most: Duration| {
            draw.between(DurationRange::new(least, most.max(least))).max(INSTANT)
        };
        let lag = up_to(Duration::ZERO, tactic.lag);
        let length = up_to(self.swarm.outage_at_least, tactic.length);
        let span = lag.saturating_add(length).saturating_add(INSTANT * 2);
        let latest = self.swarm.until.since(SimTime::ZERO).saturating_sub(span);
        let (from, until) = (window.0, window.1.min(SimTime::ZERO.saturating_add(latest)));
        let over = until.saturating_add(span);
        // The engine limits crashes during the run.
        let is_limited = tactic.family.traits().takes_node_away && tactic.family != Family::Crash;
        if until <= from || (is_limited && !self.reserve(tactic.family, from, over)) {
            return;
        }
        let mut moment = tactic.moment.clone();
        let passes = draw.below(tactic.passes + 1) as u32;
        moment.occurrence = moment.occurrence.saturating_add(passes);
        let (mark, name) = (format!("moment-{number}"), format!("aimed-{number}"));
        let node = self.victim(tactic.family, draw);
        if tactic.family == Family::Crash && draw.below(2) == 0 && handle_at(&mut moment, node) {
            let after_effects = Some(draw.below(EFFECTS + 1) as u32);
            let crash = Action::Crash { node: Target::Node(node), after_effects };
            self.wait(name.clone(), moment, (from, until), crash);
        } else {
            self.wait(mark.clone(), moment, (from, until), Action::Moment);
            let victim = match tactic.victim {
                Victim::There => Target::Item(mark.clone()),
                Victim::Leader => self.leader_or(node),
                Victim::Any => Target::Node(node),
            };
            let fault = self.aimed_fault(tactic, victim, length, draw);
            self.push(Some(name.clone()), Trigger::After { item: mark.clone(), delay: lag }, fault);
        }
        let Some(repair) = self.repair(tactic.family, &name) else { return };
        if let Some((end, is_there)) = &tactic.end {
            let end = end.clone().and(follows(mark, *is_there));
            let item = format!("end-{number}");
            self.wait(item.clone(), end, (from, until.saturating_add(length)), Action::Moment);
            self.push(None, Trigger::After { item, delay: INSTANT }, repair.clone());
        }
        self.push(None, Trigger::After { item: name, delay: length }, repair);
    }

    /// Adds an item that waits for `moment` in `window`.
    pub(super) fn wait(
        &mut self,
        name: String,
        moment: Predicate,
        window: Window,
        action: Action<Json>,
    ) {
        let trigger = Trigger::When(moment.not_before(window.0));
        let within = Some(window.1.since(SimTime::ZERO));
        self.case.plan.items.push(Item { name: Some(name), trigger, within, action });
    }

    fn aimed_fault(
        &self,
        tactic: &Tactic,
        node: Target,
        length: Duration,
        draw: &mut Draw<'_>,
    ) -> Action<Json> {
        let mut disturb = |fault| {
            Action::Disturb(Disturbance { filter: self.filter(tactic, node.clone(), draw), fault })
        };
        match tactic.family {
            Family::Delay => disturb(LinkFault::Delay(Law::Exponential(length))),
            Family::Duplication => disturb(LinkFault::Duplication(Probability::ratio(1, 1))),
            Family::Hold => Action::Hold(self.filter(tactic, node, draw)),
            Family::Partition => Action::Cut(self.links(tactic, node, draw)),
            Family::Clog => Action::Clog(self.links(tactic, node, draw)),
            Family::Pause => Action::Pause(node),
            Family::DiskStall => Action::Disk { node, fault: DiskFault::Stall },
            _ => Action::Crash { node, after_effects: None },
        }
    }

    /// The action that ends the fault `name`; `None` if the protocol does not tolerate restarts.
    fn repair(&self, family: Family, name: &str) -> Option<Action<Json>> {
        let node = Target::Item(name.into());
        Some(match family {
            Family::Crash if !self.model.families.contains(&Family::Restart) => return None,
            Family::Crash => Action::Restart(node),
            Family::Pause => Action::Resume(node),
            Family::DiskStall => mend(node),
            Family::Hold => Action::Release(Some(name.into())),
            _ => Action::Heal(Some(name.into())),
        })
    }

    /// Links of `node`. A partition or clog of them also stops the messages that are in flight.
    fn links(&self, tactic: &Tactic, node: Target, draw: &mut Draw<'_>) -> Cut {
        let Reach { sends, receives, is_whole } = tactic.reach;
        if tactic.victim == Victim::Leader || (sends && receives && is_whole) {
            return Cut::Isolate(node);
        }
        let certain = self.node(draw);
        let is_in = |other: &NodeId| is_whole || *other == certain || draw.below(2) == 0;
        let others = NodeId::all(self.case.nodes).filter(is_in).map(Target::Node);
        let others: Vec<Target> = others.filter(|other| *other != node).collect();
        match (sends, receives) {
            _ if others.is_empty() => Cut::Isolate(node),
            (true, true) => Cut::Between(vec![node], others),
            (true, false) => Cut::OneWay(vec![node], others),
            (false, _) => Cut::OneWay(others, vec![node]),
        }
    }

    /// Messages of `node`.
    fn filter(&self, tactic: &Tactic, node: Target, draw: &mut Draw<'_>) -> MessageFilter {
        let Reach { sends, receives, is_whole } = tactic.reach;
        let other = (!is_whole).then(|| Target::Node(self.node(draw)));
        let is_sender = if sends && receives { draw.below(2) == 0 } else { sends };
        let (from, to) = if is_sender { (Some(node), other) } else { (other, Some(node)) };
        MessageFilter { from, to, kind: tactic.message.clone(), ..MessageFilter::default() }
    }
}

/// A period of a run: its beginning and its end.
pub(super) type Window = (SimTime, SimTime);

/// Divides a period into `count` equal ones.
pub(super) fn parts((from, until): Window, count: u64) -> impl Iterator<Item = Window> {
    let width = until.since(from).as_nanos() / count.max(1);
    let at = move |place: u64| from.saturating_add(Duration::from_nanos(width * place));
    (0..count).map(move |place| (at(place), at(place + 1)))
}

/// Restricts a moment to the events that `node` handles, so that it can crash inside one. Returns false if the moment
/// is not the beginning of a handler, or names a node itself.
fn handle_at(moment: &mut Predicate, node: NodeId) -> bool {
    let Some(event) = &mut moment.event else { return false };
    let is_handled = matches!(
        event.kind,
        EventKind::Deliver | EventKind::Timer | EventKind::Invoke | EventKind::Sync
    );
    let is_possible = is_handled && event.on.is_none() && event.to.is_none();
    if is_possible {
        event.on = Some(Who::Node(node));
    }
    is_possible
}

/// The condition that the moment `mark` has happened, and if `is_there`, at the node of the current event.
pub(super) fn follows(mark: String, is_there: bool) -> Expr {
    let node = |root| Box::new(Expr::Path(Path { root, steps: vec![] }));
    let marked = node(Root::Node(Who::ItemNode(mark)));
    if is_there {
        Expr::Compare(marked, Comparison::Equal, node(Root::At))
    } else {
        Expr::Compare(marked, Comparison::Greater, Box::new(Expr::Literal(Literal::Int(0))))
    }
}
