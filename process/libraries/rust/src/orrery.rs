//! A node for Orrery: write `mod orrery;`, implement [`Node`], and call `orrery::run::<Mine>()`.
//!
//! Standard output belongs to the protocol. Print with `eprintln!` or `dbg!`.

#![expect(dead_code, reason = "a node uses only a part of the library")]

use std::collections::BTreeMap;
use std::fmt::{self, Debug, Display, Write as _};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write as _};
use std::ops::{Index, IndexMut, Range};
use std::time::Duration;

/// The handlers of a node. Keep all state in `Self`, because statics outlive a run.
pub trait Node: Debug + Sized {
    /// Whether the node defines `save` and `load`.
    const SAVES: bool = false;

    /// Creates the node at a start or a restart. `journal` has the records that the disk kept.
    fn on_start(cx: &mut Context<Self>, journal: &[Json]) -> Self;

    /// Handles a message from a node. Replies to `rpc` go to their callbacks instead.
    fn on_message(&mut self, _cx: &mut Context<Self>, _message: &Message) {}

    /// Handles a request from a client.
    fn on_request(&mut self, cx: &mut Context<Self>, request: &Message) {
        cx.reply_error(request, 10, &format!("this node does not support {}", request.kind()));
    }

    /// Handles a timer that is due.
    fn on_timer(&mut self, _cx: &mut Context<Self>, _name: &str) {}

    /// Handles a connection that opens or breaks.
    fn on_connection(&mut self, _cx: &mut Context<Self>, _peer: &str, _connected: bool) {}

    /// The state that the debugger shows. By default, the fields as `Debug` prints them.
    fn show(&self) -> Json {
        fields(&format!("{self:#?}"))
    }

    /// The whole state, or `None` if it cannot be saved now.
    fn save(&self) -> Option<Json> {
        None
    }

    /// Continues from a result of `save`. It runs after `on_start`.
    fn load(&mut self, _saved: &Json) {}
}

/// A message that has arrived. `message["key"]` reads its body.
#[derive(Clone, Debug)]
pub struct Message {
    pub src: String,
    pub body: Json,
}

impl Message {
    /// The body's `type`.
    pub fn kind(&self) -> &str {
        self["type"].text()
    }
}

impl Index<&str> for Message {
    type Output = Json;

    fn index(&self, key: &str) -> &Json {
        &self.body[key]
    }
}

/// Starts a body, as in `body("vote").with("term", 3)`.
pub fn body(kind: &str) -> Json {
    Json::object().with("type", kind)
}

/// What a node knows about its surroundings, and its effects on them.
pub struct Context<N> {
    pub id: String,
    pub node_ids: Vec<String>,
    /// All nodes but this one.
    pub peers: Vec<String>,
    pub config: Json,
    pub restarts: i64,
    /// The node's clock at the start of this turn, in nanoseconds. It may be negative.
    pub now: i64,
    /// A word such as "leader", for checks and the debugger.
    pub role: String,
    /// The term of the role.
    pub epoch: i64,
    /// The number of the current event in a replay, for the conditions of breakpoints.
    pub replay_event: i64,
    /// A copy of `node_ids`, which the node may change.
    names: Vec<String>,
    reported: (String, i64),
    draw: u64,
    has_drawn: bool,
    last_id: i64,
    calls: BTreeMap<i64, Call<N>>,
    output: String,
}

type Callback<N> = Box<dyn FnOnce(&mut N, &mut Context<N>, &Message)>;

struct Call<N> {
    dest: String,
    callback: Callback<N>,
    has_timer: bool,
}

impl<N> Context<N> {
    #[track_caller]
    fn check_message(&self, dest: &str, body: &Json) {
        // Orrery accepts less.
        assert!(self.output.len() < 64 << 20, "this handler has sent 64 MiB: does its loop end?");
        if self.names.iter().any(|name| name == dest) {
            let has_type = matches!(body["type"], Json::Text(_));
            assert!(has_type, "a body needs a string as its \"type\", but this one is {body}");
        } else {
            let is_service = dest.ends_with("-kv") || ["lin-tso", "orrery"].contains(&dest);
            let is_known = is_service || dest.starts_with('c');
            assert!(is_known, "the destination must be one of {:?}, not {dest:?}", self.names);
        }
    }

