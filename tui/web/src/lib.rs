//! The lab in a browser. A worker of the page runs this module, and exchanges JSON with it.
//!
//! `page/protocol.ts` declares the same requests and replies for the page.
//!
//! The exchange uses three imports. It needs no generated bindings, and no shared memory, which a plain file server
//! cannot allow. A panic ends the worker, because WebAssembly does not unwind.
//!
//! # Changing the web app
//!
//! `src` is this module, `page` is the page, and `site` puts both together with the manual and the API documentation.
//! Code that the module uses must not start a thread, read a file or ask `std::time::Instant`. `orrery_sandbox::Instant` works everywhere.
//!
//! `.ci/run languages` lints and type-checks the module and the page. `tui/web/tests/run target/debug/orrery` builds the site and tests it in two browsers, which
//! `.ci/run` does not. With `SCREENSHOTS=FOLDER`, each test leaves a picture there. The tests limit the words and the font size of the first
//! view, and run axe-core. They step a paused run, and wait for no fixed time.

#![cfg(target_family = "wasm")]
#![expect(clippy::disallowed_macros, reason = "the lab lasts from one request to the next")]

mod boundary;
mod changes;
mod headline;
mod input;
mod lab;
mod link;
mod panels;
mod picture;
mod python;
mod tones;
mod traffic;
mod travel;
mod viewer;
mod work;
