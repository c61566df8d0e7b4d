//! How a planted bug is written.
//!
//! A bug is one statement after the correct code. Patches that a build script applies would leave the source cleaner, but they would
//! cost build time, and give wrong line numbers.

/// Runs a statement only if the run has this planted bug.
///
/// It follows the rule that it violates, and deleting it leaves correct code:
///
/// ```text
/// let mut log_ok = is_up_to_date(candidate, own);
/// bug!(ctx, LONGER_LOG_WINS, log_ok = own.1 <= candidate.1);
/// ```
///
/// A bug that skips or replaces an effect stands directly before it, because an effect cannot be taken back.
// Exported for `orrery-systems`.
#[doc(hidden)]
#[macro_export]
macro_rules! bug {
    ($ctx:expr, $bug:ident, $statement:expr $(,)?) => {
        if $ctx.bug(&$bug) {
            $statement;
        }
    };
}

pub(crate) use bug;
