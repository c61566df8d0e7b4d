//! The results as a page of Markdown.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use crate::MUTANTS;
use crate::reasons::{Kind, Reason};
use crate::search::{Fate, Trial};

const INTRODUCTION: &str = "\
# Mutants

A mutant is a protocol with one changed condition, bound or statement. The share of mutants that the protocol's scenarios
detect measures how well they would find a mistake that nobody has planted.
evidence/README.md explains the command and its changes.

A search runs the protocol's scripts once, including those of rare schedules, and its scenarios with random faults with
many seeds. It *detects* a mutant if a run does not pass, or has over ten times its usual events. The runs are checked by the
invariants, the goals, the history and the conformance rules, as with `orrery sweep --conformance`.
`--without-rules` measures what a sweep detects without that option.
An *equivalent* mutant makes the nodes send, write and answer the same. A *harmless* one makes
them behave differently, and the protocol stays safe and live: most of these remove an optimisation. Both labels are
model-labelled and not proved; `evidence/mutants/reasons.toml` has the reason for each. All other mutants
*survive*.
";

/// The trials of all protocols.
pub(crate) struct Page<'a> {
    /// The command that made them.
    pub(crate) command: String,
    pub(crate) protocols: &'a [(&'a str, Vec<Trial>)],
    pub(crate) reasons: &'a BTreeMap<usize, Reason>,
}

impl Page<'_> {
    fn survivors<'a>(&self, trials: &'a [Trial]) -> Vec<&'a Trial> {
        let survives =
            |trial: &&Trial| !trial.fate.is_detected() && !self.reasons.contains_key(&trial.id);
        trials.iter().filter(survives).collect()
    }

    fn row<'a>(
        &self,
        f: &mut Formatter<'_>,
        name: &str,
        trials: impl Iterator<Item = &'a Trial>,
    ) -> fmt::Result {
        let [mut detected, mut early, mut equivalent, mut harmless, mut surviving] = [0_usize; 5];
        for trial in trials {
            match (&trial.fate, self.reasons.get(&trial.id).map(|reason| reason.kind)) {
                (Fate::Detected { run, .. }, _) => {
                    detected += 1;
                    early += usize::from(*run <= 100);
                }
                (_, Some(Kind::Equivalent)) => equivalent += 1,
                (_, Some(Kind::Harmless)) => harmless += 1,
                (_, None) => surviving += 1,
            }
        }
        let share = |others: usize| {
            let tenths = 1000 * detected / (detected + others).max(1);
            format!("{}.{} %", tenths / 10, tenths % 10)
        };
        let all = detected + equivalent + harmless + surviving;
        let (strict, lenient) = (share(surviving + harmless), share(surviving));
        writeln!(
            f,
            "| {name} | {all} | {detected} | {early} | {equivalent} | {harmless} | {surviving} | {strict} | {lenient} |"
        )
    }
}

impl Display for Page<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "{INTRODUCTION}\nWritten by `{}`.\n", self.command)?;
        writeln!(
            f,
            "| protocol | mutants | detected | in 100 runs | equivalent | harmless | surviving \
             | detected, without the equivalent | and without the harmless |\n{}|",
            "|---".repeat(9)
        )?;
        for (name, trials) in self.protocols {
            self.row(f, name, trials.iter())?;
        }
        self.row(f, "all", self.protocols.iter().flat_map(|(_, trials)| trials))?;
        for (name, trials) in self.protocols {
            let survivors = self.survivors(trials);
            if survivors.is_empty() {
                continue;
            }
            writeln!(f, "\n## Survivors of {name}\n\n| line | mutant | effect |\n|---|---|---|")?;
            for trial in survivors {
                let mutant = &MUTANTS[trial.id];
                let name = mutant.name.replace('|', "\\|");
                writeln!(f, "| {} | {name} | {} |", mutant.line, trial.fate)?;
            }
        }
        Ok(())
    }
}
