//! Completes predicates, and finds names in them that this run does not contain.

use std::collections::BTreeSet;

use orrery_explain::session::scan::Words;
use orrery_run::spec::motif::{Motif, parts};
use orrery_sim::groups::Groups;
use orrery_sim::predicate::{EventKind, LEADER, Place, Who};
use orrery_sim::{NodeId, Predicate};

/// A suggestion for the next word.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// The text that replaces the last word.
    pub text: String,
    /// Its meaning; empty if it is obvious.
    pub about: &'static str,
}

/// The names of the run to which the predicate applies.
pub(crate) struct Known<'a> {
    /// The words of its events.
    pub words: &'a Words,
    /// How many nodes there are.
    pub nodes: u32,
    /// How many clients there are.
    pub clients: u32,
    /// The names of the fields of nodes' states, and of the figure's columns.
    pub fields: BTreeSet<&'static str>,
}

/// What the predicate expects next.
enum Next<'t> {
    /// A predicate.
    Beginning,
    /// The name of an event of this kind, or one of its parts.
    Name(EventKind),
    /// A part of an event.
    Part(EventKind),
    /// A participant, after this preposition.
    Who(&'t str),
    /// A field of a node's state.
    Field,
    /// Something to compare.
    Operand,
    /// A value to compare with this field.
    Value(&'t str),
    /// A comparison.
    Comparison,
    /// A continuation of the condition, or its end.
    Joint,
}

/// The suggestions after `text`, and the byte from which they replace it.
pub(crate) fn offers(text: &str, known: &Known<'_>) -> (usize, Vec<Offer>) {
    let start = parts(text).last().map_or(0, |part| part.start);
    let mut tokens = tokens(&text[start..]);
    let is_begun = |(at, token): &(usize, &str)| {
        start + at + token.len() == text.len()
            && token.starts_with(|letter: char| letter.is_alphanumeric() || "_\"'".contains(letter))
    };
    let begun = tokens.pop_if(|token| is_begun(token));
    let (at, typed) = begun.map_or((text.len(), ""), |(at, token)| (start + at, token));
    let tokens: Vec<&str> = tokens.into_iter().map(|(_, token)| token).collect();
    let wanted = typed.trim_start_matches(['"', '\'']).to_lowercase();
    let bare = |offer: &Offer| offer.text.trim_matches('"').to_lowercase();
    let mut offers = all(&tokens, known);
    offers.retain(|offer| bare(offer).contains(&wanted) && offer.text != typed);
    offers.sort_by_key(|offer| !bare(offer).starts_with(&wanted));
    (at, offers)
}

/// The words, texts and signs of `text`, each with its place.
fn tokens(text: &str) -> Vec<(usize, &str)> {
    let mut tokens = vec![];
    let mut at = 0;
    while let Some(first) = text[at..].chars().next() {
        let rest = &text[at..];
        let in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
        let len = match first {
            '"' | '\'' => rest[1..].find(first).map_or(rest.len(), |end| end + 2),
            _ if in_word(first) => rest.find(|letter| !in_word(letter)).unwrap_or(rest.len()),
            _ => first.len_utf8(),
        };
        if !first.is_whitespace() {
            tokens.push((at, &rest[..len]));
        }
        at += len;
    }
    tokens
}

/// The kind of the event with which a predicate begins.
fn event_of(tokens: &[&str]) -> Option<EventKind> {
    let is_path = tokens.get(1) == Some(&".");
    tokens.first().filter(|_| !is_path).and_then(|word| EventKind::of_word(word))
}

fn next<'t>(tokens: &[&'t str]) -> Next<'t> {
    let Some(last) = tokens.last().copied() else { return Next::Beginning };
    if last == "." {
        return Next::Field;
    }
    if let Some(kind) = event_of(tokens).filter(|_| !tokens.contains(&"where")) {
        return match last {
            "from" | "to" | "on" | "by" => Next::Who(last),
            _ if tokens.len() == 1 => Next::Name(kind),
            _ => Next::Part(kind),
        };
    }
    let is_sign = |token: &str| ["=", "<", ">", "~", "in"].contains(&token);
    if is_sign(last) {
        let field = tokens.iter().rev().find(|token| !is_sign(token) && **token != "!");
        return Next::Value(field.copied().unwrap_or_default());
    }
    if ["where", "and", "or", "not", "(", "+", "-", "!", ","].contains(&last) {
        return Next::Operand;
    }
    let joints = ["where", "and", "or"];
    let sides = tokens.rsplit(|token| joints.contains(token)).next().unwrap_or_default();
    if sides.iter().any(|token| is_sign(token)) { Next::Joint } else { Next::Comparison }
}

