//! `orrery merge`: merges the progress files of a sweep's parts, and prints the report of the whole sweep.

use orrery_harness::sweep as engine;

use crate::cli::args::Merge;
use crate::cli::output::Output;
use crate::cli::{CliError, Exit};

use super::{exit, report};

pub(crate) fn merge(arguments: &Merge, output: &mut Output) -> Result<Exit, CliError> {
    if !arguments.verbose {
        output.fit_screen();
    }
    let (header, merged) =
        engine::merge_results(&arguments.files, arguments.out.as_deref(), arguments.failures)?;
    report::print(
        &header,
        &merged,
        &report::Details::default(),
        (arguments.json, arguments.quiet),
        output,
    )?;
    Ok(exit(&merged))
}
