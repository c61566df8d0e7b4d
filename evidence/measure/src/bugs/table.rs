//! `cargo measure bug-table`: measures how fast each planted bug is found.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, value_parser};
use indicatif::{ProgressBar, ProgressStyle};
use orrery_harness::Registry;
use orrery_run::files::write_file;
use orrery_run::spec::RunOptions;
use orrery_run::verdict::{FailureKind, Report, Verdict};
use orrery_scenarios::{Catalogue, Token, read_text};
use orrery_search::seeds;
use orrery_sim::Bug;
use orrery_sim::internal::grouped;

use super::costs::completed;
use super::searches::{Search, Searches, path_beside};
use super::{all, chosen};
use crate::Result;
use crate::run::Run;

#[derive(Debug, Args)]
pub(crate) struct Options {
    /// The file of the table
    #[arg(value_name = "FILE")]
    pub table: PathBuf,
    /// Write the tokens of the runs that were found to a file
    #[arg(long, value_name = "FILE")]
    pub tokens: Option<PathBuf>,
    /// Take only this bug (repeatable); the files keep their entries for other bugs
    #[arg(long, value_name = "ID")]
    pub only: Vec<String>,
    /// Keep the results of the searches, and measure again their time and the size of their shrunk runs
    #[arg(long, conflicts_with_all = ["fresh", "tokens"])]
    pub costs: bool,
    /// Discard the saved searches, and repeat all
    #[arg(long)]
    pub fresh: bool,
    /// The number of searches; search b starts at seed b million
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u64).range(1..))]
    pub bases: u64,
    /// How many seeds a search tries before it gives up
    #[arg(long, default_value_t = 100_000, value_parser = value_parser!(u64).range(1..=BASE))]
    pub limit: u64,
}

/// The distance between the first seeds of two searches.
const BASE: u64 = 1_000_000;
/// After this many seeds, the progress of a search is saved.
const CHUNK: u64 = 5_000;

const HEAD: &str = "# Planted bugs\n\n\
    Each bug is one mistake in one rule. It is off unless `--bug ID` switches it on. It counts as caught only by an\n\
    invariant, a checker or a goal, never by an assertion or a panic.\n\n\
    The letter says how hard a bug is to find: *E* within 1 000 seeds, *M* within 100 000, *H* by a script. `missed` means that\n\
    the measurements contradict the letter. `by script` marks an E or M that no random scenario was tried on.\n\n\
    A *script* is a fixed schedule: one run with the scenario's own seed. A *random* scenario draws its faults or times from the\n\
    seed, and its searches begin a million seeds apart. *Seeds* is the median number of seeds that a search tries until the bug\n\
    is caught. *Events* is the median number of events in all these runs. A search that gave up counts as longer than all\n\
    others, and `(12 of 20)` says how many did not. *Seconds* is the time that one core took for these events, to one digit.\n\
    *Caught by* names the checks that failed, the most frequent first. *Replay* is the first failing run, which\n\
    `orrery tui TOKEN --at violation` opens. *Shrunk* is the size of that run before and after `orrery shrink TOKEN`: items of\n\
    its plan + operations of its clients.\n\n";

const COLUMNS: &str = "| bug | protocol | | what it does wrong | found by | | caught by | seeds | events | seconds | shrunk | replay |\n\
    |---|---|---|---|---|---|---|---|---|---|---|---|\n";

/// A row of the table: how one scenario finds a bug.
struct Row {
    scenario: &'static str,
    is_scripted: bool,
    searches: Vec<Search>,
    token: Option<String>,
}

