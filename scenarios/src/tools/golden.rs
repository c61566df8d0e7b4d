//! The golden digests: what the default run of each built-in scenario comes to, on every machine.

use orrery_run::verdict::Report;

use crate::cases::overrides::Override;

/// The committed result of a built-in scenario, or of one part of a scenario that compares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Golden {
    /// The scenario, with `+PART` for a part.
    pub name: &'static str,
    /// The seed, the digest, the number of events, the verdict and the fingerprint of the token.
    pub result: &'static str,
}

impl Golden {
    /// All of them, in the order of the catalogue.
    pub fn all() -> impl Iterator<Item = Self> {
        let lines = include_str!("../../golden-digests.txt").lines();
        lines.filter(|line| !line.starts_with('#')).filter_map(|line| {
            // The name of a part may contain spaces.
            let (end, _) = line.rmatch_indices(' ').nth(4)?;
            Some(Self { name: &line[..end], result: &line[end + 1..] })
        })
    }

    /// The name of the scenario in the catalogue.
    pub fn scenario(&self) -> &'static str {
        self.name.split_once('+').map_or(self.name, |(scenario, _)| scenario)
    }

    /// The override that chooses the part, if this is one.
    pub fn part(&self) -> Option<Override> {
        let (_, part) = self.name.split_once('+')?;
        Some(Override { key: String::from("compare"), value: part.into() })
    }

    /// The [`result`](Self::result) of a run.
    pub fn result_of(report: &Report) -> String {
        let fingerprint = report.token.rsplit('~').next().unwrap_or_default();
        let Report { seed, digest, events, verdict, .. } = report;
        format!("{seed} {digest} {events} {verdict} {fingerprint}")
    }
}
