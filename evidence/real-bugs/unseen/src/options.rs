//! The command line.

use orrery_harness::hunt::Method;

use crate::Result;

pub const USAGE: &str = "\
Usage: unseen [OPTIONS]

  --events N        The events of each hunt [default: 2000000]
  --seeds A,B,..    Hunt once with each of these seeds [default: 1]
  --method A,B,..   Search only with these methods [default: all but exhaustive]
  --only TEXT       Only versions whose name contains this text
  --correct         Also hunt in the correct versions
  --at-least N      Fail if a seed finds fewer mistakes";

pub struct Options {
    pub events: u64,
    pub seeds: Vec<u64>,
    pub methods: Vec<Method>,
    pub only: String,
    pub correct: bool,
    pub at_least: u64,
}

impl Options {
    pub fn parse(mut arguments: impl Iterator<Item = String>) -> Result<Self> {
        let mut options = Self {
            events: 2_000_000,
            seeds: vec![1],
            methods: vec![],
            only: String::new(),
            correct: false,
            at_least: 0,
        };
        while let Some(option) = arguments.next() {
            let mut value = || arguments.next().ok_or_else(|| format!("{option} needs a value"));
            match option.as_str() {
                "--events" => options.events = number(&value()?)?,
                "--seeds" => options.seeds = list(&value()?, number)?,
                "--method" => options.methods = list(&value()?, method)?,
                "--only" => options.only = value()?,
                "--correct" => options.correct = true,
                "--at-least" => options.at_least = number(&value()?)?,
                _ => return Err(format!("`{option}` is not an option\n\n{USAGE}").into()),
            }
        }
        Ok(options)
    }
}

fn list<T>(text: &str, parse: fn(&str) -> Result<T>) -> Result<Vec<T>> {
    text.split(',').map(parse).collect()
}

fn number(text: &str) -> Result<u64> {
    text.replace('_', "").parse().map_err(|_| format!("`{text}` is not a whole number").into())
}

fn method(word: &str) -> Result<Method> {
    let all = || Method::ALL.iter().copied();
    all().find(|method| method.word() == word).ok_or_else(|| {
        let words: Vec<_> = all().map(Method::word).collect();
        format!("`{word}` is not a method: choose from {}", words.join(", ")).into()
    })
}
