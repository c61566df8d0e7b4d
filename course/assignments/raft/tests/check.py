"""The rules of Raft's log that are visible from outside."""

from __future__ import annotations

import re
from itertools import accumulate
from typing import Any

from elections import number, require_cluster, settled, stable_leader

from orrery_checker import Fact, Run, Unknown, Violation, rule, serve

COMMIT_TIME = 1.0
JOURNAL_BYTES = 3000
WORD = re.compile(r"[A-Z]?[a-z_]{,20}|n\d")


def committed(run: Run) -> dict[int, Fact]:
    """Returns the first `applied` note of each index."""
    require_cluster(run)
    return {number(note, "index"): note for note in reversed(run.select("note", "applied"))}


@rule("State Machine Safety", "Raft, figure 3")
def state_machine_safety(run: Run) -> None:
    log = committed(run)
    for note in run.select("note", "applied"):
        if note["value"] != log[note["index"]]["value"]:
            raise Violation("different values are applied at one index", log[note["index"]], note)
    check_order(run)
    check_proposals(run, log)
    check_snapshots(run, log)


def check_order(run: Run) -> None:
    latest: dict[str, Fact] = {}
    for fact in run.facts:
        if fact.kind == "fault" and fact.type == "crash":
            latest.pop(fact.node, None)
        elif fact.kind == "note" and fact.type in ("applied", "restored"):
            before = [latest[fact.node]] if fact.node in latest else []
            position = before[0]["index"] if before else 0
            if fact.type == "applied" and number(fact, "index") != position + 1:
                raise Violation(f"a node applies out of order: its next index is {position + 1}", *before, fact)
            if number(fact, "index") < position:
                raise Violation("a snapshot takes a state machine back", *before, fact)
            latest[fact.node] = fact


def check_proposals(run: Run, log: dict[int, Fact]) -> None:
    proposals = {proposal.request["value"]: proposal for proposal in run.operations("propose")}
    places: dict[int, Fact] = {}
    for _, note in sorted(log.items()):
        if note["value"] is None:
            continue
        value = number(note, "value")
        if value not in proposals or proposals[value].request.event > note.event:
            raise Violation("a value is applied that no client has proposed", note)
        if proposals[value].outcome == "fail":
            raise Violation("a refused value is applied", proposals[value].request, note)
        if places.setdefault(value, note) is not note:
            raise Violation("a value is applied at two indexes", places[value], note)
    for value, proposal in proposals.items():
        if reply := proposal.reply:
            entry = log.get(number(reply, "index"))
            # A crash inside a handler can fall between its reply and its note.
            is_early = entry is None or entry.event > reply.event
            if is_early and all(crash.event != reply.event + 1 for crash in run.select("fault", "crash")):
                raise Violation("a proposal is confirmed before any node has applied it", proposal.request, reply)
            if entry and entry["value"] != value:
                raise Violation("a reply names the index of another value", proposal.request, entry, reply)


def check_snapshots(run: Run, log: dict[int, Fact]) -> None:
    for note in run.select("note", "restored"):
        covered = [entry for index, entry in log.items() if index <= note["index"] and entry.event <= note.event]
        if len(covered) < note["index"]:
            raise Violation("a snapshot covers an index that no node has applied", note)
        expected = sum(entry["value"] or 0 for entry in covered)
        if note["sum"] != expected:
            raise Violation(f"a snapshot has the wrong sum: the values up to its index add up to {expected}", note)


def numbers_in(part: Any) -> set[int] | None:
    """Returns the numbers in a part of a record, or None if it has more than whole numbers and words."""
    if isinstance(part, str):
        return {int(part)} if part.isdecimal() and len(part) < 20 else set() if WORD.fullmatch(part) else None
    if not isinstance(part, (list, dict)):
        return None if isinstance(part, float) else {part or 0}
    if len(part) > 3 and all(isinstance(item, int) and item < 256 for item in part):
        return None  # These may be bytes.
    numbers: set[int] = set()
    if isinstance(part, dict):
        part = [*(key.lower() for key in part), *part.values()]
    for item in part:
        if (inner := numbers_in(item)) is None:
            return None
        numbers |= inner
    return numbers


