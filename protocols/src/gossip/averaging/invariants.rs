//! The invariants.

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{Monitor, NodeId, SimTime, Step, Violation, WorldRef};

use crate::shared::undisturbed::{require, require_all_working, require_clique};

use super::message::Mass;
use super::parameters::{Method, Parameters};
use super::registration::Averaging;
use super::site::{ONE, Site};

/// The decimal places of the estimates in a result.
const PLACES: u32 = 3;
/// So many places show a difference of a single unit.
const MAX_PLACES: u32 = 10;

/// A fixed-point number as a decimal, cut after so many places.
fn decimal(units: u128, places: u32) -> String {
    let one = u128::from(ONE);
    let fraction = units % one * 10_u128.pow(places) / one;
    let text = format!("{}.{fraction:01$}", units / one, places as usize);
    text.trim_end_matches('0').trim_end_matches('.').into()
}

/// Two different amounts, with as many places as it takes to tell them apart: `4502.909` and `4747.335`, but `8.0001` and `8.0002`.
fn different_amounts(one: impl Into<u128>, other: impl Into<u128>) -> [String; 2] {
    let amounts = [one.into(), other.into()];
    let with = |places| amounts.map(|units| decimal(units, places));
    let mut texts = (PLACES..MAX_PLACES).map(with);
    texts.find(|[one, other]| one != other).unwrap_or_else(|| with(MAX_PLACES))
}

/// Mass Conservation: the masses of all sites and those in flight add up exactly to the initial sum.
#[derive(Clone, Debug, Serialize)]
pub(super) struct MassConservation {
    method: Method,
    /// The last known value of each site, and whether it had an open exchange.
    seen: Vec<(u64, bool)>,
    initial: u128,
    now: u128,
    open: u32,
}

impl MassConservation {
    /// For this many nodes and this averaging method.
    pub(super) fn new(method: Method, nodes: u32) -> Self {
        Self { method, seen: vec![(0, false); nodes as usize], initial: 0, now: 0, open: 0 }
    }

    /// In push-sum, each site's own account: its mass is the initial one plus what it received, minus what it sent.
    fn books(id: NodeId, site: &Site) -> Result<(), Violation> {
        let Mass { sum, weight } = site.mass;
        let (came, went) = (site.received, site.sent);
        let accounts = [
            ("sum", site.initial + came.sum, sum + went.sum),
            ("weight", ONE + came.weight, weight + went.weight),
        ];
        let Some((part, due, found)) = accounts.into_iter().find(|(_, due, found)| due != found)
        else {
            return Ok(());
        };
        let [due, found] = different_amounts(due, found);
        let facts = vec![
            format!("the {part} that {id} began with and has received is {due}"),
            format!("the {part} that it has and has sent is {found}"),
        ];
        Err(violation(facts, vec![id]))
    }
}

const SOURCE: &str =
    "mass conservation: Kempe et al. 2003, section 2; Jelasity et al. 2005, section 3";

const fn violation(facts: Vec<String>, nodes: Vec<NodeId>) -> Violation {
    Violation { rule: "Mass Conservation", source: SOURCE, facts, nodes }
}

