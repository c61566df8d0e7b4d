"""Nodes with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import PRESENT, REMOVED, Entries, Replica

from orrery import Message, Node, run


class IgnoresTheDelta(Replica):
    def add(self, amount: int) -> Entries:
        return super().add(1)


class MergesTotals(Replica):
    def add(self, amount: int) -> Entries:
        return {"+n1": self.total("+") + amount}


class MergesByAdding(Replica):
    def merge(self, delta: Entries) -> None:
        for name, number in delta.items():
            self.state[name] = number if self.id in name else self.state.get(name, 0) + number


class SendsOnce(Replica):
    def on_timer(self, name: str) -> None:
        super().on_timer(name)
        self.unacknowledged = {peer: {} for peer in self.peers}


class KeepsOneSum(Replica):
    def add(self, amount: int) -> Entries:
        return {f"+{self.id}": self.state.get(f"+{self.id}", 0) + amount}


class ReplacesItsState(Replica):
    def on_message(self, message: Message) -> None:
        if message.type == "delta":
            self.state.clear()
        super().on_message(message)


class RemovesForever(Replica):
    def insert(self, element: str) -> Entries:
        return {f"any/{element}": PRESENT}


class KeepsNoTombstones(Replica):
    def remove(self, element: str) -> Entries:
        for name in super().remove(element):
            del self.state[name]
        return {}


class LastWriterWins(Replica):
    def insert(self, element: str) -> Entries:
        return {f"in/{element}": round(self.now * 1e9)}

    def remove(self, element: str) -> Entries:
        return {f"out/{element}": round(self.now * 1e9)}

    def elements(self) -> set[str]:
        times = {name[3:]: time for name, time in self.state.items() if name.startswith("in/")}
        return {element for element, time in times.items() if time > self.state.get(f"out/{element}", 0)}


class SkipsPresentElements(Replica):
    def insert(self, element: str) -> Entries:
        return {} if element in self.elements() else super().insert(element)


class RemovesOnlyOwnTags(Replica):
    def remove(self, element: str) -> Entries:
        return {name: REMOVED for name in super().remove(element) if name.startswith(self.id)}


class IgnoresTheJournal(Replica):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start([])


class NeverSyncs(Replica):
    def sync(self) -> None:
        """A crash may lose updates that were acknowledged."""


class ReusesTags(Replica):
    def insert(self, element: str) -> Entries:
        self.inserts += 1
        return {f"{self.id}.{self.inserts}/{element}": PRESENT}


class SendsTheWholeState(Replica):
    def on_timer(self, name: str) -> None:
        self.unacknowledged = {peer: dict(self.state) for peer in self.peers}
        super().on_timer(name)

    def on_message(self, message: Message) -> None:
        self.store(message["entries"])


class BoundsItsBacklog(Replica):
    def on_timer(self, name: str) -> None:
        for peer, entries in self.unacknowledged.items():
            self.unacknowledged[peer] = dict(list(entries.items())[-32:])
        super().on_timer(name)


MISTAKES: dict[str, type[Node]] = {
    "ignores-the-delta": IgnoresTheDelta,
    "merges-totals": MergesTotals,
    "merges-by-adding": MergesByAdding,
    "sends-once": SendsOnce,
    "keeps-one-sum": KeepsOneSum,
    "replaces-its-state": ReplacesItsState,
    "removes-forever": RemovesForever,
    "keeps-no-tombstones": KeepsNoTombstones,
    "last-writer-wins": LastWriterWins,
    "skips-present-elements": SkipsPresentElements,
    "removes-only-own-tags": RemovesOnlyOwnTags,
    "ignores-the-journal": IgnoresTheJournal,
    "never-syncs": NeverSyncs,
    "reuses-tags": ReusesTags,
    "sends-the-whole-state": SendsTheWholeState,
    "bounds-its-backlog": BoundsItsBacklog,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
