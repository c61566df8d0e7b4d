//! `sim/README.md`

fn ring() {
    use orrery_sim::{
        Context, Duration, Law, Node, NodeId, Setup, SimTime, Start, World, protocol,
    };

    #[derive(Clone, Debug, PartialEq, Eq)]
    struct Ring;

    protocol!(Ring { Message = u64 }); // A message says how many hops the token has made.

    #[derive(serde::Serialize)]
    struct Member;

    impl Node for Member {
        type Protocol = Ring;

        fn on_start(start: Start<'_, Ring>, ctx: &mut Context<'_, Ring>) -> Self {
            if start.id == NodeId(1) {
                ctx.send(NodeId(2), 1);
            }
            Self
        }

        fn on_message(&mut self, _from: NodeId, hops: u64, ctx: &mut Context<'_, Ring>) {
            ctx.send(NodeId(ctx.id().0 % ctx.node_count() + 1), hops + 1);
        }

        fn on_timer(&mut self, _timer: (), _ctx: &mut Context<'_, Ring>) {}
    }

    let mut setup = Setup::new(42, vec![(); 5]);
    setup.links.default.latency = Law::Constant(Duration::from_millis(100));
    let mut world = World::<Member>::new(setup).unwrap();
    while let Some(step) = world.step(SimTime::from_nanos(1_000_000_000)).unwrap() {
        println!("{} {:?}", step.time, step.handled_by);
    }
}
