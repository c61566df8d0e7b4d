//! The invariants.

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{Monitor, NodeId, SimTime, Step, Violation, WorldRef};

use crate::shared::undisturbed::{require, require_all_working, require_clique};

use super::message::Mass;
use super::parameters::{Method, Parameters};
use super::registration::Averaging;
use super::site::{ONE, Site};

/// A fixed-point number as a decimal. Ten places show a difference of a single unit.
fn amount(units: impl Into<u128>) -> String {
    let (units, one) = (units.into(), u128::from(ONE));
    let places = units % one * 10_000_000_000 / one;
    let text = format!("{}.{places:010}", units / one);
    text.trim_end_matches('0').trim_end_matches('.').into()
}

fn mass(mass: Mass) -> String {
    format!("{} with the weight {}", amount(mass.sum), amount(mass.weight))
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
        let is_sum_right = sum + went.sum == site.initial + came.sum;
        if is_sum_right && weight + went.weight == ONE + came.weight {
            return Ok(());
        }
        let facts = vec![
            format!("{id} began with {} and the weight 1", amount(site.initial)),
            format!("it has {}, got {} and sent {}", mass(site.mass), mass(came), mass(went)),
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
            let fact =
                format!("{id} began with the weight 1, and has {}", amount(site.mass.weight));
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
        let facts = vec![
            format!("all sites together began with {}", amount(self.initial)),
            format!(
                "no exchange was under way at {}, and they had {}",
                step.when(),
                amount(self.now)
            ),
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
            let facts = vec![
                format!("all sites together began with the {part} {}", amount(initial)),
                format!(
                    "they have {} at {}, which no share in flight explains",
                    amount(now),
                    world.now()
                ),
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
            return Err(Violation {
                rule: "Agreement",
                source: SOURCE,
                facts: vec![
                    format!("the mean is {}", amount(mean)),
                    format!("{id} estimates {} at {}", amount(estimate), world.now()),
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
