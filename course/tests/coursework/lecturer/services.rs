//! The exported scripts, in folders that imitate Gradescope and GitHub Actions.
#![cfg(target_os = "linux")]

use serde_json::Value as Json;

use super::bad_input::WITHOUT_LANDLOCK;
use super::class::{Class, SECRET, assert_has, node};

/// Exports `mini` with a short script as the program.
fn export(class: &Class) {
    class.write("program", "#!/bin/sh\nexec orrery \"$@\"\n");
    class.shell("orrery course export mini --program program");
}

#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "needs an optimised build"]
fn the_kit_installs_the_wheel_for_linux() {
    let class = Class::new("hidden_factor = 1");
    let export = "orrery course export mini --wheel download*";
    class.write_wheel("download (1).whl", "win_amd64");
    assert_has(&class.exits(2, export), "the one with `manylinux`");
    class.write_wheel("download (1).whl", "manylinux_2_17_x86_64");
    class.shell(export);
    let printed = class.shell(
        "python3 -m zipfile -e export/mini/gradescope.zip source; python3 -m venv venv
        PATH=$PWD/venv/bin:$PATH sh source/install.sh root; root/bin/orrery --version",
    );
    assert_has(&printed, env!("CARGO_PKG_VERSION"));
}

#[test]
#[ignore = "needs bash and install"]
fn the_autograder_gives_the_same_results_as_grade() {
    let class = Class::new("hidden_factor = 1");
    class.submit("ada", "pass");
    export(&class);
    class.grade();
    class.shell(
        "mkdir mocks; ln -s /bin/true mocks/apt-get; ln -s /bin/true mocks/curl
        export AUTOGRADER=$PWD/autograder PATH=$PWD/mocks:$PATH
        python3 -m zipfile -e export/mini/gradescope.zip autograder/source
        cp -R in/mini/ada autograder/submission
        cd autograder; bash source/setup.sh; bash source/run_autograder",
    );
    let results = class.read("autograder/results/results.json");
    assert_eq!(results, class.read("marks/gradescope/mini/ada/results.json"));
    assert_eq!(results.parse::<Json>().unwrap()["score"], 10);

    class.write("autograder/bin/orrery", "#!/bin/sh\nkill -9 $$\n");
    class.exits(1, "AUTOGRADER=$PWD/autograder bash autograder/source/run_autograder");
    let results: Json = class.read("autograder/results/results.json").parse().unwrap();
    assert_has(results["output"].as_str().unwrap(), "did not finish");
}

#[test]
#[ignore = "needs bash and install"]
fn the_autograder_keeps_its_secrets_without_landlock() {
    let class = Class::new("hidden_factor = 1");
    export(&class);
    class.write("kit/submission_metadata.json", "{}");
    class.shell(
        "python3 -m zipfile -e export/mini/gradescope.zip kit/source
        sh kit/source/install.sh kit; chmod -R a+rX .; mkdir -m 700 private",
    );
    let grade = format!("{WITHOUT_LANDLOCK} orrery grade kit --assignment mini --allow-unisolated");
    assert_has(&class.exits(2, &format!("{grade} --protect-secret")), "could read the secret");

    // This node replies only if it can open none of these files.
    let secrets = ["source/course.toml", "submission_metadata.json", "results/results.json"];
    let secrets = secrets.map(|path| class.path(&format!("kit/{path}")));
    let statement = format!(
        "for path in {secrets:?}:\n            try: return open(path).close()\n            except PermissionError: pass"
    );
    class.write("kit/submission/node.py", node(&statement));
    let run = format!(
        "AUTOGRADER=$PWD/kit TMPDIR=$PWD/private {WITHOUT_LANDLOCK} bash kit/source/run_autograder"
    );
    if class.shell("id -u") == "0\n" {
        class.shell(&run);
        let results: Json = class.read("kit/results/results.json").parse().unwrap();
        assert_eq!(results["score"], 10, "{results}");
    } else {
        assert_has(&class.exits(1, &run), "could read the secret");
    }
}

#[test]
#[ignore = "needs install"]
fn the_plain_workflow_runs_the_public_tests() {
    let class = Class::new("hidden_factor = 1");
    class.submit("ada", "pass");
    assert_has(&class.exits(2, "orrery course export mini --program course.toml"), "for Linux");
    export(&class);
    class.exits(1, &format!("grep -r {SECRET} export/mini/github"));
    let workflow = class.read("export/mini/github/.github/workflows/tests.yml");
    let steps: Vec<_> =
        workflow.lines().filter_map(|line| line.trim().strip_prefix("run: ")).collect();
    let printed = class.shell(&format!(
        "export RUNNER_TEMP=$PWD/runner; cp in/mini/ada/node.py export/mini/github; cd export/mini/github; {}",
        steps.join("\n")
    ));
    assert_has(&printed, "10 of 10 points");
}

#[test]
fn the_autograder_ends_within_the_longest_timeout_of_gradescope() {
    for (stated, used, timeout) in [("20min", "1200s", 22), ("60min", "2280s", 40)] {
        let class = Class::new(&format!("hidden_factor = 1\ntime_limit = '{stated}'"));
        let printed = class.shell("orrery course export mini --git .");
        assert_has(&printed, &format!("at least {timeout} minutes"));
        let course = class
            .shell("python3 -m zipfile -e export/mini/gradescope.zip kit; cat kit/course.toml");
        assert_has(&course, &format!("time_limit = \"{used}\""));
    }
}

#[test]
#[ignore = "needs bash and install"]
fn the_autograder_installs_the_newest_java() {
    let class = Class::new("hidden_factor = 1");
    export(&class);
    class.write("mocks/apt-get", "#!/bin/sh\necho \"$@\"\n");
    let packages =
        "openjdk-8-jdk-headless openjdk-21-jdk-headless openjdk-25-doc openjdk-11-jdk-headless";
    class.write("mocks/apt-cache", format!("#!/bin/sh\nprintf '%s\\n' {packages}\n"));
    let printed = class.shell(
        "ln -s /bin/true mocks/curl; python3 -m zipfile -e export/mini/gradescope.zip kit/source
        AUTOGRADER=$PWD/kit PATH=$PWD/mocks:$PATH bash kit/source/setup.sh",
    );
    assert_has(&printed, " openjdk-21-jdk-headless ");
}

#[test]
fn only_their_owner_can_read_marks_and_kits() {
    let class = Class::new("hidden_factor = 0");
    class.submit("ada", "pass");
    class.shell("umask 022; orrery grade in; orrery course export mini --git .");
    let paths = "marks marks/marks.csv course.exported.json export/mini export/mini/gradescope.zip";
    assert_eq!(class.shell(&format!("find {paths} -maxdepth 0 -perm /077")), "");
}
