//! The help shows what users need, and what it hides still works.

use crate::support::{Folder, orrery, out, printed};

/// Whether the help of this command line offers the option.
fn offers(line: &str, option: &str) -> bool {
    let words: Vec<&str> = line.split(' ').chain(["--help"]).collect();
    let help = printed(&orrery(&words), 0);
    help.lines().any(|row| row.split_whitespace().next() == Some(option))
}

#[test]
fn an_option_of_one_protocol_is_shown_where_it_applies() {
    for (option, shown, hidden) in [
        ("--fanout", ["run", "sweep gossip"], ["sweep", "run raft"]),
        ("--quorum", ["run paxos", "new scenario paxos"], ["new scenario", "run gossip"]),
        ("--vote-no", ["run", "hunt --seed 3 2pc"], ["maelstrom test", "tui paxos"]),
        ("--as-maelstrom", ["maelstrom test", "sweep maelstrom/echo"], ["run", "sweep raft"]),
        ("--conformance", ["run", "hunt raft"], ["why", "explore raft"]),
    ] {
        for line in shown {
            assert!(offers(line, option), "{line} lacks {option}");
        }
        for line in hidden {
            assert!(!offers(line, option), "{line} shows {option}");
        }
    }
}

#[test]
fn what_maintains_this_repository_is_hidden() {
    assert!(offers("bugs", "--json"));
    for option in ["--verify", "--only"] {
        assert!(!offers("bugs", option), "{option}");
    }
    let commands = printed(&orrery(&["--help"]), 0);
    assert!(commands.contains("\n  bugs "), "{commands}");
}

#[test]
fn a_hidden_option_means_what_its_setting_means() {
    let link = |line: &str| out(&Folder::private().typed(line));
    let short = link("link gossip --fanout 3");
    assert!(short.contains("fanout"), "{short}");
    assert_eq!(short, link("link gossip --set fanout=3"));
}
