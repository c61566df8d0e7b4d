//! Converts between a [`Case`] and a [`RunSpec`]. A case carries its new version among its parameters, and the settings of aimed
//! and adaptive faults among its swarm's counts.

use std::borrow::Cow;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Item, Plan, Trigger};
use orrery_sim::{Predicate, SimTime};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::run::spec::case::{Case, Swarm};
use crate::run::spec::settings::NewVersion;
use crate::run::spec::settings::Stated;
use crate::run::spec::{PlanSpec, RunSpec, start_of_episode};

/// The key of [`Swarm::counts`] that holds the number of aimed faults.
const AIMED: Family = Family::Moment;

/// The key that makes a swarm adaptive. No action has this family, so a count of it has never had an effect. The value has a bit for
/// each setting that is stated.
const ADAPTIVE: Family = Family::TornWrite;

/// The key of [`Case::parameters`] that holds the new version.
const NEW_VERSION: &str = "(new version)";

impl From<&Case> for RunSpec {
    fn from(case: &Case) -> Self {
        let mut case = case.clone();
        let mut take_count = |key| case.swarm.as_mut()?.counts.remove(&key);
        let aimed = take_count(AIMED).unwrap_or(0);
        let adaptation = take_count(ADAPTIVE).map(stated_of);
        let new_version = case.new_version();
        let Plan { items, crash_limit, places } = case.plan;
        Self {
            parameters: of_protocol(&case.parameters).into_owned(),
            new_version,
            plan: PlanSpec { items: converted(items), crash_limit, places },
            swarm: case.swarm,
            aimed,
            adaptation,
            interventions: converted(case.interventions),
            checks: case.checks.into(),
            scenario: case.scenario,
            title: case.title,
            protocol: case.protocol,
            seed: case.seed,
            nodes: case.nodes,
            bugs: case.bugs,
            tie: case.tie,
            links: case.links,
            clocks: case.clocks,
            wall_clocks: case.wall_clocks,
            disk: case.disk,
            clients: case.clients,
            only_interventions: case.only_interventions,
            liveness: case.liveness,
            stop_at: case.stop_at,
            event_budget: case.event_budget,
            expect: case.expect,
            narration: case.narration,
            token: case.token,
        }
    }
}

impl RunSpec {
    /// Its released form, for a user's code or as a result.
    pub(crate) fn to_case(&self) -> Case {
        let mut spec = self.clone();
        if let Some(swarm) = &mut spec.swarm {
            swarm.counts.extend((spec.aimed > 0).then_some((AIMED, spec.aimed)));
            swarm.counts.extend(spec.adaptation.map(|stated| (ADAPTIVE, bits_of(stated))));
        }
        let PlanSpec { items, crash_limit, places } = spec.plan;
        let mut case = Case {
            parameters: spec.parameters,
            plan: Plan { items: converted(items), crash_limit, places },
            swarm: spec.swarm,
            interventions: converted(spec.interventions),
            checks: spec.checks.into(),
            scenario: spec.scenario,
            title: spec.title,
            protocol: spec.protocol,
            seed: spec.seed,
            nodes: spec.nodes,
            bugs: spec.bugs,
            tie: spec.tie,
            links: spec.links,
            clocks: spec.clocks,
            wall_clocks: spec.wall_clocks,
            disk: spec.disk,
            clients: spec.clients,
            only_interventions: spec.only_interventions,
            liveness: spec.liveness,
            stop_at: spec.stop_at,
            event_budget: spec.event_budget,
            expect: spec.expect,
            narration: spec.narration,
            token: spec.token,
        };
        if let Some(version) = &spec.new_version {
            case.set_new_version(version);
        }
        case
    }

    /// Lets a released trait change it.
    pub(crate) fn edit_as_case<T>(&mut self, edit: impl FnOnce(&mut Case) -> T) -> T {
        let mut case = self.to_case();
        let result = edit(&mut case);
        *self = Self::from(&case);
        result
    }
}

fn converted<A: Into<B>, B>(items: Vec<A>) -> Vec<B> {
    items.into_iter().map(Into::into).collect()
}

