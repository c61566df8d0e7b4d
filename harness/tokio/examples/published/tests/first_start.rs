//! redb 5.0.1 and okaywal 0.3.1 refuse the files that a crash during their first start leaves.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::fs::{self, File};

use okaywal::{Configuration, LogVoid};
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Library {
    Redb,
    Okaywal,
}

impl Library {
    /// Opens the store in a folder, or creates it there.
    fn open(self, folder: &str) -> Result {
        fs::create_dir_all(folder)?;
        match self {
            Self::Redb => drop(redb::Database::create(format!("{folder}/db"))?),
            Self::Okaywal => {
                let log = Configuration::default_for(folder).open(LogVoid)?;
                log.begin_entry()?.commit()?;
                log.shutdown()?;
            }
        }
        Ok(())
    }

    /// The workaround: the store gets its name only when it is complete.
    fn create_by_rename(self, folder: &str) -> Result {
        if fs::exists("/new")? {
            fs::remove_dir_all("/new")?;
        }
        self.open("/new")?;
        File::open("/new")?.sync_all()?;
        fs::rename("/new", folder)?;
        Ok(())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Config {
    library: Library,
    creates_by_rename: bool,
}

struct Store;

impl App for Store {
    type Config = Config;
    type Operation = ();
    type Output = ();
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        let config = host.config();
        if config.creates_by_rename && !fs::exists("/store")? {
            config.library.create_by_rename("/store")?;
        }
        config.library.open("/store")
    }
}

fn under_faults(config: Config) -> PropertyTest<Isolated<Store>> {
    orrery_tokio::sweep_processes::<Store>(config).nodes(1).faults(faults::all().down_at_most(1))
}

fn counterexample(library: Library) -> String {
    let test = under_faults(Config { library, creates_by_rename: false });
    let found = test.find(0..100).expect("the test can be run").expect("a seed fails");
    println!("seed {}: {found}", found.seed);
    found.to_string()
}

#[test]
fn redb_refuses_a_file_without_its_magic_number() {
    assert!(counterexample(Library::Redb).contains("magic number"));
}

#[test]
fn okaywal_refuses_a_segment_without_its_header() {
    assert!(counterexample(Library::Okaywal).contains("magic code"));
}

#[test]
fn a_store_that_is_created_by_a_rename_opens() {
    for library in [Library::Redb, Library::Okaywal] {
        under_faults(Config { library, creates_by_rename: true }).run(0..100);
    }
}
