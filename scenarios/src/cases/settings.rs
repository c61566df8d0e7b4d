//! The settings that a scenario offers, and the numbers that show their effect.
//!
//! They belong to the `Scenario`, not to the `Case`. A choice is a list of overrides, so tokens and links need no new
//! concept.

use orrery_harness::{Registry, Subject};
use orrery_run::spec::{Case, RunOptions};
use orrery_run::text::one_line;
use orrery_run::verdict::Report;
use orrery_search::sweep::Column;
use orrery_sim::suggest::did_you_mean;
use serde::{Serialize, Serializer};

use crate::cases::compare::COMPARE;
use crate::cases::experiment::builtin_registry;
use crate::cases::overrides::{Override, value_in};
use crate::cases::scenario::Scenario;
use crate::document::error::{Problem, Problems};
use crate::format::read::settings::{MAX_OFFERED, Offer, default_label};
use crate::support::digits::significant;

/// A value that a scenario invites people to change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Setting {
    /// The key, as for `--set`.
    pub key: String,
    /// What people read in its place.
    pub label: String,
    /// The offered values, and after them that of the run if it is not offered.
    pub choices: Vec<Choice>,
    /// The index of the run's value.
    pub current: usize,
}

/// One value of a [`Setting`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Choice {
    /// The value, as for `--set`.
    pub value: String,
    /// What people read in its place: `on`, `off`, `90s`.
    pub label: String,
    /// All overrides of the run that has this value and is otherwise unchanged.
    #[serde(serialize_with = "as_arguments")]
    pub overrides: Vec<Override>,
}

fn as_arguments<S: Serializer>(overrides: &[Override], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(overrides.iter().map(ToString::to_string))
}

impl Setting {
    /// The value of the run.
    pub fn chosen(&self) -> &Choice {
        &self.choices[self.current]
    }

    /// The value after that of the run. The first follows the last.
    pub fn next(&self) -> &Choice {
        &self.choices[(self.current + 1) % self.choices.len()]
    }
}

/// A statistic of a run that shows the effect of the settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Number {
    /// The name of the statistic.
    pub stat: String,
    /// What people read in its place.
    pub label: String,
    /// The value with its unit, or `none` if the run has not measured it.
    pub text: String,
}

/// What a whole run comes to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Outcome {
    /// The numbers that its scenario names.
    pub numbers: Vec<Number>,
    /// Its report. The effect of some settings is another verdict.
    #[serde(skip)]
    pub report: Report,
}

impl Scenario {
    /// The settings that it offers, with their values under `overrides`.
    pub fn settings(&self, overrides: &[Override]) -> Vec<Setting> {
        self.header().settings.iter().map(|offer| self.setting(offer, overrides)).collect()
    }

    /// The title of a run with `overrides`. Other settings can make the scenario's title false, so they replace it.
    pub fn title_with(&self, overrides: &[Override]) -> String {
        if overrides.is_empty() {
            return self.title().into();
        }
        let changed = self.settings(overrides).into_iter().filter(|setting| setting.current > 0);
        let words: Vec<_> =
            changed.map(|it| format!("{}: {}", it.label, it.chosen().label)).collect();
        if crate::cases::catalogue::is_builtin(self.name(), self.text())
            && words.is_empty()
            && self.is_off_script(&builtin_registry(), overrides)
        {
            return format!("{} with your changes", self.name());
        }
        if words.is_empty() {
            return self.title().into();
        }
        format!("{} with {}", self.name(), words.join(", "))
    }

    pub(crate) fn setting(&self, offer: &Offer, overrides: &[Override]) -> Setting {
        let key = &offer.key.name;
        let (mut own, mut others): (Vec<_>, Vec<_>) =
            overrides.iter().cloned().partition(|change| change.sets(key));
        // An override of `nodes` also sets the variable that counts them, and takes precedence.
        if self.counts_nodes_with(key) {
            own.extend(others.extract_if(.., |change| change.sets("nodes")));
        }
        let mut values: Vec<String> = offer.values.iter().map(|value| value.0.clone()).collect();
        let default = self.written(key, &others).unwrap_or_else(|| values[0].clone());
        let now = own.last().map_or_else(|| default.clone(), Override::unquoted);
        for value in [&default, &now] {
            if !values.contains(value) {
                values.push(value.clone());
            }
        }
        let current = values.iter().position(|value| *value == now).unwrap_or(0);
        let choice = |value: String| {
            let label = match value.as_str() {
                "true" => String::from("on"),
                "false" => String::from("off"),
                other => one_line(other),
            };
            let change =
                (value != default).then(|| Override { key: key.clone(), value: value.clone() });
            Choice { value, label, overrides: others.iter().cloned().chain(change).collect() }
        };
        let choices = values.into_iter().map(choice).collect();
        Setting { key: key.clone(), label: offer.key.label.clone(), choices, current }
    }

