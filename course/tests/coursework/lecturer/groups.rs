//! Uploads of groups, and names that do not say whose work it is.

use super::class::{Class, assert_has};

#[test]
fn a_group_of_moodle_gets_its_mark_and_a_stranger_with_its_number_does_not() {
    let class = Class::with_due_date();
    class.upload("Red team_7_assignsubmission_file/node.py");
    class.upload("Default group_assignsubmission_file_node.py");
    class.write(
        "roster.csv",
        "Identifier,Full name,Group,Last modified (submission)\n\
         Participant 5,Ann Ash,Red_team,2027-03-02 08:00\nParticipant 6,Bo Birch,Red_team,2027-03-02 08:00\n\
         Participant 7,Cy Cedar,Blue,-\nParticipant 8,Di Dale,Default group,2027-03-01 08:00\n",
    );
    class.assert_marks(0, "Ann Ash,5,9,90|Bo Birch,6,9,90|Cy Cedar,7,,0|Di Dale,8,10,100");

    class.shell("mv roster.csv in/mini/Grades.csv; rm in/mini/Default*");
    assert!(!class.assert_marks(0, "Ann Ash,9,90|Bo Birch,9,90").contains("the same as"));

    class.shell("rm in/mini/Grades.csv");
    class.write("roster.csv", "Name,Groups\nAnn Ash,\"Monday, Red team\"\nCy Cedar,Monday\n");
    class.assert_marks(0, "Ann Ash,10,100|Cy Cedar,,0");

    class.write("roster.csv", "Identifier,Full name\nParticipant 7,Cy Cedar\n");
    assert_has(&class.assert_marks(3, "Cy Cedar,7,not graded,not graded"), "If it is a group");
}

#[test]
fn a_group_of_canvas_needs_the_list_of_its_members() {
    let class = Class::with_due_date();
    class.write_gradebook("Mini (77)", ["", "", ""]);
    class.upload("team_13_11_900_node.py");
    assert_has(&class.exits(3, "orrery grade in"), "export of the groups");
    assert_eq!(class.canvas_marks(), ["10", "", ""]);

    let groups = "name,canvas_user_id,user_id,login_id,sections,group_name,canvas_group_id,group_id\n\
        Ann Ash,11,,ann,A,Team_13,5,\nBo Birch,12,,bo,A,Team_13,5,\nCy Cedar,13,,cy,A,,,\n";
    class.write("in/mini/Projects.csv", groups);
    class.grade();
    assert_eq!(class.canvas_marks(), ["10", "10", "0"]);

    class.write("in/mini/Projects.csv", groups.replace("ann,A,Team_13", "ann,A,Blue"));
    assert_has(&class.exits(2, "orrery grade in"), "a group without this student");
}

#[test]
fn only_a_list_of_groups_shares_the_upload_of_one_member() {
    let class = Class::with_due_date();
    class.upload("ann/node.py");
    class.write("roster.csv", "name,group\nann,Red\nbo,Red\n");
    class.assert_marks(0, "ann,10,100|bo,,0");
    class.shell("mv roster.csv in/mini/groups.csv; echo Red,2027-03-02 08:00 >in/mini/times.csv");
    class.assert_marks(0, "ann,9,90|bo,9,90");
}

#[test]
fn namesakes_of_moodle_are_two_students_without_a_roster() {
    let class = Class::new("hidden_factor = 0\n[[assignments]]\nname = \"echo\"");
    class.upload("Wei Li_71_assignsubmission_file/node.py");
    class.write("in/mini/Wei Li_72_assignsubmission_file/notes.txt", "");
    class.assert_marks(0, "Wei Li (71),10,100|Wei Li (72),0,0");
    class.write("in/echo/Wei Li_90_assignsubmission_file/notes.txt", "");
    assert_has(&class.exits(2, "orrery grade in"), "several students are named `Wei Li`");
}

#[test]
fn an_anonymous_download_has_a_student_for_each_id() {
    let class = Class::with_due_date();
    class.upload("all/anon_x7Kq2_900_node-1-3f2b8c1e-9d4a-4e6b-8a57-123456789012.py");
    class.upload("all/LATE_anon_23456_901_node.py");
    class.write("in/mini/times.csv", "anon_23456,2027-03-02 08:00");
    class.assert_marks(0, "anon_23456,9,90|anon_x7Kq2,10,100");
    class.shell("rm in/mini/times.csv");
    class.write_gradebook("Mini (77)", ["", "", ""]);
    assert_has(&class.exits(3, "orrery grade in"), "switch off anonymous grading");
    assert_eq!(class.canvas_marks(), ["", "", ""]);
}
