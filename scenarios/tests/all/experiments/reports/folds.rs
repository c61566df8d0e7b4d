//! The lines that give the outcome of one unit, or of many.

use super::causes;
use super::english::{Nodes, are, fit, fits, items, number, parts, uncapitalised};
use super::events::Run;
use super::scope::{Scope, is_split_vote};
use super::spreading::{are_all, have_reached, have_taken};
use super::units::Unit;
use super::{Checked, Line, ensure};

/// What follows a subject, with the nouns that can have it, its outcome and the meanings of its holes.
const OUTCOMES: &[(&str, &str, &str, &str)] = &[
    ("end[s|] without a winner", "election", "open", ""),
    ("[is|are] won by <nodes>", "election", "won", "winners"),
    ("[is|are] never committed, and later deleted", "entry", "deleted", ""),
    ("[is|are] never committed", "entry", "open", ""),
    ("[is|are] committed", "entry, transaction", "committed", ""),
    ("[is|are] not confirmed in [its|their] ballot", "command", "open", ""),
    ("[is|are] chosen", "command", "chosen", ""),
    ("choose[s|] nothing", "ballot", "open", ""),
    ("choose[s|] <word>", "ballot", "chosen", "value"),
    ("[is|are] not decided", "transaction", "open", ""),
    ("[is|are] cancelled before the vote", "transaction", "cancelled", ""),
    ("[is|are] aborted", "transaction", "aborted", ""),
    (
        "reach[es|] only <any>, and lose[s|] to a write of the same key with a higher timestamp",
        "update",
        "overwritten",
        "reach",
    ),
    ("reach[es|] only <any>", "update", "open", "reach"),
    ("reach[es|] <any> in <span>", "update", "spread", "all took"),
    ("[is|are] lost: every disk that had [it|them] was wiped", "update", "lost", ""),
    ("[is|are] known to <any> after <span>", "crash", "known", "all took"),
    ("[is|are] known to <any>", "crash", "open", "reach"),
    ("end[s|] in a restart before all have noticed", "crash", "restarted", ""),
    ("end[s|] without a suspicion", "indirect probe", "open", ""),
    ("[is|are] not refuted", "false suspicion", "open", ""),
    ("[is|are] refuted in time", "false suspicion", "refuted", ""),
    ("end[s|] with a live member declared failed", "false suspicion", "declared", ""),
    ("get[s|] no response", "request", "open", ""),
    ("[is|are] served in <span>", "request", "served", "took"),
    ("[is|are] refused", "request", "refused", ""),
    ("[has|have] an unknown outcome", "request", "unknown", ""),
    ("[is|are] given up without a response", "request", "given up", ""),
];

/// What is counted in brackets, with its step.
const TALLIES: [(&str, &str); 5] = [
    ("reached phase 2", "proposed"),
    ("deposed by a higher term", "deposed"),
    ("deposed by a higher ballot", "deposed"),
    ("kept a participant asking", "asked"),
    ("taken over by a participant", "takeover"),
];

/// The most units under way at the end of which every subset is tried.
const UNDER_WAY: usize = 10;