/// Measures how fast each bug is found and writes the table. Fails if a bug is harder to find than it says.
pub(crate) fn table(registry: &Registry, options: &Options) -> Result<ExitCode> {
    let bugs = chosen(registry, &options.only)?;
    refuse_other_files(options)?;
    let path = &options.table;
    let mut rows = Lines::kept(path, COLUMNS, |line| line.strip_prefix("| ")?.split(" |").next());
    let tokens_path = options.tokens.as_deref();
    let mut tokens = tokens_path
        .map_or_else(Lines::default, |path| Lines::kept(path, "", |line| line.split(' ').next()));
    let mut searches = Searches::open(&path_beside(path))?;
    if options.fresh {
        searches.forget(&bugs.iter().map(|(_, bug)| bug.id).collect::<Vec<_>>())?;
    }
    let mut missed = Vec::new();
    for (protocol, bug) in &bugs {
        let old = rows.0.get(bug.id).cloned().unwrap_or_default();
        if options.costs {
            if old.is_empty() {
                return Err(format!(
                    "{} has no row for {}: make it without `--costs`",
                    path.display(),
                    bug.id
                )
                .into());
            }
            rows.put(bug.id, completed(registry, &old, &old, &mut searches)?);
            continue;
        }
        let found = measure(registry, bug, options, &mut searches)?;
        let standing = standing(bug, &found, options.limit);
        if standing.is_some_and(|word| word == "missed") {
            missed.push(bug.id);
        }
        let lines = described(protocol, bug, standing, &found, options.limit);
        rows.put(bug.id, completed(registry, &lines, &old, &mut searches)?);
        let token = found.iter().find_map(|row| row.token.as_ref());
        tokens.put(bug.id, token.map_or(String::new(), |token| format!("{} {token}\n", bug.id)));
    }
    let order: Vec<&str> = all(registry).map(|(_, bug)| bug.id).collect();
    write(path, &[HEAD, &origin(options, path), COLUMNS, &rows.text(&order)].concat())?;
    if let Some(path) = tokens_path {
        write(path, &tokens.text(&order))?;
    }
    if missed.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    println!("harder to find than their letters say: {}", missed.join(", "));
    Ok(ExitCode::FAILURE)
}

/// The table may replace only an earlier table, and the tokens only earlier tokens.
fn refuse_other_files(options: &Options) -> Result<()> {
    let table = &options.table;
    if table.exists() && !earlier_text(table).starts_with("# Planted bugs") {
        return Err(format!("{} is no table of bugs: name another file", table.display()).into());
    }
    let has_token =
        |line: &str| line.split_once(' ').is_some_and(|(_, token)| token.parse::<Token>().is_ok());
    if let Some(tokens) = &options.tokens
        && tokens.exists()
        && !read_text(tokens).is_ok_and(|text| text.lines().all(has_token))
    {
        return Err(format!("{} is no list of tokens: name another file", tokens.display()).into());
    }
    Ok(())
}

/// The paragraph that says how the rows were measured. It stays as it is in the file if most rows do.
fn origin(options: &Options, path: &Path) -> String {
    const START: &str = "Written by ";
    let old = earlier_text(path);
    let old = old.split_once(COLUMNS).and_then(|(head, _)| Some(&head[head.find(START)?..]));
    match old {
        Some(old) if options.costs || !options.only.is_empty() => old.to_string(),
        _ => format!(
            "{START}`cargo measure bug-table`: {} searches each, of at most {} seeds.\n\n",
            options.bases,
            grouped(options.limit)
        ),
    }
}

/// The text of a file that is about to be updated. It is empty if there is none.
fn earlier_text(path: &Path) -> String {
    read_text(path).unwrap_or_default().replace("\r\n", "\n")
}

fn write(path: &Path, text: &str) -> Result<()> {
    write_file(path, text).map_err(|error| format!("cannot write {}: {error}", path.display()))?;
    Ok(())
}

/// Lines of a file that belong to a bug each, by its id.
#[derive(Default)]
struct Lines(BTreeMap<String, String>);

impl Lines {
    /// The lines after `head` in an existing file; none if there is no such file.
    fn kept(path: &Path, head: &str, id: impl Fn(&str) -> Option<&str>) -> Self {
        let mut lines = Self::default();
        let text = earlier_text(path);
        let Some(place) = text.find(head) else { return lines };
        for line in text[place + head.len()..].lines() {
            if let Some(id) = id(line) {
                lines.0.entry(id.to_string()).or_default().extend([line, "\n"]);
            }
        }
        lines
    }

    fn put(&mut self, id: &str, lines: String) {
        self.0.insert(id.to_string(), lines);
    }

    /// The lines with the ids in `order`, in that order.
    fn text(&self, order: &[&str]) -> String {
        order.iter().filter_map(|id| self.0.get(*id)).map(String::as_str).collect()
    }
}

