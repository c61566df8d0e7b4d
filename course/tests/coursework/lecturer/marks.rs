//! Hidden seeds, deductions, and saved results.

use serde_json::Value as Json;

use super::class::{Class, SECRET, assert_has};

const NOT_DETERMINISTIC: &str =
    "self.note('drawn', value=open('/dev/urandom', 'rb').read(8).hex())";

#[test]
#[ignore = "needs an optimised build"]
fn hidden_seeds_count_and_stay_hidden_until_they_are_revealed() {
    let class = Class::new("hidden_factor = 10");
    // Exactly one of the two passes the public seed.
    class.submit("heads", "if random.random() < 0.5: return");
    class.submit("tails", "if random.random() >= 0.5: return");
    let printed = class.grade();
    let lucky = if printed.contains("heads: `says-it` loses points with hidden") {
        "heads"
    } else {
        "tails"
    };
    let seeds = class.shell(&format!(
        "python3 -c 'import hmac
for index in range(10):
    code = hmac.digest(b\"{SECRET}\", b\"mini/says-it/%d\" % index, \"sha256\")
    print(2**52 + int.from_bytes(code[:8], \"big\") % 2**52)'"
    ));
    let has_seed = |text: &str| seeds.lines().any(|seed| text.contains(seed));
    assert!(has_seed(&class.read("marks/notes.txt")) && !has_seed(&printed));
    assert!(!has_seed(&class.shell("grep -r . marks/students marks/junit.xml marks/*.csv")));
    assert!(!class.read("marks/marks.csv").contains(",100"));
    let results: Json =
        class.read(&format!("marks/gradescope/mini/{lucky}/results.json")).parse().unwrap();
    for test in results["tests"].as_array().unwrap() {
        assert_eq!(has_seed(&test.to_string()), test["visibility"] == "after_published");
    }

    class.append("course.toml", "reveal = true");
    assert_has(&class.grade(), "with saved results: 2");
    let page = class.read(&format!("marks/students/{lucky}/marks.md"));
    let (_, token) = page.lines().find_map(|line| line.split_once("orrery tui ")).unwrap();
    let token = token.strip_suffix(" --at violation").unwrap();
    assert!(has_seed(token));
    class.shell(&format!(
        "orrery assignment start ./mini --out own; cp in/mini/{lucky}/node.py own"
    ));
    assert_has(&class.exits(1, &format!("cd own; orrery replay {token}")), "availability");
}

#[test]
fn weights_hints_and_lateness_combine() {
    let class = Class::new("hidden_factor = 0\nhint_costs = [5, 10, 20, 40]\nlate_cost = 10");
    class.append(
        "course.toml",
        "weight = 3\ndue = 2028-02-28T23:00:00-01:00\n[[assignments]]\nname = \"echo\"",
    );
    for student in ["ada", "ben", "cleo"] {
        class.submit(student, "pass");
    }
    class.write("in/echo/dan.zip", "");
    class.write("in/mini/ben/submission.toml", "assignment = \"mini\"\nhints = { says-it = 2 }");
    class.write(
        "in/mini/times.csv",
        "ada,2028-02-29T00:00:00Z\nben,2028-03-01T00:00:01Z\ncleo,2029-01-01T00:00:00Z",
    );
    class.grade();
    assert_has(
        &class.read("marks/marks.csv"),
        "ada,10,,75\r\nben,6.8,,51\r\ncleo,0,,0\r\ndan,,0,0\r\n",
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn saved_results_last_until_their_inputs_change() {
    let class = Class::new("hidden_factor = 0");
    class.submit("ada", "pass");
    class.submit("ben", "'other'");
    for (change, saved) in [
        ("orrery grade in --shard 1/2", 1),
        ("echo >>in/mini/ada/node.py", 1),
        ("rm -r in/mini/ben", 1),
        ("echo >>mini/tests/echo.toml", 0),
        ("echo '{' | tee marks/saved-results/*", 0),
        ("sed -i.old 's/factor = 0/factor = 1/' course.toml", 0),
    ] {
        class.shell(change);
        assert_has(&class.grade(), &format!("with saved results: {saved}"));
    }
    assert_eq!(class.shell("ls marks/students"), "ada\n");
}

#[test]
fn a_saved_result_of_an_earlier_release_is_read_and_tested_again() {
    let class = Class::new("hidden_factor = 1");
    class.submit("ada", "pass");
    class.grade();
    class.write("earlier.json", include_str!("../../../../tui/tests/released/saved-result.json"));
    class.shell("cp earlier.json marks/saved-results/????????????????????????????????.json");
    assert_has(
        &class.assert_marks(0, "ada,10,100"),
        "with saved results: 0, requirements tested: 1",
    );
    // A file that cannot be read would be there.
    class.exits(1, "test -e marks/saved-results/.replaced");
}

#[test]
fn unknown_earns_nothing_and_fails_the_calibration() {
    let class = Class::new("hidden_factor = 0");
    class.append("mini/tests/echo.toml", "checker = \"false\"");
    class.submit("ada", "pass");
    assert_has(&class.exits(3, "orrery grade in"), "ada: `says-it` is unknown in 1 of 1 runs");
    class.assert_nothing_for("ada", "no verdict");
    assert_has(
        &class.exits(1, "rm course.toml; orrery course calibrate mini --seeds 1"),
        "the reference loses points",
    );
}

#[test]
fn a_broken_interpreter_gives_no_mark() {
    let class = Class::new("hidden_factor = 0");
    class.submit("ada", "pass");
    class.write("tools/bin/python3", "#!/bin/sh\nexit 1\n");
    class.exits(3, "chmod +x tools/bin/*; PATH=$PWD/tools/bin:$PATH orrery grade in");
    assert_has(&class.read("marks/marks.csv"), "ada,not graded,not graded");
    class.grade();
    assert_has(&class.read("marks/marks.csv"), "ada,10,100");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_reference_that_is_not_deterministic_fails_the_calibration() {
    let class = Class::new("hidden_factor = 0");
    assert_has(&class.shell("orrery course calibrate --seeds 30"), "says-it: 30 seeds");
    class.submit("ada", NOT_DETERMINISTIC);
    class.shell("cp in/mini/ada/node.py mini/solutions/reference.py");
    assert_has(&class.exits(1, "orrery course calibrate --seeds 30"), "not deterministic");
}

#[test]
fn a_node_that_is_not_deterministic_gets_the_same_files_twice() {
    let class = Class::new("hidden_factor = 1");
    class.submit("ada", NOT_DETERMINISTIC);
    class.shell("orrery grade in; orrery grade in --out again; diff -r marks again");
    class.assert_nothing_for("ada", "not deterministic");
}

#[test]
#[ignore = "needs an optimised build"]
fn grading_and_calibration_print_one_json_object() {
    let class = Class::new("hidden_factor = 0");
    let json = |code, command: &str| -> Json {
        class.exits(code, &format!("orrery {command} --json >printed"));
        class.read("printed").parse().unwrap()
    };
    class.submit("ada", "pass");
    class.submit("ben", "return");
    let shard = json(0, "grade in --shard 1/2");
    assert!(shard["shard"] == "1/2" && shard["students"].is_null(), "{shard}");
    let marks = json(0, "grade in");
    let [ada, ben] = [0, 1].map(|place| &marks["students"][place]);
    assert!(ada["student"] == "ada" && ada["assignments"][0]["points"] == 10, "{marks}");
    assert!(ada["total"] == 100 && ben["total"] == 0 && marks["resumed"] == 1, "{marks}");
    assert_has(&class.read("marks/marks.csv"), "ada,10,100");

    for command in ["course calibrate --seeds 1", "new assignment ./mini --check"] {
        assert_eq!(json(0, command)["assignments"][0]["reference"]["points"], 10);
    }
    class.write("mini/solutions/reference.py", class.read("in/mini/ben/node.py"));
    let failed = json(1, "course calibrate --seeds 1");
    assert!(failed["as_expected"] == false && failed["assignments"][0]["problems"][0].is_string());
}

#[test]
fn a_course_moves_with_its_assignment_and_doubts_an_absolute_path() {
    let class = Class::new("");
    class.shell("mkdir old; mv mini old; cd old; orrery course new class ./mini");
    class.write("old/class/in/mini/ann/node.py", super::class::node("pass"));
    assert_has(&class.read("old/class/course.toml"), "name = \"../mini\"");
    class.shell("mv old new; cd new/class; orrery grade in; grep ann,10 marks/marks.csv");

    let absolute = class.read("new/class/course.toml").replace("../mini", &class.path("new/mini"));
    class.write("new/class/course.toml", absolute);
    let copy = class.shell("cp -R new copy; cd copy/class; orrery grade in");
    assert_has(&copy, "If it is a copy, write \"../mini\"");
    assert!(!class.shell("cd new/class; orrery grade in").contains("If it is a copy"));
    let moved = class.exits(2, "rm -r new; cd copy/class; orrery grade in");
    assert_has(&moved, "write \"../mini\"");
}

#[test]
#[ignore = "needs an optimised build"]
fn the_secret_draws_further_corners() {
    let class = Class::empty();
    // Only a student who fails a test gets the files of the tests.
    class.shell("orrery new assignment mine; mkdir -p in/mine/ann");
    class.shell("sed 's/self.sync()/pass/' mine/solutions/reference.py > in/mine/ann/node.py");
    let corners = |secret: &str| {
        let course = format!(
            "format = 1\nsecret = '{secret}'\nhidden_factor = 1\n[[assignments]]\nname = 'mine'\nreveal = true"
        );
        class.write("course.toml", course);
        class.assert_marks(0, "ann,4,40");
        class.shell("cat marks/students/ann/mine/hidden/corner-restarts-[5-8].toml")
    };
    let drawn = corners(SECRET);
    assert_eq!(drawn.matches("At the limits").count(), 4, "{drawn}");
    assert_eq!(drawn, corners(SECRET));
    assert_ne!(drawn, corners(&SECRET.replace('0', "1")));
}
