//! Knows which tokens are revoked, and answers guards that ask about them (RFC 7662).

use serde::Serialize;

use orrery_protocols::shared::figure::few;
use orrery_sim::{Duration, NodeId};

use super::compose::{Directory, Kind};
use super::keys::Keys;
use super::node::Io;
use super::wire::{Note, Record, Timer};

/// The tokens that will be revoked, each with the time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings(Vec<(NodeId, Duration)>);

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>, directory: &Directory) -> Self {
        let revocations = keys.tables("revoke", |keys| {
            keys.require("token", "\"alice\"");
            keys.require("at", "\"10s\"");
            let owner = directory.one(keys, "token", Kind::Source);
            owner.map(|owner| owner.first).zip(keys.duration("at"))
        });
        Self(revocations.into_iter().flatten().collect())
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Authority {
    pub(super) revoked: Vec<NodeId>,
}

impl Authority {
    pub(super) fn new(
        settings: &Settings,
        records: &mut dyn Iterator<Item = &Record>,
        io: &mut Io<'_, '_>,
    ) -> Self {
        let token = |record: &Record| match record {
            Record::Revoked { token } => Some(*token),
            _ => None,
        };
        let revoked: Vec<NodeId> = records.filter_map(token).collect();
        for (token, at) in settings.0.iter().filter(|(token, _)| !revoked.contains(token)) {
            io.set(Timer::Revoke, *at, token.0.into());
        }
        Self { revoked }
    }

    pub(super) fn revoke(&mut self, token: u64, io: &mut Io<'_, '_>) {
        let token = NodeId(token as u32);
        self.revoked.push(token);
        io.persist(Record::Revoked { token }, Some(Note::Revoked { token }));
    }

    pub(super) fn has_revoked(&self, token: NodeId) -> bool {
        self.revoked.contains(&token)
    }

    pub(super) fn summary(&self) -> String {
        format!("revoked {}", few(&self.revoked))
    }
}
