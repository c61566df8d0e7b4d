//! The dashboard of a sweep: its screen at several sizes, and the effects of its keys.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::time::Duration;

use crate::ui::support::screens::{keys, screen, text};
use crate::ui::support::session::split_brain;
use orrery_debugger::app::{Console, Input};
use orrery_debugger::dashboard::{Dashboard, Sweeping, watch};
use orrery_debugger::key::Key;
use orrery_debugger::model::Settings;
use orrery_debugger::update::Command;
use orrery_debugger::{Files, Options};
use orrery_harness::Verdict;
use orrery_harness::sweep::SweepReport;
use orrery_search::sweep::{FailedSeed, FamilyOfRuns, ProgressError, Reached, Shard, SweepHeader};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

const FULL: (u16, u16) = (120, 36);
const USUAL: (u16, u16) = (80, 24);
const SMALL: (u16, u16) = (40, 12);

/// A sweep whose runs arrive as the test decides.
struct Fake {
    header: SweepHeader,
    report: SweepReport,
    runs: u64,
    /// How many new runs each refresh finds.
    new: VecDeque<u64>,
    is_running: bool,
}

impl Sweeping for Fake {
    fn header(&self) -> &SweepHeader {
        &self.header
    }

    fn report(&self) -> &SweepReport {
        &self.report
    }

    fn runs(&self) -> u64 {
        self.runs
    }

    fn read(&mut self, _: u64) -> Result<u64, ProgressError> {
        let new = self.new.pop_front().unwrap_or(0);
        self.runs += new;
        Ok(new)
    }

    fn is_running(&self) -> bool {
        self.is_running
    }
}

fn fake(failures: u64, new: &[u64]) -> Fake {
    let header = SweepHeader {
        orrery_sweep: 1,
        engine: String::from("1.0.0"),
        scenario: String::from("raft/chaos"),
        what: String::from("raft/chaos --bug R2"),
        arguments: None,
        text: String::new(),
        digest: String::new(),
        seeds: [0, 20_000],
        shard: Shard::WHOLE,
        expected: Verdict::Pass,
        goals: vec![],
        probes: vec![],
        sometimes: vec![],
        harmless: vec![],
        statistics: vec![],
    };
    let failure = |number: u64| FailedSeed {
        seed: 361 + number * 97,
        token: format!("raft/chaos@{}+bug=R2~23e562e6", 361 + number * 97),
        verdict: if number % 5 == 4 { Verdict::Unknown } else { Verdict::Fail },
        found_by: String::from("One Vote per Term"),
        fact: format!("n3 voted for n1 and for n{} in term 7", number % 4 + 2),
        event: 9_312,
    };
    let reached = |runs| Reached { runs, times: runs * 3 };
    let family = |runs, runs_effective| FamilyOfRuns { runs, runs_effective, ..Default::default() };
    let report = SweepReport {
        scenario: header.scenario.clone(),
        seeds: header.seeds,
        shard: None,
        expected: Verdict::Pass,
        as_expected: true,
        counts: BTreeMap::from([("pass", 5_000 - failures), ("fail", failures)]),
        stats: BTreeMap::new(),
        failures: (0..failures).map(failure).collect(),
        failed: failures,
        goals: BTreeMap::from([(
            String::from("operations complete once a core is healed"),
            reached(5_000),
        )]),
        probes: BTreeMap::from([
            (String::from("a candidate steps down"), reached(3_711)),
            (String::from("a follower cuts its log"), reached(12)),
            (String::from("a snapshot comes twice"), reached(0)),
        ]),
        ledger: BTreeMap::from([
            (String::from("crash"), family(2_480, 2_470)),
            (String::from("disk-stall"), family(2_511, 0)),
        ]),
        problems: vec![],
        wall_ns: 0,
    };
    Fake { header, report, runs: 4_000, new: new.iter().copied().collect(), is_running: true }
}

fn dashboard(failures: u64) -> Dashboard {
    let mut dashboard =
        Dashboard::new(Box::new(fake(failures, &[0, 600, 400])), Settings::default());
    for second in 0..3 {
        assert!(dashboard.look(Duration::from_secs(second)));
    }
    dashboard
}

