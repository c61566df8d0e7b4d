//! Tokens: one word that repeats a run, such as `raft/figure-8@42+bug=R1+servers=7~3f2a91bc`.

mod defaults;
mod revisions;

use std::fmt;
use std::str::FromStr;

use orrery_harness::recording::RUNS_VERSION;
use orrery_harness::text::{shell_path, shell_word};
use orrery_sim::Digest;
use orrery_sim::random::RNG_VERSION;

use crate::catalogue::Catalogue;
use crate::error::ScenarioErrors;
use crate::experiment::{changed_base, has_random_three_phase};
use crate::overrides::Override;
use crate::plan_file::PlanFile;
use crate::read::ONE_SEED;
use crate::scenario::{Origin, Scenario};
use crate::text::saved;

use revisions::Scope;

/// The key under which a token names bugs.
const BUG: &str = "bug";
/// The key under which a token names a plan file.
const PLAN: &str = "plan";
/// The number of hexadecimal digits for the scenario's text. The other three of eight are for the engine and
/// the revision of the protocol.
const TEXT_DIGITS: usize = 5;
/// The number of digits of the fingerprint.
const DIGITS: usize = 8;
/// The number of values of the last three digits.
const CODES: usize = 1 << 12;
/// The edits of built-in scenarios since their release: `SCENARIO | RELEASED TEXT | CORRECTED TEXT`, with `\n` for a line break.
/// They are undone from the top, so an edit of a corrected text goes above the line of that correction.
const CORRECTIONS: &str = include_str!("corrections.txt");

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
    /// Eight hexadecimal digits that identify the texts of the scenario and of its plan file, the version of the
    /// engine and the revision of the protocol.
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
    /// The scenario or the engine has changed since the run.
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

/// How a protocol has changed since a token was made.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Revised {
    /// The name of the protocol.
    pub protocol: String,
    /// What it does since each change, oldest first.
    pub changes: Vec<&'static str>,
    /// Whether the protocol itself is known to have changed. Otherwise the change concerns only a few runs of any protocol,
    /// or the token is one of version 0.1.0, which does not say which build made it.
    pub is_of_protocol: bool,
}

