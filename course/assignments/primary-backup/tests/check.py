"""The rules beside linearizability, which the model `kv` checks."""

from __future__ import annotations

import json

from orrery_checker import Fact, Run, Unknown, Violation, rule, serve

VIEW_SERVICE = "n1"
DEAD_AFTER = 0.250
MARGIN = 0.039
RECOVERY_TIME = 1.0
REPLY_TIME = 2.0


def check_replies(run: Run) -> None:
    for error in run.select("note", "error"):
        raise Violation("a node replies with an error: it must give the result or stay silent", error)
    for operation in run.operations():
        expected = f"{operation.request.type}_ok"
        if operation.reply and operation.reply.type != expected:
            raise Violation(f"the reply must have the type `{expected}`", operation.request, operation.reply)


class Views:
    """Follows the replies of the view service, and knows which ones the handout allows."""

    def __init__(self) -> None:
        self.number = 0
        self.primary: str | None = None
        self.backup: str | None = None
        self.is_acknowledged = False
        self.heard: dict[str, float] = {}
        self.earlier: list[Fact] = []

    def restart(self, restart: Fact) -> None:
        self.heard = {server: restart.time for server in (self.primary, self.backup) if server is not None}
        self.earlier = [*self.earlier[:1], restart]

    def ping(self, ping: Fact, reply: Fact) -> None:
        self.heard[ping["server"]] = ping.time
        self.is_acknowledged |= (ping["server"], ping["acknowledged"]) == (self.primary, self.number)
        reason, members = self.next_members(ping)
        allowed = [(self.number + 1, *own) for own in members] or [(self.number, self.primary, self.backup)]
        view = (reply["number"], reply["primary"], reply["backup"])
        if view not in allowed:
            words = [f"number={own[0]} primary={json.dumps(own[1])} backup={json.dumps(own[2])}" for own in allowed]
            raise Violation(f"{reason}, so the reply must have {' or '.join(words)}", *self.earlier, ping, reply)
        if members:
            self.number, self.primary, self.backup = view
            self.is_acknowledged, self.earlier = False, [reply]

    def next_members(self, ping: Fact) -> tuple[str, list[tuple[str | None, str | None]]]:
        """Returns the case that applies, and the possible members of the next view: none if the view stays."""
        if any(abs(ping.time - time - DEAD_AFTER) < MARGIN for time in self.heard.values()):
            raise Unknown(f"a ping is too close to the limit of {DEAD_AFTER:g} s: {ping}")
        alive = [server for server, time in self.heard.items() if ping.time - time < DEAD_AFTER]
        idle: list[str | None] = [server for server in alive if server not in (self.primary, self.backup)]
        if self.primary is None:
            return "this is the first ping", [(ping["server"], None)]
        if self.primary not in alive:
            if self.backup not in alive:
                return "the primary is dead, but no backup is alive", []
            if not self.is_acknowledged:
                return f"the primary is dead, but has not acknowledged view {self.number}", []
            return "the primary of an acknowledged view is dead", [(self.backup, own) for own in idle or [None]]
        if self.backup in alive:
            return "the primary and the backup are alive", []
        if self.backup is not None:
            return "the backup is dead", [(self.primary, own) for own in idle or [None]]
        reason = f"there is no backup, and {'an' if idle else 'no'} idle server is alive"
        return reason, [(self.primary, own) for own in idle]


@rule("Views", "the handout")
def views(run: Run) -> None:
    check_replies(run)
    faults, model = run.select("fault"), Views()
    if not run.operations():
        raise Unknown("no ping was sent")
    for operation in run.operations():
        ping, reply, is_up = operation.request, operation.reply, True
        while faults and faults[0].event < ping.event:
            fault = faults.pop(0)
            is_up = fault.type == "restart"
            model.restart(fault)
        crash = faults[0].time if faults else run.end
        if not is_up or crash < (reply.time if reply else ping.time + MARGIN):
            raise Unknown(f"the view service had no time to answer a ping: {ping}")
        if not reply:
            raise Violation("a ping has no reply", ping, at_end=True)
        model.ping(ping, reply)


def has_primary(run: Run) -> bool:
    roles = {fact.node: fact.type for fact in run.facts if fact.kind == "role" or fact.type == "crash"}
    return "primary" in roles.values()


def has_only_spaced_crashes(run: Run) -> bool:
    """Tells whether the servers had the time and the means to recover from each fault before the next crash."""
    up, last, has_crashed = set(run.nodes), 0.0, False
    for fault in run.select("fault"):
        if fault.type == "restart":
            up.add(fault.node)
        elif fault.type == "crash":
            if fault.time < last + RECOVERY_TIME or VIEW_SERVICE not in up or not up - {VIEW_SERVICE, fault.node}:
                return False
            up.discard(fault.node)
            has_crashed = True
        elif has_crashed:
            return False
        last = fault.time
    return VIEW_SERVICE in up or run.select("fault")[-1].node == VIEW_SERVICE


def owes_replies(run: Run) -> bool:
    if len(run.nodes) < 2:
        return False
    has_lost_server = any(crash.node != VIEW_SERVICE for crash in run.select("fault", "crash"))
    return has_only_spaced_crashes(run) or (VIEW_SERVICE in run.up and (not has_lost_server or has_primary(run)))


@rule("Availability", "the handout")
def availability(run: Run) -> None:
    """A history without replies is linearizable, so it must not pass."""
    check_replies(run)
    if owes_replies(run):
        if run.had_time(0, REPLY_TIME) and not run.select("role", "primary"):
            raise Violation("no server reports the role `primary`")
        unanswered = [operation.request for operation in run.operations() if not operation.reply]
        for request in unanswered:
            if run.had_time(request.time, REPLY_TIME):
                raise Violation(f"a request has no reply after {REPLY_TIME:g} s without faults", request, at_end=True)
        if unanswered:
            raise Unknown(f"a request has no reply at the end: {unanswered[0]}")
    if not run.select("ok"):
        raise Unknown("no request has a reply")


@rule("Memory Only", "the handout")
def memory_only(run: Run) -> None:
    for node, size in run.journal_bytes.items():
        if node != VIEW_SERVICE and size:
            raise Violation(f"the journal of the server {node} has {size} bytes: it must stay empty")


serve()
