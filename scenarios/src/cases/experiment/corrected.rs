//! Recognises the forms of options whose runs release 0.1.7 has corrected, so that only their tokens get a revision.
//!
//! A token is made without a registry, so these functions see only what is written, and not the protocol's base or roles.
//! In doubt they say yes, which costs a note. Tokens count their answers: never change one.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::predicate::LEADER;
use orrery_sim::{Duration, NodeId};

use super::base::{INHERITED, starts_from_base};
use super::fault::{self, Fault, Kind};
use super::plan::{nodes_and_change, order_of_restart};
use crate::error::Problems;
use crate::tree::Tree;

fn faults_of(document: &Tree) -> Vec<Fault> {
    fault::read_all(document, &mut Problems::default())
}

/// Whether a fault is empty, as in `--wipe=`.
pub(crate) fn has_empty_fault(document: &Tree) -> bool {
    faults_of(document).iter().any(Fault::is_empty)
}

/// Whether a fault may end during another one of the same node, as in `--pause n2@1s..5s --pause n2@2s..3s`.
pub(crate) fn has_overlapping_faults(document: &Tree) -> bool {
    let faults = faults_of(document);
    let restarts = Restarts::of(&faults);
    let periods: Vec<Period> = faults.iter().filter_map(|it| Period::of(it, &restarts)).collect();
    [Effect::Down, Effect::Paused, Effect::Clock].into_iter().any(|effect| {
        let all: Vec<&Period> = periods.iter().filter(|period| period.effect == effect).collect();
        let of_roles: Vec<&Period> = all.iter().copied().filter(|it| it.nodes.is_none()).collect();
        let mut by_node: BTreeMap<NodeId, Vec<&Period>> = BTreeMap::new();
        for period in &all {
            for node in period.nodes.iter().flatten() {
                by_node.entry(*node).or_default().push(period);
            }
        }
        may_end_within(&of_roles, &all)
            || may_end_within(&all, &of_roles)
            || by_node.values().any(|of_node| may_end_within(of_node, of_node))
    })
}

/// Whether one of `inner` may end during another period, which is one of `outer`.
fn may_end_within(inner: &[&Period], outer: &[&Period]) -> bool {
    // Each beginning in order, with the latest end of all periods that have begun by then.
    let mut reach: Vec<_> = outer.iter().map(|period| (period.from, period.end)).collect();
    reach.sort_unstable();
    for index in 1..reach.len() {
        reach[index].1 = reach[index].1.max(reach[index - 1].1);
    }
    inner.iter().any(|period| match period.end {
        End::Never => false,
        End::Unknown => outer.iter().any(|other| !std::ptr::eq(*other, *period)),
        End::At(end) => {
            let begun = reach.partition_point(|(from, _)| *from < Some(end));
            reach[..begun].last().is_some_and(|(_, latest)| period.end < *latest)
        }
    })
}

/// What a fault does to its nodes. Only faults with the same effect can end each other.
#[derive(PartialEq, Eq)]
enum Effect {
    Down,
    Paused,
    Clock,
}

/// When a fault ends. An end that is unknown counts as later than any time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum End {
    At(Duration),
    /// At a time that depends on the protocol's base.
    Unknown,
    Never,
}

/// The time during which a fault affects its nodes.
struct Period {
    effect: Effect,
    /// `None` if it names a role or a share, which can mean any node.
    nodes: Option<BTreeSet<NodeId>>,
    from: Option<Duration>,
    end: End,
}

impl Period {
    /// `None` for a fault of links, and for a restart that ends a crash.
    fn of(fault: &Fault, restarts: &Restarts<'_>) -> Option<Self> {
        let from = fault.when.from();
        let at_once = from.map_or(End::Unknown, End::At);
        let (effect, who, usual_end) = match fault.kind {
            Kind::Partition | Kind::Cut | Kind::Loss | Kind::Latency => return None,
            Kind::Clock => (Effect::Clock, nodes_and_change(&fault.who).0, End::Never),
            Kind::Pause if from.is_some() => (Effect::Paused, &*fault.who, End::Never),
            Kind::Pause => (Effect::Paused, &*fault.who, End::Unknown),
            Kind::Crash => (Effect::Down, &*fault.who, restarts.end_of(fault)),
            Kind::Restart if restarts.ends_a_crash(fault) => return None,
            Kind::Restart | Kind::Wipe => (Effect::Down, &*fault.who, at_once),
        };
        let end = match (fault.when.until, fault.when.delay) {
            (Some(until), _) => End::At(until),
            (None, Some(_)) => End::Unknown,
            (None, None) => usual_end,
        };
        Some(Self { effect, nodes: ids_in(who), from, end })
    }
}

fn ids_in(list: &str) -> Option<BTreeSet<NodeId>> {
    list.split(',').map(|word| word.trim().parse().ok()).collect()
}

