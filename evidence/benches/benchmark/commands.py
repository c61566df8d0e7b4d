"""The parts that time every command of `orrery`, and every search of its Rust interface."""

from __future__ import annotations

import re
import sys

from . import inputs
from .builds import ROOT, TARGET, build, build_measure
from .inputs import RUN
from .processes import NOT_AS_EXPECTED, UNKNOWN, VERDICTS, run
from .scaling import Work, measure, print_growth, print_slowest
from .settings import Settings

# The commands that are not timed, each with its reason.
NOT_TIMED = {
    "serve": "it runs in real time until it is stopped",
    "client": "it needs the cluster of `serve`",
    "tui": "it needs a terminal; `export screen` draws its screens, and the part `jumps` moves its cursor",
    "web": "it serves files that only a package has",
}
FAILS = [NOT_AS_EXPECTED]

RUNS = [
    Work(f"run {RUN}", 20, "seconds"),
    Work(f"run {RUN} --json", 20, "seconds"),
    Work(f"run {RUN} --conformance --quiet", 20, "seconds"),
    Work(f"run {RUN} --history history.edn --quiet", 20, "seconds"),
    Work(f"run {RUN} --record run.orrery --quiet", 20, "seconds"),
    Work("run failure.toml --verbose", 10, "seconds", inputs.late_failure, FAILS),
    Work("run failure.toml", 200, "faults", inputs.failure_after_faults, FAILS),
    Work("run faults.toml --record run.orrery --quiet", 1_000, "faults", inputs.many_faults, VERDICTS),
    Work("run raft/log-repair --bug R39", None, codes=FAILS),
    Work("replay run.orrery", 20, "seconds", inputs.recording),
    Work(
        "maelstrom test -w broadcast --bin 'python3 broadcast.py' --time-limit {size}",
        5,
        "seconds",
        inputs.python_nodes,
    ),
    Work("compare run.toml --protocols raft,multi-paxos,vr --jobs 1", 20, "seconds", inputs.scenario),
    Work("compare run.toml --vary nodes=3,5 --seeds 0..{size} --jobs 1", 10, "seeds", inputs.short_scenario),
    Work("answers raft --runs {size} --jobs 1", 20, "runs", codes=VERDICTS),
    Work("verify-determinism run.toml", 20, "seconds", inputs.scenario),
]

SEARCHES = [
    Work("sweep raft --seeds 0..{size} --jobs 1", 20, "seeds", codes=VERDICTS),
    Work("sweep raft --duration {size}s --seeds 0..5 --jobs 1", 20, "seconds", codes=VERDICTS),
    Work("sweep raft/chaos --bug R9 --seeds 0..{size} --jobs 1", 20, "seeds", codes=VERDICTS),
    Work("sweep ping/lossy --seeds 0..{size} --progress all.sweep --jobs 1", 1_000, "seeds"),
    Work("merge 1.sweep 2.sweep --out all.sweep", 2_000, "seeds", inputs.shards),
    Work("hunt raft --events {size} --jobs 1", 200_000, "events", codes=[UNKNOWN]),
    Work("hunt run.toml --events 200000 --jobs 1", 20, "seconds", inputs.scenario, [UNKNOWN]),
    Work("hunt raft --bug R13 --jobs 1", None, codes=FAILS),
    Work(
        "explore raft/election --set servers=3 --freeze-time --timers 3 --crashes 1 --states {size} --jobs 1",
        30_000,
        "states",
        codes=[UNKNOWN],
    ),
    Work("shrink failure.toml --time 0s", 10, "seconds", inputs.late_failure, VERDICTS),
    Work("shrink failure.toml --time 0s --quiet", 200, "faults", inputs.failure_after_faults, VERDICTS),
    Work("shrink raft/chaos --bug R9 --seed 2", None, codes=VERDICTS),
    Work("check history.jsonl --model kv", 100, "seconds", inputs.history),
    Work("check history.jsonl --model kv --consistency sequential --html page.html", 100, "seconds", inputs.history),
    Work("check history.jsonl --model list-append", 10_000, "transactions", inputs.transactions),
]

