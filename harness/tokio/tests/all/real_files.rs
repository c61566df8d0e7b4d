//! A node of `sweep` reads the real files that its `App` lists.

use std::path::PathBuf;

use orrery_sim::testing::{crash, item, restart};
use orrery_tokio::prelude::*;

use crate::support::{Folder, assert_has};

/// Reads real files, and writes the file of its configuration into a real folder.
struct Reader;

impl App for Reader {
    type Config = PathBuf;
    type Operation = ();
    type Output = ();
    type View = ();

    const REAL_FILES: &[&str] = &["/"];

    async fn main(host: Host<Self>) -> Result {
        let path = host.config();
        if host.incarnation() == 0 {
            let folder = std::fs::File::open(path.with_file_name(""))?;
            std::fs::write(path, "new")?;
            folder.sync_all()?;
        }
        assert!(path.exists());
        assert_eq!(std::fs::read(path.with_file_name("real"))?, b"old");
        for path in [
            "Cargo.toml".into(),
            "../tokio/Cargo.toml".into(),
            std::env::current_dir()?.join("Cargo.toml"),
        ] {
            assert!(path.canonicalize()?.is_file() && path.is_file());
            assert!(tokio::fs::read_to_string(path).await?.contains("orrery-tokio"));
        }
        Ok(())
    }
}

#[test]
fn a_node_reads_real_files_and_changes_none() {
    let folder = Folder::new("real-files");
    std::fs::write(folder.0.join("real"), "old").unwrap();
    let writing = |name| {
        let test =
            orrery_tokio::sweep::<Reader>(folder.0.join(name)).nodes(1).faults(faults::none());
        test.plan(Just(vec![item(500, crash(1)), item(600, restart(1))]))
            .find(0..20)
            .unwrap()
            .map(|it| it.summary())
    };
    assert_eq!(writing("own"), None);
    assert_has(&writing("real").unwrap(), &["would change the real file", "REAL_FILES"]);
    assert_eq!(std::fs::read_dir(&folder.0).unwrap().count(), 1);
    assert_eq!(std::fs::read(folder.0.join("real")).unwrap(), b"old");
}