/// Searches for a bug with every scenario that is listed as finding it.
fn measure(
    registry: &Registry,
    bug: &Bug,
    options: &Options,
    searches: &mut Searches,
) -> Result<Vec<Row>> {
    let mut rows = Vec::new();
    for scenario in bug.found_by {
        let loaded = Catalogue::builtin().load(scenario)?;
        let run = Run::new(registry, &loaded, None, &[], &[bug.id.to_string()])?;
        let row = match scripted(&run, scenario, bug)? {
            Some(row) => row,
            None => random(&run, scenario, bug, options, searches)?,
        };
        let seeds = row.seeds(options.limit);
        let events = row.events(options.limit);
        let by = row.caught_by(options.limit);
        println!("{:<4} {scenario}: {seeds} seeds, {events} events, by {by}", bug.id);
        rows.push(row);
    }
    Ok(rows)
}

/// The row for a fixed schedule that shows the bug with its own seed.
fn scripted(run: &Run, scenario: &'static str, bug: &Bug) -> Result<Option<Row>> {
    if run.case.swarm.is_some() || run.case.plan.items.is_empty() {
        return Ok(None);
    }
    let report = run.subject.run(&run.case, &RunOptions::default())?;
    if !is_caught(&report) {
        return Ok(None);
    }
    let search = Search {
        bug: bug.id.to_string(),
        scenario: scenario.to_string(),
        from: report.seed,
        tried: 1,
        events: report.events,
        caught_by: Some(finder(&report)),
        digest: report.digest,
    };
    let token = Some(run.token(report.seed));
    Ok(Some(Row { scenario, is_scripted: true, searches: vec![search], token }))
}

/// The row of a scenario whose runs depend on their seeds.
fn random(
    run: &Run,
    scenario: &'static str,
    bug: &Bug,
    options: &Options,
    searches: &mut Searches,
) -> Result<Row> {
    let style = ProgressStyle::with_template("{bar:30} {pos}/{len} seeds  {per_sec}  {msg}")?;
    let bar = ProgressBar::new(options.bases * options.limit).with_style(style);
    let mut made = Vec::new();
    for base in 0..options.bases {
        bar.set_position(base * options.limit);
        bar.set_message(format!("{} {scenario}, search {} of {}", bug.id, base + 1, options.bases));
        let from = base * BASE;
        let known = searches.get(bug.id, scenario, from).cloned();
        let known = match known {
            Some(known) if is_valid(run, &known)? => Some(known),
            Some(_) | None => None,
        };
        let mut search = known.unwrap_or_else(|| Search {
            bug: bug.id.to_string(),
            scenario: scenario.to_string(),
            from,
            tried: 0,
            events: 0,
            caught_by: None,
            digest: String::new(),
        });
        while search.caught_by.is_none() && search.tried < options.limit {
            go_on(run, &mut search, options.limit, &bar)?;
            searches.keep(&search)?;
        }
        made.push(search);
    }
    bar.finish_and_clear();
    let first = made.iter().find(|search| search.is_caught_within(options.limit));
    let token = first.map(|search| run.token(search.last_seed()));
    Ok(Row { scenario, is_scripted: false, searches: made, token })
}

/// Whether the run of the last seed of a search is unchanged.
fn is_valid(run: &Run, search: &Search) -> Result<bool> {
    let report = run.report(search.last_seed())?;
    let caught_by = is_caught(&report).then(|| finder(&report));
    Ok(report.digest == search.digest && caught_by == search.caught_by)
}

/// Tries some more seeds.
fn go_on(run: &Run, search: &mut Search, limit: u64, bar: &ProgressBar) -> Result<()> {
    let from = search.from + search.tried;
    let seeds = from..from + CHUNK.min(limit - search.tried);
    let subject = &run.subject;
    let progress = || bar.inc(1);
    let found = seeds::first(subject, &run.case, seeds, 0, &is_caught, &progress)?;
    search.tried += found.tried;
    search.events += found.events;
    match found.hit {
        Some(report) => {
            search.caught_by = Some(finder(&report));
            search.digest = report.digest;
        }
        None => search.digest = run.report(search.last_seed())?.digest,
    }
    Ok(())
}

/// As for `orrery bugs --verify`, a bug counts as caught only by an invariant, a checker or a goal, and never by a panic.
fn is_caught(report: &Report) -> bool {
    let kind = report.violation.as_ref().map(|failure| failure.kind);
    report.verdict == Verdict::Fail
        && !matches!(kind, Some(FailureKind::Panic | FailureKind::Purity))
}