    #[track_caller]
    pub fn send(&mut self, dest: &str, body: Json) {
        self.check_message(dest, &body);
        let line = Json::object().with("src", &self.id).with("dest", dest).with("body", body);
        writeln!(self.output, "{line}").expect("a string accepts any text");
    }

    #[track_caller]
    pub fn reply(&mut self, request: &Message, body: Json) {
        match &request["msg_id"] {
            Json::Null => self.send(&request.src, body),
            id => self.send(&request.src, body.with("in_reply_to", id)),
        }
    }

    #[track_caller]
    pub fn reply_error(&mut self, request: &Message, code: i64, text: &str) {
        self.reply(request, error(code, text));
    }

    /// Sends a request. `callback` gets the first reply, or error 0 after a `timeout` other than zero.
    #[track_caller]
    pub fn rpc(
        &mut self,
        dest: &str,
        body: Json,
        callback: impl FnOnce(&mut N, &mut Self, &Message) + 'static,
        timeout: Duration,
    ) {
        self.last_id += 1;
        let (id, has_timer) = (self.last_id, !timeout.is_zero());
        self.calls.insert(id, Call { dest: dest.into(), callback: Box::new(callback), has_timer });
        self.send(dest, body.with("msg_id", id));
        if has_timer {
            self.set_timer(&format!("rpc:{id}"), timeout);
        }
    }

    /// Sets a timer that fires once, or moves it. Names that start with `rpc:` are reserved.
    pub fn set_timer(&mut self, name: &str, after: Duration) {
        self.send("orrery", body("set_timer").with("name", name).with("after", after.as_nanos()));
    }

    pub fn cancel_timer(&mut self, name: &str) {
        self.send("orrery", body("cancel_timer").with("name", name));
    }

    /// Appends a value to the journal. A crash may lose it until `sync`.
    pub fn append(&mut self, record: impl Into<Json>) {
        self.send("orrery", body("append").with("record", record));
    }

    /// Replaces the whole journal, atomically.
    pub fn checkpoint(&mut self, records: Vec<Json>) {
        self.send("orrery", body("checkpoint").with("records", records));
    }

    /// Makes later messages and writes wait until the journal is durable.
    pub fn sync(&mut self) {
        self.send("orrery", body("sync"));
    }

    /// Reports a fact to goals, triggers and people. `facts` is an object.
    #[track_caller]
    pub fn note(&mut self, name: &str, facts: Json) {
        self.send("orrery", facts.with("type", "note").with("name", name));
    }

