//! The tables of each protocol and the page of names, from the protocols' registrations and the catalogue.
//!
//! | block | what it has |
//! |---|---|
//! | `protocol NAME` | the scenarios, invariants, parameters, moments and statistics of a registered protocol |
//! | `stories FAMILY..` | the scenarios of these families that show one idea, with their variables |
//! | `names` | what each name of `orrery run` runs |
//! | `victims` | whom and when `--crash` hits under each name, and the name's moments |

use std::collections::BTreeSet;
use std::sync::LazyLock;

use orrery_harness::{Case, Registry, Subject};
use orrery_scenarios::internal::Algorithm;
use orrery_scenarios::topics::{Entry, Kind};
use orrery_scenarios::{Catalogue, Override, Scenario, registry};
use orrery_sim::SimTime;
use orrery_sim::base::Base;
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::registration::Statistic;
use orrery_sim::units::Moment;
use serde_json::{Value as Json, json};

use super::generated::{assert_current, code, codes, sentence, table};
use super::{pages_in, root};

static REGISTRY: LazyLock<Registry> = LazyLock::new(registry);
static SCENARIOS: LazyLock<Vec<Scenario>> = LazyLock::new(|| Catalogue::builtin().list().collect());

/// The protocols that the textbook must have. The others run users' programs.
fn protocols() -> impl Iterator<Item = &'static Subject> {
    REGISTRY.all().filter(|subject| !subject.runs_programs())
}

fn kind(scenario: &Scenario) -> Kind {
    Entry::scenario(scenario.name(), "", "", "").kind
}

fn title(scenario: &Scenario) -> String {
    let title = sentence(scenario.title());
    if scenario.compared().is_empty() {
        return title;
    }
    format!("{title} Run it with `orrery compare`.")
}

/// A table of the protocol below a heading of its own. Nothing if the table has no rows.
fn section<const N: usize>(
    what: &str,
    subject: &Subject,
    headings: [&str; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> String {
    let rows: Vec<_> = rows.into_iter().collect();
    if rows.is_empty() {
        return String::new();
    }
    format!("### {what} of `{}`\n\n{}\n", subject.name(), table(headings, rows))
}

fn scenarios(subject: &Subject) -> String {
    let mut own: Vec<&Scenario> =
        SCENARIOS.iter().filter(|scenario| scenario.protocol() == subject.name()).collect();
    own.sort_by_key(|scenario| kind(scenario) == Kind::More);
    let row = |scenario: &Scenario| {
        let bugs = subject.bugs().iter().filter(|bug| bug.found_by.contains(&scenario.name()));
        let ids: Vec<&str> = bugs.map(|bug| bug.id).collect();
        [code(scenario.name()), title(scenario), ids.join(", ")]
    };
    let headings = ["scenario", "what it shows", "planted bugs that it finds"];
    section("Scenarios", subject, headings, own.into_iter().map(row))
}

fn invariants(subject: &Subject) -> String {
    let declared = subject.definition().info().invariants.iter();
    let rows = declared.map(|(name, meaning)| [(*name).to_string(), sentence(meaning)]);
    section("Invariants", subject, ["invariant", "what it requires"], rows)
}

/// The words that a part of the schema `whole` accepts, each with its description.
fn words<'a>(part: &'a Json, whole: &'a Json) -> Vec<(&'a str, &'a str)> {
    if let Some(reference) = part["$ref"].as_str() {
        return words(whole.pointer(&reference[1..]).expect(reference), whole);
    }
    if let Some(word) = part["const"].as_str() {
        return vec![(word, part["description"].as_str().unwrap_or_default())];
    }
    let list = |keyword: &str| part[keyword].as_array().into_iter().flatten();
    let plain = list("enum").filter_map(Json::as_str).map(|word| (word, ""));
    let alternatives = list("oneOf").chain(list("anyOf"));
    plain.chain(alternatives.flat_map(|alternative| words(alternative, whole))).collect()
}

/// The description of a parameter. The words that it accepts follow, unless the description explains them all.
fn meaning(name: &str, schema: &Json) -> String {
    let parameter = &schema["properties"][name];
    let description = parameter["description"].as_str();
    let mut text = sentence(description.unwrap_or_else(|| panic!("`{name}` has no doc comment")));
    let words = words(parameter, schema);
    if words
        .iter()
        .all(|(word, _)| text.contains(&code(word)) || text.contains(&format!("`\"{word}\"`")))
    {
        return text;
    }
    for (word, about) in words {
        let colon = if about.is_empty() { "" } else { ": " };
        text.extend(["<br>", &code(word), colon, &sentence(about)]);
    }
    text
}

/// A value as `--set` takes it.
fn value(json: &Json) -> String {
    match json {
        Json::String(text) => text.clone(),
        Json::Array(items) => {
            format!("[{}]", items.iter().map(quoted_value).collect::<Vec<_>>().join(", "))
        }
        Json::Object(fields) => {
            let fields =
                fields.iter().map(|(key, field)| format!("{key} = {}", quoted_value(field)));
            format!("{{ {} }}", fields.collect::<Vec<_>>().join(", "))
        }
        _ => json.to_string(),
    }
}

fn quoted_value(json: &Json) -> String {
    if json.is_string() { json.to_string() } else { value(json) }
}

fn parameters(subject: &Subject) -> String {
    let schema = subject.definition().parameters_schema();
    let defaults = subject.definition().parameters().unwrap();
    let row = |name: &String| {
        let default = match &defaults[name] {
            Json::Null => String::from("absent"),
            default => code(&value(default)),
        };
        [code(name), default, meaning(name, &schema)]
    };
    let rows = subject.parameter_names().iter().map(row);
    section("Parameters", subject, ["parameter", "default", "meaning"], rows)
}

fn moments_of(subject: &Subject) -> impl Iterator<Item = &'static Moment> + use<> {
    subject.definition().base().into_iter().flat_map(Base::moments)
}

