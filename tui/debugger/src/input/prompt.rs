//! Prompts in the last line: the typed text, suggestions, a check of the text, and the effect of the answer.

use std::collections::BTreeSet;

use orrery_explain::session::scan;
use orrery_run::spec::motif::Motif;
use orrery_sim::plan::{Action as Intervention, Target};
use orrery_sim::predicate::{EventKind, PredicateError, column_name};
use orrery_sim::{ClientId, NodeId};
use serde_json::Value as Json;

use super::action::Action;
use super::completion::{self, Known, Offer};
use super::phrase::{self, Phrase};
use crate::navigation::place::Place;
use crate::navigation::watches::Watch;
use crate::state::model::Model;
use crate::state::predict::Aim;

/// Words are looked up at once among this many events before and after the cursor.
const NEAR: u64 = 2_000;

/// The purpose of a prompt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Question {
    /// Where to go.
    GoTo,
    /// What to search for.
    Search,
    /// Where to stop.
    StopWhere,
    /// The name for the run with this number.
    NameOf(u32),
    /// The note for this event.
    NoteOn(u64),
    /// An operation for this client, and the node to contact first.
    Operation(ClientId, Option<NodeId>),
}

impl Question {
    /// Whether the answer may contain names from the run.
    const fn wants_words(&self) -> bool {
        matches!(self, Self::GoTo | Self::StopWhere | Self::Operation(..))
    }
}

/// An open question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Prompt {
    /// What it is about.
    pub question: Question,
    /// What was typed so far.
    pub text: String,
    /// What is wrong with the answer.
    pub problem: Option<String>,
    /// A remark about the text while it is being typed.
    pub remark: Option<Remark>,
    /// What can come next.
    pub offers: Vec<Offer>,
    /// The byte from which a suggestion replaces the text.
    pub offers_at: usize,
    /// The offer that is chosen.
    pub chosen: usize,
}

/// A remark about an unfinished answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remark {
    /// It is valid, and the search has started.
    Fine,
    /// It is valid, but contains a name that this run does not have.
    Doubtful(String),
    /// It is incomplete: what must follow.
    Unfinished(String),
    /// It is wrong: why.
    Wrong(String),
}

impl Prompt {
    /// The question, and the answer as it is so far.
    pub const fn new(question: Question, text: String) -> Self {
        let offers = vec![];
        Self { question, text, problem: None, remark: None, offers, offers_at: 0, chosen: 0 }
    }

    /// Puts the chosen offer into the text.
    fn complete(&mut self) {
        let Some(offer) = self.offers.get(self.chosen) else { return };
        self.text.truncate(self.offers_at);
        self.text.push_str(&offer.text);
        // A path or a bracket continues without a blank.
        if !offer.text.ends_with(['.', '(', '#']) {
            self.text.push(' ');
        }
    }
}

impl Model {
    /// Opens a question.
    pub fn ask(&mut self, question: Question, text: String) {
        self.play.is_on = false;
        self.sought.is_typed = false;
        if question.wants_words() {
            self.survey();
        }
        self.prompt = Some(Prompt::new(question, text));
        self.consider();
    }

    /// Updates the suggestions and the remark for the typed text.
    fn consider(&mut self) {
        let Some(mut prompt) = self.prompt.take() else { return };
        (prompt.offers_at, prompt.offers, prompt.chosen) = (0, vec![], 0);
        prompt.remark = None;
        let is_predicate = match prompt.question {
            Question::GoTo => is_predicate(&prompt.text),
            Question::StopWhere => true,
            Question::Operation(..) => {
                prompt.offers = self.operations(&prompt.text);
                false
            }
            Question::Search | Question::NameOf(_) | Question::NoteOn(_) => false,
        };
        let mut typed = None;
        if is_predicate {
            let known = self.known();
            let groups = self.session().groups();
            (prompt.offers_at, prompt.offers) =
                completion::offers_with_names(&prompt.text, &known, &groups);
            let read = self.motif(&prompt.text);
            prompt.remark = match read
                .as_ref()
                .ok()
                .and_then(|motif| completion::misspelt_node(motif, &groups))
            {
                Some(doubt) => Some(Remark::Doubtful(doubt)),
                None => remark(&groups.with_ids(&prompt.text), &read, &known),
            };
            typed = self.watch(&prompt.text).filter(|_| !self.sought.is_typed);
        }
        let same = |watch: &Watch| typed.as_ref().is_some_and(|new| new.text() == watch.text());
        if !self.watches.typed.as_ref().is_some_and(same) {
            self.watches.typed = typed;
        }
        self.prompt = Some(prompt);
    }

    /// The operations that clients invoked in this run and that contain `text`.
    fn operations(&self, text: &str) -> Vec<Offer> {
        let wanted = text.trim().to_lowercase();
        let all = self.watches.words().operations.iter().map(ToString::to_string);
        let fitting = all.filter(|one| one.to_lowercase().contains(&wanted));
        fitting.map(|text| Offer { text, about: "" }).collect()
    }

