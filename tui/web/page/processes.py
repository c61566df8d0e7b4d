"""Runs several programs in one interpreter, each with its own modules.

A program cannot wait for input here. So `orrery.run` and `orrery_checker.serve` end its script, and `Process` then
hands it one line at a time.
"""

from __future__ import annotations

import importlib
import itertools
import json
import linecache
import os
import sys
import time
import traceback
from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

FOLDERS = ("/work/", "/files/")
ENTROPY = os.urandom
REAL_CLOCK = time.monotonic
sys.dont_write_bytecode = True
os.environ["PYTHONBREAKPOINT"] = "0"
sys.stdout = sys.stderr  # Both libraries keep standard output for their answers.


def sleep(seconds: float) -> None:
    """Waits as `time.sleep` does. Pyodide's own function cannot be interrupted when the handler's time is over."""
    if seconds < 0:
        raise ValueError("sleep length must be non-negative")
    end = REAL_CLOCK() + seconds
    while REAL_CLOCK() < end:
        pass


time.sleep = sleep


class Waiting(BaseException):
    """The script has begun to wait for input. A node gives its class."""


def wait(node_class: type | None = None) -> NoReturn:
    raise Waiting(node_class)


class Process:
    # All processes share the library for nodes, because it replaces the interpreter's clock and random numbers.
    library: Any = None
    # The process whose modules are in `sys.modules`.
    current: Process | None = None

    def __init__(self, arguments: list[str]) -> None:
        self.arguments = arguments
        self.modules: dict[str, ModuleType] = {}
        self.is_started = False
        self.node_class: type | None = None
        self.runtime: Any = None
        self.checker: Any = None

    def enter(self) -> None:
        if Process.current is self:
            return
        if Process.current:
            Process.current.leave()
        Process.current, sys.argv = self, self.arguments
        sys.path[:] = [os.path.dirname(self.arguments[0]), "/files", *STANDARD_PATH]
        sys.modules.update(self.modules)

    def leave(self) -> None:
        for name in self.modules:
            sys.modules.pop(name, None)

    def adopt_modules(self) -> None:
        for name, module in list(sys.modules.items()):
            if name != "orrery" and str(getattr(module, "__file__", "")).startswith(FOLDERS):
                self.modules[name] = module

    def run_script(self) -> None:
        path = self.arguments[0]
        if Process.library is None and (library := optional("orrery")):
            Process.library = library
            library.run = wait
            library._replace_clock_and_random()
        if Process.library:
            # As in a real process, what a script draws before its first turn differs each time.
            Process.library._source.seed(ENTROPY(16))
        self.checker = optional("orrery_checker")
        if self.checker:
            self.checker.serve = wait
        main = sys.modules["__main__"] = ModuleType("__main__")
        main.__file__ = path
        try:
            exec(compile(Path(path).read_bytes(), path, "exec", dont_inherit=True), vars(main))
        except Waiting as waiting:
            self.node_class = waiting.args[0]
        else:
            raise SystemExit

    def handle(self, line: dict[str, Any]) -> None:
        if self.node_class is None:
            os.write(1, (json.dumps(self.checker._judge(line)) + "\n").encode())
        elif line["body"]["type"] == "init" and line["src"].startswith("c"):
            self.runtime = Process.library._Runtime(self.node_class, line)
        else:
            self.runtime.turn(line)


STANDARD_PATH = [folder for folder in sys.path if folder]
numbers = itertools.count()
processes: dict[int, Process] = {}


def optional(name: str) -> Any:
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError:
        return None


def write(folder: str, files: str) -> None:
    for name, text in json.loads(files).items():
        path = Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    importlib.invalidate_caches()
    linecache.clearcache()


def start(arguments: str) -> int:
    number = next(numbers)
    processes[number] = Process(json.loads(arguments))
    return number


def end(number: int) -> None:
    del processes[number]


def exchange(number: int, lines: str) -> int | None:
    """Lets a process handle the lines. Returns its exit code if it ends."""
    process = processes[number]
    process.enter()
    known = len(sys.modules)
    try:
        if not process.is_started:
            process.is_started, known = True, 0
            process.run_script()
        for line in lines.split("\n")[:-1]:
            process.handle(json.loads(line))
    except SystemExit as ending:
        return ending.code if isinstance(ending.code, int) else int(ending.code is not None)
    except BaseException as error:
        frames = error.__traceback__
        while frames and frames.tb_frame.f_code.co_filename == "<processes>":
            frames = frames.tb_next
        if isinstance(error, KeyboardInterrupt):
            # Its time is over, and the missing answer says so. The trace shows where it was.
            traceback.print_exception(TimeoutError, TimeoutError("the handler was still running"), frames)
            return None
        traceback.print_exception(type(error), error, frames)
        return 1
    finally:
        sys.stderr.flush()
        if len(sys.modules) != known:
            process.adopt_modules()
    return None
