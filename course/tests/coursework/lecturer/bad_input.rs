//! Broken and hostile submissions, and the lecturer's own mistakes.

use std::net::TcpListener;

use orrery_course::files::Files;
use orrery_course::{grading, zip};

use super::class::{Class, SECRET, assert_has};

#[test]
#[ignore = "needs an optimised build"]
fn broken_submissions_get_a_reason() {
    let class = Class::new("hidden_factor = 0");
    class.append("mini/tests/echo.toml", "turn_limit = \"3s\"");
    class.write("in/mini/empty.zip", zip::pack(&Files::new()));
    class.write("in/mini/damaged.zip", "PK");
    class.write("in/mini/misnamed/solution.py", "");
    class.submit("prints", "print('hello')");
    class.submit("writes", r"os.write(1, b'hello\n')");
    class.submit("loops", "while True: pass");
    class.shell(
        r#"orrery assignment start ./mini --out in/mini/skeleton
        cd in/mini; mkdir links wrapped; ln -s prints link; ln -s ../prints/node.py links
        python3 -m zipfile -c wrapped/work.zip prints
        python3 -c 'import os
from zipfile import ZIP_DEFLATED, ZipFile
with ZipFile("escapes.zip", "w") as escapes:
    for path in ["../../escaped.py", os.path.abspath("../../escaped.py")]: escapes.writestr(path, "")
with ZipFile("bomb.zip", "w", ZIP_DEFLATED) as bomb: bomb.writestr("node.py", bytes(17 << 20))'"#,
    );
    assert_has(&class.grade(), "wrapped: the files are the same as those of prints");
    assert_has(&class.read("marks/marks.csv"), "prints,10,100");
    class.shell("test ! -e escaped.py");
    for (student, reason) in [
        ("empty", "no source files"),
        ("damaged", "not a zip file"),
        ("bomb", "too large"),
        ("misnamed", "solution.py"),
        ("escapes", "no source files"),
        ("link", "symbolic link"),
        ("links", "no source files"),
        ("skeleton", "unchanged skeleton"),
        ("writes", "Valid Calls"),
        ("loops", "of real time"),
    ] {
        class.assert_nothing_for(student, reason);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn submissions_reach_only_their_own_files() {
    let class = Class::new("hidden_factor = 0\n[[assignments]]\nname = \"./invariants\"");
    class.shell(r"orrery assignment start invariants; sed -i.old 's/^seeds = .*/seeds = 1/' invariants/*.toml");
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = server.local_addr().unwrap().port();
    let reading = |path| format!("open({:?})", class.path(path));
    let attempts = [
        ("tests", reading("mini/tests/echo.toml")),
        ("solution", reading("mini/solutions/reference.py")),
        ("course", reading("course.toml")),
        ("neighbor", reading("in/mini/tests/node.py")),
        ("marks", format!("os.listdir({:?})", class.path("marks"))),
        ("grader", "open(f'/proc/{os.getppid()}/cmdline')".into()),
        ("program", format!("open({:?})", env!("CARGO_BIN_EXE_orrery"))),
        ("server", format!("import socket; socket.socket().connect(('127.0.0.1', {port}))")),
    ];
    for (student, statement) in &attempts {
        class.write(&format!("in/mini/{student}/node.py"), format!("import os\n{statement}"));
    }
    class.write(
        "in/mini/compiler/src/main.rs",
        format!("compile_error!(include_str!({:?}));", class.path("course.toml")),
    );
    class.write("in/invariants/checker/check.py", reading("course.toml"));

    let printed = class.exits(3, "orrery grade in --assignment mini");
    if grading::gaps().iter().any(|gap| gap.contains("reads") || gap.contains("network")) {
        return assert_has(&printed, "warning: this system does not isolate");
    }
    for student in attempts.iter().map(|(student, _)| *student).chain(["compiler"]) {
        class.assert_nothing_for(student, "denied access");
    }
    class.exits(1, &format!("grep -r {SECRET} marks"));
    class.exits(3, "rm -r marks; orrery grade in --assignment invariants");
    class.assert_nothing_for("checker", "denied access");
    class.exits(1, &format!("grep -r {SECRET} marks"));
    server.set_nonblocking(true).unwrap();
    assert!(server.accept().is_err());
}

/// Runs a command as on a kernel without Landlock: a seccomp filter answers its three system calls with `ENOSYS`.
#[cfg(target_os = "linux")]
pub(super) const WITHOUT_LANDLOCK: &str = r"python3 -c 'import ctypes, os, struct, sys
steps = [(0x20, 0, 0, 0), (0x35, 0, 2, 444), (0x25, 1, 0, 446), (6, 0, 0, 0x50026), (6, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(bytes().join(struct.pack(sys.argv[1], *step) for step in steps))
prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
prctl(38, word(1), word(0), word(0), word(0))
prctl(22, word(2), (word * 2)(len(steps), ctypes.addressof(code)))
os.execvp(sys.argv[2], sys.argv[2:])' HBBI";

#[cfg(target_os = "linux")]
#[test]
fn grading_without_isolation_needs_consent() {
    let class = Class::new("hidden_factor = 0");
    class.submit("ada", "pass");
    let grade = format!("{WITHOUT_LANDLOCK} orrery grade in");
    assert_has(&class.exits(2, &grade), "--allow-unisolated");
    class.shell("test ! -e marks");
    assert_has(&class.shell(&format!("{grade} --allow-unisolated")), "not isolated: writes");
    assert_has(&class.read("marks/marks.csv"), "ada,10,100");
}

#[test]
fn valid_archives_of_other_kinds_are_read() {
    let class = Class::new("hidden_factor = 0");
    class.write("node.py", super::class::node("pass"));
    class.shell(
        r#"mkdir -p in/mini; python3 -c 'import zipfile
zipfile.ZIP64_LIMIT = 0
for name, method in ("wide", zipfile.ZIP_DEFLATED), ("bzip", zipfile.ZIP_BZIP2):
    with zipfile.ZipFile(f"in/mini/{name}.zip", "w", method) as archive: archive.write("node.py")'"#,
    );
    class.grade();
    assert_has(&class.read("marks/marks.csv"), "bzip,10,100\r\nwide,10,100");
}

#[test]
fn names_are_only_text() {
    let class = Class::new("hidden_factor = 0");
    let names =
        ["=1+1", "a;@b", "Doe, \"J\"", "<b>&", "two\nlines\u{1b}", "é", "è", &"x".repeat(250)];
    for name in names {
        class.write(&format!("in/mini/{name}.zip"), "");
    }
    assert!(!class.exits(3, "orrery grade in").contains('\u{1b}'));
    for cell in ["'=1+1", r#""a;'@b""#, r#""Doe, ""J""""#, r"two\nlines\x1b"] {
        assert_has(&class.read("marks/marks.csv"), &format!("\n{cell},0,0\r\n"));
    }
    assert_eq!(class.shell("ls marks/students").lines().count(), names.len());
    let xml = class.read("marks/junit.xml");
    let xml = roxmltree::Document::parse(&xml).unwrap();
    assert_eq!(
        xml.descendants().filter(|element| element.has_tag_name("failure")).count(),
        names.len()
    );
}

#[test]
fn mistakes_of_the_lecturer_are_explained() {
    let class = Class::new("hidden_factor = 1");
    class.submit("ada", "pass");
    for (command, advice) in [
        ("orrery grade in/mini", "--assignment NAME"),
        ("orrery grade in --out mini", "holds other files"),
        ("orrery grade in --out in/marks", "among the submissions"),
        ("orrery grade in --course none.toml", "orrery course new"),
        ("orrery course new . echo", "exists"),
        ("orrery course new other ecko", "`echo`"),
        ("echo ada,2027-03-01 >in/mini/times.csv; orrery grade in", "times.csv:1: write a date"),
        ("echo 'due = 2027-03-01' >>course.toml; orrery grade in", "an offset"),
    ] {
        assert_has(&class.exits(2, command), advice);
    }
    for (line, advice) in [
        ("hidden_factor =\u{a0}1", "no-break space"),
        ("hidden_factor = \"1\"", "without quotes"),
        ("```", "Markdown"),
    ] {
        let printed = Class::new(line).exits(2, "orrery grade in");
        assert!(printed.contains(advice) && !printed.contains(SECRET), "{printed}");
    }
    let printed = Class::new("hidden_factor = -1").exits(2, "orrery course calibrate");
    assert_has(&printed, "course.toml:3:17");
    assert!(!printed.contains(SECRET), "{printed}");
}
