//! Turns short faults into items of the plan.
//!
//! The items keep the order of their faults, because an item's place is the address of its random draws. All that relates one fault to
//! another goes by their times: see [`Spans`].

use orrery_harness::Subject;
use orrery_sim::{Duration, NodeId};
use serde_json::{Value as Json, json};

use super::base::base_of;
use super::fault::{Begin, Fault, Kind, last_time, sum};
use super::spans::{Effect, Span, Spans};
use super::who::{Planned, Who};
use super::{AT_WORK_KEY, VICTIM, moments};
use crate::cases::scenario::Origin;
use crate::document::error::Problems;
use crate::document::tree::{Tree, Value};
use crate::format::read::{NODES_MAX, scaled};

/// When a fault without a time hits a protocol that is always at work. In a short run, it is a fifth of the run.
const AT_WORK: Duration = Duration::from_secs(2);
/// How long an outage without times lasts, and how long a run goes on after its last fault.
const OUTAGE: Duration = Duration::from_secs(3);

struct Planner<'a> {
    who: Who<'a>,
    /// When a fault without a time begins.
    at_work: Trigger,
    outage: Duration,
    items: Vec<Tree>,
    spans: Spans,
    origin: Origin,
}

/// When an item happens.
#[derive(Clone)]
enum Trigger {
    At(Duration),
    When(String),
    /// So long after the item of this name.
    After(String, Duration),
}

pub(super) fn add(
    document: &mut Tree,
    faults: &[Fault],
    subject: Option<&Subject>,
    origin: Origin,
    problems: &mut Problems,
) {
    let victim = text_at(document, VICTIM, problems);
    let at_work_key = text_at(document, AT_WORK_KEY, problems);
    if faults.is_empty() {
        return;
    }
    let Some(end) = end_after(faults, document, problems) else { return };
    let base = base_of(subject);
    let mut items = document.items("plan").to_vec();
    // Only a restart without a node refers to the crashes of the plan.
    let needs_plan = faults.iter().any(|fault| fault.kind == Kind::Restart && fault.who.is_empty());
    let spans = if needs_plan { Spans::of_plan(&mut items) } else { Spans::default() };
    let who = Who {
        subject,
        algorithm: crate::cases::overrides::algorithm_of(document, subject),
        nodes: document.at("nodes").and_then(Tree::as_count).filter(|nodes| *nodes <= NODES_MAX),
        groups: crate::cases::groups::of(document, subject),
        victim: victim.unwrap_or_else(|| base.map_or("n1", |base| base.target).into()),
        aliases: base.map_or(&[], |base| base.aliases),
        problems,
    };
    let mut planner = Planner {
        who,
        at_work: at_work_key.map_or_else(|| at_work(document, subject, end), Trigger::When),
        outage: OUTAGE.min(Duration::from_nanos(end.as_nanos() / 3)),
        items,
        spans,
        origin,
    };
    let mut faults: Vec<&Fault> = faults.iter().collect();
    faults.sort_by_key(|fault| (fault.kind as u8, order_of_restart(fault)));
    for fault in faults {
        if let Err(problem) = planner.plan(fault) {
            planner.who.problems.push(*problem);
        }
    }
    let mut items = planner.items;
    if origin.left_out_early_ends() {
        for place in planner.spans.early_ends().into_iter().rev() {
            items.remove(place);
        }
    }
    document.set("plan", Tree::new(document.place.clone(), Value::List(items)));
}

fn text_at(document: &Tree, key: &str, problems: &mut Problems) -> Option<String> {
    let tree = document.at(key)?;
    if tree.as_text().is_none() {
        problems.push(tree.problem(format!("`{key}` is a text, not {}", tree.kind())));
    }
    tree.as_text().map(String::from)
}

