//! The debugger in a pseudo-terminal: it opens, steps, quits and restores the terminal.
//!
//! These tests are a program of their own. Processes of other tests could inherit a terminal, and all threads share the panic hook.

#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]
// The pseudo-console of Windows rewrites what a program prints, and stays open after its end.
#![cfg(unix)]

mod editor;
mod panic;
mod scripted;
mod sessions;

use std::io::{Read, Write};
use std::num::NonZeroU16;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, native_pty_system};

const ROWS: NonZeroU16 = NonZeroU16::new(24).unwrap();
const COLUMNS: NonZeroU16 = NonZeroU16::new(80).unwrap();
/// Held by the test whose program is running.
static TURN: Mutex<()> = Mutex::new(());

/// The longest time for a screen to appear, even on a busy machine.
const PATIENCE: Duration = Duration::from_secs(20);

/// The program in its own terminal.
struct Terminal {
    screen: vt100::Parser,
    bytes: Receiver<Vec<u8>>,
    keys: Box<dyn Write + Send>,
    child: Box<dyn Child + Send + Sync>,
    master: Box<dyn MasterPty + Send>,
    /// What it answers when it is asked for its background.
    background: &'static str,
    /// What the program has written since the last such question.
    unanswered: String,
    /// Only one program runs at a time. A terminal that another test's program has inherited would stay open after its
    /// own program ends.
    _turn: MutexGuard<'static, ()>,
}

impl Terminal {
    fn open(arguments: &[&str]) -> Self {
        Self::open_in(std::path::Path::new("."), arguments)
    }

    fn open_in(folder: &std::path::Path, arguments: &[&str]) -> Self {
        Self::open_as("xterm-256color", folder, arguments)
    }

    fn open_as(kind: &str, folder: &std::path::Path, arguments: &[&str]) -> Self {
        let mut command = CommandBuilder::new(env!("CARGO_BIN_EXE_orrery"));
        command.args(arguments);
        Self::start(kind, folder, command)
    }

    fn start(kind: &str, folder: &std::path::Path, mut command: CommandBuilder) -> Self {
        let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        let (rows, cols) = (ROWS.get(), COLUMNS.get());
        let size = PtySize { rows, cols, pixel_width: 0, pixel_height: 0 };
        let pty = native_pty_system().openpty(size).unwrap();
        // The test must not use the saved runs of a user or of an earlier test.
        let state = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("state");
        let _ = std::fs::remove_dir_all(&state);
        command.cwd(std::path::absolute(folder).unwrap());
        command.env("TERM", kind);
        command.env("LANG", "C.UTF-8");
        command.env("XDG_STATE_HOME", state);
        command.env_remove("NO_COLOR");
        let child = pty.slave.spawn_command(command).unwrap();
        // Now only the program holds this side open, so the reader sees the end of its output.
        drop(pty.slave);
        let mut reader = pty.master.try_clone_reader().unwrap();
        let keys = pty.master.take_writer().unwrap();
        let (sender, bytes) = channel();
        let read = move || {
            let mut buffer = [0; 4_096];
            while let Ok(count) = reader.read(&mut buffer) {
                if count == 0 || sender.send(buffer[..count].to_vec()).is_err() {
                    break;
                }
            }
        };
        #[expect(clippy::disallowed_methods, reason = "a pseudo-terminal blocks its reader")]
        std::thread::spawn(read);
        let screen = vt100::Parser::new(ROWS, COLUMNS, 0);
        Self {
            screen,
            bytes,
            keys,
            child,
            master: pty.master,
            background: "0000/0000/0000",
            unanswered: String::new(),
            _turn: turn,
        }
    }

    /// Reads until the screen satisfies `wanted`.
    fn wait(&mut self, what: &str, wanted: impl Fn(&vt100::Screen) -> bool) {
        while !wanted(self.screen.screen()) {
            let Ok(bytes) = self.bytes.recv_timeout(PATIENCE) else {
                panic!("never saw {what}:\n{}", self.screen.screen().contents());
            };
            self.screen.process(&bytes);
            self.unanswered.push_str(&String::from_utf8_lossy(&bytes));
            // The question ends with one for the terminal's attributes.
            if self.unanswered.contains("\x1b[c") {
                self.unanswered.clear();
                self.press(&format!("\x1b]11;rgb:{}\x07\x1b[?62c", self.background));
            }
        }
    }

    fn wait_for(&mut self, text: &str) {
        self.wait(text, |screen| screen.contents().contains(text));
    }

    fn press(&mut self, keys: &str) {
        self.keys.write_all(keys.as_bytes()).unwrap();
        self.keys.flush().unwrap();
    }

