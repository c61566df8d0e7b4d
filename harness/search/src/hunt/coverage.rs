//! What a search has covered.
//!
//! Two steps are different if they differ in the node's roles, in the kind or age of the input, or in the kinds of effects.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use orrery_run::checks::{Checklist, Oracle};
use orrery_run::spec::Case;
use orrery_sim::internal::sort_by_key;
use orrery_sim::predicate::EventKind;
use orrery_sim::{Digest, Vocabulary};

use super::survey::{SurveyProgress, Unvisited};
use super::suspect::Suspect;
use crate::adversary::Sighting;
use crate::adversary::campaign::Campaign;
use crate::adversary::evidence::Evidence;
use crate::adversary::novelty::named;

/// What a search has covered. A later search can [continue](super::Search::after) from it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// For each campaign in a random world: the events of these campaigns so far, and the number of all steps so far.
    growth: Vec<(u64, usize)>,
    episodes: u64,
    worlds: BTreeSet<u32>,
    steps: BTreeSet<u32>,
    reached: BTreeSet<String>,
    /// For each kind of suspect, the sighting that is reached again soonest.
    #[serde(default)]
    suspects: BTreeMap<String, Sighting>,
    #[serde(default)]
    pub(super) evidence: Evidence,
    #[serde(default)]
    pub(super) survey: SurveyProgress,
    /// Each step, with about the number of events at which it first appeared. Files of earlier releases lack this.
    #[serde(default)]
    first_seen: Vec<(u32, u64)>,
}

/// The names that a protocol declares and a search has never reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Unreached {
    /// The kinds of messages that no node sent.
    pub messages: Vec<&'static str>,
    /// The roles that no node had.
    pub roles: Vec<&'static str>,
    /// The probes that no node passed.
    pub probes: Vec<&'static str>,
}

/// Whether a search still finds new steps so quickly that a longer one is worth its time.
///
/// Nearly every search finds a few late steps, such as 4 of 300, so these are no signal. If it had not slowed down at all, its last
/// quarter would have found a quarter of the steps. A tenth is the threshold.
pub fn is_still_growing(coverage: &Coverage) -> bool {
    coverage.new_steps() > 0 && coverage.new_steps() * 10 >= coverage.steps()
}

impl Coverage {
    /// The coverage of one campaign in the world of `case`.
    pub(super) fn of(case: &Case, campaign: Campaign<'_>) -> Self {
        let world = Digest::of(&(case.nodes, case.parameters.to_string(), &case.new_version));
        // Most whole runs are not observed, so the observed steps stand for all events of the campaign.
        let observed = campaign.novelty.observed.max(1);
        let first_seen = campaign.novelty.first_seen.iter();
        Self {
            first_seen: first_seen
                .map(|(step, at)| (*step, at * campaign.events / observed))
                .collect(),
            survey: SurveyProgress::default(),
            growth: vec![(campaign.events, campaign.novelty.steps.len())],
            episodes: campaign.episodes,
            worlds: world.map(|digest| digest.bits() as u32).into_iter().collect(),
            steps: campaign.novelty.steps,
            reached: campaign.novelty.reached,
            suspects: campaign.suspicion.sightings,
            evidence: campaign.evidence,
        }
    }

    /// Adds an ordinary run.
    pub(super) fn add_run(&mut self, run: Self) {
        self.survey.runs += 1;
        self.survey.events_of_runs += run.events();
        self.merge(run);
    }

    /// Adds the next visit.
    pub(super) fn add_visit(&mut self, visit: Self) {
        let events = visit.events();
        self.merge(visit);
        self.survey.visited += 1;
        self.survey.events_of_visits += events;
    }

    /// Adds the next campaign in a random world.
    pub(super) fn add_campaign(&mut self, campaign: Self) {
        let events = self.events_in_random_worlds() + campaign.events();
        self.merge(campaign);
        self.growth.push((events, self.steps.len()));
    }