#[test]
fn the_screen_at_several_sizes() {
    insta::assert_snapshot!("full", screen(&mut dashboard(30), FULL));
    insta::assert_snapshot!("usual", screen(&mut dashboard(30), USUAL));
    insta::assert_snapshot!("usual_without_failures", screen(&mut dashboard(0), USUAL));
    let mut small = dashboard(30);
    assert!(screen(&mut small, SMALL).contains("seed 361"));
    keys(&mut small, "<Tab>");
    insta::assert_snapshot!("small_coverage", screen(&mut small, SMALL));
    assert!(screen(&mut small, (30, 6)).contains("40×12 needed"));
}

#[test]
fn nothing_is_drawn_where_nothing_is_new() {
    let mut idle = dashboard(2);
    assert!(!idle.look(Duration::from_secs(4)) && !idle.look(Duration::from_secs(5)));
    let mut stopped = fake(2, &[0]);
    stopped.is_running = false;
    let mut stopped = Dashboard::new(Box::new(stopped), Settings::default());
    assert!(stopped.look(Duration::ZERO), "what was there is read");
    assert!(screen(&mut stopped, USUAL).contains("stopped"));
    assert!(!stopped.look(Duration::from_secs(1)));
}

#[test]
fn keys_choose_a_failure_and_scroll_the_coverage() {
    let mut dashboard = dashboard(30);
    screen(&mut dashboard, USUAL);
    let seed = |dashboard: &Dashboard| dashboard.failure().map(|failure| failure.seed);
    keys(&mut dashboard, "jjk");
    assert_eq!(seed(&dashboard), Some(458));
    keys(&mut dashboard, "G");
    assert_eq!(seed(&dashboard), Some(361 + 29 * 97));
    assert!(screen(&mut dashboard, USUAL).contains("▸ seed 3174"));
    keys(&mut dashboard, "g<Tab>GGk<PgUp>");
    assert_eq!(seed(&dashboard), Some(361));
    assert_eq!(keys(&mut dashboard, "<Enter>"), Some(Command::Close));
    assert_eq!(keys(&mut dashboard, "q"), Some(Command::Close));
}

/// Plays back keys and records the screens.
struct Playback(VecDeque<Key>, Vec<String>);

impl Console for Playback {
    fn size(&mut self) -> io::Result<(u16, u16)> {
        Ok(USUAL)
    }

    fn draw(&mut self, paint: &mut dyn FnMut(Rect, &mut Buffer)) -> io::Result<()> {
        let area = Rect::new(0, 0, USUAL.0, USUAL.1);
        let mut buffer = Buffer::empty(area);
        paint(area, &mut buffer);
        self.1.push(text(&buffer));
        Ok(())
    }

    fn wait(&mut self, _: bool) -> io::Result<Vec<Input>> {
        let key = self.0.pop_front().ok_or_else(|| io::Error::other("the terminal is gone"))?;
        Ok(vec![Input::Key(key)])
    }

    fn give_back(&mut self, _: Vec<Input>) {}

    fn perform(&mut self, _: &Command) -> io::Result<()> {
        Ok(())
    }
}

#[test]
fn a_failure_opens_on_its_violation_and_comes_back() {
    let pressed =
        [Key::Char('j'), Key::Enter, Key::Char('q'), Key::Char('j'), Key::Enter, Key::Char('q')];
    let mut console = Playback(pressed.into_iter().collect(), vec![]);
    let mut opened = Vec::new();
    let mut open = |token: &str| {
        opened.push(token.to_string());
        match opened.len() {
            1 => Ok(Box::new(split_brain()) as Box<dyn orrery_harness::Session>),
            _ => Err(String::from("the scenario is another by now")),
        }
    };
    let with = (&mut open as &mut orrery_debugger::Open<'_>, Files::default());
    let closed = watch(&mut dashboard(3), &Options::default(), &mut console, with).unwrap();
    assert_eq!(closed, Command::Close);
    assert_eq!(opened, [458, 555].map(|seed| format!("raft/chaos@{seed}+bug=R2~23e562e6")));
    let frames = console.1;
    assert!(frames.iter().any(|frame| frame.contains("opening raft/chaos@458")));
    assert!(frames.iter().any(|frame| frame.contains("✗ Violated: ")), "{}", frames.join("\n"));
    assert!(frames.last().unwrap().contains("the scenario is another by now"));
}
