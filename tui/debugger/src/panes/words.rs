//! Formats events, times and values as text.

use std::collections::BTreeSet;
use std::rc::Rc;

pub(crate) use orrery_explain::events::leads;
use orrery_explain::events::{Mark, MarkKind, Row, RowKind, words};
use orrery_explain::report::Standing;
use orrery_explain::session::Session;
use orrery_run::verdict::Verdict;
use orrery_sim::step::Arrival;
use orrery_sim::text::{in_seconds, separated};
use orrery_sim::{ClientId, Duration, NodeId, SimTime};

use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The letter of an event in the margin, and its tone.
pub(crate) fn mark(mark: &Mark, theme: &Theme) -> Option<(&'static str, Tone)> {
    if mark.is_violation() {
        return Some(("!", Tone::Violation));
    }
    let letter = match mark.kind {
        MarkKind::Panic => return Some(("!", Tone::Violation)),
        MarkKind::Fault(word) => word.traits().letter,
        MarkKind::Ask | MarkKind::GiveUp => return Some(("c", Tone::Client)),
        _ if mark.has_begun_to_lead() => return Some((theme.signs.star, Tone::Role)),
        MarkKind::Start if !mark.is_narrated() => return None,
        _ if mark.has_new_role() => return Some((theme.signs.new_role, Tone::Role)),
        _ if mark.is_narrated() => return Some((theme.signs.story, Tone::Story)),
        _ => return None,
    };
    Some((letter, Tone::Fault))
}

/// The text beside the diagram: the event, its effects, and as much of the payload as fits.
pub(crate) fn row_line(row: &Row, nodes: u32, theme: &Theme, is_far: bool) -> Line {
    let signs = &theme.signs;
    let mut line = theme.empty_line();
    if let Some(title) = &row.violation {
        // The history pane shows the source of the rule. Here there is only room for its name.
        line.add(Tone::Violation, format!("! {}", title.headline()));
        line.add(Tone::Plain, format!(" {} ", signs.dot));
    }
    match (&row.kind, row.node) {
        (RowKind::Arrive { message, .. }, _) => {
            if is_far {
                line.add(Tone::Faint, format!("{}{}{} ", message.from, signs.to, message.to));
            }
            line.add(Tone::Plain, row.title.clone());
        }
        (RowKind::Ask { client, .. } | RowKind::GiveUp { client }, _) => {
            line.add(Tone::Client, with_client(&row.title, *client));
        }
        (kind, node) => {
            let tone =
                if matches!(kind, RowKind::Fault { .. }) { Tone::Fault } else { Tone::Plain };
            line.add(
                tone,
                fault_words(row, nodes, theme).unwrap_or_else(|| with_node(&row.title, node)),
            );
        }
    }
    let payload = row.payload.as_deref().filter(|payload| !row.title.contains(payload));
    let details = payload.map_or("", |payload| beyond_title(payload, &row.title));
    let mut details = format!(" {details}").trim_end().to_owned();
    if let RowKind::Arrive { fate, is_copy, .. } = &row.kind {
        if *fate != Arrival::Handled {
            details.clear();
        } else if payload.is_some_and(|payload| !payload.ends_with(['}', ')'])) {
            // A label is short, and says most. A whole value comes last, where it can be cut off.
            line.add(Tone::Plain, std::mem::take(&mut details));
        }
        line.add(Tone::Lost, words::fate(*fate).map(|it| format!(" {it}")).unwrap_or_default());
        line.add(Tone::Faint, if *is_copy { " (a copy)" } else { "" });
    }
    if let Some(role) = &row.new_role {
        line.add(Tone::Role, format!(" {} {role}", signs.to));
    }
    for note in &row.notes {
        line.add(Tone::Plain, format!(" {} {note}", signs.dot));
    }
    line.then(Tone::Faint, details)
}

/// What the scenario did, with the links that it cut or healed where the title does not say.
pub(crate) fn fault_words(row: &Row, nodes: u32, theme: &Theme) -> Option<String> {
    let RowKind::Fault { word, pairs } = &row.kind else { return None };
    let title = with_node(&row.title, row.node);
    if pairs.is_empty() || row.title != *word {
        return Some(title);
    }
    Some(format!("{title} {}", cut_words(&pairs.to_vec(), nodes, theme)))
}

