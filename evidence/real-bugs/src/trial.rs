//! Runs the program with one bug: its scripts, a hunt, and sweeps.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::bugs::{Bug, NO_ASSERTIONS, SCRIPTS, VARIABLE, one_line_settings};
use crate::{Options, Result, root};

/// The seeds of one turn of a scenario in a sweep.
const TURN: u64 = 25;
/// The scenario of an assignment that is searched, and the option that names the solution.
const ASSIGNMENT: [&str; 3] = ["chaos.toml", "--bin", "python3 node.py"];
/// The settings that the handout of Raft names.
const RAFT_WORLDS: [&str; 3] = [
    "--vary=nodes=3,5",
    "--vary=parameters.config.max_entries=1,8",
    "--vary=parameters.config.snapshot_after=0,2",
];

#[derive(Clone, Copy)]
enum Switch {
    On,
    Off,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Checks {
    All,
    WithoutAssertions,
    OneLine,
}

/// A check that some columns lack, and without which a bug's scripts do not fail.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    Assertion,
    Goal,
    /// The bug is a student's mistake, which the assignment's checker judges.
    Checker,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Verdict {
    Pass,
    Fail,
    Unknown,
    Error,
}

#[derive(Deserialize)]
struct Run {
    verdict: Verdict,
    digest: String,
    #[serde(default)]
    goals: Vec<serde_json::Value>,
}

/// How a hunt ended.
pub(crate) enum Outcome {
    /// No run failed. The hunt listed these kinds of suspect, and does not list them without the bug.
    Nothing(Vec<String>),
    Found(Find),
    /// The failing run has another cause.
    AlsoWithout(Find),
}

impl Outcome {
    /// The find, if the bug caused it.
    pub(crate) fn find(&self) -> Option<&Find> {
        match self {
            Self::Found(find) => Some(find),
            Self::Nothing(_) | Self::AlsoWithout(_) => None,
        }
    }
}

pub(crate) struct Find {
    pub(crate) events: u64,
    pub(crate) method: String,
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
    pub(crate) checks: Checks,
}

impl Trial<'_> {
    /// Copies what the solution of an assignment needs to run.
    pub(crate) fn copy_assignment(&self) -> Result<()> {
        let Some(name) = &self.bug.assignment else { return Ok(()) };
        let tests = root().join("course/assignments").join(name).join("tests");
        let library = root().join("process/libraries/python");
        for (folder, file) in
            [(&tests, "chaos.toml"), (&tests, "check.py"), (&library, "orrery.py")]
        {
            fs::copy(folder.join(file), self.folder.join(file))?;
        }
        Ok(())
    }

    /// The arguments that name what is searched: the assignment, or else `other`.
    fn ground<'a>(&'a self, other: &'a str) -> Vec<&'a str> {
        if self.bug.assignment.is_some() {
            ASSIGNMENT.to_vec()
        } else if self.bug.is_planted {
            vec![other, "--bug", &self.bug.name]
        } else {
            vec![other]
        }
    }

    /// The setting that selects the algorithm of the bug's first script, such as `variant=linear`. A hunt keeps to one algorithm.
    fn algorithm(&self) -> Result<Option<String>> {
        let Some(script) = self.bug.scripts.first() else { return Ok(None) };
        let script: toml::Table = fs::read_to_string(root().join(SCRIPTS).join(script))?.parse()?;
        let setting =
            |key: &str| Some(format!("{key}={}", script.get("parameters")?.get(key)?.as_str()?));
        Ok(["variant", "algorithm", "kind"].into_iter().find_map(setting))
    }

    /// Checks that the edits restore the bug: each script fails with the switch on, by a check that hunts have, and passes with
    /// it off.
    pub(crate) fn check_scripts(&self, root: &Path) -> Result<()> {
        for script in &self.bug.scripts {
            let path = root.join(SCRIPTS).join(script);
            let path = path.to_string_lossy();
            let run = self.run(Switch::On, &["run", &path])?;
            if run.verdict != Verdict::Fail {
                return Err(format!("{script} does not fail with the bug").into());
            }
            if !self.misses_goal(&run) && !self.fails_without_goals(&path)? {
                let advice = "add an invariant, or name a `goal` that hunts have in bugs.toml";
                return Err(format!("{script} fails only by goals of its own: {advice}").into());
            }
            if self.run(Switch::Off, &["run", &path])?.verdict != Verdict::Pass {
                return Err(format!("{script} does not pass without the bug").into());
            }
        }
        Ok(())
    }

