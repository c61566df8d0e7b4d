//! The lines about a recovery: a node catches up with a log, an entry meets its fate, or a participant is in doubt.

use super::english::{Nodes, are, items, listed, number, parts};
use super::events::{Fact, Run, int, text};
use super::{Checked, Experiment, Line, check, ensure};
use crate::support::case;

/// Checks a line about a recovery. `None` if it is about something else.
pub(super) fn check_recovery(run: &Run, line: &Line) -> Option<Checked> {
    let said = line.text.as_str();
    let caught_up = "<nodes> catch[es|] up to [entry|command] <n>, after <any> from <nodes>";
    if let Some(parts) = parts(caught_up, said) {
        return Some(check_catch_up(run, line, parts));
    }
    let taken_over = "<any> [is|are] chosen after all, because <word> has proposed [it|them] too";
    if let Some([subject, leader]) = parts(taken_over, said) {
        let is_chosen_now = |note: &Fact| {
            note.kind() == "Chosen"
                && format!("n{}", note.node) == leader
                && is_then(run, line, note)
        };
        return Some(check_commands(run, subject, true, is_chosen_now));
    }
    if let Some([subject, kind, sender]) =
        parts("<any> [is|are] replaced, on <word> from <word>", said)
    {
        let is_learned_now = |note: &Fact| {
            let is_cause = run.received(note.event).is_some_and(|message| {
                message.kind == kind && format!("n{}", message.from) == sender
            });
            learned(note).is_some() && is_cause && is_then(run, line, note)
        };
        return Some(check_commands(run, subject, false, is_learned_now));
    }
    if let Some([who, _]) = parts("<nodes> decides to commit<any> writes that to its log", said) {
        let is_decision = |record: &Fact| {
            record.kind() == "Decided"
                && are(who, &[record.node].into())
                && is_then(run, line, record)
        };
        return Some(run.records.iter().any(is_decision).then_some(()).ok_or("no record".into()));
    }
    let [who, _] = parts("<nodes> [is|are] in doubt<any> a yes, but no decision", said)?;
    let restarts_in_doubt = |node: &u32| {
        run.changes(*node).windows(2).any(|pair| {
            pair[0].is_down
                && pair[1].role == "uncertain"
                && run.clock(pair[1].event) == line.times[0]
        })
    };
    let is_true = listed(who).is_some_and(|nodes| nodes.iter().all(restarts_in_doubt));
    Some(is_true.then_some(()).ok_or("no such restart".into()))
}

fn is_then(run: &Run, line: &Line, fact: &Fact) -> bool {
    line.spans(run, [fact.event])
}

/// The index that a note shows its node to know as decided.
fn learned(note: &Fact) -> Option<usize> {
    let has_index =
        ["Committed", "Applied", "Chosen", "Performed", "Installed"].contains(&note.kind());
    let field = ["index", "slot", "through"].into_iter().find(|it| note.value.field(it).is_some());
    if has_index { Some(int(&note.value, field?) as usize) } else { None }
}

fn check_catch_up(run: &Run, line: &Line, [who, target, kinds, senders]: [&str; 4]) -> Checked {
    let target = number(target);
    let decided_before = |event: usize| {
        run.notes.iter().take_while(|note| note.event < event).filter_map(learned).max()
    };
    let mut faults = run.faults.iter().map(|fault| fault.event);
    let repair = faults.find(|event| decided_before(*event) == Some(target));
    let repair = repair.ok_or("the log never had that length at a fault")?;
    let mut ends = vec![];
    let mut messages = vec![];
    for node in listed(who).ok_or("no nodes")? {
        let own = run.notes.iter().filter(|note| note.node == node && note.event > repair);
        let learnings: Vec<&Fact> = own.filter(|note| learned(note).is_some()).collect();
        let last = learnings.iter().position(|note| learned(note) >= Some(target));
        let last = last.ok_or(format!("n{node} never gets there"))?;
        ends.push(learnings[last].event);
        messages.extend(learnings[..=last].iter().filter_map(|note| run.received(note.event)));
    }
    ensure!(line.spans(run, ends.iter().copied().max()), "they get there in {ends:?}");
    let has_kind = |kind: &&str| messages.iter().any(|message| message.kind == *kind);
    ensure!(items(kinds).iter().all(has_kind), "no such message");
    let informants: Nodes = messages.iter().map(|message| message.from).collect();
    ensure!(
        listed(senders).is_some_and(|it| it.is_subset(&informants)),
        "{informants:?} tell them"
    );
    Ok(())
}

