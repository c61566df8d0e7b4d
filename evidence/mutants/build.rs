//! Copies five protocols from `protocols/src`, and rewrites their rules so that they contain all their mutants.

use std::error::Error;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

const SOURCES: &str = "../../protocols/src";
/// The modules that have mutants.
const MUTATED: &[&str] = &["raft", "paxos", "multi_paxos", "commit", "swim"];
/// The modules of `shared` that they use.
const SHARED: &[&str] = &[
    "assertion",
    "bank",
    "conformance",
    "figure",
    "kit",
    "kv",
    "node_list",
    "number",
    "permutation",
    "quorum",
    "replicated",
    "undisturbed",
];
/// The files and folders of a protocol that describe, judge, measure, show or falsify its rules.
/// `variants` has the code that only planted bugs call.
const NO_RULES: &[&str] = &[
    "bugs",
    "conformance",
    "details.md",
    "base",
    "figure",
    "forge",
    "given",
    "invariants",
    "liveness",
    "registration",
    "sites",
    "statistics",
    "units",
    "variants",
];

struct Copy {
    to: PathBuf,
    /// One Rust expression of the type `Mutant` for each switch.
    mutants: Vec<String>,
}

impl Copy {
    /// Copies a file or folder of `protocols/src`, if it exists.
    #[expect(clippy::disallowed_methods, reason = "the files of a build are temporary")]
    fn copy(&mut self, name: &str, has_rules: bool) -> Result<(), Box<dyn Error>> {
        let from = Path::new(SOURCES).join(name);
        if from.is_dir() {
            fs::create_dir_all(self.to.join(name))?;
            let entries = fs::read_dir(from)?.map(|entry| entry.map(|entry| entry.file_name()));
            let mut entries = entries.collect::<Result<Vec<_>, _>>()?;
            entries.sort();
            for entry in entries.iter().map(|entry| entry.to_string_lossy()) {
                let has_rules = has_rules && !NO_RULES.contains(&entry.trim_end_matches(".rs"));
                self.copy(&format!("{name}/{entry}"), has_rules)?;
            }
        } else if from.is_file() {
            let mut source = fs::read_to_string(from)?;
            if has_rules {
                source = self.rewrite(name, &source)?;
            } else if name.ends_with("registration.rs") {
                // It calls rules, which are not constant in the copy.
                source = source.replace("const fn", "fn");
            }
            if name == "shared/permutation.rs" {
                // Its loops end only for valid arguments.
                source = source.replace("loop {", "loop { crate::switch::step();");
            }
            let source = source.replace("crate::", "crate::protocols::");
            fs::write(self.to.join(name), source)?;
        }
        Ok(())
    }

    fn rewrite(&mut self, file: &str, source: &str) -> Result<String, Box<dyn Error>> {
        let (source, mutants) = orrery_rewrite::rewrite(source, self.mutants.len())?;
        for orrery_rewrite::Mutant { line, function, change } in mutants {
            let name = format!("{file} {function}: {change}");
            self.mutants.push(format!("Mutant {{ line: {line}, name: {name:?} }}"));
        }
        Ok(source)
    }
}

#[expect(clippy::disallowed_methods, reason = "cargo names the folder in the environment")]
fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={SOURCES}");
    let mut copy = Copy { to: std::env::var("OUT_DIR")?.into(), mutants: vec![] };
    // An earlier build may have left a file that has moved since.
    fs::remove_dir_all(&copy.to)?;
    fs::create_dir_all(copy.to.join("shared"))?;
    let mut shared = String::new();
    for module in SHARED {
        copy.copy(&format!("shared/{module}"), false)?;
        copy.copy(&format!("shared/{module}.rs"), false)?;
        writeln!(shared, "pub mod {module};")?;
    }
    fs::write(copy.to.join("shared/mod.rs"), shared)?;
    let mut modules = String::from("use crate::switch;\nmod shared;\n");
    copy.copy("migrate.rs", false)?;
    writeln!(modules, "pub mod migrate;")?;
    for module in MUTATED {
        copy.copy(module, true)?;
        writeln!(modules, "pub mod {module};")?;
    }
    fs::write(copy.to.join("modules.rs"), modules)?;
    fs::write(copy.to.join("mutants.rs"), format!("&[{}]", copy.mutants.join(",\n")))?;
    Ok(())
}
