"""What the command line tells each part."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Pattern

OURS = "this checkout"


@dataclass(frozen=True)
class Settings:
    program: Path
    # The earlier programs, by their names.
    baselines: dict[str, Path]
    # The programs that `--peers`, `--searches` and `--measure` name. A part builds the one that it lacks.
    peers: Path | None
    searches: Path | None
    measure: Path | None
    turns: int
    scale: float
    counts_instructions: bool
    # The parts on growth measure only the rows whose title matches this regular expression.
    rows: Pattern[str]

    def programs(self) -> dict[str, Path]:
        return {OURS: self.program, **self.baselines}

    def scaled(self, size: int) -> int:
        return max(1, int(size * self.scale))