    /// Whether `run` has missed the bug's goal, which hunts have too.
    fn misses_goal(&self, run: &Run) -> bool {
        let mut missed = run.goals.iter().filter(|goal| goal["reached_at_event"].is_null());
        missed.any(|goal| goal["name"].as_str() == self.bug.goal.as_deref())
    }

    fn fails_without_goals(&self, script: &str) -> Result<bool> {
        let run = self.run(Switch::On, &["run", script, "--set", "check.goals=[]"])?;
        Ok(run.verdict == Verdict::Fail)
    }

    /// What a hunt needs to report the bug, if none of its scripts breaks an invariant or the history.
    pub(crate) fn needs(&self, root: &Path) -> Result<Option<Need>> {
        if self.bug.assignment.is_some() {
            return Ok(Some(Need::Checker));
        }
        let trial = Trial { checks: Checks::WithoutAssertions, ..*self };
        let mut need = None;
        for script in &self.bug.scripts {
            let path = root.join(SCRIPTS).join(script);
            let path = path.to_string_lossy();
            if trial.fails_without_goals(&path)? {
                return Ok(None);
            }
            if self.misses_goal(&trial.run(Switch::On, &["run", &path])?) {
                need = Some(Need::Goal);
            }
            need.get_or_insert(Need::Assertion);
        }
        Ok(need)
    }

