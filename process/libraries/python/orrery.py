"""A node for Orrery and Maelstrom: subclass `Node` and pass the class to `run`. Times are in seconds."""

from __future__ import annotations

import json
import math
import os
import queue
import random
import re
import signal
import sys
import threading
import time
from collections.abc import Collection, Iterable, Iterator, Mapping
from enum import Enum
from functools import partial
from typing import Any, Callable, Dict, cast

__all__ = ["Body", "Message", "Node", "run"]
Body = Dict[str, Any]
sys.stdout = sys.stderr  # Standard output belongs to the protocol.


class Message:
    """A message that has arrived. `message["key"]` reads its body."""

    def __init__(self, src: str, body: Body) -> None:
        self.src, self.body = src, body
        self.type: str = body["type"]

    def __getitem__(self, key: str) -> Any:
        return self.body[key]

    def get(self, key: str, default: Any = None) -> Any:
        return self.body.get(key, default)

    def __contains__(self, key: object) -> bool:
        return key in self.body

    def __iter__(self) -> Iterator[str]:
        return iter(self.body)

    def __repr__(self) -> str:
        return f"Message({self.src!r}, {self.body!r})"


class _Id:
    """Guards `Node.id`. It has no `__get__`, so reading that field costs no call."""

    def __set__(self, node: Node, value: object) -> None:
        if value is not None and not isinstance(value, str):
            raise AttributeError("`id` belongs to the library and is the node's name: rename your own field")
        vars(node)["id"] = value


class Node:
    """Every start creates a new object. Keep all state in it, because global variables outlive a run."""

    id: str = cast(str, _Id())
    node_ids: list[str]
    peers: list[str]  # All nodes but this one.
    config: Any
    restarts: int
    now: float  # The node's clock at the start of this turn.
    random: random.Random
    role: str = ""  # A word such as "leader", for checks and the debugger.
    epoch: int = 0  # The term of the role.
    _runtime: _Runtime

    def on_start(self, journal: list[Any]) -> None:
        """Handles a start or a restart. `journal` has the records that the disk kept."""

    def on_message(self, message: Message) -> None:
        """Handles a message from a node. Replies to `rpc` go to their callbacks instead."""

    def on_request(self, request: Message) -> None:
        """Handles a request from a client."""
        self.reply_error(request, 10, f"this node does not support {request.type}")

    def on_timer(self, name: str) -> None:
        """Handles a timer that is due."""

    def on_connection(self, peer: str, connected: bool) -> None:
        """Handles a connection that opens or breaks."""

    def show(self) -> Any:
        """Returns the state that the debugger shows."""
        return {name: value for name, value in vars(self).items() if name not in Node.__annotations__}

    def save(self) -> Any:
        """Returns the subclass's whole state as a JSON value, or None if it cannot. Override it with `load`."""

    def load(self, saved: Any) -> None:
        """Continues from a result of `save`. It runs after `on_start`."""

    def send(self, dest: str, body: Body) -> None:
        if dest != "orrery":
            self._runtime.check_message(dest, body)
        if dest != "orrery" or self._runtime.turns:
            self._runtime.lines.append(_encode({"src": self.id, "dest": dest, "body": body}) + "\n")

    def reply(self, request: Message, body: Body) -> None:
        if not hasattr(request, "src"):
            raise TypeError(f"`reply` needs the Message that it answers, not {request!r}")
        msg_id = request.body.get("msg_id")
        self.send(request.src, body if msg_id is None else {**body, "in_reply_to": msg_id})

    def reply_error(self, request: Message, code: int, text: str) -> None:
        self.reply(request, {"type": "error", "code": code, "text": text})

    def rpc(self, dest: str, body: Body, callback: Callable[[Message], None], timeout: float = 0) -> None:
        """Sends a request. `callback` gets the first reply, or error 0 after a `timeout` other than 0."""
        if not callable(callback):
            callback = _failing_callback(callback)
        msg_id = self._runtime.last_id = self._runtime.last_id + 1
        self._runtime.calls[msg_id] = (dest, callback, timeout)
        self.send(dest, {**body, "msg_id": msg_id})
        if timeout:
            self.set_timer(f"rpc:{msg_id}", timeout)

    def set_timer(self, name: str, after: float) -> None:
        """Sets a timer that fires once, or moves it. Names that start with `rpc:` are reserved."""
        if self._runtime.turns and not isinstance(name, str):
            raise TypeError(f"the name of a timer must be a string, not {name!r}")
        self._runtime.deadlines[name] = self.now + after
        self.send("orrery", {"type": "set_timer", "name": name, "after": max(0, round(after * 1e9))})

    def cancel_timer(self, name: str) -> None:
        self._runtime.deadlines.pop(name, None)
        self.send("orrery", {"type": "cancel_timer", "name": name})

    def append(self, record: Any) -> None:
        """Appends a JSON value to the journal. A crash may lose it until `sync`."""
        if isinstance(record, dict):
            self._runtime.latest[None] = record
        self.send("orrery", {"type": "append", "record": record})

    def checkpoint(self, records: list[Any]) -> None:
        """Replaces the whole journal, atomically."""
        if self._runtime.turns and not isinstance(records, (list, tuple)):
            raise TypeError(f"`checkpoint` needs a list of records, not a {type(records).__name__}")
        self.send("orrery", {"type": "checkpoint", "records": records})

    def sync(self) -> None:
        """Makes later messages and writes wait until the journal is durable."""
        self.send("orrery", {"type": "sync"})

    def note(self, name: str, **facts: Any) -> None:
        """Reports a fact to goals, triggers and people."""
        if self._runtime.turns and not isinstance(name, str):
            raise TypeError(f'`note` needs a name and keywords, as in note("elected", term=3), not {name!r}')
        self.send("orrery", {**facts, "type": "note", "name": name})


