//! Reads `check`, `expect` and `notes`.

use serde_json::Value as Json;

use orrery_harness::Subject;
use orrery_run::checks::Oracle;
use orrery_run::histories::{HistoryCheck, MODELS, all_models, consistencies};
use orrery_run::spec::{Case, Checks, Goal, Lasting, Narration, Swarm};
use orrery_run::verdict::{Verdict, current_rule_name, is_same_rule};
use orrery_search::sweep::Column;
use orrery_sim::ledger::Family;

use crate::document::error::Problems;
use crate::document::tree::Tree;
use crate::format::keys;
use crate::format::property_test::case_of;
use orrery_sim::suggest::did_you_mean;

use super::ReadContext;
use super::fields::{Fields, boolean, duration, list, one_or_more, text};
use super::predicate::{never, predicate};

/// Reads `check`.
pub(super) fn checks(
    tree: Option<&Tree>,
    parameters: &Json,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Checks {
    let mut checks = Checks::default();
    let Some(tree) = tree else { return checks };
    let Some(mut fields) = Fields::of(tree, "`check`", problems) else { return checks };
    let subject = context.subject;
    if let Some(always) = fields.get("always")
        && always.as_text() != Some("all")
    {
        // Parameters can add invariants. While they are wrong, an error about a name could be false.
        let nodes = context.nodes.unwrap_or(1);
        let known = subject
            .filter(|it| problems.is_empty() || it.complete_parameters(parameters, nodes).is_ok())
            .map(|it| it.invariants_with(parameters, nodes));
        let chosen = names(always, "`always`", "invariant", known.as_deref(), problems);
        checks.invariants = Some(chosen);
    }
    if let Some(tree) = fields.get("conformance")
        && boolean(tree, problems) == Some(true)
    {
        checks.has_conformance = true;
        if let Some(subject) =
            subject.filter(|subject| subject.definition().conformance().is_none())
        {
            let help = "leave this out; docs/test/agreement.md lists the protocols that have rules";
            let problem = tree.problem(format!("`{}` has no conformance rules", subject.name()));
            problems.push(problem.help(help));
        }
    }
    if fields.get("oracles").and_then(|tree| boolean(tree, problems)) == Some(true) {
        checks.has_oracles = true;
    }
    if let Some(kinds) = fields.get("harmless_suspects") {
        let trees = list(kinds, "`harmless_suspects`", problems).iter();
        trees
            .filter_map(|tree| suspect(tree, problems))
            .for_each(|kind| checks.harmless_suspects.push(kind.into()));
    }
    add_ignored(fields.get("ignore"), &mut checks, problems);
    for check in super::state_checks::all(&mut fields, context.parts.groups(), problems) {
        checks.add_state_check(check);
    }
    add_never(fields.get("never"), &mut checks, context, problems);
    if let Some(history) = fields.get("history") {
        history_checks(history, &mut checks, subject, problems);
    }
    add_goals(&mut fields, &mut checks, context, problems);
    if let Some(sometimes) = fields.get("sometimes") {
        let of_test =
            subject.and_then(case_of).map(|test| test.checks.sometimes).unwrap_or_default();
        let of_test: Vec<&str> = of_test.iter().map(String::as_str).collect();
        let known = subject.map(|subject| [subject.definition().probes(), &of_test].concat());
        checks.sometimes = names(sometimes, "`sometimes`", "probe", known.as_deref(), problems);
    }
    if let Some(harmless) = fields.get("harmless") {
        let trees = list(harmless, "`harmless`", problems).iter();
        checks.harmless = trees.filter_map(|tree| family(tree, problems)).collect();
    }
    if let Some(stats) = fields.get("stats") {
        let known = subject.map(|subject| Column::all(subject, parameters));
        let known: Option<Vec<&str>> =
            known.as_ref().map(|known| known.iter().map(|statistic| &*statistic.name).collect());
        checks.statistics = names(stats, "`stats`", "statistic", known.as_deref(), problems);
    }
    fields.finish(&keys::CHECK.names, problems);
    checks
}

/// Reads `goals` and `converge`.
fn add_goals(
    fields: &mut Fields<'_>,
    checks: &mut Checks,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) {
    checks.has_tentative_goals =
        fields.get("tentative_goals").and_then(|tree| boolean(tree, problems)) == Some(true);
    if let Some(goals) = fields.get("goals") {
        for tree in list(goals, "`goals`", problems) {
            let Some((goal, lasting)) = goal(tree, context, problems) else { continue };
            if let Some(lasting) = lasting {
                checks.set_lasting(&goal.name, lasting);
            }
            if let Some(tree) = tree.at("converge") {
                checks.set_converging(&goal.name, converging(tree, problems));
            }
            checks.goals.push(goal);
        }
    }
    if let Some(tree) = fields.get("converge") {
        if !context.items.contains_key(Swarm::QUIET) {
            let help = "add a `swarm`, or write a goal with `name`, `converge` and `after`";
            problems.push(tree.problem("the end of the faults is unknown").help(help));
        }
        checks.add_convergence(converging(tree, problems), None);
    }
}

fn converging(tree: &Tree, problems: &mut Problems) -> Vec<String> {
    if one_or_more(tree).is_empty() {
        problems.push(tree.problem("`converge` names no field").help("name one, or leave it out"));
    }
    super::state_checks::paths(tree, problems)
}

fn add_never(
    tree: Option<&Tree>,
    checks: &mut Checks,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) {
    for entry in tree.map(one_or_more).unwrap_or_default() {
        if let Some(rule) = never(entry, context, problems) {
            checks.add_never(rule);
        }
    }
}

/// Adds the properties of a property test, for each key that the table `check` lacks. Its goals count from the end of a swarm.
pub(super) fn inherit(case: &mut Case, check: Option<&Tree>, test: &Checks) {
    let lacks = |key| check.and_then(Tree::as_table).is_none_or(|table| table.get(key).is_none());
    let checks = &mut case.checks;
    if lacks("history") {
        checks.linearizable.clone_from(&test.linearizable);
    }
    for check in test.state_checks.clone() {
        if lacks(super::state_checks::key(&check)) {
            checks.add_state_check(check);
        }
    }
    if lacks("oracles") && test.has_oracles {
        checks.has_oracles = true;
    }
    if lacks("harmless_suspects") {
        test.harmless_suspects.iter().for_each(|kind| checks.harmless_suspects.push(kind.into()));
    }
    if lacks("goals") && case.swarm.is_some() {
        checks.goals.extend_from_slice(&test.goals);
        for goal in &test.goals {
            if let Some(fields) = test.converging(&goal.name) {
                checks.set_converging(&goal.name, fields.to_vec());
            }
            if let Some(lasting) = test.lasting(&goal.name) {
                checks.set_lasting(&goal.name, lasting);
            }
        }
    }
}

/// A kind of suspect, or the name of an oracle.
fn suspect<'a>(tree: &'a Tree, problems: &mut Problems) -> Option<&'a str> {
    let kind = text(tree, problems)?;
    if Oracle::of_kind(kind).is_none() {
        let name = kind.split('/').next().unwrap_or(kind);
        let known: Vec<&str> = Oracle::ALL.iter().map(|oracle| oracle.name()).collect();
        let hint = did_you_mean(name, &known, "oracles");
        problems.push(tree.problem(format!("there is no oracle `{name}`")).help(hint));
    }
    Some(kind)
}

