//! Programs that cannot be simulated get a message with the node and the remedy.

use std::sync::mpsc;

use orrery_tokio::prelude::*;

use crate::support::{N1, assert_has, calm, failure, message, program, sleep};

#[test]
fn a_task_that_never_waits_is_named() {
    let program = program!(|host| {
        if host.id() != N1 {
            tokio::spawn(async {
                loop {
                    tokio::task::yield_now().await;
                }
            });
        }
    });
    assert_has(
        &failure(program),
        &["n2", "spawned at tests/all/bad_input.rs:", "never waits", "let its loop sleep"],
    );
}

#[test]
fn a_blocked_thread_ends_the_test() {
    let program = program!(|host| {
        sleep(20).await;
        if host.id() != N1 {
            let (_sender, receiver) = mpsc::channel::<()>();
            receiver.recv()?;
        }
    });
    let message = calm(program).hangs_after(secs(2)).find(0..1).unwrap_err().0;
    assert_has(&message, &["of n2 has not returned", "thread is blocked", "tokio's channels"]);
}

#[test]
fn a_panic_in_any_task_fails_the_run_with_its_message_and_place() {
    let programs = [
        program!(|_| {
            tokio::spawn(async { panic!("it broke") });
        }),
        program!(|_| {
            tokio::task::spawn_local(async { panic!("it broke") });
        }),
        program!(|_| {
            tokio::task::spawn_blocking(|| panic!("it broke"));
        }),
        program!(|host| {
            host.show(|| panic!("it broke"));
        }),
        program!(|_| {
            panic!("it broke");
        }),
    ];
    for program in programs {
        let message = failure(program);
        assert_has(&message, &["n1 panicked", "it broke (tests/all/bad_input.rs:"]);
        assert_eq!(message.matches(".rs:").count(), 1, "{message}");
    }
}

#[test]
fn an_error_of_main_fails_the_run() {
    let program = program!(|_| {
        orrery_tokio::fs::read("settings.toml").await?;
    });
    assert_has(
        &failure(program),
        &["n1", "`main` returned an error: ", "`settings.toml` is not on the node's disk"],
    );
}

#[test]
fn a_test_in_which_no_operation_succeeds_fails_with_the_errors() {
    let program = program!(|host| {
        let _listener = orrery_tokio::net::TcpListener::bind("127.0.0.1:80").await?;
        host.answer(async |_| Ok(orrery_tokio::net::TcpStream::connect("n1:80").await?.ttl()?))
            .await?;
    });
    let test = || calm(program).clients(2, Just(0));
    assert_has(
        &message(|| test().run(0..2)),
        &["no operation succeeded", "refused", "bind it to 0.0.0.0:80"],
    );
    let served = test().after_heal("served", secs(1), |w| w.history().ok_since_heal(0) > 0);
    assert_has(&served.find(0..1).unwrap().unwrap().to_string(), &["served", "refused"]);
}

#[test]
#[should_panic = "work only on a node"]
fn a_simulated_file_outside_of_a_node_says_where_it_works() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let _ = runtime.block_on(orrery_tokio::fs::read("file"));
}
