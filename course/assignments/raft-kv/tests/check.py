"""The rules beside linearizability, which the model `kv` checks."""

from __future__ import annotations

import elections  # noqa: F401 (it adds its rules)
from store import check_replies

from orrery_checker import Run, Unknown, Violation, rule, serve

REPLY_TIME = 3.0


def has_majority(run: Run) -> bool:
    return len(run.nodes) >= 3 and 2 * len(run.up) > len(run.nodes)


@rule("Replies", "the handout")
def replies(run: Run) -> None:
    """A history without replies is linearizable, so it must not pass."""
    check_replies(run)
    operations = run.operations()
    if not operations:
        raise Unknown("no request was made: a node must report the role `leader`")
    for operation in operations:
        if not operation.reply:
            raise Unknown(f"a request has no reply at the end: {operation.request}")


@rule("Availability", "the handout")
def availability(run: Run) -> None:
    """Where clients never retry, `ready_at` exempts the requests that may precede the first election."""
    if has_majority(run) and not run.select("note", "error"):
        if run.had_time(0, REPLY_TIME) and not run.select("role", "leader"):
            raise Violation("no node reports the role `leader`")
        for operation in run.operations():
            asked = operation.request.time
            if not operation.reply and asked >= run.config.get("ready_at", 0) and run.had_time(asked, REPLY_TIME):
                sentence = f"a request has no reply after {REPLY_TIME:g} s without faults"
                raise Violation(sentence, operation.request, at_end=True)
    replies(run)


serve()
