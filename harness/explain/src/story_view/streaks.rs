//! Merges the bars of many like units, so that a timeline with fifty transactions stays calm.
//!
//! A *streak* is units of one kind that follow each other without a long gap, and share a bar. Its label is their
//! noun, and its outcome counts theirs: `transactions`, `8 aborted, 2 committed`. The counts are in the outcome because
//! a timeline that hides the future drops the outcomes of unfinished bars.

use orrery_sim::figure::Tone;
use orrery_sim::{Duration, SimTime};

use super::timeline::Bar;

/// Up to this many units keep their own bars, with their names.
const MAX_SINGLE_BARS: usize = 6;
/// A time is *long* if fewer than so many of it fit into the run. That is about seven columns of a small terminal.
const LONG_TIMES_PER_RUN: u64 = 10;
/// The fewest units in a row with one outcome that are more than chance.
const MIN_PHASE: usize = 4;
/// A unit is *slow* if it takes more than so many times as long as the median unit, and more than half a long time.
const SLOW_FACTOR: u64 = 4;

/// One unit, from its first step to its outcome.
pub(super) struct UnitBar {
    pub from: SimTime,
    pub until: SimTime,
    /// Its name, such as `tx1`.
    pub name: String,
    /// What several of its kind are called, such as `transactions`.
    pub plural: String,
    pub ending: Ending,
    /// The value that it has chosen, if it is a ballot that has succeeded.
    pub chosen_value: Option<String>,
}

/// How a unit ends.
#[derive(PartialEq, Eq)]
pub(super) struct Ending {
    pub words: String,
    pub tone: Tone,
    /// Whether its nodes have decided differently.
    pub is_split: bool,
}

impl UnitBar {
    fn nanos(&self) -> u64 {
        self.until.since(self.from).as_nanos()
    }
}

/// The bars for the units of a run of this length, in the order of their beginnings.
pub(super) fn merge(mut units: Vec<UnitBar>, run_length: Duration) -> Vec<Bar> {
    units.sort_by_key(|unit| unit.from);
    let long = Duration::from_nanos(run_length.as_nanos() / LONG_TIMES_PER_RUN);
    let mut bars = vec![];
    if units.len() > MAX_SINGLE_BARS {
        bars.extend(take_ballots_after_choice(&mut units));
    }
    let streaks = if units.len() > MAX_SINGLE_BARS {
        find_streaks(units, long)
    } else {
        units.into_iter().map(Streak::of).collect()
    };
    bars.extend(streaks.iter().map(Streak::bar));
    bars.sort_by_key(|bar| bar.from);
    bars
}

/// Takes out the ballots that begin after a value is chosen, and makes one bar of them.
///
/// Ballot 1.n2 chooses blue at 0.5s. Clients go on asking, and 47 more ballots follow, which either fail or choose blue
/// again. None of them changes anything. If one chose another value, that would be the point of the run, and all stay.
fn take_ballots_after_choice(units: &mut Vec<UnitBar>) -> Option<Bar> {
    let choices = || units.iter().filter(|unit| unit.chosen_value.is_some());
    let first_choice = choices().min_by_key(|unit| unit.until)?;
    let value = first_choice.chosen_value.clone()?;
    if choices().any(|unit| unit.chosen_value != first_choice.chosen_value) {
        return None;
    }
    let first_later = units.partition_point(|unit| unit.from <= first_choice.until);
    if units.len() - first_later < 2 {
        return None;
    }
    let later = units.split_off(first_later);
    let until = later.iter().map(|unit| unit.until).max()?;
    let label = format!("more {}", later[0].plural);
    let outcome = Some((format!("{value} stays chosen"), Tone::Good));
    Some(Bar { outcome, ..Bar::new([later[0].from, until], label, Tone::Plain) })
}

