//! Sites: places in the code where a node can take a path that its protocol allows but that is rarely taken. Taking it
//! more often tests it. This is the `BUGGIFY` of FoundationDB's simulator (Zhou et al. 2021, section 4).

use std::collections::BTreeMap;

use serde::Serialize;

use crate::randomness::probability::Probability;
use crate::randomness::random::{Domain, Randomness, Stream, StreamId};
use crate::support::id::NodeId;

/// A site. The behaviour there is correct but rare, such as a snapshot of a short log, or a leader that resigns without
/// need.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Site {
    /// Its name, as in a plan's `buggify = "early-snapshot"`.
    pub name: &'static str,
    /// What a node does there, in one sentence.
    pub about: &'static str,
}

/// The sites that an item of a plan switches on. Nobody has to list them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SiteChoice {
    /// The site with this name.
    Named(String),
    /// Every site.
    All,
    /// About a quarter of the sites. The seed and a site's name decide whether it is among them.
    Some,
}

impl SiteChoice {
    /// Its word in plans.
    pub fn word(&self) -> &str {
        match self {
            Self::Named(name) => name,
            Self::All => "all",
            Self::Some => "some",
        }
    }

    fn has(&self, site: Site, randomness: &mut Randomness) -> bool {
        match self {
            Self::Named(name) => name == site.name,
            Self::All => true,
            // No node has the number 0, so this stream belongs to the site alone.
            Self::Some => {
                let stream = StreamId::new(Domain::Site, 0, number(site.name));
                Probability::ratio(1, 4).holds(randomness.bits_at(stream, 0) as u32)
            }
        }
    }
}

impl From<&str> for SiteChoice {
    /// The choice with this [word](Self::word).
    fn from(word: &str) -> Self {
        let of_many = [Self::All, Self::Some].into_iter().find(|choice| choice.word() == word);
        of_many.unwrap_or_else(|| Self::Named(word.into()))
    }
}

/// The sites that are switched on in a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sites {
    on: Vec<Switched>,
    /// The random streams of the nodes. Each node has one for each site, so that one more pass at a site changes no
    /// other draw.
    streams: BTreeMap<(u32, NodeId), Stream>,
    /// The sites at which the current handler has taken the rare path.
    just_taken: Vec<&'static str>,
    /// For each site whose rare path was taken, the last event that has done so.
    taken: BTreeMap<&'static str, u64>,
}

/// The sites that an item of the plan switched on.
#[derive(Clone, Debug)]
struct Switched {
    item: Option<usize>,
    sites: SiteChoice,
    share: Probability,
}

impl Sites {
    pub(crate) fn switch_on(&mut self, item: Option<usize>, sites: SiteChoice, share: Probability) {
        self.on.push(Switched { item, sites, share });
    }

    /// Switches off what `item` switched on, or everything if it is `None`. Returns whether there was any.
    pub(crate) fn switch_off(&mut self, item: Option<usize>) -> bool {
        let before = self.on.len();
        self.on.retain(|forced| item.is_some() && forced.item != item);
        self.on.len() < before
    }

    /// Whether `node` takes the rare path at `site` this time.
    #[inline]
    pub(crate) fn strike(&mut self, site: Site, node: NodeId, randomness: &mut Randomness) -> bool {
        !self.on.is_empty() && self.draw(site, node, randomness)
    }

    #[cold]
    fn draw(&mut self, site: Site, node: NodeId, randomness: &mut Randomness) -> bool {
        let on = self.on.iter().filter(|forced| forced.sites.has(site, randomness));
        let Some(share) = on.map(|forced| forced.share).max() else { return false };
        let number = number(site.name);
        let address = StreamId::new(Domain::Site, node.0, number);
        let stream = self.streams.entry((number, node)).or_insert_with(|| Stream::new(address));
        let is_taken = share.holds(stream.word(randomness));
        if is_taken {
            self.just_taken.push(site.name);
        }
        is_taken
    }

    /// Records the rare paths of the handler that has just returned, in the event with this number.
    pub(crate) fn end_handler(&mut self, event: u64) {
        self.taken.extend(self.just_taken.drain(..).map(|name| (name, event)));
    }

    pub(crate) const fn taken(&self) -> &BTreeMap<&'static str, u64> {
        &self.taken
    }
}

/// The number of a site in stream addresses: 28 bits of the FNV-1a hash of its name, so that adding a site does not
/// change the draws at others.
fn number(name: &str) -> u32 {
    let hash = name
        .bytes()
        .fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    hash >> 4
}

#[cfg(test)]
mod tests {
    use super::*;

    const SITE: Site = Site { name: "early-snapshot", about: "" };
    const OTHER: Site = Site { name: "abdicate", about: "" };

    fn draws(sites: &mut Sites, site: Site, node: u32, randomness: &mut Randomness) -> Vec<bool> {
        let node = NodeId::from_index(node as usize);
        (0..400).map(|_| sites.strike(site, node, randomness)).collect()
    }

    #[test]
    fn a_site_strikes_its_share_of_times_and_only_where_it_is_on() {
        let (mut sites, mut randomness) = (Sites::default(), Randomness::new(3));
        assert!(!draws(&mut sites, SITE, 1, &mut randomness).contains(&true));
        sites.switch_on(Some(4), SITE.name.into(), Probability::ratio(1, 4));
        let first = draws(&mut sites, SITE, 1, &mut randomness);
        let strikes = first.iter().filter(|strikes| **strikes).count();
        assert!((70..130).contains(&strikes), "{strikes} of 400");
        assert!(!draws(&mut sites, OTHER, 1, &mut randomness).contains(&true));
        assert!(!sites.switch_off(Some(5)) && sites.switch_off(Some(4)) && !sites.switch_off(None));
        assert!(!draws(&mut sites, SITE, 1, &mut randomness).contains(&true));
    }

    #[test]
    fn some_sites_are_a_quarter_that_depends_on_the_seed() {
        let is_chosen = |site, seed| SiteChoice::Some.has(site, &mut Randomness::new(seed));
        let count = |site| (0..400).filter(|seed| is_chosen(site, *seed)).count();
        assert!((70..130).contains(&count(SITE)) && (70..130).contains(&count(OTHER)));
        assert!((0..400).any(|seed| is_chosen(SITE, seed) != is_chosen(OTHER, seed)));
        assert!(SiteChoice::from("all").has(SITE, &mut Randomness::new(0)));
    }

    #[test]
    fn nodes_and_sites_draw_apart() {
        let alone = {
            let (mut sites, mut randomness) = (Sites::default(), Randomness::new(3));
            sites.switch_on(None, SITE.name.into(), Probability::ratio(1, 2));
            draws(&mut sites, SITE, 1, &mut randomness)
        };
        let (mut sites, mut randomness) = (Sites::default(), Randomness::new(3));
        sites.switch_on(None, OTHER.name.into(), Probability::ratio(1, 2));
        sites.switch_on(None, SITE.name.into(), Probability::ratio(1, 2));
        let others = draws(&mut sites, SITE, 2, &mut randomness);
        let other_site = draws(&mut sites, OTHER, 1, &mut randomness);
        assert_eq!(draws(&mut sites, SITE, 1, &mut randomness), alone);
        assert!(others != alone && other_site != alone);
    }
}