/// What a line says.
pub(super) struct Fold {
    pub subject: String,
    nouns: &'static str,
    outcome: &'static str,
    holes: Vec<(&'static str, String)>,
    tallies: String,
    /// `It`, `They` or `Some`, if those began after a timeout.
    timed_out: String,
    cause: String,
}

/// Whether `text` is the name of a unit.
pub(super) fn is_name(text: &str, unit: &Unit) -> bool {
    match parts("the election of <nodes> for <any>", text) {
        Some([who, term]) => term == unit.name && are(who, &unit.who("opened")),
        None => text == unit.name,
    }
}

/// Whether `text` is the name of the only one of these units, or their number with their noun.
pub(super) fn is_subject(text: &str, units: &[&Unit]) -> bool {
    let Some([count, rest]) = parts("<n> [more |]<any>", text) else {
        return matches!(units, [only] if is_name(text, only));
    };
    let (noun, who) = rest.split_once(" of ").unwrap_or((rest, ""));
    let owners: Nodes = units.iter().flat_map(|unit| unit.who("opened")).collect();
    number(count) == units.len()
        && units.iter().all(|unit| noun.starts_with(unit.noun.trim_end_matches('y')))
        && (who.is_empty() || are(who, &owners))
}

/// Where a unit enters the story. Routine successes do so at their end.
fn since(unit: &Unit) -> usize {
    match (unit.noun, unit.outcome, unit.end) {
        ("entry" | "command" | "request", "committed" | "chosen" | "served", Some(end)) => end,
        _ => unit.begin(),
    }
}

/// The earliest and the latest event at which a unit can be said to end.
fn until(run: &Run, unit: &Unit) -> [usize; 2] {
    let waited = unit.waits.iter().map(|wait| wait.to.unwrap_or(run.last())).max();
    match (unit.end.or(waited), unit.noun) {
        (Some(end), "update") if unit.outcome == "overwritten" => {
            [end.max(unit.steps[unit.steps.len() - 1].event); 2]
        }
        (Some(end), "transaction") if unit.end.is_some() && run.protocol == "commit" => {
            let counted = unit.all("asked").chain(unit.all("takeover"));
            [counted.map(|step| step.event).fold(end, usize::max); 2]
        }
        (Some(end), _) => [end; 2],
        (None, "update" | "crash") => [run.last(); 2],
        (None, "indirect probe") => [unit.begin(); 2],
        (None, "false suspicion") => [unit.steps[unit.steps.len() - 1].event; 2],
        (None, _) => [unit.begin(), run.last()],
    }
}

/// Whether a unit can be said to end by this time.
pub(super) fn has_ended_by(run: &Run, unit: &Unit, nanos: u64) -> bool {
    run.time(until(run, unit)[0]) <= nanos
}

/// A story may keep those apart that a node has refused, and the updates that a fault has met.
fn is_apart(run: &Run, unit: &Unit) -> bool {
    let life = unit.begin()..=unit.end.unwrap_or(0);
    let is_met = unit.outcome == "spread" && run.faults.iter().any(|it| life.contains(&it.event));
    is_met || (unit.outcome != "committed" && unit.first("no").is_some())
}

impl Fold {
    pub(super) fn read(text: &str, cause: &str) -> Option<Self> {
        let [text, timed_out] =
            parts("<any>. <word> began after [a timeout|timeouts]", text).unwrap_or([text, ""]);
        let [text, tallies] = parts("<any> (<any>)", text).unwrap_or([text, ""]);
        let text = uncapitalised(text);
        OUTCOMES.iter().find_map(|&(pattern, nouns, outcome, meanings)| {
            let mut found = fit(&format!("<any> {pattern}"), &text)?.into_iter().map(String::from);
            Some(Self {
                subject: found.next().filter(|subject| !subject.contains(": "))?,
                nouns,
                outcome,
                holes: meanings.split(' ').zip(found).collect(),
                tallies: tallies.into(),
                timed_out: timed_out.into(),
                cause: cause.into(),
            })
        })
    }

    pub(super) fn has_outcome_of(&self, unit: &Unit) -> bool {
        unit.outcome == self.outcome && self.nouns.contains(unit.noun)
    }

    /// The places of its units. They are the first ones from its time on that `is_free` accepts.
    pub(super) fn find(
        &self,
        run: &Run,
        line: &Line,
        units: &[Unit],
        is_free: impl Fn(usize) -> bool,
    ) -> Result<Vec<usize>, String> {
        let count = parts("<n> <any>", &self.subject).map(|[count, _]| number(count));
        let mut places: Vec<usize> = (0..units.len()).filter(|place| is_free(*place)).collect();
        places.retain(|place| {
            let unit = &units[*place];
            self.has_outcome_of(unit)
                && run.clock(until(run, unit)[0]) <= line.times[1]
                && run.clock(since(unit)) >= line.times[0]
                && (count.is_some() || is_name(&self.subject, unit))
        });
        places.sort_by_key(|place| since(&units[*place]));
        let mut errors = vec![];
        for apart in [false, true] {
            let mut alike = places.clone();
            alike.retain(|place| is_apart(run, &units[*place]) == apart);
            for mut chosen in choices(run, units, &alike) {
                chosen.truncate(count.unwrap_or(1));
                if chosen.is_empty() || chosen.len() < count.unwrap_or(1) {
                    continue;
                }
                let some: Vec<&Unit> = chosen.iter().map(|place| &units[*place]).collect();
                match self.check(run, line, units, &some) {
                    Ok(()) => return Ok(chosen),
                    Err(error) => errors.push(error),
                }
            }
        }
        errors.dedup();
        Err(format!("{} such units are left in that time; {}", places.len(), errors.join("; ")))
    }

