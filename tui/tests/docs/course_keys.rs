//! The keys of assignments and courses, from the source of the structs that read these files.
//!
//! A block names a struct, and lists its fields with their doc comments. So the program needs no schema for the manual's sake.

use std::cell::RefCell;
use std::collections::BTreeSet;

use super::generated::{assert_current, code, table};
use super::root;

/// The files with the structs, below `course/src`.
const FILES: [&str; 7] = [
    "assignment/mod.rs",
    "assignment/requirement.rs",
    "assignment/reruns.rs",
    "assignment/rules.rs",
    "assignment/corners/mod.rs",
    "assignment/corners/limits.rs",
    "grading/course.rs",
];

/// A field of a struct, or a variant of an enum.
#[derive(Default)]
struct Member {
    name: String,
    /// The type of a field.
    rust_type: String,
    meaning: String,
    attributes: String,
}

/// A struct or an enum that is read from a file.
struct Declaration {
    attributes: String,
    members: Vec<Member>,
}

fn sources() -> String {
    let read = |file| std::fs::read_to_string(root().join("course/src").join(file)).expect(file);
    FILES.map(read).concat()
}

/// The declaration that begins with `head`, such as `struct Hunt`. It must be formatted as rustfmt does.
fn declaration(sources: &str, head: &str) -> Option<Declaration> {
    let (before, rest) = sources.split_once(&format!("{head} {{\n"))?;
    let (_, attributes) = before.rsplit_once("\n\n")?;
    let mut members = Vec::new();
    let mut member = Member::default();
    for line in rest.lines().take_while(|line| *line != "}").map(str::trim) {
        if let Some(words) = line.strip_prefix("///") {
            member.meaning.push_str(words);
        } else if line.starts_with("#[") {
            member.attributes.push_str(line);
        } else {
            let line = line.strip_suffix(',').expect(line);
            let (name, rust_type) = line.split_once(": ").unwrap_or((line, ""));
            // The name follows a word such as `pub`.
            member.name = name.rsplit(' ').next()?.to_string();
            member.rust_type = rust_type.to_string();
            members.push(std::mem::take(&mut member));
        }
    }
    members.retain(|member| !member.attributes.contains("serde(skip)"));
    Some(Declaration { attributes: attributes.to_string(), members })
}

/// `Hunt` of `Option<Hunt>`, if `wrapper` is `Option`.
fn inside<'a>(wrapper: &str, rust_type: &'a str) -> Option<&'a str> {
    rust_type.strip_prefix(wrapper)?.strip_prefix('<')?.strip_suffix('>')
}

/// Writes the tables, and notes the structs that their keys hold.
struct Tables {
    sources: String,
    inner_structs: RefCell<BTreeSet<String>>,
}

impl Tables {
    /// What the manual calls the values of this type.
    fn value(&self, rust_type: &str) -> String {
        if let Some(inner) = inside("Option", rust_type).or(inside("Spanned", rust_type)) {
            return self.value(inner);
        }
        if let Some(inner) = inside("Vec", rust_type) {
            let is_table = self.value(inner) == "table";
            return String::from(if is_table { "list of tables" } else { "list" });
        }
        // This also takes `Rule` from `BTreeMap<String, rules::Rule>`.
        let name = rust_type.trim_end_matches('>').rsplit([':', ' ']).next().unwrap();
        if declaration(&self.sources, &format!("struct {name}")).is_some() {
            self.inner_structs.borrow_mut().insert(name.to_string());
            return String::from("table");
        }
        String::from(match rust_type {
            "String" | "PathBuf" | "Override" | "Method" | "Verdict" | "Moment" => "text",
            "u32" | "u64" | "usize" => "whole number",
            "UpTo100" => "whole number up to 100",
            "bool" => "boolean",
            "Duration" => "duration",
            "Predicate" => "predicate",
            "Down" => "`\"minority\"`, `\"all\"`, whole number",
            "Answer" => "[kind of answer](#kinds-of-answer)",
            "Kind" => "[kind of requirement](#kinds-of-requirement)",
            "Variant" => "list",
            "toml::Table" => "table",
            _ if rust_type.starts_with('[') => "list",
            _ if rust_type.contains("Map<") => "table",
            _ => panic!("say what the manual calls a `{rust_type}`"),
        })
    }

    fn of_struct(&self, name: &str) -> String {
        let declared = declaration(&self.sources, &format!("struct {name}")).expect(name);
        let row = |field: &Member| {
            assert!(!field.meaning.is_empty(), "give `{name}::{}` a doc comment", field.name);
            let is_optional = field.rust_type.starts_with("Option<")
                || field.attributes.contains("serde(default")
                || declared.attributes.contains("serde(default");
            let required = if is_optional { "" } else { "; required" };
            [code(&field.name), self.value(&field.rust_type) + required, field.meaning.clone()]
        };
        table(["key", "value", "meaning"], declared.members.iter().map(row))
    }

    fn of_enum(&self, name: &str) -> String {
        let declared = declaration(&self.sources, &format!("enum {name}")).expect(name);
        assert!(declared.attributes.contains("rename_all = \"lowercase\""), "{name}");
        let row = |variant: Member| [code(&variant.name.to_lowercase()), variant.meaning];
        table(["value", "meaning"], declared.members.into_iter().map(row))
    }
}

#[test]
fn the_keys_of_assignments_and_courses_are_current() {
    let tables = Tables { sources: sources(), inner_structs: RefCell::default() };
    assert_current("course-values", |name| tables.of_enum(name));
    let blocks = assert_current("course-keys", |name| tables.of_struct(name));
    let mut needed = tables.inner_structs.into_inner();
    needed.extend(["Assignment", "WrittenCourse"].map(String::from));
    assert_eq!(blocks.into_iter().collect::<BTreeSet<_>>(), needed);
}
