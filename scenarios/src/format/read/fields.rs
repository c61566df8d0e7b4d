//! Reads typed values from a tree. Wrong values are reported and omitted, so that reading continues and finds all
//! problems.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;

use orrery_sim::{ClientId, Duration, DurationRange, NodeId, Probability, SimTime};

use crate::document::error::{Problem, Problems};
use crate::document::rejection::Rejection;
use crate::document::tree::{Entry, Table, Tree, Value};
use crate::format::keys::paths_to;
use crate::format::short_keys::{Kind as FaultKind, path_of};
use crate::support::quantity::{Quantity, Ratio};
use crate::support::usual::{meant, path_meant, synonym};
use orrery_sim::suggest::did_you_mean;
use orrery_sim::text::quoted_list;

pub(crate) use crate::document::paths::one_or_more;

/// The name of the outermost table in messages.
pub(crate) const SCENARIO: &str = "a scenario";
/// The help for a key of that table which stands in another.
pub(super) const MOVE_UP: &str = "it is a key of the scenario: move it above the first [table]";

/// The entries of one table. Errors list its keys in the order in which they are read.
pub(crate) struct Fields<'t> {
    table: &'t Table,
    what: String,
    asked: Vec<&'static str>,
}

impl<'t> Fields<'t> {
    /// The fields of `tree`, which is called `what` in messages.
    pub(crate) fn of(tree: &'t Tree, what: &str, problems: &mut Problems) -> Option<Self> {
        let table = tree.as_table();
        if table.is_none() {
            let message = format!("{what} is a table of keys, not {}", tree.kind());
            problems.push(tree.problem(message).help("write `{ key = value, .. }`"));
        }
        table.map(|table| Self { table, what: what.into(), asked: vec![] })
    }

