//! What an assignment of an earlier release may still say.

use super::Assignment;

impl Assignment {
    /// What a course file or a command is told that names an edition.
    #[doc(hidden)]
    pub const NOTE_ON_EDITION: &str =
        "`edition` is ignored: each assignment has one set of tests, that of this release";

    /// Whether nodes must report a role. Up to release 0.1.2, only the handout could say so.
    pub(crate) fn needs_roles(&self) -> bool {
        self.roles.unwrap_or_else(|| self.handout().contains("`role`"))
    }

    /// One note for all scenarios and requirements that set `kernel_revision`.
    #[doc(hidden)]
    pub fn note_on_kernel(&self) -> Option<String> {
        let overrides: Vec<_> = self.requirements.iter().flat_map(|it| it.set.clone()).collect();
        let names = self.named_scenarios();
        let mut scenarios = names.iter().filter_map(|name| self.scenario(name).ok());
        let note = scenarios.find_map(|scenario| scenario.note_on_kernel(&overrides))?;
        Some(format!("in the assignment {}, {note}", self.name))
    }
}
