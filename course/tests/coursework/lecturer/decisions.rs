//! Excused students, marks entered by hand, and extensions.

use super::class::{Class, assert_has};

#[test]
fn the_gradebook_keeps_its_marks_and_its_excused_students() {
    let class = Class::with_due_date();
    class.upload("ashann_11_900_node.py");
    class.write_gradebook("Mini (77)", ["7.50", "EX", "N/A"]);
    assert_has(&class.grade(), "the mark 7.5 from roster.csv:3 stays, although the tests give 10");
    assert_eq!(class.canvas_marks(), ["7.50", "EX", "N/A"]);
    assert_has(&class.read("marks/marks.csv"), "bo,excused,excused");
    assert_has(&class.shell("cat marks/students/ash*/marks.md"), "mini: 7.5 of 10 points");

    class.shell("sed -i.old s/10.00/30/ roster.csv; orrery grade in");
    assert_eq!(class.canvas_marks()[0], "7.50");
    assert_has(&class.read("marks/marks.csv"), "ann,2.5,25");
    class.write_gradebook("Mini (77)", ["", "B+", ""]);
    assert_has(&class.exits(2, "orrery grade in"), "roster.csv:4: `B+` is no mark");

    class.write_gradebook("Lab 1 (77)", ["", "ex", "4"]);
    assert_has(&class.exits(3, "orrery grade in"), "`column = \"Lab 1 (77)\"`");
    class.append("course.toml", "column = \"Lab 1\"");
    class.grade();
    assert_eq!(class.canvas_marks(), ["10", "EX", "4"]);
    assert_has(&class.read("marks/canvas.csv"), "Section,Lab 1 (77)\r");
}

#[test]
fn marks_count_in_an_export_of_moodle_and_not_in_one_of_gradescope() {
    let class = Class::with_due_date();
    class.upload("ann/node.py");
    class
        .write("roster.csv", "Name;Assignment: Mini (Real);Course total (Real)\nann;-;1\nbo;6,5;2");
    class.assert_marks(0, "ann,10,100|bo,6.5,65");
    class.write("roster.csv", "Name,Mini,Mini - Max Points\nann,3,10\n");
    class.assert_marks(0, "ann,10,100");
}

#[test]
fn the_worksheet_of_moodle_has_extensions_drafts_and_marks() {
    let class = Class::with_due_date();
    for sender in ["ann_1", "bo_2", "cy_3"] {
        class.upload(&format!("{sender}_assignsubmission_file/node.py"));
    }
    let extension = "Extension granted until: Thursday, 4 March 2027, 11:59 PM";
    let worksheet = format!(
        "Identifier;Full name;Status;Grade;Maximum Grade;Due date;Last modified (submission)
        Participant 1;ann;Submitted for grading - {extension};;100;;2027-03-04 20:00
        Participant 2;bo;Submitted for grading;;100;2027-03-03 23:59;2027-03-04 20:00
        Participant 3;cy;Draft (not submitted);;100;2027-03-01 23:59;2027-03-04 20:00
        Participant 4;di;No submission - Graded;55.00;100;;-
        Participant 5;ed;No submission - {extension};;100;;-
        Participant 6;fay;No submission - Assignment is overdue by: 1 day - {extension};;100;;-"
    );
    class.write("roster.csv", worksheet.clone());
    let marks = "ann,1,10,100|bo,2,9,90|cy,3,7,70|di,4,5.5,55|ed,5,not graded,not graded|fay,6,,0";
    assert_has(&class.assert_marks(3, marks), "cy: Moodle lists it as a draft");

    // With other numbers, it is the worksheet of another assignment.
    class.write("roster.csv", worksheet.replace("Participant ", "Participant 1"));
    class.assert_marks(0, "ann,11,10,100|bo,12,10,100|cy,13,10,100|di,14,,0|ed,15,,0|fay,16,,0");
}

