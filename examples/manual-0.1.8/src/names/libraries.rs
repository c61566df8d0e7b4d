//! The crates that can be used without the simulator.

mod checker {
    use std::borrow::Cow;

    use orrery_check::linearizability::{self, Detail};
    use orrery_check::model::{Asked, Call, End, Flaw, Follower, Guard, Remainder, Rest, Shortcut};
    use orrery_check::{Model, file};

    struct Payments;

    type Calls<'a> = [Call<'a, u8, bool>];

    impl Model for Payments {
        type State = u64;
        type Input = u8;
        type Output = bool;

        fn initial(&self) -> u64 {
            0
        }

        fn step(&self, state: &u64, _input: &u8, _output: Option<&bool>) -> Option<u64> {
            Some(*state)
        }

        fn answers(&self, _state: &u64, _input: &u8, _output: Option<&bool>) -> bool {
            true
        }

        fn explains(&self, _asked: &[Asked<'_, u8, bool>]) -> bool {
            true
        }

        fn weight(&self, _state: &u64) -> usize {
            0
        }

        fn key<'a>(&self, _input: &'a u8) -> Option<Cow<'a, str>> {
            None
        }

        fn keys<'a>(&self, _input: &'a u8) -> Vec<Cow<'a, str>> {
            vec![]
        }

        fn observes(&self, _input: &u8, _output: Option<&bool>) -> bool {
            true
        }

        fn is_pure(&self, _input: &u8, _output: Option<&bool>) -> bool {
            false
        }

        fn may_see(
            &self,
            _input: &u8,
            _output: Option<&bool>,
            _writer: &u8,
            _written: Option<&bool>,
            _in_parts: bool,
        ) -> Option<bool> {
            None
        }

        fn certain(&self, calls: &Calls<'_>) -> Vec<usize> {
            let call = calls[0];
            let _: (&u8, Option<&bool>) = (call.input, call.output);
            let _: (_, u32, u32) = (call.process, call.invoked, call.returned);
            vec![]
        }

        fn builds_on_state(&self, _input: &u8) -> bool {
            false
        }

        fn replaces(&self, _input: &u8, _output: Option<&bool>) -> bool {
            false
        }

        fn shortcut(&self, calls: &Calls<'_>) -> Option<Shortcut> {
            Some(if calls.is_empty() { Shortcut::Order(vec![]) } else { Shortcut::Contradiction(vec![0]) })
        }

        fn follower(&self) -> Option<Box<dyn Follower<u8, bool>>> {
            None
        }

        fn guard(&self, _calls: &Calls<'_>) -> Option<Guard<u64>> {
            Some(Box::new(|_place, _state| true))
        }

        fn remainder(&self, _calls: &Calls<'_>) -> Option<Remainder<bool>> {
            Some(Box::new(|place, _is_kept| match place {
                0 => Rest::Whole,
                1 => Rest::Part(true, String::new()),
                _ => Rest::Nothing,
            }))
        }

        fn describe(&self, _input: &u8, _output: Option<&bool>) -> String {
            String::new()
        }

        fn describe_action(&self, _input: &u8, _output: Option<&bool>) -> Option<String> {
            None
        }

        fn describe_expected(&self, _state: &u64, _input: &u8) -> Option<String> {
            None
        }

        fn describe_state(&self, state: &u64) -> String {
            state.to_string()
        }
    }

    fn examines(history: &orrery_check::History<u8, bool>, file: std::fs::File) {
        linearizability::examine(history, &Payments, Default::default(), Detail::Blame);
        let (_judged, _facts) = file::examine(file, &file::Asked::about("kv")).unwrap();
    }
}

mod clocks {
    use orrery_protocols::clocks::{Causality, Dot, Dotted, Hybrid, Lamport, VectorClock};

    fn scalars() -> (Lamport, Hybrid) {
        let (mut lamport, mut hybrid) = (Lamport(0), Hybrid { time: 0, count: 0 });
        let sent: (Lamport, Hybrid) = (lamport.tick(), hybrid.tick(5_i64));
        (lamport.receive(sent.0), hybrid.receive(sent.1, 5_i64))
    }

    fn vectors(mut clock: VectorClock<u8>) -> bool {
        let other: VectorClock<u8> = [(1, 1_u64)].into_iter().collect();
        clock.tick(1);
        clock.raise(1, clock.get(2));
        clock.merge(&other);
        clock.forget(1);
        let _: Vec<(u8, u64)> = clock.entries().collect();
        match clock.compare(&other) {
            Causality::Equal | Causality::After => clock.covers(&other),
            Causality::Before | Causality::Concurrent => false,
        }
    }

    fn versions(mut key: Dotted<u8, char>) -> (u8, u64) {
        let context: VectorClock<u8> = key.context();
        let dot: Dot<u8> = key.write(1, 0, &context, 'a');
        key.merge(&Dotted::default());
        let _: Vec<&char> = key.values().collect();
        let _: Vec<(Dot<u8>, &char)> = key.versions().collect();
        (dot.server, dot.number)
    }
}

mod explorer {
    use std::sync::atomic::AtomicBool;

    use orrery_explore::{Explorer, Model, Order, Property, models};

    struct Counter;

    impl Model for Counter {
        type State = u8;
        type Action = bool;

        fn initial(&self) -> Vec<u8> {
            vec![0]
        }

        fn actions(&self, _state: &u8, _actions: &mut Vec<bool>) {}

        fn step(&self, _state: &mut u8, _action: &bool) {}

        fn properties(&self) -> Vec<Property<Self>> {
            vec![
                Property::always("small", |_, state: &u8| *state < 9),
                Property::sometimes("one", |_, state: &u8| *state == 1),
                Property::eventually("two", |_, state: &u8| *state == 2),
            ]
        }

        fn boundary(&self, _state: &u8) -> bool {
            true
        }

        fn canonicalize(&self, _state: &mut u8) {}

        fn independent(&self, _first: &bool, _second: &bool) -> bool {
            false
        }
    }

    fn explores(flag: &AtomicBool) {
        let explorer = Explorer::new(&Counter)
            .threads(2)
            .audit(true)
            .symmetry(true)
            .partial_order(false)
            .thorough(true)
            .interrupt(flag)
            .max_depth(9_u32)
            .max_states(1_000_u32)
            .max_transitions(1_000_u64)
            .order(Order::Depth);
        let reports = [explorer.run(), explorer.run_parallel(), explorer.run_parallel_with(|| Counter)];
        for report in reports {
            let report = report.unwrap();
            let _: Vec<&bool> = report.finding("one").unwrap().path().unwrap().actions().collect();
        }
    }
}

mod webassembly {
    use std::path::Path;

    use orrery_wasi::Module;

    fn compiles(bytes: &[u8], cache: &Path) -> Module {
        Module::compiled(bytes, Some(cache), &|note| println!("{note}")).unwrap()
    }
}