    /// A random number that repeats with the run's seed. The generator is SplitMix64.
    #[track_caller]
    pub fn random(&mut self, range: Range<u64>) -> u64 {
        assert!(!range.is_empty(), "the range {range:?} is empty");
        self.has_drawn = true;
        self.draw = self.draw.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut bits = (self.draw ^ (self.draw >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        range.start + (bits ^ (bits >> 31)) % (range.end - range.start)
    }
}

/// Runs the node until its input ends.
pub fn run<N: Node>() {
    let mut running: Option<(N, Context<N>)> = None;
    for line in input().lines().map_while(Result::ok) {
        let mut line = Json::parse(&line).expect("each line of input is JSON");
        let message =
            Message { src: line["src"].text().into(), body: std::mem::take(&mut line["body"]) };
        if message.kind() == "init" && message.src.starts_with('c') {
            assert!(!message["turns"].is_null(), "this library needs turns: run it with Orrery");
            let mut cx = Context::new(&message);
            cx.begin_turn(&line);
            let node = N::on_start(&mut cx, message["journal"].list());
            let features =
                ["reuse", "show", "batch", "drew"].into_iter().chain(N::SAVES.then_some("save"));
            let done = body("init_ok").with("in_reply_to", &message["msg_id"]).with("turns", 1);
            cx.end_turn(&message.src, done.with("features", Json::from_iter(features)));
            running = Some((node, cx));
        } else if let Some((node, cx)) = &mut running {
            let mut done = body("turn_ok");
            cx.begin_turn(&line);
            if message.src == "orrery" {
                cx.on_event(node, &message, &mut done);
            } else {
                cx.deliver(node, &message);
            }
            cx.end_turn("orrery", done);
        }
    }
}

/// Standard input, or the file that `orrery replay --debug` has written.
fn input() -> Box<dyn BufRead> {
    let Some(path) = std::env::var_os("ORRERY_REPLAY") else { return Box::new(io::stdin().lock()) };
    Box::new(BufReader::new(File::open(path).expect("ORRERY_REPLAY must name a file")))
}

impl<N: Node> Context<N> {
    fn new(init: &Message) -> Self {
        let id = init["node_id"].text();
        let node_ids = init["node_ids"].list().iter().map(|id| String::from(id.text()));
        Self {
            id: id.into(),
            node_ids: node_ids.clone().collect(),
            names: node_ids.clone().collect(),
            peers: node_ids.filter(|other| other != id).collect(),
            config: init["config"].clone(),
            restarts: init["restarts"].int(),
            now: 0,
            role: String::new(),
            epoch: 0,
            replay_event: 0,
            reported: (String::new(), 0),
            draw: 0,
            has_drawn: false,
            // Each start has its own range of ids.
            last_id: init["restarts"].int() * 1_000_000_000,
            calls: BTreeMap::new(),
            output: String::new(),
        }
    }

    fn begin_turn(&mut self, line: &Json) {
        if let Some(title) = line.get("title") {
            self.replay_event = line["event"].int();
            eprintln!("{}", title.text());
        }
        self.now = line.get("now").map_or(self.now, Json::int);
        self.draw = line.get("draw").map_or(0, Json::int).unsigned_abs();
    }

    fn end_turn(&mut self, dest: &str, mut done: Json) {
        if self.role != self.reported.0 || self.epoch != self.reported.1 {
            self.reported = (self.role.clone(), self.epoch);
            done = done.with("role", &self.role).with("epoch", self.epoch);
        }
        if std::mem::take(&mut self.has_drawn) {
            done = done.with("drew", true);
        }
        self.send(dest, done);
        io::stdout().write_all(self.output.as_bytes()).expect("Orrery reads standard output");
        self.output.clear();
    }

    fn deliver(&mut self, node: &mut N, message: &Message) {
        if message.src.starts_with('c') {
            return node.on_request(self, message);
        }
        let Json::Int(id) = message["in_reply_to"] else { return node.on_message(self, message) };
        if let Some(call) = self.calls.remove(&id) {
            if call.has_timer {
                self.cancel_timer(&format!("rpc:{id}"));
            }
            (call.callback)(node, self, message);
        } else {
            eprintln!("no call waits for this reply, so it is dropped");
        }
    }

    fn on_event(&mut self, node: &mut N, event: &Message, done: &mut Json) {
        match event.kind() {
            "timer" => self.on_timer(node, event["name"].text()),
            "connected" => node.on_connection(self, event["peer"].text(), true),
            "disconnected" => node.on_connection(self, event["peer"].text(), false),
            "show" => done["state"] = node.show(),
            "save" if self.calls.is_empty() => {
                if let Some(state) = node.save() {
                    let saved = Json::object().with("role", &self.role).with("epoch", self.epoch);
                    done["saved"] = saved.with("last_id", self.last_id).with("state", state);
                }
            }
            "load" => {
                let saved = &event["saved"];
                self.role = saved["role"].text().into();
                self.epoch = saved["epoch"].int();
                self.last_id = saved["last_id"].int();
                self.calls.clear();
                node.load(&saved["state"]);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, node: &mut N, name: &str) {
        let Some(id) = name.strip_prefix("rpc:") else { return node.on_timer(self, name) };
        if let Some(call) = id.parse().ok().and_then(|id| self.calls.remove(&id)) {
            (call.callback)(node, self, &Message { src: call.dest, body: error(0, "timeout") });
        }
    }
}

fn error(code: i64, text: &str) -> Json {
    body("error").with("code", code).with("text", text)
}

/// The fields of a struct that `{:#?}` has printed. A value that is not JSON stays text.
fn fields(printed: &str) -> Json {
    let (mut fields, mut field) = (Json::object(), String::new());
    for line in printed.lines().filter_map(|line| line.strip_prefix("    ")) {
        let part = line.trim_start();
        if field.ends_with(',') {
            field.pop();
            field += if part.starts_with([')', ']', '}']) { "" } else { ", " };
        }
        field += part;
        if part == line && line.ends_with(',') {
            if let Some((name, value)) = field.trim_end_matches(',').split_once(": ") {
                fields[name] = Json::parse(value).unwrap_or_else(|| value.into());
            }
            field.clear();
        }
    }
    fields
}

/// A JSON value. `json["key"]` is `Null` if the key is absent. The accessors panic for another type.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Json {
    #[default]
    Null,
    Bool(bool),
    Int(i64),
    /// Any other number, as it is written. Unlike `f64`, text lets a value be a key of a map.
    Decimal(String),
    Text(String),
    List(Vec<Json>),
    Object(BTreeMap<String, Json>),
}

impl Json {
    pub fn object() -> Self {
        Self::Object(BTreeMap::new())
    }

    /// This object with one more key.
    #[must_use]
    #[track_caller]
    pub fn with(mut self, key: &str, value: impl Into<Self>) -> Self {
        self[key] = value.into();
        self
    }

    /// The value of a key, unless it is absent or null.
    pub fn get(&self, key: &str) -> Option<&Self> {
        let Self::Object(entries) = self else { return None };
        entries.get(key).filter(|value| !value.is_null())
    }

    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    #[track_caller]
    pub fn bool(&self) -> bool {
        let Self::Bool(value) = self else { panic!("{self} is neither true nor false") };
        *value
    }

    #[track_caller]
    pub fn int(&self) -> i64 {
        let Self::Int(value) = self else { panic!("{self} is not an integer") };
        *value
    }

    #[track_caller]
    pub fn float(&self) -> f64 {
        let Ok(value) = self.to_string().parse() else { panic!("{self} is not a number") };
        value
    }

    #[track_caller]
    pub fn text(&self) -> &str {
        let Self::Text(value) = self else { panic!("{self} is not a string") };
        value
    }

    #[track_caller]
    pub fn list(&self) -> &[Self] {
        let Self::List(items) = self else { panic!("{self} is not a list") };
        items
    }

    #[track_caller]
    pub fn entries(&self) -> &BTreeMap<String, Self> {
        let Self::Object(entries) = self else { panic!("{self} is not an object") };
        entries
    }

    /// Reads a value. Returns `None` if the text is not JSON.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parser = Parser { rest: text };
        parser.value().filter(|_| parser.rest.trim().is_empty())
    }
}

impl Index<&str> for Json {
    type Output = Self;

    fn index(&self, key: &str) -> &Self {
        self.get(key).unwrap_or(&Self::Null)
    }
}

impl IndexMut<&str> for Json {
    #[track_caller]
    fn index_mut(&mut self, key: &str) -> &mut Self {
        let Self::Object(entries) = self else { panic!("{self} is not an object") };
        entries.entry(key.into()).or_default()
    }
}

macro_rules! json_from {
    ($($type:ty),+ => |$value:ident| $json:expr) => {
        $(impl From<$type> for Json {
            fn from($value: $type) -> Self {
                $json
            }
        })+
    };
}

json_from!(bool => |value| Json::Bool(value));
json_from!(String => |value| Json::Text(value));
json_from!(&str => |value| Json::Text(value.into()));
json_from!(i64 => |value| Json::Int(value));
json_from!(i32, u32 => |value| Json::Int(value.into()));
json_from!(u64, u128, usize, f64 => |value| Json::parse(&value.to_string()).unwrap_or_default());

impl<T: Clone + Into<Json>> From<&T> for Json {
    fn from(value: &T) -> Self {
        value.clone().into()
    }
}

impl<T: Into<Json>> From<Option<T>> for Json {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}

impl<T: Into<Json>> From<Vec<T>> for Json {
    fn from(items: Vec<T>) -> Self {
        Self::from_iter(items)
    }
}

impl<T: Into<Json>> From<BTreeMap<String, T>> for Json {
    fn from(entries: BTreeMap<String, T>) -> Self {
        Self::Object(entries.into_iter().map(|(key, value)| (key, value.into())).collect())
    }
}

impl<T: Into<Json>> FromIterator<T> for Json {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Self::List(items.into_iter().map(Into::into).collect())
    }
}

impl Debug for Json {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        Display::fmt(self, out)
    }
}

