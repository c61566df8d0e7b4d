//! Tokens: one word that repeats a run, such as `raft/figure-8@42+bug=R1+servers=7~3f2a91bc`.

mod migrate;
mod releases;

use std::fmt;
use std::str::FromStr;

use orrery_run::text::{shell_path, shell_word};
use orrery_sim::Digest;

use crate::cases::catalogue::Catalogue;
use crate::cases::compare::COMPARE;
use crate::cases::overrides::Override;
use crate::cases::scenario::{Origin, Scenario};
use crate::document::error::ScenarioErrors;
use crate::document::tree::{Tree, Value};
use crate::format::plan_file::PlanFile;
use crate::format::read::ONE_SEED;
use crate::format::read::settings::{NUMBERS, SETTINGS};
use crate::format::write;

/// The key under which a token names bugs.
const BUG: &str = "bug";
/// The key under which a token names a plan file.
const PLAN: &str = "plan";
/// The number of hexadecimal digits for the scenario. The other three of eight are for the release.
const SCENARIO_DIGITS: usize = 5;
/// The number of digits of the fingerprint.
const DIGITS: usize = 8;
/// The keys that tell people about a run, and change no run.
const PROSE: [&str; 6] = ["title", "about", "notes", SETTINGS, NUMBERS, ONE_SEED];

/// A token that reproduces a run. It prints without characters that a shell would interpret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    /// The scenario's name, or the path of its file.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// The overrides.
    pub overrides: Vec<Override>,
    /// The planted bugs.
    pub bugs: Vec<String>,
    /// The path of the plan file, relative to the current folder.
    pub plan: Option<String>,
    /// Eight hexadecimal digits that identify the scenario with its plan file, and the last release that has changed runs.
    pub fingerprint: String,
}

/// Why a token does not reproduce a run.
#[derive(Clone, Debug, thiserror::Error)]
pub enum TokenError {
    /// The text is not a valid token.
    #[error(
        "`{token}` is not a token: {problem}; one looks like `raft/figure-8@42+bug=R1~3f2a91bc`"
    )]
    Malformed {
        /// The text.
        token: String,
        /// A description of the syntax error.
        problem: &'static str,
    },
    /// The scenario of the token cannot be loaded.
    #[error(transparent)]
    Scenario(#[from] ScenarioErrors),
    /// The scenario has changed since the run, or a later release has made the token.
    #[error(
        "the token was made {by}, so the run may differ; \
         to run it anyway: orrery run {command}"
    )]
    Mismatch {
        /// A description of what changed.
        by: &'static str,
        /// The arguments of `orrery run` that repeat the run with the current scenario and engine.
        command: String,
    },
}

/// The releases that have changed runs since a token was made.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Revised {
    /// The name of the token's scenario.
    pub scenario: String,
    /// The first of these releases.
    pub release: &'static str,
    /// What each of them has changed, oldest first.
    pub changes: Vec<&'static str>,
}

impl fmt::Display for Revised {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "this token is older than Orrery {}, so its seed can give another run of `{}` now. The changelog says what has changed",
            self.release, self.scenario
        )
    }
}

/// A resolved token: the scenario, the seed, the overrides and the bugs.
pub type Resolved = (Scenario, u64, Vec<Override>, Vec<String>);

impl Token {
    /// The token of a run.
    pub fn of(scenario: &Scenario, seed: u64, overrides: &[Override], bugs: &[String]) -> Self {
        Self {
            scenario: scenario.name().into(),
            seed,
            overrides: overrides.to_vec(),
            bugs: bugs.to_vec(),
            plan: scenario.plan_file().map(|file| file.name().to_string()),
            fingerprint: format!("{}{:03x}", scenario_digits(scenario), releases::CODE),
        }
    }

