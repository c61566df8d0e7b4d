//! The students of a class, and the rules by which a name or an ID belongs to one of them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::mentions;
use super::sheet::Sheet;
use super::student::{Student, exponential, folded, is_personal, same};
use crate::Error;

/// The students of a class, each with a name of their own.
#[derive(Debug, Default)]
pub(super) struct Roster {
    pub students: Vec<Student>,
    /// The file that lists them. Without one, the class is whoever handed in.
    pub sheet: Option<Sheet>,
    /// The students before their names were made distinct.
    written: Vec<Student>,
    /// The names whose bearers differ only by their number in Moodle.
    namesakes: BTreeSet<String>,
    by_id: BTreeMap<String, BTreeSet<usize>>,
    by_name: BTreeMap<String, BTreeSet<usize>>,
    /// The words by which the name of an upload can mention each student.
    spellings: Vec<(Vec<String>, usize)>,
}

impl Roster {
    pub(super) fn read(path: &Path) -> Result<Self, Error> {
        let sheet = Sheet::read(path, is_personal)?;
        let mut roster = Self { sheet: Some(Sheet::default()), ..Self::default() };
        let mut lines = BTreeMap::new();
        for row in &sheet.rows {
            let Some(student) = Student::listed(&sheet, row) else { continue };
            if let Some(why) = damage(&student) {
                return Err(sheet.invalid(row, &why));
            }
            let ids = student.ids();
            for id in if ids.is_empty() { [same(&student.name)].into() } else { ids } {
                if let Some(line) = lines.insert(id, row.line) {
                    let why = format!(
                        "`{}` is also in line {line}: remove one row, or give them different IDs",
                        student.name
                    );
                    return Err(sheet.invalid(row, &why));
                }
            }
            roster.add(student);
        }
        if roster.students.is_empty() {
            return Err(Error::Other(format!(
                "{} lists no students: it needs a header with `name`, `first name` and `last name`, `email`, `login` or `id`, and a row for each student",
                path.display()
            )));
        }
        Ok(Self { sheet: Some(sheet), ..roster }.with_distinct_names())
    }

    /// The class that consists of the senders of these assignments.
    pub(super) fn of_senders(assignments: &[Vec<&Student>]) -> Result<Self, Error> {
        let mut roster = Self::default();
        for senders in assignments {
            let mut numbers = BTreeMap::new();
            let has_only_number = |sender: &&&Student| {
                !sender.participant.is_empty() && sender.id() == sender.participant
            };
            for sender in senders.iter().filter(has_only_number) {
                let other = numbers.insert(same(&sender.name), &sender.participant);
                if other.is_some_and(|other| *other != sender.participant) {
                    roster.namesakes.insert(same(&sender.name));
                }
            }
        }
        for name in &roster.namesakes {
            let mut found = assignments
                .iter()
                .filter_map(|senders| senders.iter().find(|sender| same(&sender.name) == *name));
            if let Some(sender) = found.nth(1) {
                return Err(Error::Other(format!(
                    "several students are named `{}`, and Moodle numbers them anew in each assignment: put each grading worksheet beside its download",
                    sender.name
                )));
            }
        }
        Ok(roster.with(assignments.iter().flatten().copied()))
    }

