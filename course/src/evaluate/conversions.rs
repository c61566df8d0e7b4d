//! Remarks on a tuple or a numeric key that a Python node sends, unless its code converts that back.

use orrery_process::conversions::{self, Conversion};
use orrery_process::libraries::Library;
use orrery_run::spec::Case;

use super::bench::Bench;
use crate::Error;

/// A guess for a run that has not passed. Right solutions send such values too, so it names no mistake.
pub(super) fn remark(bench: &Bench<'_>, case: &Case) -> Result<Option<String>, Error> {
    let Some(source) = bench.source.filter(|it| it.library == Library::Python) else {
        return Ok(None);
    };
    let lines: Vec<&str> = source.lines.iter().map(|(_, line)| line.as_str()).collect();
    let found = conversions::of(bench.subject(case), case)?;
    Ok(found.iter().find(|it| !is_converted_back(it, &lines)).map(sentence))
}

fn sentence(Conversion { is_tuple, message, field, .. }: &Conversion) -> String {
    let place = message.as_ref().map_or_else(|| "a record".into(), |kind| format!("`{kind}`"));
    if *is_tuple {
        format!("a tuple in `{field}` of {place} is read as a list, and (1, 2) != [1, 2]")
    } else {
        format!("the keys in `{field}` of {place} are read as strings, and 1 != \"1\"")
    }
}

/// Whether each line that reads the field names `tuple`. Keys are often converted by `int` in the body of a loop.
fn is_converted_back(conversion: &Conversion, lines: &[&str]) -> bool {
    let field = &conversion.field;
    let reads = [format!("[\"{field}\"]"), format!("get(\"{field}\"")];
    let is_read = |at: &usize| reads.iter().any(|it| lines[*at].replace('\'', "\"").contains(it));
    (0..lines.len()).filter(is_read).all(|at| {
        if conversion.is_tuple {
            lines[at].contains("tuple")
        } else {
            lines[at..].iter().take(3).any(|line| line.replace("print(", "").contains("int("))
        }
    })
}