def run(node_class: type[Node]) -> None:
    """Runs the node until its input ends."""
    if not isinstance(node_class, type):
        raise TypeError("`run` needs your class, not an object: leave out the `()` after its name")
    inputs = (_decode(line.decode())[0] for line in os.fdopen(0, "rb", closefd=False))
    runtime = None
    inbox: queue.SimpleQueue[Body | BaseException] = queue.SimpleQueue()
    for line in inputs:
        if line["body"]["type"] == "init" and line["src"].startswith("c"):
            if runtime is None and line["body"].get("turns"):
                _replace_clock_and_random()
                _allow_interrupts()
            runtime = _Runtime(node_class, line)
            if not runtime.turns:
                return runtime.run_in_real_time(inbox, inputs)
        elif runtime:
            runtime.turn(line)
        else:
            inbox.put(line)  # In real time, a peer's message can overtake `init`.


class _Runtime:
    """The library's state for one start of a node."""

    def __init__(self, node_class: type[Node], line: Body) -> None:
        init = line["body"]
        self.turns = bool(init.get("turns"))
        self.lines: list[str] = []
        self.calls: dict[int, tuple[str, Callable[[Message], None], float]] = {}
        self.deadlines: dict[str, float] = {}
        self.latest: dict[str | None, Body] = {}  # The last message of each type, and the last record.
        self.reported = ("", 0)
        self.names: tuple[str, ...] = tuple(init["node_ids"])
        node = self.node = node_class.__new__(node_class)
        node._runtime, node.random, node.id, node.node_ids = self, _source, init["node_id"], init["node_ids"]
        node.peers = [other for other in node.node_ids if other != node.id]
        node.config, node.restarts = init.get("config", {}), init.get("restarts", 0)
        # Each start has its own range of ids. Maelstrom does not count restarts, so the clock separates them there.
        self.last_id: int = node.restarts * 10**9 if self.turns else time.time_ns() // 1000
        self.begin(line)
        done = {"type": "init_ok", "in_reply_to": init["msg_id"]}
        if not self.turns:
            node.send(line["src"], done)
        node_class.__init__(node)
        node.on_start(init.get("journal", []))
        saves = node_class.save is not Node.save and node_class.load is not Node.load
        self.end(line["src"], {**done, "turns": 1, "features": ["reuse", "show", "batch", "drew"] + ["save"] * saves})

    def check_message(self, dest: object, body: object) -> None:
        if not isinstance(body, dict):
            raise TypeError(f'a body must be a dict, such as {{"type": "ack"}}, not {body!r}')
        if dest in self.names:
            if not isinstance(body.get("type"), str):
                raise ValueError(f'a body needs a string as its "type", but this one is {body!r}')
            self.latest[body["type"]] = body
        elif not isinstance(dest, str) or (self.turns and not _CLIENT_OR_SERVICE.fullmatch(dest)):
            raise ValueError(f"the destination must be the name of one node, such as {self.names[0]!r}, not {dest!r}")

    def begin(self, line: Body) -> None:
        if self.turns:
            _source.nanos, _source.draw, _source.gauss_next = line.get("now", _source.nanos), line.get("draw", 0), None
        self.node.now = time.monotonic()

    def end(self, dest: str, done: Body) -> None:
        if self.turns:
            if (self.node.role, self.node.epoch) != self.reported:
                done["role"], done["epoch"] = self.reported = (self.node.role, self.node.epoch)
            if _source.draw is None:
                done["drew"] = True
            body = _encode(done) if len(done) > 1 else '{"type":"turn_ok"}'
            self.lines.append(f'{{"src":"{self.node.id}","dest":"{dest}","body":{body}}}\n')
        sys.stderr.flush()
        data, self.lines = "".join(self.lines).encode(), []
        while data:
            data = data[os.write(1, data) :]

    def turn(self, line: Body) -> None:
        self.begin(line)
        message, done = Message(line["src"], line["body"]), {"type": "turn_ok"}
        if message.src == "orrery":
            self.on_event(self.node, message, done)
        elif message.src.startswith("c"):
            self.node.on_request(message)
        elif "in_reply_to" not in message.body:
            self.node.on_message(message)
        elif message["in_reply_to"] in self.calls:
            _, callback, timeout = self.calls.pop(message["in_reply_to"])
            if timeout:
                self.node.cancel_timer(f"rpc:{message['in_reply_to']}")
            callback(message)
        else:
            print("no call waits for this reply, so it is dropped")
        self.end("orrery", done)

    def on_event(self, node: Node, event: Message, done: Body) -> None:
        if event.type == "timer":
            self.deadlines.pop(name := event["name"], None)
            if name.startswith("rpc:"):
                dest, callback, _ = self.calls.pop(int(name[4:]))
                callback(Message(dest, {"type": "error", "code": 0, "text": "timeout"}))
            else:
                node.on_timer(name)
        elif event.type in ("connected", "disconnected"):
            node.on_connection(event["peer"], event.type == "connected")
        elif event.type == "show":
            try:
                done["state"] = _plain(node.show(), (id(node),))
            except Exception as error:  # Looking at a node must not change the run.
                done["state"] = {"error": f"show raised {type(error).__name__}"}
        elif event.type == "conversions":
            done["conversions"] = [
                {"message": kind, "field": str(field), "is_tuple": converted is tuple}
                for kind, body in self.latest.items()
                for field, value in body.items()
                for converted in set(_converted(value))
            ]
            self.latest.clear()
        elif event.type == "save" and not self.calls and (saved := node.save()) is not None:
            done["saved"] = [node.role, node.epoch, self.last_id, saved]
        elif event.type == "load":
            node.role, node.epoch, self.last_id, saved = event["saved"]
            self.calls.clear()
            node.load(saved)

    def run_in_real_time(self, inbox: queue.SimpleQueue[Body | BaseException], inputs: Iterable[Body]) -> None:
        def read() -> None:
            try:
                for line in inputs:
                    inbox.put(line)
                inbox.put(SystemExit())
            except ValueError as error:
                inbox.put(error)

        threading.Thread(target=read, daemon=True).start()
        while True:
            due, name = min(((due, name) for name, due in self.deadlines.items()), default=(math.inf, ""))
            if due <= time.monotonic():
                self.turn({"src": "orrery", "body": {"type": "timer", "name": name}})
            try:
                line = inbox.get(timeout=min(max(0, due - time.monotonic()), 60))
            except queue.Empty:
                continue
            if isinstance(line, BaseException):
                raise line
            self.turn(line)


