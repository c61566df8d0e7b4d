"""Speaks the protocol of turns for a program that knows only Maelstrom's. See docs/reference/node-protocol.md."""

from __future__ import annotations

import datetime
import enum
import gc
import importlib
import json
import math
import os
import queue
import random
import signal
import sys
import threading
import time
import traceback
import uuid
from collections import deque
from contextlib import suppress
from itertools import islice
from types import SimpleNamespace
from typing import Any, Callable

import orrery_threads
from orrery_threads import SECOND, is_program, patch, scheduler

# The wall clock shows 2024-01-01 00:00 UTC when `now` is 0.
EPOCH = 1_704_067_200 * SECOND
PRELOADED = ("concurrent.futures.thread", "copy", "dataclasses", "logging", "pathlib", "pprint", "secrets")
FEATURES = ("reuse", "show", "batch")
# The host reports a line of this length as too long, so its end need not be awaited.
LONGEST_LINE = 16 << 20
MAX_VALUES, MAX_ITEMS, MAX_DEPTH, MAX_TEXT = 5000, 200, 8, 200

_real_time = SimpleNamespace(**vars(time))


class Clock:
    """The functions of `time`. Like those, bound methods can be stored in a class."""

    def __init__(self) -> None:
        self.now = 0
        self.lead = 0
        self.last_reading = 0

    def advance(self, now: int, deadline: int = 0) -> None:
        """Follows the host's clock. A timer reaches its deadline even if that clock stands still."""
        scheduler.now += max(0, now - self.now)
        missing = max(0, deadline - scheduler.now)
        scheduler.now += missing
        if now < self.now:
            self.last_reading = 0
        else:
            self.lead += missing
        self.now = now

    def time_ns(self) -> int:
        scheduler.count_busy()
        # Programs make identifiers from the time, so two readings differ by a microsecond or more.
        self.last_reading = max(EPOCH + self.now + self.lead, self.last_reading + 1000)
        return self.last_reading

    def monotonic_ns(self) -> int:
        scheduler.count_busy()
        return scheduler.now

    def time(self) -> float:
        return self.time_ns() / SECOND

    def monotonic(self) -> float:
        return self.monotonic_ns() / SECOND

    def gmtime(self, seconds: float | None = None) -> Any:
        return _real_time.gmtime(self.time() if seconds is None else seconds)

    def localtime(self, seconds: float | None = None) -> Any:
        return _real_time.localtime(self.time() if seconds is None else seconds)

    def install(self) -> None:
        patch(time, sleep=scheduler.sleep, time=self.time, time_ns=self.time_ns)
        for name in ("monotonic", "perf_counter", "process_time", "thread_time"):
            patch(time, **{name: self.monotonic, name + "_ns": self.monotonic_ns})
        patch(
            time,
            gmtime=self.gmtime,
            localtime=self.localtime,
            strftime=lambda pattern, moment=None: _real_time.strftime(pattern, moment or self.localtime()),
            asctime=lambda moment=None: _real_time.asctime(moment or self.localtime()),
            ctime=lambda seconds=None: _real_time.asctime(self.localtime(seconds)),
            clock_gettime_ns=lambda kind: self.time_ns() if kind == time.CLOCK_REALTIME else self.monotonic_ns(),
            clock_gettime=lambda kind: time.clock_gettime_ns(kind) / SECOND,
        )
        patch(threading, _time=self.monotonic)
        patch(queue, time=self.monotonic)
        patch(datetime, datetime=DateTime)


class DateTime(datetime.datetime):
    """Python's own class reads the system's clock directly."""

    __slots__ = ()

    @classmethod
    def now(cls, tz: datetime.tzinfo | None = None) -> DateTime:
        return cls.fromtimestamp(time.time(), tz)

    @classmethod
    def utcnow(cls) -> DateTime:
        return cls.now(datetime.timezone.utc).replace(tzinfo=None)


def install_random(init: dict[str, Any]) -> None:
    """Seeds all sources of random numbers. This happens once, so that a program's own `random.seed` holds."""
    bits = random.Random(f"{init['draw']} {init['dest']} {init['body'].get('restarts')}").getrandbits
    seed, uuid1, kill, real_pid = random.Random.seed, uuid.uuid1, os.kill, os.getpid()

    def urandom(size: int) -> bytes:
        return bits(8 * size).to_bytes(size, "big") if size else b""

    patch(random.Random, seed=lambda self, a=None, version=2: seed(self, bits(128) if a is None else a, version))
    patch(random, _urandom=urandom, seed=vars(random)["_inst"].seed)
    random.seed()
    address = bits(48)
    patch(uuid, getnode=lambda: address, uuid1=lambda node=None, clock_seq=None: uuid1(node or address, clock_seq))
    pid = (1 << 23) + bits(23)  # No real process has such a high number.
    patch(os, urandom=urandom, getpid=lambda: pid, kill=lambda to, number: kill(real_pid if to == pid else to, number))


