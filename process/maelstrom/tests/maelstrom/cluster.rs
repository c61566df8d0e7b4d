//! Generated requests against nodes that share their state, and against nodes that do not.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_maelstrom::{Extent, Json, Operation, Outcome, Services, Workload};
use serde_json::json;

use crate::script::{Script, WHOLE, random};

#[derive(Default)]
struct Server {
    lists: BTreeMap<String, Vec<Json>>,
    sum: i64,
    services: Services,
}

impl Server {
    fn list(&mut self, key: &Json) -> &mut Vec<Json> {
        self.lists.entry(key.to_string()).or_default()
    }

    fn handle(&mut self, workload: Workload, request: &Json) -> Json {
        let key = &request["key"];
        match (workload, request["type"].as_str().unwrap()) {
            (Workload::Echo, _) => return request.clone(),
            (Workload::UniqueIds, _) => {
                self.sum += 1;
                return json!({"id": self.sum});
            }
            (Workload::LinKv, _) => return self.services.handle("lin-kv", 1, request, &mut |_| 0),
            (Workload::Broadcast, "read") => return json!({"messages": self.list(key)}),
            (Workload::Broadcast, _) => self.list(key).push(request["message"].clone()),
            (Workload::GSet, "read") => return json!({"value": self.list(key)}),
            (Workload::GSet, _) => self.list(key).push(request["element"].clone()),
            (_, "read") => return json!({"value": self.sum}),
            (_, "add") => self.sum += request["delta"].as_i64().unwrap(),
            (_, "send") => {
                self.list(key).push(request["msg"].clone());
                return json!({"offset": self.list(key).len() - 1});
            }
            (_, "poll") => return json!({"msgs": self.poll(&request["offsets"])}),
            (_, "list_committed_offsets") => return json!({"offsets": {}}),
            (_, "txn") => return json!({"txn": self.transact(workload, request["txn"].clone())}),
            _ => {}
        }
        json!({})
    }

    fn poll(&mut self, offsets: &Json) -> Json {
        let logs = offsets.as_object().unwrap().iter().map(|(key, from)| {
            let log = self.list(&json!(key)).iter().enumerate();
            (key, json!(log.skip(from.as_u64().unwrap() as usize).take(3).collect::<Vec<_>>()))
        });
        logs.collect()
    }

    fn transact(&mut self, workload: Workload, mut steps: Json) -> Json {
        for step in steps.as_array_mut().unwrap() {
            let list = self.list(&step[1]);
            match workload {
                _ if step[0] != "r" => list.push(step[2].clone()),
                Workload::TxnListAppend => step[2] = json!(list),
                _ => step[2] = json!(list.last()),
            }
        }
        steps
    }
}

fn complete(script: &Script, client: u32, request: Json) -> Json {
    let mut earlier =
        script.history.iter().rev().map(|Operation { client, request, outcome, .. }| {
            let reply = if let Outcome::Ok(reply) = outcome { Some(reply.clone()) } else { None };
            (*client, request.clone(), reply)
        });
    script.test.complete(client, &request, &mut earlier).unwrap_or(request)
}

fn ask(script: Script, servers: &mut [Server], client: u32, request: Json) -> Script {
    assert_eq!(script.test.check_request(&request), Ok(()));
    let request = complete(&script, client, request);
    assert!(!request.to_string().contains("null"), "TOML cannot store {request}");
    let sent = script.test.on_the_wire(&request).unwrap_or_else(|| request.clone());
    let reply = servers[client as usize % servers.len()].handle(script.test.workload, &sent);
    script.ok(client, request, reply)
}

/// Runs three clients of different speeds. Some requests are refused, and some replies are lost.
fn run(mut script: Script, states: usize, operations: usize) -> Script {
    script.test.clients = 3;
    let mut servers: Vec<_> = (0..states).map(|_| Server::default()).collect();
    let (mut below, mut numbers) = (random(7), [0; 4]);
    let names = script.test.workload.operations();
    for _ in 0..operations {
        let client = 1 + below(6).min(2) as u32;
        numbers[client as usize] += 1;
        let name = names[below(names.len() as u64) as usize];
        let request = script.test.generate(name, client, numbers[client as usize], &mut below);
        if below(20) == 0 {
            script = script.push(client, request, Outcome::Fail);
            continue;
        }
        script = ask(script, &mut servers, client, request);
        if below(20) == 0 {
            script.history.last_mut().unwrap().outcome = Outcome::Unknown;
        }
    }
    script = script.wait(10);
    for request in script.test.final_requests() {
        for client in 1..=2 {
            script = ask(script, &mut servers, client, request.clone());
        }
    }
    script
}

