//! The bases that are whole scenarios, in the folder `bases`. A protocol can have several, such as `pbft` and `hotstuff`.

use orrery_sim::NodeId;

use super::names::{builtin_base, protocol_in};
use super::{VICTIM, fault};
use crate::cases::catalogue::is_builtin;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::{Problem, Problems};
use crate::document::tree::Tree;
use crate::support::usual::normal;

/// The name and the text of each file. `build.rs` lists them.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/bases.rs"));
const INDEX: &str = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/bases/names.txt"));

/// A line of the index.
#[derive(Clone, Copy)]
pub(super) struct Named {
    pub name: &'static str,
    other_names: &'static str,
    /// The built-in scenario with its random faults.
    pub chaos: Option<&'static str>,
    text: &'static str,
}

impl Named {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        INDEX.lines().filter(|line| !line.starts_with('#')).filter_map(|line| {
            let mut columns = line.split('|').map(str::trim);
            let name = columns.next()?;
            let other_names = columns.next()?;
            let chaos = columns.next().filter(|chaos| *chaos != "-");
            let (_, text) = FILES.iter().find(|(file, _)| *file == name)?;
            Some(Self { name, other_names, chaos, text })
        })
    }

    pub(super) fn find(word: &str) -> Option<Self> {
        let word = normal(word);
        let is_meant = |name: &str| {
            let name = name.trim();
            name != "-" && (name == word || word.strip_suffix('s') == Some(name))
        };
        Self::all().find(|it| it.other_names.split(',').chain([it.name]).any(is_meant))
    }

    pub(super) fn protocol(self) -> &'static str {
        protocol_in(self.text).unwrap_or_default()
    }

    pub(super) fn document(self) -> Tree {
        super::base::parse("the protocol's base", self.text)
    }

    pub(super) fn scenario(self) -> Option<Scenario> {
        Scenario::from_text(self.name, self.text).ok()
    }
}

impl Scenario {
    /// Whether it is the base of a built-in protocol, and a whole scenario.
    #[doc(hidden)]
    pub fn is_whole_base(&self) -> bool {
        FILES.contains(&(self.name(), self.text()))
    }

    /// Refuses `--clients` for a base whose clients would make no requests.
    pub(crate) fn check_clients(&self, overrides: &[Override], problems: &mut Problems) {
        if let Some(change) = overrides.iter().find(|change| change.key == "clients")
            && self.is_whole_base()
            && self.document_with(overrides).at("clients.mix").is_none()
            && self.document().at("knobs.clients").is_none()
        {
            let problem =
                Problem::at(&change.key_place(), format!("`{}` has no clients", self.name()));
            problems
                .push(problem.help("its nodes work by themselves; `--nodes` sets their number"));
        }
    }

    /// The override that gives a built-in scenario the victim of its protocol's base, if a fault among `overrides` names no node.
    #[doc(hidden)]
    pub fn usual_victim(&self, overrides: &[Override]) -> Option<Override> {
        if overrides.iter().all(|change| change.fault().is_none()) {
            return None;
        }
        let document = self.document_with(overrides);
        let faults = fault::read_all(&document, &mut Problems::default());
        if !is_builtin(self.name(), self.text())
            || document.at(VICTIM).is_some()
            || !faults.iter().any(fault::Fault::needs_victim)
        {
            return None;
        }
        let protocol = self.protocol_with(overrides);
        if builtin_base(&protocol).is_some() {
            return None;
        }
        let base = Named::all().find(|it| it.protocol() == protocol)?.scenario()?;
        // An id means another node in each scenario, and each service has its own parts.
        let role = base.document().at(VICTIM).and_then(Tree::as_text)?;
        let is_role = role.parse::<NodeId>().is_err() && protocol != "service";
        is_role.then(|| Override { key: VICTIM.into(), value: role.into() })
    }
}
