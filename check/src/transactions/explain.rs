//! Explains why a history violates a level: a few transactions that already violate it, and a proof of each edge.

use crate::finding::{Edge, Explanation};
use crate::sorting;

use super::cycles::{Cycle, Step};
use super::facts::{Direct, Facts};
use super::graph::Kind;
use super::history::{Action, Atom, Key, Micro, Transactions, Txn};
use super::judge::{self, Anomaly};
use super::lattice::Level;
use super::words::Words;

/// How many transactions may be judged again, in addition to a few times the whole history.
const AGAIN: usize = 500_000;
/// The budget for judging a part of the history once.
const PART_BUDGET: u64 = 200_000;
/// A history of at most so many transactions is shrunk as a whole, so its explanation does not depend on the search.
const SHORT: usize = 500;

/// Explains an anomaly of a history.
pub(crate) fn explain(
    history: &Transactions,
    facts: &Facts,
    level: Level,
    anomaly: &Anomaly,
) -> Explanation {
    let words = Words { history, facts };
    let core = core(history, facts, &words, anomaly);
    let mut parts = Parts { history, level, left: AGAIN + 4 * history.txns.len() };
    let shrunk = parts.shrink(&core, anomaly.name());
    let ((kept, anomaly), is_minimal) = shrunk.unwrap_or(((core, anomaly.clone()), false));
    let part = history.restrict_for_sentences(&kept);
    let part_facts = judge::facts(&part);
    let reasons =
        Reasons { whole: words, part: Words { history: &part, facts: &part_facts }, kept: &kept };
    let (sentence, edges) = match &anomaly {
        Anomaly::Direct(direct) => {
            // The sentence from shrinking quotes lists without the elements of the removed transactions.
            let is_same = |other: &&Direct| {
                let txns = other.txns.iter().map(|&txn| &kept[txn as usize]);
                (other.name, other.level) == (direct.name, direct.level) && txns.eq(&direct.txns)
            };
            let direct = part_facts.direct.iter().find(is_same).unwrap_or(direct);
            (format!("{}: {} ({}).", level.sentence(), direct.sentence, direct.name), Vec::new())
        }
        Anomaly::Cycle(cycle) => (cycle_sentence(&reasons, level, cycle), edges(&reasons, cycle)),
        Anomaly::NoOrder(..) => {
            let names: Vec<String> = kept.iter().map(|&txn| history.id(txn).to_string()).collect();
            let names = names.join(", ");
            (
                format!("{}: no order of {names} explains what they read.", level.sentence()),
                Vec::new(),
            )
        }
    };
    let mut window: Vec<_> = kept.iter().map(|&txn| history.window(txn)).collect();
    sorting::sort_by_key(&mut window, |operation| (operation.invoked.position, operation.id));
    let conflict = match &anomaly {
        Anomaly::Direct(direct) => direct.other.and_then(|other| {
            let seer = direct.txns.iter().copied().find(|&txn| txn != other)?;
            Some((history.window(seer), history.window(other)))
        }),
        Anomaly::Cycle(_) | Anomaly::NoOrder(..) => None,
    };
    Explanation {
        rule: level.name(),
        key: None,
        operations: history.txns.len(),
        pattern: anomaly.name(),
        sentence,
        window,
        is_minimal,
        stuck: None,
        edges,
        conflict,
    }
}

/// Looks for a violation of `level` in the few transactions that show an anomaly of a stronger level.
pub(crate) fn in_part(
    history: &Transactions,
    facts: &Facts,
    level: Level,
    stronger: &Anomaly,
) -> Option<Anomaly> {
    let core = core(history, facts, &Words { history, facts }, stronger);
    let mut parts = Parts { history, level: stronger.level(), left: AGAIN };
    let ((kept, _), _) = parts.shrink(&core, stronger.name())?;
    parts.level = level;
    match parts.judge(&kept, None)? {
        (kept, Anomaly::NoOrder(level, _)) => Some(Anomaly::NoOrder(level, kept)),
        (_, anomaly) => Some(anomaly),
    }
}

