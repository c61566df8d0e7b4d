//! A student's name and IDs, as platforms and spreadsheets write them.

use std::collections::BTreeSet;

use orrery_run::text::is_hidden;
use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization;

use super::secret;
use super::sheet::{Row, Sheet, key};

const NAME: &[&str] = &["student", "fullname", "studentname", "name"];
const FIRST: &[&str] = &["firstname", "givenname", "forename", "first", "vorname"];
const LAST: &[&str] = &["lastname", "surname", "familyname", "last", "nachname"];
const EMAIL: &[&str] = &["email", "emailaddress", "mail", "emailadresse"];
const LOGIN: &[&str] = &["sisloginid", "username", "login", "loginid", "netid"];
const NUMBER: &[&str] =
    &["sisuserid", "sid", "idnumber", "studentid", "studentnumber", "matrikelnummer", "id"];
/// The column of Moodle's grading worksheet with `Participant 123`.
pub(super) const PARTICIPANT: &[&str] = &["identifier"];
/// The column of Canvas's export of groups.
const CANVAS_ID: &[&str] = &["canvasuserid"];
const STAFF: [&str; 5] = ["instructor", "teacher", "ta", "reader", "observer"];
pub(super) const POINTS_POSSIBLE: &str = "Points Possible";

/// Whether a column with this key says who a row is about.
pub(super) fn is_personal(key: &str) -> bool {
    [NAME, FIRST, LAST, EMAIL, LOGIN, NUMBER, PARTICIPANT, CANVAS_ID].concat().contains(&key)
}