impl fmt::Display for Revised {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol = &self.protocol;
        if self.is_of_protocol {
            write!(
                f,
                "`{protocol}` was corrected after this token was made, so its seed can give another run now:"
            )?;
        } else {
            write!(
                f,
                "this token may be older than these corrections, and then its seed can give another run of `{protocol}` now:"
            )?;
        }
        self.changes.iter().try_for_each(|change| write!(f, "\n  - {change}"))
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
            fingerprint: fingerprint(scenario, overrides),
        }
    }

    /// The run that the token identifies, if its scenario and the engine have not changed. A token of an earlier
    /// revision of the protocol gives the same seed on today's code, so ask [`revised`](Self::revised) too.
    ///
    /// # Errors
    /// Returns an error if the scenario cannot be loaded, or if it or the engine has changed.
    pub fn resolve(&self, catalogue: &Catalogue) -> Result<Resolved, TokenError> {
        let mut scenario = catalogue.load(&self.scenario)?.with_origin(Origin::Stored);
        if let Some(path) = &self.plan {
            scenario = scenario.with_plan(PlanFile::load(path)?);
        }
        let document = scenario.document_with(&self.overrides);
        let text = released_text(&scenario) + &changed_base(&document).unwrap_or_default();
        let mut versions = vec![(text.clone(), vec![]), defaults::released(scenario.name(), text)];
        if has_random_three_phase(&document) {
            // In release 0.1.6 it had the random faults of two-phase commit, which the digits did not cover.
            versions.push((released_text(&scenario), vec![]));
        }
        let version =
            versions.into_iter().find(|(text, _)| is_text_of(self.text_digits(), text, &scenario));
        let latest = revisions::counted(&document).len();
        let is_engine_same = self.revision().is_some_and(|revision| revision <= latest);
        let by = match (version, is_engine_same, &self.plan) {
            (Some((_, mut overrides)), true, _) => {
                overrides.extend_from_slice(&self.overrides);
                return Ok((scenario, self.seed, overrides, self.bugs.clone()));
            }
            (Some(_), false, _) => "by another version of the engine",
            (None, true, None) if scenario.starts_from_base() => {
                "with another text of the scenario or of its protocol's base"
            }
            (None, true, None) => "with another text of the scenario",
            (None, true, Some(_)) => "with another text of the scenario or of its plan file",
            (None, false, None) => {
                "with another text of the scenario and another version of the engine"
            }
            (None, false, Some(_)) => {
                "with another text of the scenario or of its plan file and another version of the engine"
            }
        };
        Err(TokenError::Mismatch { by, command: self.arguments() })
    }

    /// What has changed for the runs of its scenario since the token was made. `None` if nothing has.
    pub fn revised(&self, scenario: &Scenario) -> Option<Revised> {
        let (revision, document) = (self.revision()?, scenario.document_with(&self.overrides));
        let counted = revisions::counted(&document);
        let later = counted.get(revision..)?;
        let doubtful = if revision == 0 { revisions::uncounted(&document) } else { vec![] };
        let changes: Vec<_> = doubtful.iter().chain(later).map(|change| change.what).collect();
        let is_of_protocol = later.iter().any(|change| matches!(change.scope, Scope::Protocols(_)));
        let protocol = scenario.protocol_with(&self.overrides);
        (!changes.is_empty()).then_some(Revised { protocol, changes, is_of_protocol })
    }

    /// The token of the same scenario and seed in revision 0 of the protocol. It is the same in every release.
    #[must_use]
    pub fn unrevised(&self) -> Self {
        Self { fingerprint: self.text_digits().to_string() + &code_digits(0), ..self.clone() }
    }

    fn text_digits(&self) -> &str {
        self.fingerprint.get(..TEXT_DIGITS).unwrap_or_default()
    }

    /// The revision that the token names. It is meaningless if another engine made the token.
    fn revision(&self) -> Option<usize> {
        let code = usize::from_str_radix(self.fingerprint.get(TEXT_DIGITS..DIGITS)?, 16).ok()?;
        Some((CODES + code - engine_code()) % CODES)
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

/// The digits of the scenario's text, its base and its plan file, then those of the engine and the protocol.
fn fingerprint(scenario: &Scenario, overrides: &[Override]) -> String {
    let document = scenario.document_with(overrides);
    let text = released_text(scenario) + &changed_base(&document).unwrap_or_default();
    text_digits(&text, scenario.plan_file().map(PlanFile::text))
        + &code_digits(revisions::counted(&document).len())
}

/// The text without the [`CORRECTIONS`], so that tokens and links stay valid. A correction that can change a run needs a
/// revision too.
pub(crate) fn released_text(scenario: &Scenario) -> String {
    let mut text = scenario.text_of_runs();
    let corrections = CORRECTIONS.lines().filter_map(|line| {
        line.strip_prefix(scenario.name())?.strip_prefix(" | ")?.split_once(" | ")
    });
    for (released, corrected) in corrections {
        if let Some((before, after)) = text.rsplit_once(&corrected.replace("\\n", "\n")) {
            text = [before, &released.replace("\\n", "\n"), after].concat();
        }
    }
    text
}

/// The line `one_seed = true` changes no run, so a scenario that gains it keeps its tokens.
fn text_digits(scenario: &str, plan: Option<&str>) -> String {
    let is_of_runs = |line: &&str| line.trim_end().strip_prefix(ONE_SEED) != Some(" = true");
    let scenario: &str = &scenario.split_inclusive('\n').filter(is_of_runs).collect::<String>();
    match plan {
        None => digits(scenario, TEXT_DIGITS),
        // A scenario's text contains no null byte, so the two parts remain distinguishable.
        Some(plan) => digits(&format!("{scenario}\0{plan}"), TEXT_DIGITS),
    }
}

fn engine_code() -> usize {
    let digits = digits(&format!("{RUNS_VERSION}/{RNG_VERSION}"), DIGITS - TEXT_DIGITS);
    usize::from_str_radix(&digits, 16).expect("a digest is hexadecimal")
}

/// The last three digits: the code of the engine plus the revision of the protocol.
fn code_digits(revision: usize) -> String {
    format!("{:03x}", (engine_code() + revision) % CODES)
}

fn digits(text: &str, count: usize) -> String {
    let mut digits = Digest::of(text).expect("a text has a digest").to_string();
    digits.truncate(count);
    digits
}

/// Whether `digits` identify `text` and the scenario's plan file. Tokens of version 0.1 identify the bytes of a file, including
/// its line endings.
fn is_text_of(digits: &str, text: &str, scenario: &Scenario) -> bool {
    let texts = saved(text);
    match scenario.plan_file().map(|file| saved(file.text())) {
        None => texts.iter().any(|text| text_digits(text, None) == digits),
        Some(plans) => texts
            .iter()
            .any(|text| plans.iter().any(|plan| text_digits(text, Some(plan)) == digits)),
    }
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

    #[test]
    fn a_token_holds_however_the_file_is_saved() {
        let windows = TEXT.replace('\n', "\r\n");
        let token_of = |text: &str| {
            let scenario = Scenario::from_text("a", text).unwrap();
            Token::of(&scenario, 1, &[], &[])
        };
        assert_eq!(token_of(TEXT), token_of(&windows));
        // The fingerprint that version 0.1 wrote for the Windows file.
        let older =
            Token { fingerprint: text_digits(&windows, None) + &code_digits(0), ..token_of(TEXT) };
        assert_ne!(older, token_of(TEXT));
        assert!(older.resolve(&Catalogue::builtin().with("a", TEXT)).is_ok());
    }

    #[test]
    fn a_released_token_of_an_unchanged_protocol_holds() {
        let token: Token = "ping/lossy@0+bug=H1~f3a862e6".parse().unwrap();
        let (scenario, seed, overrides, bugs) = token.resolve(&Catalogue::builtin()).unwrap();
        assert_eq!(Token::of(&scenario, seed, &overrides, &bugs), token);
        assert_eq!(token.revised(&scenario), None);
    }

    #[test]
    fn a_token_of_a_corrected_protocol_says_what_changed() {
        let catalogue = Catalogue::builtin();
        let released: Token = "raft/figure-8@8+bug=R1~a54ee2e6".parse().unwrap();
        let (scenario, seed, overrides, bugs) = released.resolve(&catalogue).unwrap();
        let revised = released.revised(&scenario).unwrap();
        assert!(revised.is_of_protocol && revised.to_string().contains("learner"), "{revised}");
        let today = Token::of(&scenario, seed, &overrides, &bugs);
        assert_eq!((today.revised(&scenario), today.unrevised()), (None, released));
        // A later release has a revision that this one does not know.
        let latest = today.revision().unwrap();
        let later = Token {
            fingerprint: today.text_digits().to_string() + &code_digits(latest + 1),
            ..today
        };
        assert!(later.resolve(&catalogue).is_err());
    }

    #[test]
    fn the_revision_is_that_of_the_run_with_its_overrides() {
        let scenario = Scenario::from_text("a", TEXT).unwrap();
        let revision =
            |set: &str| Token::of(&scenario, 1, &[set.parse().unwrap()], &[]).revision().unwrap();
        assert_eq!(revision("swarm.crashes=2"), 0);
        assert!(0 < revision("protocol=raft") && 0 < revision("swarm.errors=2"));
    }

    #[test]
    fn a_changed_text_or_engine_is_told_and_never_replayed() {
        let catalogue = Catalogue::builtin().with("lab/a", TEXT);
        let scenario = catalogue.load("lab/a").unwrap();
        let token = Token::of(&scenario, 7, &[], &["R1".into()]);
        assert!(token.resolve(&catalogue).is_ok());
        let mut changed = token.clone();
        changed
            .fingerprint
            .replace_range(0..1, if token.fingerprint.starts_with('0') { "1" } else { "0" });
        let message = changed.resolve(&catalogue).unwrap_err().to_string();
        assert!(message.contains("another text of the scenario"), "{message}");
        assert!(message.ends_with("orrery run lab/a --seed 7 --bug R1"), "{message}");
        let mut changed = token.clone();
        changed
            .fingerprint
            .replace_range(7..8, if token.fingerprint.ends_with('0') { "1" } else { "0" });
        let message = changed.resolve(&catalogue).unwrap_err().to_string();
        assert!(message.contains("another version of the engine"), "{message}");
    }
}
