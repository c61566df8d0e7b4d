//! A test takes the rare path of each site, although nobody has listed the sites.

use orrery_explain::searches;
use orrery_harness::node::*;
use orrery_harness::prelude::*;

const FLUSH: Site = Site { name: "early-flush", about: "The node empties its buffer." };
const AFTER_RESTART: Site = Site { name: "cold-cache", about: "The node starts without a cache." };

/// It is broken from the moment at which it takes the rare path with the name of its configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Server {
    wrong_site: &'static str,
    has_restarted: bool,
    is_broken: bool,
}

protocol!(Server { Config = &'static str });

impl Node for Server {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        Self { wrong_site: start.config, has_restarted: start.incarnation > 0, is_broken: false }
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Self>) {
        // No run without faults reaches the second site.
        let site = if self.has_restarted { AFTER_RESTART } else { FLUSH };
        self.is_broken |= ctx.buggify(site) && site.name == self.wrong_site;
        ctx.complete(id, ());
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

fn test(wrong_site: &'static str) -> PropertyTest<Server> {
    let test = orrery_harness::sweep::<Server>(wrong_site).clients(1, Just(()));
    test.faults(faults::none().and(Crash)).always("whole", |w| w.up().all(|it| !it.is_broken))
}

#[test]
fn the_counterexample_names_the_rare_path() {
    for site in [FLUSH, AFTER_RESTART] {
        let failing = test(site.name).find(0..200).unwrap().expect(site.name);
        let last_rows = failing.story.join("\n");
        assert!(last_rows.contains(&format!("[rare path `{}`]", site.name)), "{failing}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_pass_names_the_sites() {
    let reach = searches::reach(&test("none").hunt(200_000));
    assert!(reach.contains("rare paths taken: `cold-cache`, `early-flush`"), "{reach}");
}
