//! The names that the manual mentions in its prose and its tables.
//! Each is used as a user's program would use it.

mod facade;
mod libraries;

// The manual says that `orrery::sim` is `orrery_sim`, and so on. So these files are compiled once for each path.
macro_rules! by_both_paths {
    () => {
        mod monitors {
            include!("monitors.rs");
        }
        mod nodes {
            include!("nodes.rs");
        }
        mod property_tests {
            include!("property_tests.rs");
        }
        mod runs {
            include!("runs.rs");
        }
        mod scripts {
            include!("scripts.rs");
        }
    };
}

mod through_orrery {
    use orrery::{harness, prelude, scenarios, sim};

    by_both_paths!();
}

mod through_the_crates {
    use orrery_harness::property::prelude;
    use {orrery_harness as harness, orrery_scenarios as scenarios, orrery_sim as sim};

    by_both_paths!();
}
