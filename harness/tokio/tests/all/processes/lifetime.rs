//! No process outlives its test. Each test here starts this program again, and watches only the processes below that one.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use orrery_tokio::prelude::*;

use super::{Named, calm, millis, programs};
use crate::support::assert_has;

programs!(spins, idles);

async fn spins(_: Host<Named>) -> Result {
    loop {
        std::hint::spin_loop();
    }
}

async fn idles(_: Host<Named>) -> Result {
    Ok(())
}

/// Tests the program that the variable names. It then stays until its input ends, as if other tests were still running.
#[test]
#[ignore = "the other tests run it"]
fn watched() {
    let Ok(program) = std::env::var("WATCHED_PROGRAM") else { return };
    let limit = if program == "spins" { ms(700) } else { secs(60) };
    let result = (!program.is_empty()).then(|| calm(&program).hangs_after(limit).find(0..2).err());
    println!("result: {result:?}");
    std::io::stdin().read_to_end(&mut vec![]).unwrap();
}

struct Watched(Child);

impl Watched {
    fn command(program: &str) -> Command {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .args(["lifetime::watched", "--ignored", "--nocapture"])
            .env("WATCHED_PROGRAM", program);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        command
    }

    fn result(&mut self) -> String {
        let lines = BufReader::new(self.0.stdout.as_mut().unwrap()).lines();
        lines.map(Result::unwrap).find(|line| line.contains("result: ")).unwrap()
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// The parent of a process, unless the process has ended.
fn parent(process: u32) -> Option<u32> {
    let status = std::fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let mut fields = status.rsplit_once(')')?.1.split_whitespace();
    if fields.next()? == "Z" { None } else { fields.next()?.parse().ok() }
}

fn descendants(ancestor: u32) -> Vec<u32> {
    let all = std::fs::read_dir("/proc")
        .unwrap()
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    let children = all.filter(|process| parent(*process) == Some(ancestor));
    children.flat_map(|child| descendants(child).into_iter().chain([child])).collect()
}

#[track_caller]
fn soon(condition: impl Fn() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < Duration::from_secs(30));
        std::thread::sleep(millis(20));
    }
}

#[test]
fn a_test_leaves_no_process_even_if_it_hangs() {
    for (program, words) in [
        ("", "None"),
        ("idles", "Some(None)"),
        ("spins", "`main` runs, in `all::processes::lifetime::spins`"),
    ] {
        let mut test = Watched(Watched::command(program).spawn().unwrap());
        assert_has(&test.result(), &[words]);
        soon(|| descendants(test.0.id()).is_empty());
    }
}

#[test]
fn a_killed_test_takes_its_processes_along() {
    let test = Watched(Watched::command("spins").env("ORRERY_HANG", "60").spawn().unwrap());
    // The template and the node.
    soon(|| descendants(test.0.id()).len() >= 2);
    let processes = descendants(test.0.id());
    drop(test);
    soon(|| processes.iter().all(|process| parent(*process).is_none()));
}
