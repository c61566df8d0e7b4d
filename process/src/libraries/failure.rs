//! Words a breach for the user of a library, who has never seen the protocol.

use orrery_sandbox::Process;

use super::Library;
use super::stack::Stack;
use crate::body::Body;
use crate::breach::{Breach, Cause, shortened};
use crate::node::ProcessNode;
use crate::traces;
use crate::wire::{Line, ORRERY, SETUP};

pub(crate) const SOURCE: &str = "docs/test/processes.md";
/// The names of the failures. The monitor Node Protocol finds all of them.
const DO_NOT_FAIL: &str = "Handlers Do Not Fail";
const RETURN: &str = "Handlers Return";
pub(crate) const VALID_REPLIES: &str = "Valid Replies";
const VALID_CALLS: &str = "Valid Calls";

impl Library {
    /// The violated rule, and the breach in other words.
    pub(crate) fn explain(self, node: &ProcessNode, mut breach: Breach) -> (&'static str, Breach) {
        let stack = Stack::of(self, &node.printed);
        let mut rule = VALID_CALLS;
        match &breach.cause {
            Cause::End => {
                rule = DO_NOT_FAIL;
                breach.facts = stack.facts();
                if let Some(exception) = stack.exception {
                    breach.what = exception;
                } else if breach.what == "exited with code 0" {
                    breach.facts.push(format!(
                        "the program must call `{}` with its node, and must not exit",
                        self.name("run")
                    ));
                } else if breach.is_at_limit {
                    breach
                        .facts
                        .push(String::from("look for a loop or a recursion without an end"));
                } else if breach.facts.is_empty() {
                    let lines = traces::excerpt(&node.printed).filter(|line| !line.is_empty());
                    breach
                        .facts
                        .extend(lines.map(|line| format!("it printed: {}", shortened(&line))));
                }
                breach.facts.extend(traces::refusal(&node.printed).map(String::from));
            }
            Cause::Uncaught => rule = DO_NOT_FAIL,
            Cause::Timeout { limit, calls } => {
                rule = RETURN;
                breach.what = format!("was still in a handler after {limit} of real time");
                // In a browser, the page has interrupted the handler.
                breach.facts =
                    if cfg!(target_family = "wasm") { stack.facts() } else { calls.clone() };
                breach.facts.push(String::from(
                    "no message or timer arrives until the handler returns: do not wait in a loop",
                ));
            }
            Cause::Line(line) => {
                if line.dest.starts_with('c') && line.dest != SETUP {
                    rule = VALID_REPLIES;
                }
                if let Some((what, advice)) = self.wrong_call(&node.name, line) {
                    breach.what = what;
                    breach.facts = vec![advice];
                } else {
                    // The first fact quotes the line.
                    breach.facts[0] = format!("it sent {}", self.line(line));
                }
            }
            Cause::Text if self == Self::Rust => {
                breach.what = String::from(
                    "printed to standard output: write `eprintln!` in place of `println!`",
                );
                breach.facts.truncate(1);
            }
            Cause::Text | Cause::TooMuchOutput | Cause::Other => {}
        }
        breach
            .facts
            .extend(self.input(&node.input).map(|input| format!("it was handling {input}")));
        (rule, breach)
    }

    /// The calls that a library lets through, because Maelstrom's rules ignore them, or because it is an older one.
    fn wrong_call(self, name: &str, line: &Line) -> Option<(String, String)> {
        let body = line.body.json();
        let [id, role, epoch, send, reply] =
            ["id", "role", "epoch", "send", "reply"].map(|it| self.name(it));
        Some(if line.src != name {
            (
                format!("changed its `{id}` to {:?}", line.src),
                format!("`{id}` belongs to the library: rename your own field"),
            )
        } else if ["turn_ok", "init_ok"].contains(&line.body.kind) {
            (
                format!(
                    "set `{role}` to {} and `{epoch}` to {}",
                    self.literal(&body["role"]),
                    self.literal(&body["epoch"])
                ),
                format!(
                    "`{role}` must be a string, and `{epoch}` a whole number that is not negative"
                ),
            )
        } else if line.dest == ORRERY {
            let key = if line.body.kind == "checkpoint" { "records" } else { "name" };
            let advice = if body[key].is_string() && line.body.kind == "set_timer" {
                String::from("the delay is too long")
            } else if key == "records" {
                String::from("the records must be in a list")
            } else {
                String::from("the name must be a string")
            };
            (
                format!(
                    "called `{}` with {}",
                    self.name(line.body.kind),
                    shortened(&self.literal(&body[key]))
                ),
                advice,
            )
        } else if line.dest.starts_with('c') && body["in_reply_to"].is_null() {
            (
                format!("sent {} with `{send}`", self.line(line)),
                format!(
                    "a client takes only replies: keep its request, and call `{reply}` with it"
                ),
            )
        } else {
            return None;
        })
    }

    /// A line that a node has written.
    pub(crate) fn line(self, line: &Line) -> String {
        let body = self.body(&Body::of(line.body.content()));
        match (line.dest.as_str(), line.body.kind) {
            (_, "turn_ok" | "init_ok") if line.body.json().get("role").is_none() => {
                String::from("nothing more")
            }
            (ORRERY, _) => format!("`{body}`"),
            (dest, _) => format!("`{body}` to {dest}"),
        }
    }

    /// A line that a node has got, unless it is the start.
    pub(crate) fn input(self, input: &str) -> Option<String> {
        let Line { src, body, .. } = Line::parse(input).ok()?;
        let content = self.body(&Body::of(body.content()));
        Some(match (src.as_str(), body.kind) {
            (SETUP, "init") if body.json()["restarts"].as_u64() > Some(0) => {
                format!(
                    "its restart, with the journal {}",
                    shortened(&self.literal(&body.json()["journal"]))
                )
            }
            (SETUP, "init") => return None,
            (ORRERY, "timer") => format!("the timer {}", self.literal(&body.json()["name"])),
            (ORRERY, _) => format!("`{content}`"),
            // An older library lets its sender pass.
            _ if body.json()["type"].is_null() => {
                format!("`{content}` from {src}, which has no \"type\"")
            }
            _ => format!("`{content}` from {src}"),
        })
    }

    /// Where a handler stands that does not return. The runtimes print that at a signal, except for Rust's.
    #[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has signals"))]
    pub(crate) fn calls_of(self, process: &mut Process) -> Vec<String> {
        let printed = match self {
            #[cfg(unix)]
            Self::Python => process.interrupt(),
            #[cfg(unix)]
            Self::Java | Self::Go => process.quit(),
            #[cfg(not(unix))]
            Self::Python | Self::Java | Self::Go => return vec![],
            Self::Rust => String::new(),
        };
        Stack::of(self, &printed).facts()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_failures_of_the_node_protocol_match_each_rule() {
        assert!(
            [DO_NOT_FAIL, RETURN, VALID_REPLIES, VALID_CALLS].into_iter().all(crate::is_breach)
        );
    }
}
