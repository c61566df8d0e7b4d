//! What [`Case::parameters`] carries beside the parameters of the protocol.

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::run::case::Case;
use crate::run::upgrade::NewVersion;

const NEW_VERSION: &str = "(new version)";

/// The parameters that are meant for the protocol.
pub(crate) fn of_protocol(parameters: &Json) -> Cow<'_, Json> {
    let mut own = Cow::Borrowed(parameters);
    if parameters.get(NEW_VERSION).is_some()
        && let Json::Object(fields) = own.to_mut()
    {
        fields.shift_remove(NEW_VERSION);
    }
    own
}

impl Case {
    /// The version that upgrades install, if the case has one.
    pub fn new_version(&self) -> Option<NewVersion> {
        NewVersion::deserialize(self.parameters.get(NEW_VERSION)?).ok()
    }

    /// Sets the version that upgrades install. Parameters that are neither a table nor null cannot have one.
    pub fn set_new_version(&mut self, version: &NewVersion) {
        if self.parameters.is_object() || self.parameters.is_null() {
            self.parameters[NEW_VERSION] = json!(version);
        }
    }

    /// The parameters with which all nodes start.
    pub fn initial_parameters(&self) -> Cow<'_, Json> {
        of_protocol(&self.parameters)
    }

    /// Replaces the parameters with which all nodes start. The new version stays.
    pub fn set_initial_parameters(&mut self, parameters: Json) {
        let version = self.new_version();
        self.parameters = parameters;
        if let Some(version) = version {
            self.set_new_version(&version);
        }
    }
}
