//! The screens and outputs in the documentation are what the program prints now, and its links lead somewhere.
//!
//! Above such a fenced block is a comment `<!-- orrery ARGUMENTS -->`, which may end with `| 3..10` to select lines.
//! If an image follows the comment, its file is the output.
//! Below `<!-- rule FILE FUNCTION.. -->` are functions of `protocols/src`, without their planted bugs.
//! `UPDATE_DOCS=1 cargo thorough --test tui docs::` updates the blocks, the pictures and their links to the lab.
//! Between `<!-- generated KIND -->` and `<!-- end -->` is a table that one of the modules makes; [`generated`] describes these.

mod commands;
mod course_keys;
mod debugger_keys;
mod environment;
mod generated;
mod schema_keys;
mod textbook;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use orrery_scenarios::{Catalogue, Token};

const MARK: &str = "<!-- orrery ";
const RULE: &str = "<!-- rule ";
const IMAGE: &str = "![";
const FENCE: &str = "```";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

#[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
fn must_update() -> bool {
    std::env::var_os("UPDATE_DOCS").is_some()
}

/// The files with this extension in a folder and below it.
fn files_in(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.ends_with("target") || path.ends_with("node_modules") {
            continue;
        }
        if path.is_dir() {
            files.extend(files_in(&path, extension));
        } else if path.extension().is_some_and(|it| it == extension) {
            files.push(path);
        }
    }
    files.sort();
    files
}

fn pages_in(folder: &Path) -> Vec<PathBuf> {
    files_in(folder, "md")
}

/// The Rust files of the crates that users get, without their integration tests.
fn product_sources() -> Vec<PathBuf> {
    let folders = [
        "check",
        "course",
        "explore",
        "harness",
        "process",
        "protocols",
        "scenarios",
        "sim",
        "tui",
    ];
    let files = folders.iter().flat_map(|folder| files_in(&root().join(folder), "rs"));
    let is_source =
        |file: &PathBuf| file.strip_prefix(root()).unwrap().iter().any(|part| part == "src");
    files.filter(is_source).collect()
}

/// The pages that may have such blocks.
fn pages() -> Vec<PathBuf> {
    let mut pages = pages_in(&root().join("docs"));
    pages.push(root().join("README.md"));
    pages
}

/// What the command in the comment `mark` prints.
fn printed(mark: &str) -> String {
    let command = mark.strip_prefix(MARK).unwrap().strip_suffix(" -->").expect(mark);
    let (command, lines) = match command.rsplit_once(" | ") {
        Some((command, lines)) => (command, Some(lines.split_once("..").expect(mark))),
        None => (command, None),
    };
    let mut program = crate::support::program();
    // A search writes what it finds into the current folder.
    if command.contains(" --find ") {
        program.current_dir(crate::support::scratch("documented-questions").current);
    }
    let output = program.args(shlex::split(command).expect(mark)).output().unwrap();
    let problem = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code().is_some_and(|code| matches!(code, 0 | 1 | 3)),
        "{mark}: {problem}"
    );
    let text = String::from_utf8(output.stdout).unwrap();
    let (first, last) = match lines {
        Some((first, last)) => (first.parse().expect(mark), last.parse().expect(mark)),
        None => (1, usize::MAX),
    };
    let chosen = text.lines().skip(first - 1).take(last - first + 1).map(str::trim_end);
    // The program is called by its path here, but by its name in the documentation.
    let program = env!("CARGO_BIN_EXE_orrery");
    chosen.collect::<Vec<_>>().join("\n").replace(program, "orrery")
}

/// The methods that the comment `mark` names, without their `bug!` statements.
fn rules(mark: &str) -> String {
    let mut words = mark.strip_prefix(RULE).unwrap().strip_suffix(" -->").expect(mark).split(' ');
    let path = root().join("protocols/src").join(words.next().expect(mark));
    let source = std::fs::read_to_string(path).expect(mark);
    let lines: Vec<&str> =
        source.lines().map(|line| line.strip_prefix("    ").unwrap_or(line)).collect();
    let rule = |name: &str| {
        let at = lines.iter().position(|line| line.contains(&format!("fn {name}("))).expect(mark);
        let comment = lines[..at].iter().rev().take_while(|line| line.starts_with("///")).count();
        let (mut text, mut open) = (String::new(), 0);
        for line in lines[at - comment..].iter().take_while(|line| **line != "}") {
            if open > 0 || line.trim_start().starts_with("bug!(") {
                open = open + line.matches('(').count() - line.matches(')').count();
            } else {
                text.extend([line, "\n"]);
            }
        }
        without_leftovers(&text) + "}"
    };
    words.map(rule).collect::<Vec<_>>().join("\n\n")
}

