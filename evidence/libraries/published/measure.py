#!/usr/bin/env python3
"""Measures how long the tests of this folder need to find known bugs of published crates, and prints a table.

It tests each version in a copy of this folder, on one core. It fails if a hunt misses a bug or needs too many events,
or if a version fails that should pass. The output of each failing test is kept in target/libraries/found.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
# As deep as the original, so that the paths in the manifest stay right.
COPY = ROOT / "target" / "libraries" / "published"
FOUND = COPY.parent / "found"
# The budget of a hunt for a known bug. The tests' own budgets are too small for some bugs.
EVENTS = 20_000_000


@dataclass(frozen=True)
class Repair:
    """An edit of the library that removes another bug, which would be found first."""

    file: str
    old: str
    new: str


@dataclass(frozen=True)
class Bug:
    crate: str
    name: str
    # The names of the tests, after `hunt_` and `sweep_`.
    test: str
    # A failure counts only if it names this claim.
    claim: str
    buggy: str
    # The version that must pass, and its tests if they are others.
    fixed: str | None = None
    fixed_test: str | None = None
    repair: Repair | None = None
    # The hunt must find the bug within so many events. Unlike its time, their number is the same on every machine.
    max_events: int = 1_000_000


LEADER_LOG = Repair(
    "src/sequence_paxos/leader.rs",
    "append_on_decided_prefix(suffix)",
    "append_on_prefix(old_decided_idx, suffix)",
)

AGREE = "replicas agree"
SAME = "the same text"
SERVED = "clients are served"

BUGS = [
    Bug("noraft", "vote-by-index", "under_faults", AGREE, "0.4.0", "0.6.0"),
    Bug("noraft", "common-prefix", "under_faults", "never panics", "0.5.0", "0.6.0", max_events=12_000_000),
    Bug("noraft", "ignored-leader", "without_faults", "the leader stays", "0.5.0", "0.6.0"),
    Bug("omnipaxos", "sync-beyond-log", "under_faults", AGREE, "0.2.0", "0.2.1", "for_safety", LEADER_LOG),
    Bug("omnipaxos", "stale-leader-log", "under_faults", AGREE, "0.2.1"),
    Bug("omnipaxos", "restarted-leader", "under_faults", SERVED, "0.2.1", repair=LEADER_LOG),
    Bug("foca", "unfinished-probe", "recovery", "no error", "0.4.1", "0.5.0"),
    Bug("foca", "former-identity", "lists", "its own peer", "0.6.0", "0.7.0"),
    Bug("yrs", "gap-of-one-client", "convergence", SAME, "0.18.2", "0.18.3", "in_causal_order"),
    Bug("yrs", "waiting-update", "convergence", SAME, "0.18.3"),
    Bug("yrs", "lost-inserts", "convergence", SAME, "0.28.2", "0.28.2", "in_causal_order"),
]


@dataclass(frozen=True)
class Result:
    # Until the test reported its failure, or until it ended.
    seconds: float
    # What the test reported; empty if it passed.
    failure: str = ""
    story_lines: int = 0
    # Only a hunt that has failed reports its events.
    events: int | None = None

    def __str__(self) -> str:
        if not self.failure:
            return f"nothing in {self.seconds:.0f} s"
        return "under 0.1 s" if self.seconds < 0.1 else f"{self.seconds:.1f} s"


def cargo(*arguments: str) -> str:
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve()
    environment = {**os.environ, "CARGO_TARGET_DIR": str(target)}
    done = subprocess.run(["cargo", *arguments], cwd=COPY, env=environment, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"`cargo {' '.join(arguments)}` failed in {COPY}:\n{done.stderr}")
    return done.stdout


def build(bug: Bug, version: str) -> str:
    """Builds the tests of a crate with this version, and returns their program."""
    shutil.rmtree(COPY, ignore_errors=True)
    shutil.copytree(HERE, COPY, ignore=shutil.ignore_patterns("target", "*.proptest-regressions", "*.failures"))
    shutil.copytree(HERE.parent / "src", COPY.parent / "src", dirs_exist_ok=True)
    manifest = COPY / "Cargo.toml"
    text = re.sub(rf'(?m)^({bug.crate} = {{ version = "=)[^"]*', rf"\g<1>{version}", manifest.read_text())
    manifest.write_text(text)
    if bug.repair:
        packages = json.loads(cargo("metadata", "--format-version=1"))["packages"]
        source = next(Path(it["manifest_path"]).parent for it in packages if it["name"] == bug.crate)
        repaired = COPY.parent / f"{bug.crate}-{version}"
        shutil.copytree(source, repaired, dirs_exist_ok=True)
        file = repaired / bug.repair.file
        file.write_text(file.read_text(encoding="utf-8").replace(bug.repair.old, bug.repair.new), encoding="utf-8")
        manifest.write_text(f'{text}\n[patch.crates-io]\n{bug.crate} = {{ path = "../{repaired.name}" }}\n')
    lines = cargo("test", "--no-run", "--test", bug.crate, "--message-format=json-render-diagnostics")
    return next(str(program) for line in lines.splitlines() if (program := json.loads(line).get("executable")))


def seconds_of(process: int, started: float) -> float:
    """The processor time of a process on Linux, and the real time elsewhere."""
    try:
        fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return time.monotonic() - started
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def use_one_core() -> None:
    if hasattr(os, "sched_setaffinity"):
        os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})


def run(program: str, test: str, log: Path, settings: dict[str, str]) -> Result:
    command = [program, "--include-ignored", "--exact", test]
    environment = {**os.environ, "RUST_BACKTRACE": "0", **settings}
    started, found_after, failure, output = time.monotonic(), 0.0, "", ""
    with subprocess.Popen(
        command,
        cwd=COPY,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        preexec_fn=use_one_core,
    ) as process:
        for line in process.stdout or []:
            output += line
            if not failure and (match := re.search(r": (?:the hunt|seed \d+) fails: (.+)", line)):
                found_after, failure = seconds_of(process.pid, started), match[1]
        seconds = seconds_of(process.pid, started)
    if failure:
        log.write_text(output, encoding="utf-8")
        story = re.findall(r"(?m)^[ A-Z] +(?:\d+\.\d+s +)?#\d+", output)
        events = re.search(r"The hunt found it after (\d+) event", output)
        return Result(found_after, failure, len(story), int(events[1]) if events else None)
    if "1 passed" not in output:
        sys.exit(f"{test} neither passed nor found a failing run:\n{output}")
    return Result(seconds)


def search(bug: Bug, version: str, test: str) -> tuple[Result, Result]:
    """The results of the hunt and of the sweep."""
    program = build(bug, version)
    settings = {"ORRERY_HUNT": str(EVENTS)} if (version, test) == (bug.buggy, bug.test) else {}
    hunt, sweep = (
        run(program, f"{kind}_{test}", FOUND / f"{bug.name}-{version}-{kind}.txt", settings)
        for kind in ("hunt", "sweep")
    )
    return hunt, sweep


def measure(bug: Bug) -> bool:
    """Prints the row of a bug, and returns whether all is as expected."""
    hunt, sweep = search(bug, bug.buggy, bug.test)
    fixed, passes = "", True
    if bug.fixed:
        passes = not any(result.failure for result in search(bug, bug.fixed, bug.fixed_test or bug.test))
        fixed = f"{bug.fixed} {'passes' if passes else 'FAILS'} {(bug.fixed_test or '').replace('_', ' ')}"
    hunted, swept = (
        f"another bug: {it.failure}" if it.failure and bug.claim not in it.failure else it for it in (hunt, sweep)
    )
    title = f"{bug.crate} {bug.buggy}: {bug.name}"
    cells = [title, hunted, hunt.events or "", hunt.story_lines or "", swept, fixed.strip()]
    print("|", " | ".join(map(str, cells)), "|", flush=True)
    is_within_limit = hunt.events is not None and hunt.events <= bug.max_events
    return bug.claim in hunt.failure and is_within_limit and passes


def main() -> None:
    names = sorted({bug.crate for bug in BUGS}) + [bug.name for bug in BUGS]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=names, metavar="NAME", help=f"a crate or a bug: {', '.join(names)}")
    only = parser.parse_args().only
    FOUND.mkdir(parents=True, exist_ok=True)
    print("Building the tests takes some minutes the first time.", file=sys.stderr)
    print("| bug | hunt | events | lines of the story | sweep | fixed version |\n|---|---|---|---|---|---|", flush=True)
    wrong = [bug.name for bug in BUGS if only in (None, bug.crate, bug.name) and not measure(bug)]
    if wrong:
        sys.exit(f"not as expected: {', '.join(wrong)}. The failing runs are in {FOUND}.")


if __name__ == "__main__":
    main()
