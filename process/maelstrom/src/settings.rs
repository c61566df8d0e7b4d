//! The settings of a test.

use crate::{Topology, Workload, isolation};

pub(crate) const BILLION: u64 = 1_000_000_000;
/// The limit on settings that determine the size of a request.
const MAX_PER_REQUEST: u32 = 1_000;

/// A workload with its settings. A workload ignores the settings that do not apply to it.
#[derive(Clone, Debug)]
pub struct Test {
    /// The workload.
    pub workload: Workload,
    /// The number of nodes.
    pub nodes: u32,
    /// The number of clients that generate requests.
    pub clients: u32,
    /// The neighbors that `broadcast` suggests.
    pub topology: Topology,
    /// How many keys are in use at a time.
    pub key_count: Option<u32>,
    /// The largest number of steps in a generated transaction.
    pub max_txn_length: Option<u32>,
    /// How many writes a key gets on average before it is retired.
    pub max_writes_per_key: Option<u32>,
    /// The models that transactions must satisfy. Empty means `strict-serializable`.
    pub consistency_models: Vec<String>,
    /// The share of the ended operations that must succeed, in parts per billion.
    pub availability_ppb: Option<u64>,
    /// How long replicas may take to converge, in nanoseconds.
    pub settle: u64,
    /// Whether Maelstrom's own rules apply.
    pub as_maelstrom: bool,
}

impl Test {
    /// Returns a strict test with one client per node and 10 s to settle.
    pub fn new(workload: Workload, nodes: u32) -> Self {
        Self {
            workload,
            nodes,
            clients: nodes,
            topology: Topology::default(),
            key_count: None,
            max_txn_length: None,
            max_writes_per_key: None,
            consistency_models: Vec::new(),
            availability_ppb: None,
            settle: 10 * BILLION,
            as_maelstrom: false,
        }
    }

    /// Checks the settings.
    ///
    /// # Errors
    /// Returns a message that describes the error and what was expected.
    pub fn validate(&self) -> Result<(), String> {
        for (name, value, most) in [
            ("nodes", Some(self.nodes), u32::MAX),
            ("key_count", self.key_count, MAX_PER_REQUEST),
            ("max_txn_length", self.max_txn_length, MAX_PER_REQUEST),
            ("max_writes_per_key", self.max_writes_per_key, u32::MAX),
        ] {
            match value {
                Some(0) => return Err(format!("`{name}` is 0: use at least 1")),
                Some(value) if value > most => {
                    return Err(format!("`{name}` is {value}: use at most {most}"));
                }
                _ => {}
            }
        }
        if self.availability_ppb > Some(BILLION) {
            return Err("`availability` is above 1: use a share from 0 to 1".to_owned());
        }
        if self.settle == 0 {
            return Err("`settle` is 0: give replicas time to converge, such as 10s".to_owned());
        }
        self.consistency_models.iter().try_for_each(|model| isolation::level(model).map(drop))
    }
}
