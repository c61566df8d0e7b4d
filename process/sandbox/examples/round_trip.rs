//! Measures a call to an isolated `cat`, beside a round trip through bare pipes.
//!
//! Arguments replace `cat` by another command that answers each line with one line.

#![expect(clippy::disallowed_types, reason = "it measures real time")]

use std::error::Error;
use std::io::{self, BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use orrery_sandbox::{Launch, Process, gaps};

const LINE: &str = "{\"src\":\"n2\",\"dest\":\"n1\",\"body\":{\"type\":\"vote\",\"term\":3}}\n";

type Outcome = Result<(), Box<dyn Error>>;

fn main() -> Outcome {
    let mut command: Vec<String> = std::env::args().skip(1).collect();
    if command.is_empty() {
        command.push("cat".to_owned());
    }
    bare_pipes(&command)?;
    let launch = Launch { command, ..Launch::default() };
    let mut process = Process::start(&launch)?;
    let deadline = Instant::now() + Duration::from_mins(1);
    measure("call", || {
        process.send(LINE.trim_end());
        process.receive(deadline).map_err(|silence| format!("{silence:?}"))?;
        process.take_stderr();
        Ok(())
    })?;
    measure("reset", || {
        process.reset();
        Ok(())
    })?;
    measure("start and drop", || Ok(Process::start(&launch).map(drop)?))?;
    Ok(writeln!(io::stdout(), "gaps: {:?}", gaps())?)
}

fn bare_pipes(command: &[String]) -> Outcome {
    let mut child = Command::new(&command[0])
        .args(&command[1..])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut input = child.stdin.take().expect("it is piped");
    let mut output = BufReader::new(child.stdout.take().expect("it is piped"));
    measure("bare pipes", move || {
        input.write_all(LINE.as_bytes())?;
        output.skip_until(b'\n')?;
        Ok(())
    })?;
    child.wait()?;
    Ok(())
}

/// Prints the mean time of `step` over half a second, after one call to warm up.
fn measure(name: &str, mut step: impl FnMut() -> Outcome) -> Outcome {
    step()?;
    let start = Instant::now();
    let mut count = 0;
    while start.elapsed() < Duration::from_millis(500) {
        step()?;
        count += 1;
    }
    Ok(writeln!(io::stdout(), "{name}: {:.1?}", start.elapsed() / count)?)
}
