//! The tables of `docs/reference/environment.md`, and whether the declared variables are those of the code.

use std::collections::BTreeSet;

use orrery_cli::{VARIABLES, Variable, VariableGroup};

use super::generated::{assert_current, codes, table};
use super::product_sources;

/// These only look like variables for users: the packages are built with the first, and the second is a symbol for the linker.
const NOT_FOR_USERS: [&str; 2] = ["ORRERY_SHIPPED_FROM", "ORRERY_VDSO"];

fn section(group: &VariableGroup) -> String {
    let row = |variable: &Variable| [codes(variable.names), variable.meaning.to_string()];
    let rows = group.variables.iter().map(row);
    format!("## {}\n\n{}\n", group.title, table(["variable", "meaning"], rows))
}

#[test]
fn the_variables_are_current() {
    assert_current("environment", |_| VARIABLES.iter().map(section).collect());
}

#[test]
fn the_declared_variables_are_those_of_the_code() {
    let variables = VARIABLES.iter().flat_map(|group| group.variables);
    let declared: BTreeSet<&str> = variables.flat_map(|it| it.names).copied().collect();
    let is_name = |text: &&str| text.chars().all(|it| it.is_ascii_uppercase() || it == '_');
    let mut named = BTreeSet::new();
    for path in product_sources().iter().filter(|path| !path.ends_with("cli/src/variables.rs")) {
        let source = std::fs::read_to_string(path).unwrap();
        named.extend(source.split('"').filter(is_name).map(String::from));
    }
    for name in named.iter().filter(|name| name.starts_with("ORRERY_")) {
        let is_known = declared.contains(&**name) || NOT_FOR_USERS.contains(&&**name);
        assert!(is_known, "declare {name} in tui/cli/src/variables.rs");
    }
    for name in declared {
        assert!(named.contains(name), "no crate names {name}: delete its declaration");
    }
}
