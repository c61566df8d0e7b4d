"""The variant and the pace of a design. Designs state their durations in seconds at pace 1."""

from __future__ import annotations

import math

from orrery import Node

TICK = 0.1


class Paced(Node):
    """Multiplies durations by `config["pace"]`. With `config["ticks"]`, one periodic timer counts them down."""

    def __init__(self) -> None:
        self.wrong: bool = self.config["wrong"]
        self.ticks_left: dict[str, int] = {}
        if self.config["ticks"]:
            self.set_timer("tick", TICK)

    def clock(self) -> float:
        """Returns the time in the design's seconds. It is no count of ticks, because those stop during a pause."""
        return self.now / float(self.config["pace"])

    def members(self, group: str) -> list[str]:
        return list(self.config["groups"][group])

    def set_timeout(self, name: str, seconds: float) -> None:
        """Sets a timeout that expires once and never early, or moves it."""
        seconds *= self.config["pace"]
        if self.config["ticks"]:
            # A part of the current tick has already passed.
            self.ticks_left[name] = math.ceil(seconds / TICK) + 1
        else:
            self.set_timer(name, seconds)

    def cancel_timeout(self, name: str) -> None:
        if self.config["ticks"]:
            self.ticks_left.pop(name, None)
        else:
            self.cancel_timer(name)

    def on_timeout(self, name: str) -> None:
        """Handles a timeout that has expired."""

    def on_timer(self, name: str) -> None:
        if not self.config["ticks"]:
            self.on_timeout(name)
            return
        self.set_timer("tick", TICK)
        self.ticks_left = {timeout: left - 1 for timeout, left in self.ticks_left.items()}
        for timeout in list(self.ticks_left):
            if self.ticks_left.get(timeout) == 0:
                del self.ticks_left[timeout]
                self.on_timeout(timeout)
