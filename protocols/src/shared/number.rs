//! Counting numbers that print with a letter: terms, ballots, positions in a log.

/// Defines a counting number that prints as a letter and the number, such as `t3`.
/// A sentence writes it with `{:#}`, which prints its noun and the number, such as `term 3`.
macro_rules! number {
    ($(#[$doc:meta])* $name:ident, $letter:literal, $noun:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
        pub struct $name(pub u64);

        impl $name {
            /// The next one.
            #[must_use]
            pub const fn next(self) -> Self {
                Self(self.0 + 1)
            }
        }

        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(&format!(concat!($letter, "{}"), self.0))
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                if f.alternate() {
                    write!(f, "{} {}", $noun, self.0)
                } else {
                    std::fmt::Debug::fmt(self, f)
                }
            }
        }
    };
}

pub(crate) use number;
