//! The node library for Rust, in a conversation that uses calls, `show`, `save` and `load`.

use std::process::Command;

use orrery_process::starter::Starter;
use serde_json::{Value as Json, json};

use crate::support::Folder;

const NODE: &str = r#"
mod orrery;
use orrery::*;

#[derive(Debug)]
struct Relay { replies: Vec<Json>, vote: Option<i64> }

impl Node for Relay {
    const SAVES: bool = true;

    fn on_start(_: &mut Context<Self>, _: &[Json]) -> Self { Self { replies: vec![], vote: Some(1) } }

    fn on_request(&mut self, cx: &mut Context<Self>, _: &Message) {
        let timeout = std::time::Duration::from_secs(1);
        cx.rpc("n2", body("ask").with("vote", self.vote), |node, _, reply| node.replies.push(reply["text"].clone()), timeout);
    }

    fn save(&self) -> Option<Json> { Some(Json::from(&self.replies)) }

    fn load(&mut self, saved: &Json) { self.replies = saved.list().to_vec(); }
}

fn main() { run::<Relay>() }
"#;

#[test]
fn a_rust_node_calls_shows_saves_and_loads() {
    let value = json!({ "a\"\n\u{1}é🙂": [-1, 1.5e30, u64::MAX, null, true, {}, []] });
    let saved = |last_id, state| json!({ "role": "leader", "epoch": 2, "last_id": last_id, "state": state });
    let init = json!({
        "type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1", "n2"], "turns": 1, "journal": [], "restarts": 0,
    });
    let input = [
        ("c0", init),
        ("orrery", json!({ "type": "load", "saved": saved(7, json!(["old"])) })),
        ("c1", json!({ "type": "relay" })),
        ("c1", json!({ "type": "relay" })),
        ("n2", json!({ "type": "ask_ok", "in_reply_to": 8, "text": value })),
        ("orrery", json!({ "type": "timer", "name": "rpc:9" })),
        ("n2", json!({ "type": "ask_ok", "in_reply_to": 9, "text": "too late" })),
        ("orrery", json!({ "type": "show" })),
        ("orrery", json!({ "type": "save" })),
    ];
    let input = input.map(|(src, body)| json!({ "src": src, "body": body }).to_string()).join("\n");
    let folder = Folder::private();
    for (path, text) in Starter::RUST.files() {
        folder.write(path, &text);
    }
    folder.write("src/main.rs", NODE);
    folder.write("input", &input.replace('🙂', r"\ud83d\ude42"));

    let script = "rustc --edition 2021 -D warnings src/main.rs && ./main <input";
    let output =
        Command::new("sh").args(["-c", script]).current_dir(&folder.current).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(output.stderr, b"no call waits for this reply, so it is dropped\n");
    let printed = String::from_utf8(output.stdout).unwrap();
    let last: Vec<Json> = printed.lines().rev().map(|line| line.parse().unwrap()).collect();
    let replies = json!(["old", value, "timeout"]);
    assert_eq!(last[1]["body"]["state"], json!({ "replies": replies, "vote": "Some(1)" }));
    assert_eq!(last[0]["body"]["saved"], saved(9, replies));
}
