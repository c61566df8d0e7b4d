//! The answers on the protocol: decided, converged, detected and accurate.

use std::collections::BTreeSet;

use orrery_sim::Value;

use super::english::{Nodes, among, are, fits, items, listed, number, parts, time, uncapitalised};
use super::events::{Run, nodes};
use super::folds::{Fold, is_name, is_subject};
use super::scope::Scope;
use super::spreading::version;
use super::units::{Unit, topic};
use super::{Checked, causes, ensure};

/// Checks the word of an answer and its sentences.
pub(super) fn check(
    run: &Run,
    all: &[Unit],
    label: &str,
    word: &str,
    sentences: &[&str],
) -> Checked {
    let nouns: &[&str] = match label {
        "Decided?" => &["entry", "command", "ballot", "transaction"],
        "Converged?" => &["update"],
        "Detected?" => &["crash"],
        "Accurate?" => &["false suspicion"],
        _ => return Err("not understood".into()),
    };
    let units: Vec<&Unit> = all.iter().filter(|unit| nouns.contains(&unit.noun)).collect();
    for sentence in sentences {
        let text = uncapitalised(sentence);
        let is_true = match (label, run.protocol.as_str()) {
            ("Decided?", "paxos") => value(run, &units, &text),
            ("Decided?", "raft" | "multi-paxos") => log(run, &units, word, &text),
            ("Decided?", _) => transactions(run, &units, &text)?,
            ("Accurate?", _) => accuracy(run, &units, &text),
            _ => spreading(run, &units, &text)?,
        };
        ensure!(
            is_true.ok_or_else(|| format!("`{sentence}` is not understood"))?,
            "`{sentence}` is false"
        );
    }
    ensure!(is_word_true(run, &units, label, word), "`{word}` is false");
    Ok(())
}

fn having<'u>(units: &[&'u Unit], outcomes: &[&str]) -> Vec<&'u Unit> {
    units.iter().copied().filter(|unit| outcomes.contains(&unit.outcome)).collect()
}

fn is_word_true(run: &Run, units: &[&Unit], label: &str, word: &str) -> bool {
    // A transaction that is cancelled has never come before the commit protocol.
    let decided = having(units, &["committed", "chosen", "aborted"]);
    let old = || units.iter().filter(|unit| !run.is_recent(unit.begin()));
    let is_blocked = |unit: &&Unit| {
        let waiting = undecided(run, unit);
        let mut waits = unit.all("yes").chain(unit.all("prepare"));
        waits.any(|step| waiting.contains(&step.node) && !run.is_recent(step.event))
    };
    let is_missed = |unit: &&Unit| {
        unit.outcome == "restarted" || (unit.outcome == "open" && !run.is_recent(unit.begin()))
    };
    if let Some([until]) = parts("Until <time>", word) {
        return decided.iter().filter_map(|it| it.end).max().map(|it| run.clock(it))
            == Some(time(until));
    }
    match (label, word) {
        ("Decided?", "Yes") => !decided.is_empty() && !units.iter().any(is_blocked),
        ("Decided?", "Not all") => {
            !decided.is_empty() && units.iter().any(|it| !undecided(run, it).is_empty())
        }
        ("Decided?", "No" | "Not yet") => decided.is_empty(),
        ("Converged?", "Yes") => {
            old().all(|it| it.outcome == "lost" || lacking(run, it).is_empty())
        }
        ("Converged?", "Not all" | "No") => {
            run.finals.is_empty() || old().any(|it| !lacking(run, it).is_empty())
        }
        ("Converged?", "Not yet") => old().next().is_none(),
        ("Detected?", _) => {
            let is_any_known = !having(units, &["known"]).is_empty();
            word == match (is_any_known, units.iter().any(is_missed)) {
                (true, false) => "Yes",
                (true, true) => "Not all",
                (false, true) => "No",
                (false, false) => "Not yet",
            }
        }
        ("Accurate?", "Yes" | "No") => having(units, &["declared"]).is_empty() == (word == "Yes"),
        _ => false,
    }
}

fn value(run: &Run, units: &[&Unit], text: &str) -> Option<bool> {
    let first = units.iter().filter_map(|unit| unit.first("chosen")).min_by_key(|step| step.event);
    if text == "no value is chosen" {
        return Some(first.is_none());
    }
    let pattern = "the value <word> is chosen at <time>; <nodes> [has|have] learned it";
    let [value, at, who] = parts(pattern, text)?;
    let learners: Nodes = units.iter().flat_map(|unit| unit.who("learned")).collect();
    let is_first = first.is_some_and(|it| it.text == value && run.clock(it.event) == time(at));
    Some(is_first && are(who, &learners))
}

