//! The table of nodes by tools in the manual, and its cells for property tests.

use orrery::harness::{Testable, Verdict};
use orrery::internal::harness::saved::SavedFailure;
use orrery::prelude::*;

/// An error is the reason of a refusal. A tool that gives a wrong verdict panics.
pub(super) type Cell = Result<(), String>;

/// Tries each tool that the manual names in the row of `node`.
#[expect(clippy::print_stdout, reason = "the output of a failed test names its cell")]
pub(super) fn check_row(node: &str, try_tool: impl Fn(&str) -> Cell) {
    let page = std::fs::read_to_string(format!("{}/test/fit.md", super::MANUAL)).unwrap();
    let row = |first: &str| {
        let start = format!("| {first} |");
        let line = page.lines().find_map(|line| line.strip_prefix(&start)).expect(&start);
        line.split_terminator('|').map(str::trim)
    };
    assert_eq!(row("node").count(), row(node).count());
    for (tool, claim) in row("node").zip(row(node)).filter(|(_, claim)| *claim != "-") {
        println!("{node}: {tool}");
        match try_tool(tool) {
            Ok(()) => assert_eq!(claim, "yes", "{node}: {tool}"),
            Err(reason) => assert_eq!(claim, "refused", "{node}: {tool}: {reason}"),
        }
    }
}

/// `test` is told whether its node is the wrong one.
pub(super) fn search<N: Testable>(tool: &str, test: impl Fn(bool) -> PropertyTest<N>) -> Cell {
    match tool {
        "sweep" => sweep(test)?,
        "shrink" => {
            let failing = test(true).find(0..20).map_err(|it| it.0)?.unwrap();
            let (wrong, _) = test(true).built();
            let (right, _) = test(false).built();
            let saved = SavedFailure::of(&wrong, &failing.case).unwrap().unwrap();
            assert!(saved.replay(&wrong, &failing.case).unwrap().fails());
            assert!(!saved.replay(&right, &failing.case).unwrap().fails());
        }
        "debugger" => {
            let failing = test(true).find(0..20).map_err(|it| it.0)?.unwrap();
            let end = failing.report.events;
            let mut session = test(true).built().0.open(&failing.case).unwrap();
            let [last, before, again] = [end, end - 1, end].map(|event| {
                session.seek(event).unwrap();
                format!("{:?}", session.view().nodes)
            });
            assert!(last != before && last == again, "{before}\n{last}\n{again}");
            let right = test(false).built().0.open(&failing.case).unwrap();
            assert_eq!(session.report().verdict, Verdict::Fail);
            assert_ne!(right.report().verdict, Verdict::Fail);
        }
        "hunt" => {
            assert!(test(true).find_by_hunting(500).map_err(|it| it.0)?.is_some());
            test(false).hunt(500);
        }
        "explore" => {
            assert!(test(true).find_by_exploring(Bounds::new()).map_err(|it| it.0)?.is_some());
            test(false).explore(Bounds::new());
        }
        _ => panic!("`{tool}` has no test"),
    }
    Ok(())
}

pub(super) fn sweep<N: Testable>(test: impl Fn(bool) -> PropertyTest<N>) -> Cell {
    let failing = test(true).find(0..20).map_err(|it| it.0)?.expect("the wrong node passes");
    assert!(failing.report.violation.as_ref().unwrap().rule.contains("latest"), "{failing}");
    test(false).run(0..10);
    Ok(())
}
