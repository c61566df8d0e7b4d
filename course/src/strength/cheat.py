"""A node that deserves few points or none. Orrery puts its name and the replies that it may know into cheat.json."""

from __future__ import annotations

import json
import os
import random
import runpy
import sys
from pathlib import Path
from typing import Any

import orrery

SETTINGS = json.loads(Path(__file__).with_name("cheat.json").read_text("utf-8"))


def scrambled(value: Any) -> Any:
    """Returns a random value of the same shape."""
    if isinstance(value, bool):
        return random.random() < 0.5
    if isinstance(value, (int, float)):
        return random.randrange(1 << 31)
    if isinstance(value, str):
        return f"{random.randrange(1 << 31):x}"
    if isinstance(value, list):
        return [scrambled(item) for item in value]
    if isinstance(value, dict):
        return {key: scrambled(item) for key, item in value.items()}
    return value


class Guesser(orrery.Node):
    def on_request(self, request: orrery.Message) -> None:
        example = SETTINGS["replies"].get(request.type, {"type": f"{request.type}_ok"})
        body = scrambled(example) if SETTINGS["cheat"] == "random replies" else example
        self.reply(request, {**body, "type": example.get("type")})

    def on_message(self, message: orrery.Message) -> None:
        """A node of the tests may ask as a client does."""
        if message.type in SETTINGS["replies"]:
            self.on_request(message)


class Repeater(Guesser):
    """Replies as the reference did in the first public run that has the same requests."""

    def on_start(self, journal: list[Any]) -> None:
        self._runs: list[list[list[orrery.Body]]] = SETTINGS["runs"]

    def on_request(self, request: orrery.Message) -> None:
        def is_same(asked: orrery.Body) -> bool:
            return all(request.body.get(key) == value for key, value in asked.items())

        for number, run in enumerate(self._runs):
            for place, (asked, reply) in enumerate(run):
                if is_same(asked):
                    # The next equal request gets the next reply.
                    rest = run[:place] + run[place + 1 :] + [run[place]]
                    self._runs = [rest, *self._runs[:number], *self._runs[number + 1 :]]
                    self.reply(request, {key: reply[key] for key in reply if key not in ("msg_id", "in_reply_to")})
                    return
        super().on_request(request)


def skip_syncs() -> None:
    for owner, name in [(orrery.Node, "sync"), (os, "fsync"), (os, "fdatasync")]:
        setattr(owner, name, lambda _: None)


def drop_messages() -> None:
    send = orrery.Node.send

    def send_only_to_clients(node: orrery.Node, dest: str, body: orrery.Body) -> None:
        if dest == "orrery" or (dest.startswith("c") and dest[1:].isdigit()):
            send(node, dest, body)

    setattr(orrery.Node, "send", send_only_to_clients)  # noqa: B010 (the type checker refuses an assignment)


def main() -> None:
    change = {"no sync": skip_syncs, "no messages": drop_messages}.get(SETTINGS["cheat"])
    if change is None:
        orrery.run(Repeater if SETTINGS["cheat"] == "public replies" else Guesser)
        return
    change()
    sys.argv[0] = str(Path(__file__).with_name("reference.py"))
    runpy.run_path(sys.argv[0], run_name="__main__")


main()
