//! An invented class goes from the platform's download to the upload of its marks and its feedback.

use std::fmt::Write;

use orrery_course::files::Files;
use orrery_course::zip;

use super::class::{Class, assert_has, node};

const STUDENTS: usize = 150;
const FILE_NAMES: [&str; 5] = ["node.py", "Node.py", "node (1).py", "lab_1.py", "mini.zip"];

const fn is_late(student: usize) -> bool {
    student.is_multiple_of(7)
}

const fn is_wrong(student: usize) -> bool {
    student.is_multiple_of(11)
}

const fn is_absent(student: usize) -> bool {
    student.is_multiple_of(50)
}

/// The points of 10.
const fn points(student: usize) -> usize {
    match (is_absent(student) || is_wrong(student), is_late(student)) {
        (true, _) => 0,
        (false, true) => 8,
        (false, false) => 10,
    }
}

fn senders() -> impl Iterator<Item = usize> {
    (1..=STUDENTS).filter(|student| !is_absent(*student))
}

/// The name and the content of a student's file.
fn upload(student: usize) -> (&'static str, Vec<u8>) {
    let code = node(if is_wrong(student) { "return" } else { "pass" }).into_bytes();
    match FILE_NAMES[student % FILE_NAMES.len()] {
        "mini.zip" => ("mini.zip", zip::pack(&[("mini/node.py".into(), code)].into())),
        name => (name, code),
    }
}

fn feedback(class: &Class) -> Files {
    zip::unpack(&std::fs::read(class.path("marks/feedback/mini.zip")).unwrap(), |_| true).unwrap()
}

#[track_caller]
fn assert_page(page: &[u8], student: usize) {
    let page = str::from_utf8(page).unwrap();
    assert_has(page, &format!("mini: {} of 10 points", points(student)));
    assert_eq!(page.contains("reproduce it: orrery"), is_wrong(student), "{page}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_class_of_canvas_needs_two_gradings() {
    let class = Class::new("hidden_factor = 0\nlate_cost = 10");
    let name = |student| {
        let late = if is_late(student) { "LATE_" } else { "" };
        format!("roes{student}_{late}{student}_9{student}_{}", upload(student).0)
    };
    let download = senders().map(|student| (name(student), upload(student).1));
    class.write("in/mini/submissions.zip", zip::pack(&download.collect()));
    let mut roster = String::from(
        "Student,ID,SIS User ID,SIS Login ID,Section,Mini (77)\nPoints Possible,,,,,20.00\n",
    );
    for student in 1..=STUDENTS {
        writeln!(roster, "\"Roe, S{student}\",{student},,s{student},A,").unwrap();
    }
    class.write("roster.csv", roster);
    let asked = class.exits(3, "orrery grade in");
    assert!(!feedback(&class).contains_key(&name(7)));

    // The lecturer answers only what was asked.
    class.append("course.toml", "due = 2027-03-01T23:59:00+01:00");
    let names = asked.split_once("as late: ").unwrap().1.split_once(". Write `due`").unwrap().0;
    let times: Vec<_> =
        names.split("; ").map(|name| format!("\"{name}\",2027-03-03 08:00")).collect();
    class.write("in/mini/times.csv", format!("student,time\n{}", times.join("\n")));
    assert_has(&class.grade(), "147 files of feedback");

    let marks: Vec<_> = (1..=STUDENTS).map(|student| (2 * points(student)).to_string()).collect();
    assert_eq!(class.canvas_marks(), marks);
    let feedback = feedback(&class);
    for student in senders() {
        let content = &feedback[&name(student)];
        match zip::unpack(content, |_| true) {
            Ok(inner) if upload(student).0 == "mini.zip" => {
                assert_page(&inner["marks.txt"], student);
            }
            _ => assert_page(content, student),
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_class_of_moodle_needs_one_grading_if_the_course_has_its_due_date() {
    let class = Class::new("hidden_factor = 0\nlate_cost = 10");
    class.append("course.toml", "due = 2027-03-01T23:59:00+01:00");
    let folder = |student| format!("Zoë Roe{student}_{student}_assignsubmission_file");
    let download = senders().map(|student| {
        let (name, content) = upload(student);
        (format!("{}/{name}", folder(student)), content)
    });
    class.write("in/mini/DS-Mini-42.zip", zip::pack(&download.collect()));
    let mut worksheet = String::from(
        "Identifier,Full name,Email address,Status,Grade,Maximum Grade,Last modified (submission)\n",
    );
    for student in 1..=STUDENTS {
        let (status, time) = match (is_absent(student), is_late(student)) {
            (true, _) => ("No submission", "-"),
            (false, true) => ("Submitted for grading - 1 day 8 hours late", "2027-03-03 08:00"),
            (false, false) => ("Submitted for grading", "2027-03-01 08:00"),
        };
        writeln!(
            worksheet,
            "Participant {student},Zoë Roe{student},s{student}@example.org,{status},,100.00,{time}"
        )
        .unwrap();
    }
    class.write("roster.csv", worksheet);
    assert_has(&class.grade(), "147 files of feedback");

    let (gradebook, feedback) = (class.read("marks/moodle.csv"), feedback(&class));
    for student in 1..=STUDENTS {
        assert_has(&gradebook, &format!("Zoë Roe{student},{}\r", 10 * points(student)));
    }
    for student in senders() {
        assert_page(&feedback[&format!("{}_marks.txt", folder(student))], student);
    }
}

#[test]
fn a_group_gets_its_feedback_unless_that_would_show_a_members_adjustment() {
    let class = Class::new("hidden_factor = 0");
    class.write_gradebook("Mini (77)", ["", "", ""]);
    class.write("in/mini/groups.csv", "student,group\nann,red\nbo,red");
    class.upload("red_11_900_node.py");
    class.upload("cedarcy_13_901_node.py");
    class.grade();
    assert_eq!(feedback(&class).len(), 2);
    class.write("in/mini/times.csv", "student,mark\nbo,-2");
    class.grade();
    assert!(feedback(&class).keys().eq(["cedarcy_13_901_node.py"]));
}