/// `title` with the node's name before it, unless it is in it.
pub fn with_node(title: &str, node: Option<NodeId>) -> String {
    match node {
        Some(node) if !title.split_whitespace().any(|word| word == node.to_string()) => {
            format!("{node} {title}")
        }
        _ => title.into(),
    }
}

/// `title` with the client's name before it, unless it is in it.
fn with_client(title: &str, client: ClientId) -> String {
    let client = client.to_string();
    // An operation's name, such as `c1.7`, names its client.
    let is_named = title.split([' ', '.']).any(|word| word == client);
    if is_named { title.into() } else { format!("{client} {title}") }
}

/// The payload without its kind: `AppendEntries { term: t2 }` becomes `term: t2`.
fn beyond_title<'a>(payload: &'a str, title: &str) -> &'a str {
    let kind = title.split_whitespace().last().unwrap_or_default();
    let Some(rest) = payload.strip_prefix(kind) else { return payload };
    let rest = rest.trim();
    let unwrapped = rest.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    unwrapped.map_or(rest, str::trim)
}

/// The number and the words of an event, where another one refers to it.
pub(crate) fn reference(model: &Model, event: u64) -> String {
    let Some(row) = model.row(event) else { return format!("#{event}") };
    let words = match &row.kind {
        RowKind::Arrive { message, .. } => format!("{} to {}", row.title, message.to),
        RowKind::Ask { client, .. } | RowKind::GiveUp { client } => {
            with_client(&row.title, *client)
        }
        _ => with_node(&row.title, row.node),
    };
    format!("#{event} {words}")
}

/// A time as seconds with six digits: `1.204311`.
pub(crate) fn seconds(time: SimTime) -> String {
    in_seconds(time.as_nanos(), 6)
}

/// A time in a few letters: `1.2s`, `340ms`.
pub(crate) fn short_time(time: SimTime) -> String {
    rounded(time.since(SimTime::ZERO))
}

/// A duration to three digits: `1.83ms`, `98.2ms`, `12us`.
pub(crate) fn rounded(duration: Duration) -> String {
    let nanos = duration.as_nanos();
    let unit = [1_000_000_000, 1_000_000, 1_000, 1].into_iter().find(|unit| *unit <= nanos);
    let Some(unit) = unit else { return String::from("0s") };
    // Three digits are kept, so the smallest step is the size of the number over a thousand.
    let whole = nanos / unit;
    let step = match whole {
        0..10 => unit / 100,
        10..100 => unit / 10,
        _ => unit,
    };
    let step = step.max(1);
    Duration::from_nanos(nanos / step * step).to_string()
}

/// How far `time` lies ahead of `now`: `+1.83ms`.
pub(crate) fn ahead(time: SimTime, now: SimTime) -> String {
    if time <= now { String::from("now") } else { format!("+{}", rounded(time.since(now))) }
}

/// The links that are cut, in words: `{n1 n2} ╳ {n3 n4 n5}`, or one by one.
pub(crate) fn cut_words(closed: &[(NodeId, NodeId)], nodes: u32, theme: &Theme) -> String {
    let signs = &theme.signs;
    if let Some(groups) = groups(closed, nodes) {
        let name = |group: &Vec<NodeId>| format!("{{{}}}", separated(group, " "));
        return separated(groups.iter().map(name), &format!(" {} ", signs.cut));
    }
    separated(closed.iter().map(|(from, to)| format!("{from}{}{to}", signs.to)), " ")
}

/// The groups that `closed` keeps apart, if it closes exactly all links between groups, both ways.
pub(super) fn groups(closed: &[(NodeId, NodeId)], nodes: u32) -> Option<Vec<Vec<NodeId>>> {
    // With more nodes the result would not fit on a screen, and the cost grows with their square.
    if 64 < nodes || closed.is_empty() {
        return None;
    }
    let closed: BTreeSet<&(NodeId, NodeId)> = closed.iter().collect();
    let is_closed = |from: NodeId, to: NodeId| closed.contains(&(from, to));
    let mut groups: Vec<Vec<NodeId>> = Vec::new();
    for node in NodeId::all(nodes) {
        let home =
            groups.iter_mut().find(|group| group.iter().all(|other| !is_closed(*other, node)));
        match home {
            Some(group) => group.push(node),
            None => groups.push(vec![node]),
        }
    }
    let home = |node: NodeId| groups.iter().position(|group| group.contains(&node));
    let agrees = NodeId::all(nodes)
        .all(|from| NodeId::all(nodes).all(|to| is_closed(from, to) == (home(from) != home(to))));
    agrees.then_some(groups)
}

