//! Answers "why is this rule needed?" below a verdict, if the run itself does not.
//!
//! | the run | the report adds |
//! |---|---|
//! | stops at an inner invariant, and does harm if it goes on | the command that lets it go on |
//! | shows no harm of its planted bug | the command of a run that does, or why the bug is harmless |
//! | stops at an inner invariant without a bug, as after a lost disk | the command that lets it go on, even if that run does no harm |

use std::io;

use orrery_explain::report::InnerViolation;
use orrery_run::text::shell_word;
use orrery_run::verdict::{PropertyResult, Report, Verdict};
use orrery_sim::internal::seconds;
use orrery_sim::{Bug, SimTime};

use super::bugs::harms::{self, KnownHarm, ignoring};
use super::bugs::token_of;
use super::output::Output;
use super::resolve::Resolved;
use super::{CliError, environment};

/// What a report says about the harm of its run. It is empty if the verdict says all.
#[derive(Default)]
pub(super) struct Harm(Vec<Line>);

enum Line {
    Prose(String),
    Command { label: &'static str, command: String },
}

impl Harm {
    /// If the run has stopped at an inner invariant, this repeats it.
    pub(super) fn of(
        resolved: &Resolved,
        report: &Report,
        properties: &[PropertyResult],
    ) -> Result<Self, CliError> {
        let mut harm = Self::default();
        // A saved failure is judged only by its saved rule, and programs have neither inner invariants nor planted bugs.
        if resolved.fit.is_some() || resolved.hosting.is_some() {
            return Ok(harm);
        }
        let Resolved { subject, case, .. } = resolved;
        let mut bugs = subject.bugs().to_vec();
        bugs.retain(|bug| case.bugs.iter().any(|id| id == bug.id));

        if let Some(inner) = InnerViolation::of(subject.definition(), case, report, properties)? {
            harm.add_inner_violation(&inner, &bugs, &resolved.arguments(report.seed));
        } else if !shows_harm(report, &bugs) {
            for bug in &bugs {
                harm.add_other_run(bug);
            }
        }
        Ok(harm)
    }

    pub(super) fn print(&self, output: &mut Output) -> io::Result<()> {
        for line in &self.0 {
            match line {
                Line::Prose(text) => output.folded(&format!("  {text}"), 2)?,
                Line::Command { label, command } => {
                    output.line(format!("  {label:9} {command}"))?;
                }
            }
        }
        Ok(())
    }

    /// `arguments` are those of the run that has stopped.
    fn add_inner_violation(&mut self, inner: &InnerViolation, bugs: &[Bug], arguments: &str) {
        let lead = format!("{} is an inner invariant, which clients cannot see.", inner.rule);
        let program = environment::command();
        let command = format!("{program} run {arguments} {}", ignoring(&inner.ignored));
        if let Some(failure) = &inner.harm {
            let time = seconds(SimTime::from_nanos(failure.time_ns));
            // A history is checked at the end of the run, which is not when it went wrong.
            let when = if failure.is_of_history() { String::new() } else { format!(" at {time}") };
            let rule = &failure.rule;
            self.say(format!("{lead} If this run goes on, it violates {rule}{when}."));
            self.offer("harm:", command);
            return;
        }

        self.say(format!("{lead} If this run goes on, no check finds harm to them."));
        let known: Vec<_> = bugs.iter().filter_map(|bug| Some((bug, harms::of(bug)?))).collect();
        if known.is_empty() {
            self.offer("go on:", command);
        }
        for (bug, harm) in known {
            self.add_known_harm(bug, harm);
        }
    }

    /// Names another run for a bug that has done no harm in this one.
    fn add_other_run(&mut self, bug: &Bug) {
        let id = bug.id;
        if let Some(harm) = harms::of(bug) {
            self.say(format!("No check of this run shows harm from bug {id}."));
            self.add_known_harm(bug, harm);
        } else if let Some(token) = token_of(bug) {
            self.say(format!("No check of this run has caught bug {id}. Another run does."));
            self.offer("caught:", format!("{} run {}", environment::command(), shell_word(token)));
        }
    }

    fn add_known_harm(&mut self, bug: &Bug, harm: KnownHarm) {
        let id = bug.id;
        match harm {
            KnownHarm::Run { harm, command, .. } => {
                self.say(format!("In another run with bug {id}, {harm}."));
                self.offer("harm:", command);
            }
            KnownHarm::Harmless { reason } => {
                self.say(format!("Bug {id} is harmless alone: {reason}."));
            }
        }
    }

    /// Sentences that follow each other share a paragraph.
    fn say(&mut self, sentences: String) {
        if let Some(Line::Prose(paragraph)) = self.0.last_mut() {
            paragraph.push(' ');
            paragraph.push_str(&sentences);
        } else {
            self.0.push(Line::Prose(sentences));
        }
    }

    fn offer(&mut self, label: &'static str, command: String) {
        self.0.push(Line::Command { label, command });
    }
}

/// Whether the verdict of a run that has not stopped at an inner invariant is the harm of its bugs.
///
/// A script can miss a goal such as "n3 proposes red" without any harm. So a missed goal does not count for a bug whose known harm is
/// a violation of safety.
fn shows_harm(report: &Report, bugs: &[Bug]) -> bool {
    let Some(failure) = &report.violation else { return false };
    if report.verdict != Verdict::Fail {
        return false;
    }
    let may_stall = |bug: &Bug| bug.breaks.contains(&"liveness") || harms::of(bug).is_none();
    !failure.is_goal() || bugs.iter().any(may_stall)
}
