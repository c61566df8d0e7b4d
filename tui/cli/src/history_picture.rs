//! Draws the operations of a wrong history, with the leaders, partitions and outages at that time.

use orrery_run::verdict::Report;

use super::CliError;
use super::meanwhile::Meanwhile;
use super::resolve::Resolved;

/// The largest number of leaders, partitions and outages in a drawing.
const BANDS: usize = 6;

/// The drawing of the failure in `report`, if it has one.
pub(super) fn of(resolved: &Resolved, report: &Report) -> Result<Option<String>, CliError> {
    let Some(failure) = &report.violation else { return Ok(None) };
    let Some((explanation, names)) = failure.explanation.as_deref() else {
        return Ok(failure.picture.clone());
    };
    let mut meanwhile = Meanwhile::default();
    let wants = |_, mark: &_| Meanwhile::wants(mark);
    resolved.subject.illustrate(&resolved.case, &wants, &mut |row| meanwhile.look(&row))?;
    let window = &explanation.window;
    let from = window.iter().map(|operation| operation.invoked.time).min().unwrap_or(0);
    let ends = window.iter().map(|operation| operation.returned.map(|moment| moment.time));
    let to = ends.map(|end| end.unwrap_or(u64::MAX)).max().unwrap_or(u64::MAX);
    let diagram = names.diagram(explanation, &meanwhile.between(from, to, BANDS));
    Ok(Some(format!("{diagram}\n{}", names.legend(explanation))))
}