fn offer(text: impl Into<String>, about: &'static str) -> Offer {
    Offer { text: text.into(), about }
}

fn all(tokens: &[&str], known: &Known<'_>) -> Vec<Offer> {
    match next(tokens) {
        Next::Beginning => {
            let kinds = EventKind::all().map(|kind| offer(kind.word(), about(kind)));
            kinds.chain(conditions(known)).collect()
        }
        Next::Name(kind) if kind.is_of_node() => nodes(known),
        Next::Name(kind) => {
            let names = known.words.events.keys().filter(|(event_kind, _)| *event_kind == kind);
            names.map(|(_, name)| offer(name, "")).chain(between(tokens, kind)).collect()
        }
        Next::Part(kind) => between(tokens, kind),
        Next::Who("by") => {
            let clients = (1..=known.clients.min(9)).map(|id| offer(format!("c{id}"), "a client"));
            clients.chain(nodes(known)).collect()
        }
        Next::Who(_) => nodes(known),
        Next::Field => {
            let builtin = [("role", "what it is"), ("up", "whether it runs"), ("id", "its number")];
            let fields = known.fields.iter().map(|name| offer(*name, ""));
            builtin.map(|(name, about)| offer(name, about)).into_iter().chain(fields).collect()
        }
        Next::Operand if is_in_fold(tokens) => {
            let builtin = [("role", "what it is"), ("self", "the node itself")];
            let fields = known.fields.iter().map(|name| offer(*name, "of each live node"));
            builtin.map(|(name, about)| offer(name, about)).into_iter().chain(fields).collect()
        }
        Next::Operand => match event_of(tokens) {
            Some(kind) => of_payload(tokens, kind, known),
            None => conditions(known).collect(),
        },
        Next::Value("role") => {
            known.words.roles.iter().map(|role| offer(format!("\"{role}\""), "a role")).collect()
        }
        Next::Value(_) => vec![],
        Next::Comparison => ["=", "!=", "<", "<=", ">", ">=", "~"]
            .map(|sign| offer(sign, if sign == "~" { "contains the text" } else { "" }))
            .into(),
        Next::Joint => vec![
            offer("and", "both"),
            offer("or", "one of both"),
            offer("then", "and after that"),
            offer("#", "only the second time: #2"),
        ],
    }
}

/// Whether the innermost open bracket belongs to `count` or a similar function, which evaluates its argument for each
/// live node.
fn is_in_fold(tokens: &[&str]) -> bool {
    let mut closed = 0_usize;
    for (place, token) in tokens.iter().enumerate().rev() {
        match *token {
            ")" => closed += 1,
            "(" if 0 < closed => closed -= 1,
            "(" => {
                let before = place.checked_sub(1).map_or("", |before| tokens[before]);
                return ["count", "any", "all", "max", "min"].contains(&before);
            }
            _ => {}
        }
    }
    false
}

/// What a condition on the world begins with.
fn conditions(known: &Known<'_>) -> impl Iterator<Item = Offer> {
    let folds = [
        ("count(", "how many live nodes match"),
        ("any(", "whether any live node matches"),
        ("all(", "whether all live nodes match"),
        ("max(", "the largest among live nodes"),
        ("time", "since the start of the run"),
        ("leader.", "a field of the leader"),
    ];
    let nodes =
        NodeId::all(known.nodes.min(9)).map(|node| offer(format!("{node}."), "a field of it"));
    folds.map(|(text, about)| offer(text, about)).into_iter().chain(nodes)
}