    /// Reads until the program has closed the terminal.
    fn read_to_end(&self) -> Vec<u8> {
        let mut output = Vec::new();
        loop {
            match self.bytes.recv_timeout(PATIENCE) {
                Ok(bytes) => output.extend(bytes),
                Err(RecvTimeoutError::Disconnected) => return output,
                Err(RecvTimeoutError::Timeout) => {
                    panic!("the program does not end: {:?}", String::from_utf8_lossy(&output))
                }
            }
        }
    }

    /// Waits for the program to end, and checks that the terminal was restored.
    fn closed(mut self) -> u32 {
        let rest = self.read_to_end();
        self.screen.process(&rest);
        let status = self.child.wait().unwrap();
        let screen = self.screen.screen();
        assert!(!screen.alternate_screen(), "the alternate screen is left");
        assert!(!screen.hide_cursor(), "the cursor is shown again");
        status.exit_code()
    }
}

#[test]
fn it_steps_a_leader_crash_forward_and_back_and_gives_the_terminal_back() {
    let mut terminal = Terminal::open(&["tui", "raft/leader-crash"]);
    terminal.wait_for("Two clients read and write");
    terminal.press("\tjjj");
    terminal.wait("event 8", |screen| screen.contents().contains("event 8/"));
    terminal.press("k");
    terminal.wait("event 7", |screen| screen.contents().contains("event 7/"));
    terminal.press("?");
    terminal.wait_for("quit");
    terminal.press("\u{1b}");
    terminal.press("q");
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn the_first_commands_fit_80_by_30_and_a_changed_setting_shows_its_effect() {
    for (arguments, texts) in [
        ("run raft/leader-crash", ["A leader crashes", "--bug R1"]),
        ("-h", ["Examples:", "options of one"]),
        ("list", ["Raft", "list --all"]),
        ("run service/payment --set idempotent=false", ["charges: 4 (was 3)", "step it:"]),
    ] {
        let mut terminal = Terminal::open(&arguments.split(' ').collect::<Vec<_>>());
        // One row is left for the command.
        terminal.screen = vt100::Parser::new(ROWS.saturating_add(5), COLUMNS, 0);
        terminal.wait(arguments, |screen| texts.iter().all(|it| screen.contents().contains(it)));
        assert_eq!(terminal.closed(), 0);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_failure_fits_the_screen_and_ends_with_its_verdict() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR"));
    for command in [
        "explore paxos/first-decree --bug P6 --timers 1 --operations 1 --freeze-time --out fits.toml",
        "run fits.toml",
        "shrink fits.toml --out fits-shrunk.toml",
        "hunt fits-shrunk.toml --out fits-hunted.toml",
    ] {
        let mut terminal = Terminal::open_in(folder, &command.split(' ').collect::<Vec<_>>());
        terminal.wait_for("step it:");
        let screen = terminal.screen.screen().contents();
        let (story, verdict) = screen.split_once("fail  Promises Kept").expect(&screen);
        assert!(story.contains("2 nodes;") && story.contains("\nB #"), "{screen}");
        assert!(verdict.contains("B  n2 accepted") && !screen.contains("digest"), "{screen}");
        terminal.closed();
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_manual_shows_a_counterexample_as_it_is() {
    let page = include_str!("../../../docs/test/counterexamples.md");
    let (_, block) = page.split_once("```text\n$ orrery ").unwrap();
    let mut rows = block.lines().take_while(|row| !row.contains("step it:"));
    let arguments: Vec<_> = rows.next().unwrap().split(' ').collect();
    let mut terminal = Terminal::open_in(env!("CARGO_TARGET_TMPDIR").as_ref(), &arguments);
    rows.for_each(|row| terminal.wait_for(row));
    assert_eq!(terminal.closed(), 1);
}

#[test]
fn a_failed_sweep_ends_with_its_rules() {
    let mut terminal =
        Terminal::open(&["sweep", "paxos/synod-chaos", "--bug", "P6", "--seeds", "0..6"]);
    terminal.wait_for("step it:");
    terminal.wait_for("fail  6 of 6 runs");
    terminal.wait_for("6  Promises Kept: seeds 0, 1, 2, 3 and 2 more");
    assert_eq!(terminal.closed(), 1);
}

#[test]
fn a_dumb_terminal_gets_text_alone() {
    let here = std::path::Path::new(".");
    for (arguments, wanted, code) in [
        (&["tui", "ping/hello"][..], "TERM=dumb", 2),
        (&["run", "ping/hello"], "pass", 0),
        (&["lesson", "raft/first-election"], "# ", 0),
        (&[], "run one:", 0),
    ] {
        let terminal = Terminal::open_as("dumb", here, arguments);
        let text = String::from_utf8(terminal.read_to_end()).unwrap();
        assert!(text.contains(wanted) && !text.contains('\u{1b}'), "{arguments:?}: {text:?}");
        assert_eq!(terminal.closed(), code, "{arguments:?}");
    }
}

#[test]
fn it_opens_on_the_violation_of_a_planted_bug() {
    let arguments = ["tui", "raft/figure-8", "--bug", "R1", "--at", "violation"];
    let mut terminal = Terminal::open(&arguments);
    terminal.wait_for("Leader Completeness");
    terminal.press("\u{3}");
    assert_eq!(terminal.closed(), 0);
}

#[test]
#[ignore = "needs an optimised build"]
fn one_command_shrinks_a_failure_and_opens_it() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR"));
    let mut terminal =
        Terminal::open_in(folder, &["run", "raft/figure-8", "--bug", "R1", "--shrink", "--tui"]);
    terminal.wait_for("P details");
    terminal.wait_for("Leader Completeness");
    terminal.press("q");
    terminal.wait_for("step it:");
    assert_eq!(terminal.closed(), 1);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_that_was_changed_is_written_and_made_again_from_its_token() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("changed");
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();
    let mut terminal = Terminal::open_in(&folder, &["tui", "raft/leader-crash", "--at", "700"]);
    terminal.wait_for("event 700/");
    terminal.press("i");
    terminal.wait_for("crash n");
    terminal.press("\r");
    terminal.wait_for("#701/");
    terminal.press("w");
    terminal.wait_for("written to");
    terminal.press("q");
    assert_eq!(terminal.closed(), 0);
    let plan = "raft-leader-crash-42-1.plan.toml";
    let text = std::fs::read_to_string(folder.join(plan)).unwrap();
    assert!(text.contains("behind = 700\ncrash = \"n"), "{text}");
    let run = |arguments: &[&str]| {
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_orrery"));
        let output = command.args(arguments).arg("--json").current_dir(&folder).output().unwrap();
        serde_json::from_slice::<serde_json::Value>(&output.stdout).unwrap()
    };
    let changed = run(&["run", "raft/leader-crash", "--plan", plan]);
    let token = changed["token"].as_str().unwrap();
    assert!(token.contains("+plan=raft-leader-crash-42-1.plan.toml~"), "{token}");
    assert_eq!(run(&["run", token])["digest"], changed["digest"]);
    assert_ne!(run(&["run", "raft/leader-crash"])["digest"], changed["digest"]);
}

#[test]
fn it_opens_a_recording_and_says_that_it_is_one() {
    let path = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("terminal.orrery");
    let file = path.to_str().unwrap();
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_orrery"));
    let made = command.args(["run", "ping/hello", "--record", file, "--quiet"]).status().unwrap();
    assert!(made.success());
    let mut terminal = Terminal::open(&["tui", file, "--at", "3"]);
    terminal.wait("event 3", |screen| {
        screen.contents().contains("event 3/") && screen.contents().contains("record")
    });
    terminal.press("k");
    terminal.wait("event 2", |screen| screen.contents().contains("event 2/"));
    terminal.press("q");
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn bare_it_offers_the_catalogue_and_the_first_lesson_of_a_topic() {
    let mut terminal = Terminal::open(&[]);
    terminal.wait_for("Blockchains");
    terminal.press("\u{1b}[B\r");
    terminal.wait_for("raft/first-election");
    terminal.press("\u{1b}[B\r");
    terminal.wait_for("The nodes have started");
    terminal.wait_for("q back to list");
    terminal.press("q");
    terminal.wait_for("Esc returns to the topics");
    terminal.press("\u{1b}[200~quorum\r\u{1b}[201~");
    terminal.wait_for("search: quorum");
    terminal.press("\u{3}");
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn it_ends_when_the_terminal_goes_away() {
    let mut terminal = Terminal::open(&["tui", "raft/election"]);
    terminal.wait_for("raft/election");
    let Terminal { mut child, keys, master, bytes, .. } = terminal;
    // The reader keeps the terminal open until more output arrives. The new size makes the program redraw its screen.
    drop(bytes);
    master.resize(PtySize { rows: 30, cols: 100, pixel_width: 0, pixel_height: 0 }).unwrap();
    drop((keys, master));
    let pause = Duration::from_millis(50);
    let mut is_over = false;
    for _ in 0..PATIENCE.as_millis() / pause.as_millis() {
        is_over = child.try_wait().unwrap().is_some();
        if is_over {
            break;
        }
        #[expect(clippy::disallowed_methods, reason = "another process needs the time")]
        std::thread::sleep(pause);
    }
    if !is_over {
        child.kill().unwrap();
    }
    assert!(is_over, "a program whose terminal is gone must not run on");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_long_run_shows_its_progress() {
    // No machine reaches the end of this run.
    let budget = "event_budget=1000000000000";
    let arguments = ["run", "raft", "--duration", "100000h", "--clients", "0", "--set", budget];
    let mut terminal = Terminal::open_in(std::path::Path::new("."), &arguments);
    terminal.wait("a bar", |screen| {
        let text = screen.contents();
        text.contains('░') && text.contains("s of ") && text.contains("events")
    });
    terminal.child.kill().unwrap();
}
