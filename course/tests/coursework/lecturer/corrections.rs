//! Hidden scenarios, corrections after the hand-out, and marks that combine with the tests.

use super::class::{Class, assert_has};

const FAILS_ON_TWO: &str = "if request['echo'] == 2: return";

/// A class with a second requirement, which needs the first.
fn with_two_requirements(settings: &str) -> Class {
    let class = Class::new(settings);
    class.append(
        "mini/assignment.toml",
        "[[requirements]]\nname = 'again'\ntitle = 'Again'\nkind = 'safety'\npoints = 10\n\
         scenarios = ['tests/echo.toml']\nneeds = ['says-it']",
    );
    class
}

/// Adds a scenario that asks for the echo 2 to the first requirement.
fn add_scenario(class: &Class, path: &str) {
    class.write(
        &format!("mini/{path}"),
        class.read("mini/tests/echo.toml").replace("echo = 1", "echo = 2"),
    );
    let manifest = class.read("mini/assignment.toml");
    class.write(
        "mini/assignment.toml",
        manifest.replace("echo.toml\"]", &format!("echo.toml\", '{path}']")),
    );
}

#[track_caller]
fn assert_feedback_reproduces(class: &Class) {
    let page = class.read("marks/students/ada/marks.md");
    let (_, command) = page.split_once("reproduce it: orrery tui ").unwrap();
    let token = command.split(' ').next().unwrap();
    let printed = class.exits(1, &format!("cd marks/students/ada/mini; orrery replay {token}"));
    assert_has(&printed, "availability");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hidden_scenario_costs_only_its_requirement_and_is_secret_until_revealed() {
    let class = with_two_requirements("hidden_factor = 0");
    add_scenario(&class, "hidden/surprise.toml");
    class.submit("ada", FAILS_ON_TWO);
    class.assert_marks(0, "ada,15,75");
    class.shell("orrery course export mini --git https://example.org/orrery.git");
    let public = "marks/students marks/junit.xml export/mini/github";
    class.exits(1, &format!("grep -r -e surprise -e 'echo = 2' {public}"));
    class.shell("grep -q 'echo = 2' export/mini/gradescope.zip");

    class.append("course.toml", "reveal = true");
    assert_has(&class.grade(), "requirements tested: 0");
    assert_feedback_reproduces(&class);
    class.shell("cp mini/tests/echo.toml mini/hidden/surprise.toml");
    assert_has(&class.grade(), "mini/ada: 15 -> 20");
    assert_has(
        &class.exits(2, "rm -r mini/hidden mini/solutions; orrery grade in"),
        "neither a file",
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn grading_repeats_what_a_correction_affects_and_lists_the_changes() {
    let class = with_two_requirements("hidden_factor = 0");
    class.shell("orrery assignment start ./mini --out in/mini/ada");
    class.submit("ada", FAILS_ON_TWO);
    class.assert_marks(0, "ada,20,100");

    class.append("mini/handout.md", "Be quick.");
    class.write(
        "mini/assignment.toml",
        class.read("mini/assignment.toml").replace("Again", "Once more"),
    );
    let printed = class.grade();
    assert_has(&printed, "requirements tested: 0");
    assert!(!printed.contains("changed") && !printed.contains("other tests"), "{printed}");
    assert_has(&class.read("marks/gradescope/mini/ada/results.json"), "Once more");

    class.append("mini/assignment.toml", "seeds = 2");
    assert_has(&class.grade(), "requirements tested: 1");
    class.write("mini/tests/data.txt", "A checker may read this.");
    assert_has(&class.grade(), "requirements tested: 2");

    add_scenario(&class, "tests/two.toml");
    let printed = class.grade();
    assert_has(&printed, "mini/ada: 20 -> 5");
    assert_has(&printed, "had other tests");
    assert_feedback_reproduces(&class);
    let printed = class.shell("orrery assignment start ./mini --out in/mini/ada; orrery grade in");
    assert!(!printed.contains("other tests"), "{printed}");
    class.shell("orrery grade in --out fresh; diff -r marks fresh");
}

#[test]
#[ignore = "needs an optimised build"]
fn adjustments_and_marks_for_requirements_combine_with_the_tests() {
    let class = Class::with_due_date();
    class.append(
        "mini/assignment.toml",
        "[[manual_requirements]]\nname = 'report'\ntitle = 'A report'\npoints = 10",
    );
    class.submit("ada", "pass");
    class.write("in/mini/ada/table.json", "{}");
    let printed = class.assert_marks(3, "ada,not graded,not graded");
    assert_has(&printed, "`mark:report`");
    assert_has(&printed, "and not table.json");
    let enter = |cells: &str| {
        class.write(
            "in/mini/times.csv",
            format!("student,mark:report,mark,adjustment,mark:says-it,time\nada,{cells}"),
        );
    };
    for (cells, row) in [
        ("4,+2", "ada,16,80"),
        ("4,-15", "ada,0,0"),
        ("4,,10%,-3", "ada,13,65"),
        ("7.5,-1,,2.5,2027-03-02T12:00:00Z", "ada,8,40"),
        (",2", "ada,2,10"),
    ] {
        enter(cells);
        class.assert_marks(0, row);
    }
    for (cells, why) in [
        ("11", "at most 10"),
        ("4,+-1", "no mark"),
        ("4,1,1", "not both"),
        ("-1", "without a sign"),
    ] {
        enter(cells);
        assert_has(&class.exits(2, "orrery grade in"), why);
    }
    class.write("in/mini/times.csv", "student,mark:reprot\nada,1");
    assert_has(&class.exits(2, "orrery grade in"), "did you mean `report`");
}

#[test]
#[ignore = "needs an optimised build"]
fn an_assignment_with_fixed_requests_fails_its_check() {
    let class = Class::new("hidden_factor = 0");
    class.shell("rm mini/solutions/mutants.toml");
    let check = "orrery new assignment ./mini --check --sample 0";
    assert_has(&class.exits(1, check), "a node with public replies earns all points");
    let scenario = class.read("mini/tests/echo.toml");
    class.write(
        "mini/tests/echo.toml",
        scenario
            .replace("count = 1,", "count = 1, mix = { echo = 1 }, think = '200ms', until = '1s',"),
    );
    assert_has(&class.shell(check), "public replies    fails `says-it`");
}
