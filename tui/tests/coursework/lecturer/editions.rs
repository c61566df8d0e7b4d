//! Courses and working folders keep their edition of a built-in assignment.

use orrery_course::Assignment;

use super::class::{Class, assert_has};

/// The versions that hand-ins had before there were editions.
const FIRST_VERSIONS: [(&str, &str); 12] = [
    ("broadcast", "19973149"),
    ("commit", "e8e10047"),
    ("crdt", "403a22f2"),
    ("delivery", "439e6b90"),
    ("echo", "b30f2337"),
    ("membership", "c7276158"),
    ("paxos", "8946b2e2"),
    ("primary-backup", "9cfef383"),
    ("raft-kv", "8f3a2dbc"),
    ("raft", "f2c39723"),
    ("register", "f75640fa"),
    ("sharded-kv", "29977a1c"),
];

const EARLIER_COURSE: &str = "format = 1\nhidden_factor = 0\n[[assignments]]\nname = \"paxos\"\n";

#[test]
fn first_editions_keep_their_tests() {
    for (name, version) in FIRST_VERSIONS {
        let newest = Assignment::load(name).unwrap();
        let first = newest.in_edition(1).unwrap();
        assert_eq!(first.tests_version(), version, "{name}");
        assert_ne!(newest.tests_version(), version, "{name}");
        assert_eq!(first.points(), newest.points(), "{name}");
        assert!(!first.handout().contains("Long runs"), "{name}");
        assert!(!first.files.keys().any(|path| path.contains("old-age")), "{name}");
    }
}

#[test]
#[cfg_attr(not(feature = "thorough"), ignore = "slow")]
fn a_course_keeps_its_edition_until_the_lecturer_names_another() {
    let class = Class::empty();
    class.write("course.toml", EARLIER_COURSE);
    class.shell("orrery assignment start paxos --edition 1 --out in/paxos/ann");
    let printed = class.grade();
    assert_has(&printed, "write `edition = 2`");
    assert!(!printed.contains("other tests"), "{printed}");
    assert!(!class.read("marks/requirements.csv").contains("old-age"));

    class.append("course.toml", "edition = 2");
    let printed = class.grade();
    assert!(!printed.contains("edition"), "{printed}");
    assert_has(&printed, "the working folder had other tests");
    assert_has(&class.read("marks/requirements.csv"), "old-age");
}

#[test]
fn a_working_folder_keeps_its_edition_until_the_student_names_another() {
    let class = Class::empty();
    class.shell("orrery assignment start paxos --edition 1");
    assert!(!class.read("paxos/submission.toml").contains("edition"));
    assert_has(&class.shell("orrery assignment start paxos"), "`--edition 2`");
    assert_has(&class.exits(2, "cd paxos; orrery test old-age"), "no requirement `old-age`");

    assert_has(&class.shell("orrery assignment start paxos --edition 2"), "tests/old-age.toml");
    class.shell("cd paxos; orrery hint old-age");
    assert_has(&class.read("paxos/submission.toml"), "edition = 2");
}

#[test]
fn new_courses_and_their_kits_name_the_newest_edition() {
    let class = Class::empty();
    class.shell("orrery course new c paxos; cd c; orrery course export paxos --in python --git .");
    for file in [
        "course.toml",
        "export/paxos/github/submission.toml",
        "export/paxos/classroom/.github/orrery/course.toml",
    ] {
        assert_has(&class.read(&format!("c/{file}")), "edition = 2");
    }
}

#[test]
fn an_edition_that_does_not_exist_is_refused() {
    let class = Class::new("hidden_factor = 0");
    class.append("course.toml", "edition = 1");
    assert_has(&class.exits(2, "orrery grade in"), "only built-in assignments have editions");
    class.write("course.toml", format!("{EARLIER_COURSE}edition = 3"));
    assert_has(&class.exits(2, "orrery grade in"), "no edition 3");
    assert_has(&class.exits(2, "orrery assignment start echo --edition 0"), "take 2");
}
