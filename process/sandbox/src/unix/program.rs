//! Finds a program, and explains why it cannot run.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{self, Path, PathBuf};

use rustix::fs::{Access, access};

use crate::native::environment::Environment;

/// The kernel reads this many bytes to recognize a file.
const HEADER: u64 = 256;

/// The absolute path of a program that can run.
pub(crate) fn find(name: &str, environment: &Environment) -> Result<PathBuf, String> {
    let Some(path) = locate(name, environment) else {
        return Err(format!(
            "`{name}` was not found on PATH; install it, or give its path, such as `./{name}`"
        ));
    };
    match path.metadata() {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            Err(format!("`{name}` was not found; check the path, or build the program first"))
        }
        Err(error) => Err(format!("`{name}` cannot be opened: {error}")),
        Ok(metadata) if metadata.is_dir() => {
            Err(format!("`{name}` is a directory; name the program in it"))
        }
        Ok(metadata) if !metadata.is_file() => {
            Err(format!("`{name}` is not a regular file; name a program"))
        }
        Ok(_) if !is_executable(&path) => {
            Err(format!("`{name}` is not executable; run `chmod +x {name}`"))
        }
        Ok(_) => match script_fault(&path, environment) {
            Some(fault) => Err(format!("`{name}` {fault}")),
            None => Ok(path),
        },
    }
}

pub(super) fn locate(name: &str, environment: &Environment) -> Option<PathBuf> {
    if name.contains('/') {
        return path::absolute(name).ok();
    }
    let folders = environment.get(OsStr::new("PATH")).map_or("/usr/bin:/bin".as_ref(), OsStr::new);
    std::env::split_paths(folders)
        .filter_map(|folder| path::absolute(folder.join(name)).ok())
        .find(|path| is_executable(path))
}

fn is_executable(path: &Path) -> bool {
    path.is_file() && access(path, Access::EXEC_OK).is_ok()
}

/// The error in the first line, if the file is a script with such an error.
fn script_fault(path: &Path, environment: &Environment) -> Option<String> {
    let mut header = Vec::new();
    File::open(path).ok()?.take(HEADER).read_to_end(&mut header).ok()?;
    let header = String::from_utf8_lossy(&header);
    if header.starts_with("\u{feff}#!") {
        return Some("starts with a byte order mark; save it as UTF-8 without one".to_owned());
    }
    let Some(line) = header.split('\n').next()?.strip_prefix("#!") else {
        let fault = "has no shebang; start it with a line such as `#!/usr/bin/env python3`";
        let is_binary = header.contains('\0');
        return (!is_binary).then(|| fault.to_owned());
    };
    if line.ends_with('\r') {
        return Some("has Windows line endings (CRLF); save it with LF".to_owned());
    }
    let missing = match line.split_whitespace().collect::<Vec<_>>()[..] {
        [] => return Some("names no interpreter; write its path after `#!`".to_owned()),
        [interpreter, ..] if !is_executable(Path::new(interpreter)) => interpreter,
        [env, name] if env.ends_with("/env") && locate(name, environment).is_none() => name,
        _ => return None,
    };
    Some(format!(
        "needs the interpreter `{missing}`, which was not found; install it, or correct the first line"
    ))
}
