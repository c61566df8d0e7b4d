//! The parameters that say what the disks hold at the start. They are apart from a protocol's own type of parameters, because a
//! released struct cannot gain a field.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use orrery_sim::NodeId;
use orrery_sim::erased::AnyData;
use orrery_sim::registration::Registration;

/// The text for a node that has nothing.
const NOTHING: &str = "-";

/// The lists that a scenario sets, by their names.
#[derive(Default)]
pub(super) struct Given(BTreeMap<&'static str, Vec<String>>);

impl Given {
    /// Removes them from `parameters`.
    pub(super) fn take<R: Registration>(parameters: &mut Json) -> Result<Self, String> {
        let mut lists = BTreeMap::new();
        for (name, about) in R::GIVEN {
            let value = parameters.as_object_mut().and_then(|all| all.remove(*name));
            if let Some(value) = value.filter(|value| !value.is_null()) {
                let wrong = |_| format!("`{name}` must be a list of texts. {about}");
                lists.insert(*name, serde_json::from_value(value).map_err(wrong)?);
            }
        }
        Ok(Self(lists))
    }

    pub(super) fn first_name(&self) -> Option<&'static str> {
        self.0.keys().next().copied()
    }

    pub(super) fn add_to(&self, mut parameters: Json) -> Json {
        for (name, list) in &self.0 {
            parameters[name] = json!(list);
        }
        parameters
    }

    pub(super) fn add_to_schema<R: Registration>(mut schema: Json) -> Json {
        for (name, about) in R::GIVEN {
            schema["properties"][name] = json!({
                "description": about,
                "type": ["array", "null"],
                "items": { "type": "string" },
                "default": null,
            });
        }
        schema
    }

    /// The records of each node; none if nothing is given.
    pub(super) fn records<R: Registration>(
        &self,
        parameters: &R::Parameters,
        nodes: u32,
    ) -> Result<Vec<Vec<AnyData>>, String> {
        if self.0.is_empty() {
            return Ok(vec![]);
        }
        if let Some((name, list)) = self.0.iter().find(|(_, list)| list.len() > nodes as usize) {
            return Err(format!(
                "`{name}` lists {} nodes, and there are {nodes}: raise `nodes` or shorten the list",
                list.len()
            ));
        }
        let text = |name: &str, id: NodeId| {
            self.0.get(name)?.get(id.index()).filter(|text| *text != NOTHING).cloned()
        };
        let disks = R::given_records(parameters, nodes, &text)?.into_iter();
        Ok(disks.map(|records| records.into_iter().map(AnyData::new).collect()).collect())
    }
}
