//! The crates that can be used without the simulator.

mod checker {
    use orrery_check::file;

    fn examines(history: std::fs::File) {
        let (_judged, _facts) = file::examine(history, &file::Asked::about("kv")).unwrap();
    }
}

mod clocks {
    use orrery_protocols::clocks::{Dotted, Hybrid, Lamport, VectorClock};
}

mod explorer {
    use std::sync::atomic::AtomicBool;

    use orrery_explore::{Explorer, Model, Property};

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
    }

    fn explores(flag: &AtomicBool) {
        let explorer = Explorer::new(&Counter)
            .threads(2)
            .audit(true)
            .symmetry(true)
            .thorough(true)
            .interrupt(flag)
            .max_depth(9_u32)
            .max_states(1_000_u32)
            .max_transitions(1_000_u64);
        let reports = [explorer.run(), explorer.run_parallel(), explorer.run_parallel_with(|| Counter)];
        for report in reports {
            let report = report.unwrap();
            let _: Vec<&bool> = report.finding("one").unwrap().path().unwrap().actions().collect();
        }
    }
}

mod maelstrom {
    use orrery_maelstrom::{Services, Test, is_definite};

    fn drives_a_run() {
        let _ = (Test::validate, Test::check_request, Test::greeting, Test::complete);
        let _ = (Test::on_the_wire, Test::check_reply, Test::is_answer, Test::final_requests);
        let _ = (Test::stable_latencies, Services::handle, |test: Test| test.settle);
    }
}

mod sandbox {
    use orrery_sandbox::gaps;
}

mod webassembly {
    use std::path::Path;

    use orrery_wasi::Module;

    fn compiles(bytes: &[u8], cache: &Path) -> Module {
        Module::compiled(bytes, Some(cache), &|note| println!("{note}")).unwrap()
    }
}