fn log(run: &Run, units: &[&Unit], word: &str, text: &str) -> Option<bool> {
    let decided = having(units, &["committed", "chosen"]).len();
    let leaders = run.with_role("leader", run.last());
    let none = "no [entry|command] is [committed|chosen]";
    if fits(&format!("{none}; no node ever leads"), text) {
        return Some(decided == 0 && run.states.values().flatten().all(|it| it.role != "leader"));
    }
    if fits(none, text) {
        return Some(decided == 0);
    }
    if fits("no [entry|command] is proposed", text) {
        return Some(units.is_empty());
    }
    let [count, lead] = parts(
        "<n> [entry is|entries are|command is|commands are] [committed|chosen]; <any>",
        text,
    )?;
    let several = "<nodes> leads at the end, and <nodes> still believe[s|] that [it does|they do]";
    let is_lead_true = if let Some([who]) = parts("<nodes> leads at the end", lead) {
        are(who, &leaders)
    } else if let Some([new, old]) = parts(several, lead) {
        let newest = newest_leader(run, &leaders);
        are(new, &newest) && are(old, &(&leaders - &newest))
    } else {
        let [who] = parts("<nodes> still believe[s|] that [it leads|they lead]", lead)?;
        word != "Yes" && are(who, &leaders)
    };
    Some(number(count) == decided && is_lead_true)
}

/// That of `leaders` with the highest term or ballot.
fn newest_leader(run: &Run, leaders: &Nodes) -> Nodes {
    let wins = run.notes.iter().filter(|it| ["Elected", "Adopted"].contains(&it.kind()));
    let rank = |value| number(topic(value).unwrap().split('.').next().unwrap());
    let own = wins.filter(|note| leaders.contains(&note.node));
    own.map(|note| (rank(&note.value), note.node)).max().map(|it| it.1).into_iter().collect()
}

/// The nodes whose last state is that of waiting in a transaction.
fn undecided(run: &Run, unit: &Unit) -> Nodes {
    run.those(|node| {
        let Some(state) = run.finals.get(&node) else { return false };
        if run.protocol == "two-phase-commit" {
            return !["committed", "aborted"].contains(&run.state(node, run.last()).role);
        }
        let entry_in = |role: &str, table: &str| {
            let Value::Map(entries) = state.field(role)?.field(table)? else { return None };
            let entry = entries.iter().find(|(tx, _)| super::units::transaction(tx) == unit.topic);
            entry.map(|(_, entry)| entry)
        };
        let phase = entry_in("coordinator", "open").and_then(|open| open.field("phase"));
        let is_coordinating = phase
            .is_some_and(|phase| phase.field("votes").is_some() || phase.field("acks").is_some());
        is_coordinating || entry_in("participant", "prepared").is_some()
    })
}

fn transactions(run: &Run, units: &[&Unit], text: &str) -> Result<Option<bool>, String> {
    if text == "no transaction has begun" {
        return Ok(Some(units.is_empty()));
    }
    if let Some([who, rest]) = parts("<nodes> [is|are] blocked, waiting for <any>", text) {
        return blocked(run, units, who, rest).map(|()| Some(true));
    }
    if let Some([count, list]) = parts("<n> transactions: <any>", text) {
        let mut total = 0;
        for item in items(list) {
            let Some([some, word]) = parts("<n> <any>", item) else { return Ok(None) };
            let open = having(units, &["open"]);
            let is_true = match word {
                "under way" => {
                    number(some) <= open.iter().filter(|it| it.is_under_way(run)).count()
                }
                "undecided" => number(some) <= open.len(),
                _ => number(some) == having(units, &[word]).len(),
            };
            ensure!(is_true, "`{item}` is false");
            total += number(some);
        }
        return Ok(Some(total == units.len() && number(count) == total));
    }
    let [text, down] =
        parts("<any>; <nodes> [is|are] down without a decision", text).unwrap_or([text, "no node"]);
    let [text, deciders] = parts("<any> at <nodes>", text).unwrap_or([text, ""]);
    let Some(fold) = Fold::read(text.trim_start_matches("all "), "") else { return Ok(None) };
    ensure!(is_subject(&fold.subject, units), "there are {} transactions", units.len());
    fold.check_outcome(run, units)?;
    let decided = units[0].who(units[0].outcome);
    let without = run.those(|node| !run.finals.contains_key(&node) && !decided.contains(&node));
    Ok(Some((deciders.is_empty() || are(deciders, &decided)) && among(down, &without)))
}

/// `rest` is like `the decision on tx1 since 0.15s: n1 was down`.
fn blocked(run: &Run, units: &[&Unit], who: &str, rest: &str) -> Checked {
    let (rest, cause) = rest.split_once(": ").unwrap_or((rest, ""));
    let [rest, since] = parts("<any> since <time>", rest).ok_or("not understood")?;
    let [awaited, subject] = parts("<any> on <any>", rest).unwrap_or([rest, "the transaction"]);
    let step = match awaited {
        "the decision" => "yes",
        "the votes" => "prepare",
        "acknowledgements" => "precommit",
        "the request to vote" => "opened",
        _ => return Err("not understood".into()),
    };
    let named = listed(who).unwrap_or_else(|| run.running(run.last()));
    let mut stuck = vec![];
    let mut waiting = Nodes::new();
    let mut began = BTreeSet::new();
    for unit in units.iter().filter(|unit| run.clock(unit.begin()) <= time(since)) {
        let own = &undecided(run, unit) & &named;
        // Without a step of its own, a node waits since it has started.
        for node in &own {
            let first = unit.all(step).find(|it| it.node == *node).map(|it| it.event);
            let changes = run.changes(*node);
            let starts = changes.iter().filter(|it| run.state(*node, it.event - 1).role.is_empty());
            began.insert(
                first.or_else(|| starts.map(|it| it.event).max()).map_or(0, |it| run.clock(it)),
            );
        }
        if !own.is_empty() {
            stuck.push(*unit);
            waiting.extend(own);
        }
    }
    ensure!(among(who, &waiting), "{waiting:?} wait");
    ensure!(is_subject(subject, &stuck), "they wait in {} transactions", stuck.len());
    ensure!(began.last() == Some(&time(since)), "they wait since {began:?}");
    causes::check(run, cause, &[Scope::of_blocked(run, stuck[0], waiting)])
}

