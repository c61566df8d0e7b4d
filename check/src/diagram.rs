//! Draws a window of operations as text.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use unicode_width::UnicodeWidthStr as _;

use crate::history::{Clock, Moment, OperationId, Outcome, ProcessId};
use crate::interval::{Band, WindowOperation};
use crate::sorting;
use crate::text::{clip, event_time, quotient};

/// The widest line drawn.
const WIDTH: usize = 100;
/// The columns between two moments, if there is room.
const SPACING: usize = 10;

/// Draws one lane per process, with time to the right.
pub(crate) fn lanes(window: &[WindowOperation], stuck: Option<OperationId>) -> String {
    lanes_with(window, stuck, &[])
}

/// Like `lanes`, with an additional lane for each band below.
pub(crate) fn lanes_with(
    window: &[WindowOperation],
    stuck: Option<OperationId>,
    bands: &[Band],
) -> String {
    named_lanes(window, stuck, bands, &|process| process.to_string())
}

/// Like `lanes_with`, with these names for the processes.
pub(crate) fn named_lanes(
    window: &[WindowOperation],
    stuck: Option<OperationId>,
    bands: &[Band],
    name: &dyn Fn(ProcessId) -> String,
) -> String {
    let processes = sorting::distinct(window.iter().map(|operation| operation.process));
    let names = processes.iter().map(|process| name(*process).len());
    let kinds = bands.iter().map(|band| band.kind.name().len() + 1);
    let margin = names.chain(kinds).max().unwrap_or(0) + 2;
    let columns = Columns::new(window, WIDTH - margin);
    let mut rows = vec![vec![b' '; columns.width]; processes.len()];
    for (index, operation) in window.iter().enumerate() {
        let row = processes.binary_search(&operation.process).expect("a row for each process");
        bar(&mut rows[row], &columns, operation, index + 1, Some(operation.id) == stuck);
    }
    let mut text = format!("{:margin$}{}", "", columns.axis());
    text.truncate(text.trim_end().len());
    text.push('\n');
    let rows = processes
        .into_iter()
        .zip(rows)
        .map(|(process, row)| (name(process), String::from_utf8(row).expect("bars are ASCII")));
    let bands = bands.iter().map(|band| (band.kind.name().to_owned(), band_row(band, &columns)));
    for (name, row) in rows.chain(bands) {
        let line = format!("{name:margin$}{row}");
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

/// Draws a band such as `[partition n1 | n2==]`. It is open to the right if it continued after the last moment.
fn band_row(band: &Band, columns: &Columns) -> String {
    let place = |time: u64| {
        let column = columns.of(time);
        // A time between two moments is drawn halfway between them.
        let is_moment = columns.times.binary_search(&time).is_ok();
        if is_moment { column } else { column.saturating_sub(columns.spacing / 2) }
    };
    let start = place(band.from).min(columns.width - 3);
    let end = band.to.filter(|to| columns.times.last().is_none_or(|last| to <= last));
    let close = if end.is_some() { ']' } else { '>' };
    let end = end.map_or(columns.width - 1, place).clamp(start + 2, columns.width - 1);
    let label = clip(&band.label.replace(char::is_control, " "), end - start - 1, "");
    let rest = end - start - 1 - label.width();
    format!("{:start$}[{label}{:=<rest$}{close}", "", "")
}

/// Lists the operations by number, one per line.
pub(crate) fn legend(
    window: &[WindowOperation],
    with_ids: bool,
    name: &dyn Fn(ProcessId) -> String,
) -> String {
    let mut text = String::new();
    let digits = window.len().to_string().len();
    let who = |WindowOperation { id, process, .. }: &WindowOperation| {
        if with_ids { format!("{id} of {}", name(*process)) } else { name(*process) }
    };
    let process_width = window.iter().map(|o| who(o).len()).max().unwrap_or(0);
    let description_width = window.iter().map(|o| o.description.width()).max().unwrap_or(0).min(40);
    for (index, operation) in window.iter().enumerate() {
        let description = cut(&operation.description, 40);
        let blanks = description_width.saturating_sub(description.width());
        let process = who(operation);
        let number = index + 1;
        let line = format!(
            "{number:digits$}  {process:process_width$}  {description}{:blanks$}  {}",
            "",
            place(operation)
        );
        text.push_str(&cut(line.trim_end(), WIDTH));
        text.push('\n');
    }
    text
}

/// Lists the bands in the order of their lanes, one per line. A lane may have no room for its label.
pub(crate) fn band_legend(bands: &[Band], clock: Clock) -> String {
    let mut text = String::new();
    for band in bands {
        let from = label(band.from, clock);
        let period = match band.to {
            Some(to) => format!("{from} to {}", label(to, clock)),
            None => format!("from {from}"),
        };
        writeln!(text, "{}  {}  {period}", band.kind.name(), cut(&band.label, 50))
            .expect("writing to a string cannot fail");
    }
    text
}

impl fmt::Display for WindowOperation {
    /// `p2 get(x) -> 1 (5us to 6us, n3, events 17 and 21)`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} ({})", self.process, self.description, place(self))
    }
}

/// Formats when and where an operation ran: `5us to 6us, n3, events 17 and 21`.
pub(crate) fn place(operation: &WindowOperation) -> String {
    let invoked = moment(&operation.invoked);
    let returned = operation.returned.as_ref();
    let mut text = match (&operation.outcome, returned) {
        (Outcome::Ok(()), Some(returned)) => format!("{invoked} to {}", moment(returned)),
        (Outcome::Fail, Some(returned)) => format!("{invoked} to {}, failed", moment(returned)),
        (Outcome::Info, Some(returned)) => {
            format!("from {invoked}, outcome unknown since {}", moment(returned))
        }
        _ => format!("from {invoked}, never returned"),
    };
    let (at, to) = (operation.invoked, returned.copied());
    let both = |of: fn(Moment) -> Option<u64>| (of(at), to.and_then(of));
    match both(|moment| moment.node.map(u64::from)) {
        (Some(a), Some(b)) if a != b => write!(text, ", n{a} and n{b}"),
        (Some(node), _) | (None, Some(node)) => write!(text, ", n{node}"),
        (None, None) => Ok(()),
    }
    .and_then(|()| match both(|moment| moment.event) {
        (Some(a), Some(b)) => write!(text, ", events {a} and {b}"),
        (Some(event), None) | (None, Some(event)) => write!(text, ", event {event}"),
        (None, None) => Ok(()),
    })
    .expect("writing to a string cannot fail");
    text
}

/// Formats a moment: `5us`, or `#3` for the third entry of a file without times. The time of a run's event is written as
/// that run writes it: `0.000005s`.
pub(crate) fn moment(at: &Moment) -> String {
    if at.event.is_some() && at.clock == Clock::Nanoseconds {
        return event_time(at.time);
    }
    label(at.time, at.clock)
}

/// Formats a time in the unit of this clock.
pub(crate) fn label(at: u64, clock: Clock) -> String {
    match clock {
        Clock::Nanoseconds => time(at),
        Clock::Entries => format!("#{}", at.saturating_add(1)),
    }
}

/// Returns the unit of the times of these operations.
pub(crate) fn clock(operations: &[WindowOperation]) -> Clock {
    operations.first().map_or(Clock::default(), |operation| operation.invoked.clock)
}

/// Formats nanoseconds without loss, in the largest unit that is not above them: `1.5ms`.
fn time(nanoseconds: u64) -> String {
    match nanoseconds {
        0 => "0".to_owned(),
        1..1_000 => format!("{nanoseconds}ns"),
        1_000..1_000_000 => quotient(nanoseconds, 1_000) + "us",
        1_000_000..1_000_000_000 => quotient(nanoseconds, 1_000_000) + "ms",
        _ => quotient(nanoseconds, 1_000_000_000) + "s",
    }
}

/// The moments of a window, and the column of each.
struct Columns {
    times: Vec<u64>,
    labels: Vec<String>,
    spacing: usize,
    /// The column of the last moment.
    last: usize,
    width: usize,
    /// The largest number of columns.
    room: usize,
}

impl Columns {
    fn new(window: &[WindowOperation], room: usize) -> Self {
        let moments = window.iter().flat_map(|o| [Some(o.invoked), o.returned]).flatten();
        let labels: BTreeMap<u64, String> = moments.map(|at| (at.time, moment(&at))).collect();
        let (times, labels): (Vec<_>, Vec<_>) = labels.into_iter().unzip();
        // After the last moment there is room for a bar of length 0, with its number and mark.
        let tail = window.len().to_string().len() + 3;
        let spacing = ((room - tail) / times.len().max(1)).clamp(1, SPACING);
        let last = (times.len().saturating_sub(1) * spacing).min(room - tail);
        Self { times, labels, spacing, last, width: last + tail, room }
    }

    /// Returns the column of a time. Moments for which there is no room share the last column.
    fn of(&self, time: u64) -> usize {
        let index = self.times.partition_point(|&other| other < time);
        (index * self.spacing).min(self.last)
    }

    fn axis(&self) -> String {
        let mut axis = String::new();
        for (time, label) in self.times.iter().zip(&self.labels) {
            let column = self.of(*time);
            let is_free = axis.is_empty() || column > axis.len();
            if is_free && column + label.len() <= self.room {
                write!(axis, "{:1$}{label}", "", column - axis.len())
                    .expect("writing to a string cannot fail");
            }
        }
        axis
    }
}

fn bar(
    row: &mut [u8],
    columns: &Columns,
    operation: &WindowOperation,
    number: usize,
    is_stuck: bool,
) {
    let start = columns.of(operation.invoked.time);
    let (end, fill, close) = match (&operation.outcome, operation.returned) {
        (Outcome::Ok(()), Some(returned)) => (columns.of(returned.time), b'=', b']'),
        (Outcome::Fail, Some(returned)) => (columns.of(returned.time), b'x', b']'),
        _ => (columns.width - 1, b'~', b'>'),
    };
    let label = format!("{number}{}", if is_stuck { "!" } else { "" });
    // The bar is wide enough for the number, even if the operation took no time.
    let end = end.max(start + label.len() + 1);
    row[start..=end].fill(fill);
    row[start] = b'[';
    row[end] = close;
    row[start + 1..=start + label.len()].copy_from_slice(label.as_bytes());
}

fn cut(text: &str, width: usize) -> String {
    clip(&text.replace(char::is_control, " "), width, "...")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_lose_nothing() {
        let cases = [0, 999, 1_000, 1_500_000, 2_000_000_001, 60_000_000_000];
        assert_eq!(cases.map(time), ["0", "999ns", "1us", "1.5ms", "2.000000001s", "60s"]);
    }

    #[test]
    fn wide_letters_keep_their_columns() {
        let operation = |id: u64, description: &str| WindowOperation {
            id: OperationId(id),
            process: ProcessId(1),
            description: description.to_owned(),
            outcome: Outcome::Open,
            invoked: Moment {
                time: 1,
                clock: Clock::Entries,
                position: 0,
                node: None,
                event: None,
            },
            returned: None,
        };
        let window = [operation(1, "put(x, 日本語)"), operation(2, "put(x, e\u{301}\n\u{1b}[2J)")];
        let drawn = legend(&window, false, &|process| process.to_string());
        assert_eq!(
            drawn,
            "1  p1  put(x, 日本語)  from #2, never returned\n2  p1  put(x, e\u{301}  [2J)  from #2, never returned\n"
        );
        let band = Band::fault("日本語日本語日本語", 0, None);
        let row = band_row(&band, &Columns::new(&window, 20));
        assert_eq!(row, "[日>");
    }

    #[test]
    fn no_line_is_wider_than_the_page() {
        let moment = |time| Moment {
            time,
            clock: Clock::Nanoseconds,
            position: 0,
            node: Some(1),
            event: Some(time),
        };
        let operation = |id: u64| WindowOperation {
            id: OperationId(id),
            process: ProcessId(u64::MAX - id % 3),
            description: "put(key, a value that is quite long, and then some) -> ok".to_owned(),
            outcome: Outcome::Ok(()),
            invoked: moment(id * 1_000_001),
            returned: Some(moment(id * 1_000_001 + 500)),
        };
        for count in [0, 1, 5, 40, 200] {
            let window: Vec<_> = (0..count).map(operation).collect();
            let text = lanes(&window, Some(OperationId(3)))
                + &legend(&window, false, &|process| process.to_string());
            assert!(text.lines().all(|line| line.len() <= WIDTH), "{text}");
        }
    }
}
