//! What all other folders use: ids, collections, texts, and the digest, size and tree of any value.

pub(crate) mod data;
pub mod digest;
pub mod field;
pub(crate) mod id;
pub mod measure;
pub(crate) mod per_node;
pub(crate) mod reuse;
pub mod sequence;
pub(crate) mod sorting;
#[doc(hidden)]
pub mod suggest;
pub(crate) mod summary;
#[doc(hidden)]
pub mod text;
pub(crate) mod value;
