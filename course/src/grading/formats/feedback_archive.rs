//! The zip file that returns the feedback on one assignment to a whole class, in one upload to Canvas or Moodle.

use std::collections::BTreeMap;

use super::page;
use crate::files::{self, Files};
use crate::grading::marks::Score;
use crate::grading::uploads::{Platform, Upload, name_of};
use crate::grading::{Entry, Marks};
use crate::submission::is_source;
use crate::zip;

const PAGE: &str = "marks.txt";

/// The entries of that file. `marks` are those of one assignment. A mark that is not final gets none.
pub(super) fn entries(marks: &Marks<'_>) -> Files {
    let mut pages: BTreeMap<String, Vec<Vec<u8>>> = BTreeMap::new();
    for cell in marks.students().values().flatten() {
        let Some(graded) = cell.graded else { continue };
        let is_final = matches!(marks.score(cell), Score::Points(_) | Score::Excused)
            && marks.dispute(graded).is_none()
            && !marks.waits_for_lateness(cell)
            && graded.entry.doubt.is_none();
        if !is_final {
            continue;
        }
        let page = page::single_page(marks, cell);
        let entry = for_canvas(&graded.entry, &page).or_else(|| for_moodle(&graded.entry, &page));
        if let Some((name, content)) = entry {
            pages.entry(name).or_default().push(content);
        }
    }
    // Canvas shows a group one file, and no member may see the deduction of another.
    pages.retain(|_, all| all.iter().all(|page| *page == all[0]));
    pages.into_iter().map(|(name, mut all)| (name, all.remove(0))).collect()
}

/// Canvas takes the IDs of the user and of one of their files from the name. It shows the feedback under the name of that file,
/// so the content must be of the same type. See `infer_comment_context_from_filename` in its model of an assignment.
fn for_canvas(entry: &Entry<'_>, page: &str) -> Option<(String, Vec<u8>)> {
    let uploads = || entry.uploads.iter().filter(|upload| upload.platform == Platform::Canvas);
    if let Some(text) = uploads().find(|upload| is_source(&upload.file_name)) {
        return Some((name_of(&text.path), page.into()));
    }
    let is_zip = |upload: &&Upload| files::has_extension(&upload.file_name, &["zip"]);
    let archive = zip::pack(&files::of_texts(&[(PAGE, page)]));
    Some((name_of(&uploads().find(is_zip)?.path), archive))
}

/// Moodle splits the name at its first four underscores, and takes the second part for the number of a participant.
/// See `is_valid_filename_for_import` in its `mod/assign/feedback/file/importziplib.php`.
fn for_moodle(entry: &Entry<'_>, page: &str) -> Option<(String, Vec<u8>)> {
    let uploads = entry.uploads.iter().filter(|upload| upload.platform == Platform::Moodle);
    // The upload of a group has the group's number, and its senders have their own.
    let sender = uploads.flat_map(|upload| &upload.senders).find(|sender| {
        let students = entry.roster.candidates(sender);
        !sender.participant.is_empty() && students.iter().any(|it| it.name == entry.student)
    })?;
    let name = sender.name.replace(|letter: char| !letter.is_alphanumeric(), " ");
    let name = format!("{}_{}_assignsubmission_file_{PAGE}", name.trim(), sender.participant);
    Some((name, page.into()))
}
