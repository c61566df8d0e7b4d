//! `orrery client`: operations as people type them, and the scenario's clients.

#![expect(clippy::disallowed_types, reason = "clients of a real cluster wait in real time")]

use std::time::{Duration, Instant};

use orrery_real::Client;
use orrery_sim::random::{Domain, Randomness, StreamId};
use orrery_sim::{Ending, NodeId};
use serde_json::{Value as Json, json};

use super::cluster::Cluster;
use super::invalid;
use crate::output::Output;
use crate::{CliError, Exit};

pub(super) fn ask(of: &Cluster, words: &[String], output: &mut Output) -> Result<Exit, CliError> {
    let (text, exit) = match (&*words[0], &words[1..]) {
        ("status", []) => status(of),
        ("load", [time]) => (load(of, real(time.parse().map_err(invalid)?))?, Exit::AsExpected),
        (first, rest) => match client(of).invoke(&known_operation(of, first, rest)?)? {
            Ending::Ok(result) => (result.to_string(), Exit::AsExpected),
            Ending::Fail => (String::from("failed: it has no effect"), Exit::NotAsExpected),
            _ => (String::from("unknown: it may take effect, now or later"), Exit::Unknown),
        },
    };
    output.line(text)?;
    Ok(exit)
}

fn status(cluster: &Cluster) -> (String, Exit) {
    let mut client = Client::new(&cluster.peers).of_folder(&cluster.folder);
    let (mut lines, mut exit) = (vec![], Exit::NotAsExpected);
    for node in NodeId::all(cluster.service.nodes()) {
        let status = client.status_of(node).inspect(|_| exit = Exit::AsExpected);
        lines.push(format!("{node}  {}", status.unwrap_or_else(|error| error.to_string())));
    }
    (lines.join("\n"), exit)
}

/// Reads an operation, under its other name if the protocol knows only that.
fn known_operation(cluster: &Cluster, first: &str, rest: &[String]) -> Result<Json, CliError> {
    let is_program = cluster.resolved.subject.runs_programs();
    let typed = operation(first, rest, is_program)?;
    let synonym = match &*first.to_lowercase() {
        "put" => "write",
        "write" => "put",
        "get" => "read",
        "read" => "get",
        _ => return Ok(typed),
    };
    let other = operation(synonym, rest, is_program)?;
    let is_known = |json| cluster.service.definition.iter().any(|of| of.operation(json).is_ok());
    Ok(if !is_known(&typed) && is_known(&other) { other } else { typed })
}

/// Reads `put colour blue`, or an operation in JSON.
fn operation(first: &str, rest: &[String], is_program: bool) -> Result<Json, CliError> {
    let mut word = first.to_lowercase();
    let names: &[&str] = match &*word {
        "get" | "read" | "delete" => &["key"],
        "put" | "write" | "append" => &["key", "value"],
        "cas" if is_program => &["key", "from", "to"],
        "cas" => &["key", "expected", "new"],
        _ => {
            let usage = "write `get KEY`, `put KEY VALUE`, `status`, `load 10s`, or JSON in quotes";
            let json = serde_json::from_str(first).ok().filter(|_| rest.is_empty());
            return json.ok_or_else(|| invalid(usage));
        }
    };
    if names.len() != rest.len() {
        return Err(invalid(format!("write `{word} {}`", names.join(" ").to_uppercase())));
    }
    // The operations of the built-in store are the variants of an enum, and have only text.
    if !is_program {
        word[..1].make_ascii_uppercase();
    }
    let value = |text: &String| text.parse().ok().filter(|_| is_program).unwrap_or(json!(text));
    Ok(json!({ word: names.iter().copied().zip(rest.iter().map(value)).collect::<Json>() }))
}

fn real(duration: orrery_sim::Duration) -> Duration {
    Duration::from_nanos(duration.as_nanos())
}

/// A client of the nodes that clients of the scenario ask, with their timeouts.
fn client(cluster: &Cluster) -> Client {
    let case = &cluster.resolved.case;
    let peers = &cluster.peers[..case.nodes as usize];
    Client::new(peers)
        .of_folder(&cluster.folder)
        .waiting(real(case.clients.timeout), real(case.clients.patience))
}

/// Runs the scenario's clients, each on a thread.
#[expect(clippy::disallowed_methods, reason = "clients of a real cluster think in real time")]
fn load(cluster: &Cluster, time: Duration) -> Result<String, CliError> {
    let clients = &cluster.resolved.case.clients;
    let mix = cluster.service.definition.as_ref().zip(clients.workload.as_ref());
    let (definition, mix) = mix.ok_or_else(|| invalid("the scenario's `clients` have no `mix`"))?;
    let (generator, started) = (definition.generator(mix).map_err(invalid)?, Instant::now());
    let work = |mut client: Client| -> Result<Vec<bool>, orrery_real::Error> {
        // Values contain the client's id, so they are unique in the whole life of the cluster.
        let name = client.register()?;
        let randomness = Randomness::new(name.0.into());
        let completes = |number| {
            let draw = &mut randomness.at(StreamId::new(Domain::Workload, name.0, 0), number);
            let left = time.checked_sub(started.elapsed())?;
            std::thread::sleep(real(clients.think.sample(draw.bits())).min(left));
            Some(matches!(client.invoke(&generator(name, number, draw)?), Ok(Ending::Ok(_))))
        };
        Ok((1..u64::MAX).map_while(completes).collect())
    };
    let outcomes: Result<Vec<_>, _> = std::thread::scope(|scope| {
        let clients = (0..clients.count).map(|_| client(cluster));
        let threads: Vec<_> = clients.map(|client| scope.spawn(|| work(client))).collect();
        threads.into_iter().filter_map(|thread| thread.join().ok()).collect()
    });
    let outcomes = outcomes?.concat();
    let completed = outcomes.iter().filter(|is_completed| **is_completed).count();
    let rate = completed as u128 * 1_000 / started.elapsed().as_millis().max(1);
    Ok(format!("{completed} of {} operations completed, {rate} a second", outcomes.len()))
}