/// The running nodes whose last state has neither an update nor a newer one, or does not have a crashed member as failed.
fn lacking(run: &Run, unit: &Unit) -> Nodes {
    let lacks = |state: &Value| {
        if unit.noun == "crash" {
            return !nodes(state, "faulty").contains(&unit.steps[0].node);
        }
        let entry = state.field("entries").and_then(|entries| entries.field(&unit.topic));
        entry.is_none_or(|entry| version(entry) < unit.index)
    };
    run.those(|node| run.finals.get(&node).is_some_and(lacks))
}

fn spreading(run: &Run, units: &[&Unit], text: &str) -> Result<Option<bool>, String> {
    if text == "no node runs at the end" {
        return Ok(Some(run.finals.is_empty()));
    }
    for (verb, outcome) in [
        ("[is|are] overwritten on the way", "overwritten"),
        ("[is|are] lost", "lost"),
        ("end[s|] first, in a restart", "restarted"),
        ("[is|are] too recent to judge", "open"),
    ] {
        if let Some([subject]) = parts(&format!("<any> {verb}"), text) {
            let mut some = having(units, &[outcome]);
            some.retain(|unit| outcome != "open" || unit.is_under_way(run));
            return Ok(Some(is_subject(subject, &some)));
        }
    }
    if let Some([subject]) = parts("<any> [is|are] still spreading", text) {
        let mut some = units.to_vec();
        some.retain(|unit| {
            unit.all("adopted").any(|it| run.is_recent(it.event)) && !lacking(run, unit).is_empty()
        });
        return Ok(Some(match parts("<n> updates", subject) {
            Some([count]) => some.len() >= number(count),
            None => some.iter().any(|unit| is_name(subject, unit)),
        }));
    }
    if let Some([who, members]) = parts("<nodes> [has|have] not declared <nodes> failed", text) {
        let unnoticed =
            having(units, &["open"]).into_iter().filter(|it| are(who, &lacking(run, it)));
        return Ok(Some(among(members, &unnoticed.map(|unit| unit.steps[0].node).collect())));
    }
    if let Some([who, count]) = parts(
        "<nodes> [lacks|lack|has not noticed|have not noticed] some of <n> [updates|crashes]",
        text,
    ) {
        let sets: Vec<Nodes> =
            units.iter().map(|it| lacking(run, it)).filter(|it| !it.is_empty()).collect();
        return Ok(Some(
            sets.len() >= number(count) && among(who, &sets.into_iter().flatten().collect()),
        ));
    }
    if let Some([who, what]) = parts("<nodes> lack[s|] <any>", text) {
        let lacked = || units.iter().filter(|unit| are(who, &lacking(run, unit)));
        return Ok(Some(match parts("<n> updates", what) {
            Some([count]) => lacked().count() >= number(count),
            None => items(what).iter().all(|name| lacked().any(|unit| is_name(name, unit))),
        }));
    }
    let good = having(units, &["spread", "known"]);
    let (count, text) = match parts("<n> of <any>", text) {
        Some([count, rest]) => (number(count), rest),
        None => (units.len(), text),
    };
    let Some(fold) = Fold::read(text, "") else { return Ok(None) };
    ensure!(
        count == good.len() && is_subject(&fold.subject, units),
        "it is {} of {}",
        good.len(),
        units.len()
    );
    fold.check_outcome(run, &good).map(|()| Some(true))
}

fn accuracy(run: &Run, units: &[&Unit], text: &str) -> Option<bool> {
    let declared = having(units, &["declared"]);
    if text == "no live member is suspected" {
        return Some(units.is_empty());
    }
    if let Some([count]) =
        parts("no live member is declared failed, in <n> false suspicion[s|]", text)
    {
        return Some(declared.is_empty() && units.len() == number(count));
    }
    if let Some([who]) = parts("<nodes> [is|are] declared failed while up", text) {
        return Some(are(
            who,
            &declared.iter().flat_map(|it| listed(&it.topic).unwrap()).collect(),
        ));
    }
    let [who, whom] = parts("at the end, <nodes> still consider[s|] <any> failed", text)?;
    let live = run.running(run.last());
    let is_wrong = |node| {
        let Some(state) = run.finals.get(&node) else { return false };
        let wronged = &nodes(state, "faulty") & &live;
        if whom == "live members" { !wronged.is_empty() } else { among(whom, &wronged) }
    };
    Some(among(who, &run.those(is_wrong)))
}
