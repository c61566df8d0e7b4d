//! Finds the student in a name that follows no known pattern, such as Blackboard's `Lab 1_aash_attempt_2027-03-01-20-00-00_node.py`
//! or Brightspace's `4711-88 - Ann Ash - Mar 1, 2027 800 PM`.

use std::collections::BTreeMap;
use std::ops::Range;

use unicode_normalization::UnicodeNormalization;

use super::roster::Roster;
use super::student::{Student, folded, same};
use super::uploads::{Platform, Upload};
use crate::Language;

/// A shorter number is as likely a day, an hour or the number of a lab.
const LEAST_DIGITS: usize = 3;

/// Gives each upload that matches nobody to the students whom its name mentions.
pub(super) fn identify(uploads: &mut [Upload], roster: &Roster) {
    let mut by_student: BTreeMap<&str, Vec<&mut Upload>> = BTreeMap::new();
    for upload in uploads.iter_mut().filter(|it| it.platform == Platform::Other) {
        if upload.group.is_some() || !roster.candidates(&upload.senders[0]).is_empty() {
            continue;
        }
        let students = students_in(&upload.senders[0].name, roster);
        if students.is_empty() {
            continue;
        }
        upload.senders = students.iter().copied().cloned().collect();
        upload.is_ambiguous = 1 < students.len();
        by_student.entry(&students[0].name).or_default().push(upload);
    }
    for uploads in by_student.values_mut() {
        restore_file_names(uploads);
    }
}

/// The students whose login, ID, address or full name is in `name`, as whole words.
pub(super) fn students_in<'r>(name: &str, roster: &'r Roster) -> Vec<&'r Student> {
    let words = words_of(name);
    let mut found: Vec<(Range<usize>, &Student)> = Vec::new();
    for (spelling, student) in roster.spellings() {
        for (start, window) in words.windows(spelling.len()).enumerate() {
            if window == spelling {
                found.push((start..start + spelling.len(), student));
            }
        }
    }
    let mut students = Vec::new();
    for (span, student) in &found {
        // `Mary Ann Ash` does not mention Ann Ash, nor the student with the login `mary`.
        let is_part = |(other, _): &(Range<usize>, _)| {
            other != span && other.start <= span.start && span.end <= other.end
        };
        if !found.iter().any(is_part) && !students.contains(student) {
            students.push(*student);
        }
    }
    students
}

/// The sequences of words that mean this student.
pub(super) fn spellings(student: &Student) -> Vec<Vec<String>> {
    let mailbox = student.email.split('@').next().unwrap_or_default();
    let ids = [&student.login, &student.number, &student.alias, &student.email, mailbox];
    let mut spellings = Vec::from(ids.map(words_of));
    // Platforms disagree on whether the family name comes first.
    let mut name = words_of(&student.name);
    for _ in 0..name.len() {
        name.rotate_left(1);
        spellings.push(name.clone());
    }
    spellings.retain(|words| match &words[..] {
        [] => false,
        [word] => LEAST_DIGITS <= word.len() || word.parse::<u64>().is_err(),
        _ => true,
    });
    spellings
}

/// The words of a text, without letter case, accents and leading zeros.
fn words_of(text: &str) -> Vec<String> {
    let composed: String = text.nfc().collect();
    let words = composed.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(|word| same(&folded(word))).collect()
}

/// Removes what the platform has put before the names of one student's files, so that one file can import another.
/// The main file shows where that prefix ends.
fn restore_file_names(uploads: &mut [&mut Upload]) {
    let prefix_of = |name: &str| {
        let mut main_files =
            Language::ALL.iter().filter_map(|it| it.main_file().rsplit('/').next());
        let prefix = main_files.find_map(|main_file| name.strip_suffix(main_file))?;
        prefix.ends_with(['_', ' ', '-']).then(|| prefix.to_owned())
    };
    let Some(prefix) = uploads.iter().find_map(|upload| prefix_of(&upload.file_name)) else {
        return;
    };
    // Blackboard adds a receipt, which has a shorter prefix. Code with another prefix is of another attempt.
    let is_other_code = |upload: &&mut Upload| {
        let name = &upload.file_name;
        Language::of_file(name).is_some() && !name.starts_with(&prefix)
    };
    if uploads.iter().any(is_other_code) {
        return;
    }
    for upload in uploads {
        if let Some(own) = upload.file_name.strip_prefix(&prefix) {
            upload.file_name = own.into();
        }
    }
}
