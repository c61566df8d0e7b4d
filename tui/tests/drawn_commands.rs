//! Draws names, options and seeds, and requires of `run` and `sweep`: no panic, one verdict in text and JSON, and no failure within the
//! protocol's fault model.
//!
//! With `ORRERY_ALL`, it draws many more commands. `ORRERY_CASES` sets their number.

use orrery_scenarios::{Catalogue, Override};
use orrery_sim::random::{Domain, Draw, Randomness, StreamId};
use serde_json::Value as Json;

use crate::support::{both, orrery, out};

/// A run of a few seconds, or of a few nodes, has far fewer events. So a run that reaches this budget is flooded.
const EVENT_BUDGET: u64 = 2_000_000;

/// A name with options, and a seed.
struct Command {
    name: String,
    overrides: Vec<Override>,
    seed: u64,
}

impl Command {
    fn draw(number: u64, names: &[&str]) -> Self {
        let draw = &mut Randomness::new(number).at(StreamId::new(Domain::Config, 0, 0), 0);
        let name = pick(names, draw).into();
        let mut settings = vec![format!("event_budget={EVENT_BUDGET}")];
        for _ in 0..=draw.below(3) {
            settings.push(option(draw));
        }
        // A sweep of a name without any fault would add random ones, and so make another run.
        let mut overrides: Vec<Override> = settings.iter().map(|it| it.parse().unwrap()).collect();
        if !overrides.iter().any(Override::gives_faults) {
            overrides.push("random_faults=true".parse().unwrap());
        }
        Self { name, overrides, seed: 1_000_000 + draw.below(1_000_000) }
    }

    /// Runs `verb` with these further words. Returns the exit code, the standard output, and all that a failed test should show.
    fn execute(&self, verb: &str, more: &[&str]) -> (i32, String, String) {
        let mut words = vec![verb.to_string(), self.name.clone()];
        words.extend(self.overrides.iter().map(|change| format!("--set={change}")));
        words.extend(more.iter().map(ToString::to_string));
        let output = orrery(&words.iter().map(String::as_str).collect::<Vec<_>>());
        let shown = format!("orrery {}\n{}", words.join(" "), both(&output));
        (output.status.code().unwrap_or(-1), out(&output), shown)
    }

    /// Whether Orrery has accepted the options, or what is wrong with its results.
    fn check(&self, catalogue: &Catalogue) -> Result<bool, String> {
        let seed = format!("--seed={}", self.seed);
        let (code, _, shown) = self.execute("run", &[&seed]);
        require((0..=3).contains(&code), "it ends without a verdict", &shown)?;
        if code == 2 {
            return Ok(false);
        }
        let (code_of_json, json, shown_json) = self.execute("run", &[&seed, "--json"]);
        require(code_of_json == code, "text and JSON have different exit codes", &shown_json)?;
        let run: Json = serde_json::from_str(&json).unwrap();
        let verdict = run["verdict"].as_str().unwrap();
        let verdict_of_code = ["pass", "fail", "error", "unknown"][usize::try_from(code).unwrap()];
        require(verdict == verdict_of_code, "the exit code has another verdict", &shown)?;
        require(run["events"].as_u64() < Some(EVENT_BUDGET), "it floods", &shown)?;

        let seeds = format!("--seeds={}..{}", self.seed, self.seed + 1);
        let (code_of_sweep, json, shown_sweep) = self.execute("sweep", &[&seeds, "--json"]);
        require([0, 1, 3].contains(&code_of_sweep), "it ends without a verdict", &shown_sweep)?;
        let sweep: Json = serde_json::from_str(&json).unwrap();
        require(sweep["counts"][verdict] == 1, "the sweep has another verdict", &shown_sweep)?;

        if verdict == "fail" {
            let mut overrides = self.overrides.clone();
            overrides.push(format!("seed={}", self.seed).parse().unwrap());
            let outside = catalogue.load(&self.name).unwrap().outside_fault_model(&overrides);
            require(!outside.is_empty(), "it fails within the fault model", &shown)?;
        }
        Ok(true)
    }
}

fn require(is_true: bool, problem: &str, shown: &str) -> Result<(), String> {
    if is_true { Ok(()) } else { Err(format!("{problem}: {shown}")) }
}

fn pick<'a>(choices: &[&'a str], draw: &mut Draw<'_>) -> &'a str {
    choices[draw.below(choices.len() as u64) as usize]
}

/// One option, as the override that it is short for.
fn option(draw: &mut Draw<'_>) -> String {
    let who = pick(&["n1", "n2", "n1,n2", "minority", "majority", "all"], draw);
    let from = draw.below(3_000);
    let when = match draw.below(4) {
        0 => String::from("0s"),
        1 => format!("{from}ms"),
        _ => format!("{from}ms..{}ms", from + 1 + draw.below(3_000)),
    };
    match draw.below(12) {
        0 | 1 => String::from("random_faults=true"),
        2 => String::from("faults.crash=true"),
        3 => format!("faults.crash={who}@{when}"),
        4 => format!("faults.pause={who}@{when}"),
        5 => format!("faults.partition={}@{when}", pick(&["n1", "n2", "minority"], draw)),
        6 => format!("faults.wipe=n2@{from}ms"),
        7 => format!("faults.clock=n2:{}@{when}", pick(&["+5%", "stop", "+500ms", "-1h"], draw)),
        8 => format!("loss={}%", 1 + draw.below(40)),
        9 => format!("link.duplicate={}%", 1 + draw.below(40)),
        10 => format!("latency=1ms..{}ms", 2 + draw.below(200)),
        _ => format!("nodes={}", 1 + draw.below(7)),
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn every_drawn_command_has_one_verdict_and_raises_no_false_alarm() {
    let usual = crate::sample(30, 5_000);
    let count = std::env::var("ORRERY_CASES").map_or(usual, |count| count.parse().unwrap());
    let catalogue = Catalogue::builtin();
    let names = catalogue.base_names();
    let mut accepted = 0;
    let mut problems = vec![];
    for number in 0..count {
        match Command::draw(number, &names).check(&catalogue) {
            Ok(is_accepted) => accepted += u64::from(is_accepted),
            Err(problem) => problems.push(problem),
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
    assert!(accepted > count / 2, "only {accepted} of {count} commands had legal options");
}
