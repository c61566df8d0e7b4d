//! Real processes, against files and servers that the tests create. They need `python3`.

#![cfg(unix)]
#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "processes are real")]

mod isolation;
mod lifetime;
mod limits;
mod lines;
mod own_time;
mod reads;
mod starting;
mod support;
