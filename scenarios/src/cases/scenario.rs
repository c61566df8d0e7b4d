//! A scenario: a document, which becomes a case with a seed and overrides.

use std::sync::Arc;

use orrery_explain::recording::RecordedSwarm;
use orrery_harness::{Registry, Subject};
use orrery_run::spec::Case;
use orrery_search::saved::SavedFailure;

use crate::cases::catalogue::is_builtin;
use crate::cases::overrides::{Override, check_bugs};
use crate::cases::recording::OldRelease;
use crate::cases::token::Token;
use crate::cases::{compare, experiment};
use crate::document::error::{Place, Problem, Problems, ScenarioErrors};
use crate::document::expression::sole_knob;
use crate::document::knobs::Knobs;
use crate::document::tree::{Tree, Value, parse_document, parse_other_file};
use crate::format::plan_file::PlanFile;
use crate::format::read::{self, Header};
use crate::format::{command, property_test};
use crate::support::text::plain as plain_text;

/// A parsed document, before seed, overrides and bugs are applied.
#[derive(Clone, Debug)]
pub struct Scenario {
    name: String,
    text: Arc<str>,
    document: Tree,
    header: Header,
    plan_file: Option<PlanFile>,
    saved: Option<Arc<SavedFailure>>,
    is_literal: bool,
    pub(super) origin: Origin,
    /// The [expanded document](Expansion::document) that a recording holds. It replaces the text and the overrides.
    expanded: Option<Arc<str>>,
    /// What the swarm of that recording has drawn.
    recorded_swarm: Option<Arc<RecordedSwarm>>,
}

/// Where the overrides of a run come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A person has just typed them. A fault without effect is an error.
    Typed,
    /// A token, a link or a file holds them. A fault without effect gets a note.
    Stored,
    /// A recording of a release before 0.2.0 holds them. They are read as that release did, so that the recording keeps its run.
    OldRecording(OldRelease),
}

/// A case, with what its scenario and its overrides were expanded to.
pub struct Expansion {
    /// The case.
    pub case: Case,
    /// A sentence for each mistake that does not keep it from running, such as a partition that cuts nothing.
    pub notes: Vec<String>,
    ready: Tree,
}

impl Expansion {
    /// The scenario as TOML, with its overrides, variables and base filled in, and with its short faults as items of the plan.
    pub fn document(&self) -> String {
        crate::format::write::document(&self.ready)
    }
}

impl Scenario {
    /// Parses the document `text`. Its `name` is either like `raft/figure-8`, or the path of a file.
    ///
    /// # Errors
    /// Returns an error if it is not valid TOML, or lacks a required key. The rest is checked by
    /// [`Scenario::case`].
    pub fn from_text(name: &str, text: &str) -> Result<Self, ScenarioErrors> {
        let mut problems = Problems::default();
        let text: Arc<str> = plain_text(text).into();
        let mut document = parse_document(&text, &Place::in_file, &mut problems);
        let saved = crate::format::saved::take(&mut document, &text, &mut problems).map(Arc::new);
        experiment::short::expand(&mut document, &mut problems);
        if !problems.is_empty() {
            return Err(problems.into_errors(name, &text));
        }
        compare::check(&document, &mut problems);
        let first = compare::choose(&document, &[], &mut problems);
        let mut header = read::header(&plain(&first), &mut problems);
        if document.at("title").is_none() {
            header.title = name.into();
        }
        if problems.is_empty() {
            return Ok(Self {
                name: name.into(),
                text,
                document,
                header,
                plan_file: None,
                saved,
                is_literal: false,
                origin: Origin::Typed,
                expanded: None,
                recorded_swarm: None,
            });
        }
        // The file must be corrected anyway, so all other errors are reported too.
        let mut all = Problems::default();
        compare::check(&document, &mut all);
        if let Some(mut ready) = prepare(&first, &mut all) {
            experiment::complete(&mut ready, None, Origin::Typed, &mut all);
            read::case(&ready, None, None, &mut all);
        }
        Err(all.into_errors(name, &text))
    }

    /// Adds the items of a plan file. They are checked by [`Scenario::case`].
    #[must_use]
    pub fn with_plan(self, plan_file: PlanFile) -> Self {
        Self { plan_file: Some(plan_file), ..self }
    }

    /// The scenario without the adjustments that help a person who types options. Its goals bind with any plan or size, and an
    /// override of `nodes` changes no variable. Hunts, lessons and assignments read it so, because they state all that they mean.
    #[doc(hidden)]
    #[must_use]
    pub fn into_literal(self) -> Self {
        Self { is_literal: true, origin: Origin::Stored, ..self }
    }

