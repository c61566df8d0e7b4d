"""The rules of the handout. Linearizability is among them, because the model `kv` knows no changes of configuration."""

from __future__ import annotations

import json
from typing import Any

from orders import Orders
from store import JOURNAL_BYTES, check_replies

from orrery_checker import Fact, Run, Unknown, Violation, rule, serve

CONTROLLER = "n1"
CHANGES = ("join", "leave", "move")
STORE_REQUESTS = ("get", "put", "append", "cas")
SETTLE_TIME = 2.0
REPLY_TIME = 4.0


@rule("Replies", "the handout")
def replies(run: Run) -> None:
    check_replies(run)
    if not run.select("ok"):
        raise Unknown("no request has a reply")


def number_of(reply: Fact) -> int:
    if type(reply["number"]) is not int:
        raise Violation("`number` must be a whole number", reply)
    return int(reply["number"])


def owners_of(run: Run, reply: Fact | None) -> list[Any]:
    """Returns the owners in the reply, or without a reply those of configuration 0."""
    count = run.config["shards"]
    if reply and not (isinstance(reply["shards"], list) and len(reply["shards"]) == count):
        raise Violation(f"`shards` must be a list of {count} owners", reply)
    return reply["shards"] if reply else [None] * count


def changes(run: Run) -> list[tuple[Fact, Fact]]:
    """Returns the request and reply of each answered change, by number."""
    answered = [(own.request, own.reply) for own in run.operations(*CHANGES) if own.reply]
    return sorted(answered, key=lambda change: number_of(change[1]))


def check_balance(old: list[Any], new: list[Any], members: set[str], facts: list[Fact]) -> None:
    for shard, owner in enumerate(new):
        if owner not in sorted(members):
            raise Violation(f"shard {shard} belongs to {json.dumps(owner)}, which is no member", *facts)
    counts = sorted((new.count(group), group) for group in members)
    (least, poorest), (most, richest) = counts[0], counts[-1]
    if most - least > 1:
        raise Violation(f"the shards are not balanced: {richest} has {most}, and {poorest} has {least}", *facts)
    had = sorted(old.count(group) for group in members)
    needed = len(new) - sum(min(before, after) for before, (after, _) in zip(had, counts))
    moved = sum(before != after for before, after in zip(old, new))
    if moved > needed:
        raise Violation(f"shards move needlessly: {moved} instead of {needed}", *facts)


@rule("Configurations", "the handout")
def configurations(run: Run) -> None:
    made: list[Fact | None] = [None]
    members: set[str] = set()
    if len(changes(run)) < len(run.operations(*CHANGES)):
        raise Unknown("a change has no reply, so the configurations are not known")
    for request, reply in changes(run):
        facts = [fact for fact in (made[-1], request, reply) if fact]
        if number_of(reply) != len(made):
            raise Violation(f"each change makes one configuration, so this one must have number {len(made)}", *facts)
        old, new, group = owners_of(run, made[-1]), owners_of(run, reply), request["group"]
        if request.type != "move":
            members = members | {group} if request.type == "join" else members - {group}
            if not members:
                raise Unknown("no member is left")
            check_balance(old, new, members, facts)
        else:
            moved = request["shard"] if group in members else None
            expected = [group if shard == moved else owner for shard, owner in enumerate(old)]
            if new != expected:
                raise Violation(f"after this move, the owners must be {json.dumps(expected)}", *facts)
        made.append(reply)
    for operation in run.operations(*CHANGES, "query"):
        if operation.reply:
            check_freshness(run, operation.request, operation.reply, made)


