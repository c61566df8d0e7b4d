//! A command that meddles with its client succeeds, unless that is isolated.

use orrery_linux::{HOME, Source, Spec};

use crate::engine::Run;
use crate::folder::Folder;

/// The client has the file `/client/a`, which contains `a`.
fn spec(folder: &Folder, command: &str, client: &str, is_isolated: bool) -> Spec {
    let mut spec = folder.spec(command);
    spec.client = Some(format!("read request; {client}"));
    spec.mounts.push(("/client/a".into(), folder.path().join("real/a")));
    spec.environment.push(("HOME".into(), HOME.into()));
    spec.isolates_client = is_isolated;
    spec
}

/// The client runs `before`, then the node its command, and then the client replies with the output of `after`.
fn reply(before: &str, command: &str, after: &str, is_isolated: bool) -> String {
    let folder = Folder::new();
    let command = format!("sleep 1; ({command}); true");
    let client = format!("{before}\nsleep 2; echo \"$({after})\"");
    Run::asking(spec(&folder, &command, &client, is_isolated), &["go"]).replies.remove(0)
}

#[test]
#[ignore = "needs tracing"]
fn the_files_of_the_client_stay_as_they_are() {
    const MKTEMP: &str = "own=$(mktemp); echo a >$own";
    for (before, command, after, right) in [
        ("", "echo bad >/client/a", "cat /client/a", "a"),
        ("", "ln /client/a x; echo bad >x", "cat /client/a", "a"),
        ("", "mv /client /old; ln -s /tmp /client; echo bad >/tmp/a", "cat /client/a", "a"),
        ("", "echo bad >/client/new", "cat /client/new", ""),
        ("", "echo bad >/usr/lib/new", "cat /usr/lib/new", ""),
        ("", "echo bad >/etc/ld.so.preload", "cat /etc/ld.so.preload", ""),
        (
            "",
            "rm /etc/hostname; echo bad >x; ln -s /app/x /etc/hostname",
            "cat /etc/hostname",
            "n1",
        ),
        ("exec 3</etc/hostname", "echo bad >/etc/hostname", "cat <&3", "n1"),
        ("", "echo bad >~/.rc", "cat ~/.rc || cat ~user/.rc", ""),
        ("", "touch bad", "ls $PWD | grep bad", ""),
        ("", "mkdir node_modules; echo bad >node_modules/x", "cat $PWD/node_modules/x", ""),
        ("", "ln -s /client/a log", "echo bad >log; cat /client/a", "a"),
        ("echo a >~/state", "echo bad >~/state; echo bad >/client/state", "cat ~/state", "a"),
        (MKTEMP, "echo bad | tee /tmp/tmp.*", "cat $own", "a"),
        (MKTEMP, "mv /tmp /old; cp -r /old /tmp; echo bad | tee /tmp/tmp.*", "cat $own", "a"),
    ] {
        assert_eq!(reply(before, command, after, false), "bad", "{command}");
        assert_eq!(reply(before, command, after, true), right, "{command}");
    }
}

#[test]
#[ignore = "needs tracing"]
fn data_is_shared_in_both_directions() {
    let command =
        "mkdir /data; mv in out; ln -s out link; tee /tmp/out /data/out /dev/shm/out <out";
    let after = "cat out o* $PWD/out link /app/out /tmp/out /data/out /dev/shm/out";
    assert_eq!(reply("printf x >in", command, after, true), "xxxxxxxx");
}

#[test]
#[ignore = "needs tracing"]
fn a_child_of_the_client_cannot_be_reached() {
    let folder = Folder::with("meddler");
    let run = |is_isolated| {
        let command = "sleep 1; exec ./meddler $(cat /tmp/ids)";
        Run::asking(spec(&folder, command, "./meddler client; echo done", is_isolated), &["go"])
    };
    let open = run(false);
    assert_eq!(
        open.output().join(" "),
        "descriptor kill group all tgkill sigqueue prlimit setpgid shmat"
    );
    assert_eq!(open.lines_of(Source::Client), ["signalled"]);
    let isolated = run(true);
    assert_eq!(isolated.output().join(" "), "");
    assert_eq!(isolated.lines_of(Source::Client).join(" "), "");
    assert_eq!(isolated.replies, ["done"]);
}
