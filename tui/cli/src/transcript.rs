//! Executes a command within the calling process. Tests try thousands of proposed commands with it.

use std::cell::RefCell;
use std::io::{self, Write};
use std::rc::Rc;

use clap::FromArgMatches as _;

use super::args::{Arguments, Conditions};
use super::output::Output;
use super::{Cli, CliError, Exit, correction, environment};

#[derive(Clone, Default)]
struct Buffer(Rc<RefCell<Vec<u8>>>);

impl Write for Buffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.borrow_mut().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Cli {
    /// Executes the command with these arguments. Returns its exit code and its output, in which the program is called `orrery`.
    /// The output of a refused command is its error, with the command that is proposed in its place. Notes still go to standard error.
    #[doc(hidden)]
    pub fn transcript(&self, arguments: &[String]) -> (Exit, String) {
        let buffer = Buffer::default();
        let (exit, text) = match self.execute_words(arguments, &mut Output::to(buffer.clone())) {
            Ok(exit) => (exit, String::from_utf8_lossy(&buffer.0.borrow()).into_owned()),
            Err(CliError::Internal(message)) => (Exit::Internal, message),
            Err(error) => {
                let proposal = correction::proposal(self, arguments).unwrap_or_default();
                (Exit::Usage, format!("{error}\n{proposal}"))
            }
        };
        (exit, text.replace(&environment::command(), "orrery"))
    }

    fn execute_words(&self, words: &[String], output: &mut Output) -> Result<Exit, CliError> {
        let refused = |error: clap::Error| CliError::Input(error.to_string());
        let command = self.command().no_binary_name(true);
        let matches = command.try_get_matches_from(words).map_err(refused)?;
        Conditions::refuse_rivals(&matches)?;
        self.execute(Arguments::from_arg_matches(&matches).map_err(refused)?, output)
    }
}
