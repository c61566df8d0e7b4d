//! The keys that have the names of the command line's options. `experiment` rewrites them before a document is read.

/// Each short key with its path in the document.
pub(crate) const KEYS: [(&str, &str); 4] = [
    ("duration", "stop_at"),
    ("latency", "link.latency"),
    ("loss", "link.loss"),
    ("clients", "clients.count"),
];

pub(crate) fn path_of(key: &str) -> Option<&'static str> {
    KEYS.iter().find(|(short, _)| *short == key).map(|(_, path)| *path)
}

/// The faults that have a short form, in the order in which they are planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Partition,
    Cut,
    Clock,
    Crash,
    Restart,
    Pause,
    Wipe,
    Loss,
    Latency,
}

impl Kind {
    /// The faults that name nodes.
    pub(crate) const OF_NODES: [Self; 7] = [
        Self::Partition,
        Self::Cut,
        Self::Clock,
        Self::Crash,
        Self::Restart,
        Self::Pause,
        Self::Wipe,
    ];

    /// Its key in files, and its option.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Partition => "partition",
            Self::Cut => "cut",
            Self::Clock => "clock",
            Self::Crash => "crash",
            Self::Restart => "restart",
            Self::Pause => "pause",
            Self::Wipe => "wipe",
            Self::Loss => "loss",
            Self::Latency => "latency",
        }
    }

    pub(crate) const fn example(self) -> &'static str {
        match self {
            Self::Partition => "n1,n2@2s..5s",
            Self::Cut => "n1-n2@2s..5s",
            Self::Clock => "n2:+10%@2s",
            Self::Crash | Self::Pause => "n1@2s..4s",
            Self::Restart | Self::Wipe => "n1@4s",
            Self::Loss => "50%@2s..5s",
            Self::Latency => "300ms@2s..5s",
        }
    }

    /// How to write faults in a file.
    pub(crate) fn help(kinds: &[Self]) -> String {
        let mut lines = vec![String::from(
            "write faults above the first [table], each as a text or a list of texts:",
        )];
        lines.extend(kinds.iter().map(|kind| format!("{} = \"{}\"", kind.word(), kind.example())));
        lines.join("\n")
    }
}