    pub(crate) fn with_origin(self, origin: Origin) -> Self {
        Self { origin, ..self }
    }

    pub(crate) fn with_expanded(self, document: &str, swarm: Option<RecordedSwarm>) -> Self {
        Self { expanded: Some(document.into()), recorded_swarm: swarm.map(Arc::new), ..self }
    }

    pub(crate) const fn is_literal(&self) -> bool {
        self.is_literal
    }

    /// Whether it takes what it leaves out from its protocol's base. A file with `format` does not.
    pub fn starts_from_base(&self) -> bool {
        experiment::starts_from_base(&self.document)
    }

    pub(crate) const fn document(&self) -> &Tree {
        &self.document
    }

    /// The plan file whose items it has.
    pub const fn plan_file(&self) -> Option<&PlanFile> {
        self.plan_file.as_ref()
    }

    /// What happened in its run, if it was written from a failure. [`Scenario::fit`] fits its case to changed code.
    pub fn saved_failure(&self) -> Option<&SavedFailure> {
        self.saved.as_deref()
    }

    /// `family/name`, or a path.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// One line that says what happens.
    pub fn title(&self) -> &str {
        &self.header.title
    }

    /// A description of what to watch for; empty if the scenario has none.
    pub fn about(&self) -> &str {
        &self.header.about
    }

    /// The names of the entries of a comparison, in the order of the file; empty without a comparison. The override
    /// `compare=NAME` selects one of them. Without it, the first one applies.
    pub fn compared(&self) -> Vec<String> {
        compare::names(&self.document)
    }

    /// The name of the protocol; in a comparison, that of the first entry.
    pub fn protocol(&self) -> &str {
        &self.header.protocol
    }

    /// The document with these overrides, except for those that only the protocol knows. Errors are reported when the case is
    /// made.
    pub(crate) fn document_with(&self, overrides: &[Override]) -> Tree {
        self.document_for(overrides, None)
    }

    /// The same with the overrides of the parameters of `subject`.
    pub(crate) fn document_for(&self, overrides: &[Override], subject: Option<&Subject>) -> Tree {
        let unheard = &mut Problems::default();
        let mut document = compare::choose(&self.document, overrides, unheard);
        name_variant(&mut document);
        for change in overrides {
            change.apply(&mut document, subject, unheard);
        }
        plain(&document)
    }

    /// Whether the variable `key` follows an override of `nodes`, because the file says `nodes = "$key"`.
    pub(crate) fn counts_nodes_with(&self, key: &str) -> bool {
        let nodes = self.document.at("nodes").and_then(Tree::as_text);
        !self.is_literal && nodes.and_then(sole_knob) == Some(key)
    }

    /// The name of the protocol that runs with these overrides.
    pub(crate) fn protocol_with(&self, overrides: &[Override]) -> String {
        if overrides.is_empty() {
            return self.protocol().into();
        }
        compare::protocol_of(&self.document_with(overrides)).0.unwrap_or(self.protocol()).into()
    }

    /// What the scenario offers in free play, if it has a table `play`.
    pub fn play(&self, overrides: &[Override]) -> Option<orrery_explain::session::play::FreePlay> {
        read::free_play(&self.document_with(overrides))
    }

    pub(crate) const fn header(&self) -> &Header {
        &self.header
    }

    /// Whether a recording holds it.
    pub(crate) const fn is_of_recording(&self) -> bool {
        self.expanded.is_some() || self.origin.is_recording_of_0_1()
    }

    /// The default seed.
    pub const fn default_seed(&self) -> u64 {
        self.header.seed
    }

    /// Whether only the run of the default seed must have the expected verdict.
    pub const fn is_about_one_seed(&self) -> bool {
        self.header.is_about_one_seed
    }

    /// The text of the file, without a byte-order mark and with line feeds only.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The knobs and their values as TOML, in the order of the file.
    pub fn knobs(&self) -> Vec<(String, String)> {
        let entries =
            knob_table(&self.document).map(|table| table.0.as_slice()).unwrap_or_default();
        let shown = |tree: &Tree| tree.shown().trim_matches('`').to_string();
        entries.iter().map(|entry| (entry.key.clone(), shown(&entry.value))).collect()
    }

