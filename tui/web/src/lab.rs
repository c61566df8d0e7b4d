//! Answers the requests of the page.

use std::cell::LazyCell;

use orrery_course::Assignment;
use orrery_debugger::Place;
use orrery_harness::Registry;
use orrery_scenarios::topics::{Entry, Index};
use orrery_scenarios::{Catalogue, registry};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::link::{LessonLink, Link};
use crate::travel::go_to;
use crate::viewer::{Viewer, Wanted};
use crate::work::Work;

#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub(crate) enum Request {
    /// Lists what can be opened.
    List,
    /// Opens the run of a link.
    Run(Link),
    /// Refuses a link that would not open. The open run stays.
    Check(Link),
    Lesson(LessonLink),
    /// Passes input to the open run, and describes it.
    Show(Wanted),
    /// Gives the outcome of the open scenario without interventions.
    Measure,
    Search {
        query: String,
    },
    /// Describes an assignment, with the files that a student starts from.
    Assignment {
        name: String,
    },
    Test(Work),
    /// Opens a run of the student's code. `saved` is the path and text of a file that the token needs.
    Debug {
        work: Work,
        token: String,
        saved: Option<(String, String)>,
    },
    HandIn(Work),
}

pub(crate) struct Lab {
    registry: Registry,
    index: LazyCell<Index>,
    viewer: Option<Viewer>,
}

impl Lab {
    pub(crate) fn new() -> Self {
        Self {
            registry: registry(),
            index: LazyCell::new(|| Index::of(&Catalogue::builtin())),
            viewer: None,
        }
    }

    pub(crate) fn answer(&mut self, request: Request) -> Result<Json, String> {
        let registry = &self.registry;
        let (viewer, about) = match request {
            Request::List => return list(&self.index),
            Request::Assignment { name } => return Work::describe(&name),
            Request::HandIn(work) => return work.hand_in(),
            Request::Search { query } => {
                return Ok(self.index.search(&query).into_iter().map(entry).collect());
            }
            Request::Show(wanted) => {
                return self.viewer.as_mut().ok_or("no run is open")?.show(wanted, registry);
            }
            Request::Check(link) => {
                let run = link.resolve(registry)?;
                run.subject.begin(&run.case).map_err(|error| error.to_string())?;
                return Ok(Json::Null);
            }
            Request::Measure => {
                let run = self.viewer.as_ref().and_then(|viewer| viewer.run.as_ref());
                return run.ok_or("no run is open")?.measure();
            }
            Request::Test(work) => {
                // The test replaces the files that an open run of older code would need.
                self.viewer = None;
                return work.test(registry);
            }
            Request::Run(link) => {
                let run = link.resolve(registry)?;
                let (about, is_old) = (run.describe(), run.notice.is_some());
                let mut viewer = Viewer::of_run(run, registry, link.predict)?;
                match link.place()?.map(|place| go_to(viewer.model(), place)) {
                    // The run of a corrected protocol may end earlier.
                    Some(Err(_)) if is_old => go_to(viewer.model(), Place::End)?,
                    arrived => arrived.unwrap_or(Ok(()))?,
                }
                (viewer, about)
            }
            Request::Debug { work, token, saved } => {
                let run = work.resolve(registry, &token, saved)?;
                let (about, mut viewer) = (run.describe(), Viewer::of_run(run, registry, false)?);
                let model = viewer.model();
                go_to(model, Place::Violation).or_else(|_| go_to(model, Place::End))?;
                (viewer, about)
            }
            Request::Lesson(link) => {
                let lesson = link.resolve(registry)?;
                let about = json!({"title": lesson.lesson.title, "about": lesson.lesson.idea});
                (Viewer::of_lesson(lesson, &link, registry)?, about)
            }
        };
        self.viewer = Some(viewer);
        Ok(about)
    }
}

fn entry(entry: &Entry) -> Json {
    json!({"kind": entry.kind, "name": entry.name, "title": entry.title})
}

fn list(index: &Index) -> Result<Json, String> {
    let topics = index.topics().iter().map(|topic| {
        let entries: Json = topic.entries.iter().map(entry).collect();
        json!({"title": topic.title, "summary": topic.summary, "entries": entries})
    });
    let mut assignments = vec![];
    for name in Assignment::builtin_names() {
        let title = Assignment::load(name).map_err(|error| error.to_string())?.title;
        assignments.push(json!({"kind": "assignment", "name": name, "title": title}));
    }
    Ok(json!({"topics": topics.collect::<Json>(), "assignments": assignments}))
}