    /// The file for the failing run of the hunt.
    const fn found_file(&self) -> &'static str {
        match self.checks {
            Checks::All => "found.toml",
            Checks::WithoutAssertions => "found-without-assertions.toml",
            Checks::OneLine => "found-one-line.toml",
        }
    }

    pub(crate) fn hunt(&self, seed: u64, options: &Options) -> Result<Outcome> {
        #[derive(Deserialize)]
        struct Hunt {
            found_by: Option<String>,
            events: u64,
            method: Option<String>,
            rule: Option<String>,
            token: Option<String>,
            search_ns: u64,
            story: Option<Vec<String>>,
            suspects: Vec<Suspect>,
        }
        #[derive(Deserialize, PartialEq)]
        struct Suspect {
            kind: String,
        }
        let events = options.events.to_string();
        let seed = seed.to_string();
        let mut arguments = [vec!["hunt"], self.ground(&self.bug.protocol)].concat();
        let algorithm = self.algorithm()?;
        arguments.extend(algorithm.iter().flat_map(|setting| ["--set", setting.as_str()]));
        arguments.extend(["--jobs", "1", "--out", self.found_file()]);
        arguments.extend(match (self.checks, &options.time) {
            (Checks::All, Some(time)) => ["--time", time, "--all-suspects"],
            (Checks::All, None) => ["--events", &events, "--all-suspects"],
            (Checks::WithoutAssertions | Checks::OneLine, _) => ["--events", &events, "--quiet"],
        });
        let one_line = one_line_settings(root(), &self.bug.protocol)?;
        if self.checks == Checks::OneLine {
            arguments.extend(one_line.iter().flat_map(|setting| ["--set", setting]));
        }
        if self.bug.assignment.as_deref() == Some("raft") {
            arguments.extend(RAFT_WORLDS);
        }
        arguments.extend(["--seed", &seed]);
        arguments.extend(options.method.iter().flat_map(|methods| ["--method", methods]));
        let hunt: Hunt = self.json(Switch::On, &arguments)?;
        let Some(found_by) = hunt.found_by else {
            if self.checks != Checks::All {
                // This column shows no suspects, which saves the second hunt.
                return Ok(Outcome::Nothing(vec![]));
            }
            let mut suspects = hunt.suspects;
            if !suspects.is_empty() {
                let without: Hunt = self.json(Switch::Off, &arguments)?;
                suspects.retain(|suspect| !without.suspects.contains(suspect));
            }
            return Ok(Outcome::Nothing(suspects.into_iter().map(|it| it.kind).collect()));
        };
        if self.checks != Checks::All && found_by.ends_with("Assertions") {
            return Err(format!("the program checks {found_by} despite {NO_ASSERTIONS}").into());
        }
        let (Some(rule), Some(token), Some(story)) = (hunt.rule, hunt.token, hunt.story) else {
            return Err("the hunt's find lacks its rule, token or story".into());
        };
        let find = Find {
            events: hunt.events,
            method: hunt.method.unwrap_or_default(),
            time: Duration::from_nanos(hunt.search_ns),
            rule,
            lines: story.len(),
        };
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
        if self.bug.assignment.is_some() {
            listed = vec![Listed { scenario: ASSIGNMENT[0].into(), protocol: String::new() }];
        }
        let mut turns: Vec<_> = listed.iter().map(|it| (Duration::ZERO, 0, &it.scenario)).collect();
        let mut total = Duration::ZERO;
        loop {
            let (spent, next, scenario) =
                turns.iter_mut().min().ok_or("the protocol has no chaos scenario")?;
            let seeds = format!("{next}..{}", *next + TURN);
            let mut arguments = [vec!["sweep"], self.ground(scenario)].concat();
            arguments.extend(["--seeds", &seeds, "--jobs", "1", "--stop-at-failure"]);
            let sweep: Sweep = self.json(Switch::On, &arguments)?;
            *next = sweep.seeds.1;
            *spent += Duration::from_nanos(sweep.wall_ns);
            total += Duration::from_nanos(sweep.wall_ns);
            if limit < total {
                return Ok(None);
            }
            for failure in sweep.failures {
                // A planted bug is a part of its token, and cannot be switched off there.
                if failure.verdict == Verdict::Fail
                    && (self.bug.is_planted || self.needs_bug(&failure.token)?)
                {
                    return Ok(Some(total));
                }
            }
        }
    }

    /// Whether a failing run fails only with the bug. Without it, the verdict may be unknown: a trigger may never fire. The
    /// plan of an episode names events by their numbers, so a run that takes another course can also miss its goal.
    fn needs_bug(&self, token: &str) -> Result<bool> {
        let with = self.run(Switch::On, &["replay", token])?;
        let without = if self.bug.is_planted {
            let text = fs::read_to_string(self.folder.join(self.found_file()))?;
            let lines: Vec<_> = text.lines().filter(|line| !line.starts_with("bugs = ")).collect();
            fs::write(self.folder.join("without-bug.toml"), lines.join("\n"))?;
            self.run(Switch::Off, &["run", "without-bug.toml"])?
        } else {
            self.run(Switch::Off, &["replay", token])?
        };
        if with.verdict != Verdict::Fail {
            return Err(format!("{token} does not fail again").into());
        }
        let misses_goal = without.goals.iter().any(|goal| goal["reached_at_event"].is_null());
        Ok(without.verdict != Verdict::Fail || misses_goal && without.digest != with.digest)
    }

    fn run(&self, switch: Switch, arguments: &[&str]) -> Result<Run> {
        let run: Run = self.json(switch, arguments)?;
        if run.verdict == Verdict::Error {
            return Err(format!("`orrery {}` made no run", arguments.join(" ")).into());
        }
        Ok(run)
    }

    /// Runs a command with `--json`, and reads its output.
    fn json<T: DeserializeOwned>(&self, switch: Switch, arguments: &[&str]) -> Result<T> {
        if self.bug.assignment.is_some() {
            let [right, wrong] = self.bug.solutions(root())?;
            let solution = if matches!(switch, Switch::On) { wrong } else { right };
            fs::write(self.folder.join("node.py"), solution)?;
        }
        let mut command = Command::new(self.program);
        command.current_dir(self.folder).args(arguments).arg("--json");
        match switch {
            Switch::On => command.env(VARIABLE, &self.bug.name),
            Switch::Off => command.env_remove(VARIABLE),
        };
        match self.checks {
            Checks::All => command.env_remove(NO_ASSERTIONS),
            Checks::WithoutAssertions | Checks::OneLine => command.env(NO_ASSERTIONS, "1"),
        };
        let output =
            command.output().map_err(|error| format!("{}: {error}", self.program.display()))?;
        serde_json::from_slice(&output.stdout).map_err(|error| {
            let said = String::from_utf8_lossy(&output.stderr);
            format!("`orrery {}` printed no result ({error})\n{said}", arguments.join(" ")).into()
        })
    }
}
