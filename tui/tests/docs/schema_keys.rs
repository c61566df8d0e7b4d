//! The keys of scenarios and lessons, from their JSON Schemas.

use orrery_scenarios::lesson::lesson_schema;
use orrery_scenarios::{registry, schema};
use serde_json::Value as Json;

use super::generated::{assert_current, code, codes, table};

const HEADINGS: [&str; 3] = ["key", "value", "meaning"];

/// The definitions that many keys use, and that have a table of their own.
const COMMON_TABLES: [&str; 2] = ["law", "cut"];

/// What the manual calls the values of a definition.
const VALUE_NAMES: [(&str, &str); 16] = [
    ("law", "[distribution](#distributions)"),
    ("cut", "[cut](#cuts)"),
    ("duration", "duration"),
    ("range", "range"),
    ("probability", "probability"),
    ("number", "number"),
    ("drift", "drift"),
    ("predicate", "predicate"),
    ("node", "node"),
    ("target", "target"),
    ("process_Duration", "duration"),
    ("process_Millionths", "number"),
    ("process_NodeId", "node"),
    ("linux_Duration", "duration"),
    ("linux_Millionths", "number"),
    ("linux_NodeId", "node"),
];

/// A longer list of words, such as that of all protocols, would fill the table.
const MOST_LISTED_WORDS: usize = 8;

struct Key<'a> {
    name: &'a str,
    schema: &'a Json,
    is_required: bool,
}

/// A whole schema, in which references are looked up.
struct Schema(Json);

fn reference(schema: &Json) -> Option<&str> {
    schema["$ref"].as_str()?.strip_prefix("#/$defs/")
}

fn list(json: &Json) -> &[Json] {
    json.as_array().map_or(&[], Vec::as_slice)
}

impl Schema {
    /// What `schema` refers to, or its alternatives. Any value can be a variable, so that alternative is left out.
    fn forms<'a>(&'a self, schema: &'a Json) -> Vec<&'a Json> {
        match reference(schema) {
            Some("knob") => vec![],
            Some(name) => vec![&self.0["$defs"][name]],
            None => list(&schema["anyOf"]).iter().chain(list(&schema["oneOf"])).collect(),
        }
    }

    fn description<'a>(&'a self, schema: &'a Json) -> Option<&'a str> {
        let of_forms = || self.forms(schema).into_iter().find_map(|form| self.description(form));
        schema["description"].as_str().or_else(of_forms)
    }

    /// The kinds of value that `schema` accepts.
    fn values(&self, schema: &Json) -> Vec<String> {
        if let Some((_, value)) = VALUE_NAMES.iter().find(|it| reference(schema) == Some(it.0)) {
            return vec![(*value).to_string()];
        }
        if let Some(words) = schema["enum"].as_array() {
            return words.iter().filter(|word| !word.is_null()).map(literal).collect();
        }
        if let Some(word) = schema.get("const") {
            return vec![literal(word)];
        }
        let types = list(&schema["type"]).iter().chain([&schema["type"]]).filter_map(Json::as_str);
        let of_types = types.filter(|name| *name != "null").map(|name| value_of_type(name).into());
        let of_forms = self.forms(schema).into_iter().flat_map(|form| self.values(form));
        let mut values: Vec<String> = Vec::new();
        for value in of_types.chain(of_forms) {
            if !values.contains(&value) {
                values.push(value);
            }
        }
        values
    }

    /// The keys of a table, of the tables in a list, or of all alternatives.
    fn keys<'a>(&'a self, schema: &'a Json) -> Vec<Key<'a>> {
        let mut keys = Vec::new();
        for (name, inner) in schema["properties"].as_object().into_iter().flatten() {
            let is_required = list(&schema["required"]).iter().any(|it| it == name);
            keys.push(Key { name, schema: inner, is_required });
        }
        if reference(schema).is_some_and(|name| COMMON_TABLES.contains(&name)) {
            return keys;
        }
        let forms = self.forms(schema).into_iter().chain(schema.get("items"));
        let tables: Vec<Vec<Key<'_>>> =
            forms.map(|form| self.keys(form)).filter(|keys| !keys.is_empty()).collect();
        for key in tables.iter().flatten() {
            if keys.iter().all(|known| known.name != key.name) {
                // One alternative does not need the keys of another.
                let is_in_all =
                    tables.iter().all(|it| it.iter().any(|other| other.name == key.name));
                keys.push(Key { is_required: key.is_required && is_in_all, ..*key });
            }
        }
        keys
    }

    fn row(&self, path: &str, key: &Key<'_>) -> [String; 3] {
        let mut values = match self.values(key.schema) {
            values if values.is_empty() => String::from("any"),
            values if values.len() > MOST_LISTED_WORDS => String::from("name"),
            values => values.join(", "),
        };
        if key.is_required {
            values.push_str("; required");
        }
        let meaning = self.description(key.schema).filter(|text| !text.is_empty());
        [code(path), values, meaning.unwrap_or_else(|| panic!("describe `{path}`")).to_string()]
    }

