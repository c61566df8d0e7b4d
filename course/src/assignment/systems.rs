//! Tells students what their computer needs, and how their program is built and started.

use super::Assignment;

/// The file of a working folder and of a kit that says so.
pub(crate) const RUNNING: &str = "RUNNING.md";

const LINUX: &str = "\
The tests need Linux 5.9 or later on an x86-64 processor.

| your computer | how to run the tests |
|---|---|
| Linux on x86-64 | directly, without root |
| Windows on x86-64 | in WSL 2 |
| a Mac with an Intel processor | in Docker, or in a virtual machine |
| a Mac with Apple silicon, or another ARM computer | on a Linux server, or with GitHub Actions; Docker's emulation does not work |";

impl Assignment {
    /// The system and the packages that the tests need, unless any system with the student's language will do.
    pub fn needed_system(&self) -> Option<String> {
        let mut needs = Vec::new();
        if self.is_for_servers() {
            needs.push("Linux on x86-64");
        } else if self.takes_projects() {
            needs.push("Linux or macOS");
        }
        needs.extend(self.packages.iter().map(String::as_str));
        if needs.is_empty() { None } else { Some(needs.join(", ")) }
    }

    /// The text of [`RUNNING`].
    pub(crate) fn running_page(&self) -> Option<String> {
        self.needed_system()?;
        let mut blocks = vec![String::from("# Running the tests")];
        if self.is_for_servers() {
            blocks.push(LINUX.into());
        } else if self.takes_projects() {
            blocks.push("The tests need Linux or macOS. On Windows, use WSL 2.".into());
        }
        let code = |command: &str| format!("```sh\n{}\n```", command.trim());
        if !self.packages.is_empty() {
            blocks.push("On Ubuntu or Debian, install the packages of this assignment:".into());
            blocks.push(code(&format!("sudo apt-get install {}", self.packages.join(" "))));
        }
        if let Some(build) = &self.build
            && !build.trim().is_empty()
        {
            blocks.push(
                "`orrery test` builds a clean copy of your folder, without the network:".into(),
            );
            blocks.push(code(build));
        }
        if let Some(command) = &self.command {
            blocks.push("Each node runs this command in your folder:".into());
            blocks.push(code(command));
        }
        Some(blocks.join("\n\n") + "\n")
    }
}
