//! The fewest crashes with which a question can come true.
//!
//! Only which nodes are down is followed through its steps. Whatever else a condition reads may have any value.

use std::collections::BTreeMap;

use orrery_run::checks::{expressions, paths};
use orrery_run::runner::Runner;
use orrery_sim::internal::sort_by_key;
use orrery_sim::ledger::Family;
use orrery_sim::predicate::{Comparison, EventKind, Expr, Fold, Literal, Root, Step, Who};
use orrery_sim::{NodeId, Predicate};

use super::{Exclusion, Need, alternatives, count};

/// The most nodes that are followed. The others stay as they are.
const NODES: usize = 7;
/// The most matches of one step that are followed.
const MATCHES: u32 = 16;

/// The nodes that are down, with a bit for each followed one.
type Down = u32;
/// The fewest crashes after which these nodes are down.
type Costs = BTreeMap<Down, u32>;
/// The lowest and the highest value of an expression. False is 0, and true is 1.
type Range = (i128, i128);

pub(super) fn needed(steps: &[Predicate], run: &Runner) -> Result<Need, Exclusion> {
    let free = Cluster::new(steps, run);
    let counted = count(steps, &[EventKind::Crash]);
    let Some(fewest) = free.fewest(steps) else {
        let mut paths = steps.iter().flat_map(paths);
        if paths.any(|path| path.root == Root::Each && is_up(&path.steps))
            && steps
                .iter()
                .flat_map(expressions)
                .any(|it| matches!(it, Expr::Not(_) | Expr::Literal(Literal::Bool(false))))
        {
            let advice = format!("Write `count(up) < {}`.", run.world().node_count());
            return Err(Exclusion::always(
                "`any`, `all` and `count` leave out nodes that are down",
                &advice,
            ));
        }
        return Ok(Need { least: counted, named: counted });
    };
    let sides = alternatives(steps)
        .filter_map(|side| free.only(free.any_time(&free.first()), side, true).into_values().min());
    let least = fewest.max(counted);
    let named = sides.fold(least, u32::max);
    if run.world().node_count() as usize <= NODES && free.tolerated().fewest(steps).is_none() {
        let reason = "an exploration makes only the crashes and restarts that these nodes tolerate";
        return Err(Exclusion::always(reason, "Plan them in a run, with `check.never`."));
    }
    Ok(Need { least, named })
}

fn is_up(steps: &[Step]) -> bool {
    matches!(steps, [Step::Field(name)] if name == "up")
}

struct Cluster<'r> {
    run: &'r Runner,
    followed: Vec<NodeId>,
    possible: Vec<Down>,
    can_restart: bool,
}

impl<'r> Cluster<'r> {
    /// Any node may crash and restart.
    fn new(steps: &[Predicate], run: &'r Runner) -> Self {
        let world = run.world();
        let is_named = |id: NodeId| steps.iter().flat_map(Predicate::nodes).any(|(it, _)| it == id);
        let mut followed: Vec<NodeId> = NodeId::all(world.node_count()).collect();
        sort_by_key(&mut followed, |id| (!is_named(*id), world.node(*id).is_some()));
        followed.truncate(NODES);
        Self { run, possible: (0..1 << followed.len()).collect(), followed, can_restart: true }
    }

    /// With the limits of the explorer.
    fn tolerated(self) -> Self {
        let definition = self.run.definition();
        let families = definition.fault_model(self.run.world().node_count()).families;
        let most = definition.test_settings().down_at_most.unwrap_or(u32::MAX);
        let groups = definition.groups();
        let is_tolerated = |down: &Down| {
            let is_down = |id| self.is_down(id, *down);
            let mut crashed = self.run.world().up().map(|(id, _)| id).filter(|id| is_down(*id));
            crashed.all(|id| {
                down.count_ones() <= most
                    && groups.tolerates(id, Family::Crash)
                    && groups.can_spare(id, &is_down)
            })
        };
        let possible = self.possible.iter().copied().filter(is_tolerated).collect();
        let can_restart = families.contains(&Family::Restart) || !families.contains(&Family::Crash);
        Self { possible, can_restart, ..self }
    }

    fn bit(&self, id: NodeId) -> Option<Down> {
        self.followed.iter().position(|it| *it == id).map(|place| 1 << place)
    }

    fn is_down(&self, id: NodeId, down: Down) -> bool {
        self.bit(id).map_or_else(|| self.run.world().node(id).is_none(), |bit| down & bit != 0)
    }

    fn first(&self) -> Costs {
        let down = self.followed.iter().filter(|id| self.run.world().node(**id).is_none());
        Costs::from([(down.filter_map(|id| self.bit(*id)).sum(), 0)])
    }