fn scripts() -> Vec<Script> {
    let mut scripts = Workload::ALL.map(Script::new).to_vec();
    // These runs lose replies without a fault, which `echo` allows only with an availability of its own.
    let echo = scripts.iter_mut().find(|script| script.test.workload == Workload::Echo).unwrap();
    echo.test.availability_ppb = Some(0);
    for model in ["read-uncommitted", "read-committed", "serializable"] {
        scripts.push(Script::new(Workload::TxnListAppend).model(model));
        scripts.push(Script::new(Workload::TxnRwRegister).model(model));
    }
    scripts
}

#[test]
fn nodes_pass_only_if_they_replicate() {
    for script in scripts() {
        let test = script.test.clone();
        // Maelstrom asks for every echo, whatever the availability.
        let of_maelstrom =
            if test.workload == Workload::Echo { "every echo returns" } else { "holds" };
        assert_eq!(run(script.clone(), 1, 300).whole(), ["holds", of_maelstrom], "{test:?}");
        if test.workload != Workload::Echo {
            let verdict = run(script, 2, 100).verdict(WHOLE);
            assert!(verdict != "holds" && verdict != "unknown", "{test:?}");
        }
    }
}

#[test]
fn thousands_of_transactions_are_serializable() {
    let script = run(Script::new(Workload::TxnRwRegister).model("serializable"), 1, 2_000);
    assert_eq!(script.verdict(WHOLE), "holds");
}

#[test]
fn nodes_that_do_nothing_never_pass() {
    for script in scripts() {
        assert_eq!(script.verdict(Extent::Prefix), "holds");
        assert_eq!(script.verdict(WHOLE), "unknown");
        for outcome in [Outcome::Fail, Outcome::Unknown] {
            let mut script = run(script.clone(), 1, 10);
            for operation in &mut script.history {
                operation.outcome = outcome.clone();
            }
            assert_eq!(script.verdict(Extent::Prefix), "holds");
            let is_echo = script.test.workload == Workload::Echo;
            let rule = if is_echo { "every echo returns" } else { "each type succeeds" };
            assert_eq!(script.whole(), ["unknown", rule]);
        }
    }
}

#[test]
fn no_rearrangement_of_requests_blames_correct_nodes() {
    let mut below = random(3);
    for empty in scripts() {
        let original = run(empty.clone(), 1, 30).history;
        for _ in 0..20 {
            let (mut script, mut left, mut servers) =
                (empty.clone(), original.clone(), [Server::default()]);
            for _ in 0..below(15) {
                let Operation { client, request, .. } =
                    left.swap_remove(below(left.len() as u64) as usize);
                script = ask(script.wait(below(12)), &mut servers, client, Json::clone(&request));
            }
            // Maelstrom itself fails a correct store if no `cas` or no `read` happens to succeed.
            let is_store = script.test.workload == Workload::LinKv;
            for (verdict, may_blame) in script.whole().into_iter().zip([false, is_store]) {
                let is_unlucky = may_blame && verdict == "each type succeeds";
                assert!(verdict == "holds" || verdict == "unknown" || is_unlucky, "{verdict}");
            }
        }
    }
}

/// Replaces a random part of a value.
fn damage(value: &mut Json, below: &mut dyn FnMut(u64) -> u64) {
    let index = below(3) as usize;
    let part = match value {
        Json::Array(items) => items.get_mut(index),
        Json::Object(fields) => fields.values_mut().nth(index),
        _ => None,
    };
    if let Some(part) = part {
        return damage(part, below);
    }
    let odd = json!([null, 1, i64::MIN, i64::MAX, u64::MAX, 0.5, "é".repeat(99), [], [[]], {}]);
    *value = odd[below(10) as usize].clone();
}

#[test]
fn no_body_causes_a_panic() {
    let mut below = random(5);
    for script in scripts() {
        let original = run(script, 1, 8);
        for _ in 0..60 {
            let mut script = original.clone();
            let operation = &mut script.history[below(original.history.len() as u64) as usize];
            match &mut operation.outcome {
                Outcome::Ok(reply) if below(2) == 0 => damage(Arc::make_mut(reply), &mut below),
                _ => damage(Arc::make_mut(&mut operation.request), &mut below),
            }
            let mut request = Json::clone(&operation.request);
            if request.is_object() {
                request["fill"] = ["current", "resume", "all", "last"][below(4) as usize].into();
            }
            script.test.on_the_wire(&complete(&script, 3, request));
            script.test.stable_latencies(&script.history);
            script.whole();
        }
    }
}