fn bits_of(Stated { outage, length, delay, think, timeouts, leaves_limits }: Stated) -> u32 {
    let flags = [outage, length, delay, think, timeouts, leaves_limits];
    flags.iter().rfold(0, |bits, it| bits << 1 | u32::from(*it))
}

fn stated_of(bits: u32) -> Stated {
    let [outage, length, delay, think, timeouts, leaves_limits] =
        std::array::from_fn(|bit| bits >> bit & 1 == 1);
    Stated { outage, length, delay, think, timeouts, leaves_limits }
}

/// The parameters that are meant for the protocol.
pub(crate) fn of_protocol(parameters: &Json) -> Cow<'_, Json> {
    let mut own = Cow::Borrowed(parameters);
    if parameters.get(NEW_VERSION).is_some()
        && let Json::Object(fields) = own.to_mut()
    {
        fields.shift_remove(NEW_VERSION);
    }
    own
}

impl Swarm {
    /// The largest number of faults of a family that begin at a drawn time.
    pub(crate) fn count(&self, family: Family) -> u32 {
        if family == AIMED || family == ADAPTIVE {
            return 0;
        }
        self.counts.get(&family).copied().unwrap_or(0)
    }

    /// The largest number of aimed faults: those that wait for a moment of the protocol instead of a time. It is the
    /// count of [`Family::Moment`].
    pub fn aimed(&self) -> u32 {
        self.counts.get(&AIMED).copied().unwrap_or(0)
    }

    /// The plan item that makes a swarm aim its faults at `moment`, which must have an event. It is a moment without a
    /// name, and the swarm takes it out of the plan. If a plan has no such items, the swarm aims at the moments that
    /// the protocol [names](orrery_sim::Registration::MOMENTS) and at those that it derives.
    pub const fn aim_at(moment: Predicate) -> Item<Json> {
        Item { name: None, trigger: Trigger::When(moment), within: None, action: Action::Moment }
    }
}

impl Case {
    /// Makes its swarm [adaptive](crate::adaptive), if it has one. A time in the plan, or an end of the clients' work, counts as a
    /// stated length.
    #[doc(hidden)]
    pub fn make_adaptive(&mut self, mut stated: Stated) {
        stated.length |= RunSpec::from(&*self).has_plan() || self.clients.until < SimTime::MAX;
        if let Some(swarm) = &mut self.swarm {
            swarm.counts.insert(ADAPTIVE, bits_of(stated));
        }
    }

    /// Sets the number of aimed faults, if there is a swarm.
    pub(crate) fn set_aimed(&mut self, aimed: u32) {
        if let Some(swarm) = &mut self.swarm {
            swarm.counts.insert(AIMED, aimed);
        }
    }

    /// Whether its swarm is adaptive.
    #[doc(hidden)]
    pub fn is_adaptive(&self) -> bool {
        self.swarm.as_ref().is_some_and(|swarm| swarm.counts.contains_key(&ADAPTIVE))
    }

    /// Whether the plan is an episode of the adversary.
    #[doc(hidden)]
    pub fn is_episode(&self) -> bool {
        let start = start_of_episode();
        self.plan.items.iter().any(|item| item.behind() == Some(0) && item.action == start)
    }

    /// The case in which all nodes start with the parameters of the new version, if there is one.
    pub fn upgraded(&self) -> Option<Self> {
        Some(RunSpec::from(self).upgraded()?.to_case())
    }

    /// The version that upgrades install, if the case has one.
    pub fn new_version(&self) -> Option<NewVersion> {
        NewVersion::deserialize(self.parameters.get(NEW_VERSION)?).ok()
    }

    /// Sets the version that upgrades install. Parameters that are neither a table nor null cannot have one.
    pub fn set_new_version(&mut self, version: &NewVersion) {
        if self.parameters.is_object() || self.parameters.is_null() {
            self.parameters[NEW_VERSION] = json!(version);
        }
    }

    /// The parameters with which all nodes start.
    pub fn initial_parameters(&self) -> Cow<'_, Json> {
        of_protocol(&self.parameters)
    }

    /// Replaces the parameters with which all nodes start. The new version stays.
    pub fn set_initial_parameters(&mut self, parameters: Json) {
        let version = self.new_version();
        self.parameters = parameters;
        if let Some(version) = version {
            self.set_new_version(&version);
        }
    }
}
