//! `explore/README.md`

fn jugs() {
    use orrery_explore::{Explorer, Model, Property};

    /// A jug that holds three litres, and one that holds five.
    struct Jugs;

    impl Model for Jugs {
        type State = [u8; 2];
        type Action = [u8; 2]; // What is in the jugs afterwards.

        fn initial(&self) -> Vec<[u8; 2]> {
            vec![[0, 0]]
        }

        fn actions(&self, &[small, large]: &[u8; 2], actions: &mut Vec<[u8; 2]>) {
            let (up, down) = (small.min(5 - large), large.min(3 - small));
            actions.extend([[3, large], [small, 5]]); // Fill a jug.
            actions.extend([[0, large], [small, 0]]); // Empty a jug.
            actions.extend([[small - up, large + up], [small + down, large - down]]); // Pour.
        }

        fn step(&self, state: &mut [u8; 2], action: &[u8; 2]) {
            *state = *action;
        }

        fn properties(&self) -> Vec<Property<Self>> {
            vec![Property::always("never four litres", |_, jugs: &[u8; 2]| !jugs.contains(&4))]
        }
    }

    let report = Explorer::new(&Jugs).run().unwrap();
    let path = report.finding("never four litres").and_then(|finding| finding.path()).unwrap();
    assert_eq!(path.actions().count(), 6);
}
