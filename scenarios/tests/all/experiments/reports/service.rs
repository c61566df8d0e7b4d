//! The answer on the clients, and the cost.

use std::collections::BTreeMap;

use super::english::{Nodes, Span, among, are, listed, number, parts, size, time};
use super::events::{Entry, Fate, Run};
use super::{Checked, ensure};

const HUNDREDTH: u64 = 10_000_000;

struct Service<'r> {
    run: &'r Run,
    /// How long each served request took.
    durations: Vec<u64>,
    /// The times from a client's wish for service to the next success, or to the end.
    pauses: Vec<[u64; 2]>,
    /// The open request of each client.
    open: BTreeMap<u32, &'r Entry>,
}

pub(super) fn check(run: &Run, word: &str, sentences: &[&str]) -> Checked {
    let service = Service::of(run);
    for sentence in sentences {
        let is_true = service.is_true(sentence);
        ensure!(
            is_true.ok_or_else(|| format!("`{sentence}` is not understood"))?,
            "`{sentence}` is false"
        );
    }
    let served = service.count("served");
    let failed = service.count("asked") - served - service.open.len();
    let has_gaps = sentences.iter().any(|it| it.starts_with("None "));
    let is_waiting = sentences.iter().any(|it| it.contains(" waited since "));
    let last = run.history.iter().rfind(|entry| entry.what == "served");
    let is_true = match word {
        "Yes" | "With gaps" => {
            served > 0 && failed == 0 && !is_waiting && has_gaps == (word != "Yes")
        }
        "Not all" => served > 0 && (failed > 0 || is_waiting),
        "No" | "Not yet" => served == 0,
        _ => parts("Until <time>", word)
            .is_some_and(|[until]| last.is_some_and(|entry| run.clock(entry.event) == time(until))),
    };
    ensure!(is_true, "`{word}` is false");
    Ok(())
}

impl<'r> Service<'r> {
    fn of(run: &'r Run) -> Self {
        let mut service = Self { run, durations: vec![], pauses: vec![], open: BTreeMap::new() };
        let mut since = None;
        for entry in &run.history {
            let now = run.time(entry.event);
            let from = *since.get_or_insert(now);
            if entry.what == "asked" {
                service.open.insert(entry.client, entry);
                continue;
            }
            let asked = service.open.remove(&entry.client).unwrap();
            if entry.what == "served" {
                service.durations.push(now - run.time(asked.event));
                service.pauses.push([from, now]);
                since = if service.open.is_empty() { None } else { Some(now) };
            }
        }
        if let Some((from, last)) = since.zip(run.history.last()) {
            let to = if service.open.is_empty() { run.time(last.event) } else { run.end };
            service.pauses.push([from, to]);
        }
        service.durations.sort_unstable();
        service
    }

    fn count(&self, what: &str) -> usize {
        self.run.history.iter().filter(|entry| entry.what == what).count()
    }

    fn is_true(&self, text: &str) -> Option<bool> {
        if text == "The run ends before the first response" {
            return Some(self.count("asked") == self.run.history.len());
        }
        if let Some([count, span]) = parts("None in <n> gaps of <span>", text) {
            let span = Span::of(span);
            let lengths: Vec<u64> = self.pauses.iter().map(|[from, to]| to - from).collect();
            let found = lengths.iter().filter(|length| span.contains(**length)).count();
            return Some(span.has_ends_in(&lengths) && found >= number(count));
        }
        if let Some(gaps) = text.strip_prefix("None ") {
            let mut is_true = true;
            for gap in gaps.split(" and ") {
                let times = parts::<2>("from <time> to <time>", gap)?.map(time);
                is_true &= self.pauses.iter().any(|pause| pause.map(|it| it / HUNDREDTH) == times);
            }
            return Some(is_true);
        }
        let (wait, cause) = text.split_once(": ").unwrap_or((text, ""));
        if let Some([who, since]) = parts("<nodes> [has|have] waited since <time>", wait) {
            return self.have_waited(who, time(since), cause);
        }
        self.are_counts_true(text)
    }

    fn are_counts_true(&self, text: &str) -> Option<bool> {
        let mut total = 0;
        let mut is_true = true;
        for part in text.split("; ") {
            let [count, rest] = parts("<n> [requests |request |]<any>", part)?;
            let what = match rest {
                "refused" | "given up" => rest,
                "with an unknown outcome" => "unknown",
                _ => {
                    let [span] = parts("served, typically in <span>", rest)?;
                    let median = self.durations.get(self.durations.len() / 2);
                    is_true &= median.is_some_and(|it| Span::of(span).is_of(&[*it]));
                    "served"
                }
            };
            is_true &= self.count(what) == number(count);
            total += number(count);
        }
        Some(is_true && total + self.open.len() == self.count("asked"))
    }

    fn have_waited(&self, who: &str, since: u64, cause: &str) -> Option<bool> {
        let run = self.run;
        let mut requests: Vec<&Entry> = self.open.values().copied().collect();
        requests.retain(|entry| {
            run.clock(entry.event) <= since
                && listed(who).is_none_or(|it| it.contains(&entry.client))
        });
        let latest = requests.iter().map(|entry| run.clock(entry.event)).max();
        let attempts =
            |entry: &'r Entry| run.attempts.iter().filter(move |it| it.request == entry.request);
        let is_cause_true = if let Some([nodes]) =
            parts("[it asks|they ask] only <nodes>, which [is|are] down", cause)
        {
            let asked: Nodes =
                requests.iter().copied().flat_map(attempts).map(|it| it.node).collect();
            are(nodes, &asked) && asked.is_disjoint(&run.running(run.last()))
        } else if let Some([nodes]) =
            parts("<nodes> took the request[s|], and never answered", cause)
        {
            requests.iter().all(|entry| {
                among(
                    nodes,
                    &attempts(entry).filter(|it| it.is_handled).map(|it| it.node).collect(),
                )
            })
        } else {
            cause.is_empty().then_some(true)?
        };
        Some(requests.len() >= size(who) && latest == Some(since) && is_cause_true)
    }
}

pub(super) fn check_cost(run: &Run, text: &str) -> Checked {
    let text = text.trim_end_matches('.');
    let [text, lost] = parts("<any>, of which <n> did not arrive", text).unwrap_or([text, "0"]);
    let [sent] = parts("<n> message[s|]", text).ok_or("not understood")?;
    ensure!(number(sent) == run.messages.len(), "{} were sent", run.messages.len());
    let stopped =
        run.messages.iter().filter(|it| [Fate::Lost, Fate::Cut, Fate::Down].contains(&it.fate));
    let stopped = stopped.count();
    ensure!(number(lost) == stopped, "{stopped} did not arrive");
    Ok(())
}