    fn check(&self, run: &Run, line: &Line, all: &[Unit], units: &[&Unit]) -> Checked {
        let from = units.iter().map(|unit| run.clock(since(unit))).min().unwrap();
        ensure!(from == line.times[0], "they begin at {from}");
        ends_in_time(run, line, units)?;
        let begin = units.iter().map(|unit| unit.begin()).min();
        let has_earlier = all.iter().any(|it| self.has_outcome_of(it) && Some(it.begin()) < begin);
        ensure!(has_earlier || !self.subject.contains(" more "), "they are the first");
        ensure!(is_subject(&self.subject, units), "wrong subject");
        self.check_outcome(run, units)
    }

    /// Checks the line that ends the steps of a unit. It stands at the last thing that has happened to it.
    pub(super) fn check_last(&self, run: &Run, line: &Line, unit: &Unit) -> Checked {
        let faults = run.faults.iter().map(|fault| fault.event).filter(|it| *it > unit.begin());
        let mut events = unit.steps.iter().map(|step| step.event).chain(faults).chain(unit.end);
        ensure!(events.any(|it| run.clock(it) == line.times[0]), "nothing happens to it then");
        ends_in_time(run, line, &[unit])?;
        self.check_outcome(run, &[unit])
    }

    /// Checks all but its subject and its times.
    pub(super) fn check_outcome(&self, run: &Run, units: &[&Unit]) -> Checked {
        ensure!(units.iter().all(|unit| self.has_outcome_of(unit)), "wrong outcome");
        for (meaning, word) in &self.holes {
            let is_true = match *meaning {
                "winners" => are(word, &units.iter().flat_map(|unit| unit.who("won")).collect()),
                "value" => units.iter().flat_map(|it| it.all("chosen")).all(|it| it.text == *word),
                "reach" => have_reached(run, word, units),
                "all" => are_all(run, word, units),
                _ => have_taken(run, word, units),
            };
            ensure!(is_true, "`{word}` is false");
        }
        for tally in items(&self.tallies).into_iter().filter(|it| !it.is_empty()) {
            let [count, words] = parts("<n> <any>", tally).unwrap_or(["1", tally]);
            if fits("[a |]split vote[s|]", words) {
                let found = units.iter().filter(|unit| is_split_vote(run, unit)).count();
                ensure!(
                    found >= number(count),
                    "{found} elections had rivals that refused each other"
                );
                continue;
            }
            let (_, step) = TALLIES.iter().find(|it| it.0 == words).ok_or("not understood")?;
            let found = units.iter().filter(|unit| unit.first(step).is_some()).count();
            ensure!(found == number(count), "{found} {words}");
        }
        let scopes: Vec<Scope<'_>> = match self.timed_out.as_str() {
            "" => units.iter().map(|unit| Scope::life(run, unit)).collect(),
            _ => units.iter().filter_map(|unit| Scope::beginning(run, unit)).collect(),
        };
        ensure!(scopes.len() == units.len() || self.timed_out == "Some", "not all timed out");
        ensure!(!scopes.is_empty(), "none timed out");
        causes::check(run, &self.cause, &scopes)
    }
}

fn ends_in_time(run: &Run, line: &Line, units: &[&Unit]) -> Checked {
    let [earliest, latest] =
        [0, 1].map(|it| units.iter().map(|unit| run.clock(until(run, unit)[it])).max().unwrap());
    ensure!((earliest..=latest).contains(&line.times[1]), "they end at {earliest}");
    Ok(())
}

/// `places` with each choice among the units that are under way at the end.
fn choices(run: &Run, units: &[Unit], places: &[usize]) -> impl Iterator<Item = Vec<usize>> {
    let mut open = places.to_vec();
    open.retain(|place| units[*place].is_under_way(run));
    (0..1_usize << open.len().min(UNDER_WAY)).map(move |mask| {
        let is_chosen = |place: &usize| {
            let bit = open.iter().position(|it| it == place);
            bit.is_none_or(|bit| bit < UNDER_WAY && (mask >> bit) & 1 == 1)
        };
        places.iter().copied().filter(is_chosen).collect()
    })
}
