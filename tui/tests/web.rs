//! `orrery web`, with a small site. `tui/web/tests` plays the real one through it.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

use crate::support::{Folder, err, printed, scratch};

/// A folder with a site, and with files that are no part of it.
fn folder(name: &str) -> Folder {
    let folder = scratch(name);
    for name in
        ["index.html", "lab.wasm.gz", "main.js", "manual/index.html", ".hidden", "../beside"]
    {
        folder.write(&format!("site/{name}"), name);
    }
    #[cfg(unix)]
    std::os::unix::fs::symlink("../beside", folder.join("site/link")).unwrap();
    folder
}

fn web(folder: &Folder, arguments: &[&str]) -> Command {
    let mut command = folder.program();
    command.arg("web").args(arguments).env("ORRERY_SITE_FOLDER", "site");
    command
}

/// It ends with the test, also with a failing one.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[test]
fn it_serves_the_site_and_nothing_else() {
    let folder = folder("web-serves");
    let mut command = web(&folder, &["ping/hello", "--seed", "3", "--port", "0"]);
    let mut server = Server(command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap());
    let line = BufReader::new(server.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let (port, fragment) = line.strip_prefix("http://127.0.0.1:").unwrap().split_once('/').unwrap();
    assert!(fragment.starts_with("#run=ping/hello@3~"), "{line}");
    for (request, status, part) in [
        ("GET /", 200, "\r\nindex.html"),
        ("GET /main.js?v=1", 200, "text/javascript"),
        ("GET /manual", 302, "location: /manual/"),
        ("GET /manual/", 200, "\r\nmanual/index.html"),
        ("GET /../beside", 404, "no such file"),
        ("GET /link", 404, "no such file"),
        ("GET /.hidden", 404, "no such file"),
        ("DELETE /main.js", 405, "GET, HEAD"),
    ] {
        let mut stream = TcpStream::connect(format!("127.0.0.1:{port}")).unwrap();
        write!(stream, "{request} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
            .unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        assert!(response.starts_with(&format!("HTTP/1.1 {status}")), "{request}: {response}");
        assert!(response.contains(part), "{request}: {response}");
    }
    assert!(err(&web(&folder, &["--port", port]).output().unwrap()).contains("--port 0"));
}

#[test]
fn it_opens_the_experiment_of_its_flags() {
    let folder = folder("web-experiment");
    let flags = ["raft", "--nodes", "3", "--crash", "leader@500ms", "--duration", "1s"];
    let link = printed(&folder.program().arg("link").args(flags).output().unwrap(), 0);
    let mut command = web(&folder, &flags);
    command.args(["--port", "0"]).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut server = Server(command.spawn().unwrap());
    let line = BufReader::new(server.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    assert!(line.contains("#run=raft@1+"), "{line}");
    assert_eq!(line.split('#').nth(1), link.trim_end().split('#').nth(1));
    assert!(err(&web(&folder, &flags[1..]).output().unwrap()).contains("need a protocol"));
}

#[test]
fn it_writes_the_files_but_not_over_others() {
    let folder = folder("web-writes");
    let problem = |out| err(&web(&folder, &["--out", out]).output().unwrap());
    for _ in 0..2 {
        assert_eq!(problem("course/lab"), "");
    }
    assert_eq!(
        fs::read(folder.join("course/lab/manual/index.html")).unwrap(),
        b"manual/index.html"
    );
    assert!(problem(".").contains("has other files"));
    assert!(problem("site").contains("the site itself"));
    fs::remove_file(folder.join("site/lab.wasm.gz")).unwrap();
    assert!(problem("new").contains("`packaging/site site` builds it"));
}
