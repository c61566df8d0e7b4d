//! An upload finds its student and its main file, or is not graded.

use super::class::{Class, assert_has, node};

const ROSTER: &str = "Last Name,First Name,Username,Student ID
Ash,Ann,aash,1001
Ash,Mary Ann,mash,1002
Öz,Bo,b.oz,1";

fn with_roster() -> Class {
    let class = Class::new("hidden_factor = 0");
    class.write("roster.csv", ROSTER);
    class
}

fn pack_download(class: &Class) {
    class.shell(
        "cd in/mini; python3 -m zipfile -c ../all.zip *; rm -r *; mv ../all.zip 'DS 1001 Lab.zip'",
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn a_download_of_blackboard_is_matched_by_logins() {
    let class = with_roster();
    let name = |login: &str, rest: &str| {
        format!("in/mini/Lab 1_{login}_attempt_2027-03-01-20-00-00{rest}")
    };
    for login in ["aash", "mash", "b.oz"] {
        class.write(&name(login, ".txt"), "A receipt");
    }
    class.write(&name("aash", "_node.py"), node("import helper"));
    class.write(&name("aash", "_helper.py"), "");
    class.write(&name("mash", "_lab1.py"), node("pass"));
    class.write(&name("b.oz", "_node.py"), node("return"));
    let marks = "Ann Ash,1001,10,100|Bo Öz,1,0,0|Mary Ann Ash,1002,10,100";
    class.assert_marks(0, marks);
    pack_download(&class);
    class.assert_marks(0, marks);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_download_of_brightspace_is_matched_by_names_and_is_never_one_student() {
    let class = with_roster();
    for name in ["Ann Ash", "Mary Ann Ash", "Oz, Bo"] {
        class.upload(&format!("4711-88 - {name} - Mar 1, 2027 800 PM/node.py"));
    }
    class.write("in/mini/index.html", "<p>");
    pack_download(&class);
    class.assert_marks(0, "Ann Ash,1001,10,100|Bo Öz,1,10,100|Mary Ann Ash,1002,10,100");
    class.shell("rm roster.csv");
    assert_has(&class.assert_marks(3, "DS 1001 Lab,not graded,not graded"), "`--roster`");
}

#[test]
fn a_name_that_mentions_two_students_or_part_of_a_word_gives_no_mark() {
    let class = with_roster();
    class.upload("lab_aash_and_mash.py");
    let open = "not graded,not graded";
    let marks = format!("Ann Ash,1001,{open}|Bo Öz,1,,0|Mary Ann Ash,1002,{open}");
    assert_has(&class.assert_marks(3, &marks), "fits several students: Ann Ash; Mary Ann Ash");
    class.shell("mv in/mini/lab* in/mini/lab_1_smash.py");
    assert_has(&class.exits(3, "orrery grade in"), "matches nobody");
}

#[test]
fn the_only_code_is_the_main_file() {
    let class = Class::new("hidden_factor = 0");
    for path in ["ann/Node.py", "bo/work/node (1).py", "cy/LAB1.PY", "di/a.py", "di/b.py"] {
        class.upload(path);
    }
    class.write("in/mini/ann/helper.py", "");
    class.write("in/mini/bo/work/orrery.py", orrery_process::libraries::PYTHON);
    class.write("in/mini/ed/Lab.java", "public class Lab {}");
    class.write("in/mini/fay/notes.txt", "");
    class.upload("gil_7_1_lab.py");
    class.write("in/mini/gil_7_2_lab-1.py", node("return"));
    let open = "not graded,not graded";
    let marks = format!("ann,10,100|bo,10,100|cy,10,100|di,{open}|ed,{open}|fay,0,0|gil,{open}");
    let printed = class.assert_marks(3, &marks);
    assert_has(&printed, "mini/ann: Node.py was tested as node.py");
    assert_has(&printed, "one of these is meant: a.py, b.py");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_test_has_only_the_files_of_the_hand_in() {
    let class = Class::new("hidden_factor = 0");
    class.shell(
        "orrery assignment start ./mini --out work; echo 1 | tee work/step.json work/step.txt",
    );
    let reading = |path: &str| {
        class.write(
            "work/node.py",
            node(&format!("open(os.path.join(os.path.dirname(__file__), {path:?})).close()")),
        );
    };
    reading("step.txt");
    class.shell("cd work; orrery test");
    reading("step.json");
    assert_has(&class.exits(1, "cd work; orrery test"), "a hand-in does not have step.json");
    if orrery_course::grading::gaps().is_empty() {
        class.shell("chmod -R a+rX .");
        reading(&class.path("course.toml"));
        assert_has(&class.exits(1, "cd work; orrery test"), "PermissionError");
    }
}
