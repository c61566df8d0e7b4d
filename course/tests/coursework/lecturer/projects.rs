//! Assignments with their own `build` and `command`.

use orrery_course::{files, zip};

use super::class::{Class, assert_has, node};

const PAGE: &str = include_str!("../../../../docs/teach/porting.md");
const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/board");
const MAKE: &str = "build = 'make'\ncommand = './server'";
const READY: &str = r#"
format = 1
title = "It starts"
protocol = "linux"
nodes = 1
stop_at = "1s"
check = { goals = [{ name = "ready", when = 'note print where text = "ready"' }] }
"#;

fn class_with(keys: &str) -> Class {
    let class = Class::new("hidden_factor = 0");
    class.write("mini/assignment.toml", String::from(keys) + &class.read("mini/assignment.toml"));
    class
}

/// The content of the page's block of code that has this text.
fn block(text: &str) -> &'static str {
    let mut blocks = PAGE.split("```").skip(1).step_by(2);
    blocks.find(|block| block.contains(text)).expect(text).split_once('\n').unwrap().1
}

#[test]
fn the_page_shows_the_files_of_the_example() {
    for path in [
        "assignment.toml",
        "tests/start.sh",
        "tests/client.py",
        "tests/partition.toml",
        "tests/shutdown.toml",
    ] {
        let text = std::fs::read_to_string(format!("{EXAMPLE}/{path}")).unwrap();
        assert_eq!(block(&text), text);
    }
}

#[test]
#[ignore = "needs tracing and make"]
fn the_page_leads_from_the_example_to_marks() {
    let class = Class::empty();
    // Shrinking the wrong solution's failure and the hidden seeds would take most of the time.
    let script = block("orrery grade").replace("--check", "--check --only saves").replace(
        "cd class",
        "cd class; sed -i.old 's/^hidden_factor.*/hidden_factor = 0/' course.toml",
    );
    let printed = class.shell(&format!("cp -R '{EXAMPLE}' board\n{script}"));
    assert_has(&printed, block("total (%)"));
    assert_has(&printed, "board/ada has 10 of 10 points");
    assert_has(&class.read("for-students/RUNNING.md"), "Apple silicon");

    class.write_wheel("class/lab.whl", "manylinux_2_17_x86_64");
    assert_has(
        &class.shell("cd class; orrery course export board --wheel lab.whl"),
        "need Linux on x86-64",
    );
    let kit = std::fs::read(class.path("class/export/board/gradescope.zip")).unwrap();
    let kit = zip::unpack(&kit, |_| true).unwrap();
    assert!(kit.contains_key("RUNNING.md"));
    assert_has(&String::from_utf8_lossy(&kit["setup.sh"]), "build-essential python3\n");
}

