//! Lists the files of the built-in assignments, so that a new one needs no registration.

use std::path::Path;
use std::{env, fs, io};

#[expect(clippy::disallowed_methods, reason = "cargo names the folder in the environment")]
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=assignments");
    let mut paths = Vec::new();
    collect("assignments", &mut paths)?;
    paths.sort();
    // Students get the packaged program and the lab for browsers, so these contain no solutions.
    println!("cargo::rerun-if-env-changed=ORRERY_SHIPPED_FROM");
    let is_packaged = env::var_os("ORRERY_SHIPPED_FROM").is_some();
    let is_for_browsers = env::var("CARGO_CFG_TARGET_ARCH").is_ok_and(|arch| arch == "wasm32");
    if is_packaged || is_for_browsers {
        paths.retain(|path| path.split('/').nth(2) != Some("solutions"));
    }
    let entry = |path: &String| {
        format!(r#"({path:?}, include_bytes!(concat!(env!("CARGO_MANIFEST_DIR"), "/", {path:?})))"#)
    };
    let entries: Vec<String> = paths.iter().map(entry).collect();
    let out = env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&out).join("assignments.rs"), format!("&[{}]", entries.join(",\n")))
}

fn collect(folder: &str, paths: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with('.') || name == "__pycache__" {
            continue;
        }
        let path = format!("{folder}/{name}");
        if entry.file_type()?.is_dir() {
            collect(&path, paths)?;
        } else {
            paths.push(path);
        }
    }
    Ok(())
}
