"""Records the profile with which `packaging/build` optimises the program.

The compiler optimises for size what the training never runs. So the training covers every protocol and kind of work.
"""

from __future__ import annotations

import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator

ROOT = Path(__file__).resolve().parent.parent
# `evidence/benches/run` measures sweeps of these scenarios, and hunts in Raft. The training leaves them out.
MEASURED = ["raft/chaos", "paxos/chaos"]
HUNTED = ["multi-paxos", "paxos", "vr", "chain", "abd", "dynamo", "bft", "swim", "two-phase-commit"]
EXPLORED = ["raft/small", "gossip/small", "byzantine/generals --set lies=any"]
PYTHON_NODE = ROOT / "process/libraries/python"
GO_NODE = ROOT / "process/unmodified/go"
# The exit codes of pass, fail and unknown. A short sweep can miss a probe, and a hunt that finds nothing is unknown.
VERDICTS = (0, 1, 3)


def find_profdata(target: Path) -> str:
    """Finds or installs `llvm-profdata`. It must be of the compiler's version of LLVM."""
    libraries = subprocess.check_output(["rustc", "--print", "target-libdir"], cwd=ROOT, text=True).strip()
    compiler = subprocess.check_output(["rustc", "--version", "--verbose"], cwd=ROOT, text=True)
    version = re.findall(r"LLVM version: (\d+)", compiler)[0]
    prefix = target / f"llvm-{version}"
    path = os.pathsep.join([str(Path(libraries).with_name("bin")), str(prefix / "bin")])
    if not shutil.which("llvm-profdata", path=path) and shutil.which("micromamba"):
        create = ["micromamba", "create", "--quiet", "--yes", "--prefix", str(prefix), "--channel", "conda-forge"]
        subprocess.call([*create, f"llvm-tools={version}"])
    found = shutil.which("llvm-profdata", path=path)
    if not found:
        sys.exit("the training needs llvm-profdata: run `rustup component add llvm-tools`, or give --untrained")
    return found


def simulations(scenarios: list[str]) -> Iterator[str]:
    # Threads would lose each other's counts, so every command has one.
    for name in scenarios:
        if name in MEASURED:
            continue
        seeds = 12 if name.endswith("chaos") else 1
        yield f"sweep {name} --seeds 0..{seeds} --jobs 1"
    yield "sweep raft/snapshot-chaos --seeds 0..4 --conformance --jobs 1"
    for protocol in HUNTED:
        yield f"hunt {protocol} --events 1000000 --jobs 1"
    for scenario in EXPLORED:
        yield f"explore {scenario} --jobs 1"
    yield "shrink raft/figure-8 --bug R1"
    yield "run raft/lease-chaos --record run.orrery"
    yield "replay run.orrery"
    yield "export asciicast raft/figure-8"


def checks(folder: Path) -> Iterator[str]:
    for history in ("store.edn", "store.jsonl"):
        yield f"run raft/contention-chaos --history {history}"
        yield f"check {history} --model kv"
        yield f"check {history} --model kv --consistency sequential"
    for model in ("list-append", "rw-register"):
        (folder / "transactions.jsonl").write_text("\n".join(transactions(model == "list-append")))
        for consistency in ("strict-serializable", "snapshot-isolation", "causal"):
            yield f"check transactions.jsonl --model {model} --consistency {consistency}"


def transactions(has_lists: bool) -> Iterator[str]:
    """A serial history of five clients. Each transaction reads one key and writes another."""
    lists: dict[int, list[int]] = {}
    registers: dict[int, int] = {}
    for number in range(1, 20_000):
        read = number // 20 + number % 7
        written = number // 20 + number % 3
        write = ["append" if has_lists else "w", written, number]
        seen = lists.get(read, []) if has_lists else registers.get(read)
        for kind, value in [("invoke", None), ("ok", seen)]:
            yield json.dumps({"process": number % 5, "type": kind, "f": "txn", "value": [["r", read, value], write]})
        lists.setdefault(written, []).append(number)
        registers[written] = number


def programs(folder: Path) -> Iterator[str]:
    shutil.copytree(PYTHON_NODE, folder, dirs_exist_ok=True)
    yield 'sweep process/election --command "python3 election.py" --seeds 0..40 --jobs 1'
    shutil.copytree(GO_NODE, folder / "go")
    # This also trains the compiler for WebAssembly.
    yield "run maelstrom/broadcast --bin go/flood --turns --time-limit 20 --rate 20 --nemesis partition"


def train(program: Path, profdata: str, profile: Path) -> None:
    """Runs an instrumented program, and writes its profile."""
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        counts = folder / "counts"
        # With an empty cache, the module of the Go node is compiled.
        env = {**os.environ, "LLVM_PROFILE_FILE": str(counts / "%m.profraw"), "XDG_CACHE_HOME": str(folder / "cache")}

        def run(arguments: str) -> str:
            command = [str(program), *shlex.split(arguments)]
            done = subprocess.run(command, cwd=folder, env=env, capture_output=True, encoding="utf-8")
            if done.returncode not in VERDICTS:
                sys.exit(f"`orrery {arguments}` ended with code {done.returncode}:\n{done.stderr or done.stdout}")
            return done.stdout

        scenarios = [one["scenario"] for one in json.loads(run("list --all --json")) if one["protocol"] != "process"]
        for arguments in itertools.chain(simulations(scenarios), checks(folder), programs(folder)):
            run(arguments)
        subprocess.check_call([profdata, "merge", "--output", str(profile), str(counts)])