    /// The names of the run that a predicate can use.
    fn known(&self) -> Known<'_> {
        let header = self.session().header();
        let states = self.session().view().nodes.iter().map(|node| &node.state);
        let mut fields: BTreeSet<&'static str> = states.flat_map(scan::fields).collect();
        // Without fields, any name is accepted. The default sketch shows paths and the epoch, which are no columns for a predicate.
        if !fields.is_empty() {
            for node in self.session().figure().nodes {
                let headings = node.sketch.columns.iter().map(|(heading, _)| heading);
                fields.extend(
                    headings
                        .filter(|it| !it.contains('.') && *it != "epoch")
                        .filter_map(|it| orrery_run::support::constant(&column_name(it)).ok()),
                );
            }
        }
        Known { words: self.watches.words(), nodes: header.nodes, clients: header.clients, fields }
    }

    /// Parses a motif with the names of this run's protocol.
    pub(crate) fn motif(&self, text: &str) -> Result<Motif, PredicateError> {
        let vocabulary = self.session().vocabulary();
        Motif::parse_in(&self.session().groups().with_ids(text), vocabulary.as_ref()).or_else(
            |error| vocabulary.and_then(|names| phrase::with_kinds(text, &names)).ok_or(error),
        )
    }

    /// A search for `text` as a motif, or why it cannot be one.
    fn watch_motif(&self, text: &str) -> Result<Watch, String> {
        let motif = self.motif(text).map_err(|error| told(&error))?;
        Watch::new(self.session(), motif).map_err(|error| error.to_string())
    }

    /// A search for `text`: as a motif if possible, and otherwise as words of the screen.
    pub(crate) fn watch(&self, text: &str) -> Option<Watch> {
        self.watch_motif(text).ok().or_else(|| Phrase::new(text).map(Watch::of_phrase))
    }

    /// Like [`Model::watch`], but refuses words that no event shows: they are a mistyped predicate or name.
    fn checked_watch(&mut self, text: &str) -> Result<Watch, String> {
        let has_hits = |typed: &mut Watch| typed.text() == text && !typed.hits().is_empty();
        if let Some(typed) = self.watches.typed.take_if(has_hits) {
            return Ok(typed);
        }
        self.watch_motif(text).or_else(|problem| {
            let Some(phrase) = Phrase::new(text) else { return Err(problem) };
            let (first, last) = (self.cursor().saturating_sub(NEAR), self.cursor() + NEAR);
            let is_near = (first..=last).any(|event| phrase.is_at(self.session(), event));
            let typed = self.watches.typed.as_ref();
            let is_searched = first == 0 && self.last() <= last
                || typed.is_some_and(|typed| self.last() <= typed.passed());
            let may_come = !is_searched || self.is_hiding() || !self.session().is_complete();
            match (is_near, has_syntax(text), may_come) {
                (true, ..) | (false, false, true) => Ok(Watch::of_phrase(phrase)),
                (false, true, _) => Err(problem),
                (false, false, false) => {
                    Err(format!("no event shows these words; as a predicate: {problem}"))
                }
            }
        })
    }

    /// Appends `text` to the answer of the open question.
    pub(crate) fn type_in(&mut self, text: &str) {
        if let Some(prompt) = &mut self.prompt {
            prompt.text.push_str(text);
            prompt.problem = None;
        }
        self.consider();
    }

    /// Does `action` while a question is open.
    pub(crate) fn in_prompt(&mut self, action: &Action) {
        let Some(mut prompt) = self.prompt.take() else { return };
        prompt.problem = None;
        let last = prompt.offers.len().saturating_sub(1);
        match action {
            // The second g of `gg`.
            Action::Type('g') if prompt.question == Question::GoTo && prompt.text.is_empty() => {
                return self.go(0);
            }
            Action::Next => prompt.chosen = (prompt.chosen + 1).min(last),
            Action::Previous => prompt.chosen = prompt.chosen.saturating_sub(1),
            Action::Back => return self.end_question(),
            Action::Erase if prompt.text.is_empty() => return self.end_question(),
            Action::Accept => match self.answer(&prompt) {
                Ok(()) => return self.end_question(),
                Err(problem) => prompt.problem = Some(problem),
            },
            Action::Type(_) | Action::Erase | Action::EraseAll | Action::Complete => {
                match action {
                    Action::Type(letter) if !letter.is_control() => prompt.text.push(*letter),
                    Action::Erase => drop(prompt.text.pop()),
                    Action::EraseAll => prompt.text.clear(),
                    Action::Complete => prompt.complete(),
                    _ => {}
                }
                self.prompt = Some(prompt);
                return self.consider();
            }
            _ => {}
        }
        self.prompt = Some(prompt);
    }

    /// Stops the search for what was being typed.
    fn end_question(&mut self) {
        self.watches.typed = None;
    }

    fn answer(&mut self, prompt: &Prompt) -> Result<(), String> {
        let text = prompt.text.trim();
        match prompt.question {
            Question::GoTo => self.go_to(text),
            Question::Search => self.search_for(text),
            Question::StopWhere if self.sought.is_typed => self.take_question(text),
            Question::StopWhere if text.is_empty() => Ok(()),
            Question::StopWhere => self.stop_where(text),
            Question::NameOf(id) => {
                if let Some(branch) = self.branches.get_mut(id).filter(|_| !text.is_empty()) {
                    text.clone_into(&mut branch.name);
                }
                self.refresh_list();
                Ok(())
            }
            Question::Operation(client, to) => {
                let chosen = prompt.offers.get(prompt.chosen).map(|offer| offer.text.as_str());
                let operation = operation(text, chosen)?;
                let to = to.map(Target::Node);
                self.try_intervene(&Intervention::Request { client, operation, to })
            }
            Question::NoteOn(event) => {
                self.branches.here_mut().marks.insert(event, text.to_owned());
                self.refresh_list();
                Ok(())
            }
        }
    }

    /// Adds a breakpoint where the predicate `text` is true, or where the screen shows these words.
    ///
    /// # Errors
    /// If it is neither, or if predicates cannot read the events of this run.
    pub fn stop_where(&mut self, text: &str) -> Result<(), String> {
        let watch = self.checked_watch(text)?;
        self.watches.stops.push(watch);
        self.refresh_list();
        self.say("the run stops there from now on: c goes to the next match, B lists all");
        Ok(())
    }

    /// Goes to a place, or to the next event at which a predicate holds.
    ///
    /// # Errors
    /// If `text` is neither, or if the run does not have this place.
    pub fn go_to(&mut self, text: &str) -> Result<(), String> {
        if text.is_empty() {
            return Ok(());
        }
        let place = match text.parse::<Place>() {
            Ok(place) => place,
            Err(problem) if text.starts_with(char::is_alphabetic) => {
                let watch = self
                    .checked_watch(text)
                    .map_err(|error| if is_predicate(text) { error } else { problem })?;
                self.go_to_match(watch);
                return Ok(());
            }
            Err(problem) => return Err(problem),
        };
        if self.run_on(Aim::Place(place)) {
            return Ok(());
        }
        let event = self.resolve(place)?;
        self.play.is_on = false;
        self.go(event);
        Ok(())
    }
}