/// Removes what only the planted bugs need: a `mut` without a change, and an `else` without a statement.
fn without_leftovers(code: &str) -> String {
    let lines: Vec<&str> = code.lines().collect();
    let mut text = String::new();
    let mut place = 0;
    while let Some(line) = lines.get(place) {
        place += 1;
        let is_comment = |line: &&&str| line.trim_start().starts_with("//");
        let comments = lines[place..].iter().take_while(is_comment).count();
        if line.trim() == "} else {" && lines[place + comments].trim() == "}" {
            text.extend([lines[place + comments], "\n"]);
            text.extend(lines[place..place + comments].iter().flat_map(|it| [&it[4..], "\n"]));
            place += comments + 1;
            continue;
        }
        let name = line.trim_start().strip_prefix("let mut ").and_then(|it| it.split(' ').next());
        let is_changed = |name: &str| {
            let changes =
                [" = ", " += ", " -= ", " |= ", " &= ", "."].map(|it| format!("{name}{it}"));
            let mut later = lines[place..].iter().map(|it| it.trim_start());
            later.any(|it| {
                it.contains("&mut") || changes.iter().any(|change| it.starts_with(change))
            })
        };
        if name.is_some_and(|name| !is_changed(name)) {
            text.push_str(&line.replacen("let mut ", "let ", 1));
        } else {
            text.push_str(line);
        }
        text.push('\n');
    }
    text
}

/// The updated page, and the number of its blocks.
fn current(page: &str) -> (String, usize) {
    let (mut text, mut blocks, mut lines) = (String::new(), 0, page.lines().peekable());
    while let Some(line) = lines.next() {
        text.push_str(line);
        text.push('\n');
        let block = match line {
            _ if lines.peek().is_some_and(|next| next.starts_with(IMAGE)) => continue,
            _ if line.starts_with(MARK) => printed(line),
            _ if line.starts_with(RULE) => rules(line),
            _ => continue,
        };
        let fence = lines.next().filter(|fence| fence.starts_with(FENCE)).expect(line);
        lines.by_ref().find(|end| *end == FENCE).expect(line);
        text.extend([fence, "\n", &block, "\n", FENCE, "\n"]);
        blocks += 1;
    }
    (text, blocks)
}

#[test]
#[ignore = "needs an optimised build"]
fn what_the_documentation_shows_is_current() {
    let mut blocks = 0;
    for path in pages() {
        let page = std::fs::read_to_string(&path).unwrap();
        if !page.contains(MARK) && !page.contains(RULE) {
            continue;
        }
        let (current, count) = current(&page);
        blocks += count;
        if must_update() {
            if page != current {
                std::fs::write(&path, &current).unwrap();
            }
            continue;
        }
        let differs = page.lines().zip(current.lines()).find(|(old, new)| old != new);
        let path = path.display();
        assert!(
            page == current,
            "{path} is stale: UPDATE_DOCS=1 cargo thorough --test tui docs::\n{differs:#?}"
        );
    }
    assert!(5 < blocks, "{blocks}");
}

/// The pictures of a page: the comment and the file of each.
fn pictures(page: &Path) -> Vec<(String, PathBuf)> {
    let picture = |pair: &[String]| {
        let (_, file) = pair[1].strip_prefix(IMAGE)?.strip_suffix(')')?.rsplit_once("](")?;
        pair[0].starts_with(MARK).then(|| (pair[0].clone(), page.with_file_name(file)))
    };
    prose(page).windows(2).filter_map(picture).collect()
}

#[test]
#[ignore = "needs an optimised build"]
fn the_pictures_are_current_small_and_used() {
    let mut used = Vec::new();
    for (mark, file) in pages().iter().flat_map(|page| pictures(page)) {
        let (picture, name) = (printed(&mark) + "\n", file.display());
        assert!(picture.starts_with("<svg "), "{mark} prints no picture");
        let limit = if mark.contains("export animation") { 320_000 } else { 64_000 };
        assert!(picture.len() < limit, "{name} is too large: choose fewer events");
        if must_update() {
            std::fs::write(&file, &picture).unwrap();
        }
        assert!(
            std::fs::read_to_string(&file).is_ok_and(|old| old == picture),
            "{name} is stale: UPDATE_DOCS=1 cargo thorough --test tui docs::"
        );
        used.push(file.canonicalize().unwrap());
    }
    for entry in std::fs::read_dir(root().join("docs/pictures")).unwrap() {
        let file = entry.unwrap().path().canonicalize().unwrap();
        assert!(used.contains(&file), "no page makes {}: delete it", file.display());
    }
}

