"""Writes the files that the timed commands read. Each function makes an input of the size that it is given."""

from __future__ import annotations

import json
import shutil
from dataclasses import replace

from .builds import ROOT
from .growth import fault_lists, write_faults
from .processes import VERDICTS
from .scaling import Input

PYTHON_NODES = ROOT / "process/libraries/python"
ASSIGNMENT = "glomers-1-echo"
# A usual run with faults. Its size is its duration in seconds.
RUN = "multi-paxos --duration {size}s --crash leader@1s..2s --loss 2%"


def recording(given: Input) -> None:
    given.run(f"run {RUN} --record run.orrery --quiet").require()


def scenario(given: Input) -> None:
    given.write("run.toml", f'protocol = "raft"\nstop_at = "{given.size}s"\ncrash = "n1@1s..2s"\n')


def short_scenario(given: Input) -> None:
    scenario(replace(given, size=10))


def many_faults(given: Input) -> None:
    write_faults({"partition": "n1@{start}..{end}", "crash": "n2@{start}..{end}"}, given)


def late_failure(given: Input) -> None:
    """All disks of a Raft cluster are lost after so many seconds."""
    wipe = f'wipe = "n1,n2,n3@{given.size}s"'
    given.write("failure.toml", f'protocol = "raft"\nnodes = 3\nstop_at = "{given.size + 3}s"\n{wipe}\n')


def failure_after_faults(given: Input) -> None:
    """The same failure, after so many faults that have nothing to do with it."""
    faults = fault_lists({"partition": "n1@{start}..{end}", "pause": "n2@{start}..{end}"}, given.size // 2)
    end = 2 * given.size + 1000
    wipe = f'wipe = "n1,n2,n3@{end}ms"'
    given.write("failure.toml", f'protocol = "raft"\nnodes = 3\nstop_at = "{end + 3000}ms"\n{wipe}\n{faults}')


def history(given: Input) -> None:
    given.run(f"run {RUN} --history history.jsonl --quiet").require()


def transactions(given: Input) -> None:
    """A serial history of five clients. Each transaction reads one list, and appends to another."""
    lists: dict[int, list[int]] = {}
    with (given.folder / "history.jsonl").open("w") as file:
        for number in range(given.size):
            read = number // 20 + number % 7
            appended = number // 20 + number % 3
            for kind, seen in [("invoke", None), ("ok", lists.get(read, []))]:
                steps = [["r", read, seen], ["append", appended, number]]
                print(json.dumps({"process": number % 5, "type": kind, "f": "txn", "value": steps}), file=file)
            lists.setdefault(appended, []).append(number)


def shards(given: Input) -> None:
    for shard in (1, 2):
        given.run(f"sweep ping/lossy --seeds 0..{{size}} --shard {shard}/2 --progress {shard}.sweep").require(VERDICTS)


def python_nodes(given: Input) -> None:
    for node in PYTHON_NODES.glob("*.py"):
        shutil.copy(node, given.folder)


def started_assignment(given: Input) -> None:
    given.run(f"assignment start {ASSIGNMENT} --out work").require()
    move_up(given, "work")


def solved_assignment(given: Input) -> None:
    started_assignment(given)
    python_nodes(given)
    shutil.copy(ROOT / f"course/assignments/{ASSIGNMENT}/solutions/reference.py", given.folder / "node.py")


def course(given: Input) -> None:
    given.run(f"course new course {ASSIGNMENT}").require()
    move_up(given, "course")


def submissions(given: Input) -> None:
    """A class of this size. Its submissions differ, so that none has the saved result of another."""
    course(given)
    for student in range(given.size):
        work = replace(given, folder=given.folder / f"submissions/{ASSIGNMENT}/student{student}")
        work.folder.mkdir()
        solved_assignment(work)
        with (work.folder / "node.py").open("a") as node:
            print(f"# student {student}", file=node)


def move_up(given: Input, name: str) -> None:
    """Moves the content of a new folder to where the command runs."""
    for path in (given.folder / name).iterdir():
        path.rename(given.folder / path.name)
    (given.folder / name).rmdir()
