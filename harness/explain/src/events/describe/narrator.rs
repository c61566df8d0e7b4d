//! Tells a run without a script, in the sentences of its protocol's base.

use std::sync::Arc;

use orrery_run::runner::Runner;
use orrery_sim::base::{Importance, Sentence};
use orrery_sim::predicate::LEADER;
use orrery_sim::step::Event;
use orrery_sim::world::facts;
use orrery_sim::{Node, NodeId, Predicate, World};

use super::sentence::{fill, plain};
use crate::events::fault::Fault;

/// The most nodes about which a sentence is repeated between two turning points.
const NODES: usize = 16;

/// How much of a run is told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    /// After each turning point, what each node does for the first time.
    Steps,
    /// Every event that has a sentence.
    FreePlay,
}

#[derive(Clone)]
pub(super) struct Narrator {
    sentences: Arc<[(Predicate, &'static Sentence)]>,
    /// The sentences that were told since the counts last started, by index and with their nodes.
    told: Vec<(usize, Option<NodeId>)>,
    /// The protocol's word for a leader.
    leader: &'static str,
}

impl Narrator {
    pub(super) fn of(runner: &Runner) -> Self {
        let base = runner.definition().base();
        let leader = base.map_or(LEADER, |base| base.leader);
        let all = base.map_or(&[][..], |base| base.sentences);
        let bugs = &runner.case().bugs;
        let sentences = all
            .iter()
            .filter(|it| !bugs.iter().any(|bug| it.false_with.contains(&bug.as_str())))
            .map(|it| (Predicate::parse(it.when).expect("a base has valid predicates"), it));
        Self { sentences: sentences.collect(), told: vec![], leader }
    }

    /// Whether the protocol has sentences of its own. Otherwise only faults are told.
    pub(super) fn has_sentences(&self) -> bool {
        !self.sentences.is_empty()
    }

    /// The sentence for the last event of `world`.
    pub(super) fn tell<N: Node>(&mut self, world: &World<N>, pace: Pace) -> Option<String> {
        let event = &world.last().event;
        if let Event::Action(action) = event {
            // A person who delivers a message or makes a request wants to read what follows.
            if pace == Pace::Steps && action.changed {
                self.told.clear();
            }
            let general =
                Fault::of_last(world, self.leader).filter(|it| it.kind.is_lasting())?.sentence();
            self.told.clear();
            // Whatever else a restart does, the sentence must be about the fault.
            let own = self.first_match(world, |it| it.importance == Importance::Always);
            return Some(own.map_or(general, |(_, text)| text));
        }
        if let Event::GiveUp { operation } = event {
            let client = operation.client;
            return (pace == Pace::FreePlay)
                .then(|| format!("{client} gives up. Its request may or may not take effect"));
        }
        let (index, text) = self.first_match(world, |_| true)?;
        self.is_news(index, event.node(), pace).then_some(text)
    }

    /// The index and the text of the first wanted sentence that matches the last event.
    fn first_match<N: Node>(
        &self,
        world: &World<N>,
        is_wanted: impl Fn(&Sentence) -> bool,
    ) -> Option<(usize, String)> {
        if !self.has_sentences() {
            return None;
        }
        let mut first: Option<(usize, String)> = None;
        facts(world, &mut |fact| {
            let end = first.as_ref().map_or(self.sentences.len(), |(index, _)| *index);
            let mut earlier = self.sentences[..end].iter();
            if let Some(index) =
                earlier.position(|(when, it)| is_wanted(it) && when.matches_event(fact, world))
            {
                let say = self.sentences[index].1.say;
                first = Some((index, fill(say, Some(fact), world, |value, _| plain(value))));
            }
        });
        first
    }

    /// Counts a sentence about `node`. Returns whether it is told.
    fn is_news(&mut self, index: usize, node: Option<NodeId>, pace: Pace) -> bool {
        if pace == Pace::FreePlay {
            return true;
        }
        if self.sentences[index].1.importance == Importance::Always {
            self.told.clear();
            return true;
        }
        let times = self.told.iter().filter(|(told, _)| *told == index).count();
        if times >= NODES || self.told.contains(&(index, node)) {
            return false;
        }
        self.told.push((index, node));
        true
    }
}
