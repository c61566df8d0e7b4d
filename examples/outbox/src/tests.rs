//! The shop passes, each mistake fails, and the manual shows what is here.

use crate::protocol::Mistake;
use crate::shop;

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/test");

#[test]
fn the_shop_ships_each_order_once() {
    shop(None).run(0..3);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_shop_passes_a_whole_check() {
    shop(None).check();
}

#[test]
fn a_hunt_finds_each_mistake() {
    for (mistake, property) in [
        (Mistake::DualWrite, "no open orders"),
        (Mistake::KeyPerAttempt, "one parcel"),
        (Mistake::TrustsExpiry, "linearizability"),
    ] {
        let finding = shop(Some(mistake)).find_by_hunting(300_000).unwrap().expect(property);
        assert!(finding.summary().contains(property), "{finding}");
    }
}

#[test]
fn the_pages_show_this_code() {
    let code = [include_str!("main.rs"), include_str!("nodes.rs")].concat();
    // The first model of its page is not the shop's.
    for (page, others) in [("groups.md", 0), ("models.md", 1)] {
        let page = std::fs::read_to_string(format!("{DOCS}/{page}")).unwrap();
        for block in page.split("```rust\n").skip(1 + others) {
            let (block, _) = block.split_once("```").unwrap();
            assert!(code.contains(block), "{block}");
        }
    }
}

#[test]
fn a_sweep_finds_the_second_parcel() {
    let failing = shop(Some(Mistake::KeyPerAttempt)).find(3..100).unwrap().unwrap();
    assert!(failing.summary().starts_with("one parcel"), "{failing}");
}
