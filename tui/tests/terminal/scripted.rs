//! `ORRERY_TUI=1` opens the run of a test whose own assertion fails.

use orrery::node::*;
use portable_pty::CommandBuilder;

use super::Terminal;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Counter {
    ticks: u64,
}

protocol!(Counter {});

impl Node for Counter {
    type Protocol = Self;
    fn on_start(_start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(100));
        Self { ticks: 0 }
    }
    fn on_timer(&mut self, _timer: (), ctx: &mut Context<'_, Self>) {
        self.ticks += 1;
        ctx.set_timer((), ms(100));
    }
    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Self>) {}
}

#[test]
#[ignore = "another test runs it in a terminal"]
fn an_assertion_that_fails() {
    let mut run = orrery::sweep::<Counter>(()).start(1);
    run.advance(ms(250));
    assert_eq!(run.node(1).ticks, 3);
}

#[test]
#[ignore = "another test runs it in a terminal"]
fn a_line_from_another_thread() {
    let signal = signal_file();
    #[expect(clippy::disallowed_methods, reason = "it stands for the main thread of libtest")]
    std::thread::spawn(move || {
        while !signal.exists() {
            std::thread::yield_now();
        }
        // The line is long, so it scrolls the screen wherever the cursor is.
        let line = "has been running for over 60 seconds ".repeat(60);
        std::io::Write::write_all(&mut std::io::stdout(), format!("{line}\n").as_bytes()).unwrap();
    });
    an_assertion_that_fails();
}

/// The other thread prints when this file exists.
fn signal_file() -> std::path::PathBuf {
    std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("print-a-line")
}

/// The command that runs one ignored test of this program, and opens its failure.
fn debugged(test: &str) -> CommandBuilder {
    let mut command = CommandBuilder::new(std::env::current_exe().unwrap());
    command.args([test, "--exact", "--ignored"]);
    command.env("ORRERY_TUI", "1");
    command
}

#[test]
fn the_screen_mends_itself_after_a_line_of_the_test_program() {
    let _ = std::fs::remove_file(signal_file());
    let command = debugged("scripted::a_line_from_another_thread");
    let mut terminal = Terminal::start("xterm-256color", std::path::Path::new("."), command);
    terminal.wait_for("? help");
    std::fs::write(signal_file(), "").unwrap();
    terminal.wait_for("60 seconds");
    terminal.wait("the whole debugger", |screen| {
        let shown = screen.contents();
        let is_title_back = shown.lines().next().is_some_and(|line| line.contains("250ms"));
        is_title_back && shown.contains("? help") && !shown.contains("seconds")
    });
    terminal.press("q");
    assert_eq!(terminal.closed(), 101);
}

#[test]
fn a_failed_assertion_opens_its_run_at_the_time_of_the_panic() {
    let command = debugged("scripted::an_assertion_that_fails");
    let mut terminal = Terminal::start("xterm-256color", std::path::Path::new("."), command);
    terminal.wait_for("250ms");
    terminal.wait_for("ticks");
    terminal.press("q");
    assert_eq!(terminal.closed(), 101);
}