    /// `None` if no crashes make the steps match.
    fn fewest(&self, steps: &[Predicate]) -> Option<u32> {
        let mut costs = self.first();
        for step in steps {
            for earlier in 0..step.occurrence.min(MATCHES) {
                // A condition matches again only after it was false.
                if let (1.., None, Some(condition)) = (earlier, &step.event, &step.condition) {
                    costs = self.only(self.any_time(&costs), condition, false);
                }
                costs = self.after_event(self.any_time(&costs), step);
                if let Some(condition) = &step.condition {
                    costs = self.only(costs, condition, true);
                }
            }
        }
        costs.into_values().min()
    }

    /// The costs after any number of crashes and restarts.
    fn any_time(&self, costs: &Costs) -> Costs {
        self.moved(costs, &|_, _| true)
    }

    fn after_event(&self, costs: Costs, step: &Predicate) -> Costs {
        let Some(event) = &step.event else { return costs };
        let is_its_node = |changed: Down| match event.on {
            Some(Who::Node(id)) => self.bit(id) == Some(changed),
            _ => changed.is_power_of_two(),
        };
        match event.kind {
            EventKind::Crash => self.moved(&costs, &|from, to| to > from && is_its_node(from ^ to)),
            EventKind::Restart => {
                self.moved(&costs, &|from, to| to < from && is_its_node(from ^ to))
            }
            _ => costs,
        }
    }

    fn moved(&self, costs: &Costs, is_move: &dyn Fn(Down, Down) -> bool) -> Costs {
        let cheapest = |to: Down| {
            let moves = costs
                .iter()
                .filter(|(from, _)| is_move(**from, to) && (self.can_restart || **from & !to == 0));
            Some((to, moves.map(|(from, cost)| cost + (to & !from).count_ones()).min()?))
        };
        self.possible.iter().copied().filter_map(cheapest).collect()
    }

    /// Those of `costs` with which `condition` can have this truth value.
    fn only(&self, mut costs: Costs, condition: &Expr, truth: bool) -> Costs {
        costs.retain(|down, _| {
            let (low, high) = self.truth(condition, *down, None);
            (low..=high).contains(&truth.into())
        });
        costs
    }

    fn truth(&self, expr: &Expr, down: Down, each: Option<NodeId>) -> Range {
        self.range(expr, down, each).unwrap_or((0, 1))
    }

    /// `None` if `expr` may have any value.
    fn range(&self, expr: &Expr, down: Down, each: Option<NodeId>) -> Option<Range> {
        let exactly = |value: i128| Some((value, value));
        let truth = |part| self.truth(part, down, each);
        let both = |one: Range, other: Range| (one.0.min(other.0), one.1.min(other.1));
        let either = |one: Range, other: Range| (one.0.max(other.0), one.1.max(other.1));
        match expr {
            Expr::Literal(Literal::Bool(value)) => exactly((*value).into()),
            Expr::Literal(Literal::Int(value)) => exactly(*value),
            Expr::Path(path) if is_up(&path.steps) => match path.root {
                Root::Node(Who::Node(id)) => exactly((!self.is_down(id, down)).into()),
                Root::Each => exactly((!self.is_down(each?, down)).into()),
                _ => None,
            },
            Expr::Not(inner) => Some(opposite(truth(inner))),
            Expr::And(parts) => parts.iter().map(truth).reduce(both),
            Expr::Or(parts) => parts.iter().map(truth).reduce(either),
            Expr::Compare(left, comparison, right) => {
                compared(self.range(left, down, each)?, *comparison, self.range(right, down, each)?)
            }
            Expr::Fold(fold, inner) => {
                let live = NodeId::all(self.run.world().node_count())
                    .filter(|id| !self.is_down(*id, down));
                let all = live.map(|id| self.truth(inner, down, Some(id)));
                match fold {
                    Fold::Count => {
                        Some(all.fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1)))
                    }
                    Fold::Any => Some(all.fold((0, 0), either)),
                    Fold::All => Some(all.reduce(both).unwrap_or((0, 0))),
                    Fold::Max | Fold::Min => None,
                }
            }
            _ => None,
        }
    }
}

const fn opposite((low, high): Range) -> Range {
    (1 - high, 1 - low)
}

fn compared(left: Range, comparison: Comparison, right: Range) -> Option<Range> {
    let less =
        |one: Range, other: Range| (i128::from(one.1 < other.0), i128::from(one.0 < other.1));
    let below = less(left, right);
    let above = less(right, left);
    let different = (below.0.max(above.0), below.1.max(above.1));
    match comparison {
        Comparison::Less => Some(below),
        Comparison::Greater => Some(above),
        Comparison::LessOrEqual => Some(opposite(above)),
        Comparison::GreaterOrEqual => Some(opposite(below)),
        Comparison::NotEqual => Some(different),
        Comparison::Equal => Some(opposite(different)),
        Comparison::Contains => None,
    }
}
