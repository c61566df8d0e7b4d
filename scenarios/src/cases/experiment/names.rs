//! What the name of a protocol or a topic stands for.

use std::sync::LazyLock;

use orrery_harness::Registry;
use orrery_sim::base::Base;

use super::base::base_of;
use super::named::Named;
use crate::cases::catalogue::Catalogue;
use crate::cases::scenario::Scenario;
use crate::cases::topics::{Entry, Kind, members_of};
use crate::format::write::quoted;
use crate::support::usual::{normal, synonym};

/// A name that runs a base, its protocol and its title.
type BaseName = (&'static str, &'static str, &'static str);

/// The bases with a title, or with another name than that of their protocol.
const TITLED: [BaseName; 8] = [
    ("raft", "raft", "Raft"),
    ("paxos", "paxos", "Paxos"),
    ("multi-paxos", "multi-paxos", "Multi-Paxos"),
    ("gossip", "epidemic-database", "Gossip"),
    ("swim", "swim", "SWIM"),
    ("2pc", "commit", "Two-phase commit between banks"),
    ("two-phase-commit", "two-phase-commit", "Two-phase commit of one transaction"),
    (THREE_PHASE, "commit", "Three-phase commit between banks"),
];
/// This name stands for a protocol with a parameter.
const THREE_PHASE: &str = "3pc";

/// The built-in protocols whose base has a setting.
static BUILTIN: LazyLock<Vec<(&str, &Base)>> = LazyLock::new(|| {
    builtin_registry().all().filter_map(|it| Some((it.name(), base_of(Some(it))?))).collect()
});

/// The protocols that come with Orrery, if this build has them.
pub(crate) fn builtin_registry() -> Registry {
    #[cfg(feature = "builtin")]
    let registry = crate::registry();
    #[cfg(not(feature = "builtin"))]
    let registry = Registry::default();
    registry
}

/// The titled bases, and every other one under the name of its protocol.
static BASES: LazyLock<Vec<BaseName>> = LazyLock::new(|| {
    let others = BUILTIN.iter().filter(|(name, _)| TITLED.iter().all(|base| base.1 != *name));
    TITLED.into_iter().chain(others.map(|(name, _)| (*name, *name, *name))).collect()
});

/// The built-in protocol that a file means by `word`, and its base.
pub(super) fn builtin_base(word: &str) -> Option<(&'static str, &'static Base)> {
    let protocol = protocol_named(word).unwrap_or(word);
    BUILTIN.iter().copied().find(|(name, _)| *name == protocol)
}

fn base_named(word: &str) -> Option<BaseName> {
    let names: Vec<&str> = BASES.iter().map(|base| base.0).collect();
    let name = synonym(word, &names)?;
    BASES.iter().copied().find(|base| base.0 == name)
}

/// The protocol that a word such as `2pc` means.
pub(crate) fn protocol_named(word: &str) -> Option<&'static str> {
    base_named(word).map(|(_, protocol, _)| protocol)
}

/// The value of the parameter `variant` that a word such as `3pc` means.
pub(crate) fn variant_named(word: &str) -> Option<&'static str> {
    (base_named(word)?.0 == THREE_PHASE).then_some("three-phase")
}

impl Catalogue {
    /// The scenario that has nothing but the base of the protocol with this name.
    #[doc(hidden)]
    pub fn base(&self, word: &str) -> Option<Scenario> {
        let (name, protocol, title) = match self.protocols().find(|it| normal(it) == normal(word)) {
            Some(own) => (own, own, own),
            None if base_named(word).is_none() => return self.named(word)?.scenario(),
            None => base_named(word).filter(|base| self.of_protocol(base.1).next().is_some())?,
        };
        let mut text = format!("title = {}\nprotocol = {}\n", quoted(title), quoted(protocol));
        if name == THREE_PHASE && protocol != name {
            text.push_str("parameters.variant = \"three-phase\"\n");
        }
        Scenario::from_text(name, &text).ok()
    }

    /// The names that run a base.
    #[doc(hidden)]
    pub fn base_names(&self) -> Vec<&str> {
        let builtin = BASES.iter().map(|base| base.0).filter(|name| self.base(name).is_some());
        let files = Named::all().map(|it| it.name).filter(|name| self.named(name).is_some());
        builtin.chain(files).chain(self.protocols()).collect()
    }

    /// The base in a file that `word` names, if this catalogue has its protocol.
    fn named(&self, word: &str) -> Option<Named> {
        let is_own = self.protocols().any(|own| normal(own) == normal(word));
        let named = Named::find(word)?;
        let is_builtin = self.of_protocol(named.protocol()).next().is_some();
        (is_builtin && !is_own).then_some(named)
    }

    /// The name of the first story about a protocol, a family or a topic.
    #[doc(hidden)]
    pub fn introduction(&self, word: &str) -> Option<&str> {
        let all = self.about(word);
        let story = all.iter().find(|name| Entry::scenario(name, "", "", "").kind == Kind::Story);
        story.or(all.first()).copied()
    }

    /// The name of the scenario that has the usual random faults of a protocol, a family or a topic.
    #[doc(hidden)]
    pub fn chaos(&self, word: &str) -> Option<&str> {
        self.named(word).and_then(|named| named.chaos).or_else(|| chaos_among(&self.about(word)))
    }

    pub(crate) fn chaos_of_protocol(&self, protocol: &str) -> Option<&str> {
        chaos_among(&self.of_protocol(protocol).collect::<Vec<_>>())
    }

    /// The scenarios of a protocol, or else those of a family or a topic.
    fn about(&self, word: &str) -> Vec<&str> {
        let word = normal(word);
        let mut all: Vec<&str> = self.of_protocol(&word).collect();
        if all.is_empty() {
            all.extend(
                self.names().filter(|name| name.split_once('/').is_some_and(|it| it.0 == word)),
            );
            all.extend(members_of(&word, self));
        }
        all
    }

    /// The names of a protocol's scenarios. It searches their texts, because parsing all of them takes long.
    fn of_protocol(&self, protocol: &str) -> impl Iterator<Item = &str> + use<'_> {
        let wanted = protocol.to_string();
        let of_it = self.listed().filter(move |(_, text)| protocol_in(text) == Some(&wanted));
        of_it.map(|(name, _)| name)
    }
}

/// The protocol of a built-in scenario, without parsing its text.
pub(super) fn protocol_in(text: &str) -> Option<&str> {
    text.lines().find_map(|line| line.strip_prefix("protocol = \"")?.strip_suffix('"'))
}

fn chaos_among<'c>(names: &[&'c str]) -> Option<&'c str> {
    let ending = |end| names.iter().copied().find(|name| name.ends_with(end));
    ending("/chaos").or_else(|| ending("chaos"))
}