    /// The run that the token names on today's code. A token of an earlier release may have given another run, so ask
    /// [`revised`](Self::revised) too.
    ///
    /// # Errors
    /// Returns an error if the scenario cannot be loaded, if its user has changed it, or if a later release has made the token.
    pub fn resolve(&self, catalogue: &Catalogue) -> Result<Resolved, TokenError> {
        let mut scenario = catalogue.load(&self.scenario)?.with_origin(Origin::Stored);
        if let Some(path) = &self.plan {
            scenario = scenario.with_plan(PlanFile::load(path)?);
        }
        let mismatch = |by| TokenError::Mismatch { by, command: self.arguments() };
        if self.code() > releases::CODE {
            return Err(mismatch("by a later release of Orrery"));
        }
        if !self.is_of(&scenario, catalogue) {
            return Err(mismatch(match self.plan {
                None => "with another text of the scenario",
                Some(_) => "with another text of the scenario or of its plan file",
            }));
        }
        let mut overrides = migrate::earlier_defaults(self);
        overrides.extend_from_slice(&self.overrides);
        Ok((scenario, self.seed, overrides, self.bugs.clone()))
    }

    /// Whether it was made for `scenario`, as far as the scenario's user is concerned.
    fn is_of(&self, scenario: &Scenario, catalogue: &Catalogue) -> bool {
        if self.code() < migrate::OLDEST_CODE {
            return false;
        }
        // A release may edit the scenarios that come with it, and an older token then means today's text.
        if self.code() < releases::CODE && catalogue.provides(scenario) {
            return true;
        }
        if self.code() < releases::FIRST_CODE {
            return migrate::is_of_file(self.scenario_digits(), scenario);
        }
        self.scenario_digits() == scenario_digits(scenario)
    }

    /// The releases that have changed runs since the token was made. `None` if there are none.
    pub fn revised(&self, scenario: &Scenario) -> Option<Revised> {
        let later = releases::after(self.code());
        let (release, _) = later.first()?;
        let changes = later.iter().map(|(_, change)| *change).collect();
        Some(Revised { scenario: scenario.name().into(), release, changes })
    }

    /// Whether this stored token, which may be of an earlier release, names the run that has the token `today` now.
    pub fn names_run_of(&self, today: &Self, catalogue: &Catalogue) -> bool {
        self == today || (self.arguments() == today.arguments() && self.resolve(catalogue).is_ok())
    }

    /// The digits of the fingerprint that identify the scenario and its plan file. They do not name a release.
    pub fn scenario_digits(&self) -> &str {
        self.fingerprint.get(..SCENARIO_DIGITS).unwrap_or_default()
    }

    /// The number of its release. It is 0 if the fingerprint has none.
    fn code(&self) -> usize {
        let digits = self.fingerprint.get(SCENARIO_DIGITS..DIGITS).unwrap_or_default();
        usize::from_str_radix(digits, 16).unwrap_or_default()
    }

    /// The arguments of `orrery run` for the same run, regardless of changes.
    pub fn arguments(&self) -> String {
        format!("{} --seed {}{}", shell_path(&self.scenario), self.seed, self.changes())
    }

    /// The arguments of `orrery sweep` for runs like this one, without the seeds: `raft/chaos --bug R1`.
    pub fn without_seed(&self) -> String {
        shell_path(&self.scenario) + &self.changes()
    }

    /// The options that change the scenario.
    fn changes(&self) -> String {
        let bugs = self.bugs.iter().map(|bug| format!(" --bug {}", shell_word(bug)));
        let set = |change: &Override| format!(" --set {}", shell_word(&change.to_string()));
        let plan = self.plan.iter().map(|path| format!(" --plan {}", shell_path(path)));
        bugs.chain(self.overrides.iter().map(set)).chain(plan).collect()
    }
}

/// Hashes what a scenario and its plan file state. Their prose, comments and layout do not count.
fn scenario_digits(scenario: &Scenario) -> String {
    let mut parts = vec![write::document(&without_prose(scenario.document()))];
    if let Some(saved) = scenario.saved_failure() {
        parts.push(serde_json::json!(saved).to_string());
    }
    if let Some(file) = scenario.plan_file() {
        parts.push(format!("{} {}", file.replaces, file.items.to_json()));
    }
    let mut digest = Digest::of(&parts).expect("a text has a digest");
    // The first digits of a digest hardly depend on its last bytes, such as the 2 in a final `stop_at = "2s"`, until it mixes again.
    digest.word(0);
    digest.word(0);
    first_digits(digest)
}

fn without_prose(document: &Tree) -> Tree {
    let mut document = document.clone();
    for key in PROSE {
        document.remove(key);
    }
    if let Some(Value::List(entries)) = document.at_mut(COMPARE).map(|tree| &mut tree.value) {
        for entry in entries {
            *entry = without_prose(entry);
        }
    }
    document
}

