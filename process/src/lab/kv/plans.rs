//! Draws the scenario of a seed. Times are in milliseconds.

use serde_json::json;

use crate::lab::plan::Plan;
use crate::lab::{Lab, Layout, Part, storm};

/// The lab's tests pass this as `maxraftstate`.
pub(super) const MAX_RAFT_STATE: u64 = 1_000;
/// In the sharded lab, the first change moves the shards of three of these.
const KEYS: [&str; 4] = ["a", "b", "c", "d"];
pub(super) const KEY_OF_EQUAL_APPENDS: &str = "same";
pub(super) const KEY_OF_EQUAL_PUTS: &str = "twice";
/// The clients up to this one make the drawn operations.
const CLERKS: u64 = 4;
/// These make only the equal Puts and the write between them, so no other request separates the two.
const REPEATER: u64 = 5;
const OVERWRITER: u64 = 6;
const CONTROLLERS: [u64; 2] = [8, 9];

/// The families of faults that a run has.
///
/// One family can hide what another shows: an election frees a handler that has missed its wake-up. So each is left out of
/// some runs, whatever the others do (Groce et al., "Swarm Testing", 2012).
struct Families {
    outages: bool,
    suspensions: bool,
    late_requests: bool,
}

impl Families {
    /// Coprime periods make the families independent. Unlike random draws, they give each its turn within a few seeds.
    const fn of(seed: u64) -> Self {
        Self {
            outages: seed % 3 != 2,
            suspensions: seed.is_multiple_of(2),
            late_requests: matches!(seed % 5, 0 | 3),
        }
    }
}

/// Seed 0 has no faults.
pub(in crate::lab) fn scenario(layout: &Layout, part: Part, seed: u64) -> String {
    let groups = match part {
        Part::Server | Part::Lock => vec![(0, 1)],
        _ if part.is_sharded() => vec![(1, 3), (2, 3), (0, 1)],
        _ => vec![(0, if seed % 7 == 6 { 5 } else { 3 })],
    };
    let servers: u64 = groups.iter().map(|(_, size)| size).sum();
    // The server that stores configurations has no disk, so it must not crash.
    let mut plan = Plan::new(part, seed, servers - u64::from(part.is_sharded()));
    plan.end = if seed == 0 { 2_000 } else { 3_500 + plan.draw.below(2 * plan.pace) };
    let keys = match part {
        Part::Lock => &["lock"],
        _ if part.is_sharded() => &KEYS[..],
        _ => &KEYS[..plan.pick(&[1, 2, 4])],
    };
    let longest_call = plan.pick(&[0, 0, 1_500]);
    let mut run = Run { plan, keys, clients: format!("n{}", servers + 1), values: 0 };
    run.operations();
    if seed == 0 {
        // A lock's writes are the solution's own.
        if part != Part::Lock {
            run.equal_appends();
            run.equal_puts();
        }
    } else {
        let mut families = Families::of(seed);
        // The server of 2024 must forget old requests to save memory. A replaced controller is silent until the last part.
        if layout.lab == Lab::Kvsrv || part == Part::Recovery {
            families.suspensions = false;
            families.late_requests = false;
        }
        run.faults(&families);
    }
    let groups: Vec<_> =
        groups.iter().map(|(gid, size)| format!("{{ gid = {gid}, servers = {size} }}")).collect();
    let mut config = vec![
        format!("longest_call_ms = {longest_call}"),
        format!("groups = [{}]", groups.join(", ")),
        format!("keys = {}", json!(keys)),
        String::from("cites_panics = true"),
    ];
    match part {
        Part::Server => {}
        Part::Lock => config.push(String::from("final_locks = true")),
        Part::Service => {
            config.extend(["max_raft_state = -1", "quick_final_calls = 60"].map(String::from));
        }
        _ => config.push(format!("max_raft_state = {MAX_RAFT_STATE}")),
    }
    if part == Part::Controllers {
        config.push(String::from("rival_controllers = true"));
    }
    if servers > 1 {
        config.push(format!("storm_limit = {}", storm::LIMIT));
    }
    run.plan.scenario(layout, servers + 1, &config)
}

struct Run {
    plan: Plan,
    keys: &'static [&'static str],
    /// The node of the clients.
    clients: String,
    values: u64,
}

