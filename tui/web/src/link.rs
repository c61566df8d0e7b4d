//! Finds the run that an address names.

use std::sync::Arc;

use orrery::harness::{Case, Registry, Subject};
use orrery::scenarios::{Catalogue, Override, PlanFile, Resolved, Scenario, Token};
use orrery::ui::Place;
use serde::Deserialize;
use serde_json::{Value as Json, json};

/// The name of a plan that has no file.
pub(crate) const PLAN: &str = "link.plan.toml";

/// The parameters of an address. `docs/learn/browser.md` lists them.
#[derive(Deserialize)]
pub(crate) struct Link {
    /// A scenario's name, or a token.
    run: String,
    /// The text of the scenario, unless it is built in.
    scenario: Option<String>,
    /// The text of a plan file.
    plan: Option<String>,
    seed: Option<String>,
    set: Vec<String>,
    bug: Vec<String>,
    at: Option<String>,
}

impl Link {
    pub(crate) fn place(&self) -> Result<Place, String> {
        self.at.as_deref().map_or(Ok(Place::Start), str::parse)
    }

    pub(crate) fn resolve(&self, registry: &Registry) -> Result<Run, String> {
        let is_token = self.run.contains('@') && self.run.contains('~');
        let token = is_token.then(|| self.run.parse::<Token>()).transpose();
        let token = token.map_err(|error| error.to_string())?;
        let name = token.as_ref().map_or(&self.run, |token| &token.scenario);
        let mut catalogue = Catalogue::builtin();
        if let Some(text) = &self.scenario {
            catalogue = catalogue.with(name.clone(), text.clone());
        }
        let scenario = catalogue.load(name).map_err(|errors| errors.plain())?;
        let (scenario, mut seed, mut overrides, mut bugs) = match &token {
            Some(token) => token.resolve(&catalogue).map_err(|error| error.to_string())?,
            None => (scenario.clone(), scenario.default_seed(), vec![], vec![]),
        };
        let revised = token.and_then(|token| token.revised(&scenario));
        if let Some(text) = &self.seed {
            seed = text
                .parse()
                .map_err(|_| format!("`{text}` is not a seed: write a whole number"))?;
        }
        for text in &self.set {
            overrides.push(text.parse::<Override>().map_err(|error| error.to_string())?);
        }
        bugs.extend_from_slice(&self.bug);
        let plan = self.plan.as_deref().map(|text| (PLAN, text));
        let run = Run::new(registry, (scenario, seed, overrides, bugs), plan)?;
        if run.subject.runs_programs() {
            return Err(String::from(
                "the nodes of this scenario are programs, and a link runs no code",
            ));
        }
        Ok(Run { notice: revised.map(|revised| revised.to_string()), ..run })
    }
}

/// A run that is ready to open.
pub(crate) struct Run {
    pub(crate) subject: Arc<dyn Subject>,
    pub(crate) case: Case,
    /// The run without its plan file.
    pub(crate) unplanned: Resolved,
    /// What has changed since the token was made.
    notice: Option<String>,
}

impl Run {
    /// `plan` is the name and the text of a plan file.
    pub(crate) fn new(
        registry: &Registry,
        unplanned: Resolved,
        plan: Option<(&str, &str)>,
    ) -> Result<Self, String> {
        let (scenario, seed, overrides, bugs) = &unplanned;
        let scenario = planned(scenario, plan)?;
        let case = scenario.case(registry, Some(*seed), overrides, bugs);
        let mut case = case.map_err(|errors| errors.plain())?;
        case.token = Token::of(&scenario, *seed, overrides, bugs).to_string();
        let subject = registry.get(&case.protocol).ok_or("the run has lost its protocol")?.clone();
        Ok(Self { subject, case, unplanned, notice: None })
    }

    /// The texts and the settings that the page shows above the run.
    pub(crate) fn describe(&self) -> Json {
        let (scenario, seed, overrides, bugs) = &self.unplanned;
        let offered = self.subject.bugs().iter().map(|bug| [bug.id, bug.summary]);
        json!({
            "title": self.case.title,
            "about": scenario.about(),
            "notice": self.notice,
            "settings": {
                "token": Token::of(scenario, *seed, overrides, bugs).to_string(),
                "name": scenario.name(),
                "seed": seed.to_string(),
                "set": overrides.iter().map(ToString::to_string).collect::<Vec<_>>(),
                "bugs": bugs,
                "offeredBugs": offered.collect::<Vec<_>>(),
                "parts": scenario.compared(),
            },
        })
    }
}

/// The scenario with the plan file of this name and text.
pub(crate) fn planned(scenario: &Scenario, plan: Option<(&str, &str)>) -> Result<Scenario, String> {
    let Some((name, text)) = plan else { return Ok(scenario.clone()) };
    let file = PlanFile::from_text(name, text).map_err(|errors| errors.plain())?;
    Ok(scenario.clone().with_plan(file))
}