/// Restarts take their crashes in the order of time. One that names its nodes goes before one that takes all the rest.
fn order_of_restart(fault: &Fault) -> Option<(u64, bool)> {
    if fault.kind != Kind::Restart || fault.when.until.is_some() {
        return None;
    }
    let takes_rest = is_of_all(fault);
    let untimed = if takes_rest { u64::MAX } else { 0 };
    Some((fault.when.from().map_or(untimed, Duration::as_nanos), takes_rest))
}

fn is_of_all(restart: &Fault) -> bool {
    restart.who.is_empty() || restart.who == "all"
}

/// The end of the run. A fault on the command line moves an end that only the file has set.
fn end_after(faults: &[Fault], document: &mut Tree, problems: &mut Problems) -> Option<Duration> {
    let stop_at = document.at("stop_at")?;
    let end = stop_at.as_duration()?;
    let last = last_time(faults);
    if last < end {
        return Some(end);
    }
    let later = sum(last, OUTAGE);
    if !stop_at.place.is_argument() && faults.iter().any(|fault| fault.tree.place.is_argument()) {
        document.set("stop_at", stop_at.made(&json!(later.to_string())));
        return Some(later);
    }
    if last == end {
        return Some(end);
    }
    let problem =
        stop_at.problem(format!("the run ends at {end}, but its faults last until {last}"));
    problems.push(problem.fix(stop_at.as_text()?, &later.to_string()));
    None
}

fn at_work(document: &Tree, subject: Option<&Subject>, end: Duration) -> Trigger {
    let base = base_of(subject);
    if let Some(predicate) = base.and_then(|base| base.at_work) {
        return Trigger::When(predicate.into());
    }
    // A scenario that names its victim also says if it is not always at work.
    let has_workload = document.at("clients.mix").is_some();
    if base.is_none() && !has_workload && document.at(VICTIM).is_none() {
        return Trigger::When("deliver".into());
    }
    let busy = document.at("clients.until").and_then(Tree::as_duration).unwrap_or(end).min(end);
    Trigger::At(AT_WORK.min(Duration::from_nanos(busy.as_nanos() / 5)))
}

