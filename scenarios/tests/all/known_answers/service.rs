//! Services under load: theory at settings that the tables do not have, compositions, and mistakes in files.

use orrery_harness::sweep::SweepReport;
use orrery_harness::{Report, Verdict};

use crate::known_answers::support::{agrees, exp, measure_words};
use crate::support::{case_of, run};

fn sweep(name: &str, settings: &str, runs: u64) -> SweepReport {
    measure_words(&format!("service/{name}"), settings, None, runs)
}

fn mean(name: &str, settings: &str, statistic: &str) -> f64 {
    sweep(name, settings, 2).stats[statistic].mean
}

/// Runs the parts, which are inline tables. `more` has further keys of the scenario.
fn compose(nodes: u32, parts: &str, more: &str) -> Result<Report, String> {
    let text = format!(
        "format = 1\ntitle = 't'\nprotocol = 'service'\nnodes = {nodes}\nstop_at = '100h'\n{more}\n\
        parameters.parts = [\n{parts}]"
    );
    Ok(run(&case_of(&text)?))
}

#[track_caller]
fn value(report: &Report, statistic: &str) -> f64 {
    assert_eq!(report.verdict, Verdict::Pass, "{:?}", report.violation);
    let measured = report.stats[statistic];
    measured.value as f64 / measured.scale as f64
}

#[track_caller]
fn assert_near(measured: f64, expected: f64, tolerance: f64) {
    assert!((measured - expected).abs() <= tolerance, "{measured}, not {expected}");
}

fn erlang_b(slots: u32, offered: f64) -> f64 {
    (1..=slots).fold(1.0, |loss, slot| offered * loss / (f64::from(slot) + offered * loss))
}

/// Che's approximation for weights of 1 / rank.
fn che(objects: u32, capacity: f64) -> f64 {
    let weights = || (1..=objects).map(|rank| 1.0 / f64::from(rank));
    let cached = |weight: f64, time: f64| 1.0 - exp(-weight * time);
    let (mut low, mut high) = (0.0, 1e4);
    for _ in 0..40 {
        let time = f64::midpoint(low, high);
        let is_full = capacity < weights().map(|weight| cached(weight, time)).sum();
        *if is_full { &mut high } else { &mut low } = time;
    }
    weights().map(|weight| weight * cached(weight, low)).sum::<f64>() / weights().sum::<f64>()
}

