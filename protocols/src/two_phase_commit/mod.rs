//! Plain two-phase commit: `n1` coordinates one transaction, which commits at all sites or at none.
//!
//! `rules.rs` is the whole protocol. Read it beside §7.4 of P. A. Bernstein, V. Hadzilacos and N. Goodman, *Concurrency
//! Control and Recovery in Database Systems*, 1987, cited as BHG. A commit with *N* participants takes 3*N* messages in
//! three rounds. [`crate::commit`] adds clients, accounts, locks and variants.

mod base;
mod bugs;
mod figure;
mod invariants;
mod rules;
mod units;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Statistic};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, protocol};

use crate::shared::kit::{check_durations, check_nodes, require};

use rules::{Message, Record, Site, Timeout};

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TwoPhaseCommit;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Parameters {
    /// The sites that vote No. All others vote Yes.
    pub vote_no: Vec<NodeId>,
    /// Another name for `vote_no`. The sites of both lists vote No.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub votes_no: Vec<NodeId>,
    /// How long a site waits for a message. Any positive time is safe.
    pub timeout: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { vote_no: vec![], votes_no: vec![], timeout: Duration::from_millis(200) }
    }
}

protocol!(TwoPhaseCommit {
    Config = Parameters,
    Message = Message,
    Timer = Timeout,
    Record = Record,
});

impl Registration for TwoPhaseCommit {
    type Node = Site;
    type Parameters = Parameters;

    const NAME: &'static str = "two-phase-commit";
    const SUMMARY: &'static str =
        "plain two-phase commit of one transaction (Bernstein, Hadzilacos and Goodman 1987)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["initial", "collecting", "uncertain", "deciding", "committed", "aborted"],
        messages: Message::VARIANTS,
        timers: &["Timeout"],
        ..Vocabulary::EMPTY
    });
    const BASE: Option<&'static Base> = Some(&base::BASE);
    const BUGS: &'static [Bug] = &[bugs::T20, bugs::T21, bugs::T22];
    const PROBES: &'static [&'static str] = &["both-uncertain"];
    const STATISTICS: &'static [Statistic] = &[];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("AC1 Agreement", "All sites that decide reach the same decision."),
        ("AC2 Irrevocable", "No site reverses its decision."),
        ("AC3 Unanimity", "The transaction commits only if every site has voted Yes."),
        ("Journal Assertions", "A site logs its vote or its decision before it sends it."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        require(2 <= nodes, "the coordinator needs a participant: use 2 or more nodes")?;
        require(
            Duration::ZERO < parameters.timeout,
            "`timeout` is 0s: it needs a positive time, such as `200ms`",
        )?;
        check_durations(&[("timeout", parameters.timeout)])?;
        check_nodes("vote_no", &parameters.vote_no, nodes)?;
        check_nodes("votes_no", &parameters.votes_no, nodes)?;
        let mut config = parameters.clone();
        config.vote_no.append(&mut config.votes_no);
        Ok(vec![config; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Site>>> {
        invariants::all()
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        let families = Family::CRASH_RECOVERY.to_vec();
        FaultModel { families, down_at_most: nodes, drift_ppb: 100_000_000, bears_harsh: false }
    }

    /// AC5 promises a decision only when all failures are repaired.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
