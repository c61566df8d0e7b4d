//! Clients, the hunt, sessions and recordings work on hosted programs.

use orrery_explain::recording::{self, RecordedSession, Source};
use orrery_harness::Session;
use orrery_sim::World;
use orrery_sim::client::HistoryKind;
use orrery_sim::testing::{item, request};
use orrery_tokio::net::{TcpListener, TcpStream};
use orrery_tokio::prelude::*;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use crate::support::{
    N1, Program, Script, assert_has, calm, diary, message, program, run_until, say, setup, sleep,
};

#[test]
fn an_operation_is_executed_once_and_its_error_means_unknown_unless_it_is_a_refusal() {
    let program = program!(|host| {
        if host.id() != N1 {
            host.answer(async |operation| {
                say!("{operation}");
                match operation {
                    1 => Err("timed out".into()),
                    2 => Err(Refusal::Failed.into()),
                    _ => {
                        // The client asks again meanwhile.
                        sleep(1_500).await;
                        Ok(30)
                    }
                }
            })
            .await?;
        }
    });
    let mut setup = setup(program, (1..=3).map(|number| item(10, request(1, number, 1))).collect());
    (setup.clients.count, setup.clients.entries) = (1, vec![N1, NodeId(2)]);
    (setup.clients.timeout, setup.clients.patience) = (ms(300), secs(5));
    let mut world = World::new(setup).unwrap();
    run_until(&mut world, 10_000);
    let ends: Vec<_> =
        world.history().iter().skip(1).step_by(2).map(|it| it.what.clone()).collect();
    assert_eq!(ends, [HistoryKind::Info, HistoryKind::Fail, HistoryKind::Ok(30)]);
    assert_eq!(diary(&world, 2), ["1", "2", "3"]);
}

/// The others greet `n1`, which logs that.
const GREETINGS: Program = program!(|host| {
    if host.id() == N1 {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        loop {
            let mut lines = BufReader::new(listener.accept().await?.0).lines();
            tokio::task::spawn_local(async move {
                while let Ok(Some(line)) = lines.next_line().await {
                    tracing::info!(line, "greeted");
                    tracing::debug!("this is left out");
                    say!("{line}");
                }
            });
        }
    }
    if let Ok(mut stream) = TcpStream::connect("n1:80").await {
        for number in 0..3 {
            let _ = stream.write_all(format!("hello {number}\n").as_bytes()).await;
            sleep(100).await;
        }
    }
});

fn assert_greeted(session: &dyn Session) {
    let rows = (1..=session.events()).filter_map(|event| session.row(event));
    let logged: Vec<_> =
        rows.filter(|row| row.effect_lines().iter().any(|it| it.starts_with("print "))).collect();
    assert_eq!(logged.len(), 3, "{logged:#?}");
    assert_has(logged[1].payload.as_deref().unwrap(), &["hello 1"]);
    assert_eq!(logged[1].effect_lines(), [r#"print INFO all::tools: greeted line="hello 1""#]);
}

#[test]
fn a_session_shows_labels_and_logs_and_steps_back() {
    let (subject, case) = calm(GREETINGS).built();
    let mut session = subject.open(&case).unwrap();
    session.use_labels(true);
    assert_greeted(&*session);
    let mut state_at = |event| {
        session.seek(event).unwrap();
        format!("{:?}", session.view().nodes[0].state)
    };
    let forth: Vec<String> = (1..=12).map(&mut state_at).collect();
    assert!(forth.iter().rev().cloned().eq((1..=12).rev().map(state_at)));
    assert!(!forth[0].contains("hello") && forth[11].contains("hello 1"), "{forth:#?}");
}

#[test]
fn a_recording_has_payloads_and_logs() {
    let (subject, case) = calm(GREETINGS).built();
    let path = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("greetings.orrery");
    recording::write(&path, subject.record(&case, &Source::default()).unwrap()).unwrap();
    assert_greeted(&RecordedSession::open(&path).unwrap());
}

#[test]
fn the_hunt_finds_a_rare_order_and_keeps_the_order_of_a_stream() {
    let test = || orrery_tokio::sweep::<Script>(GREETINGS).faults(faults::all().except(Crash));
    let in_order = |w: &Seen<'_, Hosted<Script>>| w.up().all(|node| node.is_sorted());
    test().nodes(2).always("in order", in_order).hunt(3_000);
    let message = message(|| test().nodes(3).always("in order", in_order).hunt(100_000));
    std::fs::remove_dir_all("tests/all/tools.failures").expect("the hunt has saved its run");
    assert_has(&message, &["in order", "The hunt found it", "hello 1"]);
}

#[test]
fn a_claim_after_the_faults_needs_no_further_event() {
    let idle = program!(|_| {
        say!("done");
    });
    calm(idle).after_heal("done", secs(1), |w| w.up().all(|node| node.len() == 1)).run(0..1);
    calm(idle)
        .faults(faults::all())
        .after_heal("done", secs(1), |w| w.up().all(|node| node.len() == 1))
        .hunt(500);
    let never = calm(idle).after_heal("twice", secs(1), |w| w.up().all(|node| node.len() == 2));
    assert!(never.find(0..1).unwrap().is_some());
}

/// `n1` sends nothing after a restart. Without the restart, `n2` would time out too, but that is no bug.
#[test]
fn a_late_assertion_shrinks_to_faults_that_end() {
    use orrery_sim::plan::Action;
    use orrery_sim::testing::{crash, node, restart};
    let program = program!(|host| {
        let socket = orrery_tokio::net::UdpSocket::bind("0.0.0.0:9").await?;
        sleep(500).await;
        if host.id() != N1 {
            tokio::time::timeout(std::time::Duration::from_secs(1), socket.recv(&mut []))
                .await?
                .ok();
        } else if host.incarnation() == 0 {
            socket.send_to(b"", "n2:9").await?;
        }
    });
    let plan = vec![
        item(10, Action::Pause(node(1))),
        item(20, crash(1)),
        item(30, restart(1)),
        item(40, Action::Resume(node(1))),
    ];
    let test = calm(program).plan(Just(plan)).stays_after_heal("runs", secs(2), |_| true);
    assert_has(&test.find(0..1).unwrap().unwrap().story.concat(), &["crash n1", "restart n1"]);
}
