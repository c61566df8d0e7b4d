//! `harness/tokio/README.md`

fn tickets_ascend() {
    use orrery_tokio::prelude::*;
    use tokio::{fs, io::AsyncWriteExt};

    struct Tickets;

    impl App for Tickets {
        type Config = ();
        type Operation = ();
        type Output = u64;
        type View = ();

        async fn main(host: Host<Self>) -> Result {
            host.answer(async |()| {
                let mut file = fs::File::options().append(true).create(true).open("tickets").await?;
                file.write_all(b"x").await?;
                file.flush().await?;
                // The syncs of the file and of its directory are missing.
                Ok(file.metadata().await?.len())
            })
            .await
        }
    }

    let failing = orrery_tokio::sweep_processes::<Tickets>(())
        .nodes(1)
        .clients(1, Just(()))
        .faults(faults::all().down_at_most(1))
        .faults_for(secs(1))
        .always("tickets ascend", |w| w.history().answered().map(|it| it.output).is_sorted_by(|a, b| a < b))
        .find(0..100)
        .unwrap();
    assert!(failing.unwrap().story.iter().any(|line| line.contains("crash n1")));
}
