//! The app's configuration, operations, outputs and views, on their way between two processes.

use std::any::type_name;

use orrery_sim::Data;
use orrery_sim::erased::AnyData;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// No single format reads back every type. JSON has no tuples as keys, and turns `Some(None)` into `None`. Postcard cannot read
/// types that need the names of fields, such as those with `untagged` or `flatten`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Value {
    Postcard(Vec<u8>),
    Json(Vec<u8>),
}

impl Value {
    pub(super) fn of<T: Serialize + DeserializeOwned>(value: &T) -> Result<Self, String> {
        Self::of_form::<T>(value)
    }

    /// The bytes of `form`, in a format from which a `T` can be read.
    fn of_form<T: DeserializeOwned>(form: &impl Serialize) -> Result<Self, String> {
        if let Ok(bytes) = postcard::to_allocvec(form)
            && let Ok((_, [])) = postcard::take_from_bytes::<T>(&bytes)
        {
            return Ok(Self::Postcard(bytes));
        }
        serde_json::to_vec(form).map(Self::Json).map_err(not_portable::<T>)
    }

    /// Like [`of`](Self::of), and checks that nothing is lost, such as a field that serde skips.
    pub(super) fn exactly<T: Data + DeserializeOwned>(value: &T) -> Result<Self, String> {
        Self::exactly_as(value, value)
    }

    /// The same for a value that is sent in another `form`.
    pub(super) fn exactly_as<T: Data + DeserializeOwned>(
        value: &T,
        form: &impl Serialize,
    ) -> Result<Self, String> {
        let written = Self::of_form::<T>(form)?;
        let copy: T = written.read()?;
        if copy == *value {
            Ok(written)
        } else {
            Err(not_portable::<T>(format!("{value:?} becomes {copy:?}")))
        }
    }

    pub(super) fn read<T: DeserializeOwned>(&self) -> Result<T, String> {
        match self {
            Self::Postcard(bytes) => postcard::from_bytes(bytes).map_err(not_portable::<T>),
            Self::Json(bytes) => serde_json::from_slice(bytes).map_err(not_portable::<T>),
        }
    }
}

pub(super) fn pack<T: Data + DeserializeOwned>(data: &AnyData) -> Result<AnyData, String> {
    Value::exactly(data.get::<T>()).map(AnyData::new)
}

pub(super) fn unpack<T: Data + DeserializeOwned>(data: &AnyData) -> Result<AnyData, String> {
    data.get::<Value>().read::<T>().map(AnyData::new)
}

fn not_portable<T>(error: impl std::fmt::Display) -> String {
    format!(
        "`{}` cannot be sent between the test and a node's process: {error}. Its `Deserialize` must read all that its `Serialize` writes",
        type_name::<T>()
    )
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;

    use super::*;

    #[test]
    fn a_value_arrives_unchanged_or_is_refused() {
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        struct Skipped {
            #[serde(skip)]
            secret: u8,
        }
        Value::exactly(&BTreeMap::from([((1, 2), Some(None::<u8>))])).unwrap();
        Value::exactly(&serde_json::json!({ "a": [1, null] })).unwrap();
        let error = Value::exactly(&Skipped { secret: 1 }).unwrap_err();
        assert!(error.contains("becomes Skipped { secret: 0 }"), "{error}");
    }
}