/// The sign, the tone and the words for the end of a run. A lack of progress does not look like a violation.
pub(crate) fn ending(session: &dyn Session, theme: &Theme) -> (&'static str, Tone, &'static str) {
    let verdict = session.report().verdict;
    let (sign, tone) = verdict_sign(verdict, theme);
    let stall = session.stall().filter(|_| session.free_play().is_none());
    stall.map_or((sign, tone, verdict.word()), |stall| (STALLED, Tone::Fault, stall.headline()))
}

/// The sign for a lack of progress.
const STALLED: &str = "~";

/// The row of an event in the diagram. The last event is not to blame for a missed goal.
pub(super) fn shown_row(model: &Model, event: u64) -> Option<Rc<Row>> {
    let row = model.row(event)?;
    let is_goal = row.violation.is_some()
        && model.violation_event().is_none()
        && matches!(model.standing(), Standing::Stalled(_) | Standing::GoalMissed(_))
        && !model.is_free_play();
    Some(if is_goal { Rc::new(Row { violation: None, ..Row::clone(&row) }) } else { row })
}

/// The standing in a few words, with its sign.
pub(super) fn standing(standing: &Standing, theme: &Theme) -> Line {
    let (sign, tone) = match standing {
        Standing::Safe => (theme.signs.good, Tone::Good),
        Standing::Stalled(_) | Standing::GoalMissed(_) => (STALLED, Tone::Fault),
        Standing::Violated(_) => (theme.signs.bad, Tone::Violation),
        Standing::Unknown => ("?", Tone::Bad),
    };
    theme.line(tone, format!("{sign} {}", standing.headline()))
}

/// Why the run makes no progress, or which goal it has missed.
pub(super) fn stall(model: &Model) -> Option<Line> {
    let theme = &model.theme();
    let (Standing::Stalled(stall) | Standing::GoalMissed(stall)) = model.standing() else {
        return None;
    };
    Some(theme.line(Tone::Fault, format!("{STALLED} {}", stall.reason())))
}

/// The sign and the tone of a verdict.
pub(crate) const fn verdict_sign(verdict: Verdict, theme: &Theme) -> (&'static str, Tone) {
    match verdict {
        Verdict::Pass => (theme.signs.good, Tone::Good),
        Verdict::Fail | Verdict::Error => (theme.signs.bad, Tone::Bad),
        Verdict::Unknown => ("?", Tone::Bad),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::theme::ThemeName;

    #[test]
    fn durations_are_rounded_to_three_digits() {
        for (nanos, text) in [
            (0, "0s"),
            (7, "7ns"),
            (1_834_999, "1.83ms"),
            (98_204_000, "98.2ms"),
            (980_204_000, "980ms"),
            (1_204_311_000, "1.2s"),
            (61_204_311_000, "61.2s"),
        ] {
            assert_eq!(rounded(Duration::from_nanos(nanos)), text);
        }
    }

    #[test]
    fn cuts_between_groups_read_as_groups() {
        let theme = Theme::new(ThemeName::Mono, false);
        let n = NodeId;
        let halves = [(n(1), n(2)), (n(1), n(3)), (n(2), n(1)), (n(3), n(1))];
        assert_eq!(cut_words(&halves, 3, &theme), "{n1} ╳ {n2 n3}");
        assert_eq!(cut_words(&halves[..3], 3, &theme), "n1→n2 n1→n3 n2→n1");
    }

    #[test]
    fn payloads_do_not_repeat_the_title() {
        assert_eq!(beyond_title("Vote { term: t2 }", "Vote"), "term: t2");
        assert_eq!(beyond_title("put x 1", "asks"), "put x 1");
        assert_eq!(with_node("crash n5", Some(NodeId(5))), "crash n5");
        assert_eq!(with_node("crash", Some(NodeId(5))), "n5 crash");
    }
}
