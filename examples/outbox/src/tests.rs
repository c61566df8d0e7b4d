//! The shop passes, each mistake fails, and the manual shows what is here.

use crate::protocol::Mistake;
use crate::shop;

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/test");

#[test]
fn the_shop_ships_each_order_once() {
    shop(None).run(0..3);
}

#[test]
#[cfg_attr(not(feature = "thorough"), ignore = "slow")]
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

/// `UPDATE_DOCS=1` rewrites the story in the page.
#[test]
fn the_page_tells_the_story_as_it_is() {
    const MARK: &str = "<!-- story of key-per-attempt -->\n```text\n";
    let path = format!("{DOCS}/groups.md");
    let page = std::fs::read_to_string(&path).unwrap();
    let (before, rest) = page.split_once(MARK).unwrap();
    let (_, after) = rest.split_once("```\n").unwrap();
    // Some runs shrink to a long queue of late messages, which would not suit a manual.
    let failing = shop(Some(Mistake::KeyPerAttempt)).find(3..100).unwrap().unwrap();
    let story = failing.story.join("\n");
    let current = format!("{before}{MARK}{}\n\n{story}\n```\n{after}", failing.summary());
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_DOCS").is_some() {
        return std::fs::write(path, current).unwrap();
    }
    assert!(page == current, "groups.md is stale: UPDATE_DOCS=1 cargo test -p outbox");
}
