"""The rules of any store whose servers replicate a log."""

from __future__ import annotations

from orrery_checker import Run, Unknown, Violation, rule

JOURNAL_BYTES = 4000


def groups(run: Run) -> list[list[str]]:
    """Returns the servers of each replicated log."""
    if "groups" in run.config:
        return list(run.config["groups"].values())
    return [run.nodes]


def is_majority(nodes: set[str], group: list[str]) -> bool:
    return 2 * len(nodes.intersection(group)) > len(group)


def check_replies(run: Run) -> None:
    for error in run.select("note", "error"):
        raise Violation("a node replies with an error: it must give the result or stay silent", error)
    for operation in run.operations():
        expected = f"{operation.request.type}_ok"
        if operation.reply and operation.reply.type != expected:
            raise Violation(f"the reply must have the type `{expected}`", operation.request, operation.reply)


@rule("Durable Writes", "Raft, section 5.3")
def durable_writes(run: Run) -> None:
    """Any record counts, because the format is the student's. The rule needs the facts of journals."""
    syncs = [fact for fact in run.select("journal") if fact["records"]]
    writes = [(write.request, write.reply) for write in run.operations("put", "append") if write.reply]
    if not writes:
        raise Unknown("no write has a reply")
    for request, reply in writes:
        stored = {sync.node for sync in syncs if request.event <= sync.event <= reply.event}
        if not any(is_majority(stored, group) for group in groups(run)):
            who = f"only {', '.join(sorted(stored))}" if stored else "no node"
            raise Violation(f"a write is confirmed before a majority has stored it: {who} synced", request, reply)


@rule("Small Journal", "the handout")
def small_journal(run: Run) -> None:
    last_request = max((request.time for request in run.select("invoke")), default=0)
    for group in groups(run):
        if len(group) < 3 or not is_majority(set(run.up), group) or not run.had_time(last_request, 1):
            raise Unknown("the nodes had no time to take a snapshot")
        for node in group:
            size = run.journal_bytes.get(node, 0)
            if node in run.up and size > JOURNAL_BYTES:
                raise Violation(f"the journal of {node} has {size} bytes: the limit is {JOURNAL_BYTES}")
