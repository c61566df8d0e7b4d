//! What would reach the machine is simulated or refused. Each test aims only at a listener or a folder that it has made.

use std::io::{ErrorKind, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{LazyLock, OnceLock};

use crate::support::{Folder, assert_has, diaries, failure, program, say};

#[test]
fn no_connection_reaches_a_real_listener() {
    static LISTENER: LazyLock<TcpListener> =
        LazyLock::new(|| TcpListener::bind("127.0.0.1:0").unwrap());
    LISTENER.set_nonblocking(true).unwrap();
    let direct = program!(|_| {
        let address = LISTENER.local_addr()?;
        say!("{:?}", tokio::net::TcpStream::connect(address).await.unwrap_err().kind());
        say!("{:?}", TcpStream::connect(address).unwrap_err().kind());
    });
    assert_eq!(diaries(direct, vec![])[0], ["ConnectionRefused"; 2]);
    let thread = program!(|_| {
        let _ = std::thread::Builder::new().spawn(|| TcpStream::connect(LISTENER.local_addr()?));
    });
    assert_has(
        &failure(thread),
        &["started a thread, in `all::escapes::no_connection", "`spawn_blocking`"],
    );
    assert_has(
        &failure(program!(|_| {
            let _ = LISTENER.accept();
        })),
        &["a real socket", "in `App::main`"],
    );
    assert_eq!(LISTENER.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn no_call_changes_a_real_folder() {
    static REAL: OnceLock<(std::path::PathBuf, std::fs::File)> = OnceLock::new();
    fn path(name: &str) -> std::path::PathBuf {
        REAL.wait().0.join(name)
    }
    let folder = Folder::new("escapes");
    REAL.set((folder.0.clone(), std::fs::File::create(folder.0.join("kept")).unwrap())).unwrap();
    let simulated = program!(|_| {
        struct Late;
        impl Drop for Late {
            fn drop(&mut self) {
                let _ = std::fs::write(path("late"), "x");
                tokio::task::spawn_blocking(|| std::fs::write(path("job"), "x"));
            }
        }
        let _late = Late;
        say!("{}", std::fs::remove_dir_all(path("")).is_ok());
        std::fs::create_dir_all(path("new"))?;
        tokio::fs::write(path("kept"), "x").await?;
        std::os::unix::fs::symlink("kept", path("link"))?;
        std::fs::rename(path("kept"), path("moved"))?;
        say!("{}", orrery_tokio::fs::read_to_string(path("moved")).await?);
        std::future::pending::<()>().await;
    });
    assert_eq!(diaries(simulated, vec![])[0], ["false", "x"]);
    let refused = [
        (
            program!(|_| {
                let _ = (&REAL.wait().1).write(b"x");
            }),
            "a real socket, file",
        ),
        (
            program!(|_| {
                let _ = REAL.wait().1.set_len(1);
            }),
            "a real socket, file",
        ),
        (
            program!(|_| {
                let _ = std::env::set_current_dir(path(""));
            }),
            "`chdir`",
        ),
        (
            program!(|_| {
                let _ = std::os::unix::net::UnixListener::bind(path("s"));
            }),
            "use TCP",
        ),
        (
            program!(|_| {
                let _ = std::process::Command::new("touch").arg(path("t")).status();
            }),
            "one process",
        ),
    ];
    for (program, words) in refused {
        assert_has(&failure(program), &[words, "in `all::escapes::no_call"]);
    }
    assert_eq!(std::fs::read_dir(&folder.0).unwrap().count(), 1);
    assert_eq!(std::fs::read(path("kept")).unwrap(), b"");
}

#[test]
fn a_node_reads_only_the_real_files_that_its_app_lists() {
    let program = program!(|_| {
        assert!(std::fs::read_to_string("tests/all/main.rs")?.contains("mod escapes"));
        std::fs::read("Cargo.toml")?;
    });
    assert_has(&failure(program), &["`Cargo.toml` is not on the node's disk", "REAL_FILES"]);
}

#[test]
fn a_blocking_socket_that_would_wait_is_refused() {
    let program = program!(|_| {
        let _ = TcpListener::bind("127.0.0.1:0")?.accept();
    });
    assert_has(&failure(program), &["blocking socket", "`tokio::net`"]);
}
