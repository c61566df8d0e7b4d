#!/usr/bin/env python3
"""Puts public bugs back into copies of `raft` and `openraft`, hunts for each, and prints a table.

It fails if the hunts of all seeds miss a bug, or if the published version fails the hunt that found it. The
counterexamples are kept in target/libraries/found.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
# As deep as the original, so that the paths in the manifest stay right.
COPY = ROOT / "target" / "libraries" / "current"
FOUND = COPY.parent / "found"
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve()
# Most hunts miss a rare bug, and any change of the simulated kernel decides anew which seeds find it.
SEEDS = range(1, 13)


@dataclass(frozen=True)
class Bug:
    crate: str
    # The number of its issue or pull request.
    report: int
    test: str
    # The budget of the hunt.
    events: int
    # The edit that undoes the fix.
    file: str
    fixed: str
    buggy: str

    @property
    def name(self) -> str:
        return f"{self.crate}-{self.report}"


BUGS = [
    Bug("raft", 416, "raft_recovers", 5_000_000, "src/raft.rs", ".chain(cs.get_voters_outgoing())", ""),
    Bug(
        "openraft",
        1808,
        "hunt_in_changes_under_partitions",
        500_000,
        "src/raft_state/membership_state/mod.rs",
        "self.effective.log_id().index() <= Some(snapshot_last_log_index)",
        "self.effective.log_id().index() <= membership_snapshot.log_id().index()",
    ),
]


def cargo(folder: Path, *arguments: str) -> str:
    command = ["cargo", *arguments]
    return subprocess.check_output(command, cwd=folder, env={**os.environ, "CARGO_TARGET_DIR": str(TARGET)}, text=True)


def copy_with(bug: Bug) -> Path:
    """Copies this workspace, and gives the copy a library that has the bug."""
    packages = json.loads(cargo(HERE, "metadata", "--format-version=1"))["packages"]
    manifest = next(it["manifest_path"] for it in packages if it["name"] == bug.crate)
    library = COPY.parent / bug.name
    shutil.copytree(Path(manifest).parent, library, dirs_exist_ok=True)
    text = (library / bug.file).read_text(encoding="utf-8")
    if text.count(bug.fixed) != 1:
        sys.exit(f"the edit of {bug.name} does not fit {bug.file}")
    (library / bug.file).write_text(text.replace(bug.fixed, bug.buggy), encoding="utf-8")

    shutil.rmtree(COPY, ignore_errors=True)
    shutil.copytree(HERE, COPY, ignore=shutil.ignore_patterns("target", "*.proptest-regressions", "*.failures"))
    with (COPY / "Cargo.toml").open("a", encoding="utf-8") as file:
        file.write(f'\n[patch.crates-io]\n{bug.crate} = {{ path = "../{bug.name}" }}\n')
    return COPY


def hunt(folder: Path, bug: Bug, seed: int) -> tuple[str, float]:
    """Returns the output of the bug's test, and its processor time with shrinking."""
    built = cargo(folder, "test", "--no-run", "--test", bug.crate, "--message-format=json-render-diagnostics")
    [program] = [path for line in built.splitlines() if (path := json.loads(line).get("executable"))]
    settings = {**os.environ, "ORRERY_HUNT": str(bug.events), "ORRERY_SHRINK_TIME": "30", "RUST_BACKTRACE": "0"}
    settings["ORRERY_SEED"] = str(seed)
    command = [program, "--exact", bug.test]
    before = os.times()
    done = subprocess.run(command, cwd=folder, env=settings, capture_output=True, encoding="utf-8")
    after = os.times()
    seconds = after.children_user + after.children_system - before.children_user - before.children_system
    return done.stdout + done.stderr, seconds


def measure(bug: Bug) -> bool:
    """Prints a row for each hunt, up to the first that finds the bug. Returns whether all is as expected."""
    copy = copy_with(bug)
    for seed in SEEDS:
        output, seconds = hunt(copy, bug, seed)
        (FOUND / f"{bug.name}.txt").write_text(output, encoding="utf-8")
        failure = re.search(r"the hunt fails: (.+)", output)
        events = re.search(r"The hunt found it after (\d+) event", output)
        if failure and events:
            passes = "1 passed" in hunt(HERE, bug, seed)[0]
            published = "passes" if passes else "FAILS"
            print(f"| {bug.name} | {seed} | {failure[1]} | {events[1]} | {seconds:.0f} s | {published} |", flush=True)
            return passes
        print(f"| {bug.name} | {seed} | not found | {bug.events} | {seconds:.0f} s | |", flush=True)
    return False


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=[bug.name for bug in BUGS])
    only = parser.parse_args().only
    FOUND.mkdir(parents=True, exist_ok=True)
    print("| bug | seed | violation | events | processor time | published version |")
    print("|---|---|---|---|---|---|", flush=True)
    wrong = [bug.name for bug in BUGS if only in (None, bug.name) and not measure(bug)]
    if wrong:
        sys.exit(f"not as expected: {', '.join(wrong)}. The output of the tests is in {FOUND}.")


if __name__ == "__main__":
    main()
