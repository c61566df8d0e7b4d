//! The commands for lecturers.

mod bad_input;
mod class;
mod corrections;
mod decisions;
mod editions;
mod final_marks;
mod groups;
mod marks;
mod platforms;
mod projects;
mod returns;
mod services;
mod time_limit;
mod uploads;

use class::Class;

const PAGE: &str = include_str!("../../../../docs/teach/lecturers.md");

fn blocks(language: &str) -> String {
    PAGE.split("```").skip(1).step_by(2).filter_map(|block| block.strip_prefix(language)).collect()
}

/// Gives the course a copy of `echo` in which each requirement has one run, and no wrong solution to reject.
const WITH_FEW_RUNS: &str = r#"orrery new assignment echo --from echo
    sed -i.old -E 's/^seeds = .*/seeds = 1/; s/^scenarios = \[("[^"]*").*/scenarios = [\1]/; /^corners = /d
        /^rejects = \[$/,/^]/d; /^rejects = /d; /^\[requirements.hunt]/,/^methods/d' echo/assignment.toml
    sed -i.old 's,name = "echo",name = "./echo",' course.toml"#;

#[test]
#[ignore = "needs an optimised build"]
fn the_page_leads_from_an_empty_folder_to_marks() {
    let class = Class::empty();
    class.write_wheel("orrery_lab-1.0-py3-none-manylinux_2_17_x86_64.whl", "manylinux_2_17_x86_64");
    let mut script = blocks("sh\n");
    if !crate::tests_all() {
        script = script.replace(r#"/name = "echo"/"#, r#"/name = ".\/echo"/"#);
        script = script.replace("cd ds-2027\n", &format!("cd ds-2027\n{WITH_FEW_RUNS}\n"));
    }
    let printed = class.shell(&script);
    assert!(printed.contains(&blocks("text\n")), "{printed}");

    let page = class.read("ds-2027/marks/students/ben/marks.md");
    assert_eq!(page.matches("reproduce it: ").count(), 3, "{page}");
    for (_, token) in page.lines().filter_map(|line| line.split_once("orrery tui ")).take(2) {
        let token = token.strip_suffix(" --at violation").unwrap();
        class.shell(&format!(
            "cd ds-2027/marks/students/ben/echo; orrery replay {token} | grep 'returned twice'"
        ));
    }
}
