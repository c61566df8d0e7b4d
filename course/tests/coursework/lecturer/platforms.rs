//! From the downloads of Canvas, Moodle and Gradescope to their gradebooks.

use orrery_course::files::Files;
use orrery_course::zip;

use super::class::{Class, assert_has, node};

const DUE: &str = "due = 2027-03-01T23:59:00+01:00";

fn pack(files: &[(&str, &[u8])]) -> Vec<u8> {
    zip::pack(
        &files.iter().map(|(path, content)| ((*path).into(), content.to_vec())).collect::<Files>(),
    )
}

/// A right and a wrong node, and the right one as a zip file.
fn work() -> [Vec<u8>; 3] {
    let [right, wrong] = ["pass", "return"].map(|statement| node(statement).into_bytes());
    let archive = pack(&[("mini/node.py", &right)]);
    [right, wrong, archive]
}

#[test]
fn a_download_of_canvas_becomes_its_gradebook() {
    let (class, [right, wrong, archive]) =
        (Class::new("hidden_factor = 0\nlate_cost = 10"), work());
    class.append("course.toml", DUE);
    class.write(
        "2027-03-09T1015_Grades-DS.csv",
        "\u{feff}Student,ID,SIS User ID,SIS Login ID,Section,Mini (77),Current Score\n\
         ,,,,,Manual Posting,\n    Points Possible,,,,,10.00,(read only)\n\
         \"Ash, Zoë\",11,007,zash,A,,\n\"Li, Wei\",12,008,wli,A,,\n\"Li, Wei\",13,009,wli2,B,,\n\"Roe, Kim\",14,010,kroe,B,,\n",
    );
    class.write(
        "in/mini/submissions.zip",
        pack(&[
            ("ashzoë_11_501_my_work.zip", &archive),
            ("ashzoë_11_502_report.pdf", b"%PDF"),
            ("liwei_LATE_12_503_node-1.py", &right),
            ("liwei_13_504_node.py", &wrong),
            ("roekim_99_505_mini.zip", &archive),
        ]),
    );
    let printed = class.exits(3, "orrery grade in --roster 2027*.csv");
    assert_has(&printed, "roekim_99_505_mini.zip: not graded: `roekim` matches nobody");
    assert_has(&printed, "says only that they were late: Li, Wei (008).");
    class.write("in/mini/times.csv", "wli,2027-03-02 08:00");
    class.exits(3, "orrery grade in --roster 2027*.csv");
    assert_eq!(
        class.read("marks/canvas.csv"),
        "\u{feff}Student,ID,SIS User ID,SIS Login ID,Section,Mini (77)\r\nPoints Possible,,,,,10\r\n\
         \"Ash, Zoë\",11,007,zash,A,10\r\n\"Li, Wei (008)\",12,008,wli,A,9\r\n\
         \"Li, Wei (009)\",13,009,wli2,B,0\r\n\"Roe, Kim\",14,010,kroe,B,0\r\n"
    );
    let book = std::fs::read(class.path("marks/marks.xlsx")).unwrap();
    let sheet = &zip::unpack(&book, |_| true).unwrap()["xl/worksheets/sheet1.xml"];
    let sheet = roxmltree::Document::parse(str::from_utf8(sheet).unwrap()).unwrap();
    let cells = |tag| sheet.descendants().filter(move |element| element.has_tag_name(tag));
    assert!(cells("t").any(|cell| cell.text() == Some("007")));
    assert_eq!(cells("v").next().unwrap().text(), Some("10"));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_download_of_moodle_has_the_times_of_its_worksheet() {
    let (class, [right, _, archive]) = (Class::new("hidden_factor = 0\nlate_cost = 10"), work());
    class.append("course.toml", DUE);
    class.write(
        "in/mini/Grades-DS-Mini-42.csv",
        "Identifier,\"Full name\",\"Email address\",Status,Grade,\"Last modified (submission)\"\n\
         \"Participant 71\",\"Wei Li\",a@example.org,Submitted,,\"Monday, 1 March 2027, 11:59 PM\"\n\
         \"Participant 72\",\"Wei Li\",b@example.org,Submitted,,\"Wednesday, 3 March 2027, 12:05 AM\"\n\
         \"Participant 73\",\"Zoë Ash\",z@example.org,\"No submission\",,-\n",
    );
    class.write(
        "in/mini/DS-Mini-42.zip",
        pack(&[
            ("Wei Li_71_assignsubmission_file/mini.zip", &archive),
            ("Wei Li_71_assignsubmission_onlinetext/onlinetext.html", b"<p>"),
            ("Wei Li_72_assignsubmission_file_node.py", &right),
        ]),
    );
    // In some languages, Excel saves this with semicolons.
    class.write(
        "roster.csv",
        "\u{feff}Class of 2027;;\r\n\r\nFirst name;Surname;E-Mail\r\nWei;Li;A@example.org\r\nWei;Li;b@example.org\r\nZoë;Ash;z@example.org\r\n;;\r\n",
    );
    class.grade();
    let marks = "A@example.org,,,Wei Li (A@example.org),10\r\nb@example.org,,,Wei Li (b@example.org),8\r\n\
         z@example.org,,,Zoë Ash,0\r\n";
    assert_has(&class.read("marks/moodle.csv"), marks);

    let absent = "`Zoë Ash` is in Grades-DS-Mini-42.csv, but has no upload";
    assert!(!class.read("marks/notes.txt").contains(absent));
    let printed =
        class.shell("mv roster.csv aside; orrery grade in --out other; mv aside roster.csv");
    assert_has(&printed, absent);
    assert_eq!(printed.matches("has no upload").count(), 1, "{printed}");

    class.shell("rm in/mini/*.csv");
    assert_has(&class.exits(3, "orrery grade in"), "fits several students");
    assert_has(&class.read("marks/moodle.csv"), "(b@example.org),\r\n");
}

#[test]
fn an_export_of_gradescope_gives_a_group_one_mark() {
    let (class, [right, ..]) = (Class::new("hidden_factor = 0\nlate_cost = 10"), work());
    class.append("course.toml", DUE);
    let metadata = "---\nsubmission_5:\n  :submitters:\n  - :name: 'Kim O''Roe'\n    :sid: '010'\n    :email: k@example.org\n  \
        - :name: Wei Li\n    :sid: \n    :email: w@example.org\n  :created_at: 2027-03-01 23:00:00.861687000 Z\n  :results:\n    \
        output: |-\n      :created_at: 2020-01-01 00:00:00 Z\n  :history:\n  - :id: 4\n    :created_at: 2027-02-01 00:00:00 Z\n    \
        :submitters:\n    - :name: Somebody Else\n";
    class.write(
        "export.zip",
        pack(&[
            ("assignment_1_export/submission_metadata.yml", metadata.as_bytes()),
            ("assignment_1_export/submission_5/node.py", &right),
        ]),
    );
    let marks = "\nKim O'Roe,9,90\r\nWei Li,9,90\r\n";
    assert!(!class.shell("orrery grade export.zip --assignment mini").contains("the same as"));
    assert!(class.read("marks/marks.csv").ends_with(marks));
    class.shell("python3 -m zipfile -e export.zip in/mini; orrery grade in");
    assert!(class.read("marks/marks.csv").ends_with(marks));
    assert_has(&class.read("marks/canvas.csv"), "\nKim O'Roe,,010,k@example.org,,9\r\n");
}

#[test]
fn late_days_are_spent_in_the_order_of_due_dates() {
    let class = Class::new("hidden_factor = 0\nlate_cost = 10\nlate_days = 3");
    class.append(
        "course.toml",
        &format!("{DUE}\n[[assignments]]\nname = \"first\"\ndue = 2027-02-01T12:00:00Z"),
    );
    class.submit("Zoë", "pass");
    class.shell("cp -R mini first; mkdir in/first; cp -R in/mini/Zoë in/first/zoe\u{308}");
    class.write("in/first/times.csv", "\"Student\" ; \"Time\"\r\nZOË;3.2.2027 11:00\r\n");
    class.write("in/mini/times.csv", "zoë,2027-03-04 08:00");
    class.grade();
    assert!(class.read("marks/marks.csv").ends_with("(%)\r\nzoë,8,10,90\r\n"));
    assert_has(&class.shell("orrery grade in --assignment mini"), "late days: 1 used here, 0 left");
    assert_has(&class.exits(2, "orrery grade in/mini --assignment mini"), "earlier assignments");
}

#[test]
fn two_solutions_of_one_student_are_not_graded() {
    let (class, [right, wrong, archive]) = (Class::new("hidden_factor = 0"), work());
    class.write("in/mini/ada.zip", pack(&[("a/node.py", &right), ("a - Copy/node.py", &wrong)]));
    class.write("in/mini/ben.zip", archive.clone());
    class.write("in/mini/Ben/node.py", wrong);
    class.write("in/mini/cleo/a.zip", archive);
    class.write("in/mini/cleo/node.py", right);
    class.write("in/mini/Thumbs.db", "");
    assert_has(&class.exits(3, "orrery grade in"), "ada.zip/a - Copy/node.py, ada.zip/a/node.py");
    let marks = "(%)\r\nBen,not graded,not graded\r\nada,not graded,not graded\r\ncleo,10,100\r\n";
    assert!(class.read("marks/marks.csv").ends_with(marks));
    assert_has(&class.read("marks/gradescope/mini/ada/results.json"), "several solutions");
}

#[test]
fn a_roster_that_cannot_be_used_is_explained() {
    let class = Class::new("hidden_factor = 0");
    class.submit("ada", "pass");
    for (roster, advice) in [
        ("ada\nben", "it needs a header"),
        ("PK\u{3}\u{4}", "save it as CSV"),
        ("name,id\n\nAda,07\nBen,7", "roster.csv:4: `Ben` is also in line 3"),
        ("name,id\nAda,1.23457E+11", "roster.csv:2: a spreadsheet has rounded the ID"),
    ] {
        class.write("roster.csv", roster);
        assert_has(&class.exits(2, "orrery grade in"), advice);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_roster_is_read_as_people_and_spreadsheets_write_it() {
    let class = Class::new("hidden_factor = 0");
    for (roster, upload, marks) in [
        ("First name,Last name\nSam,Sam Oak", "Sam Sam Oak", "Sam Sam Oak,10,100"),
        ("Vorname;Name\nSam;Sam Oak\nTim;Ash", "Sam Sam Oak", "Sam Sam Oak,10,100|Tim Ash,,0"),
        ("First name,Name\nSam,Sam Oak", "Sam Oak", "Sam Oak,10,100"),
        ("name,id\nAnn,1002.0\nBo,-\nCy,-", "1002", "Ann,1002,10,100|Bo,,,0|Cy,,,0"),
        ("name;id\nAnn;1.002E+03\nBo;1,003\nTotal;2005", "1002", "Ann,1002,10,100|Bo,1003,,0"),
        ("Name,Distributed Systems\nlogin,name\nann,Ann", "ann", "Ann,ann,10,100"),
        ("Name,Role\nSid,Student\nTim,Student", "sid", "Sid,10,100|Tim,,0"),
        ("```csv\nname\nŁukasz Søby\n```", "soby_lukasz", "Łukasz Søby,10,100"),
    ] {
        class.shell("rm -rf in");
        class.write("roster.csv", roster);
        class.upload(&format!("{upload}/node.py"));
        class.assert_marks(0, marks);
    }
    // Windows-1250, Windows-1252 and Mac Roman cannot be told apart.
    for name in [&b"Dvo\xf8\xe1k"[..], b"Zo\xeb", b"Zo\x91"] {
        class.write("roster.csv", [b"name\nLukasz Soby\n", name].concat());
        assert_has(&class.exits(2, "orrery grade in"), "roster.csv: line 3 is not in UTF-8");
    }
    assert_has(
        &class.shell("mv roster.csv roster.xlsx; orrery grade in"),
        "roster.xlsx is not read",
    );
}

#[test]
fn a_hand_in_is_found_inside_other_archives() {
    let (class, [right, wrong, archive]) = (Class::new("hidden_factor = 0"), work());
    let outer = pack(&[("work/mini.ZIP", &archive), ("report.md", b"text")]);
    class.write("in/mini/ada.zip", outer.clone());
    class.write("in/mini/ben/all.zip", outer);
    class.write("in/mini/cleo.zip", pack(&[("Lab 1: Echo/node.py", &right)]));
    class.assert_marks(0, "ada,10,100|ben,10,100|cleo,10,100");

    let old = pack(&[("node.py", &wrong)]);
    class.write("in/mini/dan.zip", pack(&[("new.zip", &archive), ("old.zip", &old)]));
    class.write("in/mini/eve_5_1_node.py", wrong);
    class.write("in/mini/eve_5_2_node-1.py", right);
    let printed = class.exits(3, "orrery grade in");
    assert_has(&printed, "dan.zip/new.zip/mini/node.py, dan.zip/old.zip/node.py");
    assert_has(&printed, "eve_5_2_node-1.py, eve_5_1_node.py");

    std::fs::File::create(class.path("in/mini/all.zip")).unwrap().set_len(3 << 30).unwrap();
    assert_has(&class.exits(2, "orrery grade in"), "over 2 GiB: unpack it");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_disguised_copy_is_reported_with_its_lines() {
    let class = Class::new("hidden_factor = 0");
    let solution = |name| {
        let files = orrery_course::Assignment::load(name).unwrap().files;
        String::from_utf8(files["solutions/reference.py"].clone()).unwrap()
    };
    let disguised = |text: String| {
        let mut methods: Vec<&str> = text.split("\n    def ").collect();
        methods[1..].reverse();
        methods.join("\n    # Mine.\n    def ").replace("ballot", "n").replace("self", "me")
    };
    class.write("mini/solutions/reference.py", solution("paxos"));
    class.write("in/mini/ada/node.py", disguised(solution("paxos")));
    class.write("in/mini/ben/node.py", solution("register"));
    class.write("in/mini/cleo/node.py", disguised(solution("register")));
    class.write("in/mini/dan/node.py", solution("commit"));
    class.shell("for own in eve fay; do orrery assignment start ./mini --out in/mini/$own; done");
    // The library of another release is not their work.
    class.shell(
        "for own in eve fay; do tail -12 in/mini/dan/node.py >>in/mini/$own/orrery.py; done",
    );
    class.shell("orrery grade in || [ $? = 3 ]");
    let copies = class.read("marks/copies.txt");
    let found =
        copies.lines().filter_map(|line| Some(line.strip_prefix("mini/")?.split_once(':')?.0));
    assert_eq!(
        found.collect::<Vec<_>>(),
        ["ada resembles the reference solutions/reference.py", "ben resembles cleo",]
    );
    assert_has(&copies, "== mini: ben; cleo\n");
    assert_has(&copies, "  < node.py:");
    assert_has(&copies, "  > solutions/reference.py:");
}
