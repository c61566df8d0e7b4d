"""The rules of the replicated database.

The notes `stored` tell what each replica holds at any moment. Each value belongs to one put, so it names its update.
Timestamps are not reported: the rules order two updates only if any reasonable timestamp does.
"""

from __future__ import annotations

from collections import Counter
from typing import Any

from orrery_checker import Fact, Operation, Run, Violation, rule, serve

SOURCE = "Demers et al., Epidemic Algorithms for Replicated Database Maintenance"
REPLY_TIME = 1
ORDER_MARGIN = 0.01
SPREAD_TIME = 1
SPREAD_SHARE = 0.75
CATCH_UP_TIME = 2
SETTLE_TIME = 15
MOST_SENT = 200


class Replicas:
    """What each node has held for each key. None stands for an absent key."""

    def __init__(self, run: Run) -> None:
        # A change is a note, or a crash, which empties the replica.
        self.changes: dict[tuple[str, str], list[Fact]] = {}
        for fact in run.facts:
            if (fact.kind, fact.type) == ("note", "stored"):
                self.add_note(fact)
            elif (fact.kind, fact.type) == ("fault", "crash"):
                for (node, _), changes in self.changes.items():
                    if node == fact.node:
                        changes.append(fact)

    def add_note(self, note: Fact) -> None:
        if not isinstance(note["key"], str) or not (note["value"] is None or isinstance(note["value"], str)):
            raise Violation("`key` must be a string, and `value` a string or null", note)
        changes = self.changes.setdefault((note.node, note["key"]), [])
        # Only the last note of a handler counts, so a node may report each record as it reads its journal.
        if changes and changes[-1].kind == "note" and changes[-1].event == note.event:
            changes.pop()
        changes.append(note)

    def latest(self, node: str, key: str) -> list[Fact]:
        """Returns the last change in a list, which is empty if there is none."""
        return self.changes.get((node, key), [])[-1:]

    def at(self, node: str, key: str, time: float) -> str | None:
        earlier = [change for change in self.changes.get((node, key), []) if change.time <= time]
        return value_of(earlier[-1]) if earlier else None

    def during(self, request: Fact, reply: Fact) -> list[str | None]:
        """Returns all that the replying node held for the key of the request, from the request to the reply."""
        values: list[str | None] = [None]
        for change in self.changes.get((reply.node, request["key"]), []):
            if change.event < request.event:
                values = [value_of(change)]
            elif change.event <= reply.event:
                values.append(value_of(change))
        return values


def value_of(fact: Fact) -> str | None:
    """Returns what a note, a crash or the request of an update leaves under its key."""
    return fact["value"] if fact.type in ("stored", "put") else None


def describe(value: Any) -> str:
    return "nothing" if value is None else f"`{value}`"


def updates_by_key(run: Run) -> dict[str, list[Operation]]:
    updates: dict[str, list[Operation]] = {}
    for update in run.operations("put", "delete"):
        updates.setdefault(update.request["key"], []).append(update)
    return updates


def writers(updates: list[Operation], value: str | None) -> list[Operation]:
    """Returns the put of this value, or for None all deletes."""
    return [update for update in updates if value_of(update.request) == value]


def is_newer(update: Operation, other: Operation) -> bool:
    return other.reply is not None and other.reply.time + ORDER_MARGIN <= update.request.time


def is_outdated(value: str | None, update: Operation, updates: list[Operation]) -> bool:
    """Tells whether a replica that has seen the update can no longer hold the value."""
    return all(is_newer(update, writer) for writer in writers(updates, value))


def check_no_step_back(run: Run, kind: str) -> None:
    """Fails if a node stores a value although it has seen an update of this type that wins against it."""
    updates = updates_by_key(run)
    for (node, key), changes in Replicas(run).changes.items():
        of_key = updates.get(key, [])
        own = [(it, it.reply) for it in of_key if it.reply and it.reply.node == node and it.request.type == kind]
        since_start: list[Fact] = []
        for change in changes:
            if change.kind == "fault":
                since_start = []
                continue
            value = value_of(change)
            if value is not None:
                sentence = f"{node} stores `{value}` for `{key}`, although it has seen a newer {kind}"
                for update, reply in own:
                    if reply.event < change.event and is_outdated(value, update, of_key):
                        raise Violation(sentence, update.request, reply, change)
                if since_start and has_replaced(since_start, value, kind, of_key):
                    raise Violation(sentence, since_start[-1], change)
            since_start.append(change)


def has_replaced(notes: list[Fact], value: str, kind: str, updates: list[Operation]) -> bool:
    """Tells whether the last of a node's notes shows an update of this type that wins against the value."""
    held = value_of(notes[-1])
    if held == value or kind != ("delete" if held is None else "put"):
        return False
    if any(value_of(note) == value for note in notes):
        return True
    return held is not None and any(is_outdated(value, put, updates) for put in writers(updates, held))