    /// The value of `key` in the file. It can depend on `others`, which may select an entry of a comparison.
    fn written(&self, key: &str, others: &[Override]) -> Option<String> {
        if key == COMPARE {
            return self.compared().into_iter().next();
        }
        value_in(&self.document_with(others), key)?.as_argument()
    }

    /// Whether it names any statistics, in `numbers` or in `check.stats`.
    pub fn has_numbers(&self) -> bool {
        !self.header().numbers.is_empty()
            || value_in(&self.document_with(&[]), "check.stats.0").is_some()
    }

    /// The numbers of the run of `case`, which has ended with `report`. Without `numbers` in the file, they are the first
    /// three of `check.stats`.
    #[expect(
        clippy::float_arithmetic,
        clippy::cast_precision_loss,
        reason = "an integer becomes a printed decimal here"
    )]
    pub fn numbers(&self, subject: &Subject, case: &Case, report: &Report) -> Vec<Number> {
        let columns = Column::all(subject, &case.parameters);
        let text = |stat: &str| {
            let unit = &columns.iter().find(|column| column.name == stat)?.unit;
            let measured = report.stats.get(stat)?;
            let value = significant(measured.value as f64 / measured.scale as f64, 3, 0);
            Some(format!("{value} {unit}").trim_end().to_string())
        };
        let number = |stat: &str, label| Number {
            stat: stat.into(),
            label,
            text: text(stat).unwrap_or_else(|| String::from("none")),
        };
        let named = &self.header().numbers;
        if named.is_empty() {
            let stats = case.checks.statistics.iter().take(MAX_OFFERED);
            return stats.map(|stat| number(stat, default_label(stat))).collect();
        }
        named.iter().map(|named| number(&named.name, named.label.clone())).collect()
    }

    /// Makes the whole run of `case`, and returns its [numbers](Self::numbers).
    ///
    /// # Errors
    /// Returns the reason if the protocol refuses the case.
    pub fn measure(&self, subject: &Subject, case: &Case) -> Result<Outcome, String> {
        let report =
            subject.run(case, &RunOptions::default()).map_err(|error| error.to_string())?;
        Ok(Outcome { numbers: self.numbers(subject, case, &report), report })
    }

    /// Reports unknown statistics, and offered values that make no case. `case` is the one without overrides.
    pub(crate) fn check_settings(&self, registry: &Registry, case: &Case, problems: &mut Problems) {
        let Some(subject) = registry.get(&case.protocol) else { return };
        for number in &self.header().numbers {
            let columns = Column::all(subject, &case.parameters);
            let known: Vec<&str> = columns.iter().map(|column| &*column.name).collect();
            if !known.contains(&&*number.name) {
                let message = format!("there is no statistic `{}`", number.name);
                let help = did_you_mean(&number.name, &known, "statistics of this protocol");
                problems.push(Problem::at(&number.place, message).help(help));
            }
        }
        for offer in &self.header().settings {
            if let Err(problem) = self.check_offer(offer, registry, case) {
                problems.push(*problem);
            }
        }
    }

    fn check_offer(
        &self,
        offer: &Offer,
        registry: &Registry,
        own: &Case,
    ) -> Result<(), Box<Problem>> {
        let key = &offer.key.name;
        // No value stands for an absent parameter, so the first one only describes what applies then.
        let is_absent = own.parameters.get(key).is_some_and(serde_json::Value::is_null);
        for (index, (value, place)) in offer.values.iter().enumerate().skip(is_absent.into()) {
            let change = Override { key: key.clone(), value: value.clone() };
            let case = self.case(registry, Some(own.seed), &[change], &own.bugs);
            let case = case.map_err(|errors| {
                let error = &errors.errors()[0];
                let message = format!("`{key}={value}` cannot be set: {}", error.message());
                Problem { help: error.help().map(String::from), ..Problem::at(place, message) }
            })?;
            let stands_for_default = index == 0 && self.written(key, &[]).is_none();
            let case = Case { token: own.token.clone(), ..case };
            // A case has no `==`.
            if stands_for_default && format!("{case:?}") != format!("{own:?}") {
                let message = format!("`{key}` is not `{value}` in this scenario");
                let help = "begin `values` with the value that applies without `--set`";
                return Err(Problem::at(place, message).help(help).into());
            }
        }
        Ok(())
    }
}
