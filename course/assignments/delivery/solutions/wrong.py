"""Nodes with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import Link

from orrery import Node, run


class DeliversAtTheSender(Link):
    def transmit(self, number: int, value: int) -> None:
        self.note("delivered", value=value)


class TrustsTheNetwork(Link):
    def is_new(self, number: int) -> bool:
        return True


class RemembersOnlyTheHighest(Link):
    def is_new(self, number: int) -> bool:
        return number > max(self.ahead, default=self.expected - 1)


class IdentifiesByValue(Link):
    def transmit(self, number: int, value: int) -> None:
        super().transmit(value, value)


class RetriesOnce(Link):
    def on_timer(self, name: str) -> None:
        super().on_timer(name)
        self.cancel_timer(name)


class TakesAcksAsCumulative(Link):
    def on_ack(self, number: int) -> None:
        for earlier in range(number + 1):
            super().on_ack(earlier)


class ForgetsAfterTwoSeconds(Link):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.expiry: dict[int, float] = {}

    def is_new(self, number: int) -> bool:
        return self.expiry.setdefault(number, self.now + 2) < self.now or super().is_new(number)


class RenumbersRetries(Link):
    def on_timer(self, name: str) -> None:
        self.transmit(self.next_number, self.unacknowledged.pop(int(name)))
        self.next_number += 1


class DeliversOnArrival(Link):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.guarantee = self.guarantee.replace("in-order", "exactly-once")


class ReleasesOnlyOne(Link):
    def accept(self, number: int, value: int) -> None:
        if self.guarantee != "in-order":
            super().accept(number, value)
            return
        self.ahead[number] = value
        if self.expected in self.ahead:
            self.advance()


class AlwaysGivesTheStrongest(Link):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.guarantee = "in-order"


class AcknowledgesOnlyOnce(Link):
    def acknowledge(self, number: int) -> None:
        if self.is_new(number):
            super().acknowledge(number)


class RetriesTooSoon(Link):
    def set_timer(self, name: str, after: float) -> None:
        super().set_timer(name, 0.04)


class ForgetsOldNumbers(Link):
    def is_new(self, number: int) -> bool:
        return super().is_new(number) or number < self.expected - 128


class WrapsItsNumbers(Link):
    def transmit(self, number: int, value: int) -> None:
        super().transmit(number % 256, value)


class KeepsAWindow(Link):
    """Whatever is far behind the highest number counts as a duplicate."""

    def is_new(self, number: int) -> bool:
        return super().is_new(number) and number >= max(self.ahead, default=0) - 100


MISTAKES: dict[str, type[Node]] = {
    "delivers-at-the-sender": DeliversAtTheSender,
    "trusts-the-network": TrustsTheNetwork,
    "remembers-only-the-highest": RemembersOnlyTheHighest,
    "identifies-by-value": IdentifiesByValue,
    "retries-once": RetriesOnce,
    "takes-acks-as-cumulative": TakesAcksAsCumulative,
    "forgets-after-two-seconds": ForgetsAfterTwoSeconds,
    "renumbers-retries": RenumbersRetries,
    "delivers-on-arrival": DeliversOnArrival,
    "releases-only-one": ReleasesOnlyOne,
    "always-gives-the-strongest": AlwaysGivesTheStrongest,
    "acknowledges-only-once": AcknowledgesOnlyOnce,
    "retries-too-soon": RetriesTooSoon,
    "forgets-old-numbers": ForgetsOldNumbers,
    "wraps-its-numbers": WrapsItsNumbers,
    "keeps-a-window": KeepsAWindow,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
