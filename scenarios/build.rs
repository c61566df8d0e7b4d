//! Lists the scenarios in `catalogue` and in `bases`, so that a new one needs no registration.
//!
//! Their reading order is that of the lines in `golden-digests.txt`.

use std::path::Path;
use std::{env, fs, io};

#[expect(clippy::disallowed_methods, reason = "cargo names the folder in the environment")]
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=catalogue");
    println!("cargo::rerun-if-changed=golden-digests.txt");
    println!("cargo::rerun-if-changed=bases");
    let digests = fs::read_to_string("golden-digests.txt")?;
    let order: Vec<&str> =
        digests.lines().filter_map(|line| line.split([' ', '+']).next()).collect();
    let mut names = names()?;
    names.sort_by_cached_key(|name| (place(name, &order), name.clone()));
    let out = env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&out).join("catalogue.rs"), list("catalogue", &names))?;
    let mut bases = scenarios_in(Path::new("bases"))?;
    bases.sort();
    fs::write(Path::new(&out).join("bases.rs"), list("bases", &bases))
}

/// The expression for the names and the texts of these scenarios.
fn list(folder: &str, names: &[String]) -> String {
    let entry = |name: &String| {
        let path = format!("/{folder}/{name}.toml");
        format!(r#"({name:?}, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), {path:?})))"#)
    };
    let entries: Vec<String> = names.iter().map(entry).collect();
    format!("&[{}]", entries.join(",\n"))
}

fn scenarios_in(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for file in fs::read_dir(folder)? {
        let name = file?.file_name().display().to_string();
        if !name.starts_with('.') {
            names.extend(name.strip_suffix(".toml").map(String::from));
        }
    }
    Ok(names)
}

fn names() -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for family in fs::read_dir("catalogue")? {
        let family = family?;
        if !family.path().is_dir() {
            continue;
        }
        for name in scenarios_in(&family.path())? {
            names.push(format!("{}/{name}", family.file_name().display()));
        }
    }
    Ok(names)
}

/// The line of a scenario, and whether it is new. A new one follows the last of its family, or else all others.
fn place(name: &str, order: &[&str]) -> (usize, bool) {
    if let Some(line) = order.iter().position(|known| *known == name) {
        return (line, false);
    }
    let family = name.split('/').next();
    let last = order.iter().rposition(|known| known.split('/').next() == family);
    (last.unwrap_or(order.len()), true)
}
