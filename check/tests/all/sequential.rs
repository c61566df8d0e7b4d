//! Histories whose orders are too many to search without real time.

use orrery_check::kv::{Input, Model, Output};
use orrery_check::linearizability::sequential;
use orrery_check::{Budget, History, HistoryBuilder};

/// Too little for all keys together.
const BUDGET: Budget = Budget { steps: 100, configurations: 100 };

/// Seven processes write 300 keys, and read each other's writes. The last read returns `last`.
fn history(last: &str) -> History<Input, Output> {
    let mut history = HistoryBuilder::new();
    for round in 0..300 {
        let key = format!("k{round}");
        let time = round * 10;
        let get = history.invoke(round % 7, time, Input::get(&*key)).unwrap();
        let put = history.invoke((round + 1) % 7, time + 1, Input::put(&*key, "new")).unwrap();
        history.ok(put, time + 2, Output::Written).unwrap();
        history.ok(get, time + 3, Output::value(if round == 299 { last } else { "new" })).unwrap();
    }
    history.finish()
}

#[test]
fn a_linearizable_history_holds_although_the_search_spends_its_budget() {
    let right = history("new");
    let report = sequential::check(&right, &Model, BUDGET);
    assert_eq!(sequential::recheck(&right, &Model, &report), Ok(()), "{report}");
    assert_eq!(sequential::decide(&right, &Model, BUDGET), Some(true));

    let wrong = history("never written");
    assert!(!sequential::check(&wrong, &Model, BUDGET).holds());
    assert_ne!(sequential::decide(&wrong, &Model, BUDGET), Some(true));
}
