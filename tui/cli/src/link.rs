//! `orrery link`: prints the address of a run in the lab for browsers.

use std::fmt::Write as _;

use orrery_debugger::Place;
use orrery_debugger::model::{Model, Settings};
use orrery_scenarios::{Catalogue, PlanFile, Scenario, Token};

use super::args::{Link, Which};
use super::export::complete;
use super::output::Output;
use super::resolve::{Resolved, resolve};
use super::{Cli, CliError, Exit, environment};

/// Where `orrery web` serves the lab. A browser keeps a student's work for each host name, so both commands print the same.
const LOCAL_SITE: &str = "http://127.0.0.1:8000/";

pub(super) fn link(cli: &Cli, arguments: &Link, output: &mut Output) -> Result<Exit, CliError> {
    cli.require_builtin("protocols")?;
    let site = site(arguments)?;
    output.line(format!("{site}#{}", fragment(cli, &arguments.which, arguments.at)?))?;
    if site == LOCAL_SITE && orrery_debugger::terminal::has_screen() {
        output.line(format!("`{} web` serves this address", environment::command()))?;
    }
    Ok(Exit::AsExpected)
}

/// The part of a run's address after `#`.
pub(super) fn fragment(cli: &Cli, which: &Which, at: Option<Place>) -> Result<String, CliError> {
    let Resolved { scenario, subject, case, overrides, bugs, .. } = resolve(cli, which)?;
    if subject.runs_programs() || !is_builtin(&case.protocol) {
        return Err(CliError::Input(String::from(
            "a link carries no code, so it needs a built-in protocol: `orrery export html` writes any run as a page",
        )));
    }
    let model = complete(Model::new(subject.begin(&case)?, Settings::default()));
    let at = match at {
        None => model.resolve(Place::Violation).ok(),
        Some(place) => {
            Some(model.resolve(place).map_err(|why| CliError::Input(format!("`{place}`: {why}")))?)
        }
    };
    // The link carries the texts of files, so its token names no plan file.
    let unplanned = Scenario::from_text(scenario.name(), scenario.text())?;
    let catalogue = Catalogue::builtin();
    let is_known = catalogue
        .get(scenario.name())
        .or_else(|| catalogue.base(scenario.name()))
        .is_some_and(|known| known.text() == scenario.text());
    let fields = [
        ("run", Some(Token::of(&unplanned, case.seed, &overrides, &bugs).to_string())),
        ("at", at.map(|event| event.to_string())),
        ("plan", scenario.plan_file().map(PlanFile::text).map(String::from)),
        ("scenario", (!is_known).then(|| scenario.text().into())),
    ];
    let fields = fields
        .iter()
        .filter_map(|(key, value)| Some(format!("{key}={}", encoded(value.as_ref()?))));
    Ok(fields.collect::<Vec<_>>().join("&"))
}

fn site(arguments: &Link) -> Result<String, CliError> {
    let named = arguments.site.clone().or_else(|| environment::variable("ORRERY_SITE"));
    let site = named.filter(|site| !site.is_empty()).unwrap_or_else(|| LOCAL_SITE.into());
    let scheme = site.split_once("://").map(|(scheme, _)| scheme.to_lowercase());
    if !matches!(scheme.as_deref(), Some("http" | "https")) {
        return Err(CliError::Input(format!(
            "`{site}` is not the address of a site: begin it with https://"
        )));
    }
    // An address that was copied from the lab names a run already.
    Ok(site.split('#').next().unwrap_or_default().into())
}

#[cfg(feature = "builtin")]
fn is_builtin(protocol: &str) -> bool {
    orrery_scenarios::registry().get(protocol).is_some()
}

#[cfg(not(feature = "builtin"))]
const fn is_builtin(_protocol: &str) -> bool {
    false
}

/// The text as a value in the fragment of an address (RFC 3986, section 3.5). A token stays readable.
fn encoded(text: &str) -> String {
    text.bytes().fold(String::new(), |mut encoded, byte| {
        if byte.is_ascii_alphanumeric() || b"-._~/@+=:".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            write!(encoded, "%{byte:02X}").expect("strings grow");
        }
        encoded
    })
}
