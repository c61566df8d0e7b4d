//! `orrery merge`: merges the progress files of a sweep's parts, and prints the report of the whole sweep.

use orrery_search::sweep as engine;

use crate::args::Merge;
use crate::file_kind::FileKind;
use crate::output::Output;
use crate::output_files::OutputFiles;
use crate::{CliError, Exit, environment};

use super::{exit, report};

pub(crate) fn merge(arguments: &Merge, output: &mut Output) -> Result<Exit, CliError> {
    output.set_verbose(arguments.verbose);
    let Merge { files, out, failures, .. } = arguments;
    OutputFiles::default().reading(files).check("--out", out.as_deref(), FileKind::Progress)?;
    let command = environment::command();
    let (header, merged) = engine::merge_results(files, out.as_deref(), *failures, &command)?;
    report::print(
        &header,
        &merged,
        &report::Details::default(),
        (arguments.json, arguments.quiet),
        output,
    )?;
    Ok(exit(&merged))
}
