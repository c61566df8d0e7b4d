//! The lines that programs read and write.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::body::{Body, Raw};
use crate::breach::{Breach, Cause};
use crate::figure::text;

/// The address of timers, the journal and the end of a turn.
pub(crate) const ORRERY: &str = "orrery";
/// The client that sets nodes up.
pub(crate) const SETUP: &str = "c0";
/// The `msg_id` of `init`.
pub(crate) const INIT: u64 = 1;
/// The `msg_id` of the request that a workload sends after `init`.
pub(crate) const GREETING: u64 = 2;

/// One line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Line {
    pub src: String,
    pub dest: String,
    pub body: Body,
}

#[derive(Deserialize)]
struct Envelope {
    src: String,
    dest: String,
    body: Raw,
}

#[derive(Deserialize)]
struct Typed<'a> {
    #[serde(borrow, rename = "type", default = "untyped")]
    kind: Cow<'a, str>,
}

/// Maelstrom passes on bodies without a type between nodes.
const fn untyped() -> Cow<'static, str> {
    Cow::Borrowed("message")
}

impl Line {
    pub(crate) fn parse(text: &str) -> Result<Self, Breach> {
        let text = text.trim_start_matches('\u{feff}').trim();
        let breach = |expected: &str| {
            Breach::new("wrote a line that is not a message", expected).quoting("it wrote", text)
        };
        if !text.starts_with('{') {
            return Err(breach("one JSON object per line; other text belongs on standard error")
                .caused_by(Cause::Text));
        }
        let Envelope { src, dest, body } = serde_json::from_str(text).map_err(|error| {
            breach(&format!("one JSON object with `src`, `dest` and `body` ({})", problem(&error)))
        })?;
        match serde_json::from_str::<Typed<'_>>(&body.0) {
            Ok(Typed { kind }) if body.0.starts_with('{') => {
                Ok(Self { src, dest, body: Body::new(&kind, body.clone()) })
            }
            _ => Err(breach("an object as `body`, with a string as `type`")),
        }
    }

    /// Whether it is the reply to `init`, or an error in its place.
    pub(crate) fn answers_init(&self) -> bool {
        self.dest == SETUP || self.body.kind == "init_ok"
    }

    /// Whether it only seems to accept turns, because the program has made its reply from the request.
    pub(crate) fn repeats_offer(&self) -> bool {
        self.body.json().get("journal").is_some()
    }

    pub(crate) fn ends_turn(&self) -> bool {
        self.body.kind == "turn_ok"
    }

    /// The approximate memory that it takes, in bytes.
    pub(crate) fn size(&self) -> usize {
        size_of::<Self>() + self.src.len() + self.dest.len() + self.body.text().len()
    }

    /// Reads the keys of the body.
    pub(crate) fn read<'a, T: Deserialize<'a>>(&'a self) -> Result<T, Breach> {
        serde_json::from_str(self.body.text()).map_err(|error| {
            let what = format!("wrote a malformed `{}`", self.body.kind);
            Breach::new(what, format!("other keys or values ({})", problem(&error)))
        })
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { src, dest, body } = self;
        write!(f, r#"{{"src":"{src}","dest":"{dest}","body":{}}}"#, body.text())
    }
}

fn problem(error: &serde_json::Error) -> String {
    error.to_string().replace(" at line 1 column", " at column")
}

/// What a node in turns is told with each line.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stamp {
    pub now: i64,
    pub draw: u64,
}

/// The line for a node.
pub(crate) fn input(src: &str, dest: &str, stamp: Option<Stamp>, id: u64, body: &str) -> String {
    match stamp {
        Some(Stamp { now, draw }) => {
            format!(
                r#"{{"src":"{src}","dest":"{dest}","now":{now},"draw":{draw},"id":{id},"body":{body}}}"#
            )
        }
        None => format!(r#"{{"src":"{src}","dest":"{dest}","id":{id},"body":{body}}}"#),
    }
}

/// The parts of a line of [`input`] before and after its stamp and its `id`.
pub(crate) fn without_stamp(input: &str) -> [&str; 2] {
    let body = input.find(r#""body":"#).unwrap_or(0);
    [&input[..input[..body].find(r#""now":"#).unwrap_or(body)], &input[body..]]
}

/// What `init` has in addition if it offers turns.
pub(crate) struct Offer<'a> {
    pub journal: Vec<&'a str>,
    pub restarts: u32,
    pub config: &'a Json,
}

/// The body of `init`.
pub(crate) fn init(name: &str, names: &[String], offer: Option<Offer<'_>>) -> String {
    let more = offer.map_or_else(String::new, |Offer { journal, restarts, config }| {
        let journal = journal.join(",");
        format!(r#","turns":1,"journal":[{journal}],"restarts":{restarts},"config":{config}"#)
    });
    let names = json!(names);
    format!(r#"{{"type":"init","msg_id":{INIT},"node_id":"{name}","node_ids":{names}{more}}}"#)
}

/// The keys of the line that ends a turn.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct TurnEnd {
    pub turns: Option<u32>,
    pub features: Vec<String>,
    pub role: Option<String>,
    pub epoch: Option<u64>,
    pub state: Option<Raw>,
    pub saved: Option<Raw>,
    pub conversions: Vec<crate::conversions::Conversion>,
    /// Whether an adapter has answered `init` for a program that has not.
    pub starting: bool,
    /// The trace of a task of Python that has failed, while the program has not asked for its result.
    pub dead_task: Option<String>,
    pub raft_lab: Option<crate::lab::Server>,
    /// Whether the node has used its random numbers in this turn, if it has the feature of this name.
    pub drew: bool,
}

/// What a program wrote in one turn, or at one moment in real time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Output {
    pub lines: Vec<Line>,
    pub stderr: String,
    pub breach: Option<Breach>,
}

impl Output {
    pub(crate) fn of_breach(breach: Breach) -> Self {
        Self { breach: Some(breach), ..Self::default() }
    }

    /// Adds a line. If it is not a message, it is a breach.
    pub(crate) fn add(&mut self, text: &str) {
        match Line::parse(text) {
            Ok(line) => self.lines.push(line),
            Err(_) if text.trim().is_empty() => {}
            Err(breach) => self.breach = Some(breach),
        }
    }

    /// The output in a few words. A reply to a client comes before other lines.
    pub(crate) fn title(&self) -> String {
        let to_client = self.lines.iter().find(|line| line.dest.starts_with('c'));
        let Some(line) = to_client.or(self.lines.first()) else {
            return String::from(if self.breach.is_some() {
                "breaks the protocol"
            } else {
                "prints"
            });
        };
        // A program's name of a node need not be the one that is shown.
        let (verb, to) = match to_client {
            Some(_) => ("replies", format!(" to {}", text(&line.dest))),
            None if line.body.text().contains(r#""in_reply_to""#) => ("replies", String::new()),
            None => ("sends", String::new()),
        };
        match self.lines.len() - 1 {
            0 => format!("{verb} {}{to}", text(line.body.kind)),
            more => format!("{verb} {}{to} (+{more})", text(line.body.kind)),
        }
    }

    pub(crate) fn size(&self) -> usize {
        self.lines.iter().map(Line::size).sum::<usize>() + self.stderr.len()
    }
}
