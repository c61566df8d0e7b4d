//! How a file is opened.

use std::io::{self, ErrorKind};
use std::path::Path;

use super::tree::{Entry, error};
use super::{File, call, change};
use crate::kernel::Kernel;
use crate::wire::{Inode, Record};

/// Like `tokio::fs::OpenOptions`.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are the flags of `open`")]
pub struct OpenOptions {
    pub(super) read: bool,
    write: bool,
    pub(super) append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

macro_rules! flags {
    ($($name:ident $about:literal)*) => {$(
        #[doc = $about]
        pub const fn $name(&mut self, $name: bool) -> &mut Self {
            self.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    /// With all options off.
    pub fn new() -> Self {
        Self::default()
    }

    flags! {
        read "Allows reading."
        write "Allows writing."
        append "Allows writing, always at the end."
        truncate "Empties a file that exists."
        create "Creates the file if it does not exist."
        create_new "Creates the file, and fails if it exists."
    }

    /// Opens a file. A folder can be opened for reading, in order to sync it.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        call(path.as_ref(), |kernel, path| {
            Ok(File::new(self.find(kernel, &path)?, path, self.clone()))
        })
        .await
    }

    pub(super) const fn writes(&self) -> bool {
        self.write || self.append
    }

    /// What `path` names, after it was created or emptied.
    fn find(&self, kernel: &mut Kernel, path: &str) -> io::Result<Entry> {
        let creates = self.create || self.create_new;
        let only_reads = self.read && !creates && !self.truncate;
        if !(self.writes() || only_reads) || self.append && self.truncate && !self.create_new {
            return Err(error(ErrorKind::InvalidInput, path));
        }
        let inode = |number| Inode { number, path: path.to_string() };
        match kernel.tree.entry(path) {
            Ok(_) if self.create_new => Err(error(ErrorKind::AlreadyExists, path)),
            Ok(Entry::Folder) if self.writes() => Err(error(ErrorKind::IsADirectory, path)),
            Ok(Entry::File(number)) if self.truncate => {
                change(kernel, Record::Resize { file: inode(number), length: 0 });
                Ok(Entry::File(number))
            }
            Err(_) if creates => {
                kernel.tree.expect_parent(path)?;
                let number = kernel.tree.unused_number();
                change(kernel, Record::Create { file: inode(number) });
                Ok(Entry::File(number))
            }
            found => found,
        }
    }
}