impl Planner<'_> {
    fn plan(&mut self, fault: &Fault) -> Planned<()> {
        match fault.kind {
            Kind::Partition => {
                let cut = self.who.partition(fault)?;
                self.heals(fault, "cut", cut)
            }
            Kind::Cut => {
                self.who.links(fault)?.into_iter().try_for_each(|cut| self.heals(fault, "cut", cut))
            }
            Kind::Clock => self.clock(fault),
            Kind::Restart if fault.when.until.is_none() => self.restart(fault),
            Kind::Crash | Kind::Restart => self.stop(fault, "crash"),
            Kind::Pause => self.stop(fault, "pause"),
            Kind::Wipe => self.stop(fault, "wipe"),
            Kind::Loss | Kind::Latency => self.disturb(fault),
        }
    }

    /// The trigger with which a fault begins.
    fn trigger(&self, fault: &Fault) -> Planned<Trigger> {
        Ok(match &fault.when.begin {
            Begin::At(time) => Trigger::At(*time),
            Begin::Event(text) => Trigger::When(moments::predicate(text, &fault.tree, &self.who)?),
            Begin::AtWork if is_lasting(fault) => Trigger::At(Duration::ZERO),
            Begin::AtWork => self.at_work.clone(),
        })
    }

    /// Adds the item with which a fault begins. Returns its name, and its time if that is known.
    fn begin(
        &mut self,
        fault: &Fault,
        action: &str,
        value: Json,
    ) -> Planned<(String, Option<Duration>)> {
        let trigger = self.trigger(fault)?;
        let name = format!("{}_item_{}", fault.kind.word(), self.items.len() + 1);
        let keeps_write =
            action == "crash" && moments::keeps_write(&fault.when.begin, self.who.subject);
        let value = if keeps_write { json!({ "node": value, "after_effects": 0 }) } else { value };
        let mut item = trigger.item(action, value);
        item["name"] = json!(name);
        // If it must wait for a role or an event, it may not begin after its own end.
        if let Some(until) = fault.when.until {
            let from = fault.when.from().unwrap_or(Duration::ZERO);
            item["within"] =
                json!(Duration::from_nanos(until.as_nanos() - from.as_nanos()).to_string());
        }
        self.items.push(fault.tree.made(&item));
        Ok((name, trigger.time(None)))
    }

    /// The trigger that ends the fault of `item`. `usual` is its length if it says none; without one it lasts.
    fn ending(fault: &Fault, item: &str, usual: Option<Duration>) -> Option<Trigger> {
        let after = fault.when.delay.or(usual).map(|length| Trigger::After(item.into(), length));
        fault.when.until.map(Trigger::At).or(after)
    }

    /// How long a partition or a pause lasts that names no end. One that names only its beginning lasts for good.
    fn usual_length(&self, fault: &Fault) -> Option<Duration> {
        (fault.when.begin == Begin::AtWork && !is_lasting(fault)).then_some(self.outage)
    }

    /// Adds the item that ends the span at `index`.
    fn end(&mut self, fault: &Fault, index: usize, trigger: &Trigger) {
        self.spans.end(index, self.items.len(), trigger.time(self.spans[index].from));
        let span = &self.spans[index];
        // An end that names its fault leaves other faults of that node in force. One that names the node ends them too.
        // So a reboot also brings back a node that the scenario's own plan has crashed.
        let is_outage = matches!(span.effect, Effect::Down | Effect::Paused);
        let ends_all = span.is_reboot
            || self.origin.kept_early_ends()
            || (is_outage && self.origin.left_out_early_ends());
        let names_node = ends_all && span.target.parse::<NodeId>().is_ok();
        let node = if names_node { span.target.clone() } else { format!("{}.node", span.item) };
        let (action, value) = span.effect.undone(&node);
        self.items.push(fault.tree.made(&trigger.item(action, value)));
    }

    /// Adds a fault of links, which `heal` ends.
    fn heals(&mut self, fault: &Fault, action: &str, value: Json) -> Planned<()> {
        let (item, _) = self.begin(fault, action, value)?;
        if let Some(trigger) = Self::ending(fault, &item, self.usual_length(fault)) {
            self.items.push(fault.tree.made(&trigger.item("heal", json!(item))));
        }
        Ok(())
    }

    fn disturb(&mut self, fault: &Fault) -> Planned<()> {
        let key = if fault.kind == Kind::Loss { "loss" } else { "delay" };
        let disturbance = match fault.kind.messages(&fault.who) {
            Some((kind, amount)) => json!({ "kind": kind, key: amount }),
            None => json!({ key: fault.who }),
        };
        self.heals(fault, "disturb", disturbance)
    }

    /// Adds a fault of one node, and its end.
    fn span(
        &mut self,
        fault: &Fault,
        target: String,
        (action, value): (&str, Json),
        effect: Effect,
        usual_length: Option<Duration>,
    ) -> Planned<()> {
        let (item, from) = self.begin(fault, action, value)?;
        let ending = Self::ending(fault, &item, usual_length);
        let mut span = Span::new(effect, target, item, from);
        span.is_reboot = fault.kind == Kind::Restart && fault.when.until.is_none();
        let index = self.spans.push(span);
        if let Some(trigger) = ending {
            self.end(fault, index, &trigger);
        }
        Ok(())
    }

    /// Adds a crash, a pause or a wipe.
    fn stop(&mut self, fault: &Fault, action: &str) -> Planned<()> {
        let (effect, usual_length) = match fault.kind {
            Kind::Pause => (Effect::Paused, self.usual_length(fault)),
            Kind::Wipe => (Effect::Down, Some(Duration::ZERO)),
            _ => (Effect::Down, None),
        };
        for target in self.who.list(fault, &fault.who)? {
            let begin = (action, json!(target));
            self.span(fault, target, begin, effect.clone(), usual_length)?;
        }
        Ok(())
    }

    /// Restarts the nodes of earlier crashes. Any other node that it names crashes, and restarts at once.
    fn restart(&mut self, fault: &Fault) -> Planned<()> {
        let time = fault.when.from();
        let mut targets = self.who.list(fault, &fault.who)?;
        let is_named = |span: &Span| is_of_all(fault) || targets.contains(&span.target);
        let ended = self.spans.crashes_to_restart(fault, &is_named, self.who.problems)?;
        for index in ended {
            let span = &self.spans[index];
            targets.retain(|target| !is_of_all(fault) && *target != span.target);
            let after = Trigger::After(span.item.clone(), fault.when.delay.unwrap_or(self.outage));
            self.end(fault, index, &time.map_or(after, Trigger::At));
        }
        for target in targets {
            let begin = ("crash", json!(target));
            self.span(fault, target, begin, Effect::Down, Some(Duration::ZERO))?;
        }
        Ok(())
    }

    fn clock(&mut self, fault: &Fault) -> Planned<()> {
        let (who, change) = nodes_and_change(&fault.who);
        let Some(effect) = clock_change(change) else {
            let help = "write a jump (`+500ms`), a rate (`-10%`, `2x`) or `stop`";
            let problem = fault.tree.problem(format!("`{change}` is no change of a clock"));
            return Err(problem.help(help).into());
        };
        for target in self.who.list(fault, who)? {
            let value = effect.on_clock(&target);
            self.span(fault, target, ("clock", value), effect.clone(), None)?;
        }
        Ok(())
    }
}

