"""Nodes with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys

from reference import CausalBroadcast, Entry

from orrery import Node, run


class SkipsItself(CausalBroadcast):
    def is_next(self, entry: Entry) -> bool:
        return entry.sender != self.index


class DeliversEveryCopy(CausalBroadcast):
    def store(self, entry: Entry, source: str) -> None:
        if entry.value in self.holders:
            self.waiting.append(entry)
        super().store(entry, source)


class NeverRetries(CausalBroadcast):
    def transmit(self, peer: str, entries: list[Entry]) -> None:
        super().transmit(peer, entries)
        for entry in entries:
            self.add_holder(entry.value, peer)


class DeliversAtOnce(CausalBroadcast):
    def is_stable(self, entry: Entry) -> bool:
        return True


class RelaysOnlyFromTheSender(DeliversAtOnce):
    def store(self, entry: Entry, source: str) -> None:
        super().store(entry, source)
        if source != self.node_ids[entry.sender]:
            self.holders[entry.value].update(self.peers)


class NeverRelays(DeliversAtOnce):
    def missing_at(self, peer: str) -> list[Entry]:
        return [entry for entry in super().missing_at(peer) if entry.sender == self.index]


class WaitsForAll(CausalBroadcast):
    def is_stable(self, entry: Entry) -> bool:
        return len(self.holders[entry.value]) == len(self.node_ids)


class RoundsTheMajorityDown(CausalBroadcast):
    def is_stable(self, entry: Entry) -> bool:
        return len(self.holders[entry.value]) >= len(self.node_ids) // 2


class CountsCopiesAsHolders(CausalBroadcast):
    def add_holder(self, value: int, node: str) -> None:
        is_copy = node != self.id and node in self.holders[value]
        super().add_holder(value, f"{node} at {self.now}" if is_copy else node)


class NeverBatches(CausalBroadcast):
    """The mistakes of order build on this one, because a batch keeps its values in order."""

    def transmit(self, peer: str, entries: list[Entry]) -> None:
        for entry in entries:
            super().transmit(peer, [entry])


class IgnoresOrder(NeverBatches):
    def is_next(self, entry: Entry) -> bool:
        return True


class OmitsOwnUndeliveredValues(NeverBatches):
    def past(self) -> list[int]:
        return list(self.delivered)


class OrdersOnlyPerSender(NeverBatches):
    def is_next(self, entry: Entry) -> bool:
        return entry.past[entry.sender] == self.delivered[entry.sender]


class WaitsForAnEqualClock(CausalBroadcast):
    def is_next(self, entry: Entry) -> bool:
        return entry.past == self.delivered


class SendsTheWholeHistory(CausalBroadcast):
    def transmit(self, peer: str, entries: list[Entry]) -> None:
        super().transmit(peer, self.entries)


class BatchesTooLong(CausalBroadcast):
    def set_timer(self, name: str, after: float) -> None:
        super().set_timer(name, 1)


class ForgetsOldValues(CausalBroadcast):
    def store(self, entry: Entry, source: str) -> None:
        super().store(entry, source)
        if len(self.entries) > 128:
            del self.holders[self.entries.pop(0).value]

    def add_holder(self, value: int, node: str) -> None:
        if value in self.holders:
            super().add_holder(value, node)


MISTAKES: dict[str, type[Node]] = {
    "skips-itself": SkipsItself,
    "delivers-every-copy": DeliversEveryCopy,
    "never-retries": NeverRetries,
    "delivers-at-once": DeliversAtOnce,
    "relays-only-from-the-sender": RelaysOnlyFromTheSender,
    "never-relays": NeverRelays,
    "waits-for-all": WaitsForAll,
    "rounds-the-majority-down": RoundsTheMajorityDown,
    "counts-copies-as-holders": CountsCopiesAsHolders,
    "never-batches": NeverBatches,
    "ignores-order": IgnoresOrder,
    "omits-own-undelivered-values": OmitsOwnUndeliveredValues,
    "orders-only-per-sender": OrdersOnlyPerSender,
    "waits-for-an-equal-clock": WaitsForAnEqualClock,
    "sends-the-whole-history": SendsTheWholeHistory,
    "batches-too-long": BatchesTooLong,
    "forgets-old-values": ForgetsOldValues,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
