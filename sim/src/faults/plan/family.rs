//! The declarations of families of faults.

use super::Family;

/// The properties of a family of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FamilyTraits {
    /// The group that property tests switch on and off.
    pub group: Option<Group>,
    /// Whether every protocol of the crash-recovery model tolerates it.
    pub is_borne: bool,
    /// How swarms draw it.
    pub drawn: Drawn,
    /// When it counts as effective.
    pub strikes: Strikes,
    /// Whether its node counts as down. The fault model limits how many nodes are down at one time.
    pub takes_node_away: bool,
}

impl FamilyTraits {
    /// The values for most families.
    pub const USUAL: Self = Self {
        group: None,
        is_borne: true,
        drawn: Drawn::Otherwise,
        strikes: Strikes::AtOnce,
        takes_node_away: false,
    };
}

/// How swarms draw the faults of a family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drawn {
    /// At most this many faults, each at its own time.
    Count {
        /// The key in a scenario's `swarm`.
        key: &'static str,
        /// How many a property test draws at most.
        usual: u32,
    },
    /// At most this share of the messages, or of the crashes.
    Share {
        /// The key in a scenario's `swarm`.
        key: &'static str,
        /// The largest share in a property test, in percent.
        usual: u32,
    },
    /// Not drawn, or drawn in a special way.
    Otherwise,
}

/// When a fault counts as effective.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strikes {
    /// As soon as it happens, if it changes anything.
    AtOnce,
    /// When it first affects something.
    Later,
    /// Separately for each message that it affects, as on a lossy link, or each time that a node reaches a site.
    EachTime,
}

/// Groups of related fault families.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    /// Nodes crash, lose what was not durable, and restart.
    Crash,
    /// Nodes are paused or slow while time passes for all others. A lease alone is not safe under these faults.
    Pause,
    /// Messages are lost, damaged, delayed or duplicated, and responses to clients are lost.
    Message,
    /// Some nodes cannot reach others.
    Partition,
    /// Clocks run too fast or too slow, by the amount that `Faults::drift` sets. Wall clocks jump.
    Clock,
    /// Disks stall, are full, or fail to sync. A crash tears the last record, or preserves later records while it loses
    /// earlier ones.
    Disk,
    /// A node loses its whole disk. Few protocols tolerate it.
    Amnesia,
    /// Disks report syncs that they did not do, and durable records become corrupt. Few protocols tolerate it.
    Rot,
    /// Nodes send false messages, which their [`forge`](crate::Node::forge) makes. Few protocols tolerate it.
    Byzantine,
}

/// Defines [`Family`]: documentation, variant, name, and how it differs from most families.
macro_rules! families {
    ($(#[doc = $about:literal] $family:ident = $name:literal $(, $trait:ident: $value:expr)*;)+) => {
        /// A family of faults.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Family {
            $(#[doc = $about] $family,)+
        }

        impl Family {
            /// All of them, in order.
            pub const ALL: [Self; [$($name),+].len()] = [$(Self::$family),+];

            /// Its name in reports.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$family => $name,)+
                }
            }

            /// What happens.
            pub const fn about(self) -> &'static str {
                match self {
                    $(Self::$family => $about,)+
                }
            }

            /// Its properties.
            #[allow(clippy::needless_update, reason = "some families say everything")]
            pub const fn traits(self) -> FamilyTraits {
                match self {
                    $(Self::$family => FamilyTraits { $($trait: $value,)* ..FamilyTraits::USUAL },)+
                }
            }
        }
    };
}

pub(super) use families;

/// At most this many faults in a run.
pub(super) const fn count(key: &'static str, usual: u32) -> Drawn {
    Drawn::Count { key, usual }
}

/// At most this share, in percent.
pub(super) const fn share(key: &'static str, usual: u32) -> Drawn {
    Drawn::Share { key, usual }
}

/// How many families every protocol of the crash-recovery model tolerates.
const BORNE: usize = {
    let (mut place, mut count) = (0, 0);
    while place < Family::ALL.len() {
        count += Family::ALL[place].traits().is_borne as usize;
        place += 1;
    }
    count
};

impl Family {
    /// What a protocol of the crash-recovery model must tolerate: fair-loss links, honest nodes, clocks of bounded
    /// drift, and disks that may fail but do not lose what they have reported as durable.
    pub const CRASH_RECOVERY: [Self; BORNE] = {
        let mut borne = [Self::Crash; BORNE];
        let (mut place, mut count) = (0, 0);
        while place < Self::ALL.len() {
            if Self::ALL[place].traits().is_borne {
                borne[count] = Self::ALL[place];
                count += 1;
            }
            place += 1;
        }
        borne
    };

    /// [`CRASH_RECOVERY`](Self::CRASH_RECOVERY) and lost responses. A protocol tolerates these if the retry of an operation
    /// does not take effect again.
    pub fn crash_recovery_with_retries() -> Vec<Self> {
        [&Self::CRASH_RECOVERY[..], &[Self::LostResponse]].concat()
    }

    /// The family with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|family| family.name() == name)
    }
}
