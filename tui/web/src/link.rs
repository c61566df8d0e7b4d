//! Finds the run that an address names.

use std::sync::LazyLock;

use orrery_debugger::Place;
use orrery_debugger::lesson::Progress;
use orrery_explain::report::Standing;
use orrery_explain::session::Session;
use orrery_harness::{Registry, Subject};
use orrery_run::spec::Case;
use orrery_scenarios::internal::{Expansion, expand, for_stored_overrides};
use orrery_scenarios::lesson::{Lesson, Prepared};
use orrery_scenarios::{Catalogue, Override, PlanFile, Resolved, Scenario, Token, TokenError};
use orrery_sim::plan::Item;
use serde::Deserialize;
use serde_json::{Value as Json, json};

/// The name of a plan that has no file.
pub(crate) const PLAN: &str = "link.plan.toml";

/// The scenarios of the lessons.
static TAUGHT: LazyLock<Vec<String>> = LazyLock::new(|| {
    Lesson::names().flat_map(Lesson::load).map(|lesson| lesson.scenario_name().into()).collect()
});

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
    #[serde(default)]
    pub(crate) predict: bool,
}

impl Link {
    pub(crate) fn place(&self) -> Result<Option<Place>, String> {
        self.at.as_deref().map(str::parse).transpose()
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
        let (notice, mut seed, mut overrides, mut bugs) = match token {
            None => (None, scenario.default_seed(), vec![], vec![]),
            Some(token) => match token.resolve(&catalogue) {
                // These overrides also restore the defaults that the scenario had for this token.
                Ok((_, seed, overrides, bugs)) => {
                    (token.revised(&scenario).map(|it| it.to_string()), seed, overrides, bugs)
                }
                Err(TokenError::Mismatch { by, .. }) => {
                    let notice = format!("This link was made {by}, so its run may differ.");
                    (Some(notice), token.seed, token.overrides, token.bugs)
                }
                Err(error) => return Err(error.to_string()),
            },
        };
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
        Ok(Run { notice: notice.or(run.notice), ..run })
    }
}

/// The parameters of an address that names a lesson, with what the browser has stored about that lesson.
#[derive(Deserialize)]
pub(crate) struct LessonLink {
    name: String,
    #[serde(default)]
    pub(crate) step: usize,
    /// The text of a plan file.
    plan: Option<String>,
    /// The event of the cursor.
    pub(crate) at: Option<u64>,
    #[serde(default)]
    progress: Json,
}

impl LessonLink {
    pub(crate) fn resolve(&self, registry: &Registry) -> Result<Prepared, String> {
        let lesson = Lesson::load(&self.name).map_err(|errors| errors.plain())?;
        lesson.prepare(registry, &Catalogue::builtin()).map_err(|errors| errors.plain())
    }

    /// A lesson also opens if its stored progress is damaged.
    pub(crate) fn progress(&self) -> Progress {
        Progress::deserialize(&self.progress).unwrap_or_default()
    }

    /// The interventions of its plan.
    pub(crate) fn changes(
        &self,
        lesson: &Prepared,
        registry: &Registry,
    ) -> Result<Vec<Item<Json>>, String> {
        let Some(text) = &self.plan else { return Ok(vec![]) };
        let plan = PlanFile::from_text(PLAN, text).map_err(|errors| errors.plain())?;
        lesson
            .interventions_of(plan, registry, &Catalogue::builtin())
            .map_err(|errors| errors.plain())
    }
}

/// A run that is ready to open.
pub(crate) struct Run {
    pub(crate) subject: Subject,
    pub(crate) case: Case,
    /// The run without its plan file.
    pub(crate) unplanned: Resolved,
    /// What has changed since the token was made, or else a fault that has no effect.
    pub(crate) notice: Option<String>,
}

impl Run {
    /// `plan` is the name and the text of a plan file.
    pub(crate) fn new(
        registry: &Registry,
        unplanned: Resolved,
        plan: Option<(&str, &str)>,
    ) -> Result<Self, String> {
        let (scenario, seed, overrides, bugs) = &unplanned;
        let scenario = for_stored_overrides(planned(scenario, plan)?);
        let expansion = expand(&scenario, registry, Some(*seed), overrides, bugs);
        let Expansion { mut case, notes, .. } = expansion.map_err(|errors| errors.plain())?;
        case.token = Token::of(&scenario, *seed, overrides, bugs).to_string();
        let subject = registry.get(&case.protocol).ok_or("the run has lost its protocol")?;
        let fitted = scenario.fit(subject, case).map_err(|error| error.to_string())?;
        let notice = notes.into_iter().next();
        Ok(Self { subject: fitted.subject, case: fitted.case, unplanned, notice })
    }

    /// How a complete session of this scenario has ended.
    pub(crate) fn outcome(&self, session: &dyn Session) -> Json {
        let report = session.report();
        json!({
            "verdict": report.verdict.to_string(),
            "digest": report.digest,
            "standing": crate::panels::standing(&Standing::of(session), session),
            "numbers": self.unplanned.0.numbers(&self.subject, &self.case, report),
        })
    }

    /// The outcome without interventions. Free play has none.
    pub(crate) fn measure(&self) -> Result<Json, String> {
        let (scenario, _, overrides, _) = &self.unplanned;
        if scenario.play(overrides).is_some() {
            return Ok(Json::Null);
        }
        let case = Case {
            interventions: vec![],
            only_interventions: false,
            runs_until: None,
            ..self.case.clone()
        };
        let mut session = self.subject.begin(&case).map_err(|error| error.to_string())?;
        session.complete();
        Ok(self.outcome(&*session))
    }

    /// The texts and the settings that the page shows above the run.
    pub(crate) fn describe(&self) -> Json {
        let (scenario, seed, overrides, bugs) = &self.unplanned;
        // In free play, the user makes the schedule. A lesson shows one that exposes these bugs.
        let is_free = scenario.play(overrides).is_some();
        let offered = self.subject.bugs().iter().filter(|bug| {
            let is_taught = || bug.found_by.iter().any(|name| TAUGHT.iter().any(|it| it == name));
            bug.found_by.contains(&scenario.name()) || is_free && is_taught()
        });
        let offered = offered.map(|bug| [bug.id, bug.summary]);
        json!({
            "title": scenario.title_with(overrides),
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
                "named": scenario.settings(overrides),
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
