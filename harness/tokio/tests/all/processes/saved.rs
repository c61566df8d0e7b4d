//! The release 88c1c7a3 has written the file in `saved.failures`. It is not to be changed.

use std::fs::File;
use std::os::unix::fs::FileExt;

use orrery_tokio::prelude::*;

/// Its failure depends on the order of threads, on log lines, and on the sectors that a crash keeps.
struct Pages;

impl App for Pages {
    type Config = ();
    type Operation = ();
    type Output = ();
    type View = ();

    fn blocking_main(host: Host<Self>) -> Result {
        let file = File::options().write(true).create(true).truncate(false).open("page")?;
        let page = std::fs::read("page")?;
        assert!(page.first() == page.last(), "the page is torn");
        host.answer_blocking(|()| {
            println!("writing");
            Ok(file.write_all_at(&[rand::random(); 1_024], 0)?)
        })
    }
}

/// The folder of the saved failure has the name of this test. Under today's kernel, its run is not exactly the same.
#[test]
#[should_panic = "The saved failure still fails."]
fn an_earlier_failure_repeats_exactly() {
    let test = orrery_tokio::sweep_processes::<Pages>(()).nodes(1).clients(2, Just(()));
    test.faults(faults::all().down_at_most(1)).run(0..0);
}
