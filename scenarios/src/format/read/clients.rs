//! Reads `clients`.

use std::collections::BTreeMap;

use orrery_harness::Subject;
use orrery_run::spec::Clients;
use orrery_sim::registration::Workload;
use orrery_sim::{Duration, Law};

use crate::document::error::Problems;
use crate::document::rejection::Rejection;
use crate::document::tree::Tree;
use crate::format::keys;
use crate::format::property_test::{MIX_OF_TEST, case_of};

use super::fields::{Fields, duration, limited, list, millionths, time, whole};
use super::law::law;
use super::parts::Parts;

/// The largest number of clients. So many take 300 MB before their first request.
const CLIENTS_MAX: u32 = 1_000_000;
/// The pause at a rate of 0: about thirty years.
const NEVER: Duration = Duration::from_secs(1_000_000_000);

/// Reads `clients`. `subject` checks their workload.
pub(super) fn clients(
    tree: Option<&Tree>,
    nodes: Option<u32>,
    parts: &Parts,
    subject: Option<&Subject>,
    problems: &mut Problems,
) -> Clients {
    let mut clients = Clients::default();
    let Some(tree) = tree else { return clients };
    let Some(mut fields) = Fields::of(tree, "`clients`", problems) else { return clients };
    let count = fields.get("count");
    if count.is_none() {
        let help = "write `count = 2`, or leave `clients` out";
        problems.push(tree.problem("`clients` does not say how many there are").help(help));
    }
    clients.count = count.and_then(|count| client_count(count, nodes, problems)).unwrap_or(0);
    if let Some(think) = think(&mut fields, clients.count, problems) {
        clients.think = think;
    }
    for (key, slot) in [
        ("timeout", &mut clients.timeout),
        ("patience", &mut clients.patience),
        ("retry", &mut clients.retry),
    ] {
        if let Some(value) = fields.get(key).and_then(|tree| duration(tree, problems)) {
            *slot = value;
        }
    }
    clients.workload = workload(&mut fields, tree, subject, problems);
    clients.entries = fields.get("entries").map(|tree| {
        let entries = list(tree, "`entries`", problems);
        if entries.is_empty() {
            let help = "name at least one node, or leave `entries` out to let clients ask all";
            problems.push(tree.problem("the clients have no node to ask").help(help));
        }
        entries.iter().flat_map(|tree| parts.nodes(tree, nodes, problems)).collect()
    });
    // A test says this itself.
    if let [first, _, ..] = parts.groups().all()
        && clients.workload.is_some()
        && clients.entries.is_none()
        && subject.and_then(case_of).is_none()
    {
        let help = format!("add `entries = [\"{}\"]`", first.name);
        problems.push(tree.problem("`clients` does not say which groups they ask").help(help));
    }
    if let Some(until) = fields.get("until").and_then(|tree| time(tree, problems)) {
        clients.until = until;
    }
    fields.finish(&keys::CLIENTS.names, problems);
    clients
}

/// Reads a number, or a number for each node, such as `"2n"`.
fn client_count(tree: &Tree, nodes: Option<u32>, problems: &mut Problems) -> Option<u32> {
    let each = tree.as_text().and_then(|text| text.strip_suffix(['n', 'N'])?.parse::<u16>().ok());
    let total = match each {
        Some(each) => tree.made(&(u64::from(nodes?) * u64::from(each)).into()),
        None => tree.clone(),
    };
    limited(&total, "clients", 0..=CLIENTS_MAX, problems)
}

/// Reads the pause between operations: `think`, or the `rate` of all `count` clients together.
fn think(fields: &mut Fields<'_>, count: u32, problems: &mut Problems) -> Option<Law> {
    let (think, rate) = (fields.get("think"), fields.get("rate"));
    let Some(rate) = rate else { return law(think?, problems) };
    if think.is_some() {
        problems.push(
            rate.problem("`rate` and `think` both set the pause").help("leave one of them out"),
        );
    }
    if matches!(rate.value, crate::document::tree::Value::Integer(0)) {
        return Some(Law::Constant(NEVER));
    }
    let per_megasecond = millionths(rate, problems)?;
    let between = Duration::from_secs(1_000_000).as_nanos().checked_div(per_megasecond)?;
    Some(Law::Exponential(Duration::from_nanos(between.saturating_mul(count.into()).max(1))))
}

fn workload(
    fields: &mut Fields<'_>,
    clients: &Tree,
    subject: Option<&Subject>,
    problems: &mut Problems,
) -> Option<Workload> {
    let keys = fields.get("keys");
    let mix = fields.get("mix");
    let Some(mix) = mix else {
        if let Some(keys) = keys {
            let help =
                "write what clients request and how often, as in `mix = { put = 1, get = 2 }`";
            problems.push(keys.problem("`keys` without `mix` is never used").help(help));
        }
        return None;
    };
    let keys = keys.map_or(Some(1), |keys| whole(keys, 1, problems));
    if mix.as_text() == Some(MIX_OF_TEST)
        && let Some(of_test) = subject.and_then(case_of).and_then(|test| test.clients.workload)
    {
        let keys = if fields.get("keys").is_some() { keys? } else { of_test.keys };
        return Some(Workload { keys, ..of_test });
    }
    let Some(table) = mix.as_table() else {
        let help = "write `mix = { put = 1, get = 2 }`: how often each is requested, relative to the others";
        problems.push(mix.problem(format!("`mix` is {}, not a table", mix.kind())).help(help));
        return None;
    };
    let known = problems.len();
    let mut shares = BTreeMap::new();
    for entry in &table.0 {
        if let Some(share) = whole::<u32>(&entry.value, 0, problems) {
            shares.insert(entry.key.clone(), share);
        }
    }
    if known == problems.len() && shares.values().all(|share| *share == 0) {
        let help = "give at least one operation a share, as in `mix = { put = 1 }`";
        problems.push(mix.problem("the clients have nothing to request").help(help));
    }
    let workload = Workload { keys: keys?, mix: shares };
    if let Some(Err(message)) =
        subject.map(|subject| subject.definition().generator(&workload).map(drop))
    {
        // The protocol's error message names the operation. If the table has this key, the error points
        // at it.
        let rejection = Rejection::of(&message);
        let guilty = rejection.names().find_map(|name| table.get(name));
        let place = guilty.map_or(&clients.place, |entry| &entry.key_place);
        problems.push(rejection.problem(|wrong| crate::document::error::Problem::at(place, wrong)));
    }
    Some(workload)
}
