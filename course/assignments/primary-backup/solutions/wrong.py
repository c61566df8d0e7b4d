"""View services and servers with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import Member, Server, ViewService

from orrery import Body, Message, Node, run


class PicksDeadSpares(ViewService):
    def spare(self) -> str | None:
        return next((own for own in self.heard if own not in self.members()), None)


class KeepsDeadBackup(ViewService):
    def next_members(self, sender: str) -> tuple[str | None, str | None]:
        primary, backup = self.members()
        return (primary, backup) if backup and self.is_alive(primary) else super().next_members(sender)


class PromotesBeforeAcknowledgement(ViewService):
    def may_promote(self, backup: str | None) -> bool:
        return self.is_alive(backup)


class AnyServerAcknowledges(ViewService):
    def acknowledges(self, server: str, number: int) -> bool:
        return bool(number == self.view["number"])


class AnyNumberAcknowledges(ViewService):
    def acknowledges(self, server: str, number: int) -> bool:
        return bool(server == self.view["primary"])


class PromotesIdleServer(ViewService):
    def next_members(self, sender: str) -> tuple[str | None, str | None]:
        if self.is_acknowledged and not any(map(self.is_alive, self.members())):
            return sender, None
        return super().next_members(sender)


class NeverSyncsViews(ViewService):
    def write(self, view: Body, is_acknowledged: bool) -> None:
        self.view, self.is_acknowledged = view, is_acknowledged
        self.node.append({"view": view, "is_acknowledged": is_acknowledged})


class RestartAcknowledges(ViewService):
    def __init__(self, node: Node, journal: list[Any]) -> None:
        super().__init__(node, journal)
        self.is_acknowledged = bool(journal)


class EmptyIsAbsent(Server):
    def apply(self, command: Body) -> Body:
        reply = super().apply(command)
        return {**reply, "value": reply["value"] or None} if command["type"] == "get" else reply


class EqualMeansRepeated(Server):
    last: Body = {}

    def is_new(self, command: Body) -> bool:
        last, self.last = self.last, {**command, "msg_id": 0}
        return super().is_new(command) and last != self.last


class RepliesAtOnce(Server):
    def on_request(self, request: Message) -> None:
        super().on_request(request)
        if self.unconfirmed and request.type != "get":
            command, _, reply = self.unconfirmed[-1]
            self.node.reply(request, reply)
            self.unconfirmed[-1] = (command, request, {})

    def on_confirmed(self, executed: int) -> None:
        confirmed = max(0, executed - self.executed + len(self.unconfirmed))
        self.unconfirmed[:confirmed] = [entry for entry in self.unconfirmed[:confirmed] if entry[2]]
        super().on_confirmed(executed)


class BackupExecutesNothing(Server):
    def on_commands(self, message: Message) -> None:
        self.executed = max(self.executed, message["after"] + len(message["commands"]))
        self.confirm()


class NeedsViewService(Server):
    heard = 0.0

    def on_view(self, view: Body) -> None:
        self.heard = self.node.now
        super().on_view(view)

    def on_request(self, request: Message) -> None:
        if self.node.now < self.heard + 0.2:
            super().on_request(request)


class TransfersNoValues(Server):
    def state(self) -> Body:
        return {**super().state(), "values": {}}


class AcknowledgesBeforeTransfer(Server):
    def acknowledged(self) -> int:
        return int(self.view["number"])


class LateStateOverwrites(Server):
    def on_state(self, message: Message) -> None:
        self.copied_in = 0
        super().on_state(message)


class NoSessions(Server):
    def is_new(self, command: Body) -> bool:
        return True


class SessionsOnlyAtPrimary(Server):
    def on_commands(self, message: Message) -> None:
        super().on_commands(message)
        self.sessions = {}


class TransfersNoSessions(Server):
    def state(self) -> Body:
        return {**super().state(), "sessions": {}}


class ReadsLocally(Server):
    def on_request(self, request: Message) -> None:
        if request.type == "get" and self.node.role == "primary" and not self.unconfirmed:
            self.node.reply(request, self.apply(request.body))
        else:
            super().on_request(request)


class ObeysOldPrimary(Server):
    def on_message(self, message: Message) -> None:
        if message.type == "commands" and message["view"] < self.view["number"]:
            for command in message["commands"]:
                self.apply(command)
            executed = message["after"] + len(message["commands"])
            self.node.send(message.src, {"type": "confirmed", "view": message["view"], "executed": executed})
        else:
            super().on_message(message)


class ExecutesInOrderOfArrival(Server):
    def on_commands(self, message: Message) -> None:
        if self.is_new(message["commands"][-1]):
            self.execute(message["commands"][-1])
        else:
            for command in filter(self.is_new, message["commands"]):
                self.execute(command)
        self.executed = max(self.executed, message["after"] + len(message["commands"]))
        self.confirm()


class KeepsItsName(Server):
    def __init__(self, node: Node) -> None:
        node.restarts = 0
        super().__init__(node)


class AcceptsOlderViews(Server):
    def on_view(self, view: Body) -> None:
        if view["number"] < self.view["number"]:
            self.view = {"number": -1}
        super().on_view(view)


class TakesOldConfirmations(Server):
    def is_current(self, message: Message) -> bool:
        return super().is_current(message) or (message.type, self.node.role) == ("confirmed", "primary")


class ComparesViewsAsText(Server):
    def on_view(self, view: Body) -> None:
        if str(view["number"]) > str(self.view["number"]):
            super().on_view(view)


class BuriesSilentServers(ViewService):
    def ping(self, server: str, acknowledged: int) -> Body:
        name = server.partition(".")[0]
        times = [time for own, time in self.heard.items() if own.partition(".")[0] == name]
        if times and self.node.now - max(times) > 60:
            return {"type": "ping_ok", **self.view}
        return super().ping(server, acknowledged)


class ReadsUnderALease(Server):
    """The lease counts from the arrival of the view service's reply, which may be old."""

    lease_ends = 0.0

    def on_view(self, view: Body) -> None:
        super().on_view(view)
        if view["number"] == self.view["number"]:
            self.lease_ends = self.node.now + 0.15

    def on_request(self, request: Message) -> None:
        is_idle = not self.unconfirmed and self.copied_in == self.view["number"]
        if request.type == "get" and self.node.role == "primary" and is_idle and self.node.now < self.lease_ends:
            self.node.reply(request, self.apply(request.body))
        else:
            super().on_request(request)


