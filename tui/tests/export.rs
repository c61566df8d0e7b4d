//! Exported files are valid for the programs that read them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use crate::support::{assert_code, assert_refused, err, orrery, out, printed, scratch};

/// A short run with a crash, and one that violates a rule.
const RUNS: [&[&str]; 2] = [&["raft/leader-crash"], &["raft/figure-8", "--bug", "R1"]];

fn export(format: &str, run: &[&str]) -> String {
    let mut arguments = vec!["export", format];
    arguments.extend(run);
    if run == RUNS[0] {
        arguments.extend(["--to", "400"]);
    }
    let output = orrery(&arguments);
    assert_code(&output, 0, &arguments.join(" "));
    out(&output)
}

#[test]
fn json_lines_have_a_header_every_event_and_an_end() {
    for run in RUNS {
        let text = export("jsonl", run);
        let lines: Vec<Json> =
            text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let (header, end) = (&lines[0], lines.last().unwrap());
        assert!(header["token"].as_str().unwrap().starts_with(run[0]));
        let numbers: Vec<u64> =
            lines[1..lines.len() - 1].iter().map(|line| line["event"].as_u64().unwrap()).collect();
        assert_eq!(numbers, (1..=header["to"].as_u64().unwrap()).collect::<Vec<_>>());
        assert_eq!(end["verdict"], if run.len() == 1 { "pass" } else { "fail" });
    }
}

#[test]
fn vector_clocks_grow_by_one_at_home_and_never_shrink() {
    for run in RUNS {
        let text = export("shiviz", run);
        let lines: Vec<&str> = text.lines().collect();
        let mut clocks: BTreeMap<String, BTreeMap<String, u64>> = BTreeMap::new();
        assert!(100 < lines.len());
        for pair in lines.chunks(2) {
            let (host, clock) = pair[1].split_once(' ').unwrap();
            let clock: BTreeMap<String, u64> = serde_json::from_str(clock).unwrap();
            let before = clocks.insert(host.to_owned(), clock.clone()).unwrap_or_default();
            assert_eq!(clock[host], before.get(host).unwrap_or(&0) + 1, "{}", pair[1]);
            for (other, count) in before {
                assert!(count <= clock[&other], "{}", pair[1]);
                // No node knows more events of another node than have happened there.
                assert!(clock[&other] <= clocks[&other][&other], "{}", pair[1]);
            }
        }
        assert!(clocks.values().any(|clock| 2 < clock.len()), "nobody heard of anybody");
    }
}

/// A slice of a trace: its process and track, its beginning and end in nanoseconds, its category.
type Slice<'a> = (u64, u64, u64, u64, &'a str);

fn slices(events: &[Json]) -> Vec<Slice<'_>> {
    let slices = events.iter().filter(|event| event["ph"] == "X").map(|event| {
        let begin = nanos(&event["ts"]);
        let category = event["cat"].as_str().unwrap();
        let number = |name: &str| event[name].as_u64().unwrap();
        (number("pid"), number("tid"), begin, begin + nanos(&event["dur"]), category)
    });
    slices.collect()
}

fn nanos(micros: &Json) -> u64 {
    format!("{:.3}", micros.as_f64().unwrap()).replace('.', "").parse().unwrap()
}

