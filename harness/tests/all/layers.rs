//! A module imports none that is listed after it, so modules of different layers form no circle.

use std::fs;
use std::path::{Path, PathBuf};

/// The layers of a crate, lowest first. Each names its modules, which may import each other.
type Layers = &'static [&'static str];

const SIM: Layers = &[
    "support",
    "time",
    "randomness",
    "storage",
    "network",
    "faults",
    "nodes",
    "world",
    "monitors",
    "testing",
    "paths internal",
];

/// The first two are items of other crates.
const SCENARIOS: Layers =
    &["registry shell_word", "support", "document", "format", "cases", "tools", "internal"];

const CHECK: Layers = &[
    "cycle",
    "encoding",
    "pool",
    "sorting",
    "table",
    "text",
    "writers",
    "xml",
    "history",
    "record",
    "model",
    "vocabulary",
    "models",
    "interval",
    "formats",
    "diagram",
    "evidence",
    "fact",
    "clients",
    "picture",
    "html",
    "finding",
    "online",
    "checker",
    "keys",
    "shown",
    "memory",
    "aggregates",
    "causal",
    "convergence",
    "linearizability",
    "sessions",
    "transactions",
    "subject",
    "file",
];

/// The Rust files below `path`, with their text.
fn sources(path: &Path) -> Vec<(PathBuf, String)> {
    if path.extension().is_some_and(|extension| extension == "rs") {
        return vec![(path.into(), fs::read_to_string(path).unwrap())];
    }
    let entries = fs::read_dir(path).into_iter().flatten();
    entries.flat_map(|entry| sources(&entry.unwrap().path())).collect()
}

/// The modules of the crate in `folder`, with their code. The root has the empty name.
fn modules(folder: &str) -> Vec<(String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(folder).join("src");
    assert!(root.is_dir(), "{}", root.display());
    let named = |(file, source): (PathBuf, String)| {
        let path = file.strip_prefix(&root).unwrap().with_extension("");
        let names = path.iter().map(|name| name.to_str().unwrap());
        let names: Vec<&str> = names.filter(|name| !["mod", "lib"].contains(name)).collect();
        let code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
        (names.join("::"), code.collect::<Vec<_>>().join("\n"))
    };
    sources(&root).into_iter().map(named).collect()
}

/// The paths at the start of `text`, and the text after them. `a::{b, c}` is `a::b` and `a::c`.
fn paths(text: &str) -> (Vec<String>, &str) {
    let after = text.trim_start_matches(|c: char| c.is_alphanumeric() || "_:*".contains(c));
    let path = &text[..text.len() - after.len()];
    let Some(mut rest) = after.strip_prefix('{') else { return (vec![path.into()], after) };
    let mut all = vec![];
    loop {
        rest = rest.trim_start_matches([',', ' ', '\n']);
        if let Some(after) = rest.strip_prefix('}') {
            return (all, after);
        }
        let (inner, after) = paths(rest);
        all.extend(inner.iter().map(|inner| format!("{path}{inner}")));
        rest = &after[after.find([',', '}']).unwrap()..];
    }
}

/// What the code of `module` names in its own crate, as paths from the root.
fn imports(module: &str, code: &str) -> Vec<String> {
    let mut all = vec![];
    for (at, _) in code.match_indices("crate::").chain(code.match_indices("super::")) {
        let (before, text) = code.split_at(at);
        // An exported macro expands in other crates, which see only the public paths.
        let is_exported = before.ends_with('$') && before.contains("#[macro_export]");
        if before.ends_with("::") || before.ends_with("pub(in ") || is_exported {
            continue;
        }
        let item = before.lines().rfind(|line| !line.is_empty() && !line.starts_with(' '));
        let inline = item.and_then(|line| line.split_once("mod ")?.1.strip_suffix(" {"));
        for path in paths(text).0 {
            let mut names: Vec<&str> = module.split("::").chain(inline).collect();
            for name in path.split("::") {
                match name {
                    "crate" => names.clear(),
                    "super" => drop(names.pop()),
                    _ => names.push(name),
                }
            }
            all.push(names.join("::"));
        }
    }
    all
}

fn is_within(path: &str, module: &str) -> bool {
    module.is_empty() || path == module || path.starts_with(&format!("{module}::"))
}

/// The imports that reach above `module`, or that go through a re-export outside of the layers and so hide theirs.
fn forbidden(layers: Layers, module: &str, code: &str) -> Vec<String> {
    let find = |is: &dyn Fn(&str) -> bool| layers.iter().position(|layer| layer.split(' ').any(is));
    let layer = |path: &str| find(&|listed| is_within(path, listed));
    let Some(own) = layer(module) else {
        // No layer may import the parent of listed modules, so it can close no circle.
        assert!(find(&|listed| is_within(listed, module)).is_some(), "`{module}` needs a layer");
        return vec![];
    };
    let is_forbidden = |path: &String| layer(path).is_none_or(|imported| own < imported);
    imports(module, code).into_iter().filter(is_forbidden).collect()
}

#[test]
fn no_layer_imports_a_higher_one() {
    for (folder, layers) in [("sim", SIM), ("scenarios", SCENARIOS), ("check", CHECK)] {
        let mut wrong = vec![];
        for (module, code) in modules(folder) {
            for import in forbidden(layers, &module, &code) {
                wrong.push(format!("{folder}::{module} imports {import}"));
            }
        }
        assert!(wrong.is_empty(), "{wrong:#?}");
    }
}

#[test]
fn a_circle_is_noticed_however_it_is_written() {
    assert_eq!(forbidden(SIM, "world::send", "use crate::faults::plan::Action;"), [""; 0]);
    for (way_back, path) in [
        ("let world: crate::world::World;", "world::World"),
        ("use crate::{\n    time::clock::{self as c, Clock},\n    world,\n};", "world"),
        ("use super::super::world::*;", "world::*"),
        ("mod tests {\n    use super::super::super::world;\n}", "world"),
        ("use crate::World;", "World"),
    ] {
        assert_eq!(forbidden(SIM, "faults::plan", way_back), [path]);
    }
}
