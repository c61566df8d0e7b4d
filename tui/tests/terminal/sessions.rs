//! How a session begins and ends, in a shell.

use std::path::Path;

use portable_pty::CommandBuilder;

use super::Terminal;

/// Runs a script in which `$0` is the program.
fn shell(script: &str) -> Terminal {
    let mut command = CommandBuilder::new("sh");
    command.args(["-c", script, env!("CARGO_BIN_EXE_orrery")]);
    Terminal::start("xterm-256color", Path::new(env!("CARGO_TARGET_TMPDIR")), command)
}

fn wait_for_seed(terminal: &mut Terminal, name: &str, seed: u64) {
    terminal.wait_for(&format!("{name} --seed {seed}"));
}

#[test]
fn the_theme_follows_the_background_and_is_remembered_for_it() {
    let mut terminal = shell(r#"for seed in 2 3 4; do "$0" tui ping/hello --seed $seed; done"#);
    // `t` names the theme after the one with which the debugger has opened.
    for (seed, background, next) in [
        (2, "ffff/ffff/ffff", "colour-blind"),
        (3, "0000/0000/0000", "light"),
        (4, "fdfd/f6f6/e3e3", "high-contrast"),
    ] {
        terminal.background = background;
        wait_for_seed(&mut terminal, "ping/hello", seed);
        terminal.press("t");
        terminal.wait_for(&format!("colours: {next}"));
        terminal.press("q");
    }
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn the_details_are_shown_for_one_run() {
    let mut terminal = shell(r#"for seed in 1 2 3; do "$0" tui raft/figure-8 --seed $seed; done"#);
    for (seed, keys) in [(1, "\t"), (2, "P"), (3, "P")] {
        wait_for_seed(&mut terminal, "raft/figure-8", seed);
        terminal.wait_for("p partition");
        terminal.press(keys);
        terminal.wait_for("[4 Event]");
        terminal.press("q");
    }
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn it_reads_the_terminal_if_its_input_is_an_ended_pipe() {
    let mut terminal = shell(r#"true | "$0" tui ping/hello --at 3"#);
    terminal.wait_for("event 3/");
    terminal.press("j");
    terminal.wait_for("event 4/");
    terminal.press("q");
    assert_eq!(terminal.closed(), 0);
}

#[test]
#[ignore = "needs an optimised build"]
fn q_quits_an_experiment_that_was_opened_from_the_shell() {
    // Tab opens the details.
    for keys in ["q", "\tq"] {
        let mut terminal = Terminal::open(&["tui", "2pc", "--crash", "coordinator@voted"]);
        terminal.wait_for("Enter next");
        terminal.press("\r");
        terminal.wait_for("q quit");
        terminal.press(keys);
        assert_eq!(terminal.closed(), 0);
    }
}

#[test]
fn a_protocol_opens_its_run_and_a_command_its_list() {
    let mut terminal = Terminal::open(&["tui", "gossip", "--duration", "2s"]);
    terminal.wait_for("Enter next");
    terminal.press("\u{1b}");
    terminal.wait_for("nothing is open: q quits");
    terminal.press(":lessons\r");
    terminal.wait_for("Esc returns to the topics");
    terminal.wait_for("gossip/play");
    terminal.press("\u{3}");
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn a_message_is_selected_read_and_lost_and_a_clicked_node_crashes() {
    let mut terminal = Terminal::open(&["tui", "raft", "--duration", "1s"]);
    terminal.wait_for("Enter next");
    terminal.press("\r");
    terminal.wait_for("RequestVote under way");
    for (keys, text) in [
        ("\x1b[B", "x lose"),
        ("v", "Message"),
        ("v", "x lose"),
        ("x", "+1 change"),
        ("u", "back in the previous run"),
    ] {
        terminal.press(keys);
        terminal.wait_for(text);
    }
    let is_row_of_n2 = |row: String| row.starts_with(" n2 ");
    let row = terminal.screen.screen().rows(0, 80).position(is_row_of_n2).unwrap() + 1;
    terminal.press(&format!("\x1b[<0;3;{row}M\x1b[<0;3;{row}m"));
    terminal.wait_for("D crash");
    terminal.press("D");
    terminal.wait_for("n2 crashes");
    terminal.press("q");
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn quitting_free_play_saves_it_and_says_how_to_return() {
    let mut terminal = shell(
        r#""$0" tui paxos/play --seed 7 --set nodes=5; read line; "$0" tui "$XDG_STATE_HOME"/orrery/*.plan.toml"#,
    );
    terminal.wait_for("D crash");
    terminal.press("DDq");
    terminal.wait_for("to return: ");
    terminal.wait_for(" --at 7");
    terminal.press("\r");
    terminal.wait_for("n2 crashes");
    terminal.press("\t");
    terminal.wait_for("paxos/play --seed 7 --nodes 5");
    terminal.wait_for("+2 changes  #7 0s");
    terminal.press("q");
    assert_eq!(terminal.closed(), 0);
}

#[test]
#[ignore = "needs an optimised build"]
fn ctrl_c_ends_a_debugger_that_is_stuck() {
    // `w` reads the scenario again. By then it is a named pipe, to which nobody writes.
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("stuck.toml");
    let _ = std::fs::remove_file(&path);
    std::fs::write(&path, include_str!("../../../scenarios/catalogue/paxos/play.toml")).unwrap();
    let mut terminal = shell(r#"exec "$0" tui stuck.toml"#);
    terminal.wait_for("D crash");
    std::fs::remove_file(&path).unwrap();
    assert!(std::process::Command::new("mkfifo").arg(&path).status().unwrap().success());
    terminal.press("Dw");
    terminal.wait_for("working ... Ctrl-c quits");
    terminal.press("\u{3}");
    assert_eq!(terminal.closed(), 130);
}

#[test]
fn a_session_that_an_earlier_release_has_saved_is_found() {
    for release in ["0.1.8", "0.2.0"] {
        let stored = format!("{}/tests/released/{release}", env!("CARGO_MANIFEST_DIR"));
        let mut terminal = shell(&format!(
            r#"cd '{stored}' && cp -R state "$XDG_STATE_HOME" && "$0" tui short.toml"#
        ));
        terminal.wait_for("as you left it");
        terminal.press("q");
        assert_eq!(terminal.closed(), 0);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_session_that_is_not_restored_whole_stays_as_it_is() {
    let state = Path::new(env!("CARGO_TARGET_TMPDIR")).join("unrestored-sessions");
    let visit = |keys: &str, event: &str| {
        let mut terminal =
            shell(r#"XDG_STATE_HOME=$PWD/unrestored-sessions "$0" tui ping/hello --at 3"#);
        terminal.wait_for("event 3/");
        terminal.press(keys);
        terminal.wait_for(event);
        terminal.press("q");
        assert_eq!(terminal.closed(), 0);
    };
    let sessions = || {
        let paths = std::fs::read_dir(state.join("orrery")).unwrap().map(|it| it.unwrap().path());
        paths.filter(|path| path.extension().is_some_and(|end| end == "json")).collect::<Vec<_>>()
    };
    let _ = std::fs::remove_dir_all(&state);
    visit("j", "event 4/");
    let path = sessions().pop().unwrap();
    let saved = std::fs::read_to_string(&path).unwrap();
    for unreadable in [
        saved.replace("\"format\":1", "\"format\":99").into_bytes(),
        saved.replace("\"format\":1", "\"format\":1,\"drawings\":[]").into_bytes(),
        saved.replace("\"stops\":[]", r#""stops":[{"text":"((","is_on":true}]"#).into_bytes(),
        b"\xff".to_vec(),
    ] {
        std::fs::write(&path, &unreadable).unwrap();
        visit("jj", "event 5/");
        assert_eq!(std::fs::read(&path).unwrap(), unreadable);
        // The new session is saved beside it, and the next visit replaces only that one.
        visit("j", "event 4/");
        assert_eq!(sessions().len(), 2);
        std::fs::remove_file(path.with_extension("2.json")).unwrap();
    }
}

#[test]
fn it_says_so_if_it_cannot_save_the_session() {
    // No folder can be created below a device.
    let mut terminal =
        shell(r#"XDG_STATE_HOME=/dev/null/state "$0" tui ping/hello --at 3; read _"#);
    terminal.wait_for("event 3/");
    terminal.press("jq");
    terminal.wait_for("your notes and changes were not saved");
    terminal.press("\r");
    assert_eq!(terminal.closed(), 0);
}
