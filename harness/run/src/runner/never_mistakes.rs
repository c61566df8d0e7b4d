//! Compares the words of a question with those of ordinary runs. What is mistyped never happens, but that is no answer.

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::EventKind;
use orrery_sim::world::facts;
use orrery_sim::{Predicate, Value, World};

use crate::checks::never::SAMPLE_EVENTS;
use crate::checks::never::fields::{Evidence, Field};
use crate::checks::never::given::Given;
use crate::checks::never::problem::Problem;
use crate::checks::never::values::Operand;
use crate::protocol::definition::Definition;
use crate::runner::Runner;
use crate::spec::case::{Case, Checks, RunOptions};
use crate::spec::motif::are_unordered;
use crate::spec::never::Never;
use crate::verdict::report::Verdict;

/// So many events after the start, a field that a type lacks is no longer sought.
const SETTLED: u64 = 50;

/// The question is evaluated at so many events at least, because a shallow search meets few of its values.
const EVALUATED: u64 = 300;

/// A name or value of a question that no run has shown.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct Mistake {
    /// What is wrong.
    pub problem: String,
    /// The whole question as it was probably meant.
    pub correction: Option<String>,
    /// Whether no search can show the name or value either.
    pub is_certain: bool,
    /// Whether the nodes have neither a field nor a column of the name.
    pub is_unknown_column: bool,
    /// If a search violates this rule, the value exists after all.
    pub unless: Option<Never>,
}

impl Never {
    /// `case` with no other check, so that no invariant ends a run on its way to the motif.
    pub fn alone_in(&self, case: &Case) -> Case {
        let administration = case.checks.administration.clone();
        let never = vec![self.clone()];
        let checks = Checks { never, administration, ..Checks::none() };
        Case { checks, expect: Verdict::Pass, ..case.clone() }
    }

    /// A field of the rule that an ordinary run of `case` lacks, with those that it has. A run goes deeper than an exploration,
    /// and so shows more of them.
    #[doc(hidden)]
    pub fn unknown_field(&self, definition: &dyn Definition, case: &Case) -> Option<String> {
        let mut runner =
            Runner::new(definition, &self.alone_in(case), &RunOptions::default()).ok()?;
        while runner.world().events() < SAMPLE_EVENTS && runner.step() {}
        let monitors = runner.monitors();
        let (place, reason) = monitors.not_checked(runner.world().into()).pop()?;
        (monitors.names()[place] == self.name()).then_some(reason)
    }

    /// The names and values of the rule that ordinary runs of `cases` lack.
    #[doc(hidden)]
    pub fn mistakes(&self, definition: &dyn Definition, cases: &[Case]) -> Vec<Mistake> {
        let steps = self.steps();
        let are_names_declared = definition.vocabulary().is_some();
        let mut fields: Vec<_> =
            steps.iter().flat_map(Field::all).map(|field| (field, Evidence::Unseen)).collect();
        let mut operands: Vec<_> =
            steps.iter().flat_map(|step| Operand::all(step, are_names_declared)).collect();
        // The fields of a program have no types.
        let has_types = definition.node_kind().has_typed_state();
        let mut given = Given::new(cases);
        let mut unanswerable = None;
        let mut events = 0;
        sample(definition, cases, &mut |runner| {
            let world = runner.world();
            events += 1;
            if unanswerable.is_none() {
                unanswerable = why_unanswerable(&steps, world);
            }
            given.observe(world);
            for (field, known) in &mut fields {
                let is_settled = has_types
                    && matches!(known, Evidence::Wrong(_))
                    && world.events() > SETTLED + u64::from(world.node_count());
                if !is_settled {
                    *known = field.evidence(world, known).max(known.clone());
                }
            }
            for operand in &mut operands {
                operand.observe(world);
            }
            fields.retain(|(_, known)| *known != Evidence::Found);
            operands.retain(|operand| !operand.is_confirmed());
            !fields.is_empty() || !operands.is_empty() || events < EVALUATED
        });

        let mut mistakes: Vec<_> = unanswerable.iter().map(|it| self.mistake(it)).collect();
        for (_, evidence) in &fields {
            mistakes.extend(evidence.problem().map(|problem| Mistake {
                is_certain: has_types && !matches!(evidence, Evidence::Absent(_)),
                is_unknown_column: matches!(evidence, Evidence::Unshown(_)),
                ..self.mistake(problem)
            }));
        }
        for operand in &operands {
            mistakes.extend(operand.problem(&given).map(|problem| Mistake {
                unless: operand.witness().map(|text| Self { text, from: self.from }),
                ..self.mistake(&problem)
            }));
        }
        mistakes
    }

    fn mistake(&self, problem: &Problem) -> Mistake {
        let steps: Vec<String> = self.steps().iter().map(ToString::to_string).collect();
        let printed = steps.join(" then ");
        Mistake {
            problem: problem.text.clone(),
            correction: Some(problem.correct(&printed)).filter(|text| *text != printed),
            is_certain: false,
            is_unknown_column: false,
            unless: None,
        }
    }
}

/// A comparison that the last event leaves undecided, or two of its facts that `then` cannot order.
fn why_unanswerable(steps: &[Predicate], world: &World<AnyNode>) -> Option<Problem> {
    let mut earlier = None;
    for step in steps {
        let mut answer = step.decide(None, world);
        facts(world, &mut |fact| {
            if answer == Ok(false) {
                answer = step.decide(Some(fact), world);
            }
        });
        match (answer, &step.event) {
            (Err(undecided), _) => {
                let problem = Problem::new(undecided.to_string());
                return Some(problem.replacing(undecided.part, undecided.correction));
            }
            (Ok(true), Some(event)) => {
                if let Some((before, kind)) = earlier.replace((step, event.kind))
                    && are_unordered(kind, event.kind)
                {
                    return Some(Problem::new(format!(
                        "`{before}` and `{step}` happen in one handler, which gives them no order"
                    )));
                }
            }
            _ => earlier = None,
        }
    }
    None
}

/// The operation that gets an answer with this name in an ordinary run, and the name as the protocol spells it.
#[doc(hidden)]
pub fn operation_answered(
    name: &str,
    definition: &dyn Definition,
    cases: &[Case],
) -> Option<(String, &'static str)> {
    let mut found = None;
    sample(definition, cases, &mut |runner| {
        facts(runner.world(), &mut |fact| {
            if fact.kind == EventKind::Complete
                && let Some(Value::Variant(answer, _)) = fact.payload.map(|build| build())
                && answer.eq_ignore_ascii_case(name)
            {
                found = Some((fact.name.to_string(), answer));
            }
        });
        found.is_none() && runner.case().clients.count > 0
    });
    found
}

/// Shows the first events of each case to `goes_on`, until it returns false.
fn sample(definition: &dyn Definition, cases: &[Case], goes_on: &mut dyn FnMut(&Runner) -> bool) {
    // A rule about events makes a run keep its payloads. This one never applies.
    let idle = Never { text: "start".into(), from: u64::MAX };
    let mut left = SAMPLE_EVENTS;
    for case in cases {
        let Ok(mut runner) = Runner::new(definition, &idle.alone_in(case), &RunOptions::default())
        else {
            continue;
        };
        let mut is_running = true;
        while is_running && runner.world().events() < left / 2 {
            is_running = runner.step();
            if !goes_on(&runner) {
                return;
            }
        }
        left = left.saturating_sub(runner.world().events());
    }
}
