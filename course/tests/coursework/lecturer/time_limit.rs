//! A submission loses points for its own time, and never for that of the machine.

use super::class::{Class, assert_has};

/// A course whose assignment has a second requirement, `again`. Its node gets `config.again`.
fn class_with_two_requirements(time_limit: &str) -> Class {
    let class = Class::new(&format!("hidden_factor = 0\ntime_limit = \"{time_limit}\""));
    class.append("mini/tests/echo.toml", "turn_limit = \"60s\"");
    class.append(
        "mini/assignment.toml",
        "[[requirements]]\nname = 'again'\ntitle = 'It echoes again'\nkind = 'safety'\npoints = 10\n\
         scenarios = ['tests/echo.toml']\nset = ['parameters.config.again=true']",
    );
    class
}

#[test]
#[ignore = "needs an optimised build"]
fn a_slow_submission_ends_at_the_time_limit() {
    let class = class_with_two_requirements("5s");
    class.submit("ada", "import time; time.sleep(0 if self.config else 6)");
    assert_has(&class.grade(), "raise `time_limit`");
    class.assert_nothing_for("ada", "time limit of the whole submission");
    let rows = class.read("marks/requirements.csv");
    assert!(rows.lines().any(|row| row.contains("again") && row.contains("skipped")), "{rows}");
    assert_has(&class.grade(), "with saved results: 1");

    class.append("mini/tests/echo.toml", "verify = false");
    class.shell("sed -i.old 's/\"5s\"/\"5min\"/' course.toml; orrery grade in");
    assert_has(&class.read("marks/marks.csv"), "ada,20,100");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_slow_test_gives_no_mark_and_a_later_grading_resumes() {
    let class = class_with_two_requirements("10s");
    // The lecturer's checker stands for a slow machine. It is slow only while the file `busy` exists.
    let checker = format!(
        "import os, time\nfrom orrery_checker import rule, serve\n@rule('Slow')\n\
         def slow(run):\n    time.sleep(60 if os.path.exists({:?}) else 0)\nserve()\n",
        class.path("busy")
    );
    class.write("mini/tests/check.py", checker);
    class.shell(
        r#"{ echo 'checker = "python3 check.py"'; cat mini/tests/echo.toml; } >mini/tests/checked.toml
        sed -i.old "s#'tests/echo.toml'#'tests/checked.toml'#" mini/assignment.toml
        touch busy; chmod a+x ."#,
    );
    class.submit("ada", "pass");
    class.submit("ben", "pass  # Another file.");

    let printed = class.assert_marks(3, "ada,not graded,not graded|ben,not graded,not graded");
    assert_has(&printed, "ada: not graded: the grading machine was too busy or too slow");
    assert!(!printed.contains("no submission starts"), "{printed}");

    let printed = class.shell("rm busy; orrery grade in");
    assert_has(&printed, "requirements tested: 2");
    assert_has(&class.read("marks/marks.csv"), "ada,20,100");
}