    /// The rows of `keys` and of the keys inside them, whose names begin with `prefix`.
    fn rows(&self, prefix: &str, keys: &[Key<'_>]) -> Vec<[String; 3]> {
        let mut rows = Vec::new();
        for key in keys {
            let path = format!("{prefix}{}", key.name);
            rows.push(self.row(&path, key));
            rows.extend(self.rows(&format!("{path}."), &self.keys(key.schema)));
        }
        rows
    }

    /// The keys inside this key of the top level.
    fn keys_in(&self, name: &str) -> Vec<Key<'_>> {
        self.keys(&self.0["properties"][name])
    }

    /// The keys of the top level. Each one that has keys of its own links to their table.
    fn top_level(&self, anchor: impl Fn(&str) -> String) -> String {
        let row = |key: &Key<'_>| {
            let [name, values, meaning] = self.row(key.name, key);
            if self.keys(key.schema).is_empty() {
                return [name, values, meaning];
            }
            [format!("[{name}](#{})", anchor(key.name)), values, meaning]
        };
        table(HEADINGS, self.keys(&self.0).iter().map(row))
    }

    /// The keys of the top level that have keys of their own.
    fn tables(&self) -> Vec<&str> {
        let keys = self.keys(&self.0).into_iter();
        keys.filter(|key| !self.keys(key.schema).is_empty()).map(|key| key.name).collect()
    }

    /// The rows for the parameters of a protocol. `groups` has a table of its own.
    fn parameters(&self, protocol: &str) -> Vec<[String; 3]> {
        let is_its_case = |case: &&Json| case["if"]["properties"]["protocol"]["const"] == protocol;
        let case = list(&self.0["allOf"]).iter().find(is_its_case).expect(protocol);
        let mut rows = self.rows("", &self.keys(&case["then"]["properties"]["parameters"]));
        rows.retain(|[name, ..]| !name.starts_with("`groups."));
        rows
    }
}

/// A value as TOML has it.
fn literal(value: &Json) -> String {
    code(&value.to_string())
}

fn value_of_type(name: &str) -> &'static str {
    match name {
        "string" => "text",
        "integer" => "whole number",
        "number" => "number",
        "boolean" => "boolean",
        "array" => "list",
        "object" => "table",
        _ => panic!("`{name}` is no type of JSON Schema"),
    }
}

/// The rows that `others` lacks, and the names of the rest.
fn without(rows: Vec<[String; 3]>, others: &[[String; 3]]) -> (Vec<[String; 3]>, String) {
    let (same, own): (Vec<_>, Vec<_>) = rows.into_iter().partition(|row| others.contains(row));
    (own, codes(same.iter().map(|[name, ..]| name.trim_matches('`'))))
}

fn scenario_block(schema: &Schema, name: &str) -> String {
    let rows_in = |name: &str| schema.rows("", &schema.keys_in(name));
    match name {
        "top" => schema.top_level(str::to_string),
        "law" | "cut" => table(HEADINGS, schema.rows("", &schema.keys(&schema.0["$defs"][name]))),
        "links" => table(HEADINGS, without(rows_in("links"), &rows_in("link")).0),
        "plan" | "actions" => {
            let alternatives = list(&schema.0["$defs"]["item"]["allOf"][1]["oneOf"]);
            let is_action =
                |key: &Key<'_>| alternatives.iter().any(|it| it["required"][0] == key.name);
            let (actions, others): (Vec<_>, Vec<_>) =
                schema.keys_in("plan").into_iter().partition(is_action);
            table(HEADINGS, schema.rows("", if name == "actions" { &actions } else { &others }))
        }
        "process" => table(HEADINGS, schema.parameters("process")),
        "linux" => {
            let (own, same) = without(schema.parameters("linux"), &schema.parameters("process"));
            format!("{}\nThese parameters are as for `process`: {same}.", table(HEADINGS, own))
        }
        _ => table(HEADINGS, rows_in(name)),
    }
}

#[test]
fn the_keys_of_scenarios_are_current() {
    let schema = Schema(schema(&registry()));
    let blocks = assert_current("scenario-keys", |name| scenario_block(&schema, name));
    for name in schema.tables().into_iter().chain(COMMON_TABLES).chain(["top", "actions"]) {
        assert!(blocks.iter().any(|block| block == name), "no page has the keys of `{name}`");
    }
}

#[test]
fn the_keys_of_lessons_are_current() {
    let schema = Schema(lesson_schema());
    let blocks = assert_current("lesson-keys", |name| match name {
        "top" => schema.top_level(|name| format!("the-{name}-of-a-lesson")),
        _ => table(HEADINGS, schema.rows("", &schema.keys_in(name))),
    });
    assert_eq!(blocks[1..], schema.tables());
}