def check_freshness(run: Run, request: Fact, reply: Fact, made: list[Fact | None]) -> None:
    """A reply has the configuration that was asked for, or one that was the latest during its request."""
    earlier = [fact for fact in run.select("ok") if "shards" in fact.body and fact.event < request.event]
    least = max(map(number_of, earlier), default=0)
    most = sum(change.event <= reply.event for change in run.select("invoke", *CHANGES))
    least, most = (min(own, request.body.get("number", own)) for own in (least, most))
    if not least <= number_of(reply) <= most:
        allowed = str(least) if least == most else f"from {least} to {most}"
        raise Violation(f"the number in the reply must be {allowed}", request, reply)
    expected = owners_of(run, made[number_of(reply)])
    if owners_of(run, reply) != expected:
        raise Violation(f"configuration {number_of(reply)} has the owners {json.dumps(expected)}", request, reply)


@rule("Linearizability", "Herlihy and Wing 1990")
def linearizability(run: Run) -> None:
    """Keys are independent, so each one is checked alone."""
    operations = run.operations(*STORE_REQUESTS)
    for key in sorted({own.request["key"] for own in operations}):
        of_key = {own.request.operation: own for own in operations if own.request["key"] == key}
        facts = [fact for fact in run.facts if fact.kind in ("invoke", "ok") and fact.operation in of_key]
        orders = Orders(of_key.values())
        for place, fact in enumerate(facts):
            if fact.kind == "invoke":
                orders.invoke(of_key[fact.operation])
            elif not orders.complete(of_key[fact.operation]):
                sentence = f"no order of the requests for the key {json.dumps(key)} explains the last reply"
                raise Violation(sentence, *facts[: place + 1][-8:])


def runs(run: Run, group: str) -> bool:
    servers = run.config["groups"].get(group, [])
    return 2 * sum(server in run.up for server in servers) > len(servers)


def owners_since(run: Run, time: float) -> list[list[Any]]:
    """Returns the owners of the configuration at this time, and those of all later ones."""
    made = [reply for _, reply in changes(run)]
    before = sum(reply.time <= time for reply in made)
    return [owners_of(run, reply) for reply in [None, *made][before:]]


def is_owed(run: Run, request: Fact) -> bool:
    first_fault = min((fault.time for fault in run.select("fault")), default=run.end)
    recent = owners_since(run, first_fault - SETTLE_TIME)
    if request.type not in STORE_REQUESTS:
        return CONTROLLER in run.up and (len(run.nodes) == 1 or len(run.up) > 1)
    if len(changes(run)) < len(run.operations(*CHANGES)) or None in recent[-1]:
        return False
    shard = sum(request["key"].encode()) % run.config["shards"]
    owners = {own[shard] for own in recent}
    needed = {owner for own in recent for owner in own if owner}
    if CONTROLLER in run.up and all(runs(run, group) for group in needed):
        return True
    return len(owners) == 1 and runs(run, owners.pop())


def last_change(run: Run) -> float:
    return max((change.time for change in run.select("invoke", *CHANGES)), default=0)


@rule("Availability", "the handout")
def availability(run: Run) -> None:
    """Where clients never retry, `single_attempt` exempts the requests that may need a second attempt."""
    if run.select("note", "error"):
        return
    unanswered = [own.request for own in run.operations() if not own.reply and is_owed(run, own.request)]
    for request in unanswered:
        is_early = run.config.get("single_attempt") and request.time < last_change(run) + SETTLE_TIME
        if not is_early and run.had_time(max(request.time, last_change(run)), REPLY_TIME):
            sentence = f"a request has no reply after {REPLY_TIME:g} s without faults and changes"
            raise Violation(sentence, request, at_end=True)
    if unanswered:
        raise Unknown(f"a request has no reply at the end: {unanswered[0]}")


@rule("Discarded Shards", "the handout")
def discarded_shards(run: Run) -> None:
    if run.select("fault") or not run.had_time(last_change(run), REPLY_TIME):
        raise Unknown("the groups had no time to discard their shards")
    for group, servers in run.config["groups"].items():
        for server in servers:
            size = run.journal_bytes.get(server, 0)
            if size > JOURNAL_BYTES and group not in owners_since(run, run.end)[0]:
                raise Violation(
                    f"{group} has no shard, but the journal of {server} has {size} bytes: the limit is {JOURNAL_BYTES}"
                )


serve()
