//! The table of nodes by tools, and its cells for property tests.

use orrery::harness::{Testable, Verdict};
use orrery::prelude::*;
use orrery_search::saved::SavedFailure;

/// For "yes", the tool must catch a wrong node and pass its right twin. For "refused", it must give a reason. A dash means that no
/// command or function combines the two. `docs/test/fit.md` tells users about the cells that are not "yes".
const TABLE: &str = "
| node | sweep | shrink | debugger | hunt | explore | invariants | groups | upgrades | assignments |
| `Node` | yes | yes | yes | yes | yes | yes | yes | yes | refused |
| `Node`s in groups | yes | yes | yes | yes | yes | yes | yes | yes | refused |
| library | yes | yes | yes | yes | yes | yes | yes | yes | refused |
| tokio, `sweep` | yes | yes | yes | yes | refused | yes | - | yes | - |
| tokio, processes | yes | yes | yes | yes | refused | yes | yes | yes | - |
| `process` | yes | yes | yes | yes | yes | yes | yes | yes | yes |
| Maelstrom, with `--turns` | yes | yes | yes | yes | yes | yes | yes | yes | yes |
| WebAssembly | yes | yes | yes | yes | yes | yes | yes | yes | refused |
| Go lab | yes | yes | yes | yes | yes | yes | refused | yes | - |
| `linux` | yes | yes | yes | yes | refused | yes | yes | yes | yes |
";

/// An error is the reason of a refusal. A tool that gives a wrong verdict panics.
pub(super) type Cell = Result<(), String>;

/// Tries each tool that the table names in the row of `node`.
pub(super) fn check_row(node: &str, try_tool: impl Fn(&str) -> Cell) {
    check_cells(node, &|_| true, try_tool);
}

/// Tries those tools of the row for which `is_tried` holds.
#[expect(clippy::print_stdout, reason = "the output of a failed test names its cell")]
pub(super) fn check_cells(
    node: &str,
    is_tried: &dyn Fn(&str) -> bool,
    try_tool: impl Fn(&str) -> Cell,
) {
    let row = |first: &str| {
        let start = format!("| {first} |");
        let line = TABLE.lines().find_map(|line| line.strip_prefix(&start)).expect(&start);
        line.split_terminator('|').map(str::trim)
    };
    assert_eq!(row("node").count(), row(node).count());
    for (tool, claim) in row("node").zip(row(node)) {
        if claim == "-" || !is_tried(tool) {
            continue;
        }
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
