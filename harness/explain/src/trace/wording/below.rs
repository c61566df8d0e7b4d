//! Words the lines below a row. Each begins with a sign: `|` for what the node printed, `!` for what the kernel says about a crash,
//! `*` for a sentence of the scenario, and `^` for the doubt of an oracle.

use orrery_run::notation::EffectKind;
use orrery_run::text::{one_line, traceback};
use orrery_run::verdict::Fact;

use super::Writer;
use crate::events::row::Row;
use crate::trace::entry::{DOUBT, Entry, LOSS, NARRATION};
use crate::trace::event::Event;
use crate::trace::scenes::Scene;
use crate::trace::{contents, traced};

/// The most lines that are shown of what a node prints in one event.
const MAX_PRINTED_LINES: usize = 4;
/// The same for a traced program, whose log has long lines.
const MAX_LOGGED_LINES: usize = 2;

impl Writer<'_> {
    pub(super) fn add_below(&self, entry: &mut Entry, scene: &Scene<'_>) {
        let printed: Vec<&str> = scene.row.effects_of(EffectKind::Print).collect();
        if !self.kind.is_traced {
            self.add_printed(entry, &scene.row, printed);
        } else if scene.event.is_crash() {
            // At a restart and at a stop, the printed lines are the kernel's.
            self.add_printed(entry, &scene.row, self.log_of_program(scene, vec![]));
            entry.below.extend(printed.into_iter().map(|line| (LOSS, one_line(line))));
        } else {
            self.add_printed(entry, &scene.row, self.log_of_program(scene, printed));
        }
        if self.kind.is_narrated {
            entry.below.extend(scene.row.narration.iter().map(|text| (NARRATION, one_line(text))));
        }
        if let Some(fact) = self.doubt(scene.event) {
            let doubt = without_message(fact, scene.event);
            entry.below.push((DOUBT, format!("suspect step: {}", one_line(doubt))));
        }
    }

    /// The lines of a traced program, which are the notes of its node, followed by the `other_lines` of its client and its kernel.
    fn log_of_program<'a>(&self, scene: &'a Scene<'_>, other_lines: Vec<&'a str>) -> Vec<&'a str> {
        let is_last = scene.event.number == self.trace.last();
        let notes = scene.row.notes.iter();
        let mut lines: Vec<&str> =
            notes.map(|note| note.printed_line.as_deref().unwrap_or(&note.text)).collect();
        // The program's own lines say more than those of its client, or those about denied files.
        if lines.len() < MAX_LOGGED_LINES || is_last || self.is_cited(scene.event) {
            lines.extend(other_lines);
        }
        if lines.len() > MAX_LOGGED_LINES && !is_last {
            let banner = traced::banner(self.trace, scene.event.node);
            lines.retain(|line| !banner.contains(contents::shape_of_line(line).as_str()));
        }
        lines
    }

    /// Adds printed lines. Of too many, the first ones and the last stay, with `.. 7 more lines` between them.
    fn add_printed(&self, entry: &mut Entry, row: &Row, mut lines: Vec<&str>) {
        // The facts of the failure quote the stack of an exception.
        if row.number == self.trace.last() {
            lines.truncate(traceback::start(&lines).unwrap_or(lines.len()));
        }
        // The lines of a new role say why it came, as when a program ends, so they get more room than a log.
        let is_log = self.kind.is_traced && row.new_role.is_none();
        let max_lines = if is_log { MAX_LOGGED_LINES } else { MAX_PRINTED_LINES };
        if lines.len() <= max_lines {
            for line in lines {
                entry.add_printed(line);
            }
            return;
        }
        let first_lines = max_lines - 2;
        for line in &lines[..first_lines] {
            entry.add_printed(line);
        }
        entry.add_printed(&format!(".. {} more lines", lines.len() - first_lines - 1));
        entry.add_printed(lines[lines.len() - 1]);
    }
}

/// The words of a fact about `event`, without the beginning `n1 -> n2 Vote` that the event's row has.
fn without_message<'a>(fact: &'a Fact, event: &Event) -> &'a str {
    let (Some(from), Some(to)) = (event.peer(), event.node) else { return &fact.text };
    fact.text.strip_prefix(&format!("{from} -> {to} {} ", event.kind)).unwrap_or(&fact.text)
}
