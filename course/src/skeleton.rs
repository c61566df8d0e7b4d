//! Starter files for students and authors. Skeletons are generated from the contract of an assignment.

use orrery_process::{libraries, starter};
use serde_json::{Map, Value as Json};

use crate::assignment::{Answer, Note, Request};
use crate::build::Stamp;
use crate::files::{self, Files};
use crate::submission::{ANSWERS, BUILD, CHECKER_FILE, FAILURES, REPLACED};
use crate::{Assignment, Error, Language, Marker, Requirement};

/// The width of the text in comments.
const WIDTH: usize = 100;
const CHECKER_LIBRARY: &str = "orrery_checker.py";

/// How a skeleton is written in one language. In `case` and `handler`, `$TYPE` is the type of a request, and `$snake`
/// and `$Camel` are its forms in names.
struct Dialect {
    template: &'static str,
    /// A program without a library that does nothing.
    empty: &'static str,
    /// The library, and then the files that the compiler needs.
    libraries: &'static [(&'static str, &'static str)],
    /// The beginning of a comment inside a handler.
    comment: &'static str,
    case: &'static str,
    handler: &'static str,
    reply: &'static str,
    note: &'static str,
}

impl Dialect {
    fn manifests(&self) -> &'static [(&'static str, &'static str)] {
        &self.libraries[1..]
    }
}

const PYTHON: Dialect = Dialect {
    template: include_str!("../templates/skeleton/python.txt"),
    empty: "print(\"the server is not written yet\")\n",
    libraries: &[("orrery.py", libraries::PYTHON)],
    comment: "        #",
    case: r#"            "$TYPE": self.handle_$snake,"#,
    handler: r#"    def handle_$snake(self, request: Message) -> None:
$ABOUT
        self.reply_error(request, 10, "$TYPE is not written yet")
"#,
    reply: r#"self.reply(request, {"type": "TYPE", "KEY": request["KEY"]})"#,
    note: r#"self.note("TYPE", KEY=value)"#,
};

const JAVA: Dialect = Dialect {
    template: include_str!("../templates/skeleton/java.txt"),
    empty: "public class Main {\n    public static void main(String[] args) {\n        System.out.println(\"the server is not written yet\");\n    }\n}\n",
    libraries: &[("Node.java", libraries::JAVA)],
    comment: "        //",
    case: r#"            case "$TYPE": handle$Camel(request); break;"#,
    handler: r#"    private void handle$Camel(Message request) {
$ABOUT
        replyError(request, 10, "$TYPE is not written yet");
    }
"#,
    reply: r#"reply(request, body("TYPE", "KEY", request.get("KEY")));"#,
    note: r#"note("TYPE", "KEY", value);"#,
};

const GO: Dialect = Dialect {
    template: include_str!("../templates/skeleton/go.txt"),
    empty: "package main\n\nfunc main() {\n\tprintln(\"the server is not written yet\")\n}\n",
    libraries: &[("orrery/orrery.go", libraries::GO), ("go.mod", libraries::GO_MODULE)],
    comment: "\t//",
    case: "\tcase \"$TYPE\":\n\t\ts.handle$Camel(request)",
    handler: "func (s *solution) handle$Camel(request orrery.Message) {
$ABOUT
\ts.ReplyError(request, 10, \"$TYPE is not written yet\")
}
",
    reply: r#"s.Reply(request, orrery.Body{"type": "TYPE", "KEY": request.Body["KEY"]})"#,
    note: r#"s.Note("TYPE", orrery.Body{"KEY": value})"#,
};

const RUST: Dialect = Dialect {
    template: include_str!("../templates/skeleton/rust.txt"),
    empty: "fn main() {\n    println!(\"the server is not written yet\");\n}\n",
    libraries: &[
        ("src/orrery.rs", libraries::RUST),
        ("Cargo.toml", include_str!("../templates/skeleton/cargo.txt")),
    ],
    comment: "        //",
    case: r#"            "$TYPE" => self.handle_$snake(cx, request),"#,
    handler: r#"    fn handle_$snake(&mut self, cx: &mut Context<Self>, request: &Message) {
$ABOUT
        cx.reply_error(request, 10, "$TYPE is not written yet");
    }
"#,
    reply: r#"cx.reply(request, body("TYPE").with("KEY", &request["KEY"]));"#,
    note: r#"cx.note("TYPE", Json::object().with("KEY", value));"#,
};

