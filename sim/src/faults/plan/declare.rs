//! The macro that declares the kinds of actions, and the data that it declares for each kind.

use crate::faults::predicate::EventKind;

use super::ActionKind;

/// The declaration of a kind of action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Declaration {
    /// Its word in plans and stories.
    pub word: &'static str,
    /// What it does: the lines of its documentation.
    pub about: &'static [&'static str],
    /// Its parts, in the order of [`Action::parts`](super::Action::parts).
    pub parts: &'static [PartText],
    /// How it differs from most kinds.
    pub traits: Traits,
}

/// The name and meaning of a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartText {
    /// Its key in files.
    pub name: &'static str,
    /// Its meaning: the lines of its documentation.
    pub about: &'static [&'static str],
}

/// How a kind of action differs from most others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub struct Traits {
    /// The kind of event that predicates see; `None` if the action causes a separate event, which they see instead.
    pub event: Option<EventKind>,
    /// The kind of action that ends it. If this is its own kind, a [part](super::Part::is_end) says which actions are
    /// ends.
    pub ended_by: Option<ActionKind>,
    /// How it changes the state of its node.
    pub node: NodeChange,
    /// Whether it stops messages on the links that it names.
    pub closes_links: bool,
    /// Whether it changes nothing at once and only affects later events.
    pub acts_later: bool,
    /// Whether the story of a run mentions it.
    pub is_told: bool,
    /// Whether the debugger offers it as it is, for the selected node. Most kinds have entries with words of their own there.
    pub is_offered: bool,
    /// Its letter in the margin of the debugger.
    pub letter: &'static str,
}

impl Traits {
    /// The values for most kinds.
    pub const USUAL: Self = Self {
        event: None,
        ended_by: None,
        node: NodeChange::Nothing,
        closes_links: false,
        acts_later: false,
        is_told: true,
        is_offered: false,
        letter: "i",
    };
}

/// How an action changes the state of its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeChange {
    /// The state stays the same, or the action has no node.
    Nothing,
    /// The node is up.
    Up,
    /// The node is down.
    Down,
    /// The node is paused.
    Paused,
}

/// Defines [`Action`](super::Action) and [`ActionKind`]. An entry has the documentation, the word, the name, the parts
/// and then what is special about the kind. A part has its documentation, its name, its type, the [`Part`](super::Part)
/// that it is, and an example, which is the value of a part that a file may leave out.
macro_rules! actions {
    ($(
        $(#[doc = $about:literal])+
        $word:literal $kind:ident
        $(($(#[doc = $one_about:literal])+ $one:ident: $one_type:ty as $one_part:ident = $one_example:expr))?
        $({$($(#[doc = $part_about:literal])+ $part:ident: $type:ty as $is:ident = $example:expr,)+})?
        => $family:expr $(, $trait:ident: $value:expr)*;
    )+) => {
        /// An action on a run.
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Action<O> {
            $($(#[doc = $about])+ $kind $(($one_type))? $({$($(#[doc = $part_about])+ $part: $type,)+})?,)+
        }

        /// The kinds of actions.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum ActionKind {
            $($(#[doc = $about])+ $kind,)+
        }

        impl ActionKind {
            /// All kinds, in order.
            pub const ALL: &[Self] = &[$(Self::$kind),+];

            /// Its declaration.
            pub const fn declaration(self) -> &'static Declaration {
                match self {
                    $(Self::$kind => &Declaration {
                        word: $word,
                        about: &[$($about),+],
                        parts: &[
                            $(PartText { name: stringify!($one), about: &[$($one_about),+] })?
                            $($(PartText { name: stringify!($part), about: &[$($part_about),+] }),+)?
                        ],
                        traits: Traits { $($trait: $value,)* ..Traits::USUAL },
                    },)+
                }
            }

            /// An example of this kind. Optional parts have the values that they have when a file omits them.
            pub fn example<O: Default>(self) -> Action<O> {
                match self {
                    $(Self::$kind => Action::$kind $(($one_example))? $({$($part: $example,)+})?,)+
                }
            }
        }

        impl<O> Action<O> {
            /// Its kind.
            pub const fn kind(&self) -> ActionKind {
                match self {
                    $(Self::$kind { .. } => ActionKind::$kind,)+
                }
            }

            /// The family of faults that it belongs to. Requests have none. Actions that end a fault have none either,
            /// except for restarts.
            #[allow(unused_variables, reason = "few families depend on a part")]
            pub const fn family(&self) -> Option<Family> {
                match self {
                    $(Self::$kind $(($one))? $({$($part,)+})? => $family,)+
                }
            }

            /// Its parts, in order.
            pub fn parts(&self) -> Vec<Part<'_, O>> {
                match self {
                    $(Self::$kind $(($one))? $({$($part,)+})? => {
                        vec![$(Part::$one_part($one))? $($(Part::$is($part)),+)?]
                    })+
                }
            }

            /// Its parts for modification, in order.
            pub fn parts_mut(&mut self) -> Vec<PartMut<'_, O>> {
                match self {
                    $(Self::$kind $(($one))? $({$($part,)+})? => {
                        vec![$(PartMut::$one_part($one))? $($(PartMut::$is($part)),+)?]
                    })+
                }
            }

            /// The message that it acts on, if any.
            pub const fn message(&self) -> Option<MessageAddress> {
                match self {
                    $(Self::$kind $(($one))? $({$($part,)+})? => {
                        $(if let Part::Message(message) = Part::<O>::$one_part($one) {
                            return Some(*message);
                        })?
                        $($(if let Part::Message(message) = Part::<O>::$is($part) {
                            return Some(*message);
                        })+)?
                        None
                    })+
                }
            }

            /// Converts its operation with `read`.
            ///
            /// # Errors
            /// The error of `read`.
            pub fn try_map<T, E>(self, read: impl FnOnce(O) -> Result<T, E>) -> Result<Action<T>, E> {
                Ok(match self {
                    $(Self::$kind $(($one))? $({$($part,)+})? => {
                        Action::$kind $(($one))? $({$($part: actions!(@read $is $part read),)+})?
                    })+
                })
            }
        }
    };
    (@read Operation $part:ident $read:ident) => { $read($part)? };
    (@read $is:ident $part:ident $read:ident) => { $part };
}

pub(super) use actions;
