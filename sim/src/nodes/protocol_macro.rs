//! The short form of `impl Protocol`.

/// Implements [`Protocol`](crate::Protocol) for a type. It names the types that the protocol uses, in any order. The others are `()`.
///
/// | name | what it is |
/// |---|---|
/// | `Config` | what a node gets at every start |
/// | `Message` | what nodes send to each other |
/// | `Timer` | the names of timers |
/// | `Record` | what a node writes to its journal, which survives a crash |
/// | `Note` | what a node reports about itself, such as that it was elected |
/// | `Operation`, `Output` | what clients request, and what they get |
///
/// ```
/// # use orrery_sim::{NodeId, protocol};
/// #[derive(Clone, Debug, PartialEq, Eq)]
/// struct Election;
///
/// protocol!(Election { Message = u64, Record = (u64, NodeId) });
/// ```
///
/// Any other name is an error:
///
/// ```compile_fail,E0437
/// # use orrery_sim::protocol;
/// # #[derive(Clone, Debug, PartialEq, Eq)]
/// # struct Election;
/// protocol!(Election { Mesage = u64 });
/// ```
///
/// A protocol with type parameters needs `impl Protocol`.
#[macro_export]
macro_rules! protocol {
    ($protocol:ty { $($name:ident = $type:ty),* $(,)? }) => {
        impl $crate::Protocol for $protocol {
            $(type $name = $type;)*
            $crate::unit_unless_named!(Config: $($name)*);
            $crate::unit_unless_named!(Message: $($name)*);
            $crate::unit_unless_named!(Timer: $($name)*);
            $crate::unit_unless_named!(Record: $($name)*);
            $crate::unit_unless_named!(Note: $($name)*);
            $crate::unit_unless_named!(Operation: $($name)*);
            $crate::unit_unless_named!(Output: $($name)*);
        }
    };
}

/// Declares an associated type as `()`, unless it is among the names. A macro can compare names only with those in its rules.
#[doc(hidden)]
#[macro_export]
macro_rules! unit_unless_named {
    (Config: Config $($rest:ident)*) => {};
    (Message: Message $($rest:ident)*) => {};
    (Timer: Timer $($rest:ident)*) => {};
    (Record: Record $($rest:ident)*) => {};
    (Note: Note $($rest:ident)*) => {};
    (Operation: Operation $($rest:ident)*) => {};
    (Output: Output $($rest:ident)*) => {};
    ($wanted:ident: $other:ident $($rest:ident)*) => {
        $crate::unit_unless_named!($wanted: $($rest)*);
    };
    ($wanted:ident:) => {
        type $wanted = ();
    };
}