/// The files of a folder in `templates`.
macro_rules! embedded {
    ($folder:literal: $($path:literal),*) => {
        [$(($path, include_str!(concat!("../templates/", $folder, "/", $path)))),*]
    };
}

impl Assignment {
    /// The files of a small assignment, for an author to change.
    pub fn template() -> Files {
        files::of_texts(&embedded!["assignment":
            "assignment.toml",
            "handout.md",
            "tests/calm.toml",
            "tests/cluster.toml",
            "tests/crashes.toml",
            "tests/check.py",
            "solutions/reference.py",
            "solutions/wrong.py"
        ])
    }

    /// The same for an assignment whose answer is a server on plain sockets.
    pub fn template_with_sockets() -> Files {
        let own = embedded!["sockets":
            "assignment.toml",
            "handout.md",
            "tests/calm.toml",
            "tests/crashes.toml",
            "solutions/wrong.py"
        ];
        let shared = [
            ("tests/client.py", starter::STORE_CLIENT),
            ("solutions/reference.py", starter::STORE_SERVER),
        ];
        files::of_texts(&[&own[..], &shared].concat())
    }

    /// Whether the answer is a whole program with sockets, which needs no library.
    /// The name decides, because a system without that protocol must hand out the same files.
    pub fn is_for_servers(&self) -> bool {
        let mut names = self.requirements.iter().flat_map(|requirement| &requirement.scenarios);
        names
            .find_map(|name| self.scenario(name).ok())
            .is_some_and(|first| first.protocol() == "linux")
    }

    /// The files of a new working folder: the public files, a skeleton, the starter files and the marker.
    ///
    /// # Errors
    /// Returns an error if the assignment cannot be answered in this language.
    pub fn working_files(&self, language: Language) -> Result<Files, Error> {
        let mut files = self.public_files();
        files.extend(match (self.answer, language) {
            // Only the starter files can have the layout that the command expects.
            (Answer::Node, _) if self.command.is_some() => self.library(Some(language)),
            (Answer::Node, _) if self.is_for_servers() => server(self, language),
            (Answer::Node, _) => node(self, language),
            (Answer::Run, _) => self.requirements.iter().map(empty_plan).collect(),
            (Answer::Checker, Language::Python) => checker(self),
            (Answer::Checker, _) => {
                return Err(Error::Other(String::from(
                    "a checker is written in Python: leave out `--in`",
                )));
            }
        });
        files.extend(self.starter_files(language));
        let marker = Marker {
            assignment: self.name.clone(),
            builtin: self.is_builtin,
            language: (self.answer != Answer::Run).then_some(language),
            hints: [].into(),
        };
        let mut ignored =
            format!("/{BUILD}\n/{FAILURES}\n/{REPLACED}\n/target/\n/*.zip\n__pycache__/\n");
        if self.takes_projects() {
            ignored.extend(["/", Stamp::FILE, "\n"]);
        }
        files.extend(files::of_texts(&[
            (Marker::FILE, &marker.text(self)),
            (".gitignore", &ignored),
        ]));
        Ok(files)
    }

    /// The library that a solution in this language needs.
    pub(crate) fn library(&self, language: Option<Language>) -> Files {
        files::of_texts(match (self.answer, language) {
            (Answer::Node, _) if self.build.is_some() && self.is_for_servers() => &[],
            (Answer::Node, Some(language)) if self.is_for_servers() => {
                dialect(language).manifests()
            }
            (Answer::Node, Some(language)) => dialect(language).libraries,
            (Answer::Checker, _) => &[(CHECKER_LIBRARY, libraries::PYTHON_CHECKER)],
            _ => &[],
        })
    }

    /// The file or folder that a student edits.
    pub const fn answer_path(&self, language: Language) -> &'static str {
        match self.answer {
            Answer::Node if self.command.is_some() => "",
            Answer::Node => language.main_file(),
            Answer::Run => ANSWERS,
            Answer::Checker => CHECKER_FILE,
        }
    }
}

const fn dialect(language: Language) -> Dialect {
    match language {
        Language::Python => PYTHON,
        Language::Java => JAVA,
        Language::Go => GO,
        Language::Rust => RUST,
    }
}

