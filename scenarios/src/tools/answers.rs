//! Known answers: tables of statistics from papers and formulas, which can be compared with measurements.

use serde::Deserialize;

/// The tables that come with Orrery, by family.
const BUILTIN: &[(&str, &str)] = &[
    ("engine", include_str!("../../answers/engine.toml")),
    ("raft", include_str!("../../answers/raft.toml")),
    ("gossip", include_str!("../../answers/gossip.toml")),
    ("swim", include_str!("../../answers/swim.toml")),
    ("commit", include_str!("../../answers/commit.toml")),
    ("coordination", include_str!("../../answers/coordination.toml")),
    ("broadcast", include_str!("../../answers/broadcast.toml")),
    ("clocks", include_str!("../../answers/clocks.toml")),
    ("byzantine", include_str!("../../answers/byzantine.toml")),
    ("compute", include_str!("../../answers/compute.toml")),
    ("ledger", include_str!("../../answers/ledger.toml")),
    ("peers", include_str!("../../answers/peers.toml")),
    ("store", include_str!("../../answers/store.toml")),
    ("service", include_str!("../../answers/service.toml")),
];

/// A table from a paper or a formula, with the settings that reproduce it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AnswerTable {
    /// The title of the table.
    pub title: String,
    /// The source of the numbers.
    pub source: String,
    /// The scenario that measures the statistics.
    pub scenario: String,
    /// The number of runs. Their seeds start at 0.
    pub runs: u64,
    /// The settings for all rows.
    #[serde(default)]
    pub set: Vec<String>,
    /// The statistics that are compared, in the order of the cells.
    pub columns: Vec<String>,
    /// Whether a run can only have the values 0 and 1. The comparison then uses the binomial distribution, which also
    /// works if a 1 is very rare.
    #[serde(default)]
    pub is_proportion: bool,
    /// The rows.
    pub rows: Vec<AnswerRow>,
}

/// One row of a table.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AnswerRow {
    /// The settings for this row.
    pub set: Vec<String>,
    /// The known means of the statistics, as decimals. The last digit counts as rounded, and whole numbers as exact. An
    /// empty cell is not compared.
    pub answers: Vec<String>,
    /// The values printed in the paper, if they differ.
    #[serde(default)]
    pub paper: Vec<String>,
}

/// The tables of one file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    table: Vec<AnswerTable>,
}

impl AnswerTable {
    /// The tables that come with Orrery, by family, in the order in which they are printed.
    ///
    /// # Panics
    /// Never panics, because a test reads these tables.
    pub fn builtin() -> Vec<(&'static str, Vec<Self>)> {
        let read = |text| Self::read(text).unwrap_or_else(|error| unreachable!("{error}"));
        BUILTIN.iter().map(|(family, text)| (*family, read(text))).collect()
    }

    /// Parses the tables in the text of a file.
    ///
    /// # Errors
    /// Returns an error if the text is not valid TOML or not a list of tables, with the line and column, or if a row
    /// does not have one cell for each column.
    pub fn read(text: &str) -> Result<Vec<Self>, String> {
        let file: File = toml::from_str(text).map_err(|error| error.to_string())?;
        for table in &file.table {
            table.check()?;
        }
        Ok(file.table)
    }

    fn check(&self) -> Result<(), String> {
        for row in &self.rows {
            let (cells, columns) = (row.answers.len(), self.columns.len());
            let point = row.set.join(" ");
            if cells != columns || columns < row.paper.len() {
                return Err(format!(
                    "`{}`, {point}: there are {cells} answers for {columns} columns: write one for each, \"\" where none is judged",
                    self.title
                ));
            }
            for answer in row.answers.iter().filter(|answer| !answer.is_empty()) {
                if Answer::read(answer).is_none() {
                    return Err(format!(
                        "`{}`, {point}: `{answer}` is not a decimal number: write it as in `0.0523`",
                        self.title
                    ));
                }
            }
        }
        Ok(())
    }

    /// The settings of a row, those of the whole table first.
    pub fn settings<'a>(&'a self, row: &'a AnswerRow) -> impl Iterator<Item = &'a str> {
        self.set.iter().chain(&row.set).map(String::as_str)
    }
}

/// A decimal number. Its digits determine its precision.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Answer {
    /// The value.
    pub value: f64,
    /// Half a unit of its last digit; 0 for a whole number.
    pub rounding: f64,
}

impl Answer {
    /// Parses the number; `None` if it is not one.
    #[expect(clippy::float_arithmetic, reason = "what is measured is a decimal, too")]
    pub fn read(text: &str) -> Option<Self> {
        let value = text.parse::<f64>().ok().filter(|value| value.is_finite())?;
        let places = text.split_once('.').map_or(0, |(_, places)| places.len());
        let rounding = if places == 0 { 0.0 } else { (0..places).fold(0.5, |half, _| half / 10.0) };
        Some(Self { value, rounding })
    }
}
