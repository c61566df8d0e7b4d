//! An experiment is typed and changed in the terminal.

use super::Terminal;

const DOWN: &str = "\u{1b}[B";
const LEFT: &str = "\u{1b}[D";

fn wait_for_first_line(terminal: &mut Terminal, parts: &[&str]) {
    terminal.wait(&parts.join(" and "), |screen| {
        screen
            .contents()
            .lines()
            .next()
            .is_some_and(|line| parts.iter().all(|it| line.contains(it)))
    });
}

#[test]
fn the_start_screen_leads_to_an_experiment_whose_flags_are_edited() {
    let seven = "orrery tui raft --nodes 7 --partition leader@2s..5s  ";
    let mut terminal = Terminal::open(&[]);
    terminal.wait_for("your own experiment");
    terminal.press("\r");
    terminal.wait_for("The number of nodes");
    terminal.press("--node 7\r");
    terminal.wait_for("Tab corrects it to");
    terminal.press("\t\r");
    wait_for_first_line(&mut terminal, &[seven]);
    terminal.press(&format!("r{LEFT}{LEFT}\u{7f}4\r"));
    wait_for_first_line(&mut terminal, &["leader@2s..4s  "]);
    terminal.press("u");
    wait_for_first_line(&mut terminal, &[seven]);
    terminal.press("\r");
    terminal.wait_for("q back to list");
    terminal.press("q");
    terminal.wait_for("Blockchains");
    terminal.press(&format!("{DOWN}{DOWN}{DOWN}\r\r"));
    wait_for_first_line(&mut terminal, &["orrery tui 2pc --crash"]);
    terminal.press("\u{3}");
    assert_eq!(terminal.closed(), 0);
}

#[test]
fn a_hidden_run_stays_hidden() {
    let arguments = ["tui", "raft", "--duration", "2s", "--predict", "--at", "500ms"];
    let mut terminal = Terminal::open(&arguments);
    wait_for_first_line(&mut terminal, &["hidden"]);
    terminal.press("r--nodes 3\r");
    wait_for_first_line(&mut terminal, &["--nodes 3", "hidden"]);
    let screen = terminal.screen.screen().contents();
    let events = screen
        .split(' ')
        .find_map(|word| word.strip_prefix('#')?.strip_suffix('+')?.split_once('/'));
    assert!(events.is_some_and(|(cursor, made)| cursor == made), "{screen}");
    terminal.press("\u{3}");
    assert_eq!(terminal.closed(), 0);
}
