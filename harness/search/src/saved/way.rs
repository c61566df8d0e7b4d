//! The ways in which saved events are followed: first closely, and then with other random draws.

use std::collections::BTreeMap;

use orrery_run::spec::{Case, PlanItem};
use orrery_sim::Duration;
use orrery_sim::plan::Action;

use super::network::make_reliable;
use crate::adversary::dice::Dice;

#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a choice of its own")]
pub(super) struct Way {
    /// Whether messages get their saved delays, and not the drawn ones.
    pub steers: bool,
    /// Whether messages are recognized without their content.
    pub is_loose: bool,
    /// Whether events may happen at other times.
    pub is_elastic: bool,
    /// Whether the run goes on after the saved events, because the harm may now come later.
    pub has_sequel: bool,
    /// Whether held messages of a new kind arrive at once. The saved ones may now depend on them.
    pub delivers_new: bool,
    /// How long the run goes on without faults, after everything else.
    pub ending: Option<Duration>,
    /// New seeds, by the number of saved events before them.
    pub reseeds: BTreeMap<usize, u64>,
    pub seed: Option<u64>,
    /// How far a crash inside an event moves among its effects.
    pub effects: i32,
    pub early_crash: Option<EarlyCrash>,
}

/// A further crash, right after an event in which a node has told something before its sync. The node restarts at once.
#[derive(Clone, Copy)]
pub(super) struct EarlyCrash {
    pub event: u64,
    /// A new seed, which decides the writes that survive.
    pub seed: Option<u64>,
}

impl Way {
    /// The ways that keep the seeds, the strictest first.
    pub(super) fn close(case: &Case) -> Vec<Self> {
        let steered =
            |(is_elastic, is_loose)| Self { steers: true, is_elastic, is_loose, ..Self::default() };
        let mut ways = vec![Self::default()];
        ways.extend([(false, false), (false, true), (true, false), (true, true)].map(steered));
        if case.is_episode() {
            ways.push(Self { delivers_new: true, ..Self::loosest() });
        }
        ways
    }

    /// The way that accepts other contents and other times.
    pub(super) fn loosest() -> Self {
        Self { steers: true, is_elastic: true, is_loose: true, ..Self::default() }
    }

    /// A way near this one, which has followed `fitting` of `all` events. A change of the code shifts the draws of random
    /// timeouts. A new seed in the middle draws the later ones again, and keeps those that fit.
    pub(super) fn near(
        &self,
        case: &Case,
        (fitting, all): (usize, usize),
        dice: &mut Dice,
    ) -> Self {
        let (is_loose, has_sequel) = (dice.percent(50), dice.percent(50));
        let mut way = Self { is_elastic: true, is_loose, has_sequel, ..self.clone() };
        if case.is_episode() && dice.percent(20) {
            way.delivers_new = !way.delivers_new;
        }
        let is_inside = |item: &PlanItem| item.action.crashes_after().is_some();
        if case.plan.items.iter().any(is_inside) && dice.percent(30) {
            // The handler may have lost an effect, or gained a timer and a broadcast.
            way.effects = (dice.below(case.nodes as usize + 3) as u32).cast_signed() - 1;
        } else if dice.percent(if case.is_episode() { 25 } else { 75 }) {
            (way.seed, way.steers) = (Some(dice.0.word().into()), dice.percent(40));
            way.reseeds.clear();
        } else {
            let bound = dice.pick(&[fitting, all]) + 1;
            way.reseeds.insert(dice.below(bound), dice.0.word().into());
        }
        way
    }

    /// The saved case with the changes of this way.
    pub(super) fn applied(&self, case: &Case) -> Case {
        let mut case = Case { seed: self.seed.unwrap_or(case.seed), ..case.clone() };
        if self.steers {
            make_reliable(&mut case);
        }
        for item in &mut case.plan.items {
            match &mut item.action {
                Action::Reseed(seed) => *seed ^= self.seed.unwrap_or(0),
                Action::Crash { after_effects: Some(effects), .. } => {
                    *effects = effects.saturating_add_signed(self.effects);
                }
                _ => {}
            }
        }
        case
    }
}