#[test]
fn an_excused_assignment_costs_neither_weight_nor_late_days() {
    let class = Class::new("hidden_factor = 0\nlate_cost = 10\nlate_days = 1");
    let first = "[[assignments]]\nname = \"echo\"\ndue = 2027-02-01T12:00:00Z";
    class.append("course.toml", &format!("due = 2027-03-01T12:00:00Z\n{first}"));
    class.upload("ann/node.py");
    class.write("in/echo/ann.zip", "");
    class.write("in/echo/times.csv", "student,time,mark\nann,2027-02-09 08:00,EX");
    class.write("in/mini/times.csv", "student,time,due\nann,2027-03-09 08:00,2027-03-07 12:00");
    class.assert_marks(0, "ann,9,excused,90");
}

#[test]
fn a_file_inside_a_download_gives_times_but_no_marks() {
    let class = Class::with_due_date();
    class.upload("all/ann_11_900_node.py");
    class.write("in/mini/all/times.csv", "ann,2027-03-03 08:00");
    class.assert_marks(0, "ann,8,80");
    class.write("in/mini/times.csv", "ann,2027-03-04 08:00");
    class.assert_marks(0, "ann,7,70");
    class.write("in/mini/all/times.csv", "student,mark\nann,10");
    assert_has(&class.exits(2, "orrery grade in"), "cannot set marks");
}

#[test]
#[ignore = "needs an optimised build"]
fn the_last_export_gives_way_and_an_earlier_one_is_asked_about() {
    let class = Class::with_due_date();
    class.upload("ashann_11_900_node.py");
    class.write_gradebook("Mini (77)", ["7", "", ""]);
    class.grade();
    assert_eq!(class.canvas_marks(), ["7", "0", "0"]);

    // After the import, two more students hand in. One of them has got a mark by hand.
    class.write_gradebook("Mini (77)", ["7.00", "0.00", "3.00"]);
    class.upload("birchbo_12_901_node.py");
    class.upload("cedarcy_13_902_node.py");
    class.shell("rm -r marks");
    assert_has(&class.grade(), "the tests replace the mark 0 from roster.csv:4");
    assert_eq!(class.canvas_marks(), ["7.00", "10", "3.00"]);

    // The last export had 10, so this 0 may be for copying.
    assert_has(&class.exits(3, "orrery grade in"), "did you enter the mark 0 in roster.csv:4?");
    assert_eq!(class.canvas_marks()[1], "0.00");
    class.write("in/mini/times.csv", "student,mark,bonus,comment\nbo,0,+2,copied");
    let printed = class.grade();
    assert_has(&printed, "the column `bonus`");
    assert!(!printed.contains("`comment`"), "{printed}");
}

#[test]
fn an_option_lets_the_tests_replace_the_marks_of_the_roster() {
    let class = Class::with_due_date();
    class.upload("ashann_11_900_node.py");
    class.upload("birchbo_12_901_node.py");
    class.write_gradebook("Mini (77)", ["0", "EX", "4"]);
    assert_has(&class.exits(3, "orrery grade in"), "It may be the platform's default");
    assert_eq!(class.canvas_marks()[0], "0");
    class.shell("orrery grade in --replace-marks");
    assert_eq!(class.canvas_marks(), ["10", "EX", "4"]);
    class.write("in/mini/times.csv", "student,mark\nann,2");
    class.shell("orrery grade in --replace-marks");
    assert_eq!(class.canvas_marks()[0], "2");
}

#[test]
fn a_withheld_mark_reaches_neither_the_student_nor_the_gradebook() {
    let class = Class::new("hidden_factor = 0");
    class.upload("ann/node.py");
    class.upload("bo/node.py");
    class.write("in/mini/times.csv", "student,mark\nann,Withheld\n");
    let printed = class.assert_marks(0, "ann,withheld,withheld|bo,10,100");
    assert_has(&printed, "the tests give 10: to release that, empty the cell");
    assert!(!class.shell("cat marks/students/ann/*").contains("10"));
    assert!(!class.shell("ls marks/gradescope/mini").contains("ann"));
    assert_has(&class.read("marks/canvas.csv"), ",\r\nbo");
    let junit = class.read("marks/junit.xml");
    let (of_ann, of_bo) = junit.split_once("mini.bo").unwrap();
    assert_has(of_ann, r#"<skipped message="withheld">"#);
    assert!(!of_ann.contains("points") && of_bo.contains("points"), "{junit}");
    class.write("in/mini/times.csv", "student,mark\nann,\n");
    class.assert_marks(0, "ann,10,100|bo,10,100");
}