    /// Builds the case of this scenario for a seed, overrides and bugs.
    ///
    /// # Errors
    /// Returns all errors in the scenario, the overrides and the bugs, each with its location.
    pub fn case(
        &self,
        registry: &Registry,
        seed: Option<u64>,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<Case, ScenarioErrors> {
        Ok(self.expand(registry, seed, overrides, bugs)?.case)
    }

    pub(crate) fn expand(
        &self,
        registry: &Registry,
        seed: Option<u64>,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<Expansion, ScenarioErrors> {
        let mut problems = Problems::default();
        let (document, subject) = self.changed(registry, overrides, bugs, &mut problems);
        let of_test = self.saved_failure().filter(|saved| saved.is_of_test());
        let ready = if let Some(expanded) = &self.expanded {
            // What today's code thinks of the overrides does not matter.
            problems = Problems::default();
            Some(parse_other_file("the recording", expanded, &mut problems))
        } else {
            self.completed(&document, subject, &mut problems)
        };
        let plan_file = self.plan_file.as_ref();
        if let Some(file) = plan_file {
            file.check_scenario(&self.name, &mut problems);
        }
        let mut case =
            ready.as_ref().and_then(|ready| read::case(ready, plan_file, subject, &mut problems));
        if let Some((saved, subject)) = of_test.zip(subject) {
            case =
                case.and_then(|case| property_test::complete(case, saved, subject, &mut problems));
        }
        if let Some(subject) = subject {
            check_bugs(bugs, subject, &document, &mut problems);
        }
        if !problems.is_empty() {
            return Err(problems.into_errors(&self.name, &self.text));
        }
        let Some((mut case, ready)) = case.zip(ready) else {
            return Err(problems.into_errors(&self.name, &self.text));
        };
        self.adapt(&mut case, overrides, &ready, subject);
        case.scenario.clone_from(&self.name);
        if document.at("title").is_none() {
            case.title.clone_from(&self.name);
        }
        case.seed = seed.unwrap_or(case.seed);
        self.keep_to_own_seed(&mut case, subject);
        let more = bugs.iter().filter(|bug| !case.bugs.contains(bug)).cloned().collect::<Vec<_>>();
        case.bugs.extend(more);
        if let Some(swarm) = &self.recorded_swarm {
            case = super::recording::with_recorded_swarm(case, swarm, registry)?;
        }
        case.token = Token::of(self, case.seed, overrides, bugs).to_string();
        // This makes a case for each offered value. For the built-in scenarios, a test does it once.
        if overrides.is_empty() && plan_file.is_none() && !is_builtin(&self.name, &self.text) {
            self.check_settings(registry, &case, &mut problems);
        }
        if problems.is_empty() {
            let mut notes = problems.notes(&self.name, &self.text);
            notes.extend(self.note_on_kernel(overrides).map(String::from));
            Ok(Expansion { case, notes, ready })
        } else {
            Err(problems.into_errors(&self.name, &self.text))
        }
    }

    /// The document in the full format, which the reader knows. `None` after an error that would cause further ones.
    pub(crate) fn completed(
        &self,
        document: &Tree,
        subject: Option<&Subject>,
        problems: &mut Problems,
    ) -> Option<Tree> {
        let mut ready = prepare(document, problems)?;
        if let Some(subject) = subject {
            let known = problems.len();
            crate::cases::groups::move_to_parameters(&mut ready, &self.name, subject, problems);
            // Without its groups, each name of a node would be a further error.
            if problems.len() > known {
                return None;
            }
        }
        experiment::complete(&mut ready, subject, self.origin, problems);
        // A saved failure is about its own rule.
        if let Some(subject) = subject
            && self.saved.is_none()
            && !self.origin.is_recording_of_0_1()
        {
            super::history::add_usual_check(&mut ready, subject);
        }
        Some(ready)
    }

    /// The document with the overrides and with the notes and goals that fit them, and its protocol.
    pub(crate) fn changed<'r>(
        &self,
        registry: &'r Registry,
        overrides: &[Override],
        bugs: &[String],
        problems: &mut Problems,
    ) -> (Tree, Option<&'r Subject>) {
        let (mut document, subject) = self.with_overrides(registry, overrides, problems);
        self.select_notes(&mut document, overrides, bugs, problems);
        self.leave_script(&mut document, registry, overrides, subject);
        (document, subject)
    }

    /// The document with the overrides, and its protocol.
    pub(crate) fn with_overrides<'r>(
        &self,
        registry: &'r Registry,
        overrides: &[Override],
        problems: &mut Problems,
    ) -> (Tree, Option<&'r Subject>) {
        let mut document = compare::choose(&self.document, overrides, problems);
        let subject = if self.saved_failure().is_some_and(SavedFailure::is_of_test) {
            property_test::owner(&document, self.title(), registry, problems)
        } else {
            self.fill_from_named_base(&mut document, overrides, registry);
            rename_protocol(&mut document, registry);
            subject(&plain(&document), registry, problems)
        };
        let known = subject.map(|subject| subject.parameter_names()).unwrap_or_default();
        if known.iter().any(|name| name == command::COMMAND) {
            crate::format::folders::resolve(&mut document, &self.name, self.saved.is_some());
            command::move_to_parameters(&mut document, &self.name, overrides, known);
        }
        let size = document.at("nodes").and_then(Tree::as_text).and_then(sole_knob);
        let size = size.map(|knob| format!("knobs.{knob}"));
        self.check_clients(overrides, problems);
        if !self.origin.inherited_only_after_overrides() {
            experiment::inherit_before(overrides, &mut document, subject);
        }
        for change in overrides {
            change.apply(&mut document, subject, problems);
        }
        // A saved failure states its whole disk.
        if self.saved.is_none() {
            super::machines::add_usual_sync(&mut document, subject, problems);
        }
        // With `nodes = "$servers"`, all that counts the servers must follow an override of `nodes`.
        if let Some(knob) = size
            && let Some(nodes) = document.at("nodes").filter(|it| it.as_count().is_some())
            && !self.is_literal
        {
            document.set(&knob, nodes.clone());
        }
        (document, subject)
    }
}

