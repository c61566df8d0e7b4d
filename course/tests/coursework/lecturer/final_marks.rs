//! A mark reaches the gradebook on the platform's scale, and only if nothing unknown could change it.

use super::class::{Class, assert_has};

const DUE: &str = "due = 2027-03-01T23:59:00+01:00";

fn worksheet(maximum: &str, status: &str, grade: &str) -> String {
    format!(
        "Identifier,Full name,Email address,Status,Grade,Maximum Grade,Last modified (submission)
        Participant 5,ann,a@example.org,{status},,{maximum},2027-03-03 20:00
        Participant 6,bo,b@example.org,No submission,\"{grade}\",{maximum},-"
    )
}

#[test]
fn canvas_gets_marks_on_its_scale_and_returns_them_as_exports() {
    let class = Class::with_due_date();
    class.upload("ashann_11_900_node.py");
    class.upload("cedarcy_13_902_node.py");
    class.write("in/mini/times.csv", "student,time,mark\nann,2027-03-02 08:00,\ncy,,5");
    let gradebook = |cells| {
        class.write_gradebook("Mini (77)", cells);
        class.write("roster.csv", class.read("roster.csv").replace(",10.00\n", ",0.75\n"));
    };
    gradebook(["", "0.333", ""]);
    class.grade();
    assert_eq!(class.canvas_marks(), ["0.68", "0.333", "0.38"]);
    assert_has(&class.read("marks/canvas.csv"), "Points Possible,,,,,0.75\r");

    // After the import, Ann's deduction is waived. Her 0.68 is no mark by hand, although it is not exactly 9 of 10 points.
    gradebook(["0.68", "0.333", "0.38"]);
    class.write("in/mini/times.csv", "student,time,mark\ncy,,5");
    class.grade();
    assert_eq!(class.canvas_marks(), ["0.75", "0.333", "0.38"]);
}

#[test]
fn a_mark_by_hand_that_equals_the_unscaled_points_stays() {
    let class = Class::with_due_date();
    class.upload("ashann_11_900_node.py");
    for (cell, exported) in [("", "20"), ("10", "10")] {
        class.write_gradebook("Mini (77)", [cell, "", ""]);
        class.write("roster.csv", class.read("roster.csv").replace("10.00", "20"));
        class.grade();
        assert_eq!(class.canvas_marks()[0], exported);
    }
}

#[test]
fn moodle_gets_marks_on_the_scale_of_its_worksheet() {
    let class = Class::new("hidden_factor = 0");
    class.upload("ann_5_assignsubmission_file/node.py");
    class.write("roster.csv", worksheet("25.00", "Submitted for grading", "12,5"));
    class.assert_marks(0, "ann,a@example.org,10,100|bo,b@example.org,5,50");
    assert_has(&class.read("marks/moodle.csv"), "ann,25\r\nb@example.org,,,bo,12.5\r\n");
}

#[test]
fn late_work_waits_for_its_due_date_and_its_time() {
    let class = Class::new("hidden_factor = 0\nlate_cost = 10");
    class.upload("ann_LATE_11_900_node.py");
    class.upload("bo_12_901_node.py");
    class.write("in/mini/cy_LATE_13_902_node.py", "pass");
    // Lateness cannot lower the 0 of Cy.
    let waiting = "ann,not graded,not graded|bo,10,100|cy,0,0";
    assert_has(&class.assert_marks(3, waiting), "when was it due?");
    class.append("course.toml", DUE);
    assert_has(&class.assert_marks(3, waiting), "they were late: ann. List them");
    class.write("in/mini/times.csv", "ann,2027-03-04 08:00");
    assert_has(&class.assert_marks(0, "ann,7,70|bo,10,100|cy,0,0"), "requirements tested: 0");

    class.shell("rm in/mini/times.csv; sed -i.old 's/late_cost = 10/late_cost = 0/' course.toml");
    class.assert_marks(0, "ann,10,100|bo,10,100|cy,0,0");
}

#[test]
fn moodle_needs_a_due_date_for_late_work_and_a_worksheet_for_a_due_date() {
    let class = Class::new("hidden_factor = 0\nlate_cost = 10");
    class.upload("ann_5_assignsubmission_file/node.py");
    class.assert_marks(0, "ann,10,100");
    let late = worksheet("10", "Submitted for grading - 1 day 20 hours late", "");
    class.write("in/mini/worksheet.csv", late);
    assert_has(&class.assert_marks(3, "ann,not graded,not graded"), "when was it due?");
    class.append("course.toml", DUE);
    class.assert_marks(0, "ann,8,80");
    class.shell("rm in/mini/worksheet.csv");
    assert_has(&class.assert_marks(3, "ann,10,100"), "who was late?");
    assert_eq!(class.canvas_marks(), [""]);
    class.exits(1, "test -e marks/feedback");
}

/// A course with the assignments `mini` and `two`.
fn with_two_assignments(settings: &str) -> Class {
    let class = Class::new(settings);
    class.append(
        "course.toml",
        &format!("{DUE}\n[[assignments]]\nname = 'two'\ndue = 2027-04-01T12:00:00Z"),
    );
    class.shell("cp -R mini two");
    class
}

#[test]
fn unknown_lateness_leaves_the_late_days_of_later_work_unknown() {
    let class = with_two_assignments("hidden_factor = 0\nlate_cost = 10\nlate_days = 1");
    class.upload("ann_LATE_11_900_node.py");
    class.shell("mkdir in/two; cp in/mini/* in/two; echo ann,2027-04-02 08:00 >in/two/times.csv");
    let printed = class.assert_marks(3, "ann,not graded,not graded,not graded");
    assert_has(&printed, "two: not final: how many late days are left");
    class.write("in/mini/times.csv", "ann,2027-03-02 08:00");
    class.assert_marks(0, "ann,10,9,95");
}

#[test]
#[ignore = "needs an optimised build"]
fn grading_one_assignment_writes_what_grading_all_would() {
    let class = with_two_assignments("hidden_factor = 0");
    class.upload("ann_11_900_node.py");
    class.write("in/mini/bo_12_901_node.py", "pass");
    class.shell("mkdir in/two; cp in/mini/ann* in/two/cy_13_902_node.py; cp in/mini/ann* in/two");
    class.shell(
        "orrery grade in --out all; mv in/mini first; orrery grade first --assignment mini; rm -r first
        orrery grade in/two --assignment two; diff -r all marks",
    );
    assert_has(&class.read("marks/marks.csv"), "ann,10,10,100\r\nbo,0,,0\r\ncy,,10,50");

    // The marks of an earlier release have no summaries.
    let printed =
        class.exits(2, "rm marks/saved-results/marks-of-*; orrery grade in --assignment two");
    assert_has(&printed, "has marks of `mini` that this release cannot keep");
}
