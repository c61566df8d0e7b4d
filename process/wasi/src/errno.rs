//! The errors of system calls.

use crate::system::Interruption::{self, Errno};

pub(crate) const AGAIN: Interruption = Errno(6);
pub(crate) const BADF: Interruption = Errno(8);
pub(crate) const EXIST: Interruption = Errno(20);
pub(crate) const FAULT: Interruption = Errno(21);
pub(crate) const INVAL: Interruption = Errno(28);
pub(crate) const ISDIR: Interruption = Errno(31);
pub(crate) const NAMETOOLONG: Interruption = Errno(37);
pub(crate) const NOENT: Interruption = Errno(44);
pub(crate) const NOSPC: Interruption = Errno(51);
pub(crate) const NOSYS: Interruption = Errno(52);
pub(crate) const NOTDIR: Interruption = Errno(54);
pub(crate) const NOTEMPTY: Interruption = Errno(55);
pub(crate) const SPIPE: Interruption = Errno(70);
