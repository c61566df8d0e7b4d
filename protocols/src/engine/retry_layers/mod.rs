//! Retries in layers: each service retries the one below, so the cost of a failure multiplies.
//!
//! **Source:** Saltzer, Reed and Clark, *End-to-end arguments in system design*, ACM TOCS 2 (4), 1984, on help by lower
//! layers; Brooker, *Timeouts, retries, and backoff with jitter*, Amazon Builders' Library, 2019, on retries in a stack
//! of services. With *r* retries an attempt that fails with probability *f* is made (1 − *f*^(*r*+1)) / (1 − *f*) times
//! on average and fails for good with *f*^(*r*+1), which is the *f* of the layer above: the means multiply. If nothing
//! succeeds, *k* layers make (1 + *r*)^*k* calls.
//!
//! **Kept:** nested calls, where no layer knows of the retries of the others. **Ours:** one request at a time. **Left
//! out:** backoff, timeouts and retry budgets, which prevent this problem.
//!
//! **System model:** no message is lost and no node crashes; the last node fails calls at random.

mod figure;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{counted, of_count, of_mean};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Labelled, Monitor, Node, NodeId, Probability, Registration, Sketch, Start, Step,
    Topology, Violation, Vocabulary, WorldRef, bug, bugs, protocol,
};

use crate::shared::kit::{BILLION, decimal};

use super::mean;

/// The node that begins each request.
const TOP: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetryLayers;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How often each layer retries a call that failed.
    pub retries: u32,
    /// The probability that the last node fails a call.
    pub failure: Probability,
    /// How many requests `n1` makes, one after the other.
    pub requests: u64,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { retries: 3, failure: Probability::ALWAYS, requests: 100 }
    }
}

/// The messages between neighbouring layers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// Down, to the next node.
    Call,
    /// To the caller: the call succeeded.
    Success,
    /// To the caller: the call failed.
    Failure,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A request failed although every layer used all its retries.
    Failed {
        /// Which, from 1.
        request: u64,
    },
    /// The last request is done.
    Finished {
        /// How many succeeded.
        succeeded: u64,
    },
}

protocol!(RetryLayers { Config = Config, Message = Message, Note = Note });

/// The configuration of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    parameters: Parameters,
    /// The node that it calls; `None` for the last one.
    below: Option<NodeId>,
}

/// One node: a layer that calls the next, or the last, which works or fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Layer {
    config: Config,
    /// The node that called it; `None` for `n1`, which starts the requests.
    above: Option<NodeId>,
    /// The number of attempts at the current call.
    attempts: u32,
    /// Calls that reached it.
    calls: u64,
    /// Requests that are done, at `n1`.
    done: u64,
    /// Those that succeeded.
    succeeded: u64,
}

impl Node for Layer {
    type Protocol = RetryLayers;

    fn on_start(start: Start<'_, RetryLayers>, ctx: &mut Context<'_, RetryLayers>) -> Self {
        let config = start.config.clone();
        let mut layer = Self { config, above: None, attempts: 0, calls: 0, done: 0, succeeded: 0 };
        if start.id == TOP {
            layer.attempt_first(ctx);
        }
        layer
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, RetryLayers>) {
        match message {
            Message::Call => {
                self.above = Some(from);
                self.calls += 1;
                if self.config.below.is_some() {
                    self.attempt_first(ctx);
                } else {
                    let draw = ctx.below(u64::from(u32::MAX) + 1) as u32;
                    let fails = self.config.parameters.failure.holds(draw);
                    ctx.send(from, if fails { Message::Failure } else { Message::Success });
                }
            }
            Message::Success => self.end(true, ctx),
            Message::Failure => {
                let mut limit = self.config.parameters.retries;
                bug!(ctx, EXTRA_RETRY_PER_LAYER, limit += 1);
                if self.attempts <= limit {
                    self.attempt(ctx);
                } else {
                    self.end(false, ctx);
                }
            }
        }
    }