impl Monitor<Site> for MassConservation {
    fn name(&self) -> &'static str {
        "Mass Conservation"
    }

    fn after(
        &mut self,
        step: &Step<Averaging>,
        world: WorldRef<'_, Site>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let Some(site) = world.node(id) else { return Ok(()) };
        if self.method == Method::PushSum {
            return Self::books(id, site);
        }
        if site.mass.weight != ONE {
            let [_, weight] = different_amounts(ONE, site.mass.weight);
            let fact = format!("{id} began with the weight 1, and has {weight}");
            return Err(violation(vec![fact], vec![id]));
        }
        let (had, was_open) =
            std::mem::replace(&mut self.seen[id.index()], (site.mass.sum, site.open.is_some()));
        self.now = self.now + u128::from(site.mass.sum) - u128::from(had);
        self.open = self.open + u32::from(site.open.is_some()) - u32::from(was_open);
        // Nodes start one after the other.
        if matches!(step.event, Event::Start { .. }) {
            self.initial += u128::from(site.initial);
            return Ok(());
        }
        // Between the two halves of an exchange, the sum differs by what the answer carries.
        if self.open != 0 || self.now == self.initial {
            return Ok(());
        }
        let [initial, now] = different_amounts(self.initial, self.now);
        let facts = vec![
            format!("the values of all sites added up to {initial} at the start"),
            format!("they added up to {now} at {}, with no exchange under way", step.when()),
        ];
        Err(violation(facts, vec![id]))
    }

    /// In push-sum, the accounts of all sites must fit together: what they have sent has arrived once, or is in flight.
    fn finish(&mut self, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        if self.method != Method::PushSum || require_all_working(world).is_err() {
            return Ok(());
        }
        let total = |part: fn(&Site) -> u64| -> u128 {
            world.up().map(|(_, site)| u128::from(part(site))).sum()
        };
        let parts = [
            ("sum", total(|site| site.initial), total(|site| site.mass.sum)),
            ("weight", total(|_| ONE), total(|site| site.mass.weight)),
        ];
        for (part, initial, now) in parts {
            if now == initial || (now < initial && world.in_flight() + world.kept_back() > 0) {
                continue;
            }
            let [initial, now] = different_amounts(initial, now);
            let facts = vec![
                format!("all sites together began with the {part} {initial}"),
                format!("they have {now} at {}, which no share in flight explains", world.now()),
            ];
            return Err(violation(facts, vec![]));
        }
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Site>) -> Option<String> {
        if self.method == Method::PushSum {
            return require_all_working(world).err();
        }
        (self.open != 0)
            .then(|| "an exchange is unfinished at the end, so the sum is unknown".into())
    }
}

/// Agreement: after enough cycles without faults, all estimates are within a thousandth of the mean.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Agreement {
    settings: Parameters,
    /// When the last fault or repair happened.
    disturbed: SimTime,
}

impl Agreement {
    /// For these settings.
    pub(super) const fn new(settings: Parameters) -> Self {
        Self { settings, disturbed: SimTime::ZERO }
    }

    /// Whether the check at the end applies, or why it does not.
    fn require_due(&self, world: WorldRef<'_, Site>) -> Result<(), String> {
        require_all_working(world)?;
        require_clique(world)?;
        require(world.clogged_pairs().is_empty(), "a link is clogged at the end")?;
        // The variance at least halves in each cycle. This allows far more time than it takes to get from n times the
        // mean to a thousandth, which leaves time for refusals.
        let enough = 6 * u64::from(world.node_count().max(2).ilog2() + 1) + 80;
        let (cycle, cycles) = (self.settings.cycle.as_nanos(), self.settings.cycles);
        if cycles.saturating_sub(self.disturbed.as_nanos().div_ceil(cycle.max(1))) < enough {
            return Err(format!(
                "it is due after {enough} cycles without faults, and the run has fewer"
            ));
        }
        let is_over =
            cycle.saturating_mul(cycles) < world.now().as_nanos() || world.next_time().is_none();
        require(is_over && world.in_flight() == 0, "the run ends before the last exchange does")
    }
}

impl Monitor<Site> for Agreement {
    fn name(&self) -> &'static str {
        "Agreement"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(
        &mut self,
        step: &Step<Averaging>,
        _world: WorldRef<'_, Site>,
    ) -> Result<(), Violation> {
        if matches!(step.event, Event::Action(_)) {
            self.disturbed = step.time;
        }
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        if self.require_due(world).is_err() {
            return Ok(());
        }
        let nodes = world.node_count();
        let total: u128 = world.up().map(|(_, site)| u128::from(site.initial)).sum();
        let mean = total / u128::from(nodes);
        for (id, site) in world.up() {
            let estimate =
                u128::from(site.mass.sum) * u128::from(ONE) / u128::from(site.mass.weight.max(1));
            if mean.abs_diff(estimate) * 1_000 <= mean.max(u128::from(ONE)) {
                continue;
            }
            let [mean, estimate] = different_amounts(mean, estimate);
            return Err(Violation {
                rule: "Agreement",
                source: SOURCE,
                facts: vec![
                    format!("the mean is {mean}"),
                    format!("{id} estimates {estimate} at {}", world.now()),
                ],
                nodes: vec![id],
            });
        }
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Site>) -> Option<String> {
        self.require_due(world).err()
    }
}
