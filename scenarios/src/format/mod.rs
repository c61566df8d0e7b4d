//! The format of scenarios and plan files: its keys, its reader and its writer.

pub(crate) mod command;
pub(crate) mod folders;
pub(crate) mod key_value;
pub(crate) mod keys;
pub(crate) mod plan_file;
pub(crate) mod property_test;
pub(crate) mod read;
pub(crate) mod saved;
pub(crate) mod short_keys;
pub(crate) mod write;
