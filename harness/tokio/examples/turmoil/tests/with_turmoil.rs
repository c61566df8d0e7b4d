//! The test for turmoil.

mod program;

use turmoil::net;

#[test]
fn a_partition_stops_the_echo() -> turmoil::Result {
    let mut sim = turmoil::Builder::new().build();
    sim.host("n1", || async { Ok(program::serve().await?) });
    sim.client("n2", async {
        assert!(program::is_echoed().await);
        turmoil::partition("n1", "n2");
        assert!(!program::is_echoed().await);
        turmoil::repair("n1", "n2");
        assert!(program::is_echoed().await);
        Ok(())
    });
    sim.run()
}
