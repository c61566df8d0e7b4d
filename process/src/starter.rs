//! The files that `orrery new node` writes: a library, a node that uses it, and a scenario. Also those of `orrery new server`.

use serde_json::json;

/// A key-value server on sockets, in Python.
pub const STORE_SERVER: &str = include_str!("../servers/store/server.py");
/// Its client, for the protocol `linux`.
pub const STORE_CLIENT: &str = include_str!("../servers/store/client.py");

/// Both with a scenario, each after its path.
pub const STORE: [(&str, &str); 3] = [
    ("server.py", STORE_SERVER),
    ("client.py", STORE_CLIENT),
    (Starter::SCENARIO, include_str!("../servers/store/scenario.toml")),
];

/// The same for an installed Redis with Sentinel.
pub const REDIS: [(&str, &str); 3] = [
    ("node.sh", include_str!("../servers/redis/node.sh")),
    ("client.py", include_str!("../servers/redis/client.py")),
    (Starter::SCENARIO, include_str!("../servers/redis/scenario.toml")),
];

/// The same for an installed PostgreSQL with a replica.
pub const POSTGRES: &[(&str, &str)] = &[
    ("node.sh", include_str!("../servers/postgres/node.sh")),
    ("settings.conf", include_str!("../servers/postgres/settings.conf")),
    ("client.py", include_str!("../servers/postgres/client.py")),
    (Starter::SCENARIO, include_str!("../servers/postgres/scenario.toml")),
];

/// A node to start from, in one language.
#[derive(Clone, Copy, Debug)]
pub struct Starter {
    /// The shell command that builds it in its folder, if it needs one.
    pub build: Option<&'static str>,
    /// The command that runs it in its folder.
    pub command: &'static str,
    sources: &'static [(&'static str, &'static str)],
}

impl Starter {
    /// The name of its scenario file.
    pub const SCENARIO: &str = "scenario.toml";

    /// For Python 3.8 and later.
    pub const PYTHON: Self = Self {
        build: None,
        command: "python3 node.py",
        sources: &[
            ("node.py", include_str!("../libraries/python/broadcast.py")),
            ("orrery.py", include_str!("../libraries/python/orrery.py")),
        ],
    };

    /// For Java 11 and later.
    pub const JAVA: Self = Self {
        build: Some("javac -d classes *.java"),
        command: "java -cp ./classes Broadcast",
        sources: &[
            ("Broadcast.java", include_str!("../libraries/java/Broadcast.java")),
            ("Node.java", include_str!("../libraries/java/Node.java")),
        ],
    };

    /// For Go 1.19 and later.
    pub const GO: Self = Self {
        build: Some("go build"),
        command: "./node",
        sources: &[
            ("main.go", include_str!("../libraries/go/broadcast/main.go")),
            ("orrery/orrery.go", include_str!("../libraries/go/orrery/orrery.go")),
            ("go.mod", include_str!("../libraries/go/go.mod")),
        ],
    };

    /// For Rust 1.81 and later.
    pub const RUST: Self = Self {
        build: Some("rustc --edition 2021 -C opt-level=1 -o node src/main.rs"),
        command: "./node",
        sources: &[
            ("src/main.rs", include_str!("../libraries/rust/src/broadcast.rs")),
            ("src/orrery.rs", include_str!("../libraries/rust/src/orrery.rs")),
            // For editors and clippy. The empty workspace keeps it out of any enclosing one.
            ("Cargo.toml", "[package]\nname = \"node\"\nedition = \"2021\"\n\n[workspace]\n"),
        ],
    };

    /// All files, each with its path in the folder and its text.
    pub fn files(&self) -> Vec<(&'static str, String)> {
        let scenario =
            include_str!("starter.toml").replace("\"COMMAND\"", &json!(self.command).to_string());
        let sources = self.sources.iter().map(|(path, text)| (*path, String::from(*text)));
        sources.chain([(Self::SCENARIO, scenario)]).collect()
    }
}
