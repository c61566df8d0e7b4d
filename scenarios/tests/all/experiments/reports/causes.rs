//! Checks that the messages which a cause names had that fate, and its nodes that state, in the life of its units.

use std::collections::BTreeSet;

use super::english::{Nodes, Span, among, fit, fits, items, listed, number, parts};
use super::events::{Fate, Run};
use super::scope::{
    OF_NODES, Scope, fatal_timeouts, last_wait, request_of, round_trips, silences, supporters,
    timeouts,
};
use super::{Checked, ensure};

/// Checks the cause of a line whose units have these scopes.
pub(super) fn check(run: &Run, cause: &str, scopes: &[Scope<'_>]) -> Checked {
    let mut total = 0;
    for part in cause.split("; ").filter(|part| !part.is_empty()) {
        let (count, text) = match parts("in <n>, <any>", part) {
            Some([count, text]) => (number(count), text),
            None => (scopes.len(), part),
        };
        total += count;
        let mut fitting: Vec<&Scope<'_>> = scopes.iter().collect();
        let text = keep_with_tally(run, text, &mut fitting)?;
        ensure!(fitting.len() >= count, "the number of answers is true of only {}", fitting.len());
        // These two commas separate no clauses.
        let text = text
            .replace(", and overtake", " and overtake")
            .replace(", and no running", " and no running");
        for clause in text.split(", and ") {
            keep_with_clause(run, clause, &mut fitting)?;
            ensure!(fitting.len() >= count, "`{clause}` is true of only {}", fitting.len());
        }
    }
    ensure!(total <= scopes.len(), "the causes count {total} units");
    Ok(())
}

/// Keeps the scopes of which `(1 of 5 votes)` is true, and returns the text before that.
fn keep_with_tally<'t>(
    run: &Run,
    text: &'t str,
    scopes: &mut Vec<&Scope<'_>>,
) -> Result<&'t str, String> {
    let pattern = "<any> ([at most |]<n> of <n> [votes|promises|acknowledgements|acceptances])";
    let Some([rest, count, all]) = parts(pattern, text) else { return Ok(text) };
    ensure!(number(all) == run.nodes as usize, "there are {} nodes", run.nodes);
    let most = |scope: &Scope<'_>| {
        let sizes = scope.unit.waits.iter().map(|wait| {
            supporters(run, scope.unit, wait.node, (wait.from, wait.to.unwrap_or(run.last()))).len()
        });
        sizes.max().unwrap_or(usize::MAX)
    };
    scopes.retain(|scope| most(scope) <= number(count));
    ensure!(scopes.iter().any(|scope| most(scope) == number(count)), "none has {count} answers");
    Ok(rest)
}

/// Keeps the scopes of which a clause is true.
fn keep_with_clause(run: &Run, clause: &str, scopes: &mut Vec<&Scope<'_>>) -> Checked {
    for (verb, fate) in [("lost", Fate::Lost), ("lost in the partition", Fate::Cut)] {
        if let Some([subject]) = parts(&format!("<any> [was|were] {verb}"), clause) {
            scopes.retain(|scope| have_fate(run, scope, subject, fate));
            return Ok(());
        }
    }
    if clause.contains("too late") || clause.ends_with("in time") {
        return keep_late(run, clause, scopes);
    }
    if let Some([who, span]) = parts("nothing came from <any> for <span>", clause) {
        let span = Span::of(span);
        let lengths: Vec<u64> = scopes.iter().flat_map(|it| silences(run, it, who)).collect();
        ensure!(span.has_ends_in(&lengths), "the silences are {lengths:?}");
        scopes.retain(|scope| silences(run, scope, who).iter().any(|it| span.contains(*it)));
        return Ok(());
    }
    if let Some([who]) = parts("nothing came from <any>", clause) {
        scopes.retain(|scope| !silences(run, scope, who).is_empty());
        return Ok(());
    }
    if clause == "the proposers duel and overtake one another" {
        scopes.retain(|scope| scope.unit.first("overtaken").is_some());
        return Ok(());
    }
    for (verb, find) in OF_NODES {
        let Some([who]) = parts(&format!("<any> {verb}"), clause) else { continue };
        let choice = listed(&who.replace(" or ", " and "));
        ensure!(who == "nodes" || choice.is_some() || fits("<nodes>", who), "not understood");
        scopes.retain(|scope| {
            let found = find(run, scope);
            match &choice {
                Some(choice) if who.contains(" or ") => !choice.is_disjoint(&found),
                _ if who == "nodes" => !found.is_empty(),
                _ => among(who, &found),
            }
        });
        return Ok(());
    }
    Err(format!("`{clause}` is not understood"))
}

/// Whether messages such as `Ping and PingReq to n2 and n4` had this fate: one of each kind, and one for each node.
fn have_fate(run: &Run, scope: &Scope<'_>, subject: &str, fate: Fate) -> bool {
    let mut stopped = scope.messages(run).filter(|it| it.fate == fate && it.ended <= scope.to);
    let Some(holes) = fit("<any> [to|from] <nodes>", subject) else {
        return subject == "messages" && stopped.next().is_some();
    };
    let kinds = items(holes[0]);
    let mut peers = Nodes::new();
    let mut seen = BTreeSet::from(["messages"]);
    for message in stopped.filter(|it| kinds == ["messages"] || kinds.contains(&it.kind)) {
        let peer = if subject.contains(" to ") { message.to } else { message.from };
        if listed(holes[1]).is_none_or(|named| named.contains(&peer)) {
            peers.insert(peer);
            seen.insert(message.kind);
        }
    }
    among(holes[1], &peers) && kinds.iter().all(|kind| seen.contains(kind))
}

fn keep_late(run: &Run, clause: &str, scopes: &mut Vec<&Scope<'_>>) -> Checked {
    if clause.starts_with("every answer") || clause == "no answer came in time" {
        // An answer is to a message of the last wait.
        scopes.retain(|scope| {
            let mut requests = scope.answers(run).filter_map(|answer| request_of(run, answer));
            !requests.any(|request| request.sent >= last_wait(scope, request.from))
        });
    }
    let came = "[every answer|answers] came too late (round trip <span>";
    let spans = fit(&format!("{came})"), clause)
        .or_else(|| fit(&format!("{came}, timeout <span>)"), clause));
    let Some(spans) = spans else {
        ensure!(fits("[no answer came|answers did not come] in time", clause), "not understood");
        scopes.retain(|scope| !round_trips(run, scope).is_empty());
        return Ok(());
    };
    let trip = Span::of(spans[0]);
    let trips: Vec<u64> = scopes.iter().flat_map(|it| round_trips(run, it)).flatten().collect();
    ensure!(trip.has_ends_in(&trips), "the round trips are {trips:?}");
    scopes.retain(|it| round_trips(run, it).iter().any(|it| it.is_none_or(|it| trip.contains(it))));
    if let Some(span) = spans.get(1) {
        let lengths: Vec<u64> = scopes.iter().flat_map(|scope| timeouts(run, scope)).collect();
        ensure!(Span::of(span).has_ends_in(&lengths), "the timeouts are {lengths:?}");
        scopes.retain(|scope| {
            fatal_timeouts(run, scope).iter().all(|it| Span::of(span).contains(*it))
        });
    }
    Ok(())
}