class Disks:
    """Tells which journals certainly lack an entry. Their format is the student's, so any doubt counts as a copy.

    A record lacks an entry if it is older than the proposal. It also lacks an entry whose value some record has had as
    a plain number, if all its own numbers have another meaning: terms, indexes, other values and earlier sums.
    """

    def __init__(self, run: Run, log: dict[int, Fact]) -> None:
        self.proposed = {request["value"]: request.event for request in run.select("invoke", "propose")}
        notes = [log[index] for index in sorted(log)]
        # For each sum, the note that first reaches it.
        self.sums = dict(reversed(list(zip(accumulate(note["value"] or 0 for note in notes), notes))))
        # Terms and indexes stay below this.
        self.small = len(self.proposed) + len(log) + len(run.select("role")) + 1
        self.records: dict[str, list[tuple[int, set[int] | None]]] = {node: [] for node in run.nodes}
        self.written: set[int] = set()  # The values that some record has had as plain numbers.
        self.is_plain = True  # Whether each large number so far was a proposed value or a sum.

    def update(self, fact: Fact) -> None:
        new = [(fact.event, numbers_in(record)) for record in fact["records"]]
        self.records[fact.node][fact["kept"] :] = new
        for large in {own for _, numbers in new for own in numbers or () if abs(own) > self.small}:
            if self.sums.get(large, fact).event >= fact.event:
                self.is_plain &= self.proposed.get(large, fact.event) < fact.event
                self.written.add(large)

    def may_hold(self, numbers: set[int] | None, entry: Fact) -> bool:
        value = entry["value"]
        if numbers is None or value in numbers or value not in self.written or not self.is_plain:
            return True
        has_snapshot = any(self.sums[own]["index"] >= entry["index"] for own in numbers if own in self.sums)
        has_difference = any(value - own in numbers for own in numbers)
        return has_snapshot or has_difference

    def without(self, entry: Fact) -> list[str]:
        """Returns the nodes that lack the entry of an `applied` note."""
        since = self.proposed[entry["value"]]
        return [
            node
            for node, records in self.records.items()
            if not any(event > since and self.may_hold(numbers, entry) for event, numbers in reversed(records))
        ]

    def is_on_minority(self, entry: Fact) -> bool:
        return 2 * len(self.without(entry)) > len(self.records)


@rule("Durable Entries", "Raft, sections 5.3 and 5.4.2")
def durable_entries(run: Run) -> None:
    """A majority without an entry could restart and replace it. The rule follows State Machine Safety."""
    log = committed(run)
    disks = Disks(run, log)
    pending = [note for _, note in sorted(log.items()) if note["value"] is not None]
    applied: list[Fact] = []
    # For each leader: its election, the entries that existed then, and those of them that were not committed.
    leaders: dict[str, tuple[Fact, list[Fact], list[Fact]]] = {}
    for fact in run.facts:
        if fact.kind == "journal":
            disks.update(fact)
            # A checkpoint loses the latest entry first.
            if fact["kept"] == 0 and applied:
                check_copies(disks, applied[-1], fact)
        elif fact.kind == "role":
            leaders.pop(fact.node, None)
            if fact.type == "leader":
                old = [entry for entry in pending if disks.is_plain and entry["value"] in disks.written]
                leaders[fact.node] = (fact, old, list(filter(disks.is_on_minority, old)))
        elif pending and fact is pending[0]:
            applied.append(pending.pop(0))
            check_copies(disks, fact)
            if fact.node in leaders:
                check_own_term(disks, fact, *leaders[fact.node])


def check_copies(disks: Disks, entry: Fact, *checkpoint: Fact) -> None:
    if disks.is_on_minority(entry):
        lacking = f"the disks of {', '.join(disks.without(entry))} lack it"
        raise Violation(f"an applied value is not durable on a majority: {lacking}", entry, *checkpoint)


def check_own_term(disks: Disks, entry: Fact, election: Fact, old: list[Fact], uncommitted: list[Fact]) -> None:
    """A majority with an entry of the leader's term has all older entries. An entry that all nodes store is safe."""
    if entry in uncommitted and disks.without(entry) and disks.is_on_minority(old[-1]):
        sentence = "a leader commits an entry of an earlier term before a majority has one of its own term"
        lacking = f"{', '.join(disks.without(old[-1]))} still lack index {old[-1]['index']}"
        raise Violation(f"{sentence}: {lacking}", election, entry)


@rule("Progress", "the handout")
def progress(run: Run) -> None:
    stable_leader(run)
    working, deadline = settled(run)
    roles = {fact.node: fact.type for fact in run.select("role") if fact.node in working}
    positions = {note.node: number(note, "index") for note in run.select("note", "applied", "restored")}
    due = [
        proposal
        for proposal in run.operations("propose")
        if deadline <= proposal.request.time <= run.end - COMMIT_TIME and roles.get(proposal.request.node) == "leader"
    ]
    if not due:
        raise Unknown("the leader got no proposal after the faults")
    for proposal in due:
        if not proposal.reply:
            raise Violation("a leader with a majority does not confirm a proposal", proposal.request, at_end=True)
        for node in working:
            if positions.get(node, 0) < number(proposal.reply, "index"):
                sentence = f"{node} does not catch up: it stays at index {positions.get(node, 0)}"
                raise Violation(sentence, proposal.reply, at_end=True)


@rule("Small Journal", "the handout")
def small_journal(run: Run) -> None:
    working, _ = settled(run)
    for node in working:
        if run.journal_bytes[node] > JOURNAL_BYTES:
            raise Violation(f"the journal of {node} has {run.journal_bytes[node]} bytes: the limit is {JOURNAL_BYTES}")


serve()
