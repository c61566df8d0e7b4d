//! A folder with the example nodes, in which commands run.

use std::fs;

pub(crate) use crate::support::Folder;
use crate::support::{assert_code, both, has, scratch};

pub(crate) const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

impl Folder {
    /// A new folder with a copy of the content of `source`, a folder of the repository.
    pub(crate) fn new(name: &str, source: &str) -> Self {
        let folder = scratch(&format!("processes/{name}"));
        folder.run(&format!("cp -R \"$ROOT\"/{source}/. ."), 0, &[]);
        folder
    }

    pub(crate) fn python(name: &str) -> Self {
        let folder = Self::new(name, "process/libraries/python");
        folder.run("cp \"$ROOT\"/process/tests/processes/*.py .", 0, &[]);
        folder
    }

    /// Runs a shell command, which must exit with `code` and print all `parts`. Returns what it printed.
    #[track_caller]
    pub(crate) fn run(&self, line: &str, code: i32, parts: &[&str]) -> String {
        let mut shell = self.sh();
        shell.args(["-c", line]).env("PATH", &*crate::python::PATH).env("ROOT", ROOT);
        let output = shell.output().unwrap();
        assert_code(&output, code, line);
        let text = both(&output);
        for part in parts {
            assert!(has(&text, part), "{line}\nprints no `{part}`:\n{text}");
        }
        text
    }
}

/// The first token in a text.
pub(crate) fn token(text: &str) -> &str {
    text.split_whitespace().find(|word| word.contains('@') && word.contains('~')).expect(text)
}

/// The blocks of a page of the manual that are in this language.
pub(crate) fn blocks(page: &str, language: &str) -> Vec<String> {
    let text = fs::read_to_string(format!("{ROOT}/docs/{page}")).unwrap();
    let start = format!("{language}\n");
    text.split("```").filter_map(|block| block.strip_prefix(&start)).map(String::from).collect()
}
