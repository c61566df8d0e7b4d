//! How the keys of a table are declared.

use std::sync::Arc;

use serde_json::{Map, Value as Json, json};

/// A key. Its schema is built only on request, so a run does not pay for it.
#[derive(Clone)]
pub(crate) struct Key {
    pub name: &'static str,
    pub schema: Arc<dyn Fn() -> Json + Send + Sync>,
}

impl Key {
    pub(crate) fn new(
        name: &'static str,
        schema: impl Fn() -> Json + Send + Sync + 'static,
    ) -> Self {
        Self { name, schema: Arc::new(schema) }
    }
}

/// The keys of one table, in the order of the schema.
pub(crate) struct Keys {
    pub about: &'static str,
    pub required: &'static [&'static str],
    pub names: Vec<&'static str>,
    pub all: Vec<Key>,
}

impl Keys {
    pub(crate) fn properties(&self) -> Map<String, Json> {
        self.all.iter().map(|key| (key.name.into(), (key.schema)())).collect()
    }

    pub(crate) fn schema(&self) -> Json {
        self.described(self.about)
    }

    pub(crate) fn described(&self, about: &str) -> Json {
        table(about, self.required, self.properties().into())
    }

    /// A table for each key.
    pub(crate) fn alternatives(&self) -> Vec<Json> {
        let alone = |key: &Key| table(self.about, &[key.name], json!({ key.name: (key.schema)() }));
        self.all.iter().map(alone).collect()
    }
}

/// A list of keys, each as `"name": schema`.
macro_rules! keys {
    ($($name:tt : $schema:expr),+ $(,)?) => {
        vec![$($crate::format::keys::declare::Key {
            name: $name,
            schema: std::sync::Arc::new((|| $schema) as fn() -> serde_json::Value),
        }),+]
    };
}

/// Declares tables: `NAME("description", "required key", ..) = lists of keys;`.
macro_rules! tables {
    ($($table:ident($about:literal $(, $required:literal)*) = $($keys:expr),+;)+) => {$(
        pub(crate) static $table: std::sync::LazyLock<$crate::format::keys::declare::Keys> =
            std::sync::LazyLock::new(|| {
                let all: Vec<$crate::format::keys::declare::Key> = [$($keys),+].concat();
                let names = all.iter().map(|key| key.name).collect();
                $crate::format::keys::declare::Keys { about: $about, required: &[$($required),*], names, all }
            });
    )+};
}

pub(crate) use {keys, tables};

/// A whole number, or a knob that is one.
pub(crate) fn whole(about: &str) -> Json {
    either(about, &[json!({ "type": "integer", "minimum": 0 }), reference("knob")])
}

pub(crate) fn either(about: &str, forms: &[Json]) -> Json {
    json!({ "description": about, "anyOf": forms })
}

pub(crate) fn reference(name: &str) -> Json {
    json!({ "$ref": format!("#/$defs/{name}") })
}

/// A reference with a description of its own.
pub(crate) fn described(name: &str, about: &str) -> Json {
    json!({ "description": about, "$ref": format!("#/$defs/{name}") })
}

/// A switch with a description of its own.
pub(crate) fn flag(about: &str) -> Json {
    described("flag", about)
}

pub(crate) fn text(about: &str) -> Json {
    json!({ "type": "string", "description": about })
}

pub(crate) fn texts(about: &str) -> Json {
    list(json!({ "type": "string" }), about)
}

pub(crate) fn list(of: Json, about: &str) -> Json {
    let mut schema = json!({ "type": "array", "description": about });
    schema["items"] = of;
    schema
}

/// A table that has these keys and no others.
pub(super) fn table(about: &str, required: &[&str], properties: Json) -> Json {
    let mut schema = json!({
        "type": "object",
        "description": about,
        "additionalProperties": false,
        "required": required,
    });
    schema["properties"] = properties;
    schema
}