fn first_digits(digest: Digest) -> String {
    let mut digits = digest.to_string();
    digits.truncate(SCENARIO_DIGITS);
    digits
}

/// Whether a character is written as it is in a token.
const fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b':' | b'/' | b'-')
}

fn encode(text: &str) -> String {
    let encoded = |byte| {
        if is_plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    text.bytes().map(encoded).collect()
}

fn decode(text: &str) -> Option<String> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        match byte {
            b'%' => {
                let digits = [rest.next()?, rest.next()?];
                bytes.push(u8::from_str_radix(std::str::from_utf8(&digits).ok()?, 16).ok()?);
            }
            byte if is_plain(byte) => bytes.push(byte),
            _ => return None,
        }
    }
    String::from_utf8(bytes).ok()
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", encode(&self.scenario), self.seed)?;
        for bug in &self.bugs {
            write!(f, "+{BUG}={}", encode(bug))?;
        }
        for Override { key, value } in &self.overrides {
            write!(f, "+{}={}", encode(key), encode(value))?;
        }
        if let Some(path) = &self.plan {
            write!(f, "+{PLAN}={}", encode(path))?;
        }
        write!(f, "~{}", self.fingerprint)
    }
}

impl FromStr for Token {
    type Err = TokenError;

    fn from_str(text: &str) -> Result<Self, TokenError> {
        Self::read(text).map_err(|problem| TokenError::Malformed { token: text.into(), problem })
    }
}