class _Source(random.Random):
    """The turn's time and random numbers. Seeding is slow, so it waits for the first use in a turn."""

    nanos = 0
    draw: int | None = None
    gauss_next: float | None

    def seed(self, a: Any = None, version: int = 2) -> None:
        super().seed(os.urandom(16) if a is None else a, version)
        self.draw = None

    def random(self) -> float:
        return self.getrandbits(53) / 2**53

    def getrandbits(self, k: int) -> int:
        if self.draw is not None:
            self.seed(self.draw)
        return super().getrandbits(k)


def _failing_callback(value: object) -> Callable[[Message], None]:
    """A call that gets no reply needs no callback. So the error waits for the reply, and names the line of the call."""
    caller = sys._getframe(2)
    place = f"{os.path.basename(caller.f_code.co_filename)}:{caller.f_lineno}"

    def fail(_: Message) -> None:
        raise TypeError(f"the callback of `rpc` at {place} must be a function, not {value!r}")

    return fail


def _allow_interrupts() -> None:
    """Orrery interrupts a handler that does not return, to see its line. A background job would ignore that."""
    if threading.current_thread() is threading.main_thread():
        signal.signal(signal.SIGINT, signal.default_int_handler)


def _replace_clock_and_random() -> None:
    """Replaces the functions in every module that has imported them. `uuid4` and `secrets` use `os.urandom`."""
    new = {id(getattr(random, name)): getattr(_source, name) for name in random.__all__ if hasattr(_source, name)}
    new[id(os.urandom)] = lambda size: bytes(_source.getrandbits(8) for _ in range(size))
    for name in ("time", "monotonic", "perf_counter"):
        new[id(getattr(time, name))] = partial(lambda: _source.nanos / 1e9)  # Unlike a lambda, it never binds `self`.
        new[id(getattr(time, name + "_ns"))] = partial(lambda: _source.nanos)
    replaced = []  # If one were freed, another object could get its `id`.
    for module in [module for module in sys.modules.values() if module not in (threading, queue)]:
        for name, value in list(getattr(module, "__dict__", {}).items()):
            if id(value) in new:
                replaced.append(value)
                setattr(module, name, new[id(value)])


