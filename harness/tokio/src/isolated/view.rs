//! Takes a node's view at the end of each turn.
//!
//! The closure is code of the program, and may wait for a lock. So it is scheduled like all other code, when nothing else can run.

use std::cell::Cell;

use tokio::sync::mpsc::{self, Receiver, Sender};

use super::child;
use super::value::Value;
use crate::kernel::wakeups;
use crate::local::Shared;
use crate::runner::View;

/// Asks the task with the closure for a view.
static REQUESTS: Shared<Option<Sender<()>>> = Shared::new(None);
/// The view that the test has not got yet.
static LATEST: Shared<Option<Value>> = Shared::new(None);

thread_local! {
    static HAS_LOCAL_TASKS: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn allow_local_task() {
    HAS_LOCAL_TASKS.set(true);
}

pub(crate) fn show(view: impl Fn() -> View + 'static) {
    if !HAS_LOCAL_TASKS.get() {
        child::fail("it called `Host::show` outside of `App::main` and its local tasks. Call `Host::show_blocking` there".into());
    }
    let mut requests = subscribe();
    tokio::task::spawn_local(async move {
        while requests.recv().await.is_some() && !requests.is_closed() {
            publish(&view());
        }
    });
}

pub(crate) fn show_on_thread(view: impl Fn() -> View + Send + 'static) {
    let mut requests = subscribe();
    std::thread::spawn(move || {
        while requests.blocking_recv().is_some() && !requests.is_closed() {
            publish(&view());
        }
    });
}

/// Takes the requests over from an earlier closure.
fn subscribe() -> Receiver<()> {
    child::start_notifier();
    let (sender, requests) = mpsc::channel(1);
    drop(REQUESTS.with(|requests| requests.replace(sender)));
    requests
}

fn publish(view: &View) {
    let value = child::pack_view(view);
    LATEST.with(|latest| *latest = Some(value));
}

/// Asks for a view. Returns whether the program shows one.
pub(super) fn request() -> bool {
    let Some(requests) = REQUESTS.with(|requests| requests.clone()) else { return false };
    wakeups::notify(move || {
        // An earlier request may still be open.
        let _ = requests.try_send(());
    });
    true
}

pub(super) fn take() -> Option<Value> {
    LATEST.with(Option::take)
}