    /// Adds all but the number of events.
    fn merge(&mut self, campaign: Self) {
        let before = self.events_after_sweep();
        let new = campaign.first_seen.iter().filter(|(step, _)| !self.steps.contains(step));
        self.first_seen.extend(new.map(|(step, events)| (*step, before + events)));
        self.episodes += campaign.episodes;
        self.worlds.extend(campaign.worlds);
        self.steps.extend(campaign.steps);
        self.reached.extend(campaign.reached);
        self.evidence.merge(campaign.evidence);
        for (kind, sighting) in campaign.suspects {
            if self.suspects.get(&kind).is_none_or(|known| sighting < *known) {
                self.suspects.insert(kind, sighting);
            }
        }
    }

    pub(super) fn campaigns(&self) -> u64 {
        self.growth.len() as u64
    }

    /// The number of events of each campaign.
    pub(super) fn events_of_campaigns(&self) -> impl Iterator<Item = u64> {
        let totals = || self.growth.iter().map(|(events, _)| *events);
        totals()
            .zip([0].into_iter().chain(totals()))
            .map(|(after, before)| after.saturating_sub(before))
    }

    /// The number of events.
    pub fn events(&self) -> u64 {
        self.survey.events_of_runs + self.events_after_sweep()
    }

    fn events_after_sweep(&self) -> u64 {
        self.survey.events_of_visits + self.events_in_random_worlds()
    }

    fn events_in_random_worlds(&self) -> u64 {
        self.growth.last().map_or(0, |(events, _)| *events)
    }

    /// The scenarios and numbers of nodes for which the search was too short.
    pub fn unvisited(&self) -> Unvisited {
        self.survey.unvisited()
    }

    /// Whether no node has crashed in any episode or run. The search then says nothing about what nodes keep on their disks.
    pub fn tried_no_crash(&self) -> bool {
        self.evidence.has_crash == Some(false)
    }

    /// The number of episodes and whole runs.
    pub const fn episodes(&self) -> u64 {
        self.episodes
    }

    /// The number of different combinations of parameters and number of nodes.
    pub fn worlds(&self) -> usize {
        self.worlds.len()
    }

    /// The number of different steps. Steps differ by the node's roles, the kind and age of its input, and the kinds of its
    /// effects.
    pub fn steps(&self) -> usize {
        self.steps.len()
    }

    /// How many of the [steps](Self::steps) first appeared in the last quarter of the events. The sweep records no
    /// steps, so its events do not count here.
    pub fn new_steps(&self) -> usize {
        let start = self.events_after_sweep() / 4 * 3;
        let new = self.first_seen.iter().filter(|(_, events)| *events > start).count();
        // A file of an earlier release says only in which campaign a step appeared.
        let undated = self.steps().saturating_sub(self.first_seen.len());
        let earlier = self.growth.iter().rfind(|(events, _)| *events <= start);
        new + undated.saturating_sub(earlier.map_or(0, |(_, steps)| *steps))
    }

    /// The kinds of suspects that were seen, and not declared harmless. Those of the [more precise](Oracle::ALL) oracles come first.
    pub fn suspects(&self) -> impl ExactSizeIterator<Item = Suspect<'_>> {
        let mut all: Vec<_> = self.suspects.iter().collect();
        sort_by_key(&mut all, |(kind, _)| Oracle::of_kind(kind));
        all.into_iter().map(|(kind, sighting)| Suspect { kind, sighting })
    }

    pub(super) fn has_reached(&self, probe: &str) -> bool {
        self.reached.contains(&named(EventKind::Probe, probe))
    }

    /// What the cases name, with the evidence of all episodes and runs. It has no failure that the search has found.
    #[doc(hidden)]
    pub const fn checklist(&self) -> &Checklist {
        &self.evidence.checklist
    }

    /// The names in `vocabulary` that were never reached.
    pub fn unreached(&self, vocabulary: &Vocabulary) -> Unreached {
        let missing = |kind, names: &[&'static str]| {
            names
                .iter()
                .copied()
                .filter(|name| !self.reached.contains(&named(kind, name)))
                .collect()
        };
        Unreached {
            messages: missing(EventKind::Send, vocabulary.messages),
            roles: missing(EventKind::Become, vocabulary.roles),
            probes: missing(EventKind::Probe, vocabulary.probes),
        }
    }
}
