//! The bugs that the hunts find, without a simulator. Each test asserts the wrong result of version 1.17.1.

use std::mem::ManuallyDrop;

use loro::{ExportMode, LoroDoc, LoroError, UndoManager};

fn document(peer: u64) -> LoroDoc {
    let doc = LoroDoc::new();
    doc.set_peer_id(peer).unwrap();
    doc
}

fn insert(doc: &LoroDoc, at: usize, text: &str) {
    doc.get_text("text").insert(at, text).unwrap();
    doc.commit();
}

/// The manager takes imported operations of its own peer for an edit that it can undo, although their history is gone.
/// Right would be `Ok(false)`, as with a manager that is created after the import.
#[test]
#[should_panic(expected = "called `Option::unwrap()` on a `None` value")]
fn undo_panics_after_a_peer_imports_its_own_shallow_snapshot() {
    let earlier = document(1);
    insert(&earlier, 0, "a");
    insert(&earlier, 1, "b");
    let snapshot =
        earlier.export(ExportMode::shallow_snapshot(&earlier.oplog_frontiers())).unwrap();

    // Dropping them after the panic could panic again.
    let doc = ManuallyDrop::new(document(1));
    let mut undo = ManuallyDrop::new(UndoManager::new(&doc));
    doc.import(&snapshot).unwrap();

    _ = undo.undo();
}

/// The same cause, with the full history.
#[test]
fn undo_fails_after_a_peer_imports_its_own_snapshot() {
    let earlier = document(1);
    insert(&earlier, 0, "a");
    let snapshot = earlier.export(ExportMode::Snapshot).unwrap();

    let doc = document(1);
    let mut undo = UndoManager::new(&doc);
    doc.import(&snapshot).unwrap();
    let other = document(2);
    other.import(&snapshot).unwrap();
    other.get_text("text").delete(0, 1).unwrap();
    doc.import(&other.export(ExportMode::all_updates()).unwrap()).unwrap();

    assert!(!undo.can_undo());
    let result = undo.undo();
    // Right would be `Ok(false)`.
    assert!(matches!(result, Err(LoroError::OutOfBound { .. })), "{result:?}");
}
