//! `--plot`: statistics of many runs, as histograms and lines.

mod svg;
mod text;

use std::collections::BTreeMap;
use std::path::PathBuf;

use orrery_explain::figure::{decimal, range};
use orrery_run::files::write_file;
use orrery_search::sweep::Column;

use super::output::Output;
use super::output_files::{cannot_write, exit_after_writing};
use super::resolve::Resolved;
use super::{CliError, Exit};

/// The most bars of a histogram.
const BINS: i128 = 30;

#[derive(Debug, clap::Args)]
#[group(skip)]
pub(super) struct Options {
    /// Draw this statistic over the runs. `compare --vary` takes several, such as p99,goodput
    #[arg(long, value_name = "STATISTIC", conflicts_with = "json")]
    pub plot: Option<String>,
    /// With --plot: also write the drawing to this file
    #[arg(long, value_name = "FILE", requires = "plot")]
    pub svg: Option<PathBuf>,
}

/// How many runs had each value.
pub(super) type Counts = BTreeMap<i64, u64>;

/// Named series of values at the same, evenly spaced places.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Plot {
    title: String,
    /// Bars show one series. Lines show any number.
    has_bars: bool,
    places: Vec<String>,
    series: Vec<(String, Vec<Option<i64>>)>,
    /// The divisor of the values for display.
    scale: u64,
}

impl Options {
    /// The statistics to draw. One of the `runs` must report each.
    pub(super) fn statistics<'a>(
        &self,
        runs: impl IntoIterator<Item = &'a Resolved>,
        takes_several: bool,
    ) -> Result<Vec<Column>, CliError> {
        let Some(names) = &self.plot else { return Ok(vec![]) };
        if names.contains(',') && !takes_several {
            let text = "only `compare --vary` draws several statistics: give --plot one";
            return Err(CliError::Input(text.into()));
        }
        let all = runs.into_iter().flat_map(|run| Column::all(&run.subject, &run.case.parameters));
        let known: BTreeMap<_, _> = all.map(|column| (column.name.clone(), column)).collect();
        let find = |name: &str| {
            let found = known.values().find(|column| column.name.eq_ignore_ascii_case(name));
            found.cloned().ok_or_else(|| {
                let names = known.keys().cloned().collect::<Vec<_>>().join(", ");
                CliError::Input(format!(
                    "`{name}` is not a statistic here: --plot takes one of {names}"
                ))
            })
        };
        names.split(',').map(str::trim).map(find).collect()
    }

    /// Prints the plots, and writes their file. `exit` is the result of the runs.
    pub(super) fn show(
        &self,
        plots: &[Plot],
        exit: Exit,
        output: &mut Output,
    ) -> Result<Exit, CliError> {
        if plots.is_empty() {
            let name = self.plot.as_deref().unwrap_or_default();
            return Err(CliError::Input(format!(
                "no run has a value of `{name}`: plot another statistic"
            )));
        }
        let is_ascii = orrery_debugger::Options::from_environment().ascii;
        for plot in plots {
            output.line("")?;
            for line in text::lines(plot, is_ascii) {
                output.line(format!("  {line}").trim_end())?;
            }
        }
        let Some(path) = &self.svg else { return Ok(exit) };
        let written = write_file(path, svg::file(plots)).map_err(|error| cannot_write(path, error));
        if written.is_ok() {
            output.line(format!("  drawn in {}", path.display()))?;
        }
        exit_after_writing(exit, written, output)
    }
}

/// The name of a statistic with its unit.
pub(super) fn title(name: &str, unit: &str) -> String {
    if unit.is_empty() { name.into() } else { format!("{name} ({unit})") }
}