class Snapshot:
    """A bounded copy of the program's plain data. `...` stands for a value that is left out."""

    def __init__(self) -> None:
        self.budget = MAX_VALUES
        self.objects: set[int] = set()

    def take(self) -> Any:
        """Copies the globals of the script, and the locals of the main thread and of its main task."""
        innermost = sys._current_frames()[threading.main_thread().ident or 0]
        frames = [frame for frame, _ in traceback.walk_stack(innermost)][::-1]
        for frame in list(frames):
            if frame.f_code.co_name == "run_until_complete":
                with suppress(AttributeError, KeyError):
                    frames.append(frame.f_locals["future"].get_coro().cr_frame)
        variables = dict(vars(sys.modules["__main__"]))
        for frame in frames:
            if frame and is_program(frame.f_code.co_filename):
                variables.update({name: value for name, value in frame.f_locals.items() if name not in variables})
        return self.copy({name: value for name, value in variables.items() if not name.startswith("__")}, 0)

    def copy(self, value: Any, depth: int) -> Any:
        self.budget -= 1
        if isinstance(value, enum.Enum):
            return value.name
        if isinstance(value, str):
            return value[:MAX_TEXT].encode(errors="replace").decode()
        if isinstance(value, float):
            return value if math.isfinite(value) else str(value)
        if isinstance(value, int):
            return value if value.bit_length() < 64 else hex(value)[:MAX_TEXT]
        if value is None:
            return None
        if depth < MAX_DEPTH and self.budget > 0:
            with suppress(Exception):
                return self._copy_parts(value, depth + 1)
        return ...

    def _copy_parts(self, value: Any, depth: int) -> Any:
        if isinstance(value, dict):
            pairs = [(self.copy(key, depth), self.copy(item, depth)) for key, item in islice(value.items(), MAX_ITEMS)]
            return {str(key): item for key, item in pairs if key is not ... and item is not ...}
        if isinstance(value, (list, tuple, deque, set, frozenset)):
            copies = (self.copy(item, depth) for item in islice(value, MAX_ITEMS))
            items = [item for item in copies if item is not ...]
            if isinstance(value, (set, frozenset)):
                items.sort(key=lambda item: (0, item) if isinstance(item, (int, float)) else (1, str(item)))
            return items + ([f"{len(value) - MAX_ITEMS} more"] if len(value) > MAX_ITEMS else [])
        kind = type(value)
        file = getattr(sys.modules[kind.__module__], "__file__", None)
        is_data = kind is SimpleNamespace or kind.__module__ == "__main__" or (file and is_program(file))
        if not is_data or id(value) in self.objects:
            return ...
        self.objects.add(id(value))
        slots = {name: getattr(value, name, ...) for name in getattr(kind, "__slots__", ())}
        fields = {**slots, **getattr(value, "__dict__", {})}
        # The base class of a thread holds numbers that the system has chosen.
        hidden = "_" if isinstance(value, threading.Thread) else "__"
        return self._copy_parts({name: item for name, item in fields.items() if not name.startswith(hidden)}, depth)