    fn on_timer(&mut self, (): (), _ctx: &mut Context<'_, RetryLayers>) {}

    fn role(&self) -> &'static str {
        if self.config.below.is_some() { "layer" } else { "last" }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, RetryLayers>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Layer {
    fn attempt_first(&mut self, ctx: &mut Context<'_, RetryLayers>) {
        self.attempts = 0;
        self.attempt(ctx);
    }

    fn attempt(&mut self, ctx: &mut Context<'_, RetryLayers>) {
        self.attempts += 1;
        if let Some(below) = self.config.below {
            ctx.send(below, Message::Call);
        }
    }

    /// The current call has ended. The caller is informed, and `n1` continues with the next request.
    fn end(&mut self, is_success: bool, ctx: &mut Context<'_, RetryLayers>) {
        if let Some(above) = self.above {
            ctx.send(above, if is_success { Message::Success } else { Message::Failure });
            return;
        }
        self.done += 1;
        self.succeeded += u64::from(is_success);
        if !is_success {
            ctx.note(Note::Failed { request: self.done });
        }
        if self.done < self.config.parameters.requests {
            self.attempt_first(ctx);
        } else {
            ctx.note(Note::Finished { succeeded: self.succeeded });
        }
    }
}

use L1 as EXTRA_RETRY_PER_LAYER;

bugs! {
    L1: Easy, "each layer retries once more than it may",
        breaks ["Amplification"] of "Brooker 2019: retries of a stack of services multiply",
        found by ["engine/retry-layers"];
}

/// Amplification: a request causes at most (1 + *r*)^*k* calls at the last node, for *k* layers.
#[derive(Clone, Debug, Serialize)]
pub struct Amplification {
    last: NodeId,
    most: u64,
    /// The number of completed requests at the last check, and the calls up to then.
    done: u64,
    before: u64,
}

impl Monitor<Layer> for Amplification {
    fn name(&self) -> &'static str {
        "Amplification"
    }

    fn after(
        &mut self,
        step: &Step<RetryLayers>,
        world: WorldRef<'_, Layer>,
    ) -> Result<(), Violation> {
        let (Some(top), Some(last)) = (world.node(TOP), world.node(self.last)) else {
            return Ok(());
        };
        // A node that restarts counts from zero again.
        self.before = self.before.min(last.calls);
        self.done = self.done.min(top.done);
        let calls = last.calls - self.before;
        if calls <= self.most {
            if self.done < top.done {
                (self.done, self.before) = (top.done, last.calls);
            }
            return Ok(());
        }
        Err(Violation {
            rule: "Amplification",
            source: "Retries in layers, module documentation",
            facts: vec![
                format!(
                    "request {} has brought {} {calls} calls, at {}",
                    self.done + 1,
                    self.last,
                    step.when()
                ),
                format!("its layers may make {} of them", self.most),
            ],
            nodes: vec![self.last],
        })
    }
}

impl Registration for RetryLayers {
    type Node = Layer;
    type Parameters = Parameters;

    const NAME: &'static str = "retry-layers";
    const SUMMARY: &'static str = "services that retry the service below: calls multiply";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["layer", "last"],
        messages: Message::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[L1];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal("calls", "mean number of calls that reach the last node for one request"),
        decimal("succeeded", "share of the requests that succeeded"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Amplification", "With *k* layers, a request causes at most (1 + `retries`)^*k* calls at the last node."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        if nodes < 2 {
            return Err(String::from("there is 1 node: a caller and a callee need at least 2"));
        }
        if parameters.requests == 0 {
            return Err(String::from("`requests` is 0: write at least 1"));
        }
        if most_calls(parameters.retries, nodes - 1).is_none() {
            return Err(format!(
                "`retries` is {}: through {} layers that is more calls than can be counted",
                parameters.retries,
                nodes - 1
            ));
        }
        let config = |id: NodeId| Config {
            parameters: parameters.clone(),
            below: (id.0 < nodes).then_some(NodeId(id.0 + 1)),
        };
        Ok(NodeId::all(nodes).map(config).collect())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Tree { arity: 1 })
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Layer>>> {
        let most = most_calls(parameters.retries, nodes - 1).unwrap_or(u64::MAX);
        vec![Box::new(Amplification { last: NodeId(nodes), most, done: 0, before: 0 })]
    }

    /// No values for a run that ended before its last request, which would be counted incompletely.
    fn measure(world: WorldRef<'_, Layer>, _notes: &[NoteEntry<RetryLayers>]) -> Measurements {
        let (Some(top), Some(last)) = (world.node(TOP), world.node(NodeId(world.node_count())))
        else {
            return vec![];
        };
        if top.done < top.config.parameters.requests {
            return vec![];
        }
        let per_request = |sum: u64| mean(u128::from(sum), top.done, BILLION);
        vec![("calls", per_request(last.calls)), ("succeeded", per_request(top.succeeded))]
    }

    fn describe_outcome(
        world: WorldRef<'_, Layer>,
        _notes: &[NoteEntry<RetryLayers>],
    ) -> Vec<String> {
        let (Some(top), Some(last)) = (world.node(TOP), world.node(NodeId(world.node_count())))
        else {
            return vec!["the first or the last layer is down, and its counts are lost".into()];
        };
        if top.done == 0 {
            return vec!["no request has ended".into()];
        }
        // The last layer does not know which of its calls belong to the request that is under way.
        let calls = if top.done < top.config.parameters.requests {
            format!("{} in all, with those of an unfinished request", counted(last.calls, "call"))
        } else {
            format!("{} per request on average", of_mean(last.calls, top.done, "[call|calls]"))
        };
        let ended = counted(top.done, "finished request");
        vec![
            format!("with the retries of all layers, the last one gets {calls}"),
            format!("of {ended}, {}", of_count(top.succeeded as usize, "[succeeds|succeed]")),
        ]
    }

    /// None, because the results are only known if nothing but the last node fails.
    fn fault_model(_parameters: &Parameters, _nodes: u32) -> FaultModel {
        FaultModel { families: vec![], down_at_most: 0, drift_ppb: 0, bears_harsh: false }
    }
}

/// (1 + retries) ^ layers, unless that overflows.
fn most_calls(retries: u32, layers: u32) -> Option<u64> {
    (1 + u64::from(retries)).checked_pow(layers)
}
