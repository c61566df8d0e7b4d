//! `docs/test/first-protocol.md`

use crate::starter::test;

#[test]
fn all_know_the_same() {
    test()
        .always("all know the same", |w| {
            let first = w.up().next();
            !w.is_quiet() || w.up().all(|node| Some(node) == first)
        })
        .check();
}
