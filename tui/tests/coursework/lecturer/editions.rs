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

const SECOND_VERSIONS: [(&str, &str); 12] = [
    ("broadcast", "8c7a7f6c"),
    ("commit", "c980d521"),
    ("crdt", "4faf30f8"),
    ("delivery", "ab0fcf3d"),
    ("echo", "572b716a"),
    ("membership", "639a5852"),
    ("paxos", "28ef199d"),
    ("primary-backup", "60b95890"),
    ("raft-kv", "1b70c1c1"),
    ("raft", "c6d957eb"),
    ("register", "2d97f590"),
    ("sharded-kv", "c5793304"),
];

const THIRD_VERSIONS: [(&str, &str); 11] = [
    ("broadcast", "114a9233"),
    ("commit", "09d0f23a"),
    ("crdt", "bc4666a8"),
    ("echo", "f8e5442c"),
    ("membership", "2169608e"),
    ("paxos", "56e9ea5e"),
    ("primary-backup", "36abda44"),
    ("raft-kv", "bcb65c5a"),
    ("raft", "1ab1dd5d"),
    ("register", "3b02fad7"),
    ("sharded-kv", "effa1b4e"),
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
fn editions_before_the_limits_keep_their_tests() {
    let second = SECOND_VERSIONS.map(|(name, version)| (name, 2, version));
    for (name, edition, version) in second.into_iter().chain([("glomers-5-kafka", 1, "addf5415")]) {
        let newest = Assignment::load(name).unwrap();
        let earlier = newest.in_edition(edition).unwrap();
        assert_eq!(earlier.tests_version(), version, "{name}");
        assert_ne!(newest.tests_version(), version, "{name}");
        assert_eq!(earlier.points(), newest.points(), "{name}");
        assert!(!earlier.files.keys().any(|path| path.contains("corner")), "{name}");
    }
}

#[test]
fn third_editions_keep_their_tests() {
    for (name, version) in THIRD_VERSIONS {
        let newest = Assignment::load(name).unwrap();
        let third = newest.in_edition(3).unwrap();
        assert_eq!(third.tests_version(), version, "{name}");
        assert_ne!(newest.tests_version(), version, "{name}");
        assert_eq!(third.points(), newest.points(), "{name}");
        assert!(!third.handout().contains("## Duplicates"), "{name}");
        assert!(!third.files.keys().any(|path| path.contains("-calm-")), "{name}");
    }
}

#[test]
#[cfg_attr(not(feature = "thorough"), ignore = "slow")]
fn a_course_keeps_its_edition_until_the_lecturer_names_another() {
    let class = Class::empty();
    class.write("course.toml", EARLIER_COURSE);
    class.shell("orrery assignment start paxos --edition 1 --out in/paxos/ann");
    let printed = class.grade();
    assert_has(&printed, "write `edition = 4`");
    assert!(!printed.contains("other tests"), "{printed}");
    assert!(!class.read("marks/requirements.csv").contains("old-age"));

    class.append("course.toml", "edition = 4");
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
    assert_has(&class.shell("orrery assignment start paxos"), "`--edition 4`");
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
        assert_has(&class.read(&format!("c/{file}")), "edition = 4");
    }
}

#[test]
fn an_edition_that_does_not_exist_is_refused() {
    let class = Class::new("hidden_factor = 0");
    class.append("course.toml", "edition = 1");
    assert_has(&class.exits(2, "orrery grade in"), "only built-in assignments have editions");
    class.write("course.toml", format!("{EARLIER_COURSE}edition = 5"));
    assert_has(&class.exits(2, "orrery grade in"), "no edition 5");
    assert_has(&class.exits(2, "orrery assignment start echo --edition 0"), "take 4");
}