impl Display for Json {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let comma = |index| if index == 0 { "" } else { "," };
        match self {
            Self::Null => out.write_str("null"),
            Self::Bool(value) => write!(out, "{value}"),
            Self::Int(value) => write!(out, "{value}"),
            Self::Decimal(digits) => out.write_str(digits),
            Self::Text(text) => quote(text, out),
            Self::List(items) => {
                out.write_char('[')?;
                for (index, item) in items.iter().enumerate() {
                    write!(out, "{}{item}", comma(index))?;
                }
                out.write_char(']')
            }
            Self::Object(entries) => {
                out.write_char('{')?;
                for (index, (key, value)) in entries.iter().enumerate() {
                    out.write_str(comma(index))?;
                    quote(key, out)?;
                    write!(out, ":{value}")?;
                }
                out.write_char('}')
            }
        }
    }
}

fn quote(text: &str, out: &mut fmt::Formatter) -> fmt::Result {
    out.write_char('"')?;
    for character in text.chars() {
        match character {
            '"' | '\\' => write!(out, "\\{character}")?,
            '\0'..='\x1f' => write!(out, "\\u{:04x}", u32::from(character))?,
            _ => out.write_char(character)?,
        }
    }
    out.write_char('"')
}

struct Parser<'a> {
    rest: &'a str,
}

