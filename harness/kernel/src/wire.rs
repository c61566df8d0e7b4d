//! What the engine carries between nodes, and keeps on their disks.

use std::fmt;
use std::marker::PhantomData;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use orrery_sim::{Data, Protocol};
use serde::{Serialize, Serializer};

/// The protocol of programs with this configuration, these operations and these outputs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wire<C, I, O>(PhantomData<(C, I, O)>);

impl<C: Data, I: Data, O: Data> Protocol for Wire<C, I, O> {
    type Config = C;
    type Message = Packet;
    type Timer = Wake;
    type Record = Record;
    type Note = ();
    type Operation = I;
    type Output = O;
}

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Wake {
    /// It is due when the program's next one is.
    Wake,
    /// The plan has asked the programs to end.
    Terminate,
    /// Their time for that is over.
    Kill,
}

/// A message between nodes. Offsets count the bytes of a flow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Packet {
    Connect {
        flow: Flow,
    },
    Accept {
        flow: Flow,
    },
    Data {
        flow: Flow,
        offset: u64,
        bytes: Bytes,
    },
    /// The sender's program has read up to `offset`.
    Window {
        flow: Flow,
        offset: u64,
    },
    /// The flow ends at `offset`.
    Close {
        flow: Flow,
        offset: u64,
    },
    Reset {
        flow: Scope,
    },
    Datagram {
        from: u16,
        to: u16,
        bytes: Payload,
    },
}

impl Packet {
    pub const fn is_datagram(&self) -> bool {
        matches!(self, Self::Datagram { .. } | Self::Reset { flow: Scope::Port { .. } })
    }

    /// A number for its stream, among those on its link.
    pub fn stream(&self) -> Option<u64> {
        match self {
            Self::Connect { flow }
            | Self::Accept { flow }
            | Self::Data { flow, .. }
            | Self::Window { flow, .. }
            | Self::Close { flow, .. }
            | Self::Reset { flow: Scope::Stream(flow) } => {
                Some(u64::from(flow.stream.1) << 1 | u64::from(flow.to_server))
            }
            Self::Reset { .. } | Self::Datagram { .. } => None,
        }
    }
}

/// What is gone at the sender of a reset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Scope {
    /// The streams from before the connection between the two nodes broke.
    Interrupted,
    /// The UDP socket to which the port `sender` has sent a datagram.
    Port { closed: u16, sender: u16 },
    /// The processes of the start with this restart count.
    Start(u32),
    #[serde(untagged)]
    Stream(Flow),
}

/// What a datagram carries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Payload {
    Unicast(Bytes),
    /// For a multicast group, or the broadcast address.
    Group {
        group: IpAddr,
        bytes: Bytes,
    },
}

impl Payload {
    pub const fn new(group: Option<IpAddr>, bytes: Bytes) -> Self {
        match group {
            Some(group) => Self::Group { group, bytes },
            None => Self::Unicast(bytes),
        }
    }

    pub const fn group(&self) -> Option<IpAddr> {
        if let Self::Group { group, .. } = self { Some(*group) } else { None }
    }

    pub fn bytes(&self) -> &[u8] {
        let (Self::Unicast(bytes) | Self::Group { bytes, .. }) = self;
        &bytes.0
    }
}

/// One direction of a TCP stream between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Flow {
    /// The listener's port.
    pub port: u16,
    pub client_port: u16,
    /// The restart count of the node that connected, and how many streams it had opened since.
    pub stream: (u32, u32),
    pub to_server: bool,
}

impl Flow {
    pub const fn reversed(self) -> Self {
        Self { to_server: !self.to_server, ..self }
    }
}

/// A change to a node's disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// A record of the program's journal.
    Entry(Bytes),
    CreateDir {
        path: String,
    },
    Create {
        file: Item,
    },
    Rename {
        from: String,
        to: String,
    },
    Remove {
        path: String,
    },
    Write {
        file: Inode,
        offset: u64,
        bytes: Arc<Bytes>,
    },
    Resize {
        file: Inode,
        length: u64,
    },
    /// The program asked to sync this file or folder.
    Flush {
        file: Inode,
    },
    /// It asked to sync only the pages with these bytes.
    FlushRange {
        file: Inode,
        offset: u64,
        length: u64,
    },
    /// The kernel has written old changes by itself, at this time of the wall clock.
    WriteBack {
        #[serde(skip)]
        time: Duration,
    },
    /// The program has closed a file that it had truncated to nothing and written again.
    Close {
        file: Inode,
    },
}

impl Record {
    /// Whether it changes nothing, and only makes changes durable.
    pub const fn is_sync(&self) -> bool {
        matches!(
            self,
            Self::Flush { .. }
                | Self::FlushRange { .. }
                | Self::WriteBack { .. }
                | Self::Close { .. }
        )
    }

    /// A path of the file or folder that it concerns.
    pub fn path(&self) -> Option<&str> {
        match self {
            Self::Entry(_) | Self::WriteBack { .. } => None,
            Self::CreateDir { path } | Self::Remove { path } | Self::Rename { to: path, .. } => {
                Some(path)
            }
            Self::Write { file, .. }
            | Self::Resize { file, .. }
            | Self::Close { file }
            | Self::Flush { file }
            | Self::FlushRange { file, .. } => Some(&file.path),
            Self::Create { file } => match file {
                Item::FailedSync { .. } => None,
                Item::Folder { path, .. } | Item::RealFolder { path } | Item::Whiteout { path } => {
                    Some(path)
                }
                Item::Link { file, .. }
                | Item::Mode { file, .. }
                | Item::RealFile { file }
                | Item::RealLink { file, .. }
                | Item::Modified { file }
                | Item::File(file) => Some(&file.path),
            },
        }
    }
}

/// What [`Record::Create`] puts on the disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Item {
    /// A name for a symbolic link.
    Link { file: Inode, target: String },
    /// A folder with other permissions than the usual ones.
    Folder { path: String, mode: u32 },
    /// An empty copy of a real folder. It needs no sync, because the program has not created it.
    RealFolder { path: String },
    /// New permissions.
    Mode { file: Inode, mode: u32 },
    /// The mark that the [`Record::Flush`] so many records before this one has failed.
    FailedSync { distance: usize, drops_pages: bool },
    /// A name for the copy of a real file. It needs no sync either.
    RealFile { file: Inode },
    /// The same for a symbolic link.
    RealLink { file: Inode, target: String },
    /// Hides what is really at this path.
    Whiteout { path: String },
    /// A new time of modification.
    Modified { file: Inode },
    /// A name for a file.
    #[serde(untagged)]
    File(Inode),
}

/// A file, whatever its present name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Inode {
    /// `None` for a folder, which is known by its present path.
    pub number: Option<u64>,
    /// The path by which it was opened.
    pub path: String,
    /// The wall clock at the change.
    #[serde(skip)]
    pub time: Duration,
}

/// Bytes that people see as text with escapes.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Bytes(pub Vec<u8>);

impl fmt::Debug for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.0.escape_ascii())
    }
}

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            return serializer.serialize_bytes(&self.0);
        }
        match str::from_utf8(&self.0) {
            Ok(text) => serializer.serialize_str(text),
            Err(_) => serializer.collect_str(&self.0.escape_ascii()),
        }
    }
}