/// The parts that an event of `kind` can still get.
fn between(tokens: &[&str], kind: EventKind) -> Vec<Offer> {
    let parts: &[(&str, &'static str)] = if kind.has_link() {
        &[("from", "who sent it"), ("to", "who gets it")]
    } else if kind.is_of_client() {
        &[("by", "which client"), ("on", "which node")]
    } else {
        &[("on", "which node")]
    };
    let more = [
        ("where", "what must hold of it"),
        ("then", "and after that"),
        ("#", "only the second time: #2"),
    ];
    let open = parts.iter().filter(|(word, _)| !kind.is_of_node() && !tokens.contains(word));
    open.copied().chain(more).map(|(word, about)| offer(word, about)).collect()
}

fn nodes(known: &Known<'_>) -> Vec<Offer> {
    let roles = known.words.roles.iter().filter(|role| **role != LEADER);
    let nodes = NodeId::all(known.nodes.min(9)).map(|node| offer(node.to_string(), "a node"));
    let leader = offer(LEADER, "the newest one");
    let roles = roles.map(|role| offer(*role, "any node of that role"));
    std::iter::once(leader).chain(nodes).chain(roles).collect()
}

/// The conditions that are possible for an event.
fn of_payload(tokens: &[&str], kind: EventKind, known: &Known<'_>) -> Vec<Offer> {
    let of_kind = known.words.events.iter().filter(|((event_kind, _), _)| *event_kind == kind);
    let named = of_kind.filter(|((_, name), _)| tokens.get(1) == Some(&name.as_str()));
    let fields = named.flat_map(|(_, fields)| fields).map(|field| offer(*field, "a field of it"));
    let ends: &[&str] = if kind.has_link() { &["from.", "to."] } else { &["node."] };
    let ends = ends.iter().map(|end| offer(*end, "a field of that node"));
    fields.chain(ends).collect()
}

/// What an event of `kind` is.
fn about(kind: EventKind) -> &'static str {
    match kind {
        EventKind::Deliver => "a message arrives",
        EventKind::Send => "a message leaves",
        EventKind::Drop => "a message is lost",
        EventKind::Timer => "a timer fires",
        EventKind::Note => "a node reaches a milestone",
        EventKind::Probe => "a node hits a probe",
        EventKind::Start => "a node starts for the first time",
        EventKind::Crash => "a node crashes",
        EventKind::Restart => "a node starts again",
        EventKind::Pause => "a node is paused",
        EventKind::Resume => "a paused node resumes",
        EventKind::Wipe => "a node loses its disk",
        EventKind::Slow => "a node becomes slow, or fast again",
        EventKind::Byzantine => "a node starts or stops lying",
        EventKind::Cut => "a partition begins",
        EventKind::Clog => "links begin to queue messages",
        EventKind::Disturb => "messages begin to be disturbed",
        EventKind::Connected => "a node has a connection",
        EventKind::Disconnected => "a node has lost a connection",
        EventKind::Heal => "links are healed",
        EventKind::Calm => "all faults end",
        EventKind::Hold => "messages begin to be held",
        EventKind::Release => "held messages are released",
        EventKind::Buggify => "nodes begin to take rare paths",
        EventKind::Reseed => "the rest is drawn under another seed",
        EventKind::Invoke => "a client sends a request",
        EventKind::Complete => "a client gets a response",
        EventKind::Fail => "an operation ends without effect",
        EventKind::Unknown => "a client never learns how it ended",
        EventKind::Sync => "a disk has written",
        EventKind::Disk => "a disk fails or is repaired",
        EventKind::Clock => "a clock changes its rate, or jumps",
        EventKind::Write => "a node writes to its journal",
        EventKind::Become => "a node changes its role",
        EventKind::Action(kind) => kind.declaration().about[0].trim(),
    }
}

/// Like [`offers`], with the names of nodes in place of their ids.
pub(super) fn offers_with_names(
    text: &str,
    known: &Known<'_>,
    groups: &Groups,
) -> (usize, Vec<Offer>) {
    let with_ids = groups.with_padded_ids(text);
    if groups.is_empty() || with_ids.len() != text.len() {
        return offers(text, known);
    }
    let start = text.trim_end_matches(|sign: char| sign.is_alphanumeric() || sign == '_').len();
    let (at, mut all) = offers(&with_ids[..start], known);
    for offer in &mut all {
        offer.text = groups.with_names(&offer.text).into();
    }
    let typed = text[at..].to_lowercase();
    all.retain(|offer| offer.text.to_lowercase().starts_with(&typed) && offer.text != text[at..]);
    (at, all)
}

/// The first role in `motif` that is nearly the name of a node.
pub(super) fn misspelt_node(motif: &Motif, groups: &Groups) -> Option<String> {
    motif.steps().iter().flat_map(Predicate::names).find_map(|name| {
        let Who::Role(role) = &name.who else { return None };
        Some(format!("`{role}` is not a node: {}", groups.correction_of(role)?))
    })
}

