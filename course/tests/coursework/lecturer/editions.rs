//! Courses and working folders that name an edition get today's tests.

use super::class::{Class, assert_has};

const NOTE: &str = "`edition` is ignored";

#[test]
#[ignore = "needs an optimised build"]
fn a_course_gets_the_same_tests_with_any_edition_or_none() {
    let class = Class::empty();
    class.shell("orrery assignment start paxos --out in/paxos/ann");
    for (line, notes) in [("", 0), ("edition = 1", 1), ("edition = 4", 1)] {
        let units =
            ["paxos", "echo"].map(|name| format!("[[assignments]]\nname = '{name}'\n{line}\n"));
        class.write("course.toml", format!("format = 1\nhidden_factor = 0\n{}", units.concat()));
        let printed = class.grade();
        assert_eq!(printed.matches(NOTE).count(), notes, "{printed}");
        assert!(!printed.contains("other tests"), "{printed}");
        assert_has(&class.read("marks/requirements.csv"), "old-age");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_working_folder_has_the_tests_of_this_release() {
    let class = Class::empty();
    assert_has(&class.shell("orrery assignment start paxos --edition 1"), NOTE);
    class.write("paxos/submission.toml", "edition = 1\nassignment = 'paxos'\nbuiltin = true\n");
    class.shell("cd paxos; orrery hint old-age --again");
    class.shell("orrery assignment start paxos");
    assert!(!class.read("paxos/submission.toml").contains("edition"));
}
