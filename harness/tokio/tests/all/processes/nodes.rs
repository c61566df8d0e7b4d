//! The rows of services in the table of nodes by tools. `tui/tests/nodes` has the others, and describes the node.

#[path = "../../../../../tui/tests/nodes/table.rs"]
mod table;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Deref;
use std::rc::Rc;

use orrery_harness::Testable;
use orrery_tokio::net::UdpSocket;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

use table::{Cell, check_row, search, sweep};

#[derive(Clone, Default, Serialize, Deserialize)]
struct View {
    latest: u8,
    seen: BTreeSet<u8>,
}

/// It is the wrong twin if it may be, and its configuration says so.
struct Replica<const MAY_BE_WRONG: bool = true>;

impl<const MAY_BE_WRONG: bool> App for Replica<MAY_BE_WRONG> {
    type Config = bool;
    type Operation = ();
    type Output = ();
    type View = View;

    const USES_TCP: bool = false;

    async fn main(host: Host<Self>) -> Result {
        let view = Rc::new(RefCell::new(View::default()));
        let shown = Rc::clone(&view);
        host.show(move || shown.borrow().clone());
        let socket = UdpSocket::bind("0.0.0.0:7000").await?;
        for peer in host.nodes().filter(|peer| *peer != host.id()) {
            for version in 1..=3 {
                socket.send_to(&[version], format!("{peer}:7000")).await?;
            }
        }
        let mut version = [0];
        loop {
            socket.recv_from(&mut version).await?;
            let mut view = view.borrow_mut();
            view.seen.insert(version[0]);
            if (MAY_BE_WRONG && *host.config()) || version[0] > view.latest {
                view.latest = version[0];
            }
        }
    }
}

/// Both versions get the same configuration, so only the second `App` makes the difference.
type Upgraded = Versioned<Replica<false>, Replica>;

fn calm<N: Testable>(test: PropertyTest<N>) -> PropertyTest<N> {
    test.nodes(2).faults(faults::none())
}

fn checked<N>(test: PropertyTest<N>) -> PropertyTest<N>
where
    N: Testable + Deref<Target: Deref<Target = View>>,
{
    calm(test).always("latest", |w| w.up().all(|node| usize::from(node.latest) >= node.seen.len()))
}

fn groups() -> Cell {
    sweep(|is_wrong| {
        orrery_tokio::sweep_services(true)
            .group::<Isolated<Replica<false>>>("right", 1)
            .group::<Isolated<Replica>>("wrong", 1)
            .faults(faults::none())
            .in_group(if is_wrong { "wrong" } else { "right" }, |it| it.never_decreases(["latest"]))
    })
}

#[test]
fn services_in_processes() {
    let test = orrery_tokio::sweep_processes::<Replica>;
    check_row("tokio, processes", |tool| match tool {
        "invariants" => sweep(|is_wrong| calm(test(is_wrong)).never_decreases(["latest"])),
        "groups" => groups(),
        "upgrades" => sweep(|is_wrong| {
            checked(orrery_tokio::sweep_processes::<Upgraded>(Versioned::Old(is_wrong)))
                .upgrade_to(Versioned::New(is_wrong))
        }),
        _ => search(tool, |is_wrong| checked(test(is_wrong))),
    });
}

#[test]
#[cfg(tokio_unstable)]
fn services_in_one_process() {
    let test = orrery_tokio::sweep::<Replica>;
    check_row("tokio, `sweep`", |tool| match tool {
        "invariants" => sweep(|is_wrong| calm(test(is_wrong)).never_decreases(["latest"])),
        "upgrades" => sweep(|is_wrong| {
            checked(orrery_tokio::sweep::<Upgraded>(Versioned::Old(is_wrong)))
                .upgrade_to(Versioned::New(is_wrong))
        }),
        _ => search(tool, |is_wrong| checked(test(is_wrong))),
    });
}
