//! Switches optional parameters off. TOML has no null, so a file or an option writes `"none"` for it.

use serde_json::Value as Json;

/// What a written scenario has for a parameter that is off.
const NONE: &str = "none";

/// Replaces each value that switches an optional parameter off with null. `schema` describes `parameters`.
pub(super) fn read_nulls(parameters: &mut Json, schema: &Json) {
    read_nulls_below(parameters, schema, schema);
}

fn read_nulls_below(value: &mut Json, schema: &Json, root: &Json) {
    let forms = forms(schema, root);
    if means_off(value, &forms) {
        *value = Json::Null;
        return;
    }
    for form in forms {
        match value {
            Json::Object(fields) => {
                for (name, field) in fields {
                    read_nulls_below(field, &form["properties"][name], root);
                }
            }
            Json::Array(items) => {
                for item in items {
                    read_nulls_below(item, &form["items"], root);
                }
            }
            _ => {}
        }
    }
}

/// Whether `value` is a word for "off", where null is allowed and the word has no meaning of its own.
fn means_off(value: &Json, forms: &[&Json]) -> bool {
    let allows = |kind: &str| forms.iter().any(|form| has(&form["type"], &kind.into()));
    let is_variant =
        forms.iter().any(|form| has(&form["enum"], value) || has(&form["const"], value));
    let is_word = *value == NONE || *value == "off" || (*value == false && !allows("boolean"));
    is_word && allows("null") && !is_variant
}

/// Whether `wanted` is the value of a keyword, or in its list of values.
fn has(keyword: &Json, wanted: &Json) -> bool {
    keyword == wanted || keyword.as_array().is_some_and(|all| all.contains(wanted))
}

/// A schema with what it refers to, and with its alternatives.
fn forms<'s>(schema: &'s Json, root: &'s Json) -> Vec<&'s Json> {
    let mut all = vec![schema];
    let pointer = schema["$ref"].as_str().and_then(|path| path.strip_prefix('#'));
    if let Some(target) = pointer.and_then(|pointer| root.pointer(pointer)) {
        all.extend(forms(target, root));
    }
    for keyword in ["anyOf", "oneOf"] {
        for alternative in schema[keyword].as_array().into_iter().flatten() {
            all.extend(forms(alternative, root));
        }
    }
    all
}

/// Writes `"none"` for each parameter that is off although its default is on. A file omits nulls, and so would bring the default back.
pub(super) fn mark_nulls(parameters: &mut Json, defaults: &Json) {
    let (Json::Object(fields), Json::Object(defaults)) = (parameters, defaults) else { return };
    for (name, default) in defaults {
        match fields.get_mut(name) {
            Some(field @ Json::Null) if !default.is_null() => *field = NONE.into(),
            Some(field) => mark_nulls(field, default),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_word_switches_off_only_what_has_no_other_use_for_it() {
        let mode = json!({ "$ref": "#/$defs/Mode" });
        let limit = json!({ "type": ["integer", "null"] });
        let schema = json!({
            "properties": {
                "count": { "type": "integer" },
                "flag": { "type": ["boolean", "null"] },
                "limit": limit,
                "mode": { "anyOf": [mode, { "type": "null" }] },
                "parts": { "items": { "properties": { "limit": limit } } },
            },
            "$defs": { "Mode": { "enum": ["none", "all"] } },
        });
        let mut parameters = json!({
            "count": "none", "flag": false, "limit": false, "mode": "none", "parts": [{ "limit": "off" }],
        });
        read_nulls(&mut parameters, &schema);
        let expected = json!({
            "count": "none", "flag": false, "limit": null, "mode": "none", "parts": [{ "limit": null }],
        });
        assert_eq!(parameters, expected);
    }
}
