//! What the user did in the page. Nodes are numbers from 1.

use orrery_debugger::lesson::Reply;
use orrery_debugger::model::Model;
use orrery_explain::session::play::Request;
use orrery_sim::plan::{Action, Cut, Target};
use orrery_sim::{Duration, NodeId};
use serde::Deserialize;
use serde_json::Value as Json;

/// The additional latency of a delayed message.
const LATER: Duration = Duration::from_millis(100);

#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub(crate) enum Input {
    Key {
        key: String,
    },
    Paste {
        text: String,
    },
    // `button` is its number in the mouse reports of xterm.
    Mouse {
        x: u16,
        y: u16,
        button: u8,
    },
    Tick,
    Go {
        to: String,
    },
    Play {
        nanos: u64,
    },
    Landmark {
        forward: bool,
    },
    Event {
        forward: bool,
    },
    /// Stops the debugger if it plays.
    Halt,
    RunOn,
    Undo,
    Heal {
        cut: Option<usize>,
    },
    Menu {
        node: Option<u32>,
    },
    Choose {
        entry: Option<usize>,
    },
    Step {
        to: usize,
    },
    Answer {
        reply: Reply,
    },
    Hint,
    #[serde(untagged)]
    Change(Change),
}

/// An intervention.
#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub(crate) enum Change {
    Crash { node: u32 },
    Restart { node: u32 },
    Pause { node: u32 },
    Resume { node: u32 },
    Isolate { node: u32 },
    Fire { node: u32, timer: String },
    Partition { side: Vec<u32> },
    Cut { one: u32, other: u32 },
    Drop { message: String },
    Delay { message: String },
    Duplicate { message: String },
    Deliver { message: String },
    Ask { node: Option<u32>, operation: String },
}

impl Change {
    pub(crate) fn action(self, model: &Model) -> Result<Action<Json>, String> {
        let target = |node| Target::Node(NodeId(node));
        let address = |text: String| text.parse().map_err(|_| format!("`{text}` is no message"));
        Ok(match self {
            Self::Crash { node } => Action::Crash { node: target(node), after_effects: None },
            Self::Restart { node } => Action::Restart(target(node)),
            Self::Pause { node } => Action::Pause(target(node)),
            Self::Resume { node } => Action::Resume(target(node)),
            Self::Isolate { node } => Action::Cut(Cut::Isolate(target(node))),
            Self::Fire { node, timer } => Action::Fire { node: target(node), timer },
            Self::Partition { side } => {
                let all = 1..=model.session().header().nodes;
                let sides: [Vec<_>; 2] = all.partition(|node| side.contains(node)).into();
                if sides.iter().any(Vec::is_empty) {
                    return Err("A partition needs nodes on both sides.".into());
                }
                Action::Cut(Cut::Groups(
                    sides.map(|side| side.into_iter().map(target).collect()).into(),
                ))
            }
            Self::Cut { one, other } => {
                Action::Cut(Cut::Between(vec![target(one)], vec![target(other)]))
            }
            Self::Drop { message } => Action::Drop(address(message)?),
            Self::Delay { message } => Action::Delay { message: address(message)?, by: LATER },
            Self::Duplicate { message } => Action::Duplicate(address(message)?),
            Self::Deliver { message } => Action::Deliver(address(message)?),
            Self::Ask { node, operation } => {
                let operation = serde_json::from_str(&operation).map_err(|error| {
                    format!(r#"{error}: write a request as JSON, such as {{"Get":{{"key":"x"}}}}"#)
                })?;
                model.request(&Request::new("", operation), node.map(NodeId))
            }
        })
    }
}
