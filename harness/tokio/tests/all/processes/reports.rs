//! A failure says where it has happened, and no hook hides a panic.

use std::panic::{catch_unwind, resume_unwind, set_hook};
use std::sync::{Barrier, Condvar, Mutex};
use std::thread;

use orrery_tokio::prelude::*;

use super::{Named, calm, outcomes, programs, see};
use crate::support::assert_has;

programs!(silent_hook, exiting_hook, waiting_hook, cancels, gives_up, deadlocks);

/// The facts of the failure of the first seed.
fn facts(test: PropertyTest<Isolated<Named>>) -> String {
    let (subject, case) = test.built();
    let report = subject.run(&case, &orrery_harness::RunOptions::default()).unwrap();
    report.violation.expect("the run fails").facts.join("\n")
}

#[inline(never)]
fn withdraw() {
    tracing::warn!("the balance is 0");
    panic!("overdrawn");
}

fn panic_under(hook: fn()) {
    set_hook(Box::new(move |_| hook()));
    tokio::spawn(async { withdraw() });
}

async fn silent_hook(_: Host<Named>) -> Result {
    panic_under(|| {});
    Ok(())
}

async fn exiting_hook(_: Host<Named>) -> Result {
    panic_under(|| std::process::exit(0));
    Ok(())
}

async fn waiting_hook(_: Host<Named>) -> Result {
    panic_under(thread::park);
    Ok(())
}

#[test]
fn a_panic_has_its_stack_and_its_log_under_any_hook() {
    for (program, words) in [
        ("silent_hook", "overdrawn"),
        ("exiting_hook", "hook exits"),
        ("waiting_hook", "hook waits"),
    ] {
        assert_has(
            &facts(calm(program)),
            &["n1 panicked", words, "reports::withdraw`", "the balance is 0"],
        );
    }
}

async fn cancels(_: Host<Named>) -> Result {
    set_hook(Box::new(|_| {}));
    see(catch_unwind(|| resume_unwind(Box::new(()))).is_err());
    Ok(())
}

#[test]
fn unwinding_without_a_panic_is_no_failure() {
    assert_eq!(outcomes("cancels", 1), ["true"]);
}

async fn gives_up(_: Host<Named>) -> Result {
    println!("the index is missing");
    Err("cannot start".into())
}

#[test]
fn an_error_is_not_called_a_panic() {
    assert_has(
        &facts(calm("gives_up")),
        &["n1 failed", "cannot start", "logged: the index is missing"],
    );
}

#[inline(never)]
fn transfer(from: usize) {
    static ACCOUNTS: [Mutex<()>; 2] = [Mutex::new(()), Mutex::new(())];
    static BOTH: Barrier = Barrier::new(2);
    let _from = ACCOUNTS[from].lock();
    BOTH.wait();
    let _to = ACCOUNTS[1 - from].lock();
}

async fn deadlocks(_: Host<Named>) -> Result {
    for from in [0, 1] {
        thread::Builder::new().name("teller".into()).spawn(move || transfer(from))?;
    }
    thread::spawn(|| drop(Condvar::new().wait(Mutex::new(()).lock().unwrap())));
    thread::spawn(|| std::net::TcpListener::bind("0.0.0.0:80")?.accept());
    // The thread that talks to the test has then ended.
    thread::spawn(|| thread::sleep(super::millis(500)));
    Ok(())
}

#[test]
fn a_missed_goal_lists_the_threads() {
    assert_has(
        &facts(calm("deadlocks").after_heal("done", secs(1), |_| false)),
        &[
            "on n1, each of 2 threads `teller` waits for a mutex, in `all::processes::reports::transfer`",
            "waits for a condition variable",
            "waits for a connection to port 80",
        ],
    );
}
