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
fn a_failed_assertion_opens_its_run_at_the_time_of_the_panic() {
    let mut command = CommandBuilder::new(std::env::current_exe().unwrap());
    command.args(["scripted::an_assertion_that_fails", "--exact", "--ignored"]);
    command.env("ORRERY_TUI", "1");
    let mut terminal = Terminal::start("xterm-256color", std::path::Path::new("."), command);
    terminal.wait_for("250ms");
    terminal.wait_for("ticks");
    terminal.press("q");
    assert_eq!(terminal.closed(), 101);
}