MISTAKES: dict[str, type[ViewService] | type[Server]] = {
    "picks-dead-spares": PicksDeadSpares,
    "keeps-dead-backup": KeepsDeadBackup,
    "promotes-before-acknowledgement": PromotesBeforeAcknowledgement,
    "any-server-acknowledges": AnyServerAcknowledges,
    "any-number-acknowledges": AnyNumberAcknowledges,
    "promotes-idle-server": PromotesIdleServer,
    "never-syncs-views": NeverSyncsViews,
    "restart-acknowledges": RestartAcknowledges,
    "empty-is-absent": EmptyIsAbsent,
    "equal-means-repeated": EqualMeansRepeated,
    "replies-at-once": RepliesAtOnce,
    "backup-executes-nothing": BackupExecutesNothing,
    "needs-view-service": NeedsViewService,
    "transfers-no-values": TransfersNoValues,
    "acknowledges-before-transfer": AcknowledgesBeforeTransfer,
    "late-state-overwrites": LateStateOverwrites,
    "no-sessions": NoSessions,
    "sessions-only-at-primary": SessionsOnlyAtPrimary,
    "transfers-no-sessions": TransfersNoSessions,
    "reads-locally": ReadsLocally,
    "obeys-old-primary": ObeysOldPrimary,
    "executes-in-order-of-arrival": ExecutesInOrderOfArrival,
    "keeps-its-name": KeepsItsName,
    "accepts-older-views": AcceptsOlderViews,
    "takes-old-confirmations": TakesOldConfirmations,
    "compares-views-as-text": ComparesViewsAsText,
    "buries-silent-servers": BuriesSilentServers,
    "reads-under-a-lease": ReadsUnderALease,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    mistake = MISTAKES[sys.argv[1]]
    if issubclass(mistake, ViewService):
        Member.view_service = mistake
    else:
        Member.server = mistake
    run(Member)
