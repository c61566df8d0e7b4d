//! The lab in a browser. A worker of the page runs this module, and exchanges JSON with it.
//!
//! `page/protocol.ts` declares the same requests and replies for the page.
//!
//! The exchange uses three imports. It needs no generated bindings, and no shared memory, which a plain file server
//! cannot allow. A panic ends the worker, because WebAssembly does not unwind.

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
