//! Hand-ins, marks and kits keep their names, and a copy that somebody has edited is moved aside.

use super::{contents, on_full_disk, run, shell};
use crate::support::{Folder, assert_refused, out};

#[test]
#[ignore = "needs an optimised build"]
fn a_hand_in_replaces_only_an_unedited_one() {
    let folder = Folder::private();
    run(&folder, "orrery assignment start echo --out . && orrery hand-in", 0);
    run(&folder, "echo '# new' >>node.py; orrery hand-in && test ! -e .replaced", 0);

    let add = "import zipfile; z = zipfile.ZipFile('echo.zip', 'a'); z.writestr('report.pdf', 'mine'); z.close()";
    run(&folder, &format!("python3 -c \"{add}\""), 0);
    let before = contents(&folder.current);
    run(&folder, &on_full_disk(4, "orrery hand-in"), 2);
    assert!(contents(&folder.current) == before);

    assert!(out(&run(&folder, "orrery hand-in", 0)).contains("to .replaced/echo.zip"));
    let list = |path: &str| out(&run(&folder, &format!("python3 -m zipfile -l {path}"), 0));
    assert!(list(".replaced/echo.zip").contains("report.pdf"));
    assert!(!list("echo.zip").contains("report.pdf"));

    let other = "python3 -m zipfile -c photos.zip handout.md; orrery hand-in --out photos.zip";
    assert_refused(&shell(&folder, other), "is no hand-in");
}

fn course() -> Folder {
    let folder = Folder::private();
    let script = "orrery new assignment mini && orrery course new . ./mini
        mkdir submissions/mini/ada; echo pass >submissions/mini/ada/node.py";
    run(&folder, script, 0);
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn grading_again_keeps_what_the_lecturer_has_written() {
    let folder = course();
    let grade = "orrery grade submissions --allow-unisolated";
    shell(&folder, grade);
    let marks = folder.read("marks/marks.csv");
    folder.write("marks/marks.csv", "a mark by hand");
    folder.write("marks/students/ada/comments.md", "Very clear.");
    assert!(out(&shell(&folder, grade)).contains("marks/.replaced/marks.csv"));
    assert_eq!(folder.read("marks/marks.csv"), marks);
    assert_eq!(folder.read("marks/.replaced/marks.csv"), "a mark by hand");
    assert_eq!(folder.read("marks/students/ada/comments.md"), "Very clear.");

    let with_own_output = shell(&folder, &format!("{grade} --roster marks/canvas.csv"));
    assert_refused(&with_own_output, "would also replace it");
}

#[test]
fn a_kit_is_exported_again_under_its_name() {
    let folder = course();
    run(&folder, "orrery course export mini --git first", 0);
    folder.write("export/mini/github/handout.md", "edited");
    let again = out(&run(&folder, "orrery course export mini --git second", 0));
    assert!(again.contains("export/mini/.replaced/github/handout.md"), "{again}");
    assert_eq!(contents(&folder.join("export/mini/.replaced")).len(), 1);
    assert!(folder.read("export/mini/github/.github/orrery/install.sh").contains("second"));
}