/// The rules of Perfetto's importer: slices of a track are nested or disjoint. The id of an arrow is a number, and the
/// arrow is bound to the slice of its track that began last.
#[test]
#[ignore = "needs an optimised build"]
fn slices_of_a_trace_nest_and_arrows_lead_from_event_to_event() {
    let mut categories = BTreeSet::new();
    let overlapping: &[&str] = &["engine/commit-wait", "--from", "200", "--to", "1500"];
    for run in [RUNS[0], RUNS[1], overlapping] {
        let trace: Json = serde_json::from_str(&export("perfetto", run)).unwrap();
        let events = trace["traceEvents"].as_array().unwrap();
        let mut slices = slices(events);
        slices.sort_by_key(|(process, track, begin, end, _)| {
            (*process, *track, *begin, u64::MAX - end)
        });
        let mut open: Vec<Slice<'_>> = Vec::new();
        for slice in &slices {
            open.retain(|outer| (outer.0, outer.1) == (slice.0, slice.1) && slice.2 < outer.3);
            assert!(open.iter().all(|outer| slice.3 <= outer.3), "{slice:?} and {open:?} overlap");
            assert!(0 < slice.1 && slice.2 <= slice.3);
            open.push(*slice);
        }
        let mut arrows: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
        for end in events.iter().filter(|event| event["ph"] == "s" || event["ph"] == "f") {
            let (track, time) = (end["tid"].as_u64().unwrap(), nanos(&end["ts"]));
            let bound =
                slices.iter().filter(|slice| (slice.0, slice.1, slice.2) == (1, track, time));
            assert_eq!(bound.filter(|slice| slice.4 != "role").count(), 1, "{end}");
            arrows.entry(end["id"].as_u64().expect("a number")).or_default().push(time);
        }
        assert!(10 < arrows.len());
        assert!(arrows.values().all(|times| times.len() == 2 && times[0] < times[1]));
        categories.extend(slices.iter().map(|slice| slice.4.to_owned()));
    }
    let wanted = ["role", "event", "operation", "fault"];
    assert!(wanted.iter().all(|name| categories.contains(*name)), "{categories:?}");
}