def _converted(value: Any) -> Iterator[type]:
    """The types of the parts that JSON changes: tuples, and dicts with other keys than strings."""
    if isinstance(value, tuple):
        yield tuple
    elif isinstance(value, dict) and not all(isinstance(key, str) for key in value):
        yield dict
    if isinstance(value, (dict, list, tuple)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from _converted(item)


def _plain(value: Any, parents: tuple[int, ...]) -> Any:
    """Converts any object to a JSON value that is the same in every process."""
    if isinstance(value, Enum):
        return value.name
    if value is None or isinstance(value, (str, int, float)):
        return str(value) if isinstance(value, float) and not math.isfinite(value) else value
    if id(value) in parents or len(parents) > 32 or callable(value) or isinstance(value, (type(sys), random.Random)):
        return f"<{type(value).__name__}>"
    parents += (id(value),)
    if isinstance(value, Mapping):
        return {str(_plain(key, parents)): _plain(item, parents) for key, item in value.items()}
    if isinstance(value, Collection):
        items = [_plain(item, parents) for item in value]
        if isinstance(value, (set, frozenset)):
            items.sort(key=lambda item: (0, item) if isinstance(item, (int, float)) else (1, str(item)))
        return items
    names = [*getattr(value, "__dict__", ()), *getattr(value, "__slots__", ())]
    return {name: _plain(getattr(value, name, None), parents) for name in names} or f"<{type(value).__name__}>"


_CLIENT_OR_SERVICE = re.compile(r"c\d+|\w+-kv|lin-tso")
_source = _Source()
_decode = json.JSONDecoder().raw_decode
_encode = json.JSONEncoder(separators=(",", ":"), allow_nan=False, check_circular=False).encode
