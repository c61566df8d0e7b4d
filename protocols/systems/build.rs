//! Embeds the source files with planted bugs, which `orrery bugs ID` shows.

use std::path::Path;
use std::{env, fs, io};

#[expect(clippy::disallowed_methods, reason = "cargo names the folder in the environment")]
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=src");
    let (mut paths, mut files) = (vec![String::from("src")], vec![]);
    while let Some(path) = paths.pop() {
        if Path::new(&path).is_dir() {
            for entry in fs::read_dir(&path)? {
                paths.push(format!("{path}/{}", entry?.file_name().display()));
            }
        } else if Path::new(&path).extension() == Some("rs".as_ref()) && !path.contains("/.") {
            let text = fs::read_to_string(&path)?;
            if text.contains("bug!(") || text.contains("bugs! {") {
                files.push((format!("protocols/systems/{path}"), text));
            }
        }
    }
    files.sort();
    let out = env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&out).join("bugs_of_systems.rs"), format!("&{files:?}"))
}