/// Groups the units. A split unit stays alone, and slow units are grouped apart from the others.
///
/// Forty transactions take 50 ms each, and tx7 is blocked for two seconds. A common bar would hide the blocking.
fn find_streaks(units: Vec<UnitBar>, long: Duration) -> Vec<Streak> {
    let mut lengths: Vec<u64> = units.iter().map(UnitBar::nanos).collect();
    lengths.sort_unstable();
    let median = lengths[lengths.len() / 2];
    let max_usual_nanos = median.saturating_mul(SLOW_FACTOR).max(long.as_nanos() / 2);

    let mut streaks = vec![];
    let mut slow = vec![];
    let mut usual = vec![];
    for unit in units {
        if unit.ending.is_split {
            streaks.push(Streak::of(unit));
        } else if unit.nanos() > max_usual_nanos {
            slow.push(Streak::of(unit));
        } else {
            usual.push(Streak::of(unit));
        }
    }
    streaks.extend(join(slow, long, Streak::ends_like));
    // Commits before a partition and aborts during it are two bars. Commits and aborts that take turns are one.
    let alike = join(usual, long, Streak::ends_like);
    let take_turns = |earlier: &Streak, later: &Streak| {
        (earlier.is_mixed() || earlier.is_brief(long)) && later.is_brief(long)
    };
    streaks.extend(join(alike, long, take_turns));
    streaks
}

/// Joins each streak to the last one of its kind, if there is no `long` gap between them and if they `belong_together`.
fn join(
    streaks: Vec<Streak>,
    long: Duration,
    belong_together: impl Fn(&Streak, &Streak) -> bool,
) -> Vec<Streak> {
    let mut joined: Vec<Streak> = vec![];
    for mut streak in streaks {
        let last_of_kind = joined.iter_mut().rfind(|earlier| earlier.plural() == streak.plural());
        match last_of_kind {
            Some(earlier)
                if earlier.gap_before(&streak) <= long && belong_together(earlier, &streak) =>
            {
                earlier.until = earlier.until.max(streak.until);
                earlier.units.append(&mut streak.units);
            }
            _ => joined.push(streak),
        }
    }
    joined
}

/// One or more units that share a bar.
struct Streak {
    from: SimTime,
    until: SimTime,
    units: Vec<UnitBar>,
}

impl Streak {
    fn of(unit: UnitBar) -> Self {
        Self { from: unit.from, until: unit.until, units: vec![unit] }
    }

    fn plural(&self) -> &str {
        &self.units[0].plural
    }

    /// Whether it has too few units, or lasts too short a time, to be a phase of the run.
    fn is_brief(&self, long: Duration) -> bool {
        self.units.len() < MIN_PHASE || self.until.since(self.from) < long
    }

    fn gap_before(&self, later: &Self) -> Duration {
        later.from.since(self.until.min(later.from))
    }

    fn ends_like(&self, other: &Self) -> bool {
        self.units[0].ending == other.units[0].ending
    }

    fn is_mixed(&self) -> bool {
        self.units.iter().any(|unit| unit.ending != self.units[0].ending)
    }

    fn bar(&self) -> Bar {
        let first = &self.units[0];
        let bar = |label: &str, words: String, tone| Bar {
            outcome: Some((words, tone)),
            ..Bar::new([self.from, self.until], label.into(), Tone::Plain)
        };
        if self.units.len() == 1 {
            return bar(&first.name, first.ending.words.clone(), first.ending.tone);
        }
        let tone = if self.is_mixed() { Tone::Plain } else { first.ending.tone };
        bar(&first.plural, self.count_endings(), tone)
    }

    /// How many units end in each way, in the order in which the endings first come: `8 aborted, 2 committed`.
    fn count_endings(&self) -> String {
        let mut endings: Vec<&str> = vec![];
        for unit in &self.units {
            if !endings.contains(&unit.ending.words.as_str()) {
                endings.push(&unit.ending.words);
            }
        }
        let with_count = |words: &&str| {
            let count = self.units.iter().filter(|unit| unit.ending.words == *words).count();
            format!("{count} {words}")
        };
        endings.iter().map(with_count).collect::<Vec<_>>().join(", ")
    }
}