#[test]
fn a_graph_names_both_ends_of_every_edge_and_says_where_they_are() {
    let text = export("dot", RUNS[0]);
    let nodes: BTreeMap<&str, &str> = text
        .lines()
        .filter(|line| line.contains("label=") && line.starts_with("  e"))
        .map(|line| (line.trim().split(' ').next().unwrap(), line.split("pos=").nth(1).unwrap()))
        .collect();
    let edges: Vec<(&str, &str)> = text
        .lines()
        .filter_map(|line| line.trim().split_once(" -> "))
        .map(|(from, rest)| (from, rest.split([' ', ';']).next().unwrap()))
        .collect();
    assert!(100 < edges.len());
    for (from, to) in edges {
        assert!(nodes.contains_key(from) && nodes.contains_key(to), "{from} -> {to}");
    }
    assert_eq!(nodes.values().collect::<BTreeSet<_>>().len(), nodes.len(), "two at one place");
    assert!(text.contains("layout=nop;"), "Graphviz would look for places of its own");
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn pictures_and_pages_are_well_formed_and_load_nothing() {
    for run in &RUNS[crate::size(1, 0)..] {
        let svg = export("svg", run);
        roxmltree::Document::parse(&svg).unwrap_or_else(|error| panic!("{error}: {svg}"));
        let page = export("html", run);
        let addresses = page.matches("://").count();
        let allowed = page.matches("http://www.w3.org/2000/svg").count();
        assert_eq!(addresses, allowed, "the page names an address");
        assert!(!page.contains(" src=") && !page.contains("@import") && !page.contains("url("));
        let data = page.split("id=\"run\">").nth(1).unwrap().split("</script>").next().unwrap();
        let data: Json = serde_json::from_str(data).unwrap();
        assert!(100 < data["events"].as_array().unwrap().len());
        let nodes = data["nodes"].as_object().unwrap();
        assert_eq!(nodes.len(), 5);
        // Events on other nodes change nothing in a node.
        let changes = nodes.values().map(|changes| changes.as_array().unwrap().len());
        assert!(changes.sum::<usize>() < data["events"].as_array().unwrap().len() * 3 / 2);
    }
    assert!(export("html", RUNS[1]).contains("<h2>Broken: "));
}

#[test]
fn a_sequence_diagram_names_its_participants_and_marks_what_is_lost() {
    let text = export("mermaid", RUNS[1]);
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    assert_eq!(lines[1], "sequenceDiagram");
    let participants = lines.iter().filter(|line| line.starts_with("participant")).count();
    assert_eq!(participants, 5);
    assert!(
        lines.iter().any(|line| line.contains("->>"))
            && lines.iter().any(|line| line.contains("-x"))
    );
}

#[test]
fn a_sequence_has_an_arrow_for_each_message_that_is_not_hidden() {
    let arrows = |hide: &[&str]| {
        let file = export("sequence", &[&["ping/hello", "--set", "nodes=12"], hide].concat());
        file.matches("<path class='k").count()
    };
    assert_eq!((arrows(&[]), arrows(&["--hide", "Pong"])), (22, 11));
    for (format, help) in [("sequence", "Ping, Pong"), ("svg", "needs the format `sequence`")] {
        assert_refused(&orrery(&["export", format, "ping/hello", "--hide", "pong"]), help);
    }
}

#[test]
fn a_screenshot_and_a_sequence_keep_their_texts() {
    let path = hostile_scenario("screenshot");
    let run = [path.to_str().unwrap()];
    let letters = |text: &str| text.replace(char::is_whitespace, "");
    let shown = |format| letters(&texts_of_xml(&export(format, &run)));
    assert!(shown("screenshot").ends_with(&letters(&export("screen", &run))));
    let sequence = shown("sequence");
    for hostile in HOSTILE {
        assert!(sequence.contains(&letters(&plain(hostile))), "{hostile}");
    }
    std::fs::remove_file(path).unwrap();
}

#[test]
fn a_film_shows_the_debugger_at_each_landmark() {
    let text = export("asciicast", RUNS[0]);
    let lines = |count: u16| std::num::NonZeroU16::new(count).unwrap();
    let mut terminal = vt100::Parser::new(lines(36), lines(120), 0);
    let mut lines = text.lines();
    let header: Json = serde_json::from_str(lines.next().unwrap()).unwrap();
    assert_eq!((&header["version"], &header["width"]), (&Json::from(2), &Json::from(120)));
    let (mut before, mut count) = (-1.0, 0);
    for line in lines {
        let frame: Json = serde_json::from_str(line).unwrap();
        let time = frame[0].as_f64().unwrap();
        assert!(before < time);
        before = time;
        terminal.process(frame[2].as_str().unwrap().as_bytes());
        let screen = terminal.screen().contents();
        assert!(screen.contains("raft/leader-crash") && screen.contains("2 Node"), "{screen}");
        count += 1;
    }
    assert!(2 < count);
}

/// Texts with markup, code or control characters. None is longer than the part of a key and value that a title shows.
const HOSTILE: [&str; 9] = [
    "<!--<script>",
    "</script><b>",
    "a&lt;&#39;b\"",
    "\\N\\l\\\"]",
    "#35;%%x:wrap",
    "$$1;b$$`c`",
    "1\u{2028}2\n3\r4",
    "\u{1b}[2J\u{9b}31m",
    "日本語e\u{301}👨\u{200d}👩\u{200d}👧",
];

/// A scenario with these texts in its title and notes, and in the keys and values that a client writes.
fn hostile_scenario(name: &str) -> std::path::PathBuf {
    let text = |text: &str| serde_json::to_string(text).unwrap();
    let requests = HOSTILE.iter().zip(1..).map(|(hostile, number)| {
        let put = format!("{{ Put = {{ key = {0}, value = {0} }} }}", text(hostile));
        format!("{{ at = \"{number}ms\", request = {{ client = \"c{number}\", operation = {put}, to = \"n1\" }} }},\n")
    });
    let requests: String = requests.collect();
    let notes = HOSTILE.iter().zip(1..).map(|(hostile, number)| {
        format!("{{ when = \"invoke Put by c{number}\", say = {} }},\n", text(hostile))
    });
    let notes: String = notes.collect();
    let scenario = format!(
        "format = 1\ntitle = {}\nprotocol = \"raft\"\nnodes = 3\nclients = {{ count = 9 }}\nstop_at = \"60ms\"\nplan = [\n{requests}]\nnotes = [\n{notes}]\n",
        text(&HOSTILE.concat())
    );
    let path = std::env::temp_dir().join(format!("<b>&'%%-{name}-{}.toml", std::process::id()));
    std::fs::write(&path, scenario).unwrap();
    path
}

/// A text as it appears in a format without control characters.
fn plain(text: &str) -> String {
    text.replace(|letter: char| letter.is_control() || "\u{2028}\u{2029}".contains(letter), " ")
}

/// All texts of a JSON file, one after the other.
fn texts_of_json(file: &str) -> String {
    fn add(json: &Json, texts: &mut String) {
        match json {
            Json::String(text) => *texts += &(plain(text) + "\n"),
            Json::Array(items) => items.iter().for_each(|item| add(item, texts)),
            Json::Object(fields) => fields.values().for_each(|value| add(value, texts)),
            Json::Null | Json::Bool(_) | Json::Number(_) => {}
        }
    }
    let mut texts = String::new();
    for json in serde_json::Deserializer::from_str(file).into_iter::<Json>() {
        add(&json.unwrap(), &mut texts);
    }
    texts
}

fn texts_of_xml(file: &str) -> String {
    let document = roxmltree::Document::parse(file).unwrap();
    let texts = document.descendants().filter(roxmltree::Node::is_text);
    texts.filter_map(|node| node.text()).collect::<Vec<_>>().join("\n")
}

/// The texts of a page, split like in a browser: the first `</script` ends a script.
fn texts_of_page(page: &str) -> String {
    assert!(!page.contains("<!--") && page.matches("<script").count() == 2, "{page}");
    let (markup, rest) = page.split_once("<script type=\"application/json\" id=\"run\">").unwrap();
    let data = rest.split_once("</script").unwrap().0;
    let title = &markup[markup.find("<h1>").unwrap()..markup.find("</h1>").unwrap() + 5];
    let diagram = &markup[markup.find("<svg").unwrap()..markup.find("</svg>").unwrap() + 6];
    texts_of_xml(title) + &texts_of_xml(diagram) + &texts_of_json(data)
}

/// The texts that Mermaid shows. A text ends with its line, and entities are numeric.
fn texts_of_mermaid(file: &str) -> String {
    let mut texts = String::new();
    for line in file.lines().skip(1) {
        let Some((_, text)) = line.split_once(": ") else { continue };
        assert!(!text.contains(['%', '<', '&', '$', '`', '\\']), "{text}");
        let mut parts = text.split('#');
        texts += parts.next().unwrap();
        for part in parts {
            let (number, rest) = part.split_once(';').unwrap();
            texts.push(char::from_u32(number.parse().unwrap()).unwrap());
            texts += rest;
        }
        texts.push('\n');
    }
    texts
}

/// The labels that Graphviz shows. Quotes end them. A backslash escapes the next letter or ends a line.
fn texts_of_graph(file: &str) -> String {
    let mut texts = String::new();
    for label in file.split("[label=\"").skip(1) {
        let mut letters = label.chars();
        while let Some(letter) = letters.next().filter(|letter| *letter != '"') {
            match letter {
                '\\' => {
                    texts.extend(letters.next().map(|next| if next == 'n' { '\n' } else { next }));
                }
                letter => texts.push(letter),
            }
        }
        assert!(letters.as_str().starts_with(", pos=\""), "{label}");
        texts.push('\n');
    }
    texts.replace("&amp;", "&")
}

/// The expression with which `ShiViz` reads a log uses two lines for each event. The second one contains the clock.
fn texts_of_log(log: &str) -> String {
    let lines: Vec<&str> = log.lines().collect();
    assert!(lines.chunks(2).all(|pair| pair[1].starts_with('n') && pair[1].ends_with('}')));
    log.to_owned()
}

/// Extracts all texts from an exported file.
type Reader = fn(&str) -> String;

#[test]
fn text_stays_text_in_every_format() {
    let path = hostile_scenario("text");
    let scenario = path.to_str().unwrap();
    let readers: [(&str, Reader); 7] = [
        ("jsonl", texts_of_json),
        ("perfetto", texts_of_json),
        ("html", texts_of_page),
        ("svg", texts_of_xml),
        ("mermaid", texts_of_mermaid),
        ("dot", texts_of_graph),
        ("shiviz", texts_of_log),
    ];
    for (format, texts) in readers {
        let file = export(format, &[scenario]);
        let steers =
            |letter: char| letter != '\n' && plain(&letter.to_string()) == " " && letter != ' ';
        assert!(!file.contains(steers), "{format} has control characters");
        let texts = texts(&file);
        for hostile in HOSTILE.map(plain) {
            let put = match format {
                "jsonl" | "perfetto" | "shiviz" => {
                    format!("Put {{ key: {hostile}, value: {hostile} }}")
                }
                _ => format!("Put {hostile}={hostile}"),
            };
            assert!(texts.contains(&put), "{format} has no {put}:\n{texts}");
        }
        let has_title = ["jsonl", "html", "svg"].contains(&format);
        assert!(!has_title || texts.contains(&plain(&HOSTILE.concat())), "{format}");
        let has_notes = ["jsonl", "html", "mermaid"].contains(&format);
        let notes = HOSTILE.iter().filter(|note| texts.matches(&plain(note)).count() < 3);
        assert!(!has_notes || notes.count() == 0, "{format} lacks notes");
    }
    std::fs::remove_file(path).unwrap();
}

/// A letter that is two cells wide is written once, and the text after it stays in its column.
#[test]
fn wide_letters_keep_their_columns_in_screens_and_films() {
    use unicode_width::UnicodeWidthStr as _;
    let path = hostile_scenario("wide");
    let scenario = path.to_str().unwrap();
    let screen = export("screen", &[scenario, "--to", "22"]);
    assert!(screen.contains("日本語e\u{301}👨\u{200d}👩\u{200d}👧"), "{screen}");
    let size = |count: u16| std::num::NonZeroU16::new(count).unwrap();
    let mut terminal = vt100::Parser::new(size(36), size(120), 0);
    for line in export("asciicast", &[scenario, "--to", "22"]).lines().skip(1) {
        let frame: Json = serde_json::from_str(line).unwrap();
        terminal.process(frame[2].as_str().unwrap().as_bytes());
    }
    assert!(terminal.screen().contents().contains("日本語e\u{301}"));
    let framed = (0..).zip(screen.lines()).filter(|(_, line)| line.ends_with('│'));
    for (row, line) in framed.clone() {
        // The last column is a margin.
        assert_eq!(line.width(), 119, "{line}");
        assert_eq!(terminal.screen().cell(row, 118).unwrap().contents(), "│", "{line}");
    }
    assert!(10 < framed.count());
    std::fs::remove_file(path).unwrap();
}

/// `exported.rs` is a committed export, which is compiled and run with the other tests.
#[test]
fn an_exported_test_is_the_committed_one() {
    let text = export("rust", RUNS[1]);
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/exported.rs");
    assert_eq!(
        text,
        std::fs::read_to_string(path).unwrap(),
        "`orrery export rust raft/figure-8 --bug R1 --out tui/tests/exported.rs` writes it"
    );
}

#[test]
fn what_does_not_fit_is_refused_with_what_would() {
    let long = orrery(&["export", "mermaid", "raft/figure-8", "--bug", "R1"]);
    if long.status.code() == Some(2) {
        assert!(err(&long).contains("--from") && err(&long).contains("500"), "{}", err(&long));
    }
    let late = orrery(&["export", "svg", "ping/hello", "--from", "1000000"]);
    assert_refused(&late, "there is no event 1000000");
    let unknown = orrery(&["export", "gif", "ping/hello"]);
    assert_refused(&unknown, "mermaid");
    assert_refused(&unknown, "html");
}

#[test]
fn a_chain_of_causes_leads_from_the_start_to_the_violation() {
    let text = printed(&orrery(&["why", "raft/figure-8", "--bug", "R1", "--json"]), 0);
    let why: Json = serde_json::from_str(&text).unwrap();
    let numbers = |name: &str| -> Vec<u64> {
        why[name].as_array().unwrap().iter().map(|number| number.as_u64().unwrap()).collect()
    };
    let (chain, events, faults) = (numbers("chain"), numbers("events"), numbers("faults"));
    assert!(2 < chain.len() && chain.is_sorted());
    assert_eq!(chain.last(), why["event"].as_u64().as_ref());
    let events: BTreeSet<u64> = events.into_iter().collect();
    assert!(chain.iter().chain(&faults).all(|event| events.contains(event)));
    assert!(!faults.is_empty(), "figure 8 needs crashes");
    let text = printed(&orrery(&["why", "raft/figure-8", "--bug", "R1"]), 0);
    assert!(text.contains("What brought event"), "{text}");
}

#[test]
fn a_failure_is_decided_at_some_event_and_a_pass_is_not_asked() {
    let arguments =
        ["inevitable", "raft/figure-8", "--bug", "R1", "--runs", "3", "--points", "4", "--json"];
    let text = printed(&orrery(&arguments), 0);
    let curve: Json = serde_json::from_str(&text).unwrap();
    let moments = curve["moments"].as_array().unwrap();
    assert!(4 <= moments.len());
    for moment in moments {
        let endings = moment["endings"].as_object().unwrap();
        let all: u64 = endings.values().map(|count| count.as_u64().unwrap()).sum();
        assert_eq!(all, 3);
        assert!(moment["event"].as_u64() < curve["at"].as_u64());
    }
    let last = moments.last().unwrap();
    assert_eq!(last["endings"]["same"], 3, "right before it, nothing else can happen");
    assert_refused(&orrery(&["inevitable", "ping/hello"]), "pass");
}

#[test]
fn a_history_is_judged_as_the_run_was() {
    let file = scratch("exported-history").join("run.edn");
    let path = file.to_str().unwrap();
    let judge = |run: &[&str]| {
        printed(&orrery(&[&["export", "edn", "--out", path], run].concat()), 0);
        orrery(&["check", path, "--model", "kv"])
    };
    printed(&judge(&["raft/stale-read", "--bug", "R18"]), 1);
    // Before the stale read, there was no violation.
    printed(&judge(&["raft/stale-read", "--bug", "R18", "--to", "400ms"]), 0);
}

#[test]
fn a_screenshot_has_the_background_of_its_theme() {
    let has_white_background = |keys| {
        let picture = export("screenshot", &["ping/hello", "--keys", keys]);
        picture.split("fill='").nth(1).unwrap().starts_with("#ffffff")
    };
    assert!(has_white_background("t") && !has_white_background("k"));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_streamed_file_is_what_a_pipe_gets_and_its_size_is_told() {
    let folder = scratch("streamed-exports");
    for format in ["jsonl", "shiviz", "perfetto", "edn"] {
        let piped = export(format, &["raft/stale-read"]);
        let told =
            printed(&folder.orrery(&["export", format, "raft/stale-read", "--out", format]), 0);
        assert_eq!(folder.read(format), piped);
        assert!(told.contains(&format!(": {} bytes", piped.len())), "{told}");
    }
}

#[test]
fn a_refused_export_leaves_no_file() {
    let folder = scratch("refused-export");
    let refused = folder.orrery(&["export", "mermaid", "raft/leader-crash", "--out", "run.mmd"]);
    assert_refused(&refused, "choose some");
    assert!(!err(&refused).contains("cannot write"));
    assert!(!folder.join("run.mmd").exists());
}