/// The first name in `motif` that does not occur in this run, as far as it is known.
pub(crate) fn doubt(motif: &Motif, known: &Known<'_>) -> Option<String> {
    motif.steps().iter().find_map(|step| {
        let far = step.nodes().find(|(node, _)| known.nodes < node.0);
        if let Some((node, _)) = far {
            return Some(format!("this run has no {node}, only n1 to n{}", known.nodes));
        }
        unknown_name(step, known).or_else(|| unknown_field(step, known))
    })
}

fn unknown_name(step: &Predicate, known: &Known<'_>) -> Option<String> {
    let event = step.event.as_ref()?;
    let name = event.name.as_ref()?;
    let is_known = known.words.events.contains_key(&(event.kind, name.clone()));
    (!is_known).then(|| format!("no `{} {name}` so far in this run", event.kind.word()))
}

fn unknown_field(step: &Predicate, known: &Known<'_>) -> Option<String> {
    let event = step.event.as_ref();
    let payload =
        event.and_then(|event| known.words.events.get(&(event.kind, event.name.clone()?)));
    let is_known = |place: Place, name: &str| match place {
        Place::State => known.fields.is_empty() || known.fields.contains(name),
        Place::Payload => payload.is_none_or(|fields| fields.is_empty() || fields.contains(&name)),
    };
    let unknown = step.fields().iter().find(|field| !is_known(field.place, &field.name))?;
    let whose = if unknown.place == Place::State { "no node" } else { "no such event" };
    Some(format!("{whose} has a field `{}`", unknown.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words() -> Words {
        let mut words = Words::default();
        let mut add = |kind, name: &str, fields: &[&'static str]| {
            words.events.insert((kind, name.to_owned()), fields.to_vec());
        };
        add(EventKind::Deliver, "AppendEntries", &["term", "entries"]);
        add(EventKind::Deliver, "RequestVote", &["term"]);
        add(EventKind::Note, "Elected", &["term"]);
        words.roles.extend(["leader", "follower"]);
        words
    }

    /// The completions of `text`, and the text with the first of them applied.
    fn after(text: &str) -> (Vec<String>, String) {
        let words = words();
        let fields = BTreeSet::from(["current_term", "log"]);
        let known = Known { words: &words, nodes: 3, clients: 2, fields };
        let (at, offers) = offers(text, &known);
        let first = offers.first().map_or("", |offer| &offer.text);
        (offers.iter().map(|offer| offer.text.clone()).collect(), format!("{}{first}", &text[..at]))
    }

    #[test]
    fn each_place_offers_what_can_stand_there() {
        for (text, completed) in [
            ("del", "deliver"),
            ("deliver App", "deliver AppendEntries"),
            ("deliver AppendEntries f", "deliver AppendEntries from"),
            ("deliver AppendEntries from ", "deliver AppendEntries from leader"),
            ("deliver AppendEntries where ent", "deliver AppendEntries where entries"),
            ("crash n", "crash n1"),
            ("crash leader then note ", "crash leader then note Elected"),
            ("n2.cur", "n2.current_term"),
            ("count(ro", "count(role"),
            ("count(role = ", "count(role = \"follower\""),
            ("count(role = \"lea", "count(role = \"leader\""),
            ("count(role = \"leader\") > 1 a", "count(role = \"leader\") > 1 and"),
            ("n1.log ", "n1.log ="),
        ] {
            assert_eq!(after(text).1, completed, "{text}: {:?}", after(text).0);
        }
        assert!(after("").0.contains(&"count(".into()));
        assert!(after("n1.log = 3").0.is_empty());
    }

    #[test]
    fn words_that_the_run_does_not_know_are_told() {
        let words = words();
        let known = Known { words: &words, nodes: 3, clients: 2, fields: BTreeSet::from(["log"]) };
        let doubt = |text: &str| doubt(&Motif::parse(text).unwrap(), &known);
        assert_eq!(doubt("deliver AppendEntries where term > 2"), None);
        assert_eq!(doubt("len(n1.log) > 2"), None);
        for (text, part) in [
            ("crash n9", "no n9"),
            ("note Eaten", "no `note Eaten`"),
            ("n1.lag = 3", "`lag`"),
            ("deliver RequestVote where entries = 3", "`entries`"),
        ] {
            assert!(doubt(text).is_some_and(|told| told.contains(part)), "{text}");
        }
    }
}
