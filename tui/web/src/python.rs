//! Runs programs in the worker's Python.

use std::collections::BTreeMap;
use std::time::Duration;

use orrery_course::files::Files;
use orrery_sandbox::Launch;
use orrery_sandbox::page::{Answer, Page};
use serde_json::json;

use crate::boundary::{self, ask, tell};

pub(crate) struct Python;

impl Page for Python {
    fn now(&self) -> Duration {
        boundary::now()
    }

    fn write(&self, files: &Files) {
        tell(&json!({"do": "write", "files": texts(files)}));
    }

    fn start(&self, launch: &Launch) -> Result<u32, String> {
        match &launch.command[..] {
            [program, arguments @ ..] if program == "python3" && !arguments.is_empty() => {
                let modules: BTreeMap<_, _> = launch.files.iter().copied().collect();
                ask(&json!({"do": "start", "arguments": arguments, "modules": modules}))
            }
            _ => Err(String::from("a page runs only commands of the form `python3 FILE`")),
        }
    }

    fn exchange(&self, process: u32, lines: &str, limit: Duration) -> Answer {
        let millis = limit.as_millis();
        let call = json!({"do": "exchange", "process": process, "lines": lines, "millis": millis});
        let (output, log, exit) = ask(&call).unwrap_or_else(|why| (String::new(), why, Some(1)));
        Answer { output, log, exit }
    }

    fn end(&self, process: u32) {
        tell(&json!({"do": "end", "process": process}));
    }
}

/// The files as text.
pub(crate) fn texts(files: &Files) -> BTreeMap<String, String> {
    let text =
        |(path, bytes): (&String, &Vec<u8>)| (path.clone(), String::from_utf8_lossy(bytes).into());
    files.iter().map(text).collect()
}
