//! The languages of submissions.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// A programming language. It gives the defaults of an assignment's `build` and `command`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Language {
    /// Python 3.8 or later.
    Python,
    /// Java 11 or later.
    Java,
    /// Go 1.19 or later.
    Go,
    /// Rust, edition 2021.
    Rust,
}

impl Language {
    /// All languages.
    pub const ALL: [Self; 4] = [Self::Python, Self::Java, Self::Go, Self::Rust];

    /// The name of the language in commands and files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Python => "python",
            Self::Java => "java",
            Self::Go => "go",
            Self::Rust => "rust",
        }
    }

    /// The file with the entry point of a node.
    pub const fn main_file(self) -> &'static str {
        match self {
            Self::Python => "node.py",
            Self::Java => "Main.java",
            Self::Go => "main.go",
            Self::Rust => "src/main.rs",
        }
    }

    /// The language of a source file, by its ending.
    pub(crate) fn of_file(path: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|language| {
            let ending = language.main_file().rsplit('.').next().unwrap_or_default();
            crate::files::has_extension(path, &[ending])
        })
    }

    /// The command that builds a node in its folder, if one is needed.
    pub(crate) const fn build(self) -> Option<&'static str> {
        match self {
            Self::Python => None,
            Self::Java => Some("javac -proc:none -encoding UTF-8 -cp . -d build Main.java"),
            Self::Go => Some("go build -buildvcs=false -o build/node ."),
            Self::Rust => Some(
                "rustc --edition 2021 -C opt-level=1 -C overflow-checks -A warnings -o build/node src/main.rs",
            ),
        }
    }

    /// The command of a built node, relative to its folder.
    pub const fn command(self) -> &'static str {
        match self {
            Self::Python => "python3 node.py",
            Self::Java => "java -cp ./build Main",
            Self::Go | Self::Rust => "build/node",
        }
    }
}

impl fmt::Display for Language {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Language {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found =
            Self::ALL.into_iter().find(|language| language.name().eq_ignore_ascii_case(text));
        found.ok_or_else(|| String::from("write python, java, go or rust"))
    }
}
