//! The paths by which a course file names its own assignments. Relative ones stay right when the whole course is moved or copied.

use std::io;
use std::path::{Component, Path};

use crate::Assignment;
use crate::assignment::MANIFEST;

/// The path from the `course`'s folder to an `assignment`. It is absolute if only the root contains both.
pub(super) fn relative(assignment: &Path, course: &Path) -> io::Result<String> {
    let assignment = dunce::canonicalize(assignment)?;
    let course = dunce::canonicalize(course)?;
    let pairs = assignment.components().zip(course.components());
    let shared: Vec<_> = pairs.take_while(|(one, other)| one == other).collect();
    if !shared.iter().any(|(name, _)| matches!(name, Component::Normal(_))) {
        return Ok(assignment.display().to_string());
    }
    let up = course.components().skip(shared.len()).map(|_| "..".into());
    let down = assignment.iter().skip(shared.len()).map(|name| name.to_string_lossy());
    let path = up.chain(down).collect::<Vec<_>>().join("/");
    if path.is_empty() || Assignment::builtin_names().contains(&path.as_str()) {
        return Ok(format!("./{path}"));
    }
    Ok(path)
}

/// Says so if an absolute `path` leads nowhere, or past an assignment of that name in or beside the `course`'s folder.
pub(super) fn doubt(path: &Path, course: &Path) -> Option<String> {
    if !path.is_absolute() {
        return None;
    }
    let shown = path.display();
    let names: Vec<_> = path.iter().skip(1).map(|name| name.to_string_lossy()).collect();
    let suffixes = (0..names.len()).map(|start| names[start..].join("/"));
    let mut nearby = suffixes.flat_map(|suffix| [format!("./{suffix}"), format!("../{suffix}")]);
    let nearby = nearby.find(|near| course.join(near).join(MANIFEST).is_file());
    match nearby {
        Some(near) if !path.is_dir() => {
            Some(format!("there is no folder {shown}, so the course has moved: write \"{near}\""))
        }
        Some(near) if course.join(&near).canonicalize().ok() != path.canonicalize().ok() => {
            Some(format!(
                "the course takes its assignment from {shown}, and not from {near}. If it is a copy, write \"{near}\" in the course file"
            ))
        }
        None if !path.is_dir() => Some(format!(
            "there is no folder {shown}. If the course has moved, write the path from the course file to the assignment"
        )),
        _ => None,
    }
}
