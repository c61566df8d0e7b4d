//! The tables of `docs/reference/keys.md`, from the table that the debugger obeys.

use orrery_debugger::keys::{Binding, Context, Group, KEYS};

use super::generated::{assert_current, codes, sentence, table};

/// The heading of each context but that of the run, whose keys have several headings.
const fn heading(context: Context) -> Option<&'static str> {
    Some(match context {
        Context::Run => return None,
        Context::Help => "The help",
        Context::Prompt => "A prompt",
        Context::Menu => "Any menu",
        Context::Branches => "The tree of runs",
        Context::Stops => "The list of breakpoints",
        Context::Marks => "The list of marked events",
        Context::Palette => "The list of all commands",
        Context::Difference => "The comparison of two runs",
        Context::Picker => "The list of scenarios",
        Context::Lesson => "A lesson",
        Context::Sweep => "The dashboard of a sweep",
    })
}

fn section(heading: &str, is_member: impl Fn(&Binding) -> bool) -> String {
    let row = |binding: &Binding| {
        let (first_letter, rest) = binding.help.split_at(1);
        let keys = codes(binding.keys.iter().map(ToString::to_string));
        [keys, sentence(&(first_letter.to_uppercase() + rest))]
    };
    let rows = KEYS.iter().filter(|binding| is_member(binding)).map(row);
    format!("### {heading}\n\n{}\n", table(["keys", "what they do"], rows))
}

fn in_a_run() -> String {
    let of_group = |group: Group| {
        section(group.title(), |binding| binding.context == Context::Run && binding.group == group)
    };
    Group::ALL.map(of_group).concat()
}

fn elsewhere() -> String {
    let of_context =
        |context| Some(section(heading(context)?, |binding| binding.context == context));
    Context::ALL.into_iter().filter_map(of_context).collect()
}

#[test]
fn the_keys_of_the_debugger_are_current() {
    let parts = assert_current("debugger-keys", |part| match part {
        "run" => in_a_run(),
        _ => elsewhere(),
    });
    assert_eq!(parts, ["run", "elsewhere"]);
}
