"""Runs cases.txt, and fails if a machine prints something else.

usage: compare.py simulated | real
`real` must run as `unshare -Urn python3 compare.py real`. It makes two network namespaces for each case.
"""

from __future__ import annotations

import json
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Dict, Iterator

END = 8
NODES = ["n1", "n2"]
OTHER = {"n1": "n2", "n2": "n1"}
Case = Dict[str, Any]


def read_cases() -> Iterator[Case]:
    for paragraph in Path("cases.txt").read_text().split("\n\n")[1:]:
        name, *lines = paragraph.strip().split("\n")
        keys = dict(line.strip().split(":") for line in lines)
        lists = {key: [item.strip() for item in text.split(",") if item.strip()] for key, text in keys.items()}
        yield {
            "name": name,
            "steps": {node: keys[node].split("|") for node in NODES},
            "faults": [fault.split() for fault in lists.get("faults", [])],
            "prints": {node: lists.get(f"{node} prints", []) for node in NODES},
        }


def simulate(numbered: tuple[int, Case]) -> str | None:
    number, case = numbered
    commands = []
    for node in NODES:
        first, second = (f"exec ./peer 240.0.0.{OTHER[node][1]} {case['steps'][node][start]}" for start in (0, -1))
        commands.append(f"[ -e started ] && {second}; : >started; sync .; {first}")
    plan = []
    kind = "power"
    for seconds, word, *node in case["faults"]:
        if word in ("kill", "power"):
            kind = word
            action = f'crash = "{node[0]}"'
        elif word == "start":
            action = f'restart = "{node[0]}"'
        elif word == "cut" and node:
            action = f'cut = {{ from = ["{node[0]}"], to = ["{OTHER[node[0]]}"] }}'
        else:
            action = 'cut = { isolate = "n1" }' if word == "cut" else 'heal = "all"'
        plan.append(f'{{ at = "{seconds}s", {action} }}')
    prints = ", ".join(f"{node} = {json.dumps(lines)}" for node, lines in case["prints"].items())
    Path(f"{number}.toml").write_text(f"""format = 1
title = "{case["name"]}"
protocol = "linux"
commands = {json.dumps(commands)}
checker = "python3 check.py"
nodes = 2
stop_at = "{END}s"
link = {{ latency = {{ uniform = "1ms..5ms" }} }}
plan = [{", ".join(plan)}]
parameters = {{ crash_kind = "{kind}", verify = false, checker_config = {{ {prints} }} }}
""")
    command = ["orrery", "run", f"{number}.toml", "--seed"]
    for seed in ("1", "2", "3"):
        result = subprocess.run([*command, seed], capture_output=True, text=True, check=False)
        if result.returncode != 0:
            return result.stdout + result.stderr
    return None


class Machine:
    """A network namespace, which lives as long as a sleeping process."""

    def __init__(self, node: str) -> None:
        self.node = node
        self.holder = subprocess.Popen(["unshare", "-n", "sh", "-c", "echo; exec sleep 60"], stdout=subprocess.PIPE)
        assert self.holder.stdout
        self.holder.stdout.readline()
        self.enter = ["nsenter", "-n", "-t", str(self.holder.pid)]

    def ip(self, *commands: str) -> None:
        subprocess.run([*self.enter, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)

    def connect(self) -> None:
        number = self.node[1]
        self.ip(f"link set {self.node} address 02:00:00:00:00:0{number} up")
        self.ip(f"addr add 10.0.0.{number}/24 dev {self.node}")

    def set_link(self, is_open: bool) -> None:
        """The peer drops frames for another address without a word."""
        peer = OTHER[self.node][1]
        address = f"02:00:00:00:00:0{peer if is_open else 9}"
        self.ip(f"neigh replace 10.0.0.{peer} lladdr {address} dev {self.node} nud permanent")

    def start(self, steps: str) -> subprocess.Popen[str]:
        command = [*self.enter, "./peer", f"10.0.0.{OTHER[self.node][1]}", *steps.split()]
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def run_for_real(case: Case) -> dict[str, list[str]]:
    machines = {node: Machine(node) for node in NODES}
    holders = [machine.holder for machine in machines.values()]
    machines["n1"].ip(f"link add n1 type veth peer name n2 netns {machines['n2'].holder.pid}")
    for machine in machines.values():
        machine.connect()
        machine.set_link(True)
    # The namespaces of the other cases are made meanwhile.
    time.sleep(2)
    cut: set[str] = set()
    off: set[str] = set()
    start = time.monotonic()
    programs = {node: [machines[node].start(case["steps"][node][0])] for node in NODES}
    for seconds, word, *nodes in [*case["faults"], [END, "end"]]:
        time.sleep(max(0, start + float(seconds) - time.monotonic()))
        node = nodes[0] if nodes else ""
        if word in ("cut", "heal"):
            cut = set(nodes or NODES) if word == "cut" else set()
        elif word == "power":
            off.add(node)
        elif word == "end":
            off = set(NODES)
        elif word == "start" and node in off:
            # The new namespace knows no connection.
            new = Machine(node)
            holders.append(new.holder)
            machines[node].ip(f"link set {node} netns {new.holder.pid}")
            new.connect()
            machines[node] = new
            off.remove(node)
        for machine in machines.values():
            machine.set_link(not off and machine.node not in cut)
        if word in ("kill", "power"):
            programs[node][-1].kill()
        elif word == "start":
            programs[node].append(machines[node].start(case["steps"][node][1]))
    processes: list[subprocess.Popen[Any]] = [*holders, *programs["n1"], *programs["n2"]]
    for process in processes:
        process.kill()
        process.wait()
    return {node: [line.strip() for program in programs[node] for line in program.stdout or []] for node in NODES}


def compare_with_linux(numbered: tuple[int, Case]) -> str | None:
    _, case = numbered
    # On a busy machine, a fault can come too late.
    for _ in range(3):
        prints = run_for_real(case)
        if prints == case["prints"]:
            return None
    return f"Linux prints {prints}"


def main() -> None:
    cases = list(read_cases())
    is_real = sys.argv[1] == "real"
    with ThreadPoolExecutor(len(cases) if is_real else 2) as pool:
        problems = list(pool.map(compare_with_linux if is_real else simulate, enumerate(cases)))
    for case, problem in zip(cases, problems):
        if problem:
            print(f"{case['name']}:\n{problem}")
    print(f"{problems.count(None)} of {len(cases)} cases agree")
    sys.exit(any(problems))


main()
