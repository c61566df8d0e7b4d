"""Runs a command, and measures its processor time and its memory."""

from __future__ import annotations

import json
import os
import resource
import signal
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any, Collection

# The exit codes of `orrery`.
AS_EXPECTED = 0
NOT_AS_EXPECTED = 1
REFUSED = 2
UNKNOWN = 3
# The cost of a run counts whatever its verdict is.
VERDICTS = (AS_EXPECTED, NOT_AS_EXPECTED, UNKNOWN)
# Only so much output is read, because the system counts the memory of this script into that of each later command.
OUTPUT_BYTES = 4_000_000
# Linux counts the peak memory in kilobytes, and macOS in bytes.
MEMORY_UNIT = 1 if sys.platform == "darwin" else 1024


@dataclass(frozen=True)
class Finished:
    command: list[str]
    # A negative code is the signal that has ended it.
    code: int
    output: str
    errors: str
    # The processor time includes the command's child processes. The memory is that of the largest single process.
    seconds: float
    peak_bytes: int

    def is_out_of_time(self) -> bool:
        return self.code == -signal.SIGXCPU

    def require(self, codes: Collection[int] = (AS_EXPECTED,)) -> Finished:
        """Ends the script unless the command has one of these exit codes."""
        if self.code not in codes:
            sys.exit(f"`{' '.join(self.command)}` ended with code {self.code}:\n{self.errors or self.output}")
        return self

    def json(self) -> Any:
        return json.loads(self.output)


def run(command: list[str], folder: Path | None = None, most_seconds: int = 3600) -> Finished:
    """Runs a command in `folder`, or else in an empty one. It is ended after `most_seconds` of processor time."""
    if folder is None:
        with tempfile.TemporaryDirectory() as empty:
            return run(command, Path(empty), most_seconds)

    def set_limits() -> None:
        resource.setrlimit(resource.RLIMIT_CPU, (most_seconds, most_seconds + 1))
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))

    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
        child = subprocess.Popen(
            command, cwd=folder, stdin=subprocess.DEVNULL, stdout=output, stderr=errors, preexec_fn=set_limits
        )
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = -os.WTERMSIG(status) if os.WIFSIGNALED(status) else os.WEXITSTATUS(status)
        seconds = usage.ru_utime + usage.ru_stime
        peak_bytes = usage.ru_maxrss * MEMORY_UNIT
        return Finished(command, child.returncode, beginning(output), beginning(errors), seconds, peak_bytes)


def beginning(file: IO[bytes]) -> str:
    file.seek(0)
    return file.read(OUTPUT_BYTES).decode(errors="replace")