fn finder(report: &Report) -> String {
    report.violation.as_ref().map_or(String::new(), |failure| failure.found_by.clone())
}

impl Search {
    const fn is_caught_within(&self, limit: u64) -> bool {
        self.caught_by.is_some() && self.tried <= limit
    }
}

impl Row {
    /// The median over the searches; `None` if half of them gave up.
    fn median(&self, limit: u64, tells: impl Fn(&Search) -> u64) -> Option<u64> {
        let caught = self.searches.iter().filter(|search| search.is_caught_within(limit));
        let mut values: Vec<u64> = caught.map(tells).collect();
        values.sort_unstable();
        // Searches that gave up come after all others.
        values.get((self.searches.len() - 1) / 2).copied()
    }

    fn seeds(&self, limit: u64) -> String {
        let median = self.median(limit, |search| search.tried);
        let median = median.map_or_else(|| format!("> {}", grouped(limit)), grouped);
        let caught = self.searches.iter().filter(|search| search.is_caught_within(limit)).count();
        let all = self.searches.len();
        if caught == all { median } else { format!("{median} ({caught} of {all})") }
    }

    fn events(&self, limit: u64) -> String {
        self.median(limit, |search| search.events).map_or_else(|| String::from("-"), grouped)
    }

    /// What caught the bug, the most frequent first. With the counts if there are several.
    fn caught_by(&self, limit: u64) -> String {
        let mut finders: BTreeMap<&str, usize> = BTreeMap::new();
        for search in self.searches.iter().filter(|search| search.is_caught_within(limit)) {
            *finders.entry(search.caught_by.as_deref().unwrap_or_default()).or_default() += 1;
        }
        let mut finders: Vec<(&str, usize)> = finders.into_iter().collect();
        finders.sort_by_key(|(_, times)| std::cmp::Reverse(*times));
        match finders.as_slice() {
            [] => String::from("nobody"),
            [(finder, _)] => (*finder).to_string(),
            several => {
                let shown = several.iter().map(|(finder, times)| format!("{finder} ({times})"));
                shown.collect::<Vec<_>>().join(", ")
            }
        }
    }
}

/// The remark beside the difficulty of a bug; `None` if the measurements confirm it.
fn standing(bug: &Bug, rows: &[Row], limit: u64) -> Option<&'static str> {
    let is_caught = |row: &Row| row.median(limit, |search| search.tried).is_some();
    let is_scripted = rows.iter().any(|row| row.is_scripted && is_caught(row));
    let random = rows.iter().filter(|row| !row.is_scripted);
    let Some(bound) = bug.difficulty.seeds() else {
        let is_found = is_scripted || rows.iter().any(is_caught);
        return (!is_found).then_some("missed");
    };
    let mut medians = random.map(|row| row.median(limit, |search| search.tried));
    match (medians.next(), is_scripted) {
        (None, true) => Some("by script"),
        (None, false) => Some("missed"),
        (Some(first), _) => {
            let is_within = |median: Option<u64>| median.is_some_and(|median| median <= bound);
            (!is_within(first) && !medians.any(is_within)).then_some("missed")
        }
    }
}

/// The rows of a bug as Markdown.
fn described(
    protocol: &str,
    bug: &Bug,
    standing: Option<&str>,
    rows: &[Row],
    limit: u64,
) -> String {
    let mut letter = bug.difficulty.letter().to_string();
    if let Some(standing) = standing {
        letter.extend([", ", standing]);
    }
    let start = format!("| {} | {protocol} | {letter} | {} ", bug.id, bug.summary);
    if rows.is_empty() {
        return format!("{start}| | | NOT CAUGHT | | | | | |\n");
    }
    let described = rows.iter().map(|row| {
        let kind = if row.is_scripted { "script" } else { "random" };
        let caught_by = row.caught_by(limit);
        let seeds = row.seeds(limit);
        let token = row.token.as_ref().map_or(String::new(), |token| format!("`{token}`"));
        format!(
            "{start}| `{}` | {kind} | {caught_by} | {seeds} | {} | | | {token} |\n",
            row.scenario,
            row.events(limit)
        )
    });
    described.collect()
}