/// Whether a text is meant as a predicate rather than as a place.
fn is_predicate(text: &str) -> bool {
    text.starts_with(char::is_alphabetic) && (has_syntax(text) || text.contains([' ', '.']))
}

/// Whether a text has a part of the language of predicates: a kind of event, an operator or a keyword.
fn has_syntax(text: &str) -> bool {
    let first = text.split(|letter: char| !letter.is_alphanumeric()).next().unwrap_or_default();
    EventKind::of_word(first).is_some()
        || text.contains(['(', '=', '<', '>', '#'])
        || text.split(' ').any(|word| word == "where" || word == "then")
}

/// Parses an operation: JSON, the bare name of one without fields, or a part of the `chosen` one.
fn operation(text: &str, chosen: Option<&str>) -> Result<Json, String> {
    let read = |text: &str| serde_json::from_str(text).ok();
    let is_name = !text.is_empty() && text.chars().all(char::is_alphanumeric);
    let name = || is_name.then(|| Json::String(text.to_owned()));
    let found = read(text).or_else(|| chosen.and_then(read)).or_else(name);
    let example = r#"write it as in a scenario, such as {"Put":{"key":"x","value":"1"}}"#;
    found.ok_or_else(|| format!("this is not an operation: {example}"))
}

/// A predicate's error, with the correction.
pub(crate) fn told(error: &PredicateError) -> String {
    // The correction comes first, because the line may be too short for both.
    match &error.help {
        Some(help) => format!("{help} {}", error.message),
        None => error.message.clone(),
    }
}

fn remark(text: &str, read: &Result<Motif, PredicateError>, known: &Known<'_>) -> Option<Remark> {
    if text.trim().is_empty() {
        return None;
    }
    Some(match read {
        Ok(motif) => completion::doubt(motif, known).map_or(Remark::Fine, Remark::Doubtful),
        Err(error)
            if !has_syntax(text)
                && text.trim().contains(|letter: char| letter == ' ' || letter.is_uppercase())
                && error.meant().is_none() =>
        {
            Remark::Unfinished(String::from("no event shows these words so far"))
        }
        // A mistake at the very end may only mean that the text is incomplete.
        Err(error) if text.trim_end().len() <= error.span.end => Remark::Unfinished(told(error)),
        Err(error) => Remark::Wrong(told(error)),
    })
}
