// Monitors and registrations.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::nodes::{Sample, Server};
use super::sim::buggify::Site;
use super::sim::{Duration, EventTime, Monitor, NodeId, Registration, Step, Violation, WorldRef};

#[derive(Clone, Serialize)]
pub struct Watch;

impl Monitor<Server> for Watch {
    fn name(&self) -> &'static str {
        "Watch"
    }

    fn after(&mut self, step: &Step<Sample>, _world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let when: EventTime = step.when();
        let facts = vec![format!("at {when}")];
        Err(Violation { rule: "Watch", source: "a paper", facts, nodes: vec![NodeId(1)] })
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Parameters;

pub struct Registered;

impl Registration for Registered {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "registered";
    const MOMENTS: &'static [&'static str] = &["become leader"];
    const ADMINISTRATIVE: &'static [&'static str] = &["Add"];
    const SITES: &'static [Site] = &[Site { name: "early", about: "a rare path" }];

    fn set_up(_parameters: &Parameters, nodes: u32) -> Result<Vec<bool>, String> {
        Ok(vec![true; nodes as usize])
    }

    fn message_lifetime(_parameters: &Parameters) -> Option<Duration> {
        None
    }
}