/// Checks that the commands of Multi-Paxos that `subject` names are, or are not, those that were chosen in their slots.
/// `is_now` accepts the notes by which that becomes known.
fn check_commands(
    run: &Run,
    subject: &str,
    is_same: bool,
    is_now: impl Fn(&Fact) -> bool,
) -> Checked {
    let (owner, slot, count) = if let Some([owner, slot]) =
        parts("<word> command for slot <n>", subject)
    {
        (owner.trim_end_matches("'s"), Some(number(slot)), 1)
    } else {
        let [count, owner] = parts("<n> commands of <word>", subject).ok_or("not understood")?;
        (owner, None, number(count))
    };
    // A request that is sent again differs only in its last field.
    let command =
        |fact: &Fact| text(&fact.value, "command").split("may_open").next().map(String::from);
    let now: Vec<&Fact> = run.notes.iter().filter(|note| is_now(note)).collect();
    let mut found = 0;
    for proposal in run.notes.iter().filter(|note| note.kind() == "Proposed") {
        let own_slot = int(&proposal.value, "slot") as usize;
        let is_named =
            format!("n{}", proposal.node) == owner && slot.is_none_or(|it| it == own_slot);
        if !is_named || !now.iter().any(|note| learned(note) >= Some(own_slot)) {
            continue;
        }
        let is_of_slot = |fact: &&Fact| text(&fact.value, "slot") == text(&proposal.value, "slot");
        let mut accepted = run.records.iter().filter(is_of_slot);
        let proposed =
            accepted.find(|it| text(&it.value, "ballot") == text(&proposal.value, "ballot"));
        let mut performed = run.notes.iter().filter(|note| note.kind() == "Performed");
        // A command that no disk has got, or a slot behind a gap, cannot be compared.
        let both = proposed.zip(performed.find(is_of_slot));
        found += usize::from(
            both.is_none_or(|(one, other)| (command(one) == command(other)) == is_same),
        );
    }
    ensure!(found >= count, "that is true of {found} commands");
    Ok(())
}

#[test]
fn a_report_tells_the_recovery() {
    let expectations: [(&str, &[&str], &[&str]); 9] = [
        (
            "raft",
            &["nodes=3", "faults.crash=follower@500ms..2s", "parameters.snapshot_after=5"],
            &["n1 catches up to entry", "after InstallSnapshot"],
        ),
        ("raft", &["faults.partition=leader@1s..2s"], &["later deleted", "n5 catches up to entry"]),
        (
            "multi-paxos",
            &["faults.partition=leader@1s..2s"],
            &["slot 4 is chosen after all", "n5 catches up to command"],
        ),
        (
            "multi-paxos",
            &["clients=5", "faults.partition=leader@1s..2s"],
            &["replaced, on Decisions from"],
        ),
        ("multi-paxos", &["faults.crash=leader@proposed"], &["slot 1 is chosen after all"]),
        (
            "2pc",
            &["faults.crash=participant@voted..+1s"],
            &["n2 is in doubt about tx1", "n2 commits tx1, on Commit from n1"],
        ),
        (
            "two-phase-commit",
            &["faults.crash=participant@voted..+1s"],
            &["n2 is in doubt", "n2 commits, on Decision from"],
        ),
        (
            "2pc",
            &["faults.crash=coordinator@logged..+1s"],
            &["n1 decides to commit tx1", "blocked"],
        ),
        ("two-phase-commit", &["faults.crash=coordinator@logged..+1s"], &["n1 decides to commit"]),
    ];
    for (name, options, expected) in expectations {
        let case = case(name, &[options, &["duration=2500ms"]].concat());
        let experiment = Experiment::of(&case);
        let text = experiment.texts.last().unwrap();
        let story: Vec<&str> = text.story.iter().map(|(_, row)| row.as_str()).collect();
        experiment.check(text).unwrap_or_else(|error| panic!("{error}\n{story:#?}"));
        for words in expected {
            assert!(story.iter().any(|row| row.contains(words)), "{words}: {story:#?}");
        }
    }
}

#[test]
fn a_follower_that_has_missed_nothing_does_not_catch_up() {
    let case = case("raft", &["duration=2s", "faults.crash=follower@1s..1010ms"]);
    let texts = Experiment::of(&case).texts;
    assert!(texts.iter().flat_map(|text| &text.story).all(|(_, row)| !row.contains("catches up")));
}

#[test]
fn further_ballots_stand_below_the_first_choice() {
    let case = case("paxos", &["nodes=5", "duration=3s", "faults.crash=majority@0s..1s"]);
    check(&case).unwrap_or_else(|error| panic!("{error}"));
    let story = Experiment::of(&case).texts.pop().unwrap().story;
    let place = |words| story.iter().position(|(_, row)| row.contains(words)).unwrap();
    assert!(place("is chosen: ") < place(" more ballots choose"), "{story:#?}");
}