impl Plot {
    /// One histogram for each entry, all with the same bins, and then their cumulative distributions.
    pub(super) fn distributions(statistic: &Column, entries: &[(&str, &Counts)]) -> Vec<Self> {
        let values =
            || entries.iter().flat_map(|(_, runs)| runs.keys()).map(|value| i128::from(*value));
        let Some((low, high)) = values().min().zip(values().max()) else { return vec![] };
        let mut round = (0..20).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_i128.pow(power)));
        let fits = |width: &i128| high.div_euclid(*width) - low.div_euclid(*width) < BINS;
        let width = round.find(fits).expect("the last width exceeds every value");
        let bins = low.div_euclid(width)..=high.div_euclid(width);
        let places: Vec<String> =
            bins.clone().map(|bin| exact(bin * width, statistic.scale)).collect();
        let plot = |title, has_bars, series| Self {
            title,
            has_bars,
            places: places.clone(),
            series,
            scale: 1,
        };
        let what = title(&statistic.name, &statistic.unit);
        let (mut plots, mut shares) = (vec![], vec![]);
        for (name, counts) in entries {
            let up_to = |bin: i128| -> i64 {
                let below =
                    counts.iter().take_while(|(value, _)| i128::from(**value) < (bin + 1) * width);
                below.map(|(_, runs)| runs.cast_signed()).sum()
            };
            let bars = bins.clone().map(|bin| Some(up_to(bin) - up_to(bin - 1))).collect();
            let title = format!("{name}: runs by {what}");
            plots.push(plot(title, true, vec![(String::from(*name), bars)]));
            let share = bins.clone().map(|bin| (100 * up_to(bin)).checked_div(up_to(*bins.end())));
            shares.push((String::from(*name), share.collect()));
        }
        plots.push(plot(format!("cumulative % of runs by {what}"), false, shares));
        plots
    }

    /// One line for each entry: its mean at each value of the setting `key`.
    #[expect(clippy::float_arithmetic, clippy::cast_precision_loss, reason = "a drawn decimal")]
    pub(super) fn means(
        statistic: &Column,
        (key, values): (&str, &[String]),
        entries: &[(&str, Option<f64>)],
    ) -> Vec<Self> {
        // A mean of small counts keeps three decimals.
        let scale = statistic.scale.saturating_mul(1_000);
        let mean =
            |(_, mean): &(&str, Option<f64>)| mean.map(|mean| (mean * scale as f64).round() as i64);
        let line = |points: &[(&str, Option<f64>)]| {
            (points[0].0.to_string(), points.iter().map(mean).collect())
        };
        let plot = Self {
            title: format!("mean of {} by {key}", title(&statistic.name, &statistic.unit)),
            has_bars: false,
            places: values.to_vec(),
            series: entries.chunks(values.len()).map(line).collect(),
            scale,
        };
        if entries.iter().all(|(_, mean)| mean.is_none()) { vec![] } else { vec![plot] }
    }

    /// The range of the vertical axis, and its bounds as text, the upper one first.
    fn axis(&self) -> ((i64, i64), [String; 2]) {
        let all: Vec<_> = self.series.iter().flat_map(|(_, values)| values.clone()).collect();
        let (low, high) = range(&all);
        ((low, high), [high, low].map(|bound| decimal(bound, self.scale)))
    }
}

/// The bound of a bin. Neighbouring bounds may differ only in a late digit.
#[expect(clippy::float_arithmetic, clippy::cast_precision_loss, reason = "a printed decimal")]
fn exact(value: i128, scale: u64) -> String {
    (value as f64 / scale as f64).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delay() -> Column {
        Column { name: "delay".into(), scale: 10, unit: "ms".into() }
    }

    #[test]
    fn histograms_share_round_bins_and_count_every_run_once() {
        let (one, other) = (Counts::from([(-1, 1), (0, 2), (4, 1)]), Counts::from([(100, 5)]));
        let plots = Plot::distributions(&delay(), &[("one", &one), ("other", &other)]);
        assert_eq!(plots[0].places[..3], ["-0.5", "0", "0.5"]);
        assert_eq!(plots[0].series[0].1[..3], [1, 3, 0].map(Some));
        assert_eq!(plots[1].series[0].1.last(), Some(&Some(5)));
        assert_eq!(plots[2].series[0].1[..2], [25, 100].map(Some));
        assert_eq!(Plot::distributions(&delay(), &[("none", &Counts::new())]), []);
    }

    #[test]
    fn a_line_has_the_means_and_a_gap_where_no_run_has_a_value() {
        let values = [String::from("3"), String::from("<5>")];
        let plots =
            Plot::means(&delay(), ("nodes", &values), &[("a&b", Some(0.125)), ("a&b", None)]);
        assert_eq!(plots[0].series[0].1, [Some(1_250), None]);
        assert!(text::lines(&plots[0], true)[1].trim_start().starts_with("0.125|"));
        assert!(roxmltree::Document::parse(&svg::file(&plots)).is_ok());
    }
}
