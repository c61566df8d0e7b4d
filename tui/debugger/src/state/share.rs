//! Shares the moment on the screen: `y` copies a command that opens it again.

use orrery_run::text::{shell_path, shell_word};

use super::model::Model;
use super::update::Command;
use crate::editor::COMMAND;

impl Model {
    /// Copies the command that opens this run at the cursor.
    ///
    /// No flag names the changes that the user has made by hand, so these are first saved as `w`
    /// saves them. The command then names the file.
    pub(super) fn share_moment(&mut self) -> Option<Command> {
        let has_unsaved_changes = self.token().is_none();
        if has_unsaved_changes {
            // If this fails, it has told the user why.
            self.save()?;
        }
        // `--at` alone opens the details.
        let view = if self.has_details { "" } else { " --projector" };
        let command = format!("{COMMAND}{} --at {}{view}", self.run_argument()?, self.cursor());
        let needs_file = self.branches.here().saved.is_some();
        let remark = if needs_file { "saved; with the file, this opens" } else { "this opens" };
        self.say(format!("{remark} the moment: {command}"));
        Some(Command::Copy(command))
    }

    /// What names this run on the command line: its plan file, its scenario with the flags, or its token.
    fn run_argument(&self) -> Option<String> {
        let branch = self.branches.here();
        if let Some(file) = &branch.file {
            return Some(shell_path(file));
        }
        let is_unchanged = branch.origin.is_none();
        if is_unchanged && let Some(arguments) = self.arguments() {
            return Some(arguments);
        }
        self.token().map(|token| shell_word(&token))
    }
}
