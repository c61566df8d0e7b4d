//! The knobs of a scenario: named values that its strings can use and that `--set` can change.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::document::error::{Problem, Problems};
use crate::document::expression::{
    Evaluated, ExpressionError, Knob, evaluate, mentions_knob, sole_knob,
};
use crate::document::tree::{Table, Text, Tree, Value};
use crate::support::quantity::Quantity;
use orrery_sim::suggest::did_you_mean;

/// Words with another meaning in a token, which also contains the overrides.
const TOKEN_WORDS: [&str; 4] = ["bug", "plan", "compare", "protocol"];

/// The knobs with their values computed.
pub(crate) struct Knobs {
    values: BTreeMap<String, Tree>,
}

impl Knobs {
    /// Reads the table `knobs`. A knob may use earlier ones.
    pub(crate) fn read(table: Option<&Table>, problems: &mut Problems) -> Self {
        let mut knobs = Self { values: BTreeMap::new() };
        for entry in table.map(|table| table.0.as_slice()).unwrap_or_default() {
            let mut value = entry.value.clone();
            if TOKEN_WORDS.contains(&entry.key.as_str()) {
                let message = format!("no variable can be called `{}`", entry.key);
                let help = "this word is reserved in the token of a run: choose another";
                problems.push(Problem::at(&entry.key_place, message).help(help));
            }
            match value.value {
                Value::List(_) | Value::Table(_) => {
                    let message = format!("the variable `{}` is {}", entry.key, value.kind());
                    let help = "a variable is a number, a duration, another text, true or false";
                    problems.push(value.problem(message).help(help));
                }
                _ => knobs.apply(&mut value, problems),
            }
            knobs.values.insert(entry.key.clone(), value);
        }
        knobs
    }

    /// Replaces the knobs in every string of `tree`.
    pub(crate) fn apply(&self, tree: &mut Tree, problems: &mut Problems) {
        match &mut tree.value {
            Value::List(items) => items.iter_mut().for_each(|item| self.apply(item, problems)),
            Value::Table(Table(entries)) => {
                for entry in entries {
                    self.apply(&mut entry.value, problems);
                }
            }
            Value::Text(text) if mentions_knob(&text.text) => {
                let written = text.text.clone();
                match self.value_of(&written) {
                    Ok(value) => {
                        tree.value = value;
                        tree.written = Some(written);
                    }
                    Err(error) => {
                        let problem = tree.problem_in(&error.span, error.message);
                        problems.push(Problem { help: error.help, ..problem });
                    }
                }
            }
            Value::Text(_) | Value::Integer(_) | Value::Decimal(_) | Value::Boolean(_) => {}
        }
    }

    fn value_of(&self, text: &str) -> Result<Value, ExpressionError> {
        if let Some(name) = sole_knob(text) {
            return Ok(self.find(name, 0..text.len())?.value.clone());
        }
        let mut lookup = |name: &str, span: Range<usize>| self.find(name, span).map(as_knob);
        match evaluate(text, &mut lookup)? {
            Evaluated::Text(text) => Ok(Value::Text(Text::computed(text))),
            Evaluated::Quantity(quantity) => typed(quantity)
                .map_err(|error| ExpressionError::new(error.to_string(), 0..text.len())),
        }
    }

    fn find(&self, name: &str, span: Range<usize>) -> Result<&Tree, ExpressionError> {
        self.values.get(name).ok_or_else(|| {
            let names: Vec<&str> = self.values.keys().map(String::as_str).collect();
            let hint = did_you_mean(name, &names, "variables");
            let mut help = format!("{hint}; a variable is declared in `knobs = {{ {name} = .. }}`");
            if !name.contains(char::is_lowercase) {
                help = format!("{help}; for one of the shell, write `${{{name}}}`");
            }
            let error = ExpressionError::new(format!("there is no variable `{name}`"), span);
            ExpressionError { help: Some(help), ..error }
        })
    }
}

fn as_knob(tree: &Tree) -> Knob {
    let quantity = match &tree.value {
        Value::Integer(number) => Quantity::parse(&number.to_string()),
        Value::Decimal(number) => Quantity::parse(number),
        Value::Text(text) => Quantity::parse(&text.text),
        Value::Boolean(flag) => return Knob::Text(flag.to_string()),
        Value::List(_) | Value::Table(_) => None,
    };
    quantity.map_or_else(|| Knob::Text(tree.as_text().unwrap_or_default().into()), Knob::Quantity)
}

/// A quantity as a TOML value.
fn typed(quantity: Quantity) -> Result<Value, crate::support::quantity::ArithmeticError> {
    let text = quantity.exact_text()?;
    Ok(match quantity {
        Quantity::Time(_) => Value::Text(Text::computed(text)),
        Quantity::Number(number) => number.as_whole().map_or(Value::Decimal(text), Value::Integer),
    })
}
