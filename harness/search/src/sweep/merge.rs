//! Merges the parts of a sweep. The result is the same, byte for byte, as that of an undivided sweep.

use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use orrery_run::files::write_atomically;
use orrery_run::text::shell_path;
use orrery_sim::internal::sort_by_key;

use super::program::ProgramFiles;
use super::progress::{ProgressError, Reader, first_line, is_written, line};
use super::report::{SweepReport, SweepResults, Totals};
use super::{Shard, SweepHeader};

/// The files of one range of seeds, by shard.
struct Range {
    seeds: [u64; 2],
    parts: Vec<(PathBuf, Reader)>,
}

/// Adds up the runs of several progress files. Together they must be all parts of one sweep, in any order, and may also
/// cover adjacent ranges of seeds. Writes the progress file of the whole sweep to `out`, if given. At most `shown`
/// failures are described.
///
/// # Errors
/// If parts overlap, are missing or incomplete, or belong to different sweeps: which ones, and what to do. Also if `out` has
/// other runs.
pub fn merge(
    paths: &[PathBuf],
    out: Option<&Path>,
    shown: usize,
) -> Result<(SweepHeader, SweepReport), ProgressError> {
    merge_results(paths, out, shown, "orrery").map(|(header, results)| (header, results.report))
}

/// Like [`merge`], with the results of the properties. The commands that an error proposes begin with `executable`.
///
/// # Errors
/// As [`merge`].
pub fn merge_results(
    paths: &[PathBuf],
    out: Option<&Path>,
    shown: usize,
    executable: &str,
) -> Result<(SweepHeader, SweepResults), ProgressError> {
    let mut ranges = ranges(paths, executable)?;
    let first = ranges.first().and_then(|range| range.parts.first());
    let Some((_, first)) = first else {
        return Err(ProgressError(String::from("there is nothing to merge: name progress files")));
    };
    let seeds = [ranges[0].seeds[0], ranges[ranges.len() - 1].seeds[1]];
    let header = SweepHeader { seeds, shard: Shard::WHOLE, ..first.header.clone() };
    let mut totals = Totals::new(&header, shown);
    let Some(out) = out else {
        add_up(&mut ranges, &header, &mut totals, &mut io::sink(), executable)?;
        return Ok((header.clone(), totals.finish(&header, seeds[1])));
    };
    check_replaceable(out, &header)?;
    let written = write_atomically(out, |file| {
        let mut file = BufWriter::new(file);
        add_up(&mut ranges, &header, &mut totals, &mut file, executable)
            .map_err(io::Error::other)?;
        file.flush()
    });
    written.map_err(|error| match error.downcast::<ProgressError>() {
        Ok(problem) => problem,
        Err(error) => ProgressError::file(out, &error),
    })?;
    Ok((header.clone(), totals.finish(&header, seeds[1])))
}

/// Refuses to replace a file, unless the `merged` sweep has all its runs.
fn check_replaceable(out: &Path, merged: &SweepHeader) -> Result<(), ProgressError> {
    if !out.is_file() {
        return Ok(());
    }
    if is_written(out) {
        return Err(ProgressError::in_use(out));
    }
    let Some(Reader { header: there, .. }) = Reader::open(out)? else { return Ok(()) };
    let [from, to] = there.seeds;
    let has_other_seeds = from < merged.seeds[0] || merged.seeds[1] < to;
    let reason = there.differs_from(merged);
    match reason.or_else(|| has_other_seeds.then(|| format!("covers the seeds {from}..{to}"))) {
        Some(reason) => Err(ProgressError(format!(
            "{} {reason}. Name another file, or remove it first",
            out.display()
        ))),
        None => Ok(()),
    }
}

/// Adds up all runs in the order of their seeds, and writes them to the file.
fn add_up(
    ranges: &mut [Range],
    header: &SweepHeader,
    totals: &mut Totals,
    out: &mut dyn Write,
    executable: &str,
) -> Result<(), ProgressError> {
    let failed = |error: io::Error| ProgressError(format!("cannot write the merged file: {error}"));
    let mut program = ProgramFiles::default();
    for (_, part) in ranges.iter().flat_map(|range| &range.parts) {
        program.0.extend(part.program.0.clone());
    }
    out.write_all(first_line(header, &program).map_err(failed)?.as_bytes()).map_err(failed)?;
    for at in 0..ranges.len() {
        let range = &mut ranges[at];
        let count = range.parts.len();
        for seed in range.seeds[0]..range.seeds[1] {
            let place = (seed - range.seeds[0]) as usize % count;
            let Some(run) = range.parts[place].1.next()? else {
                return Err(unfinished(ranges, executable));
            };
            let run = totals.properties.shortened(run);
            out.write_all(line(&run).map_err(failed)?.as_bytes()).map_err(failed)?;
            totals.add(header, run);
        }
    }
    Ok(())
}

