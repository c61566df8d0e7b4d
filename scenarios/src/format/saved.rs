//! The table `[saved]`, with which a failure survives a change of the code.

use orrery_run::spec::Case;
use orrery_search::saved::SavedFailure;
use serde::Deserialize;
use serde_json::Value as Json;

use crate::document::error::{Place, Problem, Problems};
use crate::document::tree::{Tree, Value, parse_document};
use crate::format::write::case::{Words, scenario};
use crate::format::write::json;

/// Removes the table from the `document` of `text`, so that no content of a message is taken for a knob.
pub(crate) fn take(
    document: &mut Tree,
    text: &str,
    problems: &mut Problems,
) -> Option<SavedFailure> {
    #[derive(Deserialize)]
    struct File {
        saved: SavedFailure,
    }
    let Value::Table(table) = &mut document.value else { return None };
    let entry = table.0.extract_if(.., |entry| entry.key == "saved").next()?;
    if !problems.is_empty() {
        return None;
    }
    let version = entry.value.as_table().and_then(|table| table.get("version"));
    if let Some(tree) = version.map(|entry| &entry.value)
        && let Some(version) = tree.to_json().as_u64()
        && version > SavedFailure::VERSION.into()
    {
        let message = format!(
            "a later release wrote this failure: `[saved]` has version {version}, and this release reads up to {}",
            SavedFailure::VERSION
        );
        let help = "update Orrery, or delete this table to run the plan as written";
        problems.push(tree.problem(message).help(help));
        return None;
    }
    let report = |error: toml::de::Error| {
        let place = Place::in_file(error.span().unwrap_or_default());
        let problem = Problem::at(&place, format!("`[saved]` is damaged: {}", error.message()));
        problems.push(
            problem.help("restore the file, or delete this table to run the plan as written"),
        );
    };
    toml::from_str(text).map(|file: File| file.saved).map_err(report).ok()
}

/// The table, with one message or event in a line.
pub(crate) fn table(saved: &SavedFailure) -> String {
    let mut lines = vec![String::from(
        "\n# What happened, by name. Orrery follows it when the code has changed. Delete it if you edit the plan.\n[saved]",
    )];
    for (key, value) in serde_json::json!(saved).as_object().into_iter().flatten() {
        match value {
            Json::Null => {}
            Json::Array(rows) if rows.iter().any(Json::is_object) => {
                lines.push(format!("{key} = ["));
                lines.extend(rows.iter().map(|row| format!("  {},", json(row))));
                lines.push("]".into());
            }
            value => lines.push(format!("{key} = {}", json(value))),
        }
    }
    lines.join("\n") + "\n"
}

/// The file of a property test's failure.
#[doc(hidden)]
pub fn write_test_failure(case: &Case, saved: &SavedFailure) -> String {
    let words =
        Words { title: &case.title, about: &[], with_notes: false, has_relative_folders: false };
    scenario(case, &words) + &table(saved)
}

/// Reads such a file. Its protocol is in no registry.
#[doc(hidden)]
pub fn read_test_failure(name: &str, text: &str) -> Result<(Case, SavedFailure), String> {
    let mut problems = Problems::default();
    let text: std::sync::Arc<str> = crate::support::text::plain(text).into();
    let mut document = parse_document(&text, &Place::in_file, &mut problems);
    let saved = take(&mut document, &text, &mut problems);
    let case = crate::format::read::case(&document, None, None, &mut problems);
    if !problems.is_empty() {
        return Err(problems.into_errors(name, &text).plain());
    }
    case.zip(saved).ok_or_else(|| format!("{name} has no table `[saved]`"))
}