#[test]
#[ignore = "needs an optimised build"]
fn statistics_agree_with_their_formulas_and_not_with_wrong_ones() {
    let supermarket: f64 = (1..6).map(|length| 0.4_f64.powi(2_i32.pow(length) - 2)).sum();
    for (name, settings, statistic, right, wrong) in [
        ("balance", "servers=3 utilisation=30% choices=1", "sojourn", 1.0 / 0.7, 1.1),
        ("balance", "servers=200 utilisation=0.4", "sojourn", supermarket, 1.0 / 0.6),
        (
            "cache",
            "objects=300 capacity=40 exponent=1",
            "hit_ratio",
            che(300, 40.0),
            che(300, 60.0),
        ),
        ("edge", "sites=1 keep=2 outage=0s utilisation=0.5", "offloaded", 1.0 / 7.0, 0.25),
        ("capacity", "rate=120", "db.utilisation", 0.3, 0.6),
        ("hedge", "after=0.6", "latency", 1.0 - exp(-0.6) / 2.0, 1.0 - exp(-0.6)),
        ("fan-out", "calls=7 slow=5%", "slow_share", 1.0 - 0.95_f64.powi(7), 0.05),
        ("quorum", "replicas=4 quorum=2", "latency", 1.0 / 4.0 + 1.0 / 3.0, 1.0 / 4.0),
        ("resend", "loss=20%", "extra", 1.0 / 0.64 - 1.0, 1.0 / 0.8 - 1.0),
        ("resend", "loss=20%", "jobs", 1.0 / 0.8, 1.0 / 0.64),
        ("retry-layers", "retries=1 failure=50%", "jobs", 2.0 - 0.5_f64.powi(7), 1.5),
        ("cold-start", "rate=30 keep_alive=0.04", "cold", exp(-1.2), 1.0 / 2.2),
        ("backlog", "slots=3 offered=2.5", "refused", erlang_b(3, 2.5), erlang_b(4, 2.5)),
    ] {
        let settings = format!("{settings} requests=600");
        let measured = sweep(name, &settings, 16).stats[statistic];
        assert!(agrees(&measured, right), "{name} {settings}: {measured:?}, not {right}");
        assert!(!agrees(&measured, wrong), "{name} {settings}: {measured:?} agrees with {wrong}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_protection_improves_its_statistic() {
    for (name, statistic, lower, higher) in [
        ("flood", "succeeded", "compare=unprotected", ""),
        ("layers", "wasted", "", "drop_late=false"),
        ("edge", "refused", "sites=1 check.stats=[]", "sites=1 check.stats=[] fallback=false"),
        ("edge", "latency", "compare=upload", "compare=upload uplink=250kB/s"),
        ("rollout", "dead", "devices=40", "devices=40 watchdog=none"),
        ("breaker", "p99", "", "failures=1000"),
        ("reconnect", "elapsed", "devices=400", "devices=400 jitter=false"),
        ("autoscale", "refused", "boot=0s", "boot=30s"),
        ("balance", "sojourn", "servers=8 choices=8", "servers=8 choices=8 stale=10"),
        ("tokens", "intrusions", "remember=0s", "skew=none"),
        ("broker", "lost", "compare=at-least-once", "compare=at-most-once"),
        ("broker", "duplicates", "compare=at-most-once", "compare=at-least-once"),
    ] {
        let (low, high) = (mean(name, lower, statistic), mean(name, higher, statistic));
        assert!(2.0 * low < high, "{name}: {statistic} is {low} and {high}");
    }
}

#[test]
fn closed_users_agree_with_mean_value_analysis() {
    let step = |queue: f64, users: i32| f64::from(users) * (1.0 + queue) / (4.0 + 1.0 + queue);
    let expected = 1.0 + (1..5).fold(0.0, step);
    let parts = "{ name = 'users', kind = 'source', calls = 'web', users = 5, think.exponential = '4s', warm_up = 50, requests = 5000 },
        { name = 'web', kind = 'server', service.exponential = '1s' }";
    assert_near(value(&compose(2, parts, "").unwrap(), "latency"), expected, 0.2);
}

#[test]
fn mistakes_are_refused_on_the_line_of_their_part() {
    let source = "{ name = 'users', kind = 'source', rate = 1, calls = 'web' },\n";
    for (keys, expected) in [
        ("kind = 'servr'", "did you mean `server`?"),
        ("kind = 'server'", "has no `service`"),
        ("kind = 'server', servise = '1s'", "did you mean `service`?"),
        ("kind = 'store', workers = 0", "cannot have `workers = 0`"),
        ("kind = 'store', purges = 'users'", "write the name of a cache"),
        ("kind = 'balancer', calls = 'wep'", "did you mean `web`?"),
        ("kind = 'server', service = 1, timeout = 1", "has `timeout` but no `calls`"),
        ("kind = 'balancer', calls = 'users'", "takes no requests"),
        ("kind = 'balancer', calls = 'web', choices = 2, balance = 'key'", "has both"),
        ("kind = 'balancer', calls = 'web', fan_out = 2", "from 1 to the 1 nodes"),
        ("kind = 'balancer', calls = { to = 'web', retry = 1 }", "has no key `retry`"),
        ("kind = 'balancer', calls = 'web'", "cycle web -> web"),
    ] {
        let error = compose(2, &format!("{source}{{ name = 'web', {keys} }}"), "").unwrap_err();
        assert!(error.contains(expected) && error.contains(":9:"), "{keys}: {error}");
    }
    let store = "{ name = 'web', kind = 'store' },";
    for (nodes, parts, expected) in [
        (5, format!("{source}{store}"), "write `nodes = 2`"),
        (3, format!("{source}{store}{store}"), "two parts are named `web`"),
        (1, store.into(), "no part calls the store `web`"),
        (2, format!("{source}{store}").replace("rate", "utilisation"), "no finite capacity"),
    ] {
        let error = compose(nodes, &parts, "").unwrap_err();
        assert!(error.contains(expected), "{parts}: {error}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_warm_cache_with_a_ttl_has_copies_of_all_ages() {
    let weights = || (1..=300).map(|rank| 1.0 / f64::from(rank));
    let hits = |share: f64| share * share * 900.0 / (1.0 + share * 900.0);
    let total: f64 = weights().sum();
    let expected = weights().map(|weight| hits(weight / total)).sum();
    for policy in ["lru", "lfu", "fifo"] {
        let settings = "objects=300 exponent=1 capacity=unlimited ttl=900 requests=300";
        let measured = sweep("cache", &format!("{settings} policy={policy}"), 8).stats["hit_ratio"];
        assert!(agrees(&measured, expected), "{policy}: {measured:?}, not {expected}");
    }
}

/// The tolerance is about four standard errors.
#[test]
#[ignore = "needs an optimised build"]
fn a_warm_cache_starts_like_one_that_has_been_running() {
    for (source, count, cache) in [
        ("balance = 'key'", 4, "capacity = 250"),
        ("writes = '40%'", 1, "capacity = 'unlimited'"),
        ("balance = 'random'", 3, "ttl = '30s'"),
    ] {
        let hit_ratio = |start: &str, warm: bool| {
            let keys = "rate = 100, keys = 2000, requests = 1000, calls = 'edge'";
            let parts = format!("{{ name = 'users', kind = 'source', {keys}, {source}, {start} }},
                {{ name = 'edge', kind = 'cache', count = {count}, calls = 'origin', warm = {warm}, {cache} }},
                {{ name = 'origin', kind = 'store' }}");
            value(&compose(count + 2, &parts, "link.latency = '1ms'").unwrap(), "hit_ratio")
        };
        assert_near(hit_ratio("warm_up = 0", true), hit_ratio("warm_up = 8000", false), 0.1);
    }
}

/// Users call two web servers, which call a cache without room, which calls a database.
fn shop(web: &str, cache: &str, db: &str, more: &str) -> Result<Report, String> {
    let parts = format!(
        "{{ name = 'users', kind = 'source', rate = 100, arrival = 'constant', until = '5s', calls = 'web' }},
        {{ name = 'web', kind = 'server', count = 2, service = '1ms', calls = 'redis', {web} }},
        {{ name = 'redis', kind = 'cache', capacity = 0, calls = 'db', {cache} }},
        {{ name = 'db', kind = 'store', {db} }}"
    );
    compose(5, &parts, more)
}

#[test]
fn the_bottleneck_is_the_part_that_needs_more_workers() {
    for (web, cache, db, part, throughput) in [
        // All workers of `web` are taken in each case.
        ("workers = 4", "service = '1ms'", "service = '20ms'", "db", 50.0),
        ("workers = 4", "service = '50ms', workers = 2", "service = '1ms'", "redis", 40.0),
        ("workers = 1", "service = '1ms'", "service = '78ms', workers = 9", "web", 25.0),
    ] {
        // The idle time until the last item of the plan does not count.
        let report = shop(web, cache, db, "plan = [{ at = '1h', calm = true }]").unwrap();
        assert_near(value(&report, &format!("{part}.bottleneck")), 1.0, 0.0);
        assert_near(value(&report, &format!("{part}.throughput")), throughput, 0.1);
        assert_near(value(&report, "web.utilisation") + value(&report, "web.blocked"), 1.0, 0.02);
    }
}

#[test]
fn the_name_of_a_part_stands_for_its_nodes() {
    let run = |one: &str, all: &str| {
        let more = format!(
            "plan = [{{ at = '1s', pause = '{one}' }}, {{ at = '2s', cut.groups = [{all}] }}]
            links = [{{ from = 'n1', to = {all}, latency = '3ms' }}]
            clocks = [{{ node = {all}, drift = '10%' }}]"
        );
        shop("workers = 1", "ttl = 1", "workers = 1", &more).map(|report| report.digest)
    };
    assert_eq!(run("web[2]", "'web'").unwrap(), run("n3", "['n2', 'n3']").unwrap());
    assert_eq!(run("db", "['web[1]']").unwrap(), run("n5", "'n2'").unwrap());
    for (one, all, expected) in [
        ("web", "'db'", "`web` has 2 nodes"),
        ("web[3]", "'db'", "`web[1]` to `web[2]`"),
        ("db", "'reddis'", "did you mean `redis`"),
    ] {
        let error = run(one, all).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn firmware_hangs_on_each_device_of_a_node_by_its_own_chance() {
    let settings =
        "parameters.parts.fleet.max_nodes=3 devices=200000 bricked=3% watchdog=none check.stats=[]";
    let report = sweep("rollout", settings, 1);
    let mean = |statistic: &str| report.stats[statistic].mean;
    assert_near(mean("updated"), 1.0, 0.0);
    assert_near(mean("dead"), 0.03, 0.002);
    // A dead device misses between five and all of its ten readings.
    assert_near((2e6 - mean("readings")) / (mean("dead") * 2e5), 7.5, 2.5);
    assert_near(mean("applied") + mean("buffered"), mean("readings"), 0.0);
}

#[test]
fn each_wave_needs_a_node() {
    let parts = "{ name = 'r', kind = 'rollout', devices = 90, waves = [0.1, 0.5, 1], calls = 'f', timeout = 1 },
        { name = 'f', kind = 'device', count = 90, max_nodes = 2, calls = 's', timeout = 1 },
        { name = 's', kind = 'store' }";
    assert!(compose(4, parts, "").unwrap_err().contains("`max_nodes = 3`"));
}