#[test]
#[ignore = "needs tracing and make"]
fn projects_are_graded_as_students_hand_them_in() {
    let class = class_with(MAKE);
    class.write("mini/tests/echo.toml", READY);
    // An old program would satisfy this rule, and the folder `obj` has only an old object file.
    class.write(
        "in/mini/checkout/lab/Makefile",
        "server:\n\tcc -c -o obj/a.o a.c\n\tcc -o server obj/a.o\n",
    );
    class.write(
        "in/mini/checkout/lab/a.c",
        "#include <stdio.h>\nint main(void) { puts(\"ready\"); }\n",
    );
    class.write("in/mini/checkout/lab/server", b"\xcf\xfa\xed\xfe");
    class.write("in/mini/checkout/lab/obj/a.o", "old");
    class.write("in/mini/checkout/.git/Makefile", "wrong");
    class.write(
        "in/mini/copy/Makefile",
        "server: new.sh\r\n\techo 'sh $(CURDIR)/new.sh' >server\r\n",
    );
    class.write("in/mini/copy/new.sh", "echo ready\n");
    class.write("in/mini/copy/server", "echo old\n");
    class.write("in/mini/link/Makefile", "all:\n\tln -s src/main server\n");
    class.write("in/mini/link/src/main", "#!/bin/sh\ncat \"$(dirname \"$0\")/.word\"\n");
    class.write("in/mini/link/src/.word", "ready\n");
    let script = [("server/server".into(), "\u{feff}#!/bin/sh\r\necho ready\r\n".into())];
    class.write("in/mini/windows.zip", zip::pack(&files::Files::from(script)));
    class.write("in/mini/wrong/server", "echo other\n");
    class.assert_marks(0, "checkout,10,100|copy,10,100|link,10,100|windows,10,100|wrong,0,0");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_working_folder_is_built_anew_and_its_products_are_not_handed_in() {
    let class = class_with(
        "build = 'mkdir out && cp orrery.py out && cp code.in out/main.py'\ncommand = 'python3 out/main.py'",
    );
    class.shell("orrery assignment start ./mini --out work; mkdir -p in/mini");
    assert_has(&class.exits(2, "cd work; orrery test"), "code.in");
    class.write("work/code.in", "raise SystemExit(1)");
    class.exits(1, "cd work; orrery test");
    class.write("work/code.in", node("pass"));
    class.shell("cd work; orrery test");
    let printed = class.shell("cd work; orrery hand-in --out ../in/mini/ada.zip");
    assert!(printed.contains("code.in") && !printed.contains("out/"), "{printed}");
    class.assert_marks(0, "ada,10,100");
}

#[test]
#[ignore = "needs tracing and make"]
fn a_build_trusts_nothing_that_an_earlier_one_has_left() {
    let class = class_with(MAKE);
    class.write("mini/tests/echo.toml", READY);
    for (student, makefile) in [
        ("stamp", "done:\n\tcp new.sh server\n\ttouch done\n"),
        ("script", "server: new.sh\n\tcp new.sh server\n"),
        ("folder", "server: | out\n\tcp new.sh server\nout:\n\tmkdir out\n"),
    ] {
        class.write(&format!("in/mini/{student}/Makefile"), makefile);
        class.write(&format!("in/mini/{student}/new.sh"), "#!/bin/sh\necho ready\n");
        class.write(&format!("in/mini/{student}/server"), "#!/bin/sh\necho old\n");
        class.write(&format!("in/mini/{student}/done"), "");
        class.write(&format!("in/mini/{student}/out/log"), "");
    }
    class.assert_marks(0, "folder,10,100|script,10,100|stamp,10,100");
}

#[test]
#[ignore = "needs an optimised build"]
fn solutions_are_folders_and_a_wrong_one_replaces_files_of_the_reference() {
    let class = class_with("build = './build.sh'\ncommand = 'python3 main.py'");
    class.append("mini/assignment.toml", "rejects = ['raises']");
    assert_has(
        &class.exits(2, "rm mini/solutions/*.py; orrery new assignment mini --check"),
        "write solutions/reference/",
    );
    class.write("mini/solutions/reference/build.sh", "cp code.in main.py");
    class.write("mini/solutions/reference/orrery.py", orrery_process::libraries::PYTHON);
    class.write("mini/solutions/reference/code.in", node("pass"));
    class.write("mini/solutions/wrong/raises/code.in", node("raise ValueError"));
    assert_has(&class.shell("orrery new assignment mini --check"), "raises  fails `says-it`");
}

#[test]
#[ignore = "needs tracing"]
fn a_missing_interpreter_is_named_as_the_cause() {
    let class = class_with(MAKE);
    class.write("mini/tests/echo.toml", READY);
    class.write("in/mini/ada/server", "#!/usr/bin/env uninstalled\n");
    let printed = class.exits(3, "orrery grade in 2>/dev/null");
    assert!(printed.starts_with("mini: no submission starts"), "{printed}");
    assert_has(printed.lines().nth(1).unwrap(), "uninstalled");
}

#[test]
fn a_class_that_never_starts_is_no_success() {
    let class = class_with("build = './build.sh'\ncommand = './server'");
    class.write("in/mini/ada/build.sh", "touch replica");
    class.write("in/mini/ben/build.sh", "true");
    class.write("in/mini/cy/build.sh", "uninstalled-compiler");
    let printed = class.exits(3, "orrery grade in 2>/dev/null");
    assert!(printed.starts_with("mini: no submission starts"), "{printed}");
    assert_has(&printed, "in 2 of 3 (such as ada): `./server` is missing");
    assert_has(&printed, "cy: not graded: the build needs `uninstalled-compiler`");
}

#[test]
#[ignore = "needs Landlock"]
fn a_build_reads_only_its_project_and_the_named_packages() {
    let class = Class::new("hidden_factor = 0");
    let keys = format!("build = './build.sh {}'\ncommand = './server'", class.path("packages"));
    class.write("mini/assignment.toml", keys + &class.read("mini/assignment.toml"));
    class.write("packages/word", "installed\n");
    let course = class.path("course.toml");
    class.write("in/mini/ada/build.sh", "cat \"$1/word\"; false");
    class.write("in/mini/ben/build.sh", format!("cat {course}"));
    class.write("in/mini/cy/build.sh", format!("ln -s {course} server"));
    class.exits(3, "chmod -R a+rX .; orrery grade in");
    class.assert_nothing_for("ada", "installed");
    class.assert_nothing_for("ben", "Permission denied");
    class.assert_nothing_for("cy", "`./server` is missing");
}

#[test]
fn invalid_keys_say_what_is_right() {
    for (keys, advice) in [
        ("command = ' '", "such as `./server`"),
        ("command = './server $PORT'", "`${NAME}`"),
        ("packages = ['make, gcc']", "`python3-flask`"),
    ] {
        assert_has(&class_with(keys).exits(2, "orrery assignment ./mini"), advice);
    }
}
