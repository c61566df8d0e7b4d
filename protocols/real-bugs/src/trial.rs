//! Runs the program with one bug: its scripts, a hunt, and sweeps.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::Result;
use crate::bugs::{Bug, SCRIPTS, VARIABLE};

/// The seeds of one turn of a scenario in a sweep.
const TURN: u64 = 25;

#[derive(Clone, Copy)]
enum Switch {
    On,
    Off,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Verdict {
    Pass,
    Fail,
    Unknown,
    Error,
}

/// How a hunt ended.
pub(crate) enum Outcome {
    Nothing,
    Found(Find),
    /// The failing run has another cause.
    AlsoWithout(Find),
}

pub(crate) struct Find {
    pub(crate) time: Duration,
    pub(crate) rule: String,
    /// The length of the story.
    pub(crate) lines: usize,
}

pub(crate) struct Trial<'a> {
    pub(crate) program: &'a Path,
    pub(crate) bug: &'a Bug,
    /// The program runs here, and the hunt writes its failing run here.
    pub(crate) folder: &'a Path,
}

impl Trial<'_> {
    /// Checks that the edits restore the bug: each script fails with the switch on, and passes with it off.
    pub(crate) fn check_scripts(&self, root: &Path) -> Result<()> {
        for script in &self.bug.scripts {
            let path = root.join(SCRIPTS).join(script);
            let path = path.to_string_lossy();
            if self.verdict(Switch::On, &["run", &path])? != Verdict::Fail {
                return Err(format!("{script} does not fail with the bug").into());
            }
            if self.verdict(Switch::Off, &["run", &path])? != Verdict::Pass {
                return Err(format!("{script} does not pass without the bug").into());
            }
        }
        Ok(())
    }

    pub(crate) fn hunt(&self, limit: &str, seed: Option<u64>) -> Result<Outcome> {
        #[derive(Deserialize)]
        struct Hunt {
            found_by: serde_json::Value,
            rule: Option<String>,
            token: Option<String>,
            search_ns: u64,
            story: Option<Vec<String>>,
        }
        let seed = seed.map(|seed| seed.to_string());
        let mut arguments = vec!["hunt", &self.bug.protocol, "--time", limit, "--jobs", "1"];
        arguments.extend(["--out", "found.toml"]);
        arguments.extend(seed.iter().flat_map(|seed| ["--seed", seed]));
        let hunt: Hunt = self.json(Switch::On, &arguments)?;
        if hunt.found_by.is_null() {
            return Ok(Outcome::Nothing);
        }
        let (Some(rule), Some(token), Some(story)) = (hunt.rule, hunt.token, hunt.story) else {
            return Err("the hunt's find lacks its rule, token or story".into());
        };
        let find = Find { time: Duration::from_nanos(hunt.search_ns), rule, lines: story.len() };
        Ok(if self.needs_bug(&token)? { Outcome::Found(find) } else { Outcome::AlsoWithout(find) })
    }

    /// Sweeps the protocol's chaos scenarios in turn from seed 0, with equal shares of the time. Returns the time until a
    /// run fails because of the bug.
    pub(crate) fn sweep(&self, limit: Duration) -> Result<Option<Duration>> {
        #[derive(Deserialize)]
        struct Listed {
            scenario: String,
            protocol: String,
        }
        #[derive(Deserialize)]
        struct Sweep {
            seeds: (u64, u64),
            #[serde(default)]
            failures: Vec<Failure>,
            wall_ns: u64,
        }
        #[derive(Deserialize)]
        struct Failure {
            token: String,
            verdict: Verdict,
        }
        let mut listed: Vec<Listed> = self.json(Switch::Off, &["list"])?;
        listed.retain(|it| it.protocol == self.bug.protocol && it.scenario.contains("chaos"));
        let mut turns: Vec<_> = listed.iter().map(|it| (Duration::ZERO, 0, &it.scenario)).collect();
        let mut total = Duration::ZERO;
        loop {
            let (spent, next, scenario) =
                turns.iter_mut().min().ok_or("the protocol has no chaos scenario")?;
            let seeds = format!("{next}..{}", *next + TURN);
            let arguments =
                ["sweep", scenario, "--seeds", &seeds, "--jobs", "1", "--stop-at-failure"];
            let sweep: Sweep = self.json(Switch::On, &arguments)?;
            *next = sweep.seeds.1;
            *spent += Duration::from_nanos(sweep.wall_ns);
            total += Duration::from_nanos(sweep.wall_ns);
            if limit < total {
                return Ok(None);
            }
            for failure in sweep.failures {
                if failure.verdict == Verdict::Fail && self.needs_bug(&failure.token)? {
                    return Ok(Some(total));
                }
            }
        }
    }

    /// Whether a failing run fails only with the bug. Without it, the verdict may be unknown: a trigger may never fire.
    fn needs_bug(&self, token: &str) -> Result<bool> {
        if self.verdict(Switch::On, &["replay", token])? != Verdict::Fail {
            return Err(format!("{token} does not fail again").into());
        }
        Ok(self.verdict(Switch::Off, &["replay", token])? != Verdict::Fail)
    }

    fn verdict(&self, switch: Switch, arguments: &[&str]) -> Result<Verdict> {
        #[derive(Deserialize)]
        struct Run {
            verdict: Verdict,
        }
        match self.json::<Run>(switch, arguments)?.verdict {
            Verdict::Error => Err(format!("`orrery {}` made no run", arguments.join(" ")).into()),
            verdict => Ok(verdict),
        }
    }

    /// Runs a command with `--json`, and reads its output.
    fn json<T: DeserializeOwned>(&self, switch: Switch, arguments: &[&str]) -> Result<T> {
        let mut command = Command::new(self.program);
        command.current_dir(self.folder).args(arguments).arg("--json");
        match switch {
            Switch::On => command.env(VARIABLE, &self.bug.name),
            Switch::Off => command.env_remove(VARIABLE),
        };
        let output =
            command.output().map_err(|error| format!("{}: {error}", self.program.display()))?;
        serde_json::from_slice(&output.stdout).map_err(|error| {
            let said = String::from_utf8_lossy(&output.stderr);
            format!("`orrery {}` printed no result ({error})\n{said}", arguments.join(" ")).into()
        })
    }
}
