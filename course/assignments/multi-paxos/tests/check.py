"""The rules beside linearizability, which the model `kv` checks."""

from __future__ import annotations

from orrery_checker import Fact, Run, Unknown, Violation, rule, serve

ELECTION_TIME = 2.0
DEADLINE = 3.0
LOG = "Lamport, Paxos Made Simple, section 3"


def has_majority(run: Run) -> bool:
    return len(run.nodes) >= 3 and 2 * len(run.up) > len(run.nodes)


def is_crash(fact: Fact) -> bool:
    return fact.kind == "fault" and fact.type == "crash"


def slot_of(note: Fact) -> int:
    slot = note["slot"]
    if isinstance(slot, bool) or not isinstance(slot, int):
        raise Violation("`slot` of `applied` must be a whole number", note)
    return int(slot)


def certain_notes(run: Run) -> list[Fact]:
    """A note does not wait for the disk, so a later crash of its node may undo the acceptance that it relies on."""
    last_crash = {fact.node: fact.event for fact in run.facts if is_crash(fact)}
    return [note for note in run.select("note", "applied") if note.event > last_crash.get(note.node, -1)]


@rule("Slot Order", LOG)
def slot_order(run: Run) -> None:
    latest: dict[str, Fact] = {}
    for fact in run.facts:
        if is_crash(fact):
            latest.pop(fact.node, None)
        elif fact.kind == "note" and fact.type == "applied":
            if fact.node in latest and slot_of(fact) <= slot_of(latest[fact.node]):
                raise Violation("a node applies a slot twice, or after a higher one", latest[fact.node], fact)
            latest[fact.node] = fact


@rule("Agreement", LOG)
def agreement(run: Run) -> None:
    first: dict[int, Fact] = {}
    for note in certain_notes(run):
        earlier = first.setdefault(slot_of(note), note)
        if note.body.get("command") != earlier.body.get("command"):
            raise Violation("two nodes apply different commands in one slot", earlier, note)


@rule("Replies", "the handout")
def replies(run: Run) -> None:
    for error in run.select("note", "error"):
        raise Violation("a node replies with an error: it must give the result or stay silent", error)
    for operation in run.operations():
        request, reply = operation.request, operation.reply
        if reply and reply.type != f"{request.type}_ok":
            raise Violation(f"the reply must have the type `{request.type}_ok`", request, reply)
    writes = [write for write in run.operations("put", "append") if write.reply]
    if writes and not run.select("note", "applied"):
        raise Violation("a write has its reply, but no node reports `applied`", writes[0].request, at_end=True)


@rule("Progress", "the handout")
def progress(run: Run) -> None:
    """`ready_at` exempts requests before the first election, and `timeout` is that of clients that retry slowly."""
    deadline = DEADLINE + run.config.get("timeout", 0)
    operations = run.operations()
    if has_majority(run):
        if run.had_time(0, ELECTION_TIME) and not run.select("role", "leader"):
            raise Violation("no node reports the role `leader`")
        for operation in operations:
            asked = operation.request.time
            if not operation.reply and asked >= run.config.get("ready_at", 0) and run.had_time(asked, deadline):
                sentence = f"a request has no reply after {deadline:g} s without faults"
                raise Violation(sentence, operation.request, at_end=True)
    # A history without replies is linearizable, so it must not pass.
    if not any(operation.reply for operation in operations):
        raise Unknown("no request has a reply")


@rule("Catching Up", "the handout")
def catching_up(run: Run) -> None:
    due = [note for note in certain_notes(run) if run.had_time(note.time, DEADLINE)]
    if not due or not has_majority(run):
        return
    highest = max(due, key=slot_of)
    informed = {note.node for note in run.select("note", "applied") if slot_of(note) >= slot_of(highest)}
    for node in run.up:
        if node not in informed:
            sentence = f"{node} has not applied slot {slot_of(highest)} after {DEADLINE:g} s without faults"
            raise Violation(sentence, highest, at_end=True)


@rule("Stable Leader", "the handout")
def stable_leader(run: Run) -> None:
    if run.calm_since is None or not has_majority(run) or not run.had_time(0, ELECTION_TIME):
        return
    deadline = run.calm_since + ELECTION_TIME
    leaders: dict[str, Fact] = {}
    for fact in run.facts:
        if fact.kind != "role" and not is_crash(fact):
            continue
        leads = fact.type == "leader"
        if fact.time > deadline and leads != (fact.node in leaders):
            raise Violation(f"the leader still changes after {ELECTION_TIME:g} s without faults", fact)
        if leads:
            leaders[fact.node] = fact
        else:
            leaders.pop(fact.node, None)
    if len(leaders) != 1:
        sentence = f"{len(leaders)} nodes have the role `leader` after {ELECTION_TIME:g} s without faults"
        raise Violation(sentence, *leaders.values(), at_end=True)


serve()
