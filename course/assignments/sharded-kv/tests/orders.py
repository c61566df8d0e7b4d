"""Searches for an order of the operations on one key that explains their replies.

The search keeps all states that the replies so far allow (Lowe, Testing for Linearizability, 2017). Three reductions
keep them few when many requests overlap. All values that no client can observe count as one. An operation that can take
effect without a trace does so at once. And a state is dropped if another one leaves more choices.
"""

from __future__ import annotations

from collections import deque
from typing import Iterable, NamedTuple

from orrery_checker import Operation

# Stands for each value that no `get` returns and no `cas` expects, not even after appends.
UNOBSERVED = object()


class State(NamedTuple):
    value: object
    # The open writes that have changed the value, and so cannot do it again.
    applied: frozenset[Operation]
    # The open operations whose replies have a place in the order.
    explained: frozenset[Operation]

    def covers(self, other: State) -> bool:
        return self.value == other.value and self.applied <= other.applied and self.explained >= other.explained


def is_read(operation: Operation) -> bool:
    if operation.request.type == "cas":
        return operation.reply is not None and operation.reply["swapped"] is not True
    return operation.request.type == "get"


def leaves_no_trace(operation: Operation, value: object) -> bool:
    """Tells whether the operation can take effect at this value, give its reply, and leave the value as it is."""
    if operation.reply is None:
        return False
    if operation.request.type == "get":
        return bool(operation.reply["value"] == value)
    if operation.request.type == "cas":
        return operation.reply["swapped"] is False and bool(operation.request["expected"] != value)
    return operation.request.type == "append" and value is UNOBSERVED


def add_if_new(states: list[State], state: State) -> bool:
    if any(known.covers(state) for known in states):
        return False
    states[:] = [known for known in states if not state.covers(known)] + [state]
    return True


class Orders:
    def __init__(self, operations: Iterable[Operation]) -> None:
        self.open: list[Operation] = []
        self.states = [State(None, frozenset(), frozenset())]
        self.observed: set[str] = set()
        for operation in operations:
            if operation.request.type == "cas":
                self.observed.add(str(operation.request["expected"]))
            elif operation.request.type == "get" and operation.reply:
                self.observed.add(str(operation.reply["value"]))

    def invoke(self, operation: Operation) -> None:
        self.open.append(operation)

    def complete(self, operation: Operation) -> bool:
        """Tells whether an order explains the reply of this operation too."""
        writes = [own for own in self.open if not is_read(own)]
        queue = deque(self.states)
        seen: dict[object, list[State]] = {}
        self.states = []
        while queue:
            value, applied, explained = queue.popleft()
            explained |= {own for own in self.open if leaves_no_trace(own, value)}
            state = State(value, applied, explained)
            if not add_if_new(seen.setdefault(value, []), state):
                continue
            if operation in explained:
                add_if_new(self.states, State(value, applied - {operation}, explained - {operation}))
                if is_read(operation) or operation in applied:
                    continue
            for write in writes:
                if write not in applied and (after := self.apply(write, state)):
                    queue.append(after)
        self.open.remove(operation)
        return bool(self.states)

    def apply(self, write: Operation, state: State) -> State | None:
        """Returns the state after the write, or None if the write cannot change the value."""
        request = write.request
        explained = [write]
        if request.type == "put":
            value = request["value"]
            # Other writes can come right before it, where nobody sees them.
            explained = [own for own in self.open if own.request.type in ("put", "append")]
        elif request.type == "append" and state.value is not UNOBSERVED:
            value = (state.value or "") + request["value"]
        elif request.type == "cas" and state.value == request["expected"]:
            value = request["new"]
        else:
            return None
        if not any(observed.startswith(value) for observed in self.observed):
            value = UNOBSERVED
        return State(value, state.applied | {write}, state.explained | {own for own in explained if own.reply})
