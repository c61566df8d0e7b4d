//! Finds the files of the lab.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use orrery_run::files::{NewFiles, write_file};
use orrery_run::text::shell_path;
use orrery_scenarios::{installed_folder, local_sources};

use crate::environment;

/// The variable that names a site in another place.
const VARIABLE: &str = "ORRERY_SITE_FOLDER";

/// The files of the site, by their paths in an address. Only these are served, so a request never becomes a path on the disk.
pub(super) struct Site {
    folder: PathBuf,
    files: BTreeMap<String, PathBuf>,
}

impl Site {
    pub(super) fn find() -> Result<Self, String> {
        let folder = folder()?;
        let unreadable = |error| format!("cannot read {}: {error}", folder.display());
        let mut files = BTreeMap::new();
        list(&folder, "", &mut files).map_err(unreadable)?;
        Ok(Self { folder: folder.canonicalize().map_err(unreadable)?, files })
    }

    pub(super) fn file(&self, name: &str) -> Option<&Path> {
        self.files.get(name).map(PathBuf::as_path)
    }

    /// Copies the files into a folder that is new, empty, or an earlier copy. Returns their number.
    pub(super) fn copy_to(&self, out: &Path) -> Result<usize, String> {
        let shown = out.display();
        if out.canonicalize().is_ok_and(|out| out == self.folder) {
            return Err(format!("{shown} is the site itself: name another folder"));
        }
        let mut present = fs::read_dir(out).into_iter().flatten().flatten();
        if !is_site(out) && present.any(|entry| !is_hidden(&entry)) {
            return Err(format!("{shown} has other files: name a new or empty folder"));
        }
        // Half of a first copy would count as other files in the next attempt.
        let mut new = NewFiles::default();
        for (name, from) in &self.files {
            let to = out.join(name);
            let written = fs::read(from).and_then(|content| {
                if to.exists() { write_file(&to, content) } else { new.write(&to, content) }
            });
            written.map_err(|error| format!("cannot write {}: {error}", to.display()))?;
        }
        new.keep();
        Ok(self.files.len())
    }
}

fn is_site(folder: &Path) -> bool {
    ["index.html", "lab.wasm.gz"].iter().all(|name| folder.join(name).is_file())
}

fn is_hidden(entry: &fs::DirEntry) -> bool {
    entry.file_name().as_encoded_bytes().starts_with(b".")
}

/// The folder of the site, or how to get one.
fn folder() -> Result<PathBuf, String> {
    if let Some(named) = environment::variable(VARIABLE).filter(|named| !named.is_empty()) {
        if !is_site(Path::new(&named)) {
            let folder = shell_path(&named);
            return Err(format!(
                "{VARIABLE} names a folder without the lab: `packaging/site {folder}` builds it"
            ));
        }
        return Ok(named.into());
    }
    let why = match installed_folder().map(|folder| folder.join("site")) {
        Ok(site) if is_site(&site) => return Ok(site),
        Ok(site) => format!("{} is incomplete. Install the package again.", site.display()),
        Err(why) => why,
    };
    let Some(sources) = local_sources() else {
        return Err(format!(
            "the lab for browsers is missing: {why}\n\
             Or build it in a clone with `packaging/site FOLDER`, and set {VARIABLE}."
        ));
    };
    let built = sources.with_file_name("dist").join("site");
    if !is_site(&built) {
        return Err(format!(
            "the lab for browsers is not built. This command builds it, with Node.js 20:\n  {}",
            shell_path(sources.with_file_name(".ci").join("site"))
        ));
    }
    Ok(built)
}

/// Adds the files below `folder`, except hidden ones and symbolic links.
fn list(folder: &Path, prefix: &str, files: &mut BTreeMap<String, PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if is_hidden(&entry) {
            continue;
        }
        let name = format!("{prefix}{}", entry.file_name().display());
        let kind = entry.file_type()?;
        if kind.is_dir() {
            list(&entry.path(), &format!("{name}/"), files)?;
        } else if kind.is_file() {
            files.insert(name, entry.path());
        }
    }
    Ok(())
}
