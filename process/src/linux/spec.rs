//! What each machine runs and sees.

use std::collections::btree_map::{BTreeMap, Entry};
use std::fs;
use std::path::{Component, Path, PathBuf};

use orrery_linux::{CLIENT, HOME, Spec};
use orrery_search::sweep::is_progress;
use orrery_sim::NodeId;

use super::parameters::{Parameters, for_node};
use super::software::{Shims, Software, words};
use crate::groups::Policy;

const VARIABLES: [(&str, &str); 6] = [
    ("HOME", HOME),
    ("LANG", "C.UTF-8"),
    ("PYTHONDONTWRITEBYTECODE", "1"),
    // The tracer learns the line of a spinning thread from it.
    ("PYTHONFAULTHANDLER", "1"),
    ("TERM", "dumb"),
    ("TZ", "UTC"),
];
/// So many levels of Python's packages are searched for compiled modules.
const LEVELS: u32 = 6;

/// The absolute path of a folder in the parameters.
pub(super) fn real_folder(written: Option<&str>) -> Result<PathBuf, String> {
    let written = written.unwrap_or(".");
    fs::canonicalize(written).map_err(|error| format!("cannot open the folder {written}: {error}"))
}

pub(super) fn of_nodes(
    parameters: &Parameters,
    nodes: u32,
    shims: &Shims,
) -> Result<Vec<Spec>, String> {
    let groups = parameters.common.node_groups();
    let mut of_folders = BTreeMap::new();
    let mut specs = vec![];
    for node in NodeId::all(nodes) {
        let (_, folder) = parameters.common.program_of(node);
        let mut spec = match of_folders.entry(folder) {
            Entry::Occupied(known) => Spec::clone(known.get()),
            Entry::Vacant(new) => new.insert(of_folder(folder, parameters, nodes, shims)?).clone(),
        };
        spec.command = parameters.command_of(node)?;
        spec.is_supervised = parameters.supervisor_of(node).policy != Policy::None;
        spec.client = spec.client.map(|client| for_node(&client, node, &groups));
        spec.environment.push(("ORRERY_NODE".into(), groups.name_of(node)));
        if let Some(group) = groups.of(node) {
            spec.environment.push(("ORRERY_GROUP".into(), group.name.clone()));
        }
        specs.push(spec);
    }
    Ok(specs)
}

/// What the machines have in common whose commands are in the `written` folder.
fn of_folder(
    written: Option<&str>,
    parameters: &Parameters,
    nodes: u32,
    shims: &Shims,
) -> Result<Spec, String> {
    let folder = real_folder(written)?;
    let mut spec = Spec::default();
    spec.mounts.push((HOME.into(), folder.clone()));
    for path in parameters.readable.iter().flatten() {
        let real = folder.join(path).canonicalize();
        let real =
            real.map_err(|error| format!("cannot open {} of `readable`: {error}", path.display()))?;
        if real != folder {
            spec.mounts.push((seen_from_home(path), real));
        }
    }
    let mut software = Software::new(shims);
    if let Some(client) = &parameters.client {
        let own = real_folder(parameters.client_folder.as_deref())?;
        software.add(client, &own)?;
        spec.client = Some(if own == folder {
            client.clone()
        } else {
            spec.isolates_client = parameters.isolate_client == Some(true);
            mount_client(client, &own, &mut spec)
        });
    }
    for node in NodeId::all(nodes).filter(|id| parameters.common.program_of(*id).1 == written) {
        software.add(&parameters.command_of(node)?, &folder)?;
    }
    if let Some(setup) = &parameters.setup {
        software.add(setup, &folder)?;
    }
    spec.software = software.paths();
    spec.software.extend(software.conda_data());
    // Orrery's own program may embed tests and solutions.
    let unreadable = parameters.common.unreadable.iter().flatten().cloned();
    spec.hidden = unreadable.chain(std::env::current_exe()).flat_map(fs::canonicalize).collect();
    spec.environment = software.variables();
    spec.environment.extend(VARIABLES.map(|(name, value)| (name.into(), value.into())));
    let groups = parameters.common.node_groups();
    let names: Vec<_> = NodeId::all(nodes).map(|node| groups.name_of(node)).collect();
    spec.environment.push(("ORRERY_NODES".into(), names.join(",")));
    spec.hosts = parameters.hosts.clone().unwrap_or_default();
    spec.hosts.resize(nodes as usize, vec![]);
    if !groups.is_empty() {
        spec.hosts.iter_mut().zip(names).for_each(|(hosts, name)| hosts.push(name));
    }
    for (group, members) in parameters.common.members(|node| groups.name_of(node)) {
        spec.environment
            .push((format!("ORRERY_NODES_{}", group.to_uppercase()), members.join(",")));
    }
    spec.ports = parameters.ports.clone().unwrap_or_default();
    spec.ports.resize(nodes as usize, vec![]);
    spec.has_short_reads = parameters.short_reads == Some(true);
    spec.shows_calls = parameters.show_calls == Some(true);
    spec.limits = parameters.common.limits();
    if let Some(limit) = parameters.file_limit {
        spec.limits.file_size = u64::from(limit) << 20;
    }
    if let Some(limit) = parameters.thread_limit {
        spec.limits.processes = limit.into();
    }
    if let Some(limit) = parameters.spin_limit {
        spec.spin_limit = std::time::Duration::from_nanos(limit.as_nanos());
    }
    Ok(spec)
}