fn node(assignment: &Assignment, language: Language) -> Files {
    let dialect = dialect(language);
    let (mut cases, mut handlers) = (Vec::new(), Vec::new());
    for request in &assignment.requests {
        let kind = &request.example["type"];
        let case = named(dialect.case, kind);
        // Several examples of one type share a handler.
        if !cases.contains(&case) {
            let examples =
                assignment.requests.iter().filter(|request| request.example["type"] == *kind);
            let about: Vec<String> = examples.map(about_request).collect();
            let about = comment(dialect.comment, &about.join("\n\n"));
            handlers.push(named(dialect.handler, kind).replace("$ABOUT", &about));
            cases.push(case);
        }
    }
    let mut head = vec![introduction(assignment, dialect.libraries[0].0)];
    head.push(format!("To answer a request: {}", dialect.reply));
    if !assignment.notes.is_empty() {
        head.push(format!("To report the notes below: {}", dialect.note));
        head.extend(assignment.notes.iter().map(about_note));
    }
    let text = dialect
        .template
        .replace("$CASES", &cases.join("\n"))
        .replace("$HANDLERS", &handlers.join("\n"))
        .replace("$HEAD", &comment(dialect.comment.trim_start(), &head.join("\n\n")));
    files::of_texts(&[dialect.libraries, &[(language.main_file(), &text)]].concat())
}

fn server(assignment: &Assignment, language: Language) -> Files {
    let dialect = dialect(language);
    let about = format!(
        "{}: handout.md has the task. Write an ordinary program with sockets, threads and files. `orrery test` runs it on \
         simulated machines. The variable ORRERY_NODE has the host name of its own, and ORRERY_NODES those of all.",
        assignment.title
    );
    let text = format!("{}\n\n{}", comment(dialect.comment.trim_start(), &about), dialect.empty);
    files::of_texts(&[dialect.manifests(), &[(language.main_file(), &text)]].concat())
}

fn checker(assignment: &Assignment) -> Files {
    let mut head = vec![introduction(assignment, CHECKER_LIBRARY)];
    head.extend(assignment.requests.iter().map(about_request));
    head.extend(assignment.notes.iter().map(about_note));
    let text = include_str!("../templates/skeleton/checker.txt")
        .replace("$HEAD", &comment("#", &head.join("\n\n")));
    files::of_texts(&[(CHECKER_FILE, &text), (CHECKER_LIBRARY, libraries::PYTHON_CHECKER)])
}

fn empty_plan(requirement: &Requirement) -> (String, Vec<u8>) {
    let Requirement { name, title, scenarios, task, .. } = requirement;
    let actions = task.as_ref().map(|task| task.actions.join(", ")).unwrap_or_default();
    let about = format!(
        "{title}.\nThese items are added to the plan of {}.\nAllowed actions: {actions}",
        scenarios[0]
    );
    (
        format!("{ANSWERS}{name}.toml"),
        format!("{}\nformat = 1\nplan = [\n]\n", comment("#", &about)).into(),
    )
}

fn introduction(assignment: &Assignment, library: &str) -> String {
    format!("{}. The task is in handout.md, and the library in {library}.", assignment.title)
}

fn about_request(request: &Request) -> String {
    format!(
        "{}\nRequest: {}\nReply:   {}",
        request.about.trim(),
        shown(&request.example),
        shown(&request.reply)
    )
}

fn about_note(note: &Note) -> String {
    format!("Note: {}\n{}", shown(&note.example), note.about.trim())
}

/// A body as JSON, with its type first.
fn shown(body: &Map<String, Json>) -> String {
    let mut entries: Vec<_> = body.iter().collect();
    entries.sort_by_key(|(key, _)| *key != "type");
    let entries: Vec<String> =
        entries.iter().map(|(key, value)| format!("\"{key}\": {value}")).collect();
    format!("{{{}}}", entries.join(", "))
}

/// Fills in the names for a type of request.
fn named(template: &str, kind: &Json) -> String {
    let kind = kind.as_str().expect("a valid example has a name as its type");
    let words = kind.split(['-', '_']).filter_map(|word| word.split_at_checked(1));
    let camel: String = words.map(|(first, rest)| first.to_uppercase() + rest).collect();
    template
        .replace("$TYPE", kind)
        .replace("$snake", &kind.replace('-', "_"))
        .replace("$Camel", &camel)
}

/// The text in wrapped lines that begin with `start`.
fn comment(start: &str, text: &str) -> String {
    let mut lines = Vec::new();
    for paragraph in text.lines() {
        let mut line = String::from(start);
        for word in paragraph.split(' ') {
            if start.len() + WIDTH < line.len() + word.len() {
                lines.push(std::mem::replace(&mut line, start.into()));
            }
            line.extend([" ", word]);
        }
        lines.push(line.trim_end().into());
    }
    lines.join("\n")
}
