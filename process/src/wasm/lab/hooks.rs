//! Inserts calls of the adapter into a solution's text. All lines keep their numbers.

use crate::wasm::loops::until;
use crate::wasm::overlay::{keywords, only_code};

/// What each changed package needs.
pub(super) const DECLARATIONS: &str = "\
import orreryRPC \"lab/labrpc\"
var orreryBeforeLock = orreryRPC.BeforeLock
var orreryRegistering = orreryRPC.Registering
func orreryApplying[T interface{}](message T) T { orreryRPC.Applying(message); return message }
";

/// Lets the plan delay a goroutine before each statement that takes a lock. `locks` numbers these places.
pub(super) fn before_locks(name: &str, text: &str, locks: &mut usize) -> String {
    let code = only_code(text);
    let mut changed = text.to_string();
    for (at, call) in code.rmatch_indices("Lock()") {
        let start = code[..at].rfind('\n').map_or(0, |end| end + 1);
        let lock = code[start..at].trim_start();
        let is_statement = lock.trim_end_matches('R').ends_with('.')
            && !lock.contains([' ', '\t', '('])
            && code[at + call.len()..].trim_start_matches([' ', '\t', '\r']).starts_with('\n');
        if is_statement {
            *locks += 1;
            let line = text[..at].matches('\n').count() + 1;
            let hook = format!("orreryBeforeLock({locks}, `{name}:{line}`); ");
            changed.insert_str(at - lock.len(), &hook);
        }
    }
    changed
}

/// Shows the adapter each type that is registered with gob.
pub(super) fn around_registrations(text: &str) -> String {
    const CALL: &str = "gob.Register";
    let code = only_code(text);
    let mut changed = text.to_string();
    let ends: Vec<usize> = keywords(&code, CALL).map(|at| at + CALL.len()).collect();
    for end in ends.into_iter().rev() {
        if let Some(rest) = code[end..].strip_prefix('(') {
            changed.insert(end + 1 + until(rest, &[]).len(), ')');
            changed.insert_str(end, "(orreryRegistering");
        }
    }
    changed
}

/// Shows the adapter what is sent on a channel whose name is like `applyCh`.
pub(super) fn around_sends(text: &str) -> String {
    let code = only_code(text);
    let mut changed = text.to_string();
    for (at, arrow) in code.rmatch_indices("<-") {
        let before = code[..at].trim_end_matches([' ', '\t']);
        let channel = before.rsplit(|it: char| !it.is_alphanumeric() && it != '_').next();
        let start = at + arrow.len();
        let value = until(&code[start..], b"\n;:").trim_end();
        // A literal would lose the type that the channel gives it.
        let is_message = value.trim_start().starts_with(|it: char| it.is_alphabetic() || it == '*')
            && !["nil", "chan"].iter().any(|word| value.trim_start().starts_with(word))
            && !value.contains("<-");
        if is_message && channel.is_some_and(|name| name.to_lowercase().contains("appl")) {
            changed.insert(start + value.len(), ')');
            changed.insert_str(start, "orreryApplying(");
        }
    }
    changed
}

#[cfg(test)]
mod tests {
    use super::{around_registrations, around_sends};

    #[test]
    fn a_message_for_the_service_is_wrapped_whole() {
        for (text, changed) in [
            ("rf.applyCh <- m // x\n", "rf.applyCh <-orreryApplying( m) // x\n"),
            ("case chanApply<-*m:", "case chanApply<-orreryApplying(*m):"),
            ("{ applyCh <- M{\nA: 1,\n} }", "{ applyCh <-orreryApplying( M{\nA: 1,\n}) }"),
        ] {
            assert_eq!(around_sends(text), changed);
        }
        for text in [
            "applyCh <-chan M",
            "applyCh chan<- M",
            "m := <-applyCh",
            "apply\n<-c",
            "applySignal <- 1",
        ] {
            assert_eq!(around_sends(text), text);
        }
    }

    #[test]
    fn only_a_registration_with_gob_itself_is_wrapped() {
        assert_eq!(
            around_registrations("gob.Register(f(x)); labgob.Register(x)"),
            "gob.Register(orreryRegistering(f(x))); labgob.Register(x)"
        );
    }
}
