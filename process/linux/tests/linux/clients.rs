//! The processes that turn operations into requests.

use orrery_linux::Cause;

use crate::engine::Run;
use crate::folder::Folder;

fn ask(folder: &Folder, client: &str) -> Run {
    let mut spec = folder.spec("true");
    spec.client = Some(client.into());
    Run::asking(spec, &["a", "b", "c"])
}

#[test]
#[ignore = "needs tracing"]
fn a_client_is_used_again_or_started_again() {
    let folder = Folder::new();
    assert_eq!(
        ask(&folder, "while read line; do all=$all$line; echo $all; done").replies,
        ["a", "ab", "abc"]
    );
    assert_eq!(ask(&folder, "read line; echo $line; sleep 1").replies, ["a", "b", "c"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_client_must_reply_before_it_ends() {
    let folder = Folder::new();
    for client in
        ["true", "read line; echo $line; read line", "read line; echo $line; sleep 1; false"]
    {
        ask(&folder, client).assert_end(Cause::ClientFailed, &["before it had printed a reply"]);
    }
}