/// The error that lists the incomplete files.
fn unfinished(ranges: &mut [Range], executable: &str) -> ProgressError {
    let mut said = Vec::new();
    for (path, reader) in ranges.iter_mut().flat_map(|range| &mut range.parts) {
        loop {
            match reader.next() {
                Ok(Some(_)) => {}
                Ok(None) => break,
                Err(problem) => return problem,
            }
        }
        let (runs, all) = (reader.runs, reader.header.runs());
        if runs < all {
            let (shown, path, command) =
                (path.display(), shell_path(&*path), reader.header.command(executable));
            said.push(format!(
                "{shown} has {runs} of {all} runs: continue with `{command} --progress {path}`"
            ));
        }
    }
    ProgressError(format!("some runs are still missing.\n{}", said.join("\n")))
}

/// Opens the files and sorts them. Checks that each range has all its shards and that no seed is in two files.
fn ranges(paths: &[PathBuf], executable: &str) -> Result<Vec<Range>, ProgressError> {
    let mut parts: Vec<(PathBuf, Reader)> = Vec::new();
    for path in paths {
        let reader = Reader::open(path)?.ok_or_else(|| {
            ProgressError(format!(
                "{} has no runs yet: run its sweep, or leave it out if it belongs to another",
                path.display()
            ))
        })?;
        if let Some((first, known)) = parts.first()
            && let Some(reason) = reader.header.differs_from(&known.header)
        {
            return Err(ProgressError(format!(
                "{} and {} do not belong together: the first {reason}. Merge runs of one sweep, made by one build",
                path.display(),
                first.display()
            )));
        }
        for (other, known) in &parts {
            if let Some(name) = known.program.conflict_with(&reader.program) {
                return Err(ProgressError(format!(
                    "{} and {} have runs of different versions of the program: {name} differs. Sweep all parts with the same one",
                    other.display(),
                    path.display()
                )));
            }
        }
        parts.push((path.clone(), reader));
    }
    sort_by_key(&mut parts, |(_, reader)| (reader.header.seeds, reader.header.shard));
    let mut ranges: Vec<Range> = Vec::new();
    for (path, reader) in parts {
        let seeds = reader.header.seeds;
        match ranges.last_mut() {
            Some(range) if range.seeds == seeds => range.parts.push((path, reader)),
            _ => ranges.push(Range { seeds, parts: vec![(path, reader)] }),
        }
    }
    ranges.iter().try_for_each(|range| range.check(executable))?;
    ranges.windows(2).try_for_each(|pair| neighbours(&pair[0], &pair[1], executable))?;
    Ok(ranges)
}

impl Range {
    /// Checks that each shard is there exactly once.
    fn check(&self, executable: &str) -> Result<(), ProgressError> {
        let shard = |(_, reader): &(PathBuf, Reader)| reader.header.shard;
        for pair in self.parts.windows(2) {
            let (one, other) = (pair[0].0.display(), pair[1].0.display());
            let (first, second) = (shard(&pair[0]), shard(&pair[1]));
            if first == second {
                let what = if first.is_whole() {
                    String::from("the same seeds")
                } else {
                    format!("shard {first}")
                };
                return Err(ProgressError(format!(
                    "{one} and {other} both have {what}: leave one of them out"
                )));
            }
            if first.count() != second.count() {
                return Err(ProgressError(format!(
                    "{one} is shard {first} and {other} is shard {second} of the same seeds, so they overlap: merge shards of \
                     the same split"
                )));
            }
        }
        let header = &self.parts[0].1.header;
        let is_there = |shard: &Shard| self.parts.iter().any(|part| part.1.header.shard == *shard);
        let all = (1..=header.shard.count()).filter_map(|n| Shard::new(n, header.shard.count()));
        let missing: Vec<String> = all
            .filter(|shard| !is_there(shard))
            .map(|shard| {
                format!(
                    "`{} --progress FILE`",
                    SweepHeader { shard, ..header.clone() }.command(executable)
                )
            })
            .collect();
        if missing.is_empty() {
            return Ok(());
        }
        let there: Vec<String> =
            self.parts.iter().map(|(path, _)| path.display().to_string()).collect();
        Err(ProgressError(format!(
            "{} of {} shards are missing beside {}: name their files too, or make them with\n{}",
            missing.len(),
            header.shard.count(),
            there.join(", "),
            missing.join("\n")
        )))
    }

    fn name(&self) -> String {
        let [from, to] = self.seeds;
        format!("{} ({from}..{to})", self.parts[0].0.display())
    }
}

/// Checks that the next range starts where this one ends.
fn neighbours(one: &Range, next: &Range, executable: &str) -> Result<(), ProgressError> {
    let (end, start) = (one.seeds[1], next.seeds[0]);
    let (a, b) = (one.name(), next.name());
    match end.cmp(&start) {
        std::cmp::Ordering::Equal => Ok(()),
        std::cmp::Ordering::Greater => Err(ProgressError(format!(
            "{a} and {b} have seeds in common: leave one of them out, or merge parts that do not overlap"
        ))),
        std::cmp::Ordering::Less => Err(ProgressError(format!(
            "the seeds {end}..{start} between {a} and {b} are missing: name their file too, or sweep them with \
             `{} --progress FILE`",
            SweepHeader {
                seeds: [end, start],
                shard: Shard::WHOLE,
                ..one.parts[0].1.header.clone()
            }
            .command(executable)
        ))),
    }
}
