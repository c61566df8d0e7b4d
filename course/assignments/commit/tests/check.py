"""The rules of atomic commit, judged by the replies to clients."""

from __future__ import annotations

from orrery_checker import Fact, Run, Unknown, Violation, rule, serve

BOOK = "Bernstein, Hadzilacos and Goodman, chapter 7"
DEADLINE = 5
DEADLINE_ALONE = 1
RECOVERY = 1
VOTING = 0.3


def replies(run: Run) -> list[tuple[str, Fact]]:
    """Returns each reply with its transaction, in the order of the replies."""
    found = [(operation.request["txn"], operation.reply) for operation in run.operations() if operation.reply]
    return sorted(found, key=lambda pair: pair[1].event)


def yes_votes(run: Run, txn: str) -> dict[str, Fact]:
    """Returns the first yes of each node. Shrinking can give a node the votes of one that it removes."""
    first: dict[str, Fact] = {}
    for vote in run.select("invoke", "vote"):
        if vote["txn"] == txn and vote["yes"]:
            first.setdefault(vote.node, vote)
    return first


def stayed_up(run: Run, since: Fact) -> bool:
    """Tells whether the node of the fact was up from then to the end."""
    restarted = {fact.node for fact in run.select("fault", "restart") if fact.event > since.event}
    return since.node in run.up and since.node not in restarted


def overdue(run: Run) -> list[Fact]:
    unanswered = [operation.request for operation in run.operations() if operation.reply is None]
    return [request for request in unanswered if stayed_up(run, request) and run.had_time(request.time, DEADLINE)]


@rule("Well-formed replies", "the handout")
def well_formed(run: Run) -> None:
    if not replies(run):
        raise Unknown("no request was answered")
    for operation in run.operations():
        reply, expected = operation.reply, operation.request.type + "_ok"
        if reply and (reply.type != expected or not isinstance(reply["committed"], bool)):
            raise Violation(f"the reply must be `{expected}` with `committed`, true or false", reply)


@rule("Atomicity", BOOK)
def atomicity(run: Run) -> None:
    first: dict[str, Fact] = {}
    for txn, reply in replies(run):
        if first.setdefault(txn, reply)["committed"] != reply["committed"]:
            raise Violation(f"`{txn}` both committed and aborted", first[txn], reply)


@rule("Unanimity", BOOK)
def unanimity(run: Run) -> None:
    for txn, reply in replies(run):
        votes = yes_votes(run, txn)
        missing = [node for node in run.nodes if node not in votes or votes[node].event > reply.event]
        if reply["committed"] and missing:
            raise Violation(f"`{txn}` committed, although {missing[0]} had not voted yes", reply)


@rule("No needless abort", BOOK)
def no_needless_abort(run: Run) -> None:
    if run.calm_since is None or run.up != run.nodes:
        return
    recovered = run.calm_since + RECOVERY if run.select("fault") else 0
    for txn, reply in replies(run):
        votes = list(yes_votes(run, txn).values())
        if reply["committed"] or len(votes) < len(run.nodes) or asked_before_voting(run, txn):
            continue
        if recovered <= votes[0].time and votes[-1].time <= votes[0].time + VOTING:
            raise Violation(f"`{txn}` aborted, although all nodes voted yes and nothing failed", *votes, reply)


def asked_before_voting(run: Run, txn: str) -> bool:
    """Shrinking can move an `outcome` before the last vote. That allows an abort."""
    last_vote = max(vote.event for vote in yes_votes(run, txn).values())
    return any(fact["txn"] == txn and fact.event < last_vote for fact in run.select("invoke", "outcome"))


@rule("Autonomy", "the handout")
def autonomy(run: Run) -> None:
    for operation in run.operations():
        request = operation.request
        is_free = request.node not in yes_votes(run, request["txn"]) and stayed_up(run, request)
        waited = (operation.reply.time if operation.reply else run.end) - request.time
        if is_free and waited > DEADLINE_ALONE:
            raise Violation(f"a node that had not voted yes did not abort within {DEADLINE_ALONE} s", request)


@rule("Termination", BOOK)
def termination(run: Run) -> None:
    if run.up == run.nodes and (requests := overdue(run)):
        raise Violation(f"a request got no outcome, although all nodes had {DEADLINE} s", requests[0], at_end=True)


@rule("Cooperation", BOOK)
def cooperation(run: Run) -> None:
    for request in overdue(run):
        for txn, reply in replies(run):
            if txn == request["txn"] and stayed_up(run, reply) and run.had_time(reply.time, DEADLINE):
                raise Violation("a node blocks, although a peer knows the outcome", request, reply, at_end=True)


serve()
