//! A Mermaid sequence diagram. Messages are arrows in the order of their arrival. Those that are not delivered end in a
//! cross.

use std::fmt::Write as _;
use std::ops::RangeInclusive;

use orrery_explain::events::{Row, RowKind};
use orrery_explain::session::Session;
use orrery_sim::NodeId;
use orrery_sim::step::Arrival;

pub(super) fn export(session: &dyn Session, range: RangeInclusive<u64>) -> String {
    let header = session.header();
    let mut lines = vec![
        format!(
            "%% {} seed {}, events {} to {}",
            plain(&header.scenario, 100),
            header.seed,
            range.start(),
            range.end()
        ),
        String::from("sequenceDiagram"),
    ];
    let groups = session.groups();
    for node in NodeId::all(header.nodes) {
        let alias = groups.of(node).map(|_| format!(" as {}", plain(&groups.name_of(node), 60)));
        lines.push(format!("    participant {node}{}", alias.unwrap_or_default()));
    }
    lines.extend((1..=header.clients).map(|client| format!("    actor c{client}")));
    let all = match header.nodes {
        1 => String::from("n1"),
        nodes => format!("n1,n{nodes}"),
    };
    for row in super::rows(session, range) {
        event(&row, &all, &mut lines);
    }
    lines.push(String::new());
    lines.join("\n")
}

fn event(row: &Row, all: &str, lines: &mut Vec<String>) {
    let place = row.node.map_or_else(|| all.to_owned(), |node| node.to_string());
    let mut say = |place: &str, text: &str| {
        lines.push(format!("    Note over {place}: {}", plain(text, 80)));
    };
    for told in &row.narration {
        say(all, told);
    }
    match &row.kind {
        RowKind::Arrive { message, fate, .. } => {
            let arrow = match fate {
                Arrival::Handled | Arrival::Waits => "->>",
                Arrival::Down | Arrival::CutOff | Arrival::Clogged | Arrival::Damaged => "-x",
            };
            let (from, to) = (message.from, message.to);
            let label = row.payload.as_ref().filter(|text| !text.ends_with(['}', ')']));
            lines
                .push(format!("    {from}{arrow}{to}: {}", plain(label.unwrap_or(&row.title), 60)));
        }
        RowKind::Ask { client, .. } => {
            let asked = row.payload.as_deref().unwrap_or(&row.title);
            let to = row.node.map_or_else(|| client.to_string(), |node| node.to_string());
            lines.push(format!("    {client}->>{to}: {}", plain(asked, 60)));
        }
        RowKind::GiveUp { client } => say(&client.to_string(), "gives up"),
        RowKind::Fault { .. } => say(&place, &row.title),
        RowKind::Panic => say(&place, "panic"),
        RowKind::Start | RowKind::Timer | RowKind::Synced => {}
    }
    let mut say = |place: &str, text: &str| {
        lines.push(format!("    Note over {place}: {}", plain(text, 80)));
    };
    if let Some(role) = &row.new_role {
        say(&place, &format!("now {role}"));
    }
    if let Some(rule) = &row.violation {
        say(all, &rule.statement());
    }
    for lost in row.sent.iter().filter(|sent| sent.is_lost) {
        let (from, to, kind) = (lost.message.from, lost.message.to, plain(&lost.kind, 60));
        lines.push(format!("    {from}-x{to}: {kind} (lost)"));
    }
}

/// A text that Mermaid shows as it is. What it could read as a statement, a directive, markup or a formula is written
/// as an entity.
fn plain(text: &str, most: usize) -> String {
    let text = super::line(text, most);
    let text = text.trim();
    let mut plain = String::new();
    for (at, letter) in text.char_indices() {
        let is_syntax = match letter {
            // As in `nowrap:` at the beginning, and in `style a:#b;` anywhere.
            ':' => at < 7 || !text[at + 1..].starts_with(' '),
            letter => "#;%&<>\\$`".contains(letter),
        };
        if is_syntax {
            write!(plain, "#{};", u32::from(letter)).expect("strings grow");
        } else {
            plain.push(letter);
        }
    }
    plain
}
