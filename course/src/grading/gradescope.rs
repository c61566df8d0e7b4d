//! Reads `submission_metadata.yml`, in which an export of Gradescope says who sent each folder, and when.

use std::collections::BTreeMap;
use std::path::Path;

use orrery_scenarios::read_text;
use serde::Deserialize;
use yaml_serde::Value;

use super::student::{Student, printable};
use super::uploads::Upload;
use crate::Error;

/// The entry of one folder. Ruby writes its keys as symbols, with a colon in front. Results and earlier attempts are not read.
#[derive(Deserialize)]
struct Submission {
    #[serde(rename = ":submitters", alias = "submitters")]
    submitters: Option<Vec<Submitter>>,
    /// A time, or an object of Rails that has the time under the key `utc`.
    #[serde(rename = ":created_at", alias = "created_at", default)]
    created_at: Value,
}

#[derive(Deserialize)]
struct Submitter {
    #[serde(rename = ":name", alias = "name")]
    name: Option<String>,
    #[serde(rename = ":sid", alias = "sid")]
    sid: Option<String>,
    #[serde(rename = ":email", alias = "email")]
    email: Option<String>,
}

/// The uploads that have a sender. Their `file_name` is that of their folder.
pub(super) fn read_metadata(path: &Path) -> Result<Vec<Upload>, Error> {
    let text = read_text(path).map_err(|error| Error::io("read", path, &error))?;
    uploads_in(&text).map_err(|error| {
        Error::Other(format!(
            "{} is not as Gradescope writes it: {error}. Export the submissions again",
            path.file_name().unwrap_or_default().display()
        ))
    })
}

fn uploads_in(text: &str) -> Result<Vec<Upload>, yaml_serde::Error> {
    let submissions: BTreeMap<String, Submission> = yaml_serde::from_str(text)?;
    let mut uploads = Vec::new();
    for (folder, Submission { submitters, created_at }) in submissions {
        let senders: Vec<Student> = submitters.into_iter().flatten().map(student).collect();
        if senders.is_empty() {
            continue;
        }
        let time = created_at.get("utc").unwrap_or(&created_at).as_str();
        uploads.push(Upload {
            file_name: printable(folder.as_bytes()),
            senders,
            time: time.map(|time| printable(time.as_bytes())),
            ..Upload::default()
        });
    }
    Ok(uploads)
}

fn student(submitter: Submitter) -> Student {
    let text = |value: Option<String>| printable(value.unwrap_or_default().as_bytes());
    let mut student = Student {
        name: text(submitter.name),
        number: text(submitter.sid),
        email: text(submitter.email),
        ..Student::default()
    };
    if student.name.is_empty() {
        student.name = student.id().into();
    }
    student
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn anchors_tags_and_folded_lines_are_read_as_ruby_writes_them() {
        let text = r#"---
submission_1:
  :submitters:
  - &kim
    :name: "Kim Zo\xEB
      Roe"
    :sid: 0190
    :email:
  :created_at: !ruby/object:ActiveSupport::TimeWithZone
    utc: &1 2027-03-01 23:00:00.000000000 Z
    time: *1
  :results:
    output: 'ends with a line feed

'
submission_2:
  :submitters:
  - *kim
  - :sid: 12345
  :created_at: *1
submission_3:
  :submitters: []
"#;
        let uploads = uploads_in(text).unwrap();
        let senders = |upload: &Upload| -> Vec<String> {
            upload
                .senders
                .iter()
                .map(|it| format!("{}|{}|{}", it.name, it.number, it.email))
                .collect()
        };
        assert_eq!(uploads.len(), 2);
        assert_eq!(senders(&uploads[0]), ["Kim Zoë Roe|0190|"]);
        assert_eq!(senders(&uploads[1]), ["Kim Zoë Roe|0190|", "12345|12345|"]);
        for upload in uploads {
            assert_eq!(upload.time.as_deref(), Some("2027-03-01 23:00:00.000000000 Z"));
        }
    }
}