/// The part of the lab's address after `#` that opens the moment of a picture. That is its last event, or the first of an animation.
fn link_of_picture(command: &str) -> String {
    let words = shlex::split(command).expect(command);
    // The first three words are `orrery export FORMAT`.
    let mut words = words.iter().map(String::as_str).skip(3);
    let mut program = crate::support::program();
    program.arg("link");
    let is_animation = command.starts_with("orrery export animation ");
    let mut moment = String::from(if is_animation { "start" } else { "end" });
    while let Some(word) = words.next() {
        match word {
            "--from" if is_animation => words.next().expect(command).clone_into(&mut moment),
            "--to" if !is_animation => words.next().expect(command).clone_into(&mut moment),
            // These options change the picture, and not its run.
            "--from" | "--to" | "--hide" | "--keys" => _ = words.next(),
            _ => _ = program.arg(word),
        }
    }
    if command.contains(" --keys ") {
        moment = event_after_keys(command);
    }
    let output = program.args(["--at", &moment]).output().unwrap();
    assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
    let address = String::from_utf8(output.stdout).unwrap();
    let (_site, fragment) = address.trim_end().split_once('#').expect(command);
    fragment.to_string()
}

/// The event to which the keys of a screenshot lead. The first line names it while the details are shown, and `P` toggles these.
fn event_after_keys(command: &str) -> String {
    let mut words = shlex::split(command).expect(command);
    words[2] = String::from("screen");
    let keys = words.iter().position(|word| word == "--keys").expect(command) + 1;
    if words[keys].matches('P').count() % 2 == 1 {
        words[keys].push('P');
    }
    let output = crate::support::program().args(&words[1..]).output().unwrap();
    let screen = String::from_utf8(output.stdout).unwrap();
    let (_, rest) = screen.split_once(" event ").expect(command);
    rest.split('/').next().expect(command).to_string()
}

/// The site makes each picture a link to its run. It reads these links from a file, because it is built without the program.
#[test]
#[ignore = "needs an optimised build"]
fn the_links_of_pictures_are_current() {
    let mut links = BTreeMap::new();
    for (mark, _) in pages().iter().flat_map(|page| pictures(page)) {
        let command = mark.trim_start_matches("<!-- ").trim_end_matches(" -->");
        links.insert(command.to_string(), link_of_picture(command));
    }
    let current = serde_json::to_string_pretty(&links).unwrap() + "\n";
    let path = root().join("tui/web/site/picture-links.json");
    if must_update() {
        return std::fs::write(&path, &current).unwrap();
    }
    let stored = std::fs::read_to_string(&path).unwrap();
    let differs = stored.lines().zip(current.lines()).find(|(old, new)| old != new);
    assert!(
        stored == current,
        "picture-links.json is stale: UPDATE_DOCS=1 cargo thorough --test tui docs::\n{differs:#?}"
    );
}

/// The text with the fingerprints of today in its tokens of built-in scenarios and names.
fn with_current_tokens(text: &str, catalogue: &Catalogue) -> String {
    let is_end = |letter: char| letter.is_whitespace() || "`'\"&()".contains(letter);
    let current = |word: &str| {
        // In a link, the token follows `#run=`.
        let (link, token) =
            word.split_at(word.find("#run=").map_or(0, |start| start + "#run=".len()));
        let token: Token = token.parse().ok()?;
        let scenario =
            catalogue.get(&token.scenario).or_else(|| catalogue.base(&token.scenario))?;
        Some(format!("{link}{}", Token::of(&scenario, token.seed, &token.overrides, &token.bugs)))
    };
    let piece = |piece: &str| {
        let word = piece.trim_end_matches(is_end);
        current(word).map_or_else(|| piece.to_string(), |token| token + &piece[word.len()..])
    };
    text.split_inclusive(is_end).map(piece).collect()
}

/// So none of them gets the note about an older token. `orrery bugs --verify` checks that the runs of planted bugs still catch them.
#[test]
fn the_tokens_in_the_manual_and_of_planted_bugs_are_todays() {
    let catalogue = Catalogue::builtin();

    for path in pages().into_iter().chain([root().join("tui/cli/bug-tokens.txt")]) {
        let text = std::fs::read_to_string(&path).unwrap();
        let current = with_current_tokens(&text, &catalogue);
        if must_update() && current != text {
            std::fs::write(&path, &current).unwrap();
            continue;
        }
        let differs = text.lines().zip(current.lines()).find(|(old, new)| old != new);
        assert_eq!(
            differs,
            None,
            "{} is stale: UPDATE_DOCS=1 cargo test --workspace --test tui docs::",
            path.display()
        );
    }
}