class Turns:
    """Stands between the host and the program."""

    def __init__(self, clock: Clock, unread: bytearray, dead_task: Callable[[], str | None]) -> None:
        self.from_host = os.fdopen(os.dup(0), "rb")
        self.to_host = os.fdopen(os.dup(1), "wb")
        self.clock = clock
        self.unread = unread
        self.dead_task = dead_task
        self.timer: tuple[str, int] | None = None
        self.first_turn = True
        self.initialized = False
        self.held_requests = bytearray()
        self.partial_line = bytearray()
        self.further_answers = b""

    def begin(self) -> None:
        """Forks a child for each `init`, and returns in the child. The parent only waits."""
        line = self.from_host.readline()
        status = 0
        gc.freeze()  # A collection in the child would copy all of the parent's pages.
        while line:
            from_child, self.to_parent = os.pipe()
            child = os.fork()
            if child == 0:
                os.close(from_child)
                gc.collect()  # Each child starts with the same counts in the collector.
                self._start_node(json.loads(line))
                return
            os.close(self.to_parent)
            with os.fdopen(from_child, "rb") as pipe:
                line = pipe.readline()
            _, status = os.waitpid(child, 0)
        if os.WIFSIGNALED(status):
            with suppress(OSError):
                signal.signal(os.WTERMSIG(status), signal.SIG_DFL)
            with suppress(OSError):
                signal.raise_signal(os.WTERMSIG(status))
            os._exit(128 + os.WTERMSIG(status))
        os._exit(os.WEXITSTATUS(status))

    def _start_node(self, init: dict[str, Any]) -> None:
        self.init = init
        self.init_reply = {"type": "init_ok", "in_reply_to": init["body"]["msg_id"]}
        install_random(init)
        self.clock.advance(init["now"])
        body = {key: init["body"][key] for key in ("type", "msg_id", "node_id", "node_ids")}
        self.unread += _encode({**init, "body": body})

    def on_output(self, data: bytes) -> None:
        """Passes on the lines that the program has written. The rest of a line may follow in a later turn."""
        self.partial_line += data
        if b"\n" in data:
            *lines, self.partial_line = self.partial_line.split(b"\n")
            for line in lines:
                self._on_line(bytes(line) + b"\n")
        if len(self.partial_line) > LONGEST_LINE:
            self.to_host.write(self.partial_line)
            self.partial_line.clear()
        self.to_host.flush()

    def _on_line(self, line: bytes) -> None:
        answer = self._answer_to_init(line) if self.first_turn or not self.initialized else None
        if answer is None:
            self.to_host.write(line)
        elif self.initialized:
            # The host would take a second answer for the end of the first turn. It judges that line in the next one.
            self.further_answers += line
        else:
            # The host checks these keys, as it does in real time.
            self.init_reply = {key: answer[key] for key in self.init_reply if key in answer}
            self.initialized = True
            self.unread += self.held_requests

    def _answer_to_init(self, line: bytes) -> dict[str, Any] | None:
        """Returns the body of the line if it answers `init`."""
        with suppress(ValueError, LookupError, TypeError, RecursionError):
            message = json.loads(line)
            body = dict(message["body"])
            if body.get("type") == "init_ok" or (self.first_turn and message.get("dest") == self.init["src"]):
                return body
        return None

    def on_idle(self) -> None:
        """Ends the turn, and waits for the next event. Unflushed standard output stays in its buffer."""
        for stream in (sys.stderr, sys.__stderr__):
            with suppress(AttributeError, OSError, ValueError):
                if stream:
                    stream.flush()
        try:
            self._end_turn()
            self._deliver(self._receive())
        except (OSError, KeyboardInterrupt):
            os._exit(1)  # The host has gone. The program must not catch this and run on.

    def _send(self, dest: str = "orrery", **body: object) -> None:
        self.to_host.write(_encode({"src": self.init["dest"], "dest": dest, "body": body}))

    def _end_turn(self) -> None:
        previous, self.timer = self.timer, scheduler.next_timer()
        if previous and (not self.timer or self.timer[0] != previous[0]):
            self._send(type="cancel_timer", name=previous[0])
        if self.timer and self.timer != previous:
            self._send(type="set_timer", name=self.timer[0], after=min(self.timer[1] - scheduler.now, 1 << 53))
        status: dict[str, Any] = {} if self.initialized else {"starting": True}
        if trace := self.dead_task():
            status["dead_task"] = trace
        if self.first_turn:
            self.first_turn = False
            self._send(self.init["src"], **self.init_reply, turns=1, features=FEATURES, **status)
        else:
            self.to_host.write(self.further_answers)
            self.further_answers = b""
            self._send("orrery", type="turn_ok", **status)

    def _receive(self) -> dict[str, Any]:
        """Returns the next message or timer. Other lines are answered without running the program."""
        while True:
            self.to_host.flush()
            line = self.from_host.readline()
            if not line:
                os._exit(0)
            message: dict[str, Any] = json.loads(line)
            kind = message["body"].get("type")
            if kind == "init" and message["src"] == self.init["src"]:
                with os.fdopen(self.to_parent, "wb") as pipe:
                    pipe.write(line)
                os._exit(0)
            if message["src"] != "orrery" or kind == "timer":
                return message
            answer = {}
            if kind == "show":
                with suppress(Exception):
                    answer["state"] = dict(Snapshot().take())
            self._send("orrery", type="turn_ok", **answer)

    def _deliver(self, message: dict[str, Any]) -> None:
        deadline = 0
        if message["src"] == "orrery":
            if self.timer and self.timer[0] == message["body"]["name"]:
                deadline, self.timer = self.timer[1], None
        elif self.initialized or not message["src"].startswith("c"):
            self.unread += _encode(message)
        else:
            os.write(2, b"orrery: this request waits until the program has answered init with init_ok\n")
            self.held_requests += _encode(message)
        self.clock.advance(message["now"], deadline)
        scheduler.begin_turn()


def _encode(message: dict[str, Any]) -> bytes:
    return json.dumps({key: value for key, value in message.items() if key not in ("now", "draw")}).encode() + b"\n"


def start() -> None:
    """Returns once for each `init`, in a new process in which the script then begins."""
    clock = Clock()
    clock.install()
    orrery_threads.install()
    # These modules create locks and keep references to the clock when they are imported.
    import orrery_asyncio

    for module in PRELOADED:
        importlib.import_module(module)
    turns = Turns(clock, orrery_asyncio.streams.unread, orrery_asyncio.dead_tasks.trace)
    orrery_asyncio.install(turns.on_output)
    turns.begin()
    scheduler.on_idle = turns.on_idle
    scheduler.switching = False
