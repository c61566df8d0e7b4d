//! No token is refused for its age. The tokens in `commands` are those of randomly drawn commands of three releases.

use serde::Deserialize;

use super::{files_of, folder};
use crate::support::{Folder, assert_refused, err};

/// The quick tests try one token in so many.
const QUICK_SAMPLE: usize = 60;
const NOTE: &str = "this token is older than Orrery 0.2.0";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Stored {
    token: String,
    /// The text of `drawn.toml`, if the token names that file.
    file: Option<String>,
}

#[track_caller]
fn assert_runs_with_one_note(folder: &Folder, token: &str) {
    let output = folder.orrery(&["run", token, "--quiet"]);
    let has_verdict = matches!(output.status.code(), Some(0 | 1 | 3));
    assert!(has_verdict && err(&output).matches(NOTE).count() == 1, "{token}: {}", err(&output));
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn the_tokens_of_drawn_commands_run_with_one_note() {
    let scratch = Folder::private();
    for release in ["0.1.6", "0.1.7", "0.1.8"] {
        let lines = folder().read(&format!("commands/{release}.jsonl"));
        assert!(lines.lines().count() > 200);
        for line in lines.lines().step_by(crate::size(QUICK_SAMPLE, 1)) {
            let stored: Stored = serde_json::from_str(line).unwrap();
            if let Some(text) = &stored.file {
                scratch.write("drawn.toml", text);
            }
            assert_runs_with_one_note(&scratch, &stored.token);
        }
    }
}

#[test]
fn the_token_of_a_file_holds_until_its_user_changes_that_file() {
    let files = files_of("0.1.8");
    for token in
        ["short.toml@1~e74792e7", "adaptive.toml@1~c0f002e7", "three-phase.toml@1~574d72e9"]
    {
        assert_runs_with_one_note(&files, token);
    }
    files.write("short.toml", &files.read("short.toml").replace("nodes = 3", "nodes = 5"));
    assert_refused(&files.typed("run short.toml@1~e74792e7"), "another text of the scenario");
}