    /// The value of `key`, if it is present.
    pub(crate) fn get(&mut self, key: &'static str) -> Option<&'t Tree> {
        self.entry(key).map(|entry| &entry.value)
    }

    pub(crate) fn entry(&mut self, key: &'static str) -> Option<&'t Entry> {
        if !self.asked.contains(&key) {
            self.asked.push(key);
        }
        self.table.get(key)
    }

    /// Notes that other code reads these keys. That gives them their place among the keys that an error lists.
    pub(crate) fn mark_as_read(&mut self, keys: &[&'static str]) {
        for key in keys {
            self.entry(key);
        }
    }

    /// Reports the keys that are not `declared`.
    pub(crate) fn finish(self, declared: &[&'static str], problems: &mut Problems) {
        debug_assert!(declared.iter().all(|key| self.asked.contains(key)), "a key is never read");
        self.finish_with(declared, Vec::new, problems);
    }

    /// Like `finish`, with a hint for keys that are among the protocol's `parameters`.
    pub(crate) fn finish_with(
        mut self,
        declared: &[&'static str],
        parameters: impl Fn() -> Vec<String>,
        problems: &mut Problems,
    ) {
        for entry in &self.table.0 {
            if !declared.contains(&entry.key.as_str()) {
                self.asked = in_order(declared, &self.asked);
                problems.push(self.unknown(entry, &parameters()));
            }
        }
    }

    fn unknown(&self, entry: &Entry, parameters: &[String]) -> Problem {
        let key = entry.key.as_str();
        let problem = Problem::at(&entry.key_place, format!("{} has no key `{key}`", self.what));
        let faults = FaultKind::OF_NODES.map(FaultKind::word);
        if self.what != SCENARIO {
            if key == "group"
                && ["`check`", "`agree`", "`leader_has_committed`"].contains(&&*self.what)
            {
                return problem.help("write the invariants of a group below `[check.groups.NAME]`");
            }
            if faults.contains(&key) || path_of(key).is_some() && meant(key, &self.asked).is_none()
            {
                return problem.help(MOVE_UP);
            }
            return problem.suggest(key, &self.asked, "keys");
        }
        let has_tables = one_or_more(&entry.value).iter().any(|it| it.as_table().is_some());
        let is_plan = matches!(&entry.value.value, Value::List(items) if items.iter().all(super::plan::is_item));
        if synonym(key, &["plan"]).is_some() && is_plan {
            return problem.suggest(key, &["plan"], "keys");
        }
        let mut deeper = paths_to(key);
        if deeper.is_empty() {
            deeper.extend(path_meant(key).map(String::from));
        }
        // A parameter such as `acceptors` lists nodes. With a number, the user means how many there are.
        let is_count =
            entry.value.as_count().is_some() && synonym(key, &["nodes", "clients"]).is_some();
        if parameters.contains(&entry.key) && !has_tables && !is_count {
            deeper.insert(0, format!("parameters.{key}"));
        } else if synonym(key, &["plan"]).is_some()
            || (has_tables && synonym(key, &faults).is_some())
        {
            return problem.help(FaultKind::help(&[
                FaultKind::Partition,
                FaultKind::Crash,
                FaultKind::Clock,
            ]));
        } else if has_tables && let Some(right @ ("nodes" | "duration")) = synonym(key, &self.asked)
        {
            return problem.help(format!("write `{right} = ..` above the first [table]"));
        } else if (synonym(key, &self.asked).is_some() && path_meant(key).is_none())
            || deeper.is_empty()
        {
            // A number is no title, however similar the keys are.
            let mut fitting = self.asked.clone();
            fitting
                .retain(|it| entry.value.as_text().is_some() || !["title", "about"].contains(it));
            if meant(key, &fitting).is_some() || parameters.is_empty() {
                return problem.suggest(key, &fitting, "keys");
            }
            if let Some(parameter) = meant(key, parameters) {
                return problem.fix(key, &format!("parameters.{parameter}"));
            }
            let listed = did_you_mean(key, parameters, "protocol's parameters");
            return problem.help(format!("remove it: {listed}"));
        }
        let help = format!("it belongs inside a table: write {}", quoted_list(&deeper));
        problem.help(help).fix(key, &deeper[0])
    }
}

/// The `declared` keys, beginning with those in `first`.
pub(super) fn in_order(declared: &[&'static str], first: &[&str]) -> Vec<&'static str> {
    let mut keys = declared.to_vec();
    keys.sort_by_key(|key| first.iter().position(|it| it == key).unwrap_or(first.len()));
    keys.dedup();
    keys
}

/// The required field `key` of the table `tree`.
pub(crate) fn needed<'t>(
    fields: &mut Fields<'t>,
    key: &'static str,
    tree: &Tree,
    help: &str,
    problems: &mut Problems,
) -> Option<&'t Tree> {
    let found = fields.get(key);
    if found.is_none() {
        problems.push(tree.problem(format!("`{key}` is missing here")).help(help));
    }
    found
}

/// Reports that `tree` is not `wanted`.
pub(crate) fn mismatch(tree: &Tree, wanted: &str, example: &str, problems: &mut Problems) {
    let message = format!("this is {}, not {wanted}", tree.kind());
    let problem = tree.problem(message).help(format!("write {wanted}, as in `{example}`"));
    // As in `--reorder`, which switches on what needs an amount.
    let is_switch = matches!(tree.value, Value::Boolean(true)) && !example.contains("..");
    let example = if tree.place.is_argument() { example.trim_matches('"') } else { example };
    problems.push(if is_switch { problem.fix("true", example) } else { problem });
}

pub(crate) fn text<'t>(tree: &'t Tree, problems: &mut Problems) -> Option<&'t str> {
    if tree.as_text().is_none() {
        mismatch(tree, "a string", "\"..\"", problems);
    }
    tree.as_text()
}

pub(crate) fn boolean(tree: &Tree, problems: &mut Problems) -> Option<bool> {
    if let Value::Boolean(flag) = tree.value {
        return Some(flag);
    }
    mismatch(tree, "a boolean", "true", problems);
    None
}

/// A whole number from `least` to the type's largest.
pub(crate) fn whole<T>(tree: &Tree, least: T, problems: &mut Problems) -> Option<T>
where
    T: TryFrom<i128> + Into<i128> + Copy + Display + Bounded,
{
    let Value::Integer(number) = tree.value else {
        mismatch(tree, "a whole number", &least.to_string(), problems);
        return None;
    };
    let in_range = T::try_from(number).ok().filter(|_| least.into() <= number);
    if in_range.is_none() {
        let message = format!("`{number}` is out of range");
        problems
            .push(tree.problem(message).help(format!("write a number from {least} to {}", T::MAX)));
    }
    in_range
}

/// A number of `things` in `range`, whose end is the most that a run can hold.
pub(crate) fn limited(
    tree: &Tree,
    things: &str,
    range: RangeInclusive<u32>,
    problems: &mut Problems,
) -> Option<u32> {
    let (least, most) = range.into_inner();
    let problem = match tree.value {
        Value::Integer(number) if number > i128::from(most) => tree
            .problem(format!("{number} {things} are more than a run can hold"))
            .help(format!("write at most {most}")),
        Value::Integer(number) if number < i128::from(least) => tree
            .problem(format!("`{number}` is out of range"))
            .help(format!("write a number from {least} to {most}")),
        _ => return whole(tree, least, problems),
    };
    problems.push(problem);
    None
}

/// A type with a largest value.
pub(crate) trait Bounded: Sized {
    /// The largest value.
    const MAX: Self;
}

impl Bounded for u32 {
    const MAX: Self = u32::MAX;
}

impl Bounded for u64 {
    const MAX: Self = u64::MAX;
}

/// Parses a value that is written as a string.
fn parsed<T>(tree: &Tree, wanted: &str, example: &str, problems: &mut Problems) -> Option<T>
where
    T: FromStr<Err: Display>,
{
    let Some(text) = tree.as_text() else {
        mismatch(tree, wanted, example, problems);
        return None;
    };
    text.parse().map_err(|error: T::Err| problems.push(explained(tree, &error.to_string()))).ok()
}

/// The problem of a value that a protocol or a parser has rejected with `message`.
pub(crate) fn explained(tree: &Tree, message: &str) -> Problem {
    Rejection::of(message).problem(|wrong| tree.problem(wrong))
}

pub(crate) fn duration(tree: &Tree, problems: &mut Problems) -> Option<Duration> {
    parsed(tree, "a duration", "\"150ms\"", problems)
}

pub(crate) fn duration_range(tree: &Tree, problems: &mut Problems) -> Option<DurationRange> {
    parsed(tree, "a range of durations", "\"1ms..10ms\"", problems)
}

/// A range, or one duration, which is both ends.
pub(crate) fn span(tree: &Tree, problems: &mut Problems) -> Option<DurationRange> {
    match tree.as_text() {
        Some(text) if !text.contains("..") => {
            duration(tree, problems).map(|exactly| DurationRange::new(exactly, exactly))
        }
        _ => duration_range(tree, problems),
    }
}

/// A time of the run, written as the duration since its start.
pub(crate) fn time(tree: &Tree, problems: &mut Problems) -> Option<SimTime> {
    if let Some(problem) = misspelt_durations(tree, "s") {
        problems.push(problem);
        return None;
    }
    duration(tree, problems).map(|duration| SimTime::ZERO.saturating_add(duration))
}

/// The error for a spelling such as `30`, `2m` or `10-50ms`. A number without any unit gets `unit`.
pub(super) fn misspelt_durations(tree: &Tree, unit: &str) -> Option<Problem> {
    let written = tree.as_argument()?;
    let numbers = written.trim_end_matches(char::is_alphabetic);
    let unit = match &written[numbers.len()..] {
        "" => unit,
        "m" | "mins" | "minute" | "minutes" => "min",
        "sec" | "secs" | "second" | "seconds" => "s",
        other => other,
    };
    let with_unit = |part: &str| {
        let spellings = [part.to_string(), format!("{part}{unit}")];
        spellings.into_iter().find(|it| it.parse::<Duration>().is_ok())
    };
    let parts: Option<Vec<String>> =
        numbers.replace("..", "-").split(['-', ',']).map(with_unit).collect();
    let right = parts?.join("..");
    if right == written {
        return None;
    }
    let needs_quotes = tree.is_number() && !tree.place.is_argument();
    let right = if needs_quotes { format!("\"{right}\"") } else { right };
    let problem = tree.problem(format!("`{written}` is not a duration"));
    Some(problem.help("a duration has a unit, as in `150ms` or `2s`").fix(&written, &right))
}

/// A duration that may be negative, in nanoseconds.
pub(crate) fn signed_duration(tree: &Tree, problems: &mut Problems) -> Option<i64> {
    let Some(text) = tree.as_text() else {
        mismatch(tree, "a duration", "\"-5ms\"", problems);
        return None;
    };
    let trimmed = text.trim();
    let (sign, magnitude) = match trimmed.strip_prefix('-') {
        Some(magnitude) => (-1, magnitude),
        None => (1, trimmed.strip_prefix('+').unwrap_or(trimmed)),
    };
    match magnitude.parse::<Duration>() {
        Err(error) => {
            problems.push(explained(tree, &error.to_string()));
            None
        }
        Ok(duration) => {
            let nanos = i64::try_from(sign * i128::from(duration.as_nanos())).ok();
            if nanos.is_none() {
                let message = format!("`{text}` is too long for a clock");
                problems.push(tree.problem(message).help("it is at most 292 years either way"));
            }
            nanos
        }
    }
}

/// A probability as a string or as a number. A decimal is read digit by digit, never as a float.
pub(crate) fn probability(tree: &Tree, problems: &mut Problems) -> Option<Probability> {
    let written = match &tree.value {
        Value::Text(text) => text.text.clone(),
        Value::Integer(number) => number.to_string(),
        Value::Decimal(number) => number.clone(),
        Value::Boolean(_) | Value::List(_) | Value::Table(_) => {
            mismatch(tree, "a probability", "\"5%\"", problems);
            return None;
        }
    };
    let report = |error: String| {
        let mut problem = explained(tree, &error);
        if tree.as_count().is_some_and(|percent| percent <= 100) {
            let quote = if tree.place.is_argument() { "" } else { "\"" };
            problem = problem.fix(&written, &format!("{quote}{written}%{quote}"));
        }
        problems.push(problem);
    };
    written.parse().map_err(report).ok()
}

/// A positive number without unit, in millionths, as a string or as a number, read digit by digit.
pub(crate) fn millionths(tree: &Tree, problems: &mut Problems) -> Option<u64> {
    let written = match &tree.value {
        Value::Text(text) => text.text.clone(),
        Value::Integer(number) => number.to_string(),
        Value::Decimal(number) => number.clone(),
        Value::Boolean(_) | Value::List(_) | Value::Table(_) => {
            mismatch(tree, "a number", "1.5", problems);
            return None;
        }
    };
    let found = scaled(&written, 1_000_000).and_then(|number| u64::try_from(number).ok());
    let positive = found.filter(|number| 0 < *number);
    if positive.is_none() {
        let help = "write a positive number with at most six places, as in `1.5`";
        problems.push(tree.problem(format!("`{written}` is not a valid number here")).help(help));
    }
    positive
}

/// The number `written` times `factor`, if the result is a whole number.
pub(crate) fn scaled(written: &str, factor: u64) -> Option<i128> {
    let number = Quantity::Number(Ratio::parse(written.trim())?);
    match number.times(Quantity::Number(Ratio::whole(i128::from(factor)))).ok()? {
        Quantity::Number(ratio) => ratio.as_whole(),
        Quantity::Time(_) => None,
    }
}

/// Units of a drift, and their parts per billion.
const DRIFT_UNITS: [(&str, u64); 3] = [("ppm", 1_000), ("ppb", 1), ("%", 10_000_000)];

/// How much faster a clock runs than true time, in parts per billion.
pub(crate) fn drift(tree: &Tree, problems: &mut Problems) -> Option<i64> {
    const EXAMPLE: &str =
        "write how much faster than true time the clock runs, as in `200ppm`, `-10%` or `5ppb`";
    let Some(text) = tree.as_text() else {
        mismatch(tree, "a drift", "\"200ppm\"", problems);
        return None;
    };
    let trimmed = text.trim();
    let found =
        DRIFT_UNITS.iter().find_map(|(unit, ppb)| scaled(trimmed.strip_suffix(unit)?, *ppb));
    let Some(ppb) = found else {
        problems.push(
            tree.problem(format!("`{text}` is not a drift in whole parts per billion"))
                .help(EXAMPLE),
        );
        return None;
    };
    if ppb < -1_000_000_000 {
        let help = "`-100%` is a stopped clock, and the lowest valid drift";
        problems.push(tree.problem(format!("`{text}` makes the clock run backwards")).help(help));
        return None;
    }
    // More than a thousand times true speed is a mistake.
    let in_range = i64::try_from(ppb).ok().filter(|ppb| *ppb <= 1_000_000_000_000);
    if in_range.is_none() {
        problems.push(tree.problem(format!("`{text}` is too fast for a clock")).help(EXAMPLE));
    }
    in_range
}

/// A node of the run. If `nodes` itself is wrong, every number is accepted.
pub(crate) fn node(tree: &Tree, nodes: Option<u32>, problems: &mut Problems) -> Option<NodeId> {
    let id: NodeId = parsed(tree, "a node", "\"n1\"", problems)?;
    is_in_run(id, nodes, problems, |message| tree.problem(message)).then_some(id)
}

pub(crate) fn is_in_run(
    id: NodeId,
    nodes: Option<u32>,
    problems: &mut Problems,
    problem: impl FnOnce(String) -> Problem,
) -> bool {
    let Some(nodes) = nodes else { return true };
    let is_there = (1..=nodes).contains(&id.0);
    if id.0 == 0 {
        // No correction is proposed: in Maelstrom's workloads, n0 is the last node and not the first.
        let help = format!(
            "the nodes are n1 to n{nodes}; if a program counts from n0, its n0 is n{nodes}"
        );
        problems.push(problem(format!("there is no {id}")).help(help));
    } else if !is_there {
        let help = format!(
            "the scenario has {nodes} nodes, n1 to n{nodes}: name one of them, or raise `nodes`"
        );
        let nearest = NodeId(nodes).to_string();
        problems
            .push(problem(format!("there is no {id}")).help(help).fix(&id.to_string(), &nearest));
    }
    is_there
}

/// A client of the run.
pub(crate) fn client(tree: &Tree, clients: u32, problems: &mut Problems) -> Option<ClientId> {
    let id: ClientId = parsed(tree, "a client", "\"c1\"", problems)?;
    let is_there = (1..=clients).contains(&id.0);
    if !is_there {
        let help = match clients {
            0 => String::from("the scenario has no clients: write `clients = { count = 1 }`"),
            1 => String::from("the scenario has one client, c1: name it, or raise `clients.count`"),
            _ => format!(
                "the scenario has {clients} clients, c1 to c{clients}: name one, or raise `clients.count`"
            ),
        };
        problems.push(tree.problem(format!("there is no {id}")).help(help));
    }
    is_there.then_some(id)
}

/// The items of a list.
pub(crate) fn list<'t>(tree: &'t Tree, what: &str, problems: &mut Problems) -> &'t [Tree] {
    let Value::List(items) = &tree.value else {
        let message = format!("{what} is a list, not {}", tree.kind());
        problems.push(tree.problem(message).help("write `[ .. ]`"));
        return &[];
    };
    items
}