/// A family of faults, by name.
fn family(tree: &Tree, problems: &mut Problems) -> Option<Family> {
    let name = text(tree, problems)?;
    let family = Family::named(name);
    if family.is_none() {
        let hint = did_you_mean(name, &Family::ALL.map(Family::name), "fault types");
        problems.push(tree.problem(format!("there is no fault type `{name}`")).help(hint));
    }
    family
}

/// A list of names, each of which must be among `known`.
pub(super) fn names(
    tree: &Tree,
    key: &str,
    what: &str,
    known: Option<&[&str]>,
    problems: &mut Problems,
) -> Vec<String> {
    let mut names = Vec::new();
    for tree in list(tree, key, problems) {
        let Some(name) = text(tree, problems).map(current_rule_name) else { continue };
        if let Some(known) = known
            && !known.iter().any(|it| is_same_rule(it, name))
        {
            let hint = did_you_mean(name, known, &format!("{what}s of this protocol"));
            problems.push(tree.problem(format!("there is no {what} `{name}`")).help(hint));
        }
        names.push(name.into());
    }
    names
}

/// Reads `history`: the model for linearizability, or another model with a consistency.
fn history_checks(
    tree: &Tree,
    checks: &mut Checks,
    subject: Option<&Subject>,
    problems: &mut Problems,
) {
    let Some(mut fields) = Fields::of(tree, "`history`", problems) else { return };
    let linearizable = fields.get("linearizable");
    let at_once = fields.get("at_once");
    checks.is_model_guessed =
        fields.get("guessed").and_then(|tree| boolean(tree, problems)) == Some(true);
    let (model, consistency) = (fields.get("model"), fields.get("consistency"));
    fields.finish(&keys::HISTORY.names, problems);
    checks.linearizable = linearizable.and_then(|tree| linearizable_model(tree, subject, problems));
    checks.at_once = at_once.and_then(|tree| boolean(tree, problems)).unwrap_or(false);
    if let Some(tree) = at_once.filter(|_| checks.at_once && linearizable.is_none()) {
        let help =
            "write `linearizable = \"kv\"` beside it: only linearizability is checked during a run";
        problems.push(tree.problem("`at_once` goes with `linearizable`").help(help));
    }
    let Some(model) = model else {
        if let Some(tree) = consistency {
            let help = "write `model = \"rw-register\"` or another one beside it";
            problems.push(tree.problem("this consistency has no model").help(help));
        }
        return;
    };
    let all: Vec<&str> = all_models().collect();
    let Some(model) = known(model, "model", &all, problems) else { return };
    let names = consistencies(&model).unwrap_or_default();
    let asked = consistency.and_then(|tree| known(tree, "consistency", names, problems));
    checks.history = Some(HistoryCheck { model, consistency: asked });
}

