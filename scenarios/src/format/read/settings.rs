//! Reads `settings` and `numbers`: what a scenario invites people to change, and what shows the effect.

use super::fields::{Fields, list, mismatch, needed, text};
use crate::document::error::{Place, Problems};
use crate::document::tree::Tree;
use crate::format::keys;

/// The key of the settings.
pub(crate) const SETTINGS: &str = "settings";
/// The key of the numbers.
pub(crate) const NUMBERS: &str = "numbers";
/// The most settings, and the most numbers. More would not fit beside a run.
pub(crate) const MAX_OFFERED: usize = 3;

/// The key of a setting or the name of a statistic, and what people read in its place.
#[derive(Clone, Debug)]
pub(crate) struct Labelled {
    pub name: String,
    pub label: String,
    pub place: Place,
}

/// A setting with at least two values, which are written as for `--set`.
#[derive(Clone, Debug)]
pub(crate) struct Offer {
    pub key: Labelled,
    pub values: Vec<(String, Place)>,
}

/// The label of a name that has none.
pub(crate) fn default_label(name: &str) -> String {
    name.replace(['_', '.'], " ")
}

pub(super) fn settings(tree: Option<&Tree>, problems: &mut Problems) -> Vec<Offer> {
    let mut offers: Vec<Offer> = Vec::new();
    for item in items(tree, SETTINGS, problems) {
        let Some(offer) = offer(item, problems) else { continue };
        if offers.iter().any(|known| known.key.name == offer.key.name) {
            let message = format!("`{}` is offered twice", offer.key.name);
            problems.push(item.problem(message).help("list all its values in one setting"));
        }
        offers.push(offer);
    }
    offers
}

fn offer(tree: &Tree, problems: &mut Problems) -> Option<Offer> {
    let help = "write `{ key = \"link.loss\", values = [\"0%\", \"10%\"] }`";
    let mut fields = Fields::of(tree, "a setting", problems)?;
    let key = needed(&mut fields, "key", tree, help, problems);
    let written = needed(&mut fields, "values", tree, help, problems);
    let label = fields.get("label");
    fields.finish(&keys::SETTING.names, problems);
    let (key, written, known) = (labelled(key?, label, problems)?, written?, problems.len());
    let mut values: Vec<(String, Place)> = Vec::new();
    for item in list(written, "`values`", problems) {
        match item.as_argument() {
            None => mismatch(item, "a string, a number or a boolean", "\"10%\"", problems),
            Some(value) if values.iter().any(|known| known.0 == value) => {
                let message = format!("`{value}` is offered twice");
                problems.push(item.problem(message).help("remove one of the two"));
            }
            Some(value) => values.push((value, item.place.clone())),
        }
    }
    if values.len() < 2 && known == problems.len() {
        let help = "write the scenario's own value, and then those to try";
        problems.push(written.problem("a setting needs at least two values").help(help));
    }
    (known == problems.len()).then_some(Offer { key, values })
}

pub(super) fn numbers(tree: Option<&Tree>, problems: &mut Problems) -> Vec<Labelled> {
    items(tree, NUMBERS, problems).iter().filter_map(|item| number(item, problems)).collect()
}

fn number(tree: &Tree, problems: &mut Problems) -> Option<Labelled> {
    if tree.as_table().is_none() {
        return labelled(tree, None, problems);
    }
    let mut fields = Fields::of(tree, "a number", problems)?;
    let help = "name a statistic: `{ stat = \"messages\", label = \"messages sent\" }`";
    let (stat, label) = (needed(&mut fields, "stat", tree, help, problems), fields.get("label"));
    fields.finish(&keys::NUMBER.names, problems);
    labelled(stat?, label, problems)
}

fn labelled(tree: &Tree, label: Option<&Tree>, problems: &mut Problems) -> Option<Labelled> {
    let name = text(tree, problems)?;
    let label = label.and_then(|label| text(label, problems));
    let label = label.map_or_else(|| default_label(name), orrery_run::text::one_line);
    Some(Labelled { name: name.into(), label, place: tree.place.clone() })
}

fn items<'t>(tree: Option<&'t Tree>, key: &str, problems: &mut Problems) -> &'t [Tree] {
    let items = tree.map(|tree| list(tree, &format!("`{key}`"), problems)).unwrap_or_default();
    if let Some(extra) = items.get(MAX_OFFERED) {
        let message = format!("a scenario shows at most {MAX_OFFERED} {key}");
        problems.push(extra.problem(message).help("mention the others in `about`"));
    }
    items
}