/// The crashes and the restarts that state no end, by the nodes as they are written.
///
/// A restart surely ends such a crash, unless an earlier restart does, if it names all nodes or the same as the crash, and
/// if it has no time or is not earlier.
#[derive(Default)]
struct Restarts<'a> {
    /// The beginning of the first crash.
    first_crash: BTreeMap<&'a str, Option<Duration>>,
    times: BTreeMap<&'a str, BTreeSet<Option<Duration>>>,
}

impl<'a> Restarts<'a> {
    /// The words with which a restart names all nodes.
    const ALL: [&'static str; 2] = ["", "all"];

    fn of(faults: &'a [Fault]) -> Self {
        let mut restarts = Self::default();
        for fault in faults {
            let from = fault.when.from();
            if fault.kind == Kind::Restart && fault.when.until.is_none() {
                restarts.times.entry(&fault.who).or_default().insert(from);
            } else if fault.kind == Kind::Crash && !fault.when.has_end() {
                for who in Self::ALL.into_iter().chain([&*fault.who]) {
                    let first = restarts.first_crash.entry(who).or_insert(from);
                    *first = from.min(*first);
                }
            }
        }
        restarts
    }

    fn ends_a_crash(&self, restart: &Fault) -> bool {
        let time = restart.when.from();
        let first = self.first_crash.get(&*restart.who);
        restart.when.until.is_none() && first.is_some_and(|first| time.is_none() || *first <= time)
    }

    /// When a crash ends that states no end.
    fn end_of(&self, crash: &Fault) -> End {
        let first_of = |who| {
            let times = self.times.get(who)?;
            times.get(&None).or_else(|| times.range(crash.when.from()..).next())
        };
        match Self::ALL.into_iter().chain([&*crash.who]).filter_map(first_of).min() {
            Some(Some(time)) => End::At(*time),
            Some(None) => End::Unknown,
            None => End::Never,
        }
    }
}

/// Whether the restarts are not written in the order of their times, or one without a node meets a crash of the plan.
pub(crate) fn has_restarts_out_of_order(document: &Tree) -> bool {
    let mut restarts = faults_of(document);
    restarts.retain(|fault| fault.kind == Kind::Restart);
    let plan_has_crash = document.items("plan").iter().any(|item| item.at("crash").is_some());
    !restarts.is_sorted_by_key(order_of_restart)
        || (plan_has_crash && restarts.iter().any(|restart| restart.who.is_empty()))
}

/// Whether a role stands twice, as in `--pause follower,follower`, or beside a node in a partition.
pub(crate) fn has_repeated_role(document: &Tree) -> bool {
    let mut seen = BTreeSet::new();
    for fault in faults_of(document) {
        let who =
            if fault.kind == Kind::Clock { nodes_and_change(&fault.who).0 } else { &fault.who };
        let words: Vec<&str> = who.split([',', '/', '|', ':', '>']).map(str::trim).collect();
        for role in words.iter().filter(|word| is_role_of_several(word)) {
            let is_repeated =
                !seen.insert((fault.kind.word(), fault.when.from(), role.to_string()));
            if is_repeated || (fault.kind == Kind::Partition && words.len() > 1) {
                return true;
            }
        }
    }
    false
}

/// Whether a word may be a role that several nodes have.
fn is_role_of_several(word: &str) -> bool {
    let is_word = !word.is_empty() && !word.contains(|letter: char| letter.is_ascii_digit());
    is_word && word != LEADER
}

/// Whether a file lists a loss or a latency without a time beside one with a time.
pub(crate) fn has_setting_among_faults(document: &Tree) -> bool {
    // Reading the file has moved the setting to the links. It still lies among the faults in the text.
    [("loss", "link.loss"), ("latency", "link.latency")].into_iter().any(|(key, path)| {
        let (Some(faults), Some(setting)) = (document.at(key), document.at(path)) else {
            return false;
        };
        faults.place == setting.place
    })
}

/// Whether an override changes one value within a table of the base, as `--set clients.mix.put=5` does.
pub(crate) fn sets_value_within_base(document: &Tree) -> bool {
    let tables = INHERITED.into_iter().filter_map(|key| document.at(key)?.as_table());
    let mut values = tables.flat_map(|table| &table.0).map(|entry| &entry.value);
    // An override makes the tables on its path. Their place is its key, which stands before the place of its value.
    let is_on_path = |value: &Tree| {
        let entries = value.as_table().map_or(&[][..], |table| &table.0);
        value.place.is_argument() && entries.iter().any(|entry| entry.key_place == value.place)
    };
    starts_from_base(document) && values.any(is_on_path)
}

/// Whether a partition names `ring` or `bridge` in a file that has groups, one of which may have that name.
pub(crate) fn has_group_named_like_shape(document: &Tree) -> bool {
    let groups = document.at(crate::keys::GROUPS).or(document.at("parameters.groups"));
    let is_shape = |fault: &Fault| {
        fault.kind == Kind::Partition && ["ring", "bridge"].contains(&&*fault.who.to_lowercase())
    };
    groups.is_some() && faults_of(document).iter().any(is_shape)
}
