//! Processes in a browser. WebAssembly has neither processes nor files nor a clock, so the page provides them.
//! So the browser runs the same tests of assignments as `orrery test`.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{Add, AddAssign, Sub};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use crate::{Launch, Silence};

/// The only folder of a page. All processes share it.
const FOLDER: &str = "/work";

static PAGE: OnceLock<&'static dyn Page> = OnceLock::new();

/// What the page provides. Its programs answer each input at once, and do nothing between two.
pub trait Page: Sync {
    /// The time since the page was opened.
    fn now(&self) -> Duration;
    /// Adds files to the folder.
    fn write(&self, files: &BTreeMap<String, Vec<u8>>);
    /// Creates a process, and returns its number.
    ///
    /// # Errors
    /// Returns a sentence that says why the command cannot run.
    fn start(&self, launch: &Launch) -> Result<u32, String>;
    /// Lets a process handle these lines, for at most `limit`.
    fn exchange(&self, process: u32, lines: &str, limit: Duration) -> Answer;
    /// Ends a process.
    fn end(&self, process: u32);
}

/// What a process did with its input.
#[derive(Debug)]
pub struct Answer {
    /// Its standard output.
    pub output: String,
    /// Its standard error.
    pub log: String,
    /// Its exit code, if it has exited.
    pub exit: Option<i32>,
}

/// Makes `page` provide all later processes.
pub fn install(page: &'static dyn Page) {
    PAGE.get_or_init(|| page);
}

/// Writes files, and returns their folder. Returns `None` without a page.
pub fn write(files: &BTreeMap<String, Vec<u8>>) -> Option<PathBuf> {
    PAGE.get()?.write(files);
    Some(FOLDER.into())
}

/// The word of a command as an absolute path, if it names a Python file in `folder`.
pub fn locate(folder: &Path, word: String) -> String {
    if Path::new(&word).extension().is_none_or(|extension| extension != "py") {
        return word;
    }
    let path: PathBuf = Path::new(FOLDER).join(folder).join(word).components().collect();
    path.display().to_string()
}

/// A moment on the page's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(Duration);

impl Instant {
    /// The present moment.
    pub fn now() -> Self {
        Self(PAGE.get().map_or(Duration::ZERO, |page| page.now()))
    }

    /// The time since this moment.
    pub fn elapsed(&self) -> Duration {
        Self::now() - *self
    }

    /// The time from `earlier` to this moment, or zero.
    pub fn saturating_duration_since(&self, earlier: Self) -> Duration {
        *self - earlier
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, time: Duration) -> Self {
        Self(self.0.saturating_add(time))
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, time: Duration) {
        *self = *self + time;
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

/// Removes nothing, because the page's folder ends with the page.
#[derive(Debug)]
pub struct Cleanup;

impl Cleanup {
    /// Accepts any folder.
    ///
    /// # Errors
    /// Never returns an error in a page.
    pub fn of(_folder: &Path) -> std::io::Result<Self> {
        Ok(Self)
    }
}

/// A program that the page runs.
pub struct Process {
    page: &'static dyn Page,
    number: u32,
    /// The lines that the program gets when its answer is awaited. Only then is its time limit known.
    input: String,
    lines: VecDeque<String>,
    log: String,
    exit: Option<i32>,
}

impl std::fmt::Debug for Process {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "process {}", self.number)
    }
}

impl Process {
    /// Starts a process.
    ///
    /// # Errors
    /// Returns a sentence that says why the command cannot run.
    pub fn start(launch: &Launch) -> Result<Self, String> {
        let page = *PAGE.get().ok_or("this page runs no programs")?;
        let (number, input, log) = (page.start(launch)?, String::new(), String::new());
        Ok(Self { page, number, input, lines: VecDeque::new(), log, exit: None })
    }

    /// Sends a line.
    pub fn send(&mut self, line: &str) {
        self.input.extend([line, "\n"]);
    }

    /// Returns the next line of standard output.
    ///
    /// # Errors
    /// Returns the reason why there is no line.
    pub fn receive(&mut self, deadline: Instant) -> Result<String, Silence> {
        if self.lines.is_empty() && self.exit.is_none() && !self.input.is_empty() {
            let input = std::mem::take(&mut self.input);
            let answer = self.page.exchange(self.number, &input, deadline - Instant::now());
            self.lines.extend(answer.output.lines().map(String::from));
            self.log.push_str(&answer.log);
            self.exit = answer.exit;
        }
        let partial = String::new();
        self.lines.pop_front().ok_or_else(|| match self.exit {
            Some(code) => Silence::Ended { how: format!("exited with code {code}"), partial },
            None => Silence::Timeout { partial },
        })
    }

    /// A page cannot measure a program, so a timeout uses up all of `longest`.
    pub(crate) fn receive_measured(
        &mut self,
        longest: Duration,
        end: Instant,
    ) -> (Result<String, Silence>, Option<Duration>) {
        let deadline = end.min(Instant::now() + longest);
        let result = self.receive(deadline);
        let is_timeout = matches!(result, Err(Silence::Timeout { .. }));
        (result, if is_timeout { Some(longest) } else { None })
    }

    /// Whether standard output other than white space is buffered.
    pub fn has_output(&self) -> bool {
        self.lines.iter().any(|line| !line.trim().is_empty())
    }

    /// Returns the new text on standard error.
    pub fn take_stderr(&mut self) -> String {
        std::mem::take(&mut self.log)
    }

    /// Whether the process has exited with code 0.
    pub fn has_succeeded(&mut self) -> bool {
        self.exit == Some(0)
    }

    /// Returns false: a page limits only the time of an answer.
    pub fn has_exceeded_limit(&self) -> bool {
        false
    }

    /// The folder that the process may write in.
    pub fn folder(&self) -> PathBuf {
        FOLDER.into()
    }

    /// Does nothing: a page has no limit to renew.
    pub fn reset(&mut self) {}
}

impl Drop for Process {
    fn drop(&mut self) {
        self.page.end(self.number);
    }
}

/// Returns all indices, because no process of a page has news unless it is asked.
pub fn wait_for_any(processes: &mut [&mut Process], _deadline: Instant) -> Vec<usize> {
    (0..processes.len()).collect()
}

/// Whether this system enforces [`Launch::reads`].
pub fn restricts_reads() -> bool {
    false
}

/// Returns the isolation gaps of a page.
pub fn gaps() -> Vec<String> {
    vec!["the nodes from each other (they share one interpreter)".to_owned()]
}

/// Does nothing, because every process can read the page's folder.
pub fn share(_folder: &Path) {}
