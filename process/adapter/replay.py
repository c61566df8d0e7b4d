"""Gives your node the inputs in replay.jsonl. `orrery replay TOKEN --debug` writes both files.

Start this file in your IDE's debugger. With the number of an event as its argument, it stops there in pdb.
"""

from __future__ import annotations

import builtins
import importlib
import json
import os
import pdb
import runpy
import subprocess
import sys
import traceback
from bdb import BdbQuit
from pathlib import Path
from types import FrameType
from typing import Any

COMMAND: list[str] = []
INPUTS = Path(__file__).resolve().with_suffix(".jsonl")
STOP_AT = int(sys.argv[1]) if len(sys.argv) > 1 else 0


def is_own(frame: FrameType) -> bool:
    path = Path(frame.f_code.co_filename)
    return Path(COMMAND[0]).parent in path.parents and path.name != "orrery.py" and frame.f_globals is not globals()


def stop_in_own_code(frame: FrameType, event: str, argument: Any) -> Any:
    if not is_own(frame):
        return None
    debugger = pdb.Pdb()
    debugger.set_trace(frame)
    return debugger.trace_dispatch


def print_effects(runtime: Any, *_: Any) -> None:
    """Replaces the end of a turn, in which the library writes to Orrery."""
    for line in map(json.loads, runtime.lines):
        body = line["body"]
        if line["dest"] != "orrery":
            print(f"    send {body} to {line['dest']}")
        elif body["type"] == "set_timer":
            print(f"    set_timer {body['name']!r} after {body['after'] / 1e9}s")
        else:
            print("   ", body.pop("type"), *(f"{key}={value!r}" for key, value in body.items()))
    runtime.lines.clear()


def replay(node_class: type) -> None:
    """Replaces `orrery.run`."""
    library = sys.modules["orrery"]
    library._replace_clock_and_random()
    runtime: Any = None
    usual_hook = sys.breakpointhook
    for line in map(json.loads, INPUTS.read_bytes().splitlines()):
        print(line["title"], flush=True)
        vars(builtins)["replay_event"] = line["event"]
        sys.breakpointhook = usual_hook if line["event"] > STOP_AT else lambda *_, **__: None
        if line["event"] == STOP_AT:
            sys.settrace(stop_in_own_code)
        is_timer = line["src"] == "orrery" and line["body"]["type"] == "timer"
        if line["body"]["type"] == "init" and line["src"].startswith("c"):
            runtime = library._Runtime(node_class, line)
        elif is_timer and line["body"]["name"] not in runtime.deadlines:
            sys.exit("Your node has not set this timer. After an edit, repeat `orrery replay` to get new inputs.")
        else:
            runtime.turn(line)


def main() -> None:
    if os.environ.get("PYTHONHASHSEED") != "0":
        # The order of sets must be that of the test, and only a new interpreter can change it.
        print("Starting again with PYTHONHASHSEED=0. Set that variable if your debugger does not follow.", flush=True)
        sys.exit(subprocess.call([sys.executable, *sys.argv], env={**os.environ, "PYTHONHASHSEED": "0"}))
    # An IDE must get the exceptions itself.
    has_debugger = sys.gettrace() is not None or "pydevd" in sys.modules
    sys.argv = COMMAND
    sys.path.insert(0, os.path.dirname(COMMAND[0]))
    stdout = sys.stdout
    library: Any = importlib.import_module("orrery")
    sys.stdout = stdout
    library.run = replay
    library._Runtime.end = print_effects
    try:
        runpy.run_path(COMMAND[0], run_name="__main__")
    except BdbQuit:
        pass
    except (Exception, KeyboardInterrupt) as error:
        if has_debugger:
            raise
        examine(error)
        sys.exit(1)


def examine(error: BaseException) -> None:
    """Prints the trace from the handler on, and opens pdb on a terminal."""
    trace = error.__traceback__
    while trace and (not is_own(trace.tb_frame) or (trace.tb_frame.f_code.co_name == "<module>" and trace.tb_next)):
        trace = trace.tb_next
    sys.stdout.flush()
    traceback.print_exception(type(error), error, trace or error.__traceback__)
    if trace and sys.stdin.isatty():
        pdb.post_mortem(trace)


if __name__ == "__main__":
    main()
