//! How a file is opened.

use std::io::{self, ErrorKind};
use std::path::Path;

use orrery_kernel::Flags;

use super::{File, call};

/// Like `tokio::fs::OpenOptions`.
#[derive(Clone, Debug, Default)]
pub struct OpenOptions {
    flags: Flags,
}

macro_rules! flags {
    ($($name:ident $about:literal)*) => {$(
        #[doc = $about]
        pub const fn $name(&mut self, $name: bool) -> &mut Self {
            self.flags.$name = $name;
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
        direct_io "Requires offsets and lengths to be multiples of 512, as `O_DIRECT` does. Writes still need a sync."
    }

    /// Sets the permissions of a new file. The umask is `0o022`.
    pub fn mode(&mut self, mode: u32) -> &mut Self {
        self.flags.mode = Some(mode);
        self
    }

    /// Adds flags of `open`, such as `O_NOFOLLOW`. With `O_SYNC`, each write blocks the node until it is durable.
    #[cfg(unix)]
    pub fn custom_flags(&mut self, flags: i32) -> &mut Self {
        self.flags.add(flags);
        self
    }

    /// Opens a file. A folder can be opened for reading, in order to sync it.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let Flags { read, write, append, truncate, create, create_new, .. } = self.flags;
        let only_reads = read && !(create || create_new || truncate);
        if !(write || append || only_reads) || append && truncate && !create_new {
            return Err(ErrorKind::InvalidInput.into());
        }
        let flags = Flags { write: write || append, ..self.flags };
        call(path.as_ref(), |kernel, at| kernel.open(at, flags)).await.map(File::new)
    }
}