# These formats hold any number of events, or show only the last one.
WHOLE_FORMATS = ["jsonl", "shiviz", "perfetto", "edn", "rust", "screen", "screenshot", "figure"]
# These have a limit on their events, and the usual size is a tenth of it.
LIMITED_FORMATS = {"mermaid": 50, "asciicast": 200, "svg": 500, "dot": 500, "html": 500, "sequence": 500}

VIEWS = [
    Work("why failure.toml", 10, "seconds", inputs.late_failure),
    Work("why run.orrery", 20, "seconds", inputs.recording),
    Work("inevitable failure.toml", 5, "seconds", inputs.late_failure),
    Work("inevitable failure.toml --points 4 --runs 5", 200, "faults", inputs.failure_after_faults),
    Work(f"link {RUN}", 20, "seconds"),
    *(Work(f"export {name} {RUN} --out file", 20, "seconds") for name in WHOLE_FORMATS),
    *(
        Work(f"export {name} raft --duration 15s --to {{size}} --out file", size, "events")
        for name, size in LIMITED_FORMATS.items()
    ),
    Work("export animation raft/figure-8 --out file", None),
    Work("export jsonl run.orrery --out file", 20, "seconds", inputs.recording),
    Work("export screen run.orrery", 20, "seconds", inputs.recording),
]

TEACHING = [
    Work("test --all --seeds {size} --jobs 1", 3, "seeds", inputs.solved_assignment),
    Work("grade submissions --allow-unisolated --jobs 1", 1, "students", inputs.submissions),
    Work("course calibrate --seeds {size} --jobs 1", 3, "seeds", inputs.course),
    Work("hint", None, prepare=inputs.started_assignment),
    Work("hand-in", None, prepare=inputs.solved_assignment),
    Work("assignment start raft", None),
    Work("lesson raft/first-election --check", None),
]

# These read only what is built in.
OTHERS = [
    Work(arguments, None)
    for arguments in ["list --all", "new protocol mine", "bugs --verify --only R7", "schema", "completions bash", "man"]
]

ALL = RUNS + SEARCHES + VIEWS + TEACHING + OTHERS

# The arguments of the program `evidence/benches/harness/searches.rs`.
RUST_SEARCHES = [
    Work("run-seeds {size}", 200, "seeds"),
    Work("run-seconds {size}", 10, "seconds"),
    Work("hunt-events {size}", 200_000, "events"),
    Work("check-nodes {size}", 3, "nodes"),
    Work("explore-states {size}", 30_000, "states"),
    Work("shrink-seconds {size}", 5, "seconds"),
]


def require_all_commands(settings: Settings) -> None:
    """Ends the script if the program has a command or a format that this file does not know."""
    overview = run([str(settings.program), "--help"]).require().output
    known = {work.arguments.split()[0] for work in ALL} | set(NOT_TIMED)
    missing = set(re.findall(r"^  ([a-z][a-z-]+)  ", overview, re.MULTILINE)) - known
    export_help = run([str(settings.program), "help", "export"]).require().output
    formats = {work.arguments.split()[1] for work in ALL if work.arguments.startswith("export ")}
    missing |= set(re.findall(r"^ +- ([a-z]+):", export_help, re.MULTILINE)) - formats
    if missing:
        sys.exit(f"{__file__} does not time {', '.join(sorted(missing))}: add each to its lists")


def commands(settings: Settings) -> None:
    require_all_commands(settings)
    measured = measure(ALL, settings)
    print_growth("Each command.", measured)
    print_slowest(measured)


def searches(settings: Settings) -> None:
    folder = ROOT / "evidence/benches/harness"
    program = settings.searches or build(folder, TARGET / "bench/searches", "searches", "bench")
    print_growth("Each search of a property test.", measure(RUST_SEARCHES, settings, program))


def jumps(settings: Settings) -> None:
    program = settings.measure or build_measure()
    work = Work("speed seek {size}", 20_000, "events")
    print_growth("The jumps of the debugger.", measure([work], settings, program))
