//! The operations that the adversary lets clients invoke: those of the workload, and those that the scenario's plan requests.

use serde_json::Value as Json;

use orrery_sim::client::Generator;
use orrery_sim::erased::AnyData;
use orrery_sim::plan::Action;
use orrery_sim::{ClientId, NodeId};

use crate::case::Case;
use crate::definition::Definition;
use crate::hunt::dice::Dice;
use crate::subject::CaseError;

/// How many variants of the plan's administrative requests a campaign has.
const VARIANTS: usize = 24;

pub(super) struct Operations {
    generator: Option<Generator<AnyData>>,
    /// Changes of membership and the like.
    pub administrative: Vec<AnyData>,
    /// The other requests of the plan, if the clients have no workload.
    scripted: Vec<AnyData>,
}

impl Operations {
    pub(super) fn new(
        definition: &dyn Definition,
        case: &Case,
        nodes: u32,
        dice: &mut Dice,
    ) -> Result<Self, CaseError> {
        let mut workload = case.clients.workload.clone();
        // Operations on different keys show nothing about each other.
        if let Some(workload) = workload.as_mut().filter(|_| dice.percent(75)) {
            let few = workload.keys.min(dice.pick(&[1, 2]));
            let fewer = orrery_sim::registration::Workload { keys: few, ..workload.clone() };
            if definition.generator(&fewer).is_ok() {
                *workload = fewer;
            }
        }
        let generator = workload.map(|workload| definition.generator(&workload));
        let items = case.plan.items.iter().chain(&case.interventions);
        let requests = items.filter_map(|item| match &item.action {
            Action::Request { operation, .. } => Some(operation),
            _ => None,
        });
        let is_administrative = |request: &&Json| {
            let name = request.as_object().and_then(|table| table.keys().next());
            let name = name.map(String::as_str).or(request.as_str());
            name.is_some_and(|name| definition.administrative().contains(&name))
        };
        let (administrative, scripted): (Vec<_>, Vec<_>) = requests.partition(is_administrative);
        let variants = administrative.iter().cycle().take(VARIANTS);
        let variants = variants.map(|request| with_other_nodes(request, nodes, dice));
        Ok(Self {
            generator: generator.transpose().map_err(CaseError)?,
            administrative: variants.flat_map(|request| definition.operation(&request)).collect(),
            scripted: scripted.into_iter().flat_map(|own| definition.operation(own)).collect(),
        })
    }

    pub(super) const fn has_workload(&self) -> bool {
        self.generator.is_some() || !self.scripted.is_empty()
    }

    /// The operation with this number, from 1, of a client. `None` if there are no more.
    pub(super) fn draw(&self, client: ClientId, number: u64, dice: &mut Dice) -> Option<AnyData> {
        match &self.generator {
            Some(generator) => generator(client, number, &mut dice.0),
            None if self.scripted.is_empty() => None,
            None => Some(self.scripted[dice.below(self.scripted.len())].clone()),
        }
    }
}

/// The request with drawn nodes in place of each node and each list of nodes.
fn with_other_nodes(request: &Json, nodes: u32, dice: &mut Dice) -> Json {
    let is_node = |json: &Json| json.as_str().is_some_and(|text| text.parse::<NodeId>().is_ok());
    let name = |id: NodeId| Json::String(id.to_string());
    match request {
        node if is_node(node) => name(NodeId::from_index(dice.below(nodes as usize))),
        Json::Array(list) if list.iter().any(is_node) => {
            let mut some: Vec<NodeId> = NodeId::all(nodes).collect();
            dice.shuffle(&mut some);
            some.truncate(1 + dice.below(nodes as usize));
            some.sort_unstable();
            some.into_iter().map(name).collect()
        }
        Json::Object(table) => {
            let field =
                |(key, value): (&String, _)| (key.clone(), with_other_nodes(value, nodes, dice));
            Json::Object(table.iter().map(field).collect())
        }
        _ => request.clone(),
    }
}
