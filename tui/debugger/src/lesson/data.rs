//! A lesson as data, for a page that draws it and takes answers by click.

use orrery_scenarios::lesson::{Answer, Attempt, Kind, Question, Stop, paragraphs};
use orrery_sim::NodeId;
use orrery_sim::plan::Item;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::{Given, LessonApp};

/// What a student has done with a question. Browsers store it in this form.
#[derive(Clone, Copy, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// The student had the answer shown.
    Shown,
    /// The number of a node.
    Node(u32),
    /// The place of a choice, from 0.
    Choice(usize),
    /// A number.
    Number(u64),
}

impl From<Reply> for Given {
    fn from(reply: Reply) -> Self {
        match reply {
            Reply::Shown => Self::Seen,
            Reply::Node(node) => Self::Answer(Answer::Node(NodeId(node))),
            Reply::Choice(place) => Self::Answer(Answer::Choice(place)),
            Reply::Number(number) => Self::Answer(Answer::Number(number)),
        }
    }
}

impl From<Given> for Reply {
    fn from(given: Given) -> Self {
        match given {
            Given::Seen => Self::Shown,
            Given::Answer(Answer::Node(node)) => Self::Node(node.0),
            Given::Answer(Answer::Choice(place)) => Self::Choice(place),
            Given::Answer(Answer::Number(number)) => Self::Number(number),
        }
    }
}

/// How far a student has come in a lesson.
#[derive(Default, Deserialize, Serialize)]
pub struct Progress {
    /// One for each step.
    replies: Vec<Option<Reply>>,
    /// The number of visible hints.
    hints: usize,
}

impl LessonApp {
    /// Takes over the progress of an earlier visit. If the lesson had other steps then, the answers would not fit, and it begins anew.
    pub fn resume(&mut self, progress: &Progress) {
        if progress.replies.len() == self.given.len() {
            self.given = progress.replies.iter().map(|reply| reply.map(Given::from)).collect();
            self.hints = progress.hints.min(self.lesson.lesson.task.hints.len());
        }
    }

    /// Goes to a step, or to the task after the last one.
    pub fn go_to_step(&mut self, place: usize) {
        self.enter(place.min(self.given.len()));
    }

    /// Goes to the moment of a link. Its sender may have answered more questions, so the run is made as far as the link needs.
    ///
    /// # Errors
    /// If the run cannot be changed in this way.
    pub fn go_to_moment(
        &mut self,
        changes: &[Item<Json>],
        event: Option<u64>,
    ) -> Result<(), String> {
        let needed = if changes.is_empty() { event.unwrap_or(0) } else { u64::MAX };
        self.limit.set(self.limit.get().max(needed));
        self.raise_limit();
        self.model.repeat_interventions(changes)?;
        if let Some(event) = event {
            self.travel(event);
        }
        Ok(())
    }

    /// Answers the open question, or has its answer shown.
    pub fn give(&mut self, reply: Reply) {
        if self.asking().is_some() {
            self.settle(reply.into());
        }
    }

    /// Shows another hint.
    pub fn hint(&mut self) {
        self.hints = (self.hints + 1).min(self.lesson.lesson.task.hints.len());
    }

    /// Judges new interventions, and describes the current step.
    pub fn describe(&mut self) -> Json {
        self.try_task();
        let (told, lesson) = (self.told(), &self.lesson.lesson);
        let question =
            told.and_then(|(step, stop)| Some(self.question(step.question.as_ref()?, stop)));
        let replies = self.given.iter().map(|given| given.map(Reply::from)).collect();
        json!({
            "progress": Progress { replies, hints: self.hints },
            "step": self.step,
            "steps": self.given.len() + 1,
            "text": paragraphs(told.map_or(&lesson.task.text, |(step, _)| &step.text)),
            "points": lesson.points(self.step),
            "pane": told.and_then(|(step, _)| step.pane.as_ref()),
            "question": question,
            "task": told.is_none().then(|| self.task()),
        })
    }

    fn question(&self, question: &Question, stop: &Stop) -> Json {
        let (kind, choices) = match &question.kind {
            Kind::Thought => ("thought", &[][..]),
            Kind::Node(_) => ("node", &[][..]),
            Kind::Count(..) => ("number", &[][..]),
            Kind::Choice(choices, _) => ("choice", &choices[..]),
        };
        let words = |answer| match answer {
            Answer::Node(node) => Some(node.to_string()),
            Answer::Number(number) => Some(number.to_string()),
            Answer::Choice(place) => choices.get(place).map(|choice| choice.text.clone()),
        };
        let result = self.answered().map(|given| {
            let given = if let Given::Answer(answer) = given { Some(answer) } else { None };
            let mistake = match given {
                Some(Answer::Choice(place)) if given != stop.answer => choices.get(place),
                _ => None,
            };
            let why = [mistake.map_or("", |choice| &choice.why), &question.why].map(paragraphs);
            json!({
                "isRight": self.is_right(self.step),
                "given": given.and_then(words),
                "answer": stop.answer.and_then(words),
                "why": why.concat(),
                "source": question.source,
            })
        });
        let choices: Vec<_> = choices.iter().map(|choice| &choice.text).collect();
        json!({"kind": kind, "ask": paragraphs(&question.ask), "choices": choices, "result": result})
    }

    fn task(&self) -> Json {
        let task = &self.lesson.lesson.task;
        let judged = || (0..self.given.len()).filter_map(|place| self.is_right(place));
        let with_answer = self.lesson.stops.iter().filter(|stop| stop.answer.is_some());
        let (not_yet, done) = match &self.attempt {
            None => (None, None),
            Some(Attempt::NotYet(why)) => (Some(why), None),
            Some(Attempt::Done(event)) => {
                let why = paragraphs(&task.why);
                (None, Some(json!({"event": event, "why": why, "source": task.source})))
            }
        };
        json!({
            "score": [judged().filter(|is_right| *is_right).count(), judged().count()],
            "unanswered": with_answer.count() - judged().count(),
            "hints": task.hints[..self.hints],
            "hasHint": self.hints < task.hints.len(),
            "notYet": not_yet,
            "done": done,
        })
    }
}
