"""The parts that measure `orrery run` for every name: how its cost grows, and what a recording adds."""

from __future__ import annotations

import json
from functools import partial

from .builds import ROOT
from .processes import REFUSED, VERDICTS, Finished, run
from .scaling import FACTOR, MOST_SECONDS, Input, Measured, Work, cost, factor, measure, print_growth
from .settings import Settings
from .tables import table

# The names whose protocols declare their own base. `scenarios/bases/names.txt` has the others.
OWN_BASES = ["raft", "paxos", "multi-paxos", "2pc", "3pc", "swim", "gossip"]
WITH_OPTIONS = ["vr --loss 30%"]
# The usual sizes.
SECONDS = 60
RECORDED_SECONDS = 20
NODES = 20
FAULTS = 2_000
# A run with `--record` may take at most so many times as long as without.
MOST_FOR_RECORDING = 20
# The keys of each list of faults. Each fault has its own start and end.
FAULT_LISTS = [
    {"crash": "n2@{start}..{end}"},
    {"crash": "n2@{start}", "restart": "n2@{end}"},
    {"restart": "n2@{start}"},
    {"pause": "n2@{start}..{end}"},
    {"wipe": "n2@{start}"},
    {"clock": "n2:+1ms@{start}..{end}"},
    {"partition": "n1@{start}..{end}"},
    {"cut": "n1-n2@{start}..{end}"},
    {"loss": "10%@{start}..{end}"},
    {"latency": "20ms@{start}..{end}"},
]


def names() -> list[str]:
    lines = (ROOT / "scenarios/bases/names.txt").read_text().splitlines()
    return OWN_BASES + [line.split()[0] for line in lines if line and not line.startswith("#")] + WITH_OPTIONS


def runs(options: str, size: int, unit: str) -> list[Work]:
    """Some names refuse an option, as those with a fixed number of nodes do."""
    codes = (*VERDICTS, REFUSED)
    return [Work(f"run {name} {options} --quiet", size, unit, codes=codes, title=f"`{name}`") for name in names()]


def fault_lists(forms: dict[str, str], count: int) -> str:
    """The keys of a scenario with a fault every 4 ms."""
    lines = []
    for key, form in forms.items():
        faults = [form.format(start=f"{4 * number + 100}ms", end=f"{4 * number + 102}ms") for number in range(count)]
        lines.append(f"{key} = {json.dumps(faults, indent=0)}\n")
    return "".join(lines)


def write_faults(forms: dict[str, str], given: Input) -> None:
    start = f'protocol = "ping"\nnodes = 3\nstop_at = "{4 * given.size + 1000}ms"\n'
    given.write("faults.toml", start + fault_lists(forms, given.size))


def run_with_faults(forms: dict[str, str]) -> Work:
    title = " and ".join(f"`{key}`" for key in forms)
    return Work("run faults.toml --quiet", FAULTS, "faults", partial(write_faults, forms), VERDICTS, title)


def traffic(finished: Finished) -> tuple[int, int] | None:
    """The events of a run, and the bytes of its messages. `None` if it takes too long."""
    command = [word if word != "--quiet" else "--json" for word in finished.command]
    repeated = run(command, most_seconds=MOST_SECONDS)
    if repeated.is_out_of_time():
        return None
    report = repeated.require(VERDICTS).json()
    return report["events"], sum(kind["bytes"] for kind in report.get("message_kinds", {}).values())


def growth_of_traffic(measured: Measured) -> str:
    """If each node writes to all others, ten times the nodes send a hundred times the messages. That is no mistake."""
    usual = traffic(measured.usual)
    large = None if measured.large.is_out_of_time() else traffic(measured.large)
    if usual is None or large is None:
        return "at least"
    return f"{large[0] / usual[0]:,.0f} times the events, {large[1] / max(1, usual[1]):,.0f} times the bytes"


def growth(settings: Settings) -> None:
    by_duration = measure(runs("--duration {size}s", SECONDS, "seconds"), settings)
    print_growth("A run, by its duration.", by_duration, growth_of_traffic)
    by_nodes = measure(runs("--nodes {size}", NODES, "nodes"), settings)
    print_growth("A run, by its nodes.", by_nodes, growth_of_traffic)
    print_growth("A run, by its faults.", measure(map(run_with_faults, FAULT_LISTS), settings))


def recordings(settings: Settings) -> None:
    plain = measure(runs("--duration {size}s", RECORDED_SECONDS, "seconds"), settings)
    recorded = measure(runs("--duration {size}s --record run.orrery", RECORDED_SECONDS, "seconds"), settings)
    print_growth("A recording, by its duration.", recorded)

    rows = []
    for without, with_recording in zip(plain, recorded):
        if without.is_refused():
            continue
        usual = with_recording.usual.seconds / without.usual.seconds
        large = with_recording.large.seconds / without.large.seconds
        factors = [factor(usual, MOST_FOR_RECORDING), factor(large, MOST_FOR_RECORDING)]
        rows.append((max(usual, large), [without.work.name(), cost(without.large), *factors]))
    too_slow = sum(worst > MOST_FOR_RECORDING for worst, _ in rows)
    seconds = settings.scaled(RECORDED_SECONDS)
    table(
        f"A recording, as a multiple of the run. {too_slow} of {len(rows)} take more than {MOST_FOR_RECORDING} times:",
        ["name", f"the run of {FACTOR * seconds} s", f"times for {seconds} s", f"times for {FACTOR * seconds} s"],
        [row for _, row in sorted(rows, reverse=True)],
    )
