//! The libraries for nodes and checkers: their source code, and failures in the terms of their users.

pub(crate) mod failure;
mod literals;
pub(crate) mod stack;

use std::path::Path;

/// The library that a node uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Library {
    /// `orrery.py`.
    Python,
    /// `Node.java`.
    Java,
    /// `orrery/orrery.go`.
    Go,
    /// `src/orrery.rs`.
    Rust,
}

impl Library {
    /// Recognizes it by the files of a command. A node cannot be asked: it may not start, or have an older library.
    pub(crate) fn of(command: &[String]) -> Option<Self> {
        if cfg!(target_family = "wasm") {
            return Some(Self::Python);
        }
        for path in command.iter().map(Path::new).filter(|path| path.is_absolute()) {
            if path.extension().is_some_and(|extension| extension == "py") {
                let text = std::fs::read(path).unwrap_or_default();
                let has_import = String::from_utf8_lossy(&text).lines().any(|line| {
                    let words: Vec<_> = line.split_whitespace().take(2).collect();
                    matches!(words[..], ["from" | "import", "orrery"])
                });
                return if has_import { Some(Self::Python) } else { None };
            }
            if path.join("Node$Json.class").is_file() {
                return Some(Self::Java);
            }
        }
        let program = Some(Path::new(command.first()?)).filter(|path| path.is_absolute())?;
        // A binary is in the folder of its sources, in `build`, or in `target/debug`.
        let is_near = |file| program.ancestors().take(4).any(|folder| folder.join(file).is_file());
        if is_near("orrery/orrery.go") {
            Some(Self::Go)
        } else if is_near("src/orrery.rs") {
            Some(Self::Rust)
        } else {
            None
        }
    }

    /// A name of the Python library, such as `on_message`, as this one spells it.
    pub fn name(self, python: &str) -> String {
        let words = python.split('_').filter_map(|word| word.split_at_checked(1));
        let camel: String = words.map(|(first, rest)| first.to_uppercase() + rest).collect();
        match self {
            Self::Python | Self::Rust => python.into(),
            Self::Java => python.chars().take(1).chain(camel.chars().skip(1)).collect(),
            Self::Go if python == "id" => String::from("ID"),
            Self::Go => camel,
        }
    }
}

/// `orrery.py`.
pub const PYTHON: &str = include_str!("../../libraries/python/orrery.py");
/// `orrery_checker.py`.
pub const PYTHON_CHECKER: &str = include_str!("../../libraries/python/orrery_checker.py");
/// `Node.java`.
pub const JAVA: &str = include_str!("../../libraries/java/Node.java");
/// `orrery/orrery.go`.
pub const GO: &str = include_str!("../../libraries/go/orrery/orrery.go");
/// `go.mod`.
pub const GO_MODULE: &str = include_str!("../../libraries/go/go.mod");
/// `src/orrery.rs`.
pub const RUST: &str = include_str!("../../libraries/rust/src/orrery.rs");

macro_rules! python {
    ($($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../libraries/python/", $name)))),*]
    };
}

/// The name and text of each file for Python: the libraries and the examples.
pub const PYTHON_FILES: &[(&str, &str)] = python![
    "broadcast.py",
    "counter.py",
    "echo.py",
    "election.py",
    "g_set.py",
    "kafka.py",
    "lin_kv.py",
    "orrery.py",
    "orrery_checker.py",
    "txn_list_append.py",
    "txn_rw_register.py",
    "unique_ids.py",
    "wrong.py"
];
