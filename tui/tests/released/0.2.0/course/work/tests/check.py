"""The rules by which runs are judged. docs/test/checker-programs.md lists all that they can read.

`run.operations()` has each operation once, however often it was sent, with its `request`, its `outcome` and, if that
is "ok", its `reply`. A request or reply has an `event`, a `time`, a `node`, a `type` and a `body`. `run.up` has the
nodes that are up at the end. `run.had_time(since, seconds)` tells whether the run ends with so many seconds without
a fault, all of them after `since`.

A counterexample is shrunk to fewer requests and a shorter run. So a rule must ask only for what is due.
"""

from orrery_checker import Run, Violation, rule, serve


@rule("Requests Are Answered", "handout.md")
def answered(run: Run) -> None:
    for operation in run.operations("take"):
        request = operation.request
        is_undisturbed = all(fault.event < request.event for fault in run.select("fault"))
        if not operation.reply and run.up and is_undisturbed and run.had_time(request.time, 0.2):
            raise Violation("a request gets no ticket", request)


@rule("Tickets Increase", "handout.md")
def increasing(run: Run) -> None:
    replies = run.select("ok")
    for reply in replies:
        if reply.type != "take_ok" or not isinstance(reply["ticket"], int):
            raise Violation("a reply must be `take_ok`, with a whole number as its ticket", reply)
    for operation in run.operations("take"):
        later = operation.reply
        for earlier in replies:
            if later is None or earlier.event >= later.event:
                break
            if earlier.event < operation.request.event and later["ticket"] <= earlier["ticket"]:
                raise Violation("a ticket is not greater than the one before", earlier, later)
            if later["ticket"] == earlier["ticket"]:
                raise Violation("two clients get the same ticket", earlier, later)


serve()
