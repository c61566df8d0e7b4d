//! `orrery man`: one manual page with all commands, their options, and the environment variables.

use std::io::{self, Write};

use clap::Command;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use super::VARIABLES;

pub(super) fn write(program: Command, out: &mut dyn Write) -> io::Result<()> {
    let mut program = program.disable_help_subcommand(true);
    // This gives each command its whole name, such as `orrery new scenario`.
    program.build();
    let page = Man::new(program.clone());
    page.render_title(out)?;
    page.render_name_section(out)?;
    page.render_synopsis_section(out)?;
    page.render_description_section(out)?;
    paragraph(program.get_after_help(), out)?;
    page.render_options_section(out)?;
    commands_below(&program, out)?;
    environment(out)?;
    page.render_version_section(out)
}

fn commands_below(parent: &Command, out: &mut dyn Write) -> io::Result<()> {
    for command in parent.get_subcommands().filter(|command| !command.is_hide_set()) {
        section(command, out)?;
        commands_below(command, out)?;
    }
    Ok(())
}

fn section(command: &Command, out: &mut dyn Write) -> io::Result<()> {
    let name = command.get_bin_name().unwrap_or_default().to_uppercase();
    Roff::new().control("SH", [name.as_str()]).to_writer(out)?;
    paragraph(Some(&command.clone().render_usage()), out)?;
    paragraph(command.get_long_about().or(command.get_about()), out)?;
    paragraph(command.get_after_help(), out)?;
    // The library makes a section of each group of options. Here they are subsections of their command.
    let mut options = Vec::new();
    Man::new(command.clone()).render_options_section(&mut options)?;
    out.write_all(String::from_utf8_lossy(&options).replace("\n.SH ", "\n.SS ").as_bytes())
}

fn paragraph(text: Option<&clap::builder::StyledStr>, out: &mut dyn Write) -> io::Result<()> {
    let Some(text) = text else { return Ok(()) };
    Roff::new().control("PP", []).text([roman(text.to_string())]).to_writer(out)
}

fn environment(out: &mut dyn Write) -> io::Result<()> {
    let mut roff = Roff::new();
    roff.control("SH", ["ENVIRONMENT"]);
    for group in VARIABLES {
        roff.control("SS", [group.title]);
        for variable in group.variables {
            roff.control("TP", []).text([bold(variable.names.join(", "))]);
            roff.text([roman(variable.meaning)]);
        }
    }
    roff.to_writer(out)
}
