//! Completes the names, the flags and the values of an experiment.

use clap::Arg;
use orrery_debugger::experiments::Completions;
use orrery_harness::Subject;
use orrery_scenarios::Scenario;
use orrery_scenarios::internal::Algorithm;
use orrery_sim::NodeId;
use orrery_sim::base::Base;

use super::{Interpreter, command};
use crate::args::{CONDITIONS, MAELSTROM};
use crate::help::applies_to;

/// The most nodes that are offered.
const NODES: u32 = 100;
/// The flags whose values say who and when.
const FAULTS: [&str; 6] = ["partition", "crash", "restart", "pause", "wipe", "clock"];

type Offers = Vec<(String, String)>;

impl Interpreter {
    pub(super) fn complete(&self, text: &str) -> Completions {
        let start = text.rfind(' ').map_or(0, |blank| blank + 1);
        let word = &text[start..];
        let earlier: Vec<&str> = text[..start].split_whitespace().collect();
        let flags = flags();
        let last = earlier.last().and_then(|last| last.strip_prefix("--"));
        let open = flags.iter().find(|it| it.get_long() == last && it.get_action().takes_values());
        let mut completions = match open {
            Some(flag) if !word.starts_with('-') => {
                let name = flag.get_long().unwrap_or_default();
                let values = self.run(&earlier).map(|run| run.values(name, word));
                let (kept, offers) = values.unwrap_or_default();
                Completions { start: start + kept, help: Some(help(flag)), offers }
            }
            _ if earlier.is_empty() && !word.starts_with('-') => {
                Completions { start, help: None, offers: self.names().clone() }
            }
            _ => {
                let protocol = earlier.first().and_then(|name| self.protocol(name));
                let applies = |flag: &&Arg| protocol.is_none_or(|it| applies_to(flag, it));
                let offer = |it: &Arg| Some((format!("--{} ", it.get_long()?), help(it)));
                let offers = flags.iter().filter(applies).filter_map(offer).collect();
                Completions { start, help: None, offers }
            }
        };
        let typed = &text[completions.start..];
        // A flag is also found without its dashes.
        completions.offers.retain(|(offer, _)| {
            offer.starts_with(typed) || offer.trim_start_matches('-').starts_with(typed)
        });
        completions
    }

    /// The protocols, and then the scenarios.
    fn names(&self) -> &Offers {
        self.names.get_or_init(|| {
            let catalogue = &self.cli.catalogue;
            let bases = catalogue.base_names().into_iter().filter_map(|it| catalogue.base(it));
            let offer = |it: Scenario| (format!("{} ", it.name()), it.title().to_string());
            bases.chain(catalogue.list()).map(offer).collect()
        })
    }

    fn protocol(&self, name: &str) -> Option<&Subject> {
        self.cli.registry.get(self.cli.catalogue.load(name).ok()?.protocol())
    }

    /// What is known about the run of these words. No program is started for this.
    fn run(&self, words: &[&str]) -> Option<Run<'_>> {
        let scenario = self.cli.catalogue.load(words.first()?).ok()?;
        let subject = self.cli.registry.get(scenario.protocol())?;
        let typed = words.windows(2).find(|pair| pair[0] == "--nodes");
        let case = scenario.case(&self.cli.registry, None, &[], &[]).ok();
        let nodes =
            typed.and_then(|pair| pair[1].parse().ok()).or(case.as_ref().map(|it| it.nodes));
        let parameters = case.map(|case| case.parameters).unwrap_or_default();
        let algorithm = Algorithm::of(Some(subject), &parameters);
        Some(Run { scenario, subject, algorithm, nodes: nodes.unwrap_or(0) })
    }
}

/// The flags, with those for nodes, the network and faults first.
fn flags() -> Vec<Arg> {
    let is_offered = |it: &&Arg| !it.is_positional() && it.get_help_heading() != Some(MAELSTROM);
    let mut flags: Vec<Arg> = command().get_arguments().filter(is_offered).cloned().collect();
    flags.sort_by_key(|flag| flag.get_help_heading() != Some(CONDITIONS));
    flags
}