/// The lines of a page that are outside of its fenced blocks.
fn prose(path: &Path) -> Vec<String> {
    let page = std::fs::read_to_string(path).unwrap();
    page.split("\n```").step_by(2).flat_map(str::lines).map(String::from).collect()
}

/// The files that a page links to, each with the name of a section or an empty text.
fn links(page: &Path) -> Vec<(PathBuf, String)> {
    let text = prose(page).join("\n").split('`').step_by(2).collect::<String>();
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let link = |target: &str| {
        let (file, section) = target.split_once('#').unwrap_or((target, ""));
        let file = if file.is_empty() { page.to_path_buf() } else { page.with_file_name(file) };
        (file, section.to_string())
    };
    targets.filter(|target| !target.contains("://")).map(link).collect()
}

/// Whether the page has a heading that GitHub gives this name.
fn has_section(page: &Path, section: &str) -> bool {
    let is_kept = |letter: &char| letter.is_alphanumeric() || "-_".contains(*letter);
    prose(page).iter().filter(|line| line.starts_with('#')).any(|line| {
        let name = line.trim_start_matches(['#', ' ']).to_lowercase().replace(' ', "-");
        name.chars().filter(is_kept).eq(section.chars())
    })
}

#[test]
fn every_link_leads_somewhere() {
    let others = ["ARCHITECTURE.md", "CONTRIBUTING.md"].map(|name| root().join(name));
    let mut problems = Vec::new();
    for page in pages().into_iter().chain(others) {
        // The test of the pictures may still be writing a new one.
        let made: Vec<PathBuf> = pictures(&page).into_iter().map(|(_, file)| file).collect();
        for (file, section) in links(&page).into_iter().filter(|(file, _)| !made.contains(file)) {
            let exists = file.exists() && (section.is_empty() || has_section(&file, &section));
            if !exists {
                problems.push(format!("{} links to {}#{section}", page.display(), file.display()));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// The folders at the top of the repository.
const FOLDERS: &str = ".cargo .ci .github check course docs evidence examples explore harness \
    packaging process protocols scenarios sim tui";

/// These only look like paths of the repository: a pattern, an installed folder and a reader's file.
const NOT_PATHS: [&str; 3] =
    ["scenarios/catalogue/FAMILY/NAME.toml", "tui/web/node_modules", "scenarios/first.toml"];

/// The paths in backticks that begin with a folder of the repository, and do not exist.
fn missing_paths(text: &str) -> Vec<&str> {
    let is_path = |code: &&str| {
        let Some((first, _)) = code.split_once('/') else { return false };
        FOLDERS.split(' ').any(|folder| folder == first)
            && code.chars().all(|letter| letter.is_alphanumeric() || "./-_".contains(letter))
            && !NOT_PATHS.contains(code)
    };
    text.split('`').filter(is_path).filter(|path| !root().join(path).exists()).collect()
}

#[test]
fn every_path_in_backticks_exists() {
    assert_eq!(missing_paths("`sim/src`, `sim/gone.rs` and `raft/chaos`"), ["sim/gone.rs"]);
    let top = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md"].map(|name| root().join(name));
    let others = FOLDERS.split(' ').flat_map(|folder| pages_in(&root().join(folder)));
    let mut problems = Vec::new();
    for page in others.chain(top) {
        for path in missing_paths(&prose(&page).join("\n")) {
            problems.push(format!("{} names {path}", page.display()));
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// Messages and comments send their readers to pages of the manual.
#[test]
fn every_page_that_the_code_names_exists() {
    let mut problems = Vec::new();
    for file in product_sources() {
        let source = std::fs::read_to_string(&file).unwrap();
        let words = source.split(|it: char| !it.is_alphanumeric() && !"./-_".contains(it));
        for word in words.map(|word| word.trim_end_matches('.')) {
            let is_page = word.starts_with("docs/") && Path::new(word).extension().is_some();
            if is_page && !root().join(word).exists() {
                problems.push(format!("{} names {word}", file.display()));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// The manual has one index, and the book of protocols has another.
#[test]
fn the_indexes_list_every_page() {
    let docs = root().join("docs");
    let indexes = [docs.join("README.md"), docs.join("learn/protocols/README.md")];
    let mut listed = vec![indexes[0].canonicalize().unwrap()];
    for (file, _) in indexes.iter().flat_map(|index| links(index)) {
        listed.extend(file.canonicalize());
    }
    for page in pages_in(&docs) {
        let is_listed = listed.contains(&page.canonicalize().unwrap());
        assert!(is_listed, "no index lists {}", page.display());
    }
}