/// Whether a fault without a time holds for the whole run, as the settings of links do.
fn is_lasting(fault: &Fault) -> bool {
    matches!(fault.kind, Kind::Loss | Kind::Latency)
}

impl Trigger {
    fn item(&self, action: &str, value: Json) -> Json {
        let mut item = match self {
            Self::At(time) => json!({ "at": time.to_string() }),
            Self::When(predicate) => json!({ "when": predicate }),
            Self::After(item, delay) => json!({ "after": format!("{item} + {delay}") }),
        };
        item[action] = value;
        item
    }

    /// Its time, if that is known. `followed` is the time of the item that it follows.
    fn time(&self, followed: Option<Duration>) -> Option<Duration> {
        match self {
            Self::At(time) => Some(*time),
            Self::When(_) => None,
            Self::After(_, delay) => Some(sum(followed?, *delay)),
        }
    }
}

/// Splits the fault of a clock, such as `n2:+500ms`, into its nodes and its change.
pub(super) fn nodes_and_change(text: &str) -> (&str, &str) {
    let (who, change) = match (text.split_once([':', '=', ' ']), text.rfind(['+', '-'])) {
        (Some(parts), _) => parts,
        (None, Some(sign)) if clock_change(&text[sign..]).is_some() => text.split_at(sign),
        _ if clock_change(text).is_some() => ("", text),
        _ => (text, "fast"),
    };
    // As in `skew=200ms`, which names no node.
    if ["skew", "drift", "offset", "jump"].contains(&who) { ("", change) } else { (who, change) }
}

/// The effect of a change such as `+500ms`.
pub(super) fn clock_change(text: &str) -> Option<Effect> {
    let text = text.trim().trim_start_matches('+');
    if text.trim_start_matches('-').parse::<Duration>().is_ok() {
        return Some(Effect::Jump(text.into()));
    }
    let drift = match text {
        "stop" | "stopped" | "freeze" | "frozen" => String::from("-100%"),
        "fast" => String::from("10%"),
        "slow" => String::from("-10%"),
        _ if ["%", "ppm", "ppb"].iter().any(|unit| text.ends_with(unit)) => text.into(),
        _ => format!("{}ppm", scaled(text.strip_suffix('x')?, 1_000_000)?.checked_sub(1_000_000)?),
    };
    Some(Effect::Drift(drift))
}
