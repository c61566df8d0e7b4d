"""Compares the search of `sharded-kv` with a trial of all orders, and gives it many overlapping requests."""

from __future__ import annotations

import random
import runpy
import sys
from typing import Any

from orrery_checker import Fact, Operation

Orders = runpy.run_path(sys.argv[1])["Orders"]
draw = random.Random(1)


def fact(event: float, body: dict[str, Any]) -> Fact:
    return Fact({"event": event, "time": 0, "kind": "ok", "node": "n1", "body": body})


def execute(request: Fact, value: str | None) -> tuple[str | None, dict[str, Any]]:
    if request.type == "get":
        return value, {"type": "ok", "value": value}
    if request.type == "cas":
        swaps = value == request["expected"]
        return request["new"] if swaps else value, {"type": "ok", "swapped": swaps}
    before = (value or "") if request.type == "append" else ""
    return before + request["value"], {"type": "ok"}


def history(texts: list[str], overlap: int, lost: float) -> list[Operation]:
    """The operations take effect in their order, but the share `lost` of confirmed ones does not."""
    operations = []
    value = None
    for time, text in enumerate(texts):
        kind = draw.choice(["get", "get", "append", "append", "put", "cas"])
        body = {"type": kind, "value": text, "new": text, "expected": draw.choice([value or "", "a"])}
        operation = Operation(fact(time - draw.random() * overlap, body))
        after, reply = execute(operation.request, value)
        if draw.random() < 0.7:
            operation.reply = fact(time + draw.random() * overlap, reply)
        if draw.random() >= (lost if operation.reply else 0.5):
            value = after
        operations.append(operation)
    return operations


def by_trial(left: list[Operation], value: str | None = None) -> bool:
    ends = [own.reply.event for own in left if own.reply]
    if not ends:
        return True
    for first in left:
        after, reply = execute(first.request, value)
        fits = first.request.event < min(ends) and (not first.reply or first.reply.body == reply)
        if fits and by_trial([own for own in left if own is not first], after):
            return True
    return False


def by_search(operations: list[Operation]) -> bool:
    orders = Orders(operations)
    facts = [(fact, own) for own in operations for fact in (own.request, own.reply) if fact]
    for known, operation in sorted(facts, key=lambda pair: pair[0].event):
        if known is operation.request:
            orders.invoke(operation)
        elif not orders.complete(operation):
            return False
    return True


wrong = 0
for _ in range(1000):
    small = history(draw.choices(["", "a", "b", "c", "d"], k=8), draw.randint(1, 3), lost=0.4)
    expected = by_trial(small)
    assert by_search(small) == expected, [(str(own.request), str(own.reply)) for own in small]
    wrong += not expected
assert wrong > 100, wrong
assert by_search(history([f"<{number}>" for number in range(100)], overlap=15, lost=0))
