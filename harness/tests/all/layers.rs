//! A folder of the harness imports none that ARCHITECTURE.md lists after it.

use std::fs;
use std::path::{Path, PathBuf};

/// The modules at the top of the crate, lowest first.
const LAYERS: [&[&str]; 6] = [
    &["support", "workloads"],
    &["run"],
    &["explore"],
    &["view"],
    &["find", "subject", "registered"],
    &["property"],
];

fn layer(module: &str) -> Option<usize> {
    LAYERS.iter().position(|modules| modules.contains(&module))
}

fn files(path: PathBuf) -> Vec<PathBuf> {
    match fs::read_dir(&path) {
        Ok(entries) => entries.flat_map(|entry| files(entry.unwrap().path())).collect(),
        Err(_) => vec![path],
    }
}

/// The lines of `source` that reach above `module`, or that use a re-export and so hide their layer.
fn forbidden<'s>(module: &str, source: &'s str) -> Vec<&'s str> {
    let highest = layer(module).unwrap_or_else(|| panic!("`{module}` needs a place in LAYERS"));
    let is_forbidden = |path: &str| {
        let first = path.split(|letter: char| !letter.is_alphanumeric()).next();
        first.and_then(layer).is_none_or(|imported| highest < imported)
    };
    let code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
    code.filter(|line| line.split("crate::").skip(1).any(is_forbidden)).collect()
}

#[test]
fn no_layer_imports_a_higher_one() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../src");
    let sources = files(root.clone());
    assert!(100 < sources.len());
    for file in sources {
        let top = file.strip_prefix(&root).unwrap().iter().next().unwrap();
        let module = top.to_str().unwrap().trim_end_matches(".rs");
        if module != "lib" {
            let source = fs::read_to_string(&file).unwrap();
            assert_eq!(forbidden(module, &source), [""; 0], "in {}", file.display());
        }
    }
}

#[test]
fn an_import_from_above_is_noticed() {
    let source = "use crate::view::why;\nuse crate::Session;\nuse crate::support::text;\n/// [`crate::hunt`]";
    assert_eq!(forbidden("run", source), ["use crate::view::why;", "use crate::Session;"]);
    assert_eq!(forbidden("find", source), ["use crate::Session;"]);
}
