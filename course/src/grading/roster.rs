//! The students of a class, and the rules by which a name or an ID belongs to one of them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use orrery_harness::text::is_hidden;
use unicode_normalization::UnicodeNormalization;

use super::secret;
use super::sheet::{Row, Sheet, key};
use crate::Error;

const NAME: &[&str] = &["student", "fullname", "studentname", "name"];
const FIRST: &[&str] = &["firstname", "givenname", "forename", "first", "vorname"];
const LAST: &[&str] = &["lastname", "surname", "familyname", "last", "nachname"];
const EMAIL: &[&str] = &["email", "emailaddress", "mail", "emailadresse"];
const LOGIN: &[&str] = &["sisloginid", "username", "login", "loginid", "netid"];
const NUMBER: &[&str] =
    &["sisuserid", "sid", "idnumber", "studentid", "studentnumber", "matrikelnummer", "id"];
/// The column of Moodle's grading worksheet with `Participant 123`.
pub(super) const PARTICIPANT: &[&str] = &["identifier"];
const STAFF: [&str; 5] = ["instructor", "teacher", "ta", "reader", "observer"];
const POINTS_POSSIBLE: &str = "Points Possible";

/// Whether a column with this key says who a row is about.
pub(super) fn is_personal(key: &str) -> bool {
    [NAME, FIRST, LAST, EMAIL, LOGIN, NUMBER, PARTICIPANT].concat().contains(&key)
}

/// What a row or the name of an upload tells about a student. What it does not tell is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Student {
    pub name: String,
    /// The number that the university has given.
    pub number: String,
    pub login: String,
    pub email: String,
    /// Another name, which the lecturer adds for uploads that match nobody.
    pub alias: String,
    pub section: String,
    pub canvas_id: String,
    /// Moodle's number for this student in one assignment.
    pub participant: String,
}

impl Student {
    pub(super) fn named(name: &str) -> Self {
        Self { name: printable(name.as_bytes()), ..Self::default() }
    }

    pub(super) fn of_row(sheet: &Sheet, row: &Row) -> Self {
        let cell = |keys| printable(sheet.cell(row, keys).as_bytes());
        let is_canvas = sheet.column(&["sisloginid", "sisuserid"]).is_some()
            || sheet.rows.iter().take(2).any(|row| row.cells[0] == POINTS_POSSIBLE);
        let (first, last) = (cell(FIRST), cell(LAST));
        let name = if last.is_empty() { cell(NAME) } else { last };
        // Beside a column of first names, `name` is the whole name or the family name.
        let name =
            if name.contains(&format!("{first} ")) { name } else { format!("{first} {name}") };
        let identifier = cell(PARTICIPANT);
        Self {
            name: name.trim().into(),
            number: cell(if is_canvas { &NUMBER[..1] } else { NUMBER }),
            login: cell(LOGIN),
            email: cell(EMAIL),
            alias: cell(&["alias"]),
            section: cell(&["section", "sections"]),
            canvas_id: if is_canvas { cell(&["id"]) } else { String::new() },
            participant: identifier.chars().filter(char::is_ascii_digit).collect(),
        }
    }

    /// The ID that a lecturer knows best.
    pub(super) fn id(&self) -> &str {
        let ids = [&self.number, &self.login, &self.email, &self.canvas_id, &self.participant];
        ids.into_iter().find(|id| !id.is_empty()).map_or("", String::as_str)
    }

    /// The IDs, in a form that is the same in all files. Spreadsheets drop leading zeros.
    fn ids(&self) -> BTreeSet<String> {
        let of = |platform, id: &String| (!id.is_empty()).then(|| format!("{platform}/{id}"));
        let general = [&self.number, &self.login, &self.email, &self.alias].map(|id| same(id));
        let special = [of("canvas", &self.canvas_id), of("moodle", &self.participant)];
        general
            .into_iter()
            .filter(|id| !id.is_empty())
            .chain(special.into_iter().flatten())
            .collect()
    }
}

/// The students of a class, each with a name of their own.
#[derive(Debug, Default)]
pub(super) struct Roster {
    pub students: Vec<Student>,
    /// The file that lists them. Without one, the class is whoever handed in.
    pub sheet: Option<Sheet>,
    by_id: BTreeMap<String, BTreeSet<usize>>,
    by_name: BTreeMap<String, BTreeSet<usize>>,
}

impl Roster {
    pub(super) fn read(path: &Path) -> Result<Self, Error> {
        let sheet = Sheet::read(path, is_personal)?;
        let mut roster = Self { sheet: Some(Sheet::default()), ..Self::default() };
        let mut lines = BTreeMap::new();
        for row in &sheet.rows {
            let mut student = Student::of_row(&sheet, row);
            if student.name.is_empty() {
                student.name = student.id().into();
            }
            let is_staff = STAFF.contains(&&*key(sheet.cell(row, &["role"])));
            if is_staff || ["", POINTS_POSSIBLE].contains(&&*student.name) {
                continue;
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

    /// The class that consists of these senders.
    pub(super) fn of_senders<'s>(senders: impl Iterator<Item = &'s Student>) -> Self {
        let mut roster = Self::default();
        for sender in senders {
            if roster.candidates(sender).is_empty() {
                roster.add(sender.clone());
            }
        }
        roster.with_distinct_names()
    }

    fn add(&mut self, student: Student) {
        let mut ids = student.ids();
        let mut names = vec![self.name_key(&student.name)];
        if self.sheet.is_some() {
            let mailbox = |address: &String| Some(same(address.split_once('@')?.0));
            ids.extend([&student.email, &student.login].into_iter().filter_map(mailbox));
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
        let letters = name.nfkd().filter(|letter| !('\u{300}'..='\u{36f}').contains(letter));
        if self.sheet.is_some() { key(&letters.collect::<String>()) } else { same(name) }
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
        let by_id = find(&self.by_id, sender.ids());
        if !by_id.is_empty() {
            return by_id;
        }
        let mut by_name = find(&self.by_id, [same(&sender.name)].into());
        if by_name.is_empty() {
            by_name = find(&self.by_name, [self.name_key(&sender.name)].into());
        }
        by_name.retain(|student| {
            !differ(&student.email, &sender.email) && !differ(&student.number, &sender.number)
        });
        by_name
    }
}

/// A form that texts share if they differ only in letter case, Unicode composition or leading zeros.
fn same(text: &str) -> String {
    let lower = text.trim().nfc().collect::<String>().to_lowercase();
    lower.parse::<u64>().map_or(lower, |number| number.to_string())
}

/// A name from a file. It is escaped if it is not printable.
pub(super) fn printable(name: &[u8]) -> String {
    match str::from_utf8(name) {
        Ok(text) if !text.contains(|letter: char| letter.is_control() || is_hidden(letter)) => {
            text.nfc().collect()
        }
        _ => name.escape_ascii().to_string(),
    }
}

/// A file name that is unique to the student, even on a file system that ignores case.
pub(super) fn file_name(student: &str) -> String {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_.@".contains(letter);
    let plain = student
        .chars()
        .map(|letter| if is_plain(letter) { letter.to_ascii_lowercase() } else { '_' });
    let plain: String = plain.skip_while(|letter| "-.".contains(*letter)).take(64).collect();
    if plain == student {
        return plain;
    }
    format!("{plain}+{}", &secret::fingerprint(&[student.as_bytes()])[..12])
}