/// What a row or the name of an upload tells about a student. What it does not tell is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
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
        let id = |keys| plain_id(sheet.cell(row, keys));
        let (number, canvas_id) = if is_canvas(sheet) {
            (id(&NUMBER[..1]), id(&["id"]))
        } else {
            (id(NUMBER), id(CANVAS_ID))
        };
        Self {
            name: printable(name_in(sheet, row).trim().as_bytes()),
            number,
            login: id(LOGIN),
            email: id(EMAIL),
            alias: id(&["alias"]),
            section: cell(&["section", "sections"]),
            canvas_id: same(&canvas_id),
            participant: id(PARTICIPANT).chars().filter(char::is_ascii_digit).collect(),
        }
    }

    /// The student of a row in a list of the class, unless the row is about staff or about nobody.
    pub(super) fn listed(sheet: &Sheet, row: &Row) -> Option<Self> {
        let mut student = Self::of_row(sheet, row);
        if key(&student.name).is_empty() {
            student.name = student.id().into();
        }
        let is_staff = STAFF.contains(&&*key(sheet.cell(row, &["role"])));
        let is_nobody = ["", "pointspossible", "total", "average"].contains(&&*key(&student.name));
        (!is_staff && !is_nobody).then_some(student)
    }

    /// Whether Moodle can have given this name to the student's upload. Its number alone may be that of a group.
    pub(super) fn fits(&self, name: &str) -> bool {
        let is_anonymous = ["", "participant"].contains(&&*key(name));
        is_anonymous || self.name == self.id() || words(&self.name).is_subset(&words(name))
    }

    /// The ID that a lecturer knows best.
    pub(super) fn id(&self) -> &str {
        let ids = [&self.number, &self.login, &self.email, &self.canvas_id, &self.participant];
        ids.into_iter().find(|id| !id.is_empty()).map_or("", String::as_str)
    }

    /// The IDs, in a form that is the same in all files. Spreadsheets drop leading zeros.
    pub(super) fn ids(&self) -> BTreeSet<String> {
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

/// Whether this is an export of Canvas's gradebook.
pub(super) fn is_canvas(sheet: &Sheet) -> bool {
    sheet.column(&["sisloginid", "sisuserid"]).is_some()
        || sheet.rows.iter().take(2).any(|row| row.cell(0) == POINTS_POSSIBLE)
}

fn name_in(sheet: &Sheet, row: &Row) -> String {
    let [first, last, name] = [FIRST, LAST, NAME].map(|keys| sheet.cell(row, keys));
    // Beside a column of first names, `name` is the whole name or the family name. Most rows tell which.
    let repeats_first = |row: &&Row| {
        let [first, name] = [FIRST, NAME].map(|keys| sheet.cell(row, keys));
        first != name && words(first).is_subset(&words(name))
    };
    let sample = &sheet.rows[..sheet.rows.len().min(9)];
    if !last.is_empty() {
        format!("{first} {last}")
    } else if first.is_empty()
        || (repeats_first(&row) && sample.len() < 2 * sample.iter().filter(repeats_first).count())
    {
        name.into()
    } else {
        format!("{first} {name}")
    }
}

/// An ID without the format of a spreadsheet, as in `1002.0`, `1,002` and `1.002E+03`. A placeholder is empty.
fn plain_id(cell: &str) -> String {
    let cell = cell.trim_start_matches(['\'', '=']).trim_matches('"');
    let is_error = cell.starts_with('#') && cell.ends_with(['!', '?']);
    // `na` and `nan` can be logins.
    let is_missing =
        ["n/a", "N/A", "#N/A", "NA", "NaN", "None", "none", "null", "NULL", "TBD"].contains(&cell);
    if is_error || is_missing || key(cell).is_empty() {
        return String::new();
    }
    let text: String = cell.nfkc().collect();
    let whole = [".0", ".00", ",0", ",00"].iter().find_map(|zeros| text.strip_suffix(zeros));
    let exact = exponential(&text).filter(|(digits, exponent)| {
        digits.trim_end_matches('0').len() <= exponent + 1 && *exponent < digits.len()
    });
    let exact = exact.map(|(digits, exponent)| digits[..=exponent].into());
    (exact.or_else(|| ungrouped(whole.unwrap_or(&text), &[',', ' '])))
        .unwrap_or_else(|| printable(cell.as_bytes()))
}

/// The digits and the exponent of a number such as `1.002E+03`.
pub(super) fn exponential(text: &str) -> Option<(String, usize)> {
    let (mantissa, exponent) = text.split_once("E+").or_else(|| text.split_once("e+"))?;
    Some((ungrouped(&mantissa.replace(['.', ','], ""), &[])?, exponent.parse::<u8>().ok()?.into()))
}

/// The digits of a whole number, which may have `separators` between its thousands.
fn ungrouped(text: &str, separators: &[char]) -> Option<String> {
    let digits = text.replace(separators, "");
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    (is_number && text.split(separators).skip(1).all(|group| group.len() == 3)).then_some(digits)
}

/// The letters and digits of a name in lower case, without accents.
pub(super) fn folded(name: &str) -> String {
    let mut plain = String::new();
    for letter in key(&name.nfkd().collect::<String>()).chars() {
        // Unicode does not decompose these letters.
        match letter {
            'ł' => plain.push('l'),
            'ø' => plain.push('o'),
            'đ' | 'ð' => plain.push('d'),
            'ħ' => plain.push('h'),
            'ı' => plain.push('i'),
            'ß' => plain += "ss",
            'æ' => plain += "ae",
            'œ' => plain += "oe",
            'þ' => plain += "th",
            '\u{300}'..='\u{36f}' => {}
            _ => plain.push(letter),
        }
    }
    plain
}

fn words(name: &str) -> BTreeSet<String> {
    let words = name.split(|letter: char| letter.is_whitespace() || ",-_".contains(letter));
    words.map(folded).filter(|word| !word.is_empty()).collect()
}

/// A form that texts share if they differ only in letter case, Unicode composition, leading zeros or points between thousands.
pub(super) fn same(text: &str) -> String {
    let lower = text.trim().nfc().collect::<String>().to_lowercase();
    let lower = ungrouped(&lower, &['.']).unwrap_or(lower);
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
