//! The searches of property tests, on a Rust node.

use std::fs;
use std::panic::catch_unwind;

use orrery::node::*;
use orrery::prelude::*;

use super::{MISTAKES, Mistake, check, events};

/// A version of the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Code {
    mistake: Option<Mistake>,
    /// Whether the node has an unrelated message, which shifts the numbers of all events.
    is_edited: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Append { key: String, value: String },
    Get { key: String },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Output {
    Written,
    Value(Option<String>),
}

impl Protocol for Code {
    type Config = Self;
    type Message = ();
    type Timer = ();
    type Record = (OperationId, String);
    type Note = ();
    type Operation = Operation;
    type Output = Output;
}

#[derive(Clone, Serialize)]
struct Store {
    config: Code,
    value: Option<String>,
    /// The appends so far, so that a retry has no effect.
    done: Vec<OperationId>,
}

const APPENDED: &str = "red";

impl Node for Store {
    type Protocol = Code;

    fn on_start(start: Start<'_, Code>, ctx: &mut Context<'_, Code>) -> Self {
        let config = *start.config;
        if config.is_edited {
            ctx.send(start.id, ());
        }
        let (done, mut values): (_, Vec<_>) = start.journal.records().cloned().unzip();
        let forgets = config.mistake == Some(Mistake::Forgets);
        Self { config, value: if forgets { None } else { values.pop() }, done }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Code>) {
        let Operation::Append { value, .. } = operation else {
            return ctx.complete(id, Output::Value(self.value.clone()));
        };
        if !self.done.contains(&id) {
            let whole = self.value.get_or_insert_default();
            whole.push_str(&value);
            self.done.push(id);
            ctx.append((id, whole.clone()));
            ctx.sync();
            ctx.set_timer((), ms(10));
        }
        ctx.complete(id, Output::Written);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Code>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Code>) {
        match self.config.mistake {
            Some(Mistake::Doubles) => self.value.get_or_insert_default().push_str(APPENDED),
            Some(Mistake::Expires) => self.value = None,
            Some(Mistake::Forgets) | None => {}
        }
    }
}

fn test(code: Code) -> PropertyTest<Store> {
    let append = Operation::Append { key: "x".into(), value: APPENDED.into() };
    orrery::sweep::<Store>(code)
        .nodes(1)
        .clients(1, prop_oneof![Just(append), Just(Operation::Get { key: "x".into() })])
        .faults(faults::none().and(Crash).down_at_most(1))
        .linearizable(model::kv())
}

type Search = fn(PropertyTest<Store>);

const WAYS: [(&str, Search); 3] = [
    (".run", |test| drop(test.run(0..20))),
    (".hunt", |test| drop(test.hunt(5_000))),
    (".explore", |test| drop(test.explore(Bounds::new().operations(4).timers(1).crashes(1)))),
];

/// Deletes the files that a failing test has written beside this one.
struct SavedFiles;

impl Drop for SavedFiles {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all("tests/counterexamples/rust.failures");
        let _ = fs::remove_file("tests/counterexamples/rust.proptest-regressions");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_search_tells_and_saves_each_mistake() {
    for mistake in MISTAKES {
        for (way, search) in WAYS {
            let _files = SavedFiles;
            let message = |is_edited| {
                let panic =
                    catch_unwind(|| search(test(Code { mistake: Some(mistake), is_edited })));
                *panic.expect_err(way).downcast::<String>().unwrap()
            };
            let first = message(false);
            assert!(
                first.starts_with("linearizability: The history is not linearizable"),
                "{first}"
            );
            check(way, mistake, &first);
            assert_eq!(events(&message(false)), events(&first), "{way}");

            let edited = message(true);
            assert!(edited.contains("The saved failure still fails."), "{edited}");
            check(way, mistake, &edited);
            search(test(Code { mistake: None, is_edited: true }));
        }
    }
}

#[test]
fn the_result_of_each_find_prints_its_events_and_its_verdict() {
    let test = || test(Code { mistake: Some(Mistake::Expires), is_edited: false });
    for text in [
        test().find(0..5).unwrap().unwrap().to_string(),
        test().find_by_hunting(1_000).unwrap().unwrap().to_string(),
        test()
            .find_by_exploring(Bounds::new().operations(4).timers(1))
            .unwrap()
            .unwrap()
            .to_string(),
    ] {
        let (story, verdict) = text.split_once("\n\nfail  linearizability").expect(&text);
        assert!(story.contains("Append") && verdict.contains("read null"), "{text}");
    }
}
