//! The lines that tell one step of one unit.

use super::causes;
use super::english::{Nodes, among, are, fit, items, listed, number, parts, size, uncapitalised};
use super::events::{Fate, Run, text};
use super::scope::{Scope, supporters};
use super::spreading::{are_all, have_taken};
use super::units::{Step, Unit, topic};
use super::{Checked, Line, ensure};

/// Each sentence, with the name of its step and the meanings of its holes.
const SENTENCES: &[(&str, &str, &str)] = &[
    ("<nodes> wins term <n> with the votes of <nodes>", "won", "who topic nodes"),
    ("<nodes> leads ballot <word> with the promises of <nodes>", "won", "who topic nodes"),
    (
        "<nodes> steps down: <word> from <word> carries [term|ballot] <word>",
        "deposed",
        "who kind sender text",
    ),
    ("phase 1: <nodes> asks for promises for ballot <word>", "opened", "who topic"),
    (
        "phase 2: <nodes> is free to propose its own value, <word>, in ballot <word>",
        "proposed",
        "who free topic",
    ),
    (
        "phase 2: <nodes> must propose <word> in ballot <word>: a promise reported it",
        "proposed",
        "who forced topic",
    ),
    ("<nodes> gives up ballot <word> for the higher ballot <word>", "overtaken", "who topic text"),
    (
        "the value <word> is chosen: <nodes> [has|have] accepted ballot <word>",
        "chosen",
        "text nodes topic",
    ),
    ("<nodes> learn[s|] that <word> is chosen", "learned", "who text"),
    ("<nodes> asks <nodes> to vote on <word>", "prepare", "who nodes topic"),
    ("<nodes> asks for votes", "prepare", "who"),
    ("<nodes> vote[s|] yes on <word>, and may no longer decide alone", "yes", "who topic"),
    ("<nodes> vote[s|] yes, and may no longer decide alone", "yes", "who"),
    ("<nodes> vote[s|] no on <word>", "no", "who topic"),
    ("<nodes> vote[s|] no", "no", "who"),
    ("<nodes> send[s|] PreCommit for <word>", "precommit", "who topic"),
    ("<nodes> [is|are] pre-committed in <word>", "precommitted", "who topic"),
    ("<nodes> ask[s|] for the decision on <word>", "asked", "who topic"),
    ("<nodes> ask[s|] the others for the decision", "asked", "who"),
    ("<nodes> take[s|] over <word>", "takeover", "who topic"),
    ("<nodes> cancels <word> before the vote", "cancelled", "who topic"),
    ("<nodes> abort[s|] <word>", "aborted", "who topic"),
    ("<nodes> abort[s|]", "aborted", "who"),
    ("<nodes> commit[s|] <word>", "committed", "who topic"),
    ("<nodes> commit[s|]", "committed", "who"),
    ("a client writes update <n> at <nodes>", "opened", "update who"),
    ("a client writes update <n>, a deletion, at <nodes>", "opened", "deletion who"),
    ("update <n> has reached <any>, in <span>", "spread", "update all took"),
    ("update <n> has reached <any>, in <span> (<any>)", "spread", "update all took means"),
    ("<word> is declared failed by <any>, <span> after its crash", "known", "topic all took"),
    ("<nodes> suspects <word>", "noticed", "who topic"),
    ("<nodes> suspects <word>, which has not crashed", "suspected", "who topic"),
    ("<nodes> announces that it is alive", "refuted", "who"),
    ("<nodes> declare[s|] <word> failed, although it is up", "declared", "who topic"),
    ("<nodes> take[s|] <word> back", "readmitted", "who topic"),
];

/// What a line says.
pub(super) struct Claim {
    pub name: &'static str,
    holes: Vec<(&'static str, String)>,
    repeats: Option<usize>,
    /// Whether its nodes have timed out.
    is_timeout: bool,
    /// Whether its nodes are called blocked.
    is_blocked: bool,
    /// Whether its election began with a timeout.
    is_after_timeout: bool,
    cause: String,
}

/// A text without its `(4 times in all)`, and that number.
pub(super) fn without_repeats(text: &str) -> (&str, Option<usize>) {
    match parts("<any> (<n> times[ in all|])", text) {
        Some([rest, count]) => (rest, Some(number(count))),
        None => (text, None),
    }
}

impl Claim {
    pub(super) fn read(text: &str, cause: &str) -> Option<Self> {
        let (mut text, repeats) = without_repeats(text);
        let mut holes = vec![];
        if let Some([rest, kind, sender]) = parts("<any>, on <word> from <word>", text) {
            text = rest;
            holes.extend([("kind", kind.into()), ("sender", sender.into())]);
        }
        let plain = uncapitalised(text)
            .replace(" times out, and ", " ")
            .replace(" time out, and ", " ")
            .replace(" is blocked, and ", " ")
            .replace(" are blocked, and ", " ")
            .replace(", after a timeout", "");
        let fitting = |&(pattern, name, meanings)| Some((fit(pattern, &plain)?, name, meanings));
        let (found, name, meanings): (_, _, &str) = SENTENCES.iter().find_map(fitting)?;
        holes.extend(meanings.split(' ').zip(found.into_iter().map(String::from)));
        Some(Self {
            name,
            holes,
            repeats,
            is_timeout: text.contains(" out, and ") || text.contains(" blocked, and "),
            is_blocked: text.contains(" blocked, and "),
            is_after_timeout: text.contains(", after a timeout"),
            cause: cause.into(),
        })
    }

