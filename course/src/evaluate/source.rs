//! Reads a student's code, to quote its lines and to find its handlers.
//!
//! A library passes all messages to one method, so only the text shows which types that method takes. Nothing here decides a
//! verdict.

use orrery_harness::sim::suggest::closest;
use orrery_process::libraries::Library;
use orrery_process::traffic::Input;

use crate::assignment::{HIDDEN, STARTER, TESTS};
use crate::{Assignment, Built, Language, files};

const HANDLERS: [&str; 4] = ["on_start", "on_request", "on_message", "on_timer"];
/// The most characters of a line that are quoted.
const QUOTED: usize = 120;
/// The most inputs without a handler that are named.
const NAMED: usize = 2;

pub(super) struct Source {
    pub library: Library,
    /// The lines that are no comments, each after its place, such as `node.py:7`.
    pub lines: Vec<(String, String)>,
}

/// A string or the name of a function.
struct Name<'a> {
    text: &'a str,
    place: &'a str,
    /// Whether the string is compared with something, or is the key of a method in a table.
    is_case: bool,
}

impl Source {
    /// `None` unless the answer is a student's node.
    pub(super) fn of(assignment: &Assignment, built: &Built) -> Option<Self> {
        // A server uses no library, and has no handlers.
        if assignment.is_for_servers() {
            return None;
        }
        let language = Language::ALL
            .into_iter()
            .find(|it| it.command() == built.command && built.files.contains_key(it.main_file()))?;
        let given = assignment.library(Some(language));
        let extension = language.main_file().rsplit('.').next()?;
        let mut lines = vec![];
        for path in built.files.keys().filter(|path| files::has_extension(path, &[extension])) {
            if given.contains_key(path)
                || [TESTS, STARTER, HIDDEN].iter().any(|it| path.starts_with(it))
            {
                continue;
            }
            for (number, line) in (1..).zip(files::text(&built.files, path)?.lines().map(str::trim))
            {
                if !["#", "//", "/*", "* ", "\"\"\""].iter().any(|start| line.starts_with(start)) {
                    lines.push((format!("{path}:{number}"), line.into()));
                }
            }
        }
        let library = match language {
            Language::Python => Library::Python,
            Language::Java => Library::Java,
            Language::Go => Library::Go,
            Language::Rust => Library::Rust,
        };
        Some(Self { library, lines })
    }

    /// Adds the code to a fact such as `at node.py:7, in on_timer`.
    pub(super) fn with_code(&self, fact: &str) -> String {
        let place = orrery_run::verdict::place_of_call(fact);
        match self.lines.iter().find(|(known, _)| Some(known.as_str()) == place) {
            Some((_, code)) => format!("{fact}: {}", &code[..code.floor_char_boundary(QUOTED)]),
            None => fact.into(),
        }
    }

    /// The definition of the function that an error of Python names, as in `on_timer() takes 1 positional argument`.
    pub(super) fn definition_in(&self, error: &str) -> Option<String> {
        let name = error.split_once("() ")?.0.rsplit([' ', '.']).next()?;
        let place = self.functions().find(|it| it.text == name)?.place;
        Some(self.with_code(&format!("at {place}")))
    }

    /// The common mistakes that the text alone shows.
    pub(super) fn mistakes(&self, assignment: &Assignment) -> Vec<String> {
        let mut all = self.misspelt_handlers();
        let notes = assignment.notes.iter().filter_map(|note| note.example["type"].as_str());
        all.extend(notes.filter_map(|name| self.misspelt_note(name)));
        all.extend(self.lines.iter().find_map(|(place, line)| self.pitfall(place, line)));
        all
    }

    fn misspelt_note(&self, name: &str) -> Option<String> {
        let nearest = closest(name, self.strings().map(|it| it.text)).filter(|it| *it != name)?;
        let call = format!("{}(\"{nearest}\"", self.library.name("note"));
        let (place, _) =
            self.lines.iter().find(|(_, line)| line.replace('\'', "\"").contains(&call))?;
        Some(format!("the note at {place} has the name {nearest:?}. Expected: {name:?}."))
    }

    /// A line that compiles, but cannot work with the library.
    fn pitfall(&self, place: &str, line: &str) -> Option<String> {
        if self.library == Library::Java && line.replace(' ', "").contains(".type==\"") {
            return Some(format!("{place} compares strings with `==`. Write `equals`."));
        }
        let (receiver, method) = line.strip_prefix("func (")?.split_once(") ")?;
        let handlers = HANDLERS.map(|name| self.library.name(name) + "(");
        let is_handler =
            handlers.iter().any(|it| method.starts_with(it)) || method.starts_with("handle");
        if !is_handler || receiver.contains('*') || line.ends_with("{}") {
            return None;
        }
        let pointer = receiver.replace(' ', " *");
        Some(format!(
            "the method at {place} gets a copy of the node, so its messages are lost. Write `({pointer})`."
        ))
    }

    /// A sentence for each function that nothing calls, and whose name is nearly that of a handler.
    fn misspelt_handlers(&self) -> Vec<String> {
        let handlers = HANDLERS.map(|name| self.library.name(name));
        let sentence = |Name { text, place, .. }| {
            let handler = closest(text, &handlers)?;
            // A program may find `on_reject` by its type, and that is near `on_request`.
            let is_of_type = self.strings().any(|it| is_handler_of(text, it.text));
            if handler == text || is_of_type {
                return None;
            }
            Some(format!("nothing calls `{text}` at {place}. The library calls `{handler}`."))
        };
        self.uncalled_functions().filter_map(sentence).collect()
    }