@rule("Availability", "the handout")
def availability(run: Run) -> None:
    faults = run.select("fault", "crash", "restart")
    for operation in run.operations():
        request, reply = operation.request, operation.reply
        deadline, expected = request.time + REPLY_TIME, f"{request.type}_ok"
        own = [fault for fault in faults if fault.node == request.node and fault.time <= deadline]
        was_down = own and (own[-1].type == "crash" or request.event < own[-1].event)
        if request.node and not was_down and deadline < run.end and (reply is None or reply.type != expected):
            raise Violation(f"{request.node} did not reply `{expected}` within {REPLY_TIME} s", request)


@rule("Integrity", "the handout")
def integrity(run: Run) -> None:
    updates = updates_by_key(run)
    for (node, key), changes in Replicas(run).changes.items():
        for change in changes:
            value = value_of(change)
            puts = writers(updates.get(key, []), value)
            if value is not None and not any(put.request.event <= change.event for put in puts):
                raise Violation(f"{node} stores `{value}` for `{key}`, which no client has put there", change)


@rule("Local Replica", "the handout")
def local_replica(run: Run) -> None:
    replicas, updates = Replicas(run), updates_by_key(run)
    for operation in run.operations():
        request, reply = operation.request, operation.reply
        if reply is None:
            continue
        key, held = request["key"], replicas.during(request, reply)
        by_notes = f"by its notes `stored`, it holds {describe(held[-1])} for `{key}`"
        if request.type == "get":
            if reply["value"] not in held:
                raise Violation(f"{reply.node} returned {describe(reply['value'])}, but {by_notes}", request, reply)
        elif all(is_outdated(value, operation, updates[key]) for value in held):
            raise Violation(f"{reply.node} acknowledged a {request.type}, but {by_notes}", request, reply)


@rule("Newest Wins", f"{SOURCE}, section 1.1")
def newest_wins(run: Run) -> None:
    check_no_step_back(run, "put")


@rule("No Resurrection", f"{SOURCE}, section 2")
def no_resurrection(run: Run) -> None:
    check_no_step_back(run, "delete")


@rule("Convergence", f"{SOURCE}, section 1.3")
def convergence(run: Run) -> None:
    last = max(((it.reply or it.request).time for it in run.operations("put", "delete")), default=0)
    if not run.had_time(last, SETTLE_TIME):
        return
    replicas = Replicas(run)
    for key, updates in updates_by_key(run).items():
        held = {node: replicas.at(node, key, run.end) for node in run.up}
        due = [update for update in updates if update.reply and update.reply.node in run.up]
        for node, value in held.items():
            sentence = f"in the end, {node} holds {describe(value)} for `{key}`"
            for update in reversed(due):
                if is_outdated(value, update, updates):
                    facts = [update.request, *replicas.latest(node, key)]
                    raise Violation(f"{sentence}, despite this {update.request.type}", *facts, at_end=True)
            first = run.up[0]
            if value != held[first]:
                facts = replicas.latest(first, key) + replicas.latest(node, key)
                raise Violation(f"{sentence}, but {first} holds {describe(held[first])}", *facts, at_end=True)


@rule("Spread", f"{SOURCE}, section 1.4")
def spread(run: Run) -> None:
    """Its scenario has no faults, and one put for each key."""
    replicas = Replicas(run)
    for put in run.operations("put"):
        key, deadline = put.request["key"], put.request.time + SPREAD_TIME
        reached = [node for node in run.nodes if replicas.at(node, key, deadline) == put.request["value"]]
        if deadline <= run.end and len(reached) < SPREAD_SHARE * len(run.nodes):
            sentence = f"after {SPREAD_TIME} s, this put has reached only {len(reached)} of {len(run.nodes)} nodes"
            raise Violation(sentence, put.request, at_end=True)


@rule("Load", "the handout")
def load(run: Run) -> None:
    for node, count in Counter(message["src"] for message in run.select("message")).most_common(1):
        if count > MOST_SENT:
            raise Violation(f"{node} has sent {count} messages, and the limit is {MOST_SENT}")


@rule("Catch-up", f"{SOURCE}, section 1.3")
def catch_up(run: Run) -> None:
    """Its scenario cuts off one node at a time, and has one put for each key."""
    replicas, faults = Replicas(run), run.select("fault")
    for heal in run.select("fault", "heal"):
        deadline = heal.time + CATCH_UP_TIME
        if run.end < deadline or any(heal.event < fault.event and fault.time < deadline for fault in faults):
            continue
        for put in run.operations("put"):
            key, value = put.request["key"], put.request["value"]
            lacking = [node for node in run.nodes if replicas.at(node, key, heal.time) != value]
            if len(lacking) == 1 and put.request.event < heal.event and replicas.at(lacking[0], key, deadline) != value:
                sentence = f"only {lacking[0]} lacked `{key}` when the partition ended, and {CATCH_UP_TIME} s later"
                raise Violation(f"{sentence} it still does", put.request, heal, at_end=True)


serve()