    /// Checks that it is true of this unit, and returns the nodes that take the step.
    pub(super) fn check(&self, run: &Run, line: &Line, unit: &Unit) -> Result<Nodes, String> {
        let steps = self.steps(run, line, unit)?;
        for (meaning, word) in &self.holes {
            let is_true = steps.iter().all(|step| is_true(run, unit, step, meaning, word));
            ensure!(is_true, "`{word}` is false of {}", unit.name);
        }
        if self.is_blocked {
            let are_all_blocked = steps.iter().all(|step| is_blocked(unit, step.node));
            ensure!(are_all_blocked && !self.cause.is_empty(), "not all were blocked");
        }
        let mut scope = Scope::life(run, unit);
        if self.is_timeout {
            ensure!(steps.iter().all(|it| run.timer(it.event).is_some()), "no timer has fired");
            // The cause of a repeated step lies before any of its repetitions.
            let is_repeated = |step: &&Step| {
                self.repeats.is_some()
                    && run.timer(step.event).is_some()
                    && steps.iter().any(|first| first.node == step.node)
            };
            let all: Vec<Step> =
                unit.all(self.name).filter(is_repeated).chain(&steps).cloned().collect();
            scope = Scope::before(run, unit, &all).ok_or("no timer has fired")?;
        } else if self.is_after_timeout {
            scope = Scope::beginning(run, unit).ok_or("no timer has fired")?;
        }
        causes::check(run, &self.cause, &[scope])?;
        Ok(steps.iter().map(|step| step.node).collect())
    }

    /// Whether the unit has such a step at that time, which is cheaper to find out.
    pub(super) fn may_be_of(&self, run: &Run, line: &Line, unit: &Unit) -> bool {
        let is_now = |event| run.clock(event) == line.times[0];
        unit.all(self.name).any(|step| is_now(step.event))
            || (unit.outcome == self.name && unit.end.is_some_and(is_now))
    }

