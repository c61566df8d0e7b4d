//! Answers the requests of the page.

use orrery::harness::Registry;
use orrery::scenarios::lesson::Lesson;
use orrery::scenarios::{Catalogue, registry};
use orrery::ui::Place;
use orrery_course::Assignment;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::link::Link;
use crate::viewer::{Input, Viewer};
use crate::work::Work;

#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub(crate) enum Request {
    /// Lists what can be opened.
    List,
    /// Opens the run of a link.
    Run(Link),
    Lesson {
        name: String,
    },
    /// Passes input to the open run, and draws it on a screen of this size.
    Show {
        inputs: Vec<Input>,
        size: (u16, u16),
        #[serde(default, rename = "isPlaying")]
        is_playing: bool,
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
    viewer: Option<Viewer>,
}

impl Lab {
    pub(crate) fn new() -> Self {
        Self { registry: registry(), viewer: None }
    }

    pub(crate) fn answer(&mut self, request: Request) -> Result<Json, String> {
        let registry = &self.registry;
        let (viewer, about) = match request {
            Request::List => return list(),
            Request::Assignment { name } => return Work::describe(&name),
            Request::HandIn(work) => return work.hand_in(),
            Request::Show { inputs, size, is_playing } => {
                let viewer = self.viewer.as_mut().ok_or("no run is open")?;
                viewer.model().follows_picture = is_playing;
                return viewer.show(inputs, size);
            }
            Request::Test(work) => {
                // The test replaces the files that an open run of older code would need.
                self.viewer = None;
                return work.test(registry);
            }
            Request::Run(link) => {
                let run = link.resolve(registry)?;
                (Viewer::of_run(&run, link.place()?)?, run.describe())
            }
            Request::Debug { work, token, saved } => {
                let run = work.resolve(registry, &token, saved)?;
                let mut viewer = Viewer::of_run(&run, Place::Start)?;
                viewer.go_to(Place::Violation).or_else(|_| viewer.go_to(Place::End))?;
                (viewer, run.describe())
            }
            Request::Lesson { name } => {
                let lesson = Lesson::load(&name).map_err(|errors| errors.plain())?;
                let about = json!({"title": lesson.title, "about": lesson.idea});
                let lesson = lesson.prepare(registry, &Catalogue::builtin());
                (Viewer::of_lesson(lesson.map_err(|errors| errors.plain())?)?, about)
            }
        };
        self.viewer = Some(viewer);
        Ok(about)
    }
}

fn list() -> Result<Json, String> {
    let entry = |kind, name: &str, title: &str| json!({"kind": kind, "name": name, "title": title});
    let catalogue = Catalogue::builtin();
    let mut entries: Vec<Json> =
        catalogue.list().map(|scenario| entry("run", scenario.name(), scenario.title())).collect();
    for name in Lesson::names() {
        entries.push(entry(
            "lesson",
            name,
            &Lesson::load(name).map_err(|errors| errors.plain())?.title,
        ));
    }
    for name in Assignment::builtin_names() {
        let assignment = Assignment::load(name).map_err(|error| error.to_string())?;
        entries.push(entry("assignment", name, &assignment.title));
    }
    Ok(entries.into())
}