fn moments(subject: &Subject) -> String {
    let rows = moments_of(subject).map(|moment| [code(moment.name), moment.meaning.to_string()]);
    section("Moments", subject, ["moment", "it comes when"], rows)
}

fn statistics(what: &str, subject: &Subject, declared: &[Statistic]) -> String {
    let row = |it: &Statistic| [code(it.name), it.unit.to_string(), it.about.to_string()];
    section(what, subject, ["statistic", "unit", "what it measures"], declared.iter().map(row))
}

fn tables_of_protocol(name: &str) -> String {
    let subject = REGISTRY.get(name).expect(name);
    let definition = subject.definition();
    [
        scenarios(subject),
        invariants(subject),
        parameters(subject),
        moments(subject),
        statistics("Statistics", subject, definition.statistics()),
        statistics("Statistics for each part", subject, definition.part_statistics()),
    ]
    .concat()
}

#[test]
fn every_protocol_has_its_current_tables() {
    let mut shown = assert_current("protocol", tables_of_protocol);
    let mut all: Vec<&str> = protocols().map(|subject| subject.name()).collect();
    shown.sort();
    all.sort_unstable();
    assert_eq!(
        shown, all,
        "one page must have `<!-- generated protocol NAME -->` for each protocol"
    );
}

#[test]
fn the_lists_of_everyday_systems_are_current() {
    assert_current("stories", |families| {
        let is_listed = |scenario: &&Scenario| {
            let family = scenario.name().split('/').next();
            kind(scenario) == Kind::Story && families.split(' ').any(|it| Some(it) == family)
        };
        let row = |scenario: &Scenario| {
            let knobs = scenario.knobs();
            let variables = codes(knobs.iter().map(|(name, _)| name.as_str()));
            [code(scenario.name()), title(scenario), variables]
        };
        let rows = SCENARIOS.iter().filter(is_listed).map(row);
        table(["scenario", "what it shows", "variables"], rows)
    });
}

/// The scenario of each name, and its case with `--crash`.
static NAMES: LazyLock<Vec<(Scenario, Case)>> = LazyLock::new(|| {
    let catalogue = Catalogue::builtin();
    let crash = [Override { key: "faults.crash".into(), value: "true".into() }];
    let with_case = |name: &str| {
        let scenario = catalogue.base(name).expect(name);
        let case = scenario.case(&REGISTRY, None, &crash, &[]).expect(name);
        (scenario, case)
    };
    catalogue.base_names().into_iter().map(with_case).collect()
});

/// A link from `docs/reference` to the tables of a protocol.
fn link_to_tables(protocol: &str) -> String {
    let docs = root().join("docs");
    let mark = format!("<!-- generated protocol {protocol} -->");
    let mut pages = pages_in(&docs.join("learn")).into_iter();
    let page = pages.find(|page| std::fs::read_to_string(page).unwrap().contains(&mark));
    let page = page.expect(&mark);
    let folders = page.strip_prefix(&docs).unwrap().iter().map(|name| name.to_str().unwrap());
    format!("[`{protocol}`](../{}#scenarios-of-{protocol})", folders.collect::<Vec<_>>().join("/"))
}

/// The other words that mean the same as `name`, from the second column of the bases' index.
fn other_names(name: &str) -> String {
    for line in include_str!("../../../scenarios/bases/names.txt").lines() {
        let columns: Vec<&str> = line.split(" | ").collect();
        if columns[0] == name && columns[1] != "-" {
            return codes(columns[1].split(", "));
        }
    }
    String::new()
}

/// The parameters that differ from their defaults. A list of tables, such as the parts of a service, is only named.
fn own_parameters(case: &Case) -> String {
    let defaults = REGISTRY.get(&case.protocol).unwrap().definition().parameters().unwrap();
    let mut settings = Vec::new();
    for (name, own) in case.parameters.as_object().unwrap() {
        if *own == defaults[name] {
            continue;
        }
        settings.push(if own[0].is_object() {
            name.clone()
        } else {
            format!("{name}={}", value(own))
        });
    }
    codes(settings.iter().map(String::as_str))
}

