//! Reads actions part by part, as they are declared in `orrery_sim::plan`.

use serde_json::{Value as Json, json};

use orrery_sim::buggify::SiteChoice;
use orrery_sim::plan::{Action, ActionKind, Behaviour, PartMut, PartText, Target};

use crate::document::error::Problems;
use crate::document::tree::{Tree, Value};
use crate::format::write;
use orrery_sim::suggest::did_you_mean;

use super::super::ReadContext;
use super::super::fields::{
    Fields, boolean, client, drift, duration, explained, needed, probability, signed_duration,
    text, whole,
};
use super::super::law::law;
use super::target::target;
use super::{ended, messages, reach};

/// Reads an action of `kind`: the value of its only part, the value of its only required part, or a table of all parts
/// by name.
pub(super) fn action(
    kind: ActionKind,
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Action<Json>> {
    let mut action = kind.example::<Json>();
    let names = kind.declaration().parts;
    let is_needed: Vec<bool> = action.parts().iter().map(|part| !part.is_optional()).collect();
    let needs_one = is_needed.iter().filter(|needed| **needed).count() == 1;
    match names {
        [] => return boolean_alone(kind, tree, problems).then_some(action),
        [_] => read_all(&mut action, &[Some(tree)], context, problems)?,
        [_, ..] if needs_one && tree.as_table().is_none() => {
            read_all(&mut action, &[Some(tree)], context, problems)?;
        }
        [_, ..] => {
            let help = usage(kind);
            let mut fields = Fields::of(tree, &format!("`{}`", kind.word()), problems)?;
            let mut field = |(text, is_needed): (&PartText, &bool)| {
                if *is_needed {
                    needed(&mut fields, text.name, tree, &help, problems)
                } else {
                    fields.get(text.name)
                }
            };
            let found: Vec<_> = names.iter().zip(&is_needed).map(&mut field).collect();
            fields.finish(&names.iter().map(|text| text.name).collect::<Vec<_>>(), problems);
            read_all(&mut action, &found, context, problems)?;
            let is_whole =
                found.iter().zip(&is_needed).all(|(tree, is_needed)| tree.is_some() || !is_needed);
            return is_whole.then_some(action);
        }
    }
    Some(action)
}

/// Reads `true`, for an action without parts.
fn boolean_alone(kind: ActionKind, tree: &Tree, problems: &mut Problems) -> bool {
    let is_done = boolean(tree, problems);
    if is_done == Some(false) {
        let help = format!("write `{} = true`, or leave the item out", kind.word());
        problems.push(tree.problem("this does nothing").help(help));
    }
    is_done == Some(true)
}

/// An example of an action of `kind`.
fn usage(kind: ActionKind) -> String {
    let mut example = kind.example::<Json>();
    for part in example.parts_mut() {
        if let PartMut::Operation(operation) = part {
            *operation = json!({ "Get": { "key": "x" } });
        }
    }
    let (key, value) = write::action(&example);
    format!("write `{key} = {value}`")
}

/// Reads the parts that are present; `None` if one is wrong.
fn read_all(
    action: &mut Action<Json>,
    found: &[Option<&Tree>],
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<()> {
    let word = action.word();
    let mut is_right = true;
    for (part, tree) in action.parts_mut().into_iter().zip(found) {
        if let Some(tree) = tree {
            is_right &= read(part, word, tree, context, problems).is_some();
        }
    }
    is_right.then_some(())
}

/// Reads one part of the action called `what`.
fn read(
    part: PartMut<'_, Json>,
    what: &'static str,
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<()> {
    match part {
        PartMut::Node(node) => *node = target(tree, context, problems)?,
        PartMut::DownNode(node) => *node = down_node(tree, context, problems)?,
        PartMut::Entry(node) => *node = Some(target(tree, context, problems)?),
        PartMut::Cut(cut) => *cut = reach::cut(tree, what, context, problems)?,
        PartMut::Flapping(flapping) => *flapping = reach::flap(tree, context, problems)?,
        PartMut::Disturbance(disturbance) => {
            *disturbance = messages::disturb(tree, context, problems)?;
        }
        PartMut::Filter(filter) => *filter = messages::filtered(tree, what, context, problems)?,
        PartMut::Message(message) => *message = messages::message(tree, context, problems)?,
        PartMut::Ended(item) => *item = ended(tree, what, context, problems)?.into_name(),
        PartMut::Later(by) => *by = duration(tree, problems)?,
        PartMut::Service(service) => *service = law(tree, problems)?,
        PartMut::Behaviour(behaviour) => {
            let choices = Behaviour::ALL.map(|behaviour| (behaviour.word(), behaviour));
            *behaviour = word(tree, &choices, "behaviour", problems)?;
        }
        PartMut::DiskFault(fault) => {
            *fault = word(tree, &super::machines::DISK_FAULTS, "fault", problems)?;
        }
        PartMut::Timer(timer) => {
            *timer = context.declared(tree, "timer", |all| all.timers, problems)?;
        }
        PartMut::Site(name) => *name = site(tree, context, problems)?,
        PartMut::Share(share) => *share = probability(tree, problems)?,
        PartMut::Effects(effects) => *effects = Some(whole(tree, 0, problems)?),
        PartMut::Rate(ppb) => *ppb = drift(tree, problems)?,
        PartMut::Jump(by) => *by = signed_duration(tree, problems)?,
        PartMut::Client(id) => *id = client(tree, context.clients, problems)?,
        PartMut::Absence(away) => *away = Some(duration(tree, problems)?),
        PartMut::Operation(asked) => *asked = operation(tree, context, problems)?,
        PartMut::Seed(seed) => *seed = whole(tree, 0, problems)?,
    }
    Some(())
}

/// Reads a node that is down. It cannot be given by role.
fn down_node(tree: &Tree, context: &ReadContext<'_>, problems: &mut Problems) -> Option<Target> {
    let target = target(tree, context, problems)?;
    if let Target::Role(role) = &target {
        let message = format!("no node that is down has the role `{role}`");
        let help = "name the node (`n1`) or the item that crashed it (`crash.node`)";
        problems.push(tree.problem(message).help(help));
        return None;
    }
    Some(target)
}

/// Reads one of `choices`. `what` is the name of such a choice in messages.
pub(super) fn word<T: Copy>(
    tree: &Tree,
    choices: &[(&str, T)],
    what: &str,
    problems: &mut Problems,
) -> Option<T> {
    let word = text(tree, problems)?;
    let found = choices.iter().find(|(known, _)| *known == word).map(|(_, choice)| *choice);
    if found.is_none() {
        let words: Vec<&str> = choices.iter().map(|(word, _)| *word).collect();
        let hint = did_you_mean(word, &words, &format!("{what}s"));
        problems.push(tree.problem(format!("there is no {what} `{word}`")).help(hint));
    }
    found
}

pub(in crate::format::read) fn operation(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Json> {
    if !matches!(tree.value, Value::Table(_) | Value::Text(_)) {
        let message = format!("an operation is a table, not {}", tree.kind());
        problems.push(tree.problem(message).help(usage(ActionKind::Request)));
        return None;
    }
    let json = tree.to_json();
    if let Some(Err(message)) =
        context.subject.map(|subject| subject.definition().operation(&json).map(drop))
    {
        problems.push(explained(tree, &message));
    }
    Some(json)
}

/// Reads the name of a site of the protocol, or a word for several.
fn site(tree: &Tree, context: &ReadContext<'_>, problems: &mut Problems) -> Option<SiteChoice> {
    let choice = SiteChoice::from(text(tree, problems)?);
    let (SiteChoice::Named(name), Some(subject)) = (&choice, context.subject) else {
        return Some(choice);
    };
    let names: Vec<&str> = subject.definition().sites().iter().map(|site| site.name).collect();
    if names.contains(&name.as_str()) {
        return Some(choice);
    }
    let hint = match names.as_slice() {
        [] => String::from("this protocol lists none: write `all`, or leave the item out"),
        names => did_you_mean(name, names, "sites of this protocol"),
    };
    problems.push(tree.problem(format!("there is no site `{name}`")).help(hint));
    None
}
