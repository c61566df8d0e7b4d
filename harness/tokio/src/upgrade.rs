//! Two programs as the versions of one node.

use orrery_run::protocol::Versioned;
use orrery_sim::NodeId;
use serde::Serialize;

use crate::{App, FileSystem, Host, Result};

/// Runs the `main` of `A` or of `B`, as its configuration says. Both find the same files and journal.
///
/// They share the operations and the view. Roles, labels, host names and real files are those of `B`.
impl<A, B> App for Versioned<A, B>
where
    A: App,
    B: App<Operation = A::Operation, Output = A::Output, View = A::View>,
{
    type Config = Versioned<A::Config, B::Config>;
    type Operation = A::Operation;
    type Output = A::Output;
    type View = A::View;

    const HOSTS: &'static [(&'static str, NodeId)] = B::HOSTS;
    const REAL_FILES: &'static [&'static str] = B::REAL_FILES;
    const RESET: Option<fn()> = match (A::RESET, B::RESET) {
        (None, None) => None,
        _ => Some(|| A::RESET.into_iter().chain(B::RESET).for_each(|reset| reset())),
    };
    const USES_TCP: bool = A::USES_TCP || B::USES_TCP;
    const HANDLES_DISK_ERRORS: bool = A::HANDLES_DISK_ERRORS && B::HANDLES_DISK_ERRORS;
    const FILE_SYSTEM: FileSystem = B::FILE_SYSTEM;
    const LIKE_LINUX: bool = A::LIKE_LINUX || B::LIKE_LINUX;
    const POLLS: usize = if A::POLLS < B::POLLS { B::POLLS } else { A::POLLS };

    async fn main(host: Host<Self>) -> Result {
        let Host { id, node_count, groups, incarnation, config } = host;
        match config {
            Versioned::Old(config) => {
                A::main(Host { id, node_count, groups, incarnation, config }).await
            }
            Versioned::New(config) => {
                B::main(Host { id, node_count, groups, incarnation, config }).await
            }
            _ => unreachable!("there are two versions"),
        }
    }

    #[cfg(sealed)]
    fn blocking_main(host: Host<Self>) -> Result {
        let Host { id, node_count, groups, incarnation, config } = host;
        match config {
            Versioned::Old(config) => {
                A::blocking_main(Host { id, node_count, groups, incarnation, config })
            }
            Versioned::New(config) => {
                B::blocking_main(Host { id, node_count, groups, incarnation, config })
            }
            _ => unreachable!("there are two versions"),
        }
    }

    /// Both versions may have the same configuration, so it needs its tag.
    fn config_to_send(config: &Self::Config) -> impl Serialize {
        #[derive(Serialize)]
        enum Tagged<A, B> {
            Old(A),
            New(B),
        }
        config.either(Tagged::Old, Tagged::New)
    }

    fn role(view: &A::View) -> &'static str {
        B::role(view)
    }

    fn epoch(view: &A::View) -> u64 {
        B::epoch(view)
    }

    fn label(port: u16, bytes: &[u8]) -> Option<String> {
        B::label(port, bytes)
    }
}
