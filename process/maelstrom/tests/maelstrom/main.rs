//! Known answers. Each history that holds has a twin that must not.

mod cluster;
mod forms;
mod kafka;
mod recorded;
mod rules;
mod script;
mod services;
mod transactions;
