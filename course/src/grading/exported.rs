//! The marks that Orrery has exported. When one comes back in a platform's file, it is no mark by hand.
//! That is certain only for the last one: the lecturer may have entered an earlier one again, such as 0 for copying.
//!
//! They are kept beside the course file, because the folder of the marks may be deleted or have another name next time.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;

use orrery_harness::sim::Millionths;
use serde::{Deserialize, Serialize};

use super::marks::Score;
use super::student::{Student, same};
use super::{Course, Marks, Unit};
use crate::{Error, files};

const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
pub(super) struct Exported {
    version: u32,
    /// By assignment, and by each name and ID of a student: the points of all exports.
    #[serde(default)]
    marks: BTreeMap<String, BTreeMap<String, BTreeSet<String>>>,
    /// The points of the last export, with the same keys. The files of earlier releases lack them.
    #[serde(default)]
    last: BTreeMap<String, BTreeMap<String, String>>,
}

/// Where a mark in a platform's file comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    LastExport,
    /// An earlier export had this mark, and a later one had another.
    Unclear,
    Hand,
}

fn path(course: &Course) -> PathBuf {
    course.paths[0].with_extension("exported.json")
}

/// A later roster may know the student by any of these.
fn keys(student: &Student) -> impl Iterator<Item = String> {
    student.ids().into_iter().chain([same(&student.name)])
}

impl Exported {
    pub(super) fn read(course: &Course) -> Result<Self, Error> {
        let path = path(course);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok(Self {
                    version: VERSION,
                    marks: BTreeMap::new(),
                    last: BTreeMap::new(),
                });
            }
            bytes => bytes.map_err(|error| Error::io("read", &path, &error))?,
        };
        match serde_json::from_slice(&bytes) {
            Ok(exported @ Self { version: VERSION, .. }) => Ok(exported),
            _ => Err(Error::Other(format!(
                "{} is damaged, or from a later release of Orrery. If you delete it, imported marks count as marks by hand",
                path.display()
            ))),
        }
    }

    /// `number` is on the platform's scale, as the exports are.
    pub(super) fn origin(&self, unit: &Unit, student: &Student, number: Millionths) -> Origin {
        let name = &unit.assignment.name;
        let all: BTreeSet<_> =
            keys(student).filter_map(|key| self.marks.get(name)?.get(&key)).flatten().collect();
        let last = keys(student).find_map(|key| self.last.get(name)?.get(&key));
        let is_this = |exported: &String| number.to_string() == *exported;
        if !all.iter().copied().any(is_this) {
            Origin::Hand
        } else if all.len() == 1 || last.is_some_and(is_this) {
            Origin::LastExport
        } else {
            Origin::Unclear
        }
    }
}

impl Marks<'_> {
    /// Records beside the course file which marks the tests have given, so that later tests can replace them in a roster.
    ///
    /// # Errors
    /// Returns an error if that file cannot be read or written.
    pub fn remember(&self) -> Result<(), Error> {
        let mut exported = Exported::read(self.course)?;
        let rows = self.students();
        for student in self.class() {
            for cell in &rows[&*student.name] {
                if cell.decision().is_some() || self.waits_for_lateness(cell) {
                    continue;
                }
                let points = match self.score(cell) {
                    Score::Points(points) => self.scale(cell.unit).number_for(points).to_string(),
                    Score::Missing => String::from("0"),
                    Score::Excused | Score::Withheld | Score::NotGraded => continue,
                };
                let name = &cell.unit.assignment.name;
                let students = exported.marks.entry(name.clone()).or_default();
                let last = exported.last.entry(name.clone()).or_default();
                for key in keys(student) {
                    last.insert(key.clone(), points.clone());
                    students.entry(key).or_default().insert(points.clone());
                }
            }
        }
        let path = path(self.course);
        let bytes = serde_json::to_vec(&exported).expect("it has a form in JSON");
        files::write_file(&path, &bytes)?;
        files::make_private(&path);
        Ok(())
    }
}
