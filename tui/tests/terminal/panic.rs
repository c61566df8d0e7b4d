//! After a panic, the debugger first restores the terminal and then prints the report.

use std::cell::Cell;
use std::panic::catch_unwind;

use orrery_debugger::terminal::screen::caught;

/// Stands for the terminal. It records that it was restored.
struct Held<'a>(&'a Cell<bool>);

impl Drop for Held<'_> {
    fn drop(&mut self) {
        self.0.set(true);
    }
}

#[test]
fn a_panic_is_reported_after_everything_was_given_back() {
    let is_back = Cell::new(false);
    let outcome = caught(|| {
        let _held = Held(&is_back);
        // A panic in a node's code is caught by the engine and must not restore the terminal.
        let of_node = catch_unwind(|| panic!("a node's code"));
        assert!(of_node.is_err());
        panic!("a bug");
    });
    let Err(panic) = outcome;
    assert!(is_back.get());
    assert!(panic.text.contains("a bug") && panic.text.contains("panic.rs"), "{}", panic.text);
    assert_eq!(panic.payload.downcast_ref::<&str>(), Some(&"a bug"));
    assert_eq!(caught(|| 7).ok(), Some(7));
}