#[test]
fn the_table_of_names_is_current() {
    let row = |(scenario, case): &(Scenario, Case)| {
        [
            code(scenario.name()),
            other_names(scenario.name()),
            format!("{} {}", sentence(scenario.title()), scenario.about()),
            case.nodes.to_string(),
            case.clients.count.to_string(),
            link_to_tables(&case.protocol),
            own_parameters(case),
        ]
    };
    let headings =
        ["name", "other names", "what runs", "nodes", "clients", "protocol", "its own parameters"];
    assert_current("names", |_| table(headings, NAMES.iter().map(row)));
}

/// The node or role that the last crash of the plan hits, and when it does so.
fn victim_and_time(case: &Case) -> (String, String) {
    let crash = case.plan.items.iter().rev().find_map(|item| match &item.action {
        Action::Crash { node, .. } => Some((node, &item.trigger)),
        _ => None,
    });
    let (target, trigger) = crash.expect(&case.scenario);
    let victim = match target {
        Target::Node(id) => id.to_string(),
        Target::Role(role) => role.clone(),
        other @ Target::Item(_) => panic!("{} crashes {other:?}", case.scenario),
    };
    let time = match trigger {
        Trigger::At(time) => time.since(SimTime::ZERO).to_string(),
        Trigger::When(predicate) => predicate.to_string(),
        other => panic!("{} crashes at {other:?}", case.scenario),
    };
    (victim, time)
}

#[test]
fn the_table_of_victims_and_moments_is_current() {
    let row = |(scenario, case): &(Scenario, Case)| {
        let subject = REGISTRY.get(&case.protocol).unwrap();
        let algorithm = Algorithm::of(Some(subject), &case.parameters);
        let moments = algorithm.own(moments_of(subject).map(|moment| moment.name));
        let (victim, time) = victim_and_time(case);
        [code(scenario.name()), code(&victim), code(&time), codes(moments)]
    };
    assert_current("victims", |_| table(["name", "who", "when", "moments"], NAMES.iter().map(row)));
}

/// The invariants that a protocol has in its scenarios, or with one of the words that a parameter accepts.
fn checked_invariants(subject: &Subject) -> BTreeSet<&'static str> {
    let mut names = BTreeSet::new();
    for scenario in SCENARIOS.iter().filter(|scenario| scenario.protocol() == subject.name()) {
        let compared = scenario.compared().into_iter();
        let settings = compared.map(|value| vec![Override { key: "compare".into(), value }]);
        for overrides in settings.chain([vec![]]) {
            let case = scenario.case(&REGISTRY, None, &overrides, &[]).unwrap();
            if case.protocol == subject.name() {
                names.extend(subject.invariants_with(&case.parameters, case.nodes));
            }
        }
    }
    let schema = subject.definition().parameters_schema();
    for name in subject.parameter_names() {
        for (word, _) in words(&schema["properties"][name], &schema) {
            names.extend(subject.invariants_with(&json!({ name: word }), 4));
        }
    }
    names
}

#[test]
#[ignore = "needs an optimised build"]
fn each_protocol_describes_exactly_the_invariants_that_it_checks() {
    let mut problems = Vec::new();
    for subject in protocols() {
        let declared = subject.definition().info().invariants.iter();
        let described: BTreeSet<&str> = declared.map(|(name, _)| *name).collect();
        for name in described.symmetric_difference(&checked_invariants(subject)) {
            let problem = if described.contains(name) { "no run has" } else { "it lacks" };
            problems.push(format!("INVARIANTS of {}: {problem} {name}", subject.name()));
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// The first argument of each call such as `keys.count("workers", ..)` in a source text.
fn keys_read_in(source: &str) -> impl Iterator<Item = &str> {
    source.split("keys.").skip(1).filter_map(|call| {
        let (method, arguments) = call.split_once('(')?;
        let (key, _) = arguments.trim_start().strip_prefix('"')?.split_once('"')?;
        let is_method = method.chars().all(|letter| letter.is_ascii_lowercase());
        is_method.then_some(key)
    })
}

/// The parts of a service read their keys one by one, and have no schema. So their tables are written by hand.
#[test]
fn the_page_of_services_has_every_key_of_their_parts() {
    let page = std::fs::read_to_string(root().join("docs/learn/systems/services.md")).unwrap();
    let mut keys = BTreeSet::new();
    for entry in std::fs::read_dir(root().join("protocols/systems/src/service")).unwrap() {
        let source = std::fs::read_to_string(entry.unwrap().path()).unwrap();
        keys.extend(keys_read_in(&source).map(String::from));
    }
    assert!(keys.contains("workers") && keys.contains("keep_alive"), "{keys:?}");
    // A key of an inner table stands in an example, as in `{ failures = 5 }`.
    keys.retain(|key| !page.contains(&code(key)) && !page.contains(&format!(" {key} = ")));
    assert!(keys.is_empty(), "docs/learn/systems/services.md lacks {keys:?}");
}