impl Run {
    fn ask(&mut self, time: u64, kind: &str, client: u64, fields: &str) {
        let operation = format!("{kind} = {{ client = {client}{fields} }}");
        self.plan.request(&format!(r#"at = "{time}ms""#), &self.clients, &operation);
    }

    fn operation(&mut self, time: u64, client: u64) {
        let key = self.plan.pick(self.keys);
        if self.plan.part == Part::Lock {
            let ms = self.plan.pick(&[0, 30, 300]);
            self.ask(time, "lock", client, &format!(r#", key = "{key}", ms = {ms}"#));
        } else if self.plan.one_in(4) {
            self.ask(time, "get", client, &format!(r#", key = "{key}""#));
        } else {
            self.values += 1;
            let kind = if self.plan.one_in(6) { "put" } else { "append" };
            self.ask(
                time,
                kind,
                client,
                &format!(r#", key = "{key}", value = "<{}>""#, self.values),
            );
        }
    }

    fn operations(&mut self) {
        let gap = self.plan.pick(&[40, 80, 160]);
        for time in self.plan.times(gap) {
            let client = 1 + self.plan.draw.below(CLERKS);
            self.operation(time, client);
        }
        if self.plan.part.is_sharded() {
            // The first change comes when the keys have values.
            let times = self.plan.times(1_000).into_iter().filter(|time| *time > 1_200);
            for time in [1_200].into_iter().chain(times) {
                self.reconfigure(time);
            }
        }
    }

    /// A client makes the same Append twice in a row, which is no retry. It has a key of its own, so that no Put hides a loss.
    fn equal_appends(&mut self) {
        let time = self.plan.end / 2;
        let key = format!(r#", key = "{KEY_OF_EQUAL_APPENDS}""#);
        for _ in 0..2 {
            self.ask(time, "append", 1, &format!(r#"{key}, value = "<0>""#));
        }
        self.ask(time, "get", 1, &key);
    }

    /// A client makes the same Put twice in a row. The second has a visible effect only because another client writes between them.
    fn equal_puts(&mut self) {
        let first = self.plan.end / 2;
        let gap = self.plan.end / 6;
        let key = format!(r#", key = "{KEY_OF_EQUAL_PUTS}""#);
        let repeated = format!(r#"{key}, value = "<{}>""#, self.values + 1);
        let other = format!(r#"{key}, value = "<{}>""#, self.values + 2);
        self.values += 2;
        self.ask(first, "put", REPEATER, &repeated);
        // In the labs with versions, only an append reads the version that its Put needs.
        self.ask(first + gap, "append", OVERWRITER, &other);
        self.ask(first + 2 * gap, "put", REPEATER, &repeated);
        self.ask(first + 2 * gap, "get", REPEATER, &key);
    }

    fn reconfigure(&mut self, time: u64) {
        let [first, second] = CONTROLLERS;
        let (leaving, staying) = self.plan.pick(&[(1, 2), (2, 1)]);
        self.ask(time, "reconfigure", first, &format!(", leaving = {leaving}"));
        // A slow controller must get to finish a change in some run.
        if self.plan.seed == 0 {
            return;
        }
        let later = (time + self.plan.pick(&[1, 30, 100, 300, 700])).min(self.plan.end - 1);
        if self.plan.part == Part::Recovery {
            self.ask(later, "replace", first, "");
        } else if self.plan.part == Part::Controllers {
            self.ask(later, "reconfigure", second, &format!(", leaving = {staying}"));
            if self.plan.one_in(2) {
                let ms = self.plan.pick(&[500, 2_500]);
                self.ask(later, "disconnect", first, &format!(", ms = {ms}"));
            }
        }
    }

    fn faults(&mut self, families: &Families) {
        self.unreliable_network();
        if families.outages && self.plan.nodes > 1 {
            for time in self.plan.times(self.plan.pace) {
                self.outage(time);
            }
        }
        if families.late_requests {
            self.late_requests();
        }
        if families.suspensions {
            self.suspensions(families.outages);
        }
    }

    /// The network of the lab's own tester. With the link's latency, a request takes at most its 27 ms.
    fn unreliable_network(&mut self) {
        if !self.plan.one_in(4) {
            self.plan.disturb(r#"delay = { uniform = "0ms..22ms" }"#);
        }
        if self.plan.nodes == 1 || self.plan.one_in(3) {
            self.plan.disturb(r#"loss = "10%""#);
        } else if self.plan.one_in(2) {
            self.plan.disturb(&format!(r#"to = "{}", loss = "10%""#, self.clients));
        }
    }

    fn late_requests(&mut self) {
        let late = self.plan.pick(&[400, 2_500]);
        let delays = format!(r#"[{}"{late}ms"]"#, r#""0ms", "#.repeat(9));
        let senders = if self.plan.one_in(2) {
            format!(r#"from = "{}", "#, self.clients)
        } else {
            String::new()
        };
        self.plan.disturb(&format!("{senders}delay = {{ empirical = {delays} }}"));
    }

    /// A long suspension causes an election, as an outage does. A run without outages has many short ones instead.
    fn suspensions(&mut self, has_outages: bool) {
        let gap = if has_outages { self.plan.pace } else { 100 };
        let lengths: &[u64] = if has_outages { &[20, 100, 100, 1_200] } else { &[50, 100, 200] };
        for trigger in self.plan.moments(gap) {
            let node = if self.plan.nodes > 1 { self.plan.target() } else { self.plan.node() };
            self.plan.suspend(&trigger, &node, lengths);
        }
    }

    /// Strikes while all clerks have a request under way.
    fn outage(&mut self, time: u64) {
        for client in 1..=CLERKS {
            let lead = self.plan.draw.below(100);
            self.operation(time - lead, client);
        }
        let plan = &mut self.plan;
        let trigger = plan.trigger(time, plan.pace);
        let length = 400 + plan.draw.below(plan.pace);
        let node = if plan.one_in(2) { String::from("leader") } else { plan.target() };
        let servers: Vec<_> = (1..=plan.nodes).map(|number| format!("n{number}")).collect();
        let links = match plan.draw.below(8) {
            0 => {
                for server in &servers {
                    plan.crash(&trigger, server, 10);
                }
                return;
            }
            1 | 2 => {
                let length = plan.pick(&[10, length]);
                plan.crash(&trigger, &node, length);
                return;
            }
            3 => format!(r#"isolate = "{node}""#),
            // The clerks still reach a server that has lost its peers.
            _ => {
                let peers: Vec<_> = servers.iter().filter(|server| **server != node).collect();
                format!(r#"between = [["{node}"], {}]"#, json!(peers))
            }
        };
        plan.lasting(&trigger, &format!("cut = {{ {links} }}"), length);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::Families;

    #[test]
    fn every_combination_of_families_has_a_seed() {
        let all =
            (1..=30).map(Families::of).map(|it| [it.outages, it.suspensions, it.late_requests]);
        assert_eq!(all.collect::<BTreeSet<_>>().len(), 8);
    }
}