fn help(flag: &Arg) -> String {
    flag.get_help().map(ToString::to_string).unwrap_or_default()
}

/// Offers without a meaning, each with `end` after it.
fn plain<T: ToString>(texts: impl IntoIterator<Item = T>, end: &str) -> Offers {
    texts.into_iter().map(|text| (text.to_string() + end, String::new())).collect()
}

/// The run whose flags are completed.
struct Run<'a> {
    scenario: Scenario,
    subject: &'a Subject,
    algorithm: Algorithm,
    nodes: u32,
}

impl Run<'_> {
    /// How many bytes of `word` stay, and what can follow them as the value of `flag`.
    fn values(&self, flag: &str, word: &str) -> (usize, Offers) {
        let after = |signs: &[char]| word.rfind(signs).map_or(0, |sign| sign + 1);
        let messages = self.subject.vocabulary().map_or(&[][..], |words| words.messages);
        let messages = self.algorithm.own(messages.iter().copied());
        match flag {
            "set" => (0, self.keys()),
            "bug" => {
                let bugs = self.subject.bugs().iter().filter(|bug| self.algorithm.has(bug.id));
                (0, bugs.map(|bug| (format!("{} ", bug.id), bug.summary.into())).collect())
            }
            "latency" | "loss" if word.contains('@') => (after(&['@']), plain(["2s..5s"], " ")),
            _ if word.contains('@') => (after(&['@']), self.times()),
            "latency" => (0, plain(["50ms", "10ms..80ms"], " ")),
            "loss" => (0, plain(["10%"].iter().chain(&messages), " ")),
            "cut" | "vote-no" => (after(&[',', '-', '>']), plain(self.nodes(), "")),
            _ if FAULTS.contains(&flag) => {
                (after(&[',', '/']), self.targets(if flag == "clock" { ":" } else { "@" }))
            }
            _ => (0, vec![]),
        }
    }

    fn base(&self) -> Option<&'static Base> {
        self.subject.definition().base()
    }

    fn nodes(&self) -> impl Iterator<Item = NodeId> {
        NodeId::all(self.nodes.min(NODES))
    }

    /// The protocol's words for nodes, its roles, and the nodes. The usual target of a fault comes first.
    fn targets(&self, end: &str) -> Offers {
        let aliases = self.base().map_or(&[][..], |base| base.aliases);
        let roles = self.subject.vocabulary().map_or(&[][..], |words| words.roles);
        let roles = self.algorithm.own(roles.iter().copied());
        let mut words: Vec<&str> = aliases.iter().map(|(alias, _)| *alias).collect();
        words.extend(roles.iter().filter(|role| aliases.iter().all(|(alias, _)| alias != *role)));
        let usual = self.base().map(|base| base.target);
        words.sort_by_key(|word| Some(*word) != usual);
        [plain(words, end), plain(self.nodes(), end)].concat()
    }

    fn times(&self) -> Offers {
        let times = [("2s..5s", "from one time to another"), ("2s", "at a time")];
        let moments = self.base().into_iter().flat_map(Base::moments);
        let moments = moments.filter(|moment| self.algorithm.has(moment.name));
        let all = times.into_iter().chain(moments.map(|moment| (moment.name, moment.meaning)));
        all.map(|(when, meaning)| (format!("{when} "), meaning.into())).collect()
    }

    /// The variables of the scenario, and the parameters of the protocol.
    fn keys(&self) -> Offers {
        let knobs = self.scenario.knobs().into_iter();
        let mut offers: Offers =
            knobs.map(|(key, value)| (format!("{key}="), format!("by default {value}"))).collect();
        let schema = self.subject.definition().parameters_schema();
        for (key, parameter) in schema["properties"].as_object().into_iter().flatten() {
            let text = format!("{key}=");
            if self.algorithm.has(key) && offers.iter().all(|(knob, _)| *knob != text) {
                offers.push((text, parameter["description"].as_str().unwrap_or_default().into()));
            }
        }
        offers
    }
}