/// Where `path` leads on a machine.
fn seen_from_home(path: &Path) -> PathBuf {
    let mut seen = PathBuf::from(HOME);
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir => _ = seen.pop(),
            part => seen.push(part),
        }
    }
    seen
}

/// Shows only those files of the client's `folder` that its command names, because the others may be a lecturer's tests. Returns the
/// command with their new paths.
fn mount_client(command: &str, folder: &Path, spec: &mut Spec) -> String {
    let mut result = String::new();
    let mut rest = command;
    for word in words(command) {
        let Some((before, after)) = rest.split_once(word) else { break };
        rest = after;
        result.push_str(before);
        if word.contains(['.', '/'])
            && !word.starts_with('/')
            && let Ok(real) = folder.join(word).canonicalize()
            && let Some(name) = Path::new(word).file_name()
        {
            let seen = Path::new(CLIENT).join(name);
            result.push_str(&seen.to_string_lossy());
            spec.mounts.push((seen, real));
        } else {
            result.push_str(word);
        }
    }
    result + rest
}

/// Also hides the files that come and go beside a program, so that they change no run. A run may write one itself, so each start of
/// a machine looks again.
pub(super) fn without_byproducts(spec: &Spec) -> Spec {
    let mut spec = spec.clone();
    let folder = spec.mounts[0].1.clone();
    spec.hidden.extend(entries(&folder).filter(|path| is_of_orrery(path)));
    spec.hidden.push(folder.join(".git"));
    hide_compiled_modules(&folder, LEVELS, &mut spec.hidden);
    spec
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Whether it is a recording, a scenario, a plan, the progress of a sweep, or the failures of an assignment.
fn is_of_orrery(path: &Path) -> bool {
    if !path.is_file() {
        return path.ends_with("failures") && path.with_file_name("submission.toml").exists();
    }
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("orrery") => true,
        Some("tmp") => path.to_string_lossy().ends_with(&format!(".{}.tmp", std::process::id())),
        Some("toml") => fs::read_to_string(path).is_ok_and(|text| {
            let has = |start| text.lines().any(|line| line.starts_with(start));
            has("format = 1") && (has("protocol =") || has("plan =") || has("[[plan]]"))
        }),
        _ => is_progress(path),
    }
}

fn hide_compiled_modules(folder: &Path, levels: u32, hidden: &mut Vec<PathBuf>) {
    hidden.push(folder.join("__pycache__"));
    if levels > 0 {
        for package in entries(folder).filter(|path| path.join("__pycache__").exists()) {
            hide_compiled_modules(&package, levels - 1, hidden);
        }
    }
}