/// Proves a step from the whole history, or else from the part that is shown. If reads contradict
/// each other, the analyses of the two may trust different reads.
struct Reasons<'a> {
    whole: Words<'a>,
    part: Words<'a>,
    /// The transactions of the part.
    kept: &'a [Txn],
}

impl Reasons<'_> {
    fn text(&self, level: Level, step: Step) -> String {
        let in_part = || {
            let of = |txn: Txn| self.kept.binary_search(&txn).ok().map(|index| index as Txn);
            self.part.reason(level, Step { from: of(step.from)?, to: of(step.to)?, ..step })
        };
        let found = self.whole.reason(level, step).or_else(in_part);
        found.map_or_else(
            || {
                let id = |txn| self.whole.history.id(txn);
                format!("{} comes before {}", id(step.from), id(step.to))
            },
            |(text, _)| text,
        )
    }
}

fn cycle_sentence(reasons: &Reasons<'_>, level: Level, cycle: &Cycle) -> String {
    let rule = level.sentence();
    if cycle.steps.is_empty() {
        let count = cycle.component;
        return format!(
            "{rule}: each of {count} transactions comes before each other one of them, over some of the \
             rest; the budget was too small to find a short cycle."
        );
    }
    if cycle.steps.len() > 4 {
        let names: Vec<String> = cycle
            .steps
            .iter()
            .map(|step| reasons.whole.history.id(step.from).to_string())
            .collect();
        let count = cycle.steps.len();
        return format!(
            "{rule}: of the {count} transactions {} each comes before the next, and the last before the \
             first ({}).",
            names.join(", "),
            cycle.name
        );
    }
    let why: Vec<String> =
        cycle.steps.iter().map(|step| reasons.text(cycle.level, *step)).collect();
    format!("{rule}: {} ({}).", why.join("; "), cycle.name)
}

fn edges(reasons: &Reasons<'_>, cycle: &Cycle) -> Vec<Edge> {
    let edge = |step: &Step| Edge {
        from: reasons.whole.history.id(step.from),
        to: reasons.whole.history.id(step.to),
        relation: match step.kind {
            Kind::WriteWrite => "ww",
            Kind::WriteRead => "wr",
            Kind::ReadWrite => "rw",
            Kind::Session => "process",
            Kind::RealTime => "real-time",
            Kind::Inferred | Kind::Silent => "commit-order",
        },
        reason: reasons.text(cycle.level, *step),
    };
    cycle.steps.iter().map(edge).collect()
}

/// Returns the transactions that show the anomaly.
fn core(history: &Transactions, facts: &Facts, words: &Words<'_>, anomaly: &Anomaly) -> Vec<Txn> {
    let mut core = match anomaly {
        Anomaly::Direct(direct) => {
            let mut core = direct.txns.clone();
            core.extend(differing(history, &direct.txns));
            core
        }
        Anomaly::Cycle(cycle) if cycle.steps.is_empty() => cycle.members.clone(),
        Anomaly::Cycle(cycle) => {
            let mut core: Vec<Txn> = cycle.steps.iter().map(|step| step.from).collect();
            for step in &cycle.steps {
                core.extend(
                    words.reason(cycle.level, *step).into_iter().flat_map(|(_, more)| more),
                );
            }
            core
        }
        Anomaly::NoOrder(_, txns) if !txns.is_empty() && history.txns.len() > SHORT => txns.clone(),
        Anomaly::NoOrder(..) => facts.committed().collect(),
    };
    core.sort_unstable();
    core.dedup();
    core
}

