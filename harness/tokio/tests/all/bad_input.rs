//! Programs that cannot be simulated get a message with the node and the remedy.

use std::io::ErrorKind;
use std::sync::{LazyLock, mpsc};

use orrery_tokio::prelude::*;

use crate::support::{N1, Program, assert_has, calm, program, sleep};

fn failure(program: Program) -> String {
    calm(program).find(0..1).unwrap().expect("the run fails").summary()
}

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
        &["n1", "`main` returned an error: /settings.toml: entity not found"],
    );
}

#[test]
fn a_real_socket_is_refused_before_it_connects() {
    static LISTENER: LazyLock<std::net::TcpListener> =
        LazyLock::new(|| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    LISTENER.set_nonblocking(true).unwrap();
    let programs = [
        program!(|_| {
            let _ = tokio::net::TcpStream::connect(LISTENER.local_addr()?).await;
        }),
        program!(|_| {
            let _ =
                tokio::net::TcpStream::connect(("localhost", LISTENER.local_addr()?.port())).await;
        }),
        program!(|_| {
            let _ = std::net::TcpStream::connect(LISTENER.local_addr()?);
        }),
    ];
    for program in programs {
        assert_has(&failure(program), &["n1", "a real socket", "Import `orrery_tokio::net`"]);
    }
    assert_eq!(LISTENER.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
#[should_panic = "work only on a node"]
fn a_simulated_file_outside_of_a_node_says_where_it_works() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let _ = runtime.block_on(orrery_tokio::fs::read("file"));
}
