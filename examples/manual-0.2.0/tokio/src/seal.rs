//! `harness/tokio/seal/README.md`

fn reads_the_clock() {
    use std::time::{Duration, SystemTime, UNIX_EPOCH};

    let minute = Duration::from_secs(60);
    orrery_seal::enter(1, orrery_seal::Clocks::new(Duration::ZERO, minute));
    let now = SystemTime::now();
    orrery_seal::leave();
    assert_eq!(now == UNIX_EPOCH + minute, orrery_seal::works());
}