    /// The first such step of each node that the line names.
    fn steps(&self, run: &Run, line: &Line, unit: &Unit) -> Result<Vec<Step>, String> {
        let Some((_, who)) = self.holes.iter().find(|(meaning, _)| *meaning == "who") else {
            ensure!(unit.outcome == self.name && line.spans(run, unit.end), "wrong time");
            let end = Step::new(self.name, unit.end.unwrap(), 0);
            return Ok(vec![unit.first(self.name).cloned().unwrap_or(end)]);
        };
        let mut firsts: Vec<Step> = vec![];
        let mut seen = Nodes::new();
        for step in unit.all(self.name) {
            let is_named = listed(who).is_none_or(|named| named.contains(&step.node));
            if seen.insert(step.node) && is_named && run.clock(step.event) >= line.times[0] {
                firsts.push(step.clone());
            }
        }
        firsts.truncate(size(who));
        let nodes: Nodes = firsts.iter().map(|step| step.node).collect();
        ensure!(are(who, &nodes), "in {}, only {nodes:?} of them do so then", unit.name);
        let mut events: Vec<usize> = firsts.iter().map(|step| step.event).collect();
        if let Some(repeats) = self.repeats {
            let all = unit.all(self.name).filter(|step| nodes.contains(&step.node));
            events = all.map(|step| step.event).collect();
            ensure!(events.len() == repeats, "it happens {} times", events.len());
        }
        ensure!(line.spans(run, events), "wrong times for {}", unit.name);
        Ok(firsts)
    }
}

fn is_true(run: &Run, unit: &Unit, step: &Step, meaning: &str, word: &str) -> bool {
    match meaning {
        "who" => true,
        "topic" => unit.topic == word,
        "text" => step.text == word,
        "nodes" if step.name == "won" => {
            let supporters = supporters(run, unit, step.node, (unit.begin(), step.event));
            are(word, &step.nodes) && among(word, &supporters)
        }
        "nodes" => are(word, &step.nodes),
        "kind" => run.received(step.event).is_some_and(|it| it.kind == word),
        "sender" => run.received(step.event).is_some_and(|it| format!("n{}", it.from) == word),
        "free" => step.text == word && reported(run, unit, step).is_empty(),
        "forced" => step.text == word && reported(run, unit, step).contains(&step.text),
        "update" => unit.name == format!("update {word}"),
        "deletion" => unit.name == format!("update {word}") && step.text.starts_with("Death"),
        "all" => are_all(run, word, &[unit]),
        "took" => have_taken(run, word, &[unit]),
        "means" => items(word).iter().all(|item| is_tally_true(unit, item)),
        _ => panic!("no such meaning: {meaning}"),
    }
}

/// Whether a node has voted yes, and has asked twice without having a decision.
fn is_blocked(unit: &Unit, node: u32) -> bool {
    let own = |name| unit.all(name).filter(move |step| step.node == node).map(|step| step.event);
    let Some(second) = own("asked").nth(1) else { return false };
    own("yes").any(|vote| vote < second)
        && own("committed").chain(own("aborted")).all(|decision| decision > second)
}

/// `9 by rumor`.
fn is_tally_true(unit: &Unit, item: &str) -> bool {
    let Some([count, means]) = parts("<n> by <word>", item) else { return false };
    let mut seen = Nodes::new();
    let firsts = unit.all("adopted").filter(|step| seen.insert(step.node));
    let is_counted = |step: &&Step| {
        Some(step.event) <= unit.end && step.text.eq_ignore_ascii_case(&means.replace('-', ""))
    };
    firsts.filter(is_counted).count() == number(count)
}

/// The values that promises have reported to a proposer before `step`, with that of its own acceptor.
fn reported(run: &Run, unit: &Unit, step: &Step) -> Vec<String> {
    let mut values = vec![];
    for message in run.sent(unit.begin(), step.event) {
        let has_arrived = message.fate == Fate::Handled && message.ended <= step.event;
        if message.kind == "Promise" && has_arrived && topic(&message.value).unwrap() == unit.topic
        {
            values.extend(message.value.field("accepted").map(|it| text(it, "value")));
        }
    }
    let life = run.last_wipe(step.node, step.event)..unit.begin();
    let mut own = run.records.iter().filter(|it| it.node == step.node && life.contains(&it.event));
    let accepted = own.rfind(|it| it.kind() == "Accepted");
    values.extend(accepted.map(|it| text(it.value.field("proposal").unwrap(), "value")));
    values.retain(|value| !value.is_empty());
    values
}

/// Checks a line about nodes that catch up or have lost their promises. `None` if it is about something else.
pub(super) fn check_notice(run: &Run, line: &Line, units: &[Unit]) -> Option<Checked> {
    let (text, repeats) = without_repeats(&line.text);
    let is_then = |event: usize| (line.times[0]..=line.times[1]).contains(&run.clock(event));
    let mut steps: Vec<Step> = vec![];
    let who;
    let is_count_true;
    if let Some([nodes, count]) = parts("<nodes> catch[es|] up on <n> update[s|]", text) {
        let mut updates = 0;
        for unit in units.iter().filter(|unit| unit.noun == "update") {
            let before = steps.len();
            let is_late = |step: &&Step| {
                let had_it =
                    unit.steps.iter().any(|it| it.node == step.node && it.event < step.event);
                let is_after_all = unit.outcome == "spread" && Some(step.event) > unit.end;
                (had_it || is_after_all) && is_then(step.event)
            };
            steps.extend(unit.all("adopted").filter(is_late).cloned());
            updates += usize::from(steps.len() > before);
        }
        who = nodes;
        is_count_true = updates == number(count);
    } else {
        let lost =
            "<nodes> [has lost its|have lost their] promises, and may only learn from now on";
        [who] = parts(lost, text)?;
        for note in run.notes.iter().filter(|it| ["LostDisk", "DiskLost"].contains(&it.kind())) {
            let is_named = listed(who).is_none_or(|named| named.contains(&note.node));
            if is_named && is_then(note.event) && run.last_wipe(note.node, note.event) > 0 {
                steps.push(Step::of("", note));
            }
        }
        is_count_true = steps.len() == repeats.unwrap_or_else(|| size(who));
    }
    let is_true = is_count_true
        && are(who, &steps.iter().map(|step| step.node).collect())
        && line.spans(run, steps.iter().map(|step| step.event));
    Some(if is_true { Ok(()) } else { Err("the notes say otherwise".into()) })
}
