//! The location of Orrery's sources: the local folder and the public git address.

use std::path::{Path, PathBuf};
use std::process::Command;

/// An address that does not exist: the name is reserved for examples (RFC 2606).
const PLACEHOLDER: &str = "https://example.com/orrery.git";

/// The public repository of a program that is built for other machines. `packaging/build` sets it, and it may be empty.
const SHIPPED_FROM: Option<&str> = option_env!("ORRERY_SHIPPED_FROM");
/// The public repository of a published crate. `packaging/crates` sets it, and it is empty in a clone.
const PUBLISHED_FROM: &str = env!("CARGO_PKG_REPOSITORY");
/// The folder of this crate. A shipped program does not contain it.
const FOLDER: Option<&str> =
    if SHIPPED_FROM.is_some() { None } else { Some(env!("CARGO_MANIFEST_DIR")) };

/// The git address of Orrery for a `Cargo.toml`. This is `said`, if given; otherwise the address from which the sources
/// of this program were cloned, if others can use it; otherwise a placeholder.
pub fn git_address(said: Option<&str>) -> String {
    if let Some(said) = said {
        return for_cargo(said);
    }
    let known = SHIPPED_FROM.map(String::from).or_else(origin);
    let address = for_cargo(known.as_deref().unwrap_or(PUBLISHED_FROM));
    if is_for_all(&address) { address } else { String::from(PLACEHOLDER) }
}

/// The folder of the crate `orrery` from which this program was built, if it still exists. A shipped program has none.
pub fn local_sources() -> Option<PathBuf> {
    let folder = Path::new(FOLDER?).with_file_name("tui");
    folder.join("Cargo.toml").is_file().then_some(folder)
}

/// The `origin` of the checkout that contains the sources.
fn origin() -> Option<String> {
    // Use only this checkout, not an enclosing repository into which the sources were copied.
    let git = local_sources()?.with_file_name(".git");
    let mut command = Command::new("git");
    command.arg("--git-dir").arg(git).args(["config", "--get", "remote.origin.url"]);
    let said = command.output().ok().filter(|said| said.status.success())?;
    Some(String::from_utf8(said.stdout).ok()?.trim().to_string())
}

/// Converts `git@host:path`, which cargo does not accept.
fn for_cargo(address: &str) -> String {
    let is_host = |host: &str| host.len() > 1 && !host.contains('/');
    match address.split_once(':') {
        Some((host, path)) if is_host(host) && !path.starts_with("//") => {
            format!("ssh://{host}/{}", path.trim_start_matches('/'))
        }
        _ => address.to_string(),
    }
}

/// Whether an address is usable by others and contains no password.
fn is_for_all(address: &str) -> bool {
    let Some((scheme, rest)) = address.split_once("://") else { return false };
    let host = rest.split('/').next().unwrap_or_default();
    let person = host.rsplit_once('@').map(|(person, _)| person);
    match scheme {
        // Access tokens are written as user names.
        "http" | "https" => person.is_none(),
        "ssh" | "git" => person.is_none_or(|person| !person.contains(':')),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_that_others_can_use_are_written_down() {
        for (origin, written) in [
            ("https://git.example/team/orrery.git", Some("https://git.example/team/orrery.git")),
            ("git@git.example:team/orrery.git", Some("ssh://git@git.example/team/orrery.git")),
            ("git://git.example/orrery", Some("git://git.example/orrery")),
            ("https://me:secret@git.example/orrery.git", None),
            ("https://token@git.example/orrery.git", None),
            ("ssh://me:secret@git.example/orrery.git", None),
            ("file:///srv/orrery.git", None),
            ("/srv/orrery.git", None),
            ("../orrery", None),
            (r"C:\orrery", None),
        ] {
            let address = for_cargo(origin);
            assert_eq!(is_for_all(&address).then_some(&*address), written, "{origin}");
        }
        assert_eq!(git_address(Some("git@git.example:orrery")), "ssh://git@git.example/orrery");
    }
}
