"""Measures a command on a usual input and on one ten times as large, and prints how its cost grows."""

from __future__ import annotations

import shlex
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Collection, Iterable

from .processes import AS_EXPECTED, REFUSED, Finished, run
from .settings import Settings
from .tables import table, tell

FACTOR = 10
# Ten times the work may take at most so many times the processor time and the memory.
MOST_GROWTH = 15
# A command is ended after so much processor time, so that one quadratic command does not hold up the others.
MOST_SECONDS = 60
# A command that takes longer is measured only once, because chance matters little to it.
LONG_SECONDS = 1.0


@dataclass(frozen=True)
class Input:
    """An empty folder for a command, and the size of the input to put there."""

    program: Path
    folder: Path
    size: int

    def run(self, arguments: str) -> Finished:
        """Runs the program in the folder. `{size}` in `arguments` stands for the size."""
        words = shlex.split(arguments.replace("{size}", str(self.size)))
        return run([str(self.program), *words], self.folder, MOST_SECONDS)

    def write(self, name: str, text: str) -> None:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


@dataclass(frozen=True)
class Work:
    """A command whose work is in proportion to a size."""

    arguments: str
    # The usual size. `None` if the command has no input that can grow.
    size: int | None
    # What the size counts, such as `seeds`.
    unit: str = ""
    # Writes the files that the command reads. Its time does not count.
    prepare: Callable[[Input], None] | None = None
    codes: Collection[int] = (AS_EXPECTED,)
    # What the tables show, if the arguments do not say it.
    title: str | None = None

    def name(self) -> str:
        return self.title or f"`{self.arguments.replace('{size}', 'N')}`"


@dataclass(frozen=True)
class Measured:
    work: Work
    size: int
    usual: Finished
    large: Finished

    def is_refused(self) -> bool:
        return REFUSED in (self.usual.code, self.large.code)

    def time_growth(self) -> float:
        return self.large.seconds / self.usual.seconds

    def memory_growth(self) -> float:
        return self.large.peak_bytes / self.usual.peak_bytes

    def growth(self) -> float:
        return float("inf") if self.large.is_out_of_time() else max(self.time_growth(), self.memory_growth())


def measure_size(work: Work, program: Path, size: int, turns: int) -> Finished:
    """The fastest of the turns. Each has its own folder, because some commands resume from their files."""
    results = []
    for _ in range(turns):
        with tempfile.TemporaryDirectory() as folder:
            given = Input(program, Path(folder), size)
            if work.prepare:
                work.prepare(given)
            result = given.run(work.arguments)
        results.append(result if result.is_out_of_time() else result.require(work.codes))
        if result.seconds > LONG_SECONDS:
            break
    return min(results, key=lambda result: result.seconds)


def measure(works: Iterable[Work], settings: Settings, program: Path | None = None) -> list[Measured]:
    program = program or settings.program
    measured = []
    for work in works:
        if not settings.rows.search(work.name()):
            continue
        tell(f"measuring {work.name()}")
        size = settings.scaled(work.size or 1)
        usual = measure_size(work, program, size, settings.turns)
        large = usual if work.size is None else measure_size(work, program, FACTOR * size, settings.turns)
        measured.append(Measured(work, size, usual, large))
    return measured


def cost(finished: Finished) -> str:
    if finished.is_out_of_time():
        return f"ended after {MOST_SECONDS} s"
    return f"{finished.seconds * 1e3:,.0f} ms, {finished.peak_bytes / 1e6:,.0f} MB"


def factor(value: float, most: float = MOST_GROWTH) -> str:
    """A factor above its limit is bold."""
    return f"**{value:.1f}**" if value > most else f"{value:.1f}"


def print_growth(title: str, measured: list[Measured], remark: Callable[[Measured], str] | None = None) -> None:
    """Prints the worst growth first. `remark` may explain a growth above the limit."""
    growing = [it for it in measured if it.work.size is not None and not it.is_refused()]
    too_fast = sum(it.growth() > MOST_GROWTH for it in growing)
    rows = []
    for it in sorted(growing, key=Measured.growth, reverse=True):
        time = factor(it.time_growth())
        if remark and it.growth() > MOST_GROWTH:
            time += f" ({remark(it)})"
        size = f"{it.size:,} {it.work.unit}"
        rows.append([it.work.name(), size, cost(it.usual), cost(it.large), time, factor(it.memory_growth())])
    heading = ["command", "N", "for N", f"for {FACTOR} N", "times the time", "times the memory"]
    table(f"{title} {too_fast} of {len(rows)} grow more than {MOST_GROWTH} times:", heading, rows)
    refused = [it.work.name() for it in measured if it.is_refused()]
    if refused:
        print(f"These refuse one of the two sizes: {', '.join(refused)}.\n")


def print_slowest(measured: list[Measured]) -> None:
    slowest = sorted(measured, key=lambda it: it.usual.seconds, reverse=True)[:10]
    rows = []
    for it in slowest:
        size = "-" if it.work.size is None else f"{it.size:,} {it.work.unit}"
        rows.append([it.work.name(), size, cost(it.usual)])
    table("The slowest commands on their usual input:", ["command", "N", "cost"], rows)