/// Replaces a usual name such as `2pc` by that of its protocol.
fn rename_protocol(document: &mut Tree, registry: &Registry) {
    if let Some(tree) = document.at(compare::PROTOCOL)
        && let Some(word) = tree.as_text().filter(|word| registry.get(word).is_none())
        && let Some(name) = experiment::protocol_named(word).filter(|it| registry.get(it).is_some())
    {
        let name = tree.made(&name.into());
        name_variant(document);
        document.set(compare::PROTOCOL, name);
    }
}

/// Sets the parameter that a protocol's name such as `3pc` implies.
fn name_variant(document: &mut Tree) {
    if let Some(tree) = document.at(compare::PROTOCOL)
        && let Some(variant) = tree.as_text().and_then(experiment::variant_named)
        && document.at("parameters.variant").is_none()
    {
        document.set("parameters.variant", tree.made(&variant.into()));
    }
}

/// The document with the written values of its knobs, whatever errors they have.
pub(crate) fn plain(document: &Tree) -> Tree {
    let mut plain = document.clone();
    if is_literal(document) {
        return plain;
    }
    // These errors are reported when the whole scenario is read.
    let unheard = &mut Problems::default();
    let knobs = Knobs::read(knob_table(document), unheard);
    knobs.apply(&mut plain, unheard);
    plain
}

/// The protocol that `document` names.
fn subject<'r>(
    document: &Tree,
    registry: &'r Registry,
    problems: &mut Problems,
) -> Option<&'r Subject> {
    let (name, place) = compare::protocol_of(document);
    // A scenario without a protocol was refused earlier.
    let name = name?;
    if let Some(subject) = registry.get(name) {
        return Some(subject);
    }
    let known: Vec<&str> = registry.all().map(|subject| subject.name()).collect();
    let problem = Problem::at(&place, format!("there is no protocol `{name}`"));
    problems.push(match name {
        "linux" => {
            problem.help("it needs Linux on x86-64, and a build of Orrery with the feature `linux`")
        }
        _ => problem.suggest(name, &known, "protocols"),
    });
    None
}

/// Whether the document says `knobs = false`, so that `$` has no meaning in its strings.
fn is_literal(document: &Tree) -> bool {
    let knobs = document.as_table().and_then(|table| table.get("knobs"));
    knobs.is_some_and(|entry| matches!(entry.value.value, Value::Boolean(false)))
}

fn knob_table(document: &Tree) -> Option<&crate::document::tree::Table> {
    document.as_table()?.get("knobs")?.value.as_table()
}

/// The document with its knobs replaced. `None` if a knob is invalid, which would cause further errors everywhere.
fn prepare(document: &Tree, problems: &mut Problems) -> Option<Tree> {
    if is_literal(document) {
        return Some(document.clone());
    }
    let known = problems.len();
    if let Some(entry) = document.as_table().and_then(|table| table.get("knobs"))
        && entry.value.as_table().is_none()
    {
        let message = format!("`knobs` is {}, not a table", entry.value.kind());
        problems.push(entry.value.problem(message).help("write `knobs = { servers = 5 }`"));
    }
    let knobs = Knobs::read(knob_table(document), problems);
    let mut ready = document.clone();
    if let Value::Table(table) = &mut ready.value {
        // The values of the knobs were computed above. Errors in their own texts must not be reported twice.
        for entry in table.0.iter_mut().filter(|entry| entry.key != "knobs") {
            knobs.apply(&mut entry.value, problems);
        }
    }
    (known == problems.len()).then_some(ready)
}