    /// A sentence for each kind of input that no handler takes.
    pub(super) fn unhandled(&self, inputs: &[Input]) -> Vec<String> {
        inputs.iter().filter_map(|input| self.why_unhandled(input, inputs)).take(NAMED).collect()
    }

    /// The lack of a case proves nothing, because an `else` or a constant can take its place. So a second sign is needed.
    fn why_unhandled(&self, input: &Input, all: &[Input]) -> Option<String> {
        let Some(name) = &input.name else {
            return if input.has_effect {
                None
            } else {
                Some("no handler takes a message without a \"type\".".into())
            };
        };
        let strings: Vec<_> = self.strings().collect();
        if strings.iter().any(|it| it.is_case && it.text == name) {
            return None;
        }
        let what = if input.is_timer { "timer" } else { "message" };
        let start = format!("no handler takes the {what} {name:?}.");
        let is_used = |text: &str| {
            all.iter().any(|it| it.name.as_deref() == Some(text))
                || strings.iter().any(|it| !it.is_case && it.text == text)
        };
        // A handler can have effects before it looks at the type. Then the other name must be one that nothing sends.
        let cases: Vec<_> = strings
            .iter()
            .filter(|it| it.is_case && !(input.has_effect && is_used(it.text)))
            .collect();
        let is_literal = strings.iter().any(|it| it.text == name);
        if let Some(nearest) = closest(name, cases.iter().map(|it| it.text))
            && is_literal
        {
            let place = cases.iter().find(|it| it.text == nearest)?.place;
            return Some(format!("{start} The nearest is for {nearest:?}, at {place}."));
        }
        if input.has_effect {
            return None;
        }
        let handler = self.library.name(&format!("on_{what}"));
        let has_no_effect_at_all =
            all.iter().all(|it| it.is_timer != input.is_timer || !it.has_effect);
        if let Some(Name { text, place, .. }) =
            self.uncalled_functions().find(|it| is_handler_of(it.text, name))
            && has_no_effect_at_all
        {
            return Some(format!(
                "{start} The nearest is `{text}` at {place}: call it from `{handler}`."
            ));
        }
        if self.functions().all(|it| it.text != handler) {
            return Some(format!("{start} Your node has no `{handler}`."));
        }
        None
    }

    /// A sentence on something that is often a mistake, but that a design may intend.
    pub(super) fn doubt(&self, inputs: &[Input]) -> Option<String> {
        self.ignored(inputs).or_else(|| {
            let name = inputs.iter().find(|it| it.is_set_once)?.name.as_ref()?;
            let handler = self.library.name("on_timer");
            let place = self.functions().find(|it| it.text == handler)?.place;
            Some(format!(
                "the timer {name:?} fires only once. Should `{handler}` at {place} set it again?"
            ))
        })
    }

    /// A sentence on the first type of message that has no effect, and that only its sender names.
    fn ignored(&self, inputs: &[Input]) -> Option<String> {
        let idle = inputs.iter().filter(|it| !it.has_effect && !it.is_timer);
        let name = idle.filter_map(|it| it.name.as_deref()).find(|name| {
            !self.strings().any(|it| it.is_case && it.text == *name)
                && !self.uncalled_functions().any(|it| is_handler_of(it.text, name))
        })?;
        let handler = self.library.name("on_message");
        let place = self.functions().find(|it| it.text == handler)?.place;
        Some(format!(
            "the message {name:?} arrives, but changes nothing. Does `{handler}` at {place} take it?"
        ))
    }

    fn strings(&self) -> impl Iterator<Item = Name<'_>> {
        self.lines.iter().flat_map(|(place, line)| {
            let pieces: Vec<_> = line.split(['"', '\'']).collect();
            (1..pieces.len().saturating_sub(1)).step_by(2).map(move |at| {
                let before = pieces[at - 1].trim_end();
                let after = pieces[at + 1].trim_start();
                let is_case = ["==", "!=", "case", "equals("].iter().any(|it| before.ends_with(it))
                    || ["==", "=>", "| ", ".equals", ": self.on", ": self.handle"]
                        .iter()
                        .any(|it| after.starts_with(it))
                    || pieces[0].ends_with(" in (")
                    || (pieces[0] == "case " && before == ",");
                Name { text: pieces[at], place, is_case }
            })
        })
    }

    fn functions(&self) -> impl Iterator<Item = Name<'_>> {
        self.lines.iter().filter_map(|(place, line)| {
            let rest = match self.library {
                Library::Go => line.strip_prefix("func (")?.split_once(") ")?.1,
                Library::Java => line.split_once("void ")?.1,
                Library::Rust => line.split_once("fn ")?.1,
                _ => line.split_once("def ")?.1,
            };
            Some(Name { text: rest.split_once('(')?.0.trim(), place, is_case: false })
        })
    }

    fn uncalled_functions(&self) -> impl Iterator<Item = Name<'_>> {
        self.functions().filter(|function| {
            let is_gap = |letter: char| !letter.is_alphanumeric() && letter != '_';
            let words = self.lines.iter().flat_map(|(_, line)| line.split(is_gap));
            words.filter(|word| *word == function.text).count() == 1
        })
    }
}

/// Whether a function has the usual name for this type, such as `on_vote` or `handleVote`.
fn is_handler_of(function: &str, kind: &str) -> bool {
    let [function, kind] = [function, kind].map(|it| it.replace(['_', '-'], "").to_lowercase());
    let is_of_library = HANDLERS.iter().any(|handler| handler.strip_prefix("on_") == Some(&kind));
    !is_of_library && matches!(function.strip_suffix(&kind), Some("on" | "handle"))
}
