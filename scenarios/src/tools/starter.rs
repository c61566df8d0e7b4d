//! The files that `orrery new` writes: a commented, working scenario, lesson or protocol.
//!
//! The tutorial copies the protocol from `examples/starter`, which a test of `examples/store` generates from these files.
//! They cannot be embedded from there, because `cargo package` and `cargo vendor` leave out a folder with a `Cargo.toml`.

use orrery_run::text::shell_path;

use crate::support::sources::{git_address, local_sources};

/// The placeholder for the name in a starter.
const NAME: &str = "{name}";
/// The placeholder for the git address of Orrery in a starter.
const ADDRESS: &str = "{address}";
/// The beginning of each package in a `Cargo.lock`.
const PACKAGE: &str = "[[package]]\n";
/// Names that cargo or the starter itself uses for something else.
const TAKEN: &str =
    "alloc build core deps examples incremental orrery proc-macro schemars serde std test";

/// The text of a scenario named `name`, for a file `NAME.toml`.
pub fn starter_scenario(name: &str) -> String {
    // `$` would begin a knob.
    named(include_str!("../../starters/scenario.toml"), &name.replace('$', " "), name)
}

/// The text of a lesson named `name`, for a file `NAME.toml`.
pub fn starter_lesson(name: &str) -> String {
    named(include_str!("../../starters/lesson.toml"), name, name)
}

/// Fills in a starter: the title as a TOML string, and the file name as a shell word in the commands of its first line.
fn named(text: &str, title: &str, name: &str) -> String {
    let file = shell_path(format!("{name}.toml"));
    text.replace("{file}", &file).replace(NAME, &toml_text(title))
}

/// A string as TOML writes it.
fn toml_text(text: &str) -> String {
    toml::Value::from(text).to_string()
}

/// The files of a crate with a protocol named `name`, which uses Orrery from its [`git_address`]. Each has its path in
/// the crate and its text. Characters that are not allowed in a crate's name become `-`.
pub fn starter_protocol(name: &str) -> Vec<(String, String)> {
    starter_protocol_from(name, &git_address(None))
}

/// Like [`starter_protocol`], with Orrery from the git repository at `address`.
pub fn starter_protocol_from(name: &str, address: &str) -> Vec<(String, String)> {
    let name = crate_name(name);
    let files = [
        ("Cargo.toml", include_str!("../../starters/protocol/Cargo.toml.txt")),
        ("src/main.rs", include_str!("../../starters/protocol/src/main.rs")),
        ("src/protocol.rs", include_str!("../../starters/protocol/src/protocol.rs")),
        ("scenarios/first.toml", include_str!("../../starters/protocol/scenarios/first.toml")),
    ];
    let filled = |text: &str| text.replace(NAME, &name).replace(ADDRESS, &toml_text(address));
    let files = files.into_iter().map(|(path, text)| (path.to_string(), filled(text)));
    files.chain(lock(&name).map(|text| (String::from("Cargo.lock"), text))).collect()
}

/// The dependency versions with which this program was built, if its sources still exist. With them, cargo needs no
/// network, neither for crates that are already downloaded nor for a patched Orrery.
fn lock(name: &str) -> Option<String> {
    let known = std::fs::read_to_string(local_sources()?.with_file_name("Cargo.lock")).ok()?;
    let package_text = include_str!("../../starters/protocol/Cargo.lock.txt").replace(NAME, name);
    // If two packages had the same name, cargo could not distinguish them.
    let is_other = |package: &&str| !package.starts_with(&format!("name = \"{name}\"\n"));
    let others: Vec<&str> = known.split(PACKAGE).filter(is_other).collect();
    Some(format!("{}\n{package_text}", others.join(PACKAGE)))
}

fn crate_name(name: &str) -> String {
    let lower = name.trim().to_lowercase();
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '_' { c } else { '-' };
    let name: String = lower.chars().map(plain).collect();
    let name = name.trim_matches('-');
    if name.starts_with(|c: char| c.is_ascii_alphabetic())
        && TAKEN.split(' ').all(|taken| taken != name)
    {
        name.into()
    } else {
        format!("protocol-{name}").trim_end_matches('-').into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_protocols_become_names_of_crates() {
        assert_eq!(crate_name("My Protocol!"), "my-protocol");
        assert_eq!(crate_name("2PC"), "protocol-2pc");
        assert_eq!(crate_name("test"), "protocol-test");
        assert_eq!(crate_name(""), "protocol");
        let files = starter_protocol_from("chord", "https://git.example/orrery.git");
        assert!(files[0].1.contains("name = \"chord\""));
        assert!(
            files[0].1.contains("orrery = { git = \"https://git.example/orrery.git\", default-")
        );
        assert!(files.iter().all(|(_, text)| !text.contains(NAME) && !text.contains(ADDRESS)));
    }

    #[test]
    fn a_starter_may_be_called_as_a_crate_of_this_workspace() {
        let files = starter_protocol("lock");
        let (_, lock) = files.iter().find(|(path, _)| path == "Cargo.lock").expect("sources");
        assert_eq!(lock.matches("\nname = \"lock\"\n").count(), 1);
    }

    #[test]
    fn any_name_makes_a_file_that_reads_back() {
        for name in ["it's \"mine\"", "a\\b", "two\nlines", "\u{1b}[31m", "-v", "日本"] {
            for text in [starter_scenario(name), starter_lesson(name)] {
                let read: toml::Table = text.parse().unwrap();
                assert_eq!(read["title"].as_str(), Some(name));
            }
        }
        assert!(starter_scenario("$x").contains("title = \" x\""));
    }
}