    /// The class that consists of the members of groups.
    pub(super) fn of_members<'s>(members: impl Iterator<Item = &'s Student>) -> Self {
        Self { sheet: Some(Sheet::default()), ..Self::default() }.with(members)
    }

    fn with<'s>(mut self, students: impl Iterator<Item = &'s Student>) -> Self {
        for student in students {
            if self.candidates(student).is_empty() {
                self.add(student.clone());
            }
        }
        self.with_distinct_names()
    }

    fn add(&mut self, student: Student) {
        let mut ids = student.ids();
        let mut names = vec![self.name_key(&student.name)];
        if self.sheet.is_some() {
            let mailbox = |address: &String| Some(same(address.split_once('@')?.0));
            ids.extend([&student.email, &student.login].into_iter().filter_map(mailbox));
            let spellings = mentions::spellings(&student).into_iter();
            self.spellings.extend(spellings.map(|words| (words, self.students.len())));
            // Platforms disagree on whether the family name comes first.
            let mut words: Vec<&str> = student.name.split([' ', ',']).collect();
            for _ in 0..words.len() {
                words.rotate_left(1);
                names.push(self.name_key(&words.concat()));
            }
        }
        for (index, keys) in [(&mut self.by_id, Vec::from_iter(ids)), (&mut self.by_name, names)] {
            for key in keys {
                index.entry(key).or_default().insert(self.students.len());
            }
        }
        self.written.push(student.clone());
        self.students.push(student);
    }

    fn with_distinct_names(mut self) -> Self {
        let names: Vec<String> = self.students.iter().map(|student| student.name.clone()).collect();
        for student in &mut self.students {
            let has_namesake = 1 < names.iter().filter(|name| **name == student.name).count();
            if has_namesake && !student.id().is_empty() {
                student.name = format!("{} ({})", student.name, student.id());
            }
        }
        self
    }

    /// A name in the form that is compared. Accents and punctuation can be ignored only if the whole class is known.
    fn name_key(&self, name: &str) -> String {
        if self.sheet.is_some() { folded(name) } else { same(name) }
    }

    pub(super) fn spellings(&self) -> impl Iterator<Item = (&[String], &Student)> {
        self.spellings.iter().map(|(words, at)| (&words[..], &self.students[*at]))
    }

    /// The student with the sender's ID of Canvas.
    pub(super) fn of_canvas(&self, sender: &Student) -> Option<&Student> {
        Some(&self.written[*self.by_id.get(&format!("canvas/{}", sender.canvas_id))?.first()?])
    }

    /// Whether the sender has a student's ID of Canvas, but not the letters of that student's name.
    pub(super) fn has_other_name(&self, sender: &Student) -> bool {
        let letters = |name: &String| {
            let mut letters: Vec<char> = folded(name).chars().collect();
            letters.sort_unstable();
            letters
        };
        self.of_canvas(sender).is_some_and(|student| {
            ![&student.name, &student.alias].map(letters).contains(&letters(&sender.name))
        })
    }

    /// The students whom `sender` may be: those with one of its IDs, or else those with its name and no other ID.
    pub(super) fn candidates(&self, sender: &Student) -> Vec<&Student> {
        let differ = |one: &str, other: &str| {
            !one.is_empty() && !other.is_empty() && same(one) != same(other)
        };
        let find = |index: &BTreeMap<String, BTreeSet<usize>>, keys: BTreeSet<String>| {
            let places: BTreeSet<_> =
                keys.iter().filter_map(|key| index.get(key)).flatten().collect();
            let students = places.into_iter().map(|at| &self.students[*at]);
            students
                .filter(|student| !differ(&student.canvas_id, &sender.canvas_id))
                .collect::<Vec<_>>()
        };
        let (mut ids, number) = (sender.ids(), format!("moodle/{}", sender.participant));
        let mut numbered = self.by_id.get(&number).into_iter().flatten();
        let fitting = numbered.find(|at| self.written[**at].fits(&sender.name));
        ids.remove(&number);
        let mut by_id = find(&self.by_id, ids);
        if by_id.len() != 1
            && let Some(at) = fitting
        {
            by_id = vec![&self.students[*at]];
        }
        if !by_id.is_empty() {
            return by_id;
        }
        let mut by_name = find(&self.by_id, [same(&sender.name)].into());
        if by_name.is_empty() {
            by_name = find(&self.by_name, [self.name_key(&sender.name)].into());
        }
        let has_namesake = self.namesakes.contains(&same(&sender.name));
        by_name
            .retain(|student| !has_namesake || !differ(&student.participant, &sender.participant));
        by_name.retain(|student| {
            !differ(&student.email, &sender.email) && !differ(&student.number, &sender.number)
        });
        by_name
    }
}

/// What a spreadsheet has destroyed in this row.
fn damage(student: &Student) -> Option<String> {
    let ids = [&student.number, &student.login, &student.canvas_id];
    let id = ids.into_iter().find(|id| exponential(id).is_some())?;
    Some(format!(
        "a spreadsheet has rounded the ID `{id}`: format its column as text, or use the platform's file unchanged"
    ))
}
