//! A protocol without code, for tests of the format alone.

use orrery_sim::ledger::Family;
use std::sync::Arc;

use orrery_harness::{Case, Registry, Subject, defined};
use orrery_run::protocol::Definition;
use orrery_scenarios::{Override, Scenario, ScenarioErrors};
use orrery_sim::buggify::Site;
use orrery_sim::client::Generator;
use orrery_sim::registration::{FaultModel, Statistic, Workload};
use orrery_sim::{
    Bug, Context, Difficulty, DurationRange, Monitor, Monitors, Node, NodeId, Panel, Start, Step,
    Violation, WorldRef, protocol,
};
use serde::Serialize;
use serde_json::{Value as Json, json};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Silence;

protocol!(Silence { Config = (), Message = () });

#[derive(Clone, Serialize)]
struct Idle;

impl Node for Idle {
    type Protocol = Silence;

    fn on_start(_start: Start<'_, Silence>, _ctx: &mut Context<'_, Silence>) -> Self {
        Self
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Silence>) {}
}

#[derive(Clone, Serialize)]
struct Named(&'static str);

impl Monitor<Idle> for Named {
    fn name(&self) -> &'static str {
        self.0
    }

    fn after(
        &mut self,
        _step: &Step<Silence>,
        _world: WorldRef<'_, Idle>,
    ) -> Result<(), Violation> {
        Ok(())
    }
}

struct Paper {
    name: &'static str,
    parameters: Json,
}

/// A protocol with some names of Raft, whose nodes do nothing.
pub(crate) fn paper(name: &'static str) -> Subject {
    let parameters = json!({ "election_timeout": "150ms..300ms", "heartbeat": "50ms" });
    defined::<Idle>(Arc::new(Paper { name, parameters }))
}

const BUGS: &[Bug] = &[Bug {
    id: "R1",
    summary: "",
    breaks: &[],
    source: "",
    difficulty: Difficulty::Hard,
    found_by: &[],
}];

impl Definition<Idle> for Paper {
    fn name(&self) -> &'static str {
        self.name
    }
    fn summary(&self) -> &'static str {
        "Raft on paper"
    }
    fn bugs(&self) -> &'static [Bug] {
        BUGS
    }
    fn probes(&self) -> &'static [&'static str] {
        &["elected twice"]
    }
    fn sites(&self) -> &'static [Site] {
        &[Site { name: "early-snapshot", about: "" }]
    }
    fn statistics(&self) -> &'static [Statistic] {
        &[Statistic { name: "election_time", scale: 1, unit: "", about: "" }]
    }
    fn monitors(&self, _nodes: u32) -> Box<dyn Panel<Idle>> {
        let monitors = ["Election Safety", "Log Matching"]
            .map(|name| Box::new(Named(name)) as Box<dyn Monitor<Idle>>);
        Box::new(monitors.into_iter().collect::<Monitors<Idle>>())
    }
    fn parameters(&self) -> Result<Json, String> {
        Ok(self.parameters.clone())
    }
    fn parameters_schema(&self) -> Json {
        json!({ "type": "object", "properties": { "election_timeout": {}, "heartbeat": {} } })
    }
    fn with(&self, parameters: &Json) -> Result<Arc<dyn Definition<Idle>>, String> {
        let mut complete = self.parameters.clone();
        for (key, value) in parameters.as_object().into_iter().flatten() {
            if complete.get(key).is_none() {
                return Err(format!("unknown field `{key}`"));
            }
            if key == "election_timeout" {
                value.as_str().unwrap_or_default().parse::<DurationRange>()?;
            }
            complete[key] = value.clone();
        }
        Ok(Arc::new(Self { name: self.name, parameters: complete }))
    }
    fn operation(&self, operation: &Json) -> Result<(), String> {
        let is_known = operation.get("Put").is_some() || operation.get("Get").is_some();
        is_known
            .then_some(())
            .ok_or_else(|| "this is not an operation: write `Put` or `Get`".into())
    }
    fn generator(&self, workload: &Workload) -> Result<Generator<()>, String> {
        match workload.mix.keys().find(|key| !["put", "get", "cas"].contains(&key.as_str())) {
            None => Ok(Arc::new(|_, _, _| None)),
            Some(key) => Err(format!("there is no operation `{key}`: there are put, get and cas")),
        }
    }
    fn set_up(&self, nodes: u32) -> Result<Vec<()>, String> {
        Ok(vec![(); nodes as usize])
    }
    fn fault_model(&self, nodes: u32) -> FaultModel {
        let families = Family::ALL.to_vec();
        FaultModel { families, down_at_most: nodes, drift_ppb: 0, bears_harsh: false }
    }
    fn is_core(&self, _nodes: u32, _set: &[NodeId]) -> bool {
        true
    }
}

pub(crate) fn registry() -> Registry {
    Registry::default().with(paper("raft"))
}

/// The case of a text with `--set` of each of `set`.
pub(crate) fn case_of(text: &str, set: &[&str]) -> Result<Case, ScenarioErrors> {
    let overrides: Vec<Override> = set.iter().map(|text| text.parse().unwrap()).collect();
    Scenario::from_text("x.toml", text)?.case(&registry(), None, &overrides, &[])
}

/// A scenario of five nodes. `rest` begins on line 6, after the keys that every scenario needs.
pub(crate) fn scenario(rest: &str) -> String {
    format!("format = 1\ntitle = \"t\"\nprotocol = \"raft\"\nnodes = 5\nstop_at = \"6s\"\n{rest}\n")
}

/// The errors of [`scenario`], as plain text.
pub(crate) fn errors(rest: &str) -> String {
    case_of(&scenario(rest), &[]).map(|_| ()).expect_err(rest).plain()
}
