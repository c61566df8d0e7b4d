"""The parts that compare programs: what a message costs, and what an event costs in sweeps and hunts."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, Collection

from .builds import FOR_VALGRIND, ROOT, TARGET, build, build_measure
from .processes import AS_EXPECTED, UNKNOWN, VERDICTS, run
from .settings import Settings
from .tables import table, tell

WORKLOADS = ["ring", "flood", "echo"]
MESSAGES = 1_000_000
# The messages of each peer, the seeds of each sweep, and the events of each hunt.
PEERS = {"hand-written": MESSAGES, "nexosim": MESSAGES, "madsim": MESSAGES // 2, "turmoil": MESSAGES // 10}
SWEEPS = {"raft/chaos": 300, "paxos/chaos": 300, "gossip": 200, "2pc": 400}
HUNTS = {"raft": 3_000_000}


@dataclass
class Job:
    """A command that does `size` of some work. `units` reads from its JSON the number of messages or events."""

    program: Path
    arguments: str
    size: int
    units: Callable[[Any], float]
    codes: Collection[int] = (AS_EXPECTED,)
    # The cost of one unit.
    seconds: float = float("inf")
    instructions: float | None = None

    def command(self, size: int) -> list[str]:
        return [str(self.program), *self.arguments.format(size).split()]

    def time(self) -> None:
        finished = run(self.command(self.size)).require(self.codes)
        report = finished.json()
        self.seconds = min(self.seconds, report.get("cpu_seconds", finished.seconds) / self.units(report))

    def count_instructions(self) -> None:
        """Takes the difference of two shorter runs, so that the start of the program does not count."""
        instructions = []
        units = []
        for size in (self.size // 30 + 1, self.size // 5 + 2):
            finished = run(["valgrind", "--tool=cachegrind", "--cache-sim=no", *self.command(size)])
            if finished.code < 0 and "rustix::backend::vdso" in finished.errors:
                tell(f"no instructions for {self.program}: build it with `--features {FOR_VALGRIND}`")
                return
            finished.require(self.codes)
            counted = re.findall(r"I +refs: +([\d,]+)", finished.errors)[-1]
            instructions.append(int(counted.replace(",", "")))
            units.append(self.units(finished.json()))
        if units[1] > units[0]:
            self.instructions = (instructions[1] - instructions[0]) / (units[1] - units[0])

    def cell(self) -> str:
        time = f"{self.seconds * 1e9:,.0f} ns"
        return time if self.instructions is None else f"{time} ({self.instructions:,.0f})"


def measure(what: str, jobs: list[Job], settings: Settings) -> None:
    """The jobs take turns, because the speed of a shared machine changes."""
    tell(f"measuring {what}")
    for _ in range(settings.turns):
        for job in jobs:
            job.time()
    if settings.counts_instructions:
        for job in jobs:
            job.count_instructions()


def delivered(report: Any) -> float:
    return float(report["messages_delivered"])


def messages(settings: Settings) -> None:
    peers = settings.peers or build(ROOT / "evidence/benches/peers", TARGET / "bench/peers", "peers")
    ours = settings.measure or build_measure()
    engines = {"Orrery": (ours, "speed", MESSAGES), "typed `World`": (ours, "speed --typed", MESSAGES)}
    engines.update({name: (peers, name, size) for name, size in PEERS.items()})
    rows = [[name] for name in engines]
    for workload in WORKLOADS:
        jobs = [
            Job(program, f"{words} {workload} {{}}", settings.scaled(size), delivered)
            for program, words, size in engines.values()
        ]
        measure(workload, jobs, settings)
        for row, job in zip(rows, jobs):
            row.append(job.cell())
    table("The time (and the instructions) of a message:", ["engine", *WORKLOADS], rows)


def erasure(settings: Settings) -> None:
    """`cargo measure speed all` runs both engines in turns itself."""
    program = settings.measure or build_measure()
    tell("measuring the typed engines")
    finished = run([str(program), "speed", "all", str(settings.scaled(MESSAGES)), "--json"]).require()
    lines = [json.loads(line) for line in finished.output.splitlines()]
    times = [(line["engine_ns_per_message"], line["typed_ns_per_message"]) for line in lines]
    row = [f"{erased / typed:.2f} times {typed:,.0f} ns" for erased, typed in times]
    table("The time of a message, as a multiple of that in a typed `World`:", WORKLOADS, [row])


def compare(title: str, jobs_by_command: dict[str, list[Job]], settings: Settings) -> None:
    """Each command has one job for each program. Seeds give other runs in other releases, so this compares events."""
    rows = []
    for command, jobs in jobs_by_command.items():
        measure(command, jobs, settings)
        ratios = [f"{job.seconds / jobs[0].seconds:.2f}" for job in jobs[1:]]
        rows.append([f"`{command}`", *(job.cell() for job in jobs), *ratios])
    heading = ["command", *settings.programs(), *(f"times as fast as {name}" for name in settings.baselines)]
    table(title, heading, rows)


class SweepEvents:
    """Reads the number of events from the report of a sweep."""

    def __init__(self, program: Path, name: str) -> None:
        self.program = program
        self.name = name
        self.events_by_seed: list[int] = []

    def __call__(self, report: Any) -> float:
        # A short sweep can miss a probe, which does not matter here. A failing run would end early.
        if report["failed"] > 0:
            raise SystemExit(f"`{self.program} sweep {self.name}` has failing runs")
        seeds: int = report["seeds"][1]
        if "events" in report["stats"]:
            return seeds * float(report["stats"]["events"]["mean"])
        # The sweep of `2pc` has statistics of its own, so its runs are repeated one by one.
        for seed in range(len(self.events_by_seed), seeds):
            command = [str(self.program), "run", self.name, "--random-faults", "--seed", str(seed), "--json"]
            self.events_by_seed.append(run(command).require(VERDICTS).json()["events"])
        return sum(self.events_by_seed[:seeds])


def sweeps(settings: Settings) -> None:
    jobs = {}
    for name, seeds in SWEEPS.items():
        arguments = f"sweep {name} --seeds 0..{{}} --jobs 1 --json"
        jobs[f"sweep {name}"] = [
            Job(program, arguments, settings.scaled(seeds), SweepEvents(program, name), VERDICTS)
            for program in settings.programs().values()
        ]
    compare("The time (and the instructions) of an event in a sweep:", jobs, settings)


def hunts(settings: Settings) -> None:
    jobs = {}
    for name, events in HUNTS.items():
        arguments = f"hunt {name} --events {{}} --jobs 1 --json --quiet"
        jobs[f"hunt {name}"] = [
            # A hunt that finds nothing has no verdict.
            Job(program, arguments, settings.scaled(events), lambda report: report["events"], [UNKNOWN])
            for program in settings.programs().values()
        ]
    compare("The time (and the instructions) of an event in a hunt:", jobs, settings)
