//! Finds a program, and explains why it cannot run.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::path::{self, Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use crate::native::environment::Environment;

/// The names of Python. A virtual environment has only the first, and Python's installer may put only the last on `PATH`.
const PYTHON: [&str; 3] = ["python", "python3", "py"];
/// The extensions that a command may leave out.
const EXTENSIONS: [&str; 3] = ["exe", "bat", "cmd"];
/// The bytes that are read to recognize a file.
const HEADER: u64 = 256;

/// An executable, with the script that it interprets, if any.
pub(crate) struct Program {
    path: PathBuf,
    script: Option<PathBuf>,
}

impl Program {
    pub(super) fn command(&self) -> Command {
        let mut command = Command::new(&self.path);
        command.args(&self.script);
        command
    }
}

/// The interpreter of Python 3. Each name is tried, because Windows comes with a `python` that only advertises its store.
pub(crate) fn python() -> Option<&'static Path> {
    static PATH: LazyLock<Option<PathBuf>> = LazyLock::new(|| {
        PYTHON.into_iter().find_map(|name| {
            let script = "import sys; sys.stdout.buffer.write(sys.executable.encode())";
            let said = Command::new(name).args(["-c", script]).stdin(Stdio::null()).output().ok();
            let path = String::from_utf8(said.filter(|said| said.status.success())?.stdout).ok()?;
            (!path.is_empty()).then(|| path.into())
        })
    });
    PATH.as_deref()
}

/// The program that can run for this name or path.
pub(crate) fn find(name: &str, environment: &Environment) -> Result<Program, String> {
    let with_python = |script| match python() {
        Some(path) => Ok(Program { path: path.into(), script }),
        None => Err(format!(
            "`{name}` needs Python 3, but none of `python`, `python3` and `py` starts it; install it"
        )),
    };
    if name == "python3" || name == "python" {
        return with_python(None);
    }
    let path = locate(name, environment)?;
    let mut header = Vec::new();
    File::open(&path)
        .and_then(|file| file.take(HEADER).read_to_end(&mut header))
        .map_err(|error| format!("`{name}` cannot be opened: {error}"))?;
    let header = String::from_utf8_lossy(&header);
    let shebang = header.lines().next().filter(|line| line.starts_with("#!"));
    let has = |wanted: &str| path.extension().is_some_and(|it| it.eq_ignore_ascii_case(wanted));
    if has("py") || shebang.is_some_and(|line| line.contains("python")) {
        with_python(Some(path))
    } else if header.starts_with("MZ") || has("bat") || has("cmd") {
        Ok(Program { path, script: None })
    } else {
        Err(format!(
            "`{name}` is not a program for Windows; build it here, or write its interpreter before it"
        ))
    }
}

fn locate(name: &str, environment: &Environment) -> Result<PathBuf, String> {
    let file = |path: PathBuf| {
        let extended = EXTENSIONS.map(|extension| path.with_added_extension(extension));
        path::absolute(extended.into_iter().chain([path]).find(|path| path.is_file())?).ok()
    };
    if !name.contains(path::is_separator) {
        let folders = environment.get(OsStr::new("PATH")).into_iter();
        let mut folders = folders.flat_map(std::env::split_paths);
        return folders.find_map(|folder| file(folder.join(name))).ok_or_else(|| {
            format!(
                "`{name}` was not found on PATH; install it, or give its path, such as `./{name}`"
            )
        });
    }
    file(name.into()).ok_or_else(|| {
        if Path::new(name).is_dir() {
            format!("`{name}` is a directory; name the program in it")
        } else {
            format!("`{name}` was not found; check the path, or build the program first")
        }
    })
}
