//! WebAssembly modules as nodes. A module runs inside of this process, and takes turns whether it knows them or not.

mod go;
mod lab;
mod loops;
mod node;
mod overlay;
mod runtime;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;
use std::sync::{Arc, Mutex};

use orrery_sim::{Digest, NodeId};
use orrery_wasi::Module;
use serde_json::Value as Json;

use crate::lock;
use crate::names::Names;
use crate::program::{Command, Embedded, Mode, Program, TakeTurn};
use crate::wire::{self, Offer, Output, SETUP, Stamp, TurnEnd};
use node::Node;
pub use runtime::has_printed;

/// The most bytes of output that a program keeps for later runs.
const CACHE_BYTES: usize = 64 << 20;
/// A module from Go names its compiler.
const GO: &[u8] = b"Go cmd/compile";

/// The program of a command that names a module or the sources of a Go program.
pub(crate) fn program(
    command: &Command,
    node: NodeId,
    names: &Names,
    config: &Json,
) -> Result<Option<Program>, String> {
    let words = &command.launch.command[..];
    // The compiler is not isolated, so it gets no program whose reads are restricted.
    let sources = go::Sources::of(words).filter(|_| command.launch.reads.is_none());
    let is_prebuilt = sources.is_none();
    let (name, bytes, arguments) = match (sources, words) {
        (_, [name, ..]) if command.is_lab && command.launch.reads.is_none() => {
            (name, lab::build(Path::new(name))?, &[][..])
        }
        (Some((sources, arguments)), [name, ..]) => (name, sources.build()?, arguments),
        (None, [name, arguments @ ..]) if is_module(Path::new(name)) => {
            let advice = "check the path, or build the module first";
            let bytes = fs::read(name)
                .map_err(|error| format!("cannot read `{name}` ({error}): {advice}"))?;
            (name, bytes, arguments)
        }
        _ => return Ok(None),
    };
    let mut shared = Shared {
        module: runtime::load(name, &bytes, command)?,
        // A path as the program's name would make its runs depend on its folder.
        arguments: [&[String::from("node")], arguments].concat(),
        command: command.clone(),
        knows_turns: true,
        has_constant_pid: is_prebuilt && bytes.windows(GO.len()).any(|name| name == GO),
        cache: Mutex::default(),
    };
    let features = if command.is_lab { None } else { offer_turns(&shared, node, names, config) };
    shared.knows_turns = features.is_some();
    let mut program = Program::new(command.clone(), Mode::Turns(features.unwrap_or_default()));
    program.embedded = Some(Arc::new(shared));
    program.module = orrery_run::support::digest_of_bytes(&bytes[..]).ok();
    Ok(Some(program))
}

/// Refuses a command that cannot run as a process.
pub(crate) fn check_real_time(command: &Command) -> Result<(), String> {
    let words = &command.launch.command;
    if go::Sources::of(words).is_some()
        || words.first().is_some_and(|name| is_module(Path::new(name)))
    {
        return Err(String::from(
            "WebAssembly runs only in simulated time: leave `real_time` out, or name a native program",
        ));
    }
    Ok(())
}

fn is_module(path: &Path) -> bool {
    let mut start = [0; 4];
    let mut read = || File::open(path)?.read_exact(&mut start);
    has_extension(path, "wasm")
        || (path.is_absolute() && path.is_file() && read().is_ok() && start == Module::MAGIC)
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|found| found.eq_ignore_ascii_case(extension))
}

/// The features of a module that accepts turns, except for those that only make processes faster.
fn offer_turns(shared: &Shared, node: NodeId, names: &Names, config: &Json) -> Option<Vec<String>> {
    let (name, offer) = (names.of(node), Offer { journal: vec![], restarts: 0, config });
    let init = wire::init(&name, &names.all(), Some(offer));
    let init = wire::input(SETUP, &name, Some(Stamp::default()), 0, &init);
    let output = Node::start(shared, &init).ok()?.turn(shared, &init);
    let reply = output.lines.last().filter(|line| !line.repeats_offer())?;
    let TurnEnd { turns, mut features, .. } = reply.read().ok()?;
    features.retain(|feature| feature != "reuse" && feature != "batch");
    turns.map(|_| features)
}

/// What all nodes of a module share.
struct Shared {
    module: Module,
    arguments: Vec<String>,
    command: Command,
    knows_turns: bool,
    has_constant_pid: bool,
    cache: Mutex<Cache>,
}

/// Outputs, by the digest of all inputs since `init`. A command makes a run several times, to describe and to shrink it.
#[derive(Default)]
struct Cache {
    outputs: BTreeMap<u128, Output>,
    bytes: usize,
}

impl Cache {
    fn insert(&mut self, inputs: Digest, output: &Output) {
        if CACHE_BYTES < self.bytes {
            *self = Self::default();
        }
        self.bytes += output.size();
        self.outputs.insert(inputs.bits(), output.clone());
    }
}

impl Embedded for Shared {
    fn knows_turns(&self) -> bool {
        self.knows_turns
    }

    fn remark(&self) -> Option<&'static str> {
        self.has_constant_pid.then_some(
            "`os.Getpid` gives 3 in every node of this module: if the program needs it, name its folder with `--bin`",
        )
    }

    fn start(self: Arc<Self>) -> TakeTurn {
        let (mut node, mut inputs, mut unsent) = (None, Digest::default(), Vec::new());
        Box::new(move |input| {
            inputs.feed(input).expect("a text has a digest");
            unsent.push(input.to_string());
            if let Some(output) = lock(&self.cache).outputs.get(&inputs.bits()) {
                return output.clone();
            }
            let mut output = Output::default();
            for input in unsent.drain(..) {
                output = match node.get_or_insert_with(|| Node::start(&self, &input)) {
                    Ok(node) => node.turn(&self, &input),
                    Err(breach) => Output::of_breach(breach.clone()),
                };
            }
            lock(&self.cache).insert(inputs, &output);
            output
        })
    }
}
