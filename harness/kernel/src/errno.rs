//! The errors of system calls. On Linux they have its numbers, and elsewhere only a kind.

use std::io;

macro_rules! errors {
    ($($name:ident $number:ident $kind:ident,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Errno {
            $($name,)*
        }

        impl From<Errno> for io::Error {
            fn from(errno: Errno) -> Self {
                match errno {$(
                    #[cfg(target_os = "linux")]
                    Errno::$name => Self::from_raw_os_error(libc::$number),
                    #[cfg(not(target_os = "linux"))]
                    Errno::$name => io::ErrorKind::$kind.into(),
                )*}
            }
        }
    };
}

errors! {
    Aborted ECONNABORTED ConnectionAborted,
    AddressInUse EADDRINUSE AddrInUse,
    BadDescriptor EBADF PermissionDenied,
    BrokenPipe EPIPE BrokenPipe,
    Busy EBUSY ResourceBusy,
    Cancelled ECANCELED Interrupted,
    Connected EISCONN InvalidInput,
    CrossDevice EXDEV CrossesDevices,
    Denied EACCES PermissionDenied,
    DiskFailed EIO Other,
    DiskFull ENOSPC StorageFull,
    Exists EEXIST AlreadyExists,
    Family EAFNOSUPPORT InvalidInput,
    FileTooLarge EFBIG FileTooLarge,
    Invalid EINVAL InvalidInput,
    IsFolder EISDIR IsADirectory,
    Loop ELOOP InvalidInput,
    MessageTooLong EMSGSIZE InvalidInput,
    NameTooLong ENAMETOOLONG InvalidFilename,
    NoDestination EDESTADDRREQ NotConnected,
    NotConnected ENOTCONN NotConnected,
    NotEmpty ENOTEMPTY DirectoryNotEmpty,
    NotFolder ENOTDIR NotADirectory,
    NotFound ENOENT NotFound,
    NotPermitted EPERM PermissionDenied,
    NotSocket ENOTSOCK InvalidInput,
    Refused ECONNREFUSED ConnectionRefused,
    Reset ECONNRESET ConnectionReset,
    SocketType ESOCKTNOSUPPORT Unsupported,
    TimedOut ETIMEDOUT TimedOut,
    WouldBlock EAGAIN WouldBlock,
    WrongType EPROTOTYPE InvalidInput,
}

impl Errno {
    pub fn fail<T>(self) -> io::Result<T> {
        Err(self.into())
    }
}
