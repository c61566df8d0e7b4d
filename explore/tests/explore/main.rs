//! All tests of the explorer, in one program: each program would compile the searches again.

mod known;
mod liveness;
mod models;
mod reductions;
mod support;
mod threads;
mod verdicts;