/// Returns the writers of the values in which the reads of these transactions differ, by key.
fn differing(history: &Transactions, txns: &[Txn]) -> Vec<Txn> {
    let mut lists: Vec<(Key, &[Atom])> = Vec::new();
    let mut writers = Vec::new();
    for &txn in txns {
        for &Micro { key, action } in history.steps(txn) {
            let Action::ReadList(list, _) = action else {
                if let Action::Read(atom) = action {
                    writers.extend(history.writer_of(key, atom).map(|writer| writer.txn));
                }
                continue;
            };
            let elements = history.list(key, list);
            for (_, other) in lists.iter().filter(|(other, _)| *other == key) {
                let same = other.iter().zip(elements).take_while(|(a, b)| a == b).count();
                for list in [elements, other] {
                    let atom = list.get(same).and_then(|&atom| history.writer_of(key, atom));
                    writers.extend(atom.map(|writer| writer.txn));
                }
            }
            lists.push((key, elements));
        }
    }
    writers
}

/// Judges parts of a history, within a limit on the total work.
struct Parts<'a> {
    history: &'a Transactions,
    level: Level,
    /// How many more transactions may be judged.
    left: usize,
}

/// Some transactions, and the anomaly that they show.
type Part = (Vec<Txn>, Anomaly);

impl Parts<'_> {
    /// Removes transactions as long as the rest violates the level: first by the anomaly `name`,
    /// then by any. Starts from `core`, or from the whole history if `core` alone does not show
    /// the anomaly. Also returns whether none of the remaining transactions can be removed.
    fn shrink(&mut self, core: &[Txn], name: &'static str) -> Option<(Part, bool)> {
        let mut best = self.judge(core, Some(name)).or_else(|| {
            // The anomaly may need more transactions than those that show it.
            let all = self.history.all().filter(|&txn| self.history.txn(txn).count > 0);
            self.judge(&all.collect::<Vec<_>>(), Some(name))
        })?;
        let is_minimal = self.reduce(&mut best, Some(name)) && self.reduce(&mut best, None);
        Some((best, is_minimal))
    }

    /// Removes transactions that the anomaly does not need. Returns whether all removals were tried.
    fn reduce(&mut self, best: &mut Part, name: Option<&str>) -> bool {
        let mut chunk = best.0.len().div_ceil(2);
        loop {
            let (before, mut at) = (best.0.len(), 0);
            while at < best.0.len() && best.0.len() > 1 {
                let end = (at + chunk).min(best.0.len());
                let less = [&best.0[..at], &best.0[end..]].concat();
                if less.len() > self.left {
                    return false;
                }
                match self.judge(&less, name) {
                    Some(part) => *best = part,
                    None => at = end,
                }
            }
            if chunk <= 1 && best.0.len() == before {
                return true;
            }
            chunk = if best.0.len() < before { chunk.min(best.0.len()) } else { chunk }.div_ceil(2);
        }
    }

    /// Judges a part of the history. Returns its anomaly of this name, or without a name any that
    /// violates the level. The anomaly has the transaction indices of the whole history.
    fn judge(&mut self, kept: &[Txn], name: Option<&str>) -> Option<Part> {
        if kept.is_empty() {
            return None;
        }
        self.left = self.left.saturating_sub(kept.len());
        let part = self.history.restrict(kept);
        let facts = judge::facts(&part);
        let judgement = judge::judge(&part, &facts, self.level, PART_BUDGET);
        let found = match name {
            Some(name) => judgement.named(name, self.level),
            None => judgement.against(self.level),
        };
        let mut anomaly = found?.clone();
        let whole = |txn: &mut Txn| *txn = kept[*txn as usize];
        match &mut anomaly {
            Anomaly::Direct(direct) => {
                direct.txns.iter_mut().chain(&mut direct.other).for_each(whole);
            }
            Anomaly::Cycle(cycle) => {
                let steps = cycle.steps.iter_mut().flat_map(|step| [&mut step.from, &mut step.to]);
                steps.chain(&mut cycle.members).for_each(whole);
            }
            Anomaly::NoOrder(_, txns) => txns.iter_mut().for_each(whole),
        }
        Some((kept.to_vec(), anomaly))
    }
}