impl<'a> Parser<'a> {
    /// Skips `token` if it comes next.
    fn skip(&mut self, token: char) -> Option<()> {
        self.rest = self.rest.trim_start().strip_prefix(token)?;
        Some(())
    }

    fn take(&mut self, bytes: usize) -> Option<&'a str> {
        let taken = self.rest.get(..bytes)?;
        self.rest = &self.rest[bytes..];
        Some(taken)
    }

    fn value(&mut self) -> Option<Json> {
        match self.rest.trim_start().chars().next()? {
            '"' => self.text().map(Json::Text),
            '[' => self.items('[', Self::value, ']').map(Json::List),
            '{' => self.items('{', Self::entry, '}').map(BTreeMap::from_iter).map(Json::Object),
            _ => self.word(),
        }
    }

    fn items<T>(
        &mut self,
        open: char,
        item: fn(&mut Self) -> Option<T>,
        close: char,
    ) -> Option<Vec<T>> {
        self.skip(open)?;
        let mut items = Vec::new();
        while self.skip(close).is_none() {
            if !items.is_empty() {
                self.skip(',')?;
            }
            items.push(item(self)?);
        }
        Some(items)
    }

    fn entry(&mut self) -> Option<(String, Json)> {
        let key = self.text()?;
        self.skip(':')?;
        Some((key, self.value()?))
    }

    fn word(&mut self) -> Option<Json> {
        match self.take(self.rest.find([',', ']', '}']).unwrap_or(self.rest.len()))?.trim() {
            "null" => Some(Json::Null),
            "true" => Some(Json::Bool(true)),
            "false" => Some(Json::Bool(false)),
            number => match number.parse() {
                Ok(integer) => Some(Json::Int(integer)),
                Err(_) => {
                    number.parse::<f64>().ok()?.is_finite().then(|| Json::Decimal(number.into()))
                }
            },
        }
    }

    fn text(&mut self) -> Option<String> {
        self.skip('"')?;
        // Escapes are UTF-16 code units, and two of them may form one character.
        let mut units = Vec::new();
        loop {
            units.extend(self.take(self.rest.find(['"', '\\'])?)?.encode_utf16());
            if self.take(1)? == "\"" {
                return Some(String::from_utf16_lossy(&units));
            }
            units.push(match self.take(1)?.as_bytes()[0] {
                b'u' => u16::from_str_radix(self.take(4)?, 16).ok()?,
                b'b' => 0x08,
                b't' => 0x09,
                b'n' => 0x0a,
                b'f' => 0x0c,
                b'r' => 0x0d,
                literal @ (b'"' | b'\\' | b'/') => literal.into(),
                _ => return None,
            });
        }
    }
}