/// The name of a model for linearizability.
pub(super) fn linearizable_model(
    tree: &Tree,
    subject: Option<&Subject>,
    problems: &mut Problems,
) -> Option<String> {
    let declared = subject.map(|subject| subject.definition().models()).unwrap_or_default();
    let models: Vec<&str> = MODELS.into_iter().chain(declared.iter().map(String::as_str)).collect();
    known(tree, "model", &models, problems)
}

/// A name that must be one of `names`.
fn known(tree: &Tree, what: &str, names: &[&str], problems: &mut Problems) -> Option<String> {
    let name = text(tree, problems)?;
    if names.contains(&name) {
        return Some(name.into());
    }
    let plural = if what == "model" { "models" } else { "consistencies of this model" };
    let hint = did_you_mean(name, names, plural);
    problems.push(tree.problem(format!("there is no {what} `{name}`")).help(hint));
    None
}

fn goal(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<(Goal, Option<Lasting>)> {
    let mut fields = Fields::of(tree, "a goal", problems)?;
    let name = fields.get("name").and_then(|tree| text(tree, problems));
    let when = fields.get("when");
    let converges = fields.get("converge").is_some();
    let after = fields.get("after");
    let within = fields.get("within").and_then(|tree| duration(tree, problems));
    let mut is_set = |lasting: &Lasting| {
        fields.get(lasting.word()).and_then(|tree| boolean(tree, problems)) == Some(true)
    };
    let lasting: Vec<Lasting> = Lasting::ALL.into_iter().filter(&mut is_set).collect();
    fields.finish(&keys::GOAL.names, problems);
    if name.is_none() {
        let help = "write `name = \"a second leader\"`: reports use this name for the goal";
        problems.push(tree.problem("this goal has no name").help(help));
    }
    // A property test recognizes its own goals by their names.
    let watch = || context.subject?.definition().watch(name?);
    if when.is_none() && !converges && watch().is_none() {
        let help = "write what must happen, as in `when = \"note Elected\"`";
        problems.push(tree.problem("this goal does not say `when` it is reached").help(help));
    }
    let after = after.and_then(|tree| {
        let name = text(tree, problems)?;
        context
            .check_item(name, problems, |message| tree.problem(message))
            .then(|| name.to_string())
    });
    let when = match when {
        Some(tree) => Some(predicate(tree, context, problems)?),
        None => None,
    };
    let problem = match lasting[..] {
        _ if converges && when.is_some() => {
            Some(("this goal has both `when` and `converge`", "write one of them"))
        }
        [_, _, ..] => Some(("this goal has both `stays` and `recurs`", "write one of them")),
        [_] if within.is_none() => {
            Some(("a goal that lasts needs a bound", "write one, as in `within = \"2s\"`"))
        }
        [Lasting::Stays] if when.as_ref().is_some_and(|when| when.event.is_some()) => Some((
            "an event cannot stay",
            "write `recurs = true`, or a condition such as `count(role = \"leader\") = 1`",
        )),
        _ => None,
    };
    if let Some((message, help)) = problem {
        problems.push(tree.problem(message).help(help));
    }
    Some((Goal { name: name?.into(), when, after, within }, lasting.first().copied()))
}

/// Reads `expect`.
pub(super) fn expect(tree: Option<&Tree>, problems: &mut Problems) -> Verdict {
    const VERDICTS: [Verdict; 4] = [Verdict::Pass, Verdict::Fail, Verdict::Unknown, Verdict::Error];
    let fields = tree.and_then(|tree| Fields::of(tree, "`expect`", problems));
    let Some(mut fields) = fields else { return Verdict::Pass };
    let verdict = fields.get("verdict");
    fields.finish(&keys::EXPECT.names, problems);
    let Some(tree) = verdict else { return Verdict::Pass };
    let Some(word) = text(tree, problems) else { return Verdict::Pass };
    VERDICTS.into_iter().find(|verdict| verdict.word() == word).unwrap_or_else(|| {
        let hint = did_you_mean(word, &VERDICTS.map(Verdict::word), "verdicts");
        problems.push(tree.problem(format!("there is no verdict `{word}`")).help(hint));
        Verdict::Pass
    })
}

/// Reads `notes`.
pub(super) fn notes(
    tree: Option<&Tree>,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Vec<Narration> {
    let mut notes = Vec::new();
    for tree in tree.map(|tree| list(tree, "`notes`", problems)).unwrap_or_default() {
        let Some(mut fields) = Fields::of(tree, "an entry of `notes`", problems) else { continue };
        let (when, say) = (fields.get("when"), fields.get("say"));
        // The scenario has already selected the notes by these keys.
        fields.mark_as_read(&[keys::WITH]);
        super::bugs(fields.get(keys::WITHOUT_BUGS), context.subject, problems);
        fields.finish(&keys::NOTE.names, problems);
        if when.is_none() || say.is_none() {
            let help = "write `{ when = \"note Elected\", say = \"{node} leads\" }`";
            problems.push(tree.problem("a note needs `when` and `say`").help(help));
        }
        let when = when.and_then(|tree| predicate(tree, context, problems));
        let say = say.and_then(|tree| text(tree, problems));
        if let (Some(when), Some(say)) = (when, say) {
            notes.push(Narration { when, say: say.into() });
        }
    }
    notes
}

fn add_ignored(tree: Option<&Tree>, checks: &mut Checks, problems: &mut Problems) {
    let Some(tree) = tree else { return };
    let rules = list(tree, "`ignore`", problems).iter();
    checks.ignored = rules
        .filter_map(|rule| text(rule, problems))
        .map(|rule| current_rule_name(rule).into())
        .collect();
}
