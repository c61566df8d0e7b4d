//! `process/sandbox/README.md`

fn cat() {
    use std::time::{Duration, Instant};

    use orrery_sandbox::{Launch, Limits, Process};

    let command = vec!["cat".to_owned()];
    let launch = Launch { command, environment: vec![], files: vec![], reads: None, limits: Limits::default() };
    let mut process = Process::start(&launch).unwrap();
    process.send("hello");
    assert_eq!(process.receive(Instant::now() + Duration::from_secs(10)).unwrap(), "hello");
}
