//! Upgrades to another `main`.

use orrery_tokio::fs;
use orrery_tokio::prelude::*;

use crate::support::{Script, assert_has, program};

/// Reads a number from the file that it is configured with.
struct Reader;

impl App for Reader {
    type Config = &'static str;
    type Operation = u32;
    type Output = u32;
    type View = Vec<String>;

    async fn main(host: Host<Self>) -> Result {
        let number: u32 = fs::read_to_string(host.config()).await?.parse()?;
        host.show(move || vec![number.to_string()]);
        Ok(())
    }
}

#[test]
fn the_new_main_finds_the_files_of_the_old_one() {
    let old = program!(|_| {
        for (name, text) in [("number", "7"), ("word", "seven")] {
            fs::write(name, text).await?;
            fs::File::open(name).await?.sync_all().await?;
        }
        fs::File::open(".").await?.sync_all().await?;
    });
    let test = |file| {
        orrery_tokio::sweep::<Versioned<Script, Reader>>(Versioned::Old(old))
            .upgrade_to(Versioned::New(file))
            .without_rollbacks()
            .faults(faults::none())
            .sometimes("all have read it", |w| w.up().filter(|node| node[..] == ["7"]).count() == 3)
    };
    test("number").run(0..10);
    let failing = test("word").find(0..10).unwrap().unwrap().to_string();
    assert_has(&failing, &["invalid digit", "upgraded from the old to the new version: n"]);
}