impl Token {
    fn read(text: &str) -> Result<Self, &'static str> {
        const ENCODING: &str =
            "it has a character that is not written as `%` and two hexadecimal digits";
        let (run, fingerprint) = text
            .trim()
            .rsplit_once('~')
            .ok_or("the fingerprint is missing: `~` and eight digits")?;
        let is_hex = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        if fingerprint.len() != DIGITS || !fingerprint.bytes().all(is_hex) {
            return Err("`~` must be followed by eight hexadecimal digits");
        }
        let mut parts = run.split('+');
        let head = parts.next().unwrap_or_default();
        let (scenario, seed) =
            head.split_once('@').ok_or("the seed is missing: `@` and a number")?;
        let scenario = decode(scenario).ok_or(ENCODING)?;
        if scenario.is_empty() {
            return Err("the scenario is missing before `@`");
        }
        let seed =
            seed.parse().map_err(|_| "the seed after `@` is not a number from 0 to 2^64 - 1")?;
        let (mut overrides, mut bugs, mut plan) = (Vec::new(), Vec::new(), None);
        for part in parts {
            let (key, value) = part.split_once('=').ok_or("`+` must be followed by KEY=VALUE")?;
            let (key, value) = (decode(key).ok_or(ENCODING)?, decode(value).ok_or(ENCODING)?);
            match key.as_str() {
                "" => return Err("a key is missing between `+` and `=`"),
                BUG => bugs.push(value),
                PLAN if plan.is_some() => return Err("it names two plan files"),
                PLAN => plan = Some(value),
                _ => overrides.push(Override { key, value }),
            }
        }
        Ok(Self { scenario, seed, overrides, bugs, plan, fingerprint: fingerprint.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str =
        "format = 1\ntitle = \"t\"\nprotocol = \"ping\"\nnodes = 2\nstop_at = \"1s\"\n";

    fn token() -> Token {
        let scenario = Scenario::from_text("my lab/a.toml", TEXT).unwrap();
        let overrides = ["link.loss=5%", "x=a b+c~d@e"].map(|text| text.parse().unwrap());
        Token::of(&scenario, 42, &overrides, &["R1".into(), "R2".into()])
    }

    #[test]
    fn tokens_read_back_and_are_safe_in_a_shell() {
        let text = token().to_string();
        assert!(
            text.starts_with(
                "my%20lab/a.toml@42+bug=R1+bug=R2+link.loss=5%25+x=a%20b%2Bc%7Ed%40e~"
            )
        );
        assert!(text.bytes().all(|byte| is_plain(byte) || b"@+=~%".contains(&byte)), "{text}");
        assert_eq!(text.parse::<Token>().unwrap(), token());
    }

    #[test]
    fn bad_tokens_say_what_is_missing() {
        let problem = |text: &str| text.parse::<Token>().unwrap_err().to_string();
        assert!(problem("raft/figure-8@42").contains("the fingerprint is missing"));
        assert!(problem("raft/figure-8@42~3f2a").contains("eight hexadecimal digits"));
        assert!(problem("raft/figure-8~3f2a91bc").contains("the seed is missing"));
        assert!(problem("raft/figure-8@x~3f2a91bc").contains("not a number"));
        assert!(problem("raft/figure-8@1+loss~3f2a91bc").contains("KEY=VALUE"));
        assert!(problem("raft/a b@1~3f2a91bc").contains("hexadecimal digits"));
    }

    fn token_of(text: &str) -> Token {
        Token::of(&Scenario::from_text("a", text).unwrap(), 1, &[], &[])
    }

    #[test]
    fn prose_comments_and_layout_do_not_touch_a_token() {
        for text in [
            TEXT.replace('\n', "\r\n"),
            TEXT.replace("\"t\"", "\"Another title\""),
            TEXT.replace("nodes = 2", "# Two suffice.\nnodes=2"),
            format!("{TEXT}about = 'Watch n1.'\none_seed = true\n"),
            format!("{TEXT}[[notes]]\nwhen = 'deliver'\nsay = 'It arrives.'\n"),
        ] {
            assert_eq!(token_of(&text), token_of(TEXT), "{text}");
        }
        assert_ne!(token_of(&TEXT.replace("nodes = 2", "nodes = 3")), token_of(TEXT));
    }

    #[test]
    fn an_older_token_of_a_built_in_scenario_runs_with_a_note() {
        let catalogue = Catalogue::builtin();
        for text in
            ["ping/lossy@0+bug=H1~f3a862e6", "raft/figure-8@8+bug=R1~a54ee2e6", "2pc@1~df84d2e8"]
        {
            let older: Token = text.parse().unwrap();
            let (scenario, seed, overrides, bugs) = older.resolve(&catalogue).unwrap();
            assert_eq!(older.revised(&scenario).unwrap().release, "0.2.0");
            let today = Token::of(&scenario, seed, &overrides, &bugs);
            assert_eq!(today.revised(&scenario), None);
            assert!(older.names_run_of(&today, &catalogue));
            assert!(!older.names_run_of(&Token { seed: 99, ..today }, &catalogue));
        }
    }

    #[test]
    fn an_older_token_of_a_file_needs_its_text_however_that_is_saved() {
        let scenario = Scenario::from_text("a", TEXT).unwrap();
        let is_of = |text: &str| {
            let older = Token { fingerprint: migrate::text_digits(text) + "2e6", ..token_of(TEXT) };
            older.is_of(&scenario, &Catalogue::builtin())
        };
        assert!(is_of(TEXT) && is_of(&TEXT.replace('\n', "\r\n")));
        assert!(!is_of(&TEXT.replace("nodes = 2", "nodes = 3")));
    }

    #[test]
    fn the_last_character_of_a_scenario_counts_wherever_it_lies_in_a_block() {
        for length in 0..32 {
            let token = |nodes: u32| {
                token_of(&format!("protocol = '{}'\nnodes = {nodes}\n", "p".repeat(length)))
            };
            assert_ne!(token(2), token(3), "{length}");
        }
    }

    #[test]
    fn a_changed_text_or_a_later_release_is_told_and_never_replayed() {
        let catalogue = Catalogue::builtin().with("lab/a", TEXT);
        let scenario = catalogue.load("lab/a").unwrap();
        let token = Token::of(&scenario, 7, &[], &["R1".into()]);
        assert!(token.resolve(&catalogue).is_ok());
        let edited = Catalogue::builtin().with("lab/a", TEXT.replace("1s", "2s"));
        let message = token.resolve(&edited).unwrap_err().to_string();
        assert!(message.contains("another text of the scenario"), "{message}");
        assert!(message.ends_with("orrery run lab/a --seed 7 --bug R1"), "{message}");
        let fingerprint = format!("{}{:03x}", token.scenario_digits(), releases::CODE + 1);
        let message = Token { fingerprint, ..token }.resolve(&catalogue).unwrap_err().to_string();
        assert!(message.contains("a later release"), "{message}");
    }
}
