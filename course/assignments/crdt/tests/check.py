"""The rules of the observed-remove set.

Clients cannot tell when an update reaches a node. So the rules use two bounds: what an operation must have seen, and
what it may have seen. Scenarios end their network faults with `heal = "all"`.
"""

from __future__ import annotations

from collections.abc import Iterator

from orrery_checker import Fact, Operation, Run, Unknown, Violation, rule, serve

SOURCE = "Shapiro et al., A Comprehensive Study of Convergent and Commutative Replicated Data Types"
REPLY_TIME = 1
SETTLE_TIME = 3


def has_settled(run: Run, start: float, end: float) -> bool:
    """Tells whether the interval contains `SETTLE_TIME` without a fault."""
    if run.config.get("has_random_faults"):
        # These overlap and end one by one, so only the time after the last one is known to be calm.
        return run.calm_since is not None and max(start, run.calm_since) + SETTLE_TIME <= end and run.up == run.nodes
    broken: set[str] = set()
    for fault in run.select("fault"):
        if fault.time > end:
            break
        if not broken and start + SETTLE_TIME <= fault.time:
            return True
        part = fault.node if fault.type in ("crash", "restart") else "network"
        broken = broken - {part} if fault.type in ("heal", "restart") else broken | {part}
        start = max(start, fault.time)
    return not broken and start + SETTLE_TIME <= end


def is_reachable(run: Run, first: Fact, last: Fact) -> bool:
    """Tells whether a path between the facts' nodes avoids the links that are cut from one fact to the other."""
    closed: list[list[str]] = []
    for fault in run.select("fault", "cut", "heal"):
        if fault.type == "cut" and fault.event < first.event:
            closed += fault["links"]
        elif fault.type == "heal" and fault.event < last.event:
            closed = []
    reached = {first.node}
    for _ in run.nodes:
        reached |= {to for source in reached for to in run.nodes if [source, to] not in closed}
    return last.node in reached


def may_see(run: Run, operation: Operation, update: Operation) -> bool:
    if update.outcome == "fail":
        return False
    reply = operation.reply
    return reply is None or (update.request.event < reply.event and is_reachable(run, update.request, reply))


def must_see(run: Run, operation: Operation, update: Operation) -> bool:
    request, done = operation.request, update.reply
    if done is None or request.event <= done.event:
        return False
    restarts = [
        restart.time
        for restart in run.select("fault", "restart")
        if restart.node == request.node and done.event < restart.event <= (operation.reply or request).event
    ]
    if done.node == request.node and not restarts:
        return True
    return has_settled(run, max([done.time, *restarts]), request.time)


def reads(run: Run) -> Iterator[tuple[Operation, Fact, set[str]]]:
    """Yields each successful read with its reply and its elements."""
    for read in run.operations("elements"):
        if read.reply:
            keys = read.reply["keys"]
            if not isinstance(keys, list) or not all(isinstance(key, str) for key in keys):
                raise Violation("`keys` must be a list of strings", read.reply)
            yield read, read.reply, set(keys)


def of_key(updates: list[Operation], key: str) -> list[Operation]:
    return [update for update in updates if update.request["key"] == key]


@rule("Availability", "the handout")
def availability(run: Run) -> None:
    for operation in run.operations():
        request, reply = operation.request, operation.reply
        deadline, expected = request.time + REPLY_TIME, f"{request.type}_ok"
        faults = [fault for fault in run.select("fault") if fault.node == request.node and fault.time <= deadline]
        was_down = faults and (faults[-1].type == "crash" or request.event < faults[-1].event)
        if request.node and not was_down and deadline < run.end and (reply is None or reply.type != expected):
            raise Violation(f"{request.node} did not reply `{expected}` within {REPLY_TIME} s", request)


@rule("No Lost Inserts", f"{SOURCE}, section 3.3.5")
def no_lost_inserts(run: Run) -> None:
    inserts, removes = run.operations("insert"), run.operations("remove")
    for read, reply, keys in reads(run):
        for insert in inserts:
            key = insert.request["key"]
            if key in keys or not must_see(run, read, insert):
                continue
            visible = [remove for remove in of_key(removes, key) if may_see(run, read, remove)]
            if not any(may_see(run, remove, insert) for remove in visible):
                sentence = f"{reply.node} lacks `{key}`, but it knows no remove that can have seen this insert"
                raise Violation(sentence, insert.request, *(remove.request for remove in visible), reply)


@rule("No Lost Removes", f"{SOURCE}, section 3.3.5")
def no_lost_removes(run: Run) -> None:
    inserts, removes = run.operations("insert"), run.operations("remove")
    for read, reply, keys in reads(run):
        for key in sorted(keys):
            possible = [insert for insert in of_key(inserts, key) if may_see(run, read, insert)]
            certain = [remove for remove in of_key(removes, key) if must_see(run, read, remove)]
            if not possible:
                raise Violation(f"{reply.node} has `{key}`, but no insert of it can have reached this node", reply)
            if all(any(must_see(run, remove, insert) for remove in certain) for insert in possible):
                sentence = f"{reply.node} has `{key}`, but every insert of it was seen by a remove"
                raise Violation(sentence, *(update.request for update in possible + certain), reply)


@rule("Convergence", SOURCE)
def convergence(run: Run) -> None:
    changes = [update.reply or update.request for update in run.operations("insert", "remove")] + run.select("fault")
    last = max((change.time for change in changes), default=0)
    final = [(reply, keys) for read, reply, keys in reads(run) if has_settled(run, last, read.request.time)]
    for (one, ours), (other, theirs) in zip(final, final[1:]):
        if ours != theirs:
            raise Violation(f"{one.node} and {other.node} still disagree about `{min(ours ^ theirs)}`", one, other)
    if {reply.node for reply, _ in final} != set(run.nodes):
        raise Unknown("a node answered no read after the set had time to converge")


serve()
