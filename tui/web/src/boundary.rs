//! The functions that cross between the module and its worker. No other file has `unsafe`.
#![expect(unsafe_code, reason = "WebAssembly imports and exports functions by name")]

use std::cell::RefCell;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use crate::lab::Lab;
use crate::python::Python;

#[link(wasm_import_module = "page")]
unsafe extern "C" {
    /// The milliseconds since the worker started.
    safe fn millis() -> f64;
    /// Passes a call to the worker, and returns the length of its answer.
    fn call(text: *const u8, length: usize) -> usize;
    /// Copies that answer.
    fn take(into: *mut u8);
}

std::thread_local! {
    static LAB: RefCell<Lab> = RefCell::new(started());
}

fn started() -> Lab {
    std::panic::set_hook(Box::new(|panic| {
        tell(&json!({"do": "panic", "text": panic.to_string()}));
    }));
    orrery_sandbox::page::install(&Python);
    Lab::new()
}

/// Fetches the worker's request and answers it.
#[unsafe(no_mangle)]
extern "C" fn serve() {
    let reply = LAB.with_borrow_mut(|lab| lab.answer(ask(&json!({"do": "request"}))?));
    tell(&match reply {
        Ok(value) => json!({"do": "reply", "value": value}),
        Err(problem) => json!({"do": "refuse", "problem": problem}),
    });
}

/// Calls the worker, and reads its answer.
pub(crate) fn ask<T: DeserializeOwned>(message: &Json) -> Result<T, String> {
    let text = message.to_string();
    // SAFETY: the worker reads `text`, and then writes as many bytes as it has announced.
    let answer = unsafe {
        let mut answer = vec![0; call(text.as_ptr(), text.len())];
        take(answer.as_mut_ptr());
        answer
    };
    serde_json::from_slice(&answer).map_err(|error| error.to_string())
}

/// Calls the worker, and ignores its answer.
pub(crate) fn tell(message: &Json) {
    drop(ask::<Json>(message));
}

/// The time since the worker started.
pub(crate) fn now() -> Duration {
    Duration::from_secs_f64(millis() / 1_000.0)
}
