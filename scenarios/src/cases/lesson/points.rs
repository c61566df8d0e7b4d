//! The parts of the figure that the steps of a lesson highlight.

use std::collections::BTreeSet;

use orrery_explain::figure::Figure;

use crate::document::error::{Problem, Problems, ScenarioErrors};
use orrery_sim::suggest::did_you_mean;

use super::{Lesson, Prepared, Written};

impl Lesson {
    /// The parts of the figure that the step with this index highlights: nodes, headings, or both as in `n1 log`.
    pub fn points(&self, step: usize) -> Vec<String> {
        self.points.get(step).into_iter().flatten().map(|part| part.value.clone()).collect()
    }
}

impl Prepared {
    /// Checks that the figure has every part that a step highlights.
    ///
    /// # Errors
    /// Returns an error for each highlighted part that the figure lacks at that step.
    pub fn check_points(&self) -> Result<(), ScenarioErrors> {
        let lesson = &self.lesson;
        let failed = |why: String| lesson.error(Problem::nowhere(why));
        let mut session = self.begin().map_err(|error| failed(error.to_string()))?;
        let mut problems = Problems::default();
        for (parts, stop) in
            lesson.points.iter().zip(&self.stops).filter(|(parts, _)| !parts.is_empty())
        {
            session.advance(stop.event.saturating_sub(session.events()));
            session.seek(stop.event).map_err(|error| failed(error.to_string()))?;
            let figure = session.figure();
            for problem in parts.iter().filter_map(|part| missing(part, &figure)) {
                problems.push(problem);
            }
        }
        if problems.is_empty() {
            Ok(())
        } else {
            Err(problems.into_errors(&lesson.name, &lesson.text))
        }
    }
}

/// The error, if `figure` does not have `part`.
fn missing(part: &Written<String>, figure: &Figure) -> Option<Problem> {
    let (first, rest) = part.value.split_once(' ').unwrap_or((&part.value, ""));
    let problem = part.tree.problem(format!("the figure has no `{}` at this step", part.value));
    let nodes = figure.nodes.len();
    let heading = match first.strip_prefix('n').and_then(|number| number.parse().ok()) {
        Some(number) if !(1..=nodes).contains(&number) => {
            return Some(problem.help(format!("the nodes are n1 to n{nodes}")));
        }
        Some(_) if rest.is_empty() => return None,
        Some(_) => rest,
        None => &part.value,
    };
    let mut headings = BTreeSet::new();
    for sketch in figure.nodes.iter().map(|node| &node.sketch) {
        headings.extend(sketch.columns.iter().map(|(name, _)| name.as_str()));
        headings.extend(sketch.strips.iter().map(|strip| strip.name.as_str()));
        headings.extend(sketch.beliefs.iter().map(|(name, _)| name.as_str()));
    }
    let headings = Vec::from_iter(headings);
    (!headings.contains(&heading))
        .then(|| problem.help(did_you_mean(heading, &headings, "headings")))
}
