"""Controllers and servers with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from copy import deepcopy
from typing import Any

from reference import CONTROLLER, Controller, Member

from orrery import Body, Message, run


class DealsAnew(Controller):
    def balance(self, owners: list[Any]) -> None:
        groups = sorted(self.members)
        owners[:] = [groups[shard % len(groups)] for shard in range(len(owners))]


class SharesByName(Controller):
    def shares(self, owners: list[Any]) -> dict[str, int]:
        return super().shares([None] * len(owners))


class OneGroupTakesTheRest(Controller):
    def shares(self, owners: list[Any]) -> dict[str, int]:
        shares = super().shares(owners)
        share, rest = divmod(len(owners), len(shares))
        return {group: share + (0 if place else rest) for place, group in enumerate(shares)}


class ChangesOldConfigurations(Controller):
    def change(self, command: Body) -> None:
        super().change(command)
        if command["type"] == "move":
            self.history[-2] = self.history[-1]


class ZeroMeansLatest(Controller):
    def configuration(self, number: int | None) -> Body:
        return super().configuration(number or None)


class NeverSyncsChanges(Controller):
    def write(self, command: Body) -> None:
        self.node.append(command)


class RepeatsChanges(Controller):
    def is_new(self, command: Body) -> bool:
        return True


class EmptyIsAbsent(Member):
    def execute(self, command: Body, values: dict[str, str]) -> Body:
        reply = super().execute(command, values)
        return {**reply, "value": reply["value"] or None} if command["type"] == "get" else reply


class StaysInItsGroup(Member):
    def send_to_group(self, group: str, body: Body) -> None:
        super().send_to_group(self.group if body["type"] == "request" else group, body)


class OneGroupStoresAll(Member):
    def configure(self, command: Body) -> None:
        super().configure({**command, "shards": ["g1"] * len(self.owners)})


class MovesNoValues(Member):
    def receive(self, command: Body) -> None:
        super().receive({**command, "data": {**command["data"], "values": {}}})


class ServesBeforeArrival(Member):
    def data_for(self, command: Body) -> Any:
        if self.awaits(self.shard_of(command)):
            return {"values": {}, "sessions": {}}
        return super().data_for(command)


class ServesUntilDiscarded(Member):
    def on_request(self, request: Message) -> None:
        super().on_request(request)
        if "key" in request.body and self.leaving[self.shard_of(request.body)]:
            command = {**request.body, "client": request.src, "via": self.id}
            self.send_to_group(self.group, {"type": "request", "command": command})

    def data_for(self, command: Body) -> Any:
        return super().data_for(command) or self.leaving[self.shard_of(command)]


class ChecksOwnerBeforeTheLog(Member):
    def on_leader_message(self, message: Message) -> None:
        if message.type != "request" or self.served[self.shard_of(message["command"])]:
            super().on_leader_message(message)

    def data_for(self, command: Body) -> Any:
        return super().data_for(command) or deepcopy(self.leaving[self.shard_of(command)])


class SkipsConfigurations(Member):
    def poll(self) -> None:
        self.send(CONTROLLER, {"type": "poll", "number": None})


class AdvancesDuringMoves(Member):
    def has_completed_moves(self) -> bool:
        return True


class ConfirmsFutureMoves(Member):
    def receive(self, command: Body) -> None:
        super().receive(command)
        self.answer(command, {"type": "received", "number": command["number"], "shard": command["shard"]})


class NoSessions(Member):
    def is_new(self, command: Body, data: Body) -> bool:
        return True


class MovesNoSessions(Member):
    def receive(self, command: Body) -> None:
        super().receive({**command, "data": {**command["data"], "sessions": {}}})


class LateShardOverwrites(Member):
    def is_awaited(self, number: int, shard: int) -> bool:
        return number == self.number


class TakesShardOfEarlierMove(Member):
    def is_awaited(self, number: int, shard: int) -> bool:
        return number <= self.number and self.awaits(shard)


class LateConfirmationDiscards(Member):
    def discard(self, command: Body) -> None:
        self.leaving[command["shard"]] = None


class SendsShardsOnce(Member):
    def hand_over(self) -> None:
        super().hand_over()
        for shard, data in enumerate(self.leaving):
            if data is not None:
                self.propose({"type": "received", "number": self.number, "shard": shard})


class ReceivesOutsideTheLog(Member):
    def on_leader_message(self, message: Message) -> None:
        if message.type == "shard":
            self.receive({**message.body, "via": message.src})
        else:
            super().on_leader_message(message)


class SnapshotOmitsLeavingShards(Member):
    def capture(self) -> Any:
        return [*super().capture()[:3], [None] * len(self.owners)]


class StopsDuringMoves(Member):
    def data_for(self, command: Body) -> Any:
        return super().data_for(command) if self.has_completed_moves() else None


class KeepsOldShards(Member):
    kept: tuple[Any, ...] = ()

    def discard(self, command: Body) -> None:
        self.kept += (self.leaving[command["shard"]],)
        super().discard(command)

    def capture(self) -> Any:
        return [*super().capture(), self.kept]

    def restore(self, index: int, state: Any) -> None:
        super().restore(index, state[:4])
        self.kept = tuple(state[4])


class LeaderReadsLocally(Member):
    def propose(self, command: Any) -> None:
        if command and command["type"] == "get" and self.log.term(self.commit_index) == self.epoch:
            self.serve(command)
        else:
            super().propose(command)


class GivesUpOnMoves(Member):
    attempts = 0

    def hand_over(self) -> None:
        self.attempts = self.attempts + 1 if any(self.leaving) else 0
        if self.attempts < 300:
            super().hand_over()


MISTAKES: dict[str, type[Controller] | type[Member]] = {
    "deals-anew": DealsAnew,
    "shares-by-name": SharesByName,
    "one-group-takes-the-rest": OneGroupTakesTheRest,
    "changes-old-configurations": ChangesOldConfigurations,
    "zero-means-latest": ZeroMeansLatest,
    "never-syncs-changes": NeverSyncsChanges,
    "repeats-changes": RepeatsChanges,
    "empty-is-absent": EmptyIsAbsent,
    "stays-in-its-group": StaysInItsGroup,
    "one-group-stores-all": OneGroupStoresAll,
    "moves-no-values": MovesNoValues,
    "serves-before-arrival": ServesBeforeArrival,
    "serves-until-discarded": ServesUntilDiscarded,
    "checks-owner-before-the-log": ChecksOwnerBeforeTheLog,
    "skips-configurations": SkipsConfigurations,
    "advances-during-moves": AdvancesDuringMoves,
    "confirms-future-moves": ConfirmsFutureMoves,
    "no-sessions": NoSessions,
    "moves-no-sessions": MovesNoSessions,
    "late-shard-overwrites": LateShardOverwrites,
    "takes-shard-of-earlier-move": TakesShardOfEarlierMove,
    "late-confirmation-discards": LateConfirmationDiscards,
    "sends-shards-once": SendsShardsOnce,
    "receives-outside-the-log": ReceivesOutsideTheLog,
    "snapshot-omits-leaving-shards": SnapshotOmitsLeavingShards,
    "stops-during-moves": StopsDuringMoves,
    "keeps-old-shards": KeepsOldShards,
    "leader-reads-locally": LeaderReadsLocally,
    "gives-up-on-moves": GivesUpOnMoves,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    mistake = MISTAKES[sys.argv[1]]
    if issubclass(mistake, Controller):
        Member.controller_class = mistake
        run(Member)
    else:
        run(mistake)
