"""Stores with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import Command, MultiPaxos

from orrery import Body, Message, Node, run


class AppliesOutOfOrder(MultiPaxos):
    def on_chosen(self, sender: str, chosen: Body) -> None:
        for slot, command in chosen["commands"]:
            if slot not in self.chosen:
                self.chosen[slot] = command
                self.apply(slot, command)
        while self.applied + 1 in self.chosen:
            self.applied += 1


class NoSessions(MultiPaxos):
    def is_new(self, command: Body) -> bool:
        return True


class NeverCatchesUp(MultiPaxos):
    def catch_up(self, leader: str, applied: int) -> None:
        pass


class HeartbeatsRestartNoTimer(MultiPaxos):
    def on_heartbeat(self, leader: str, heartbeat: Body) -> None:
        if heartbeat["ballot"] >= self.promised:
            self.leader = leader
            self.catch_up(leader, heartbeat["applied"])


class LeavesGaps(MultiPaxos):
    def complete_log(self, adopted: dict[int, Command]) -> None:
        self.propose(adopted)


class CountsDuplicateAcceptances(MultiPaxos):
    def count(self, slot: int, acceptor: str) -> int:
        self.acceptors.setdefault(slot, []).append(acceptor)
        return len(self.acceptors[slot])


class SharesBallots(MultiPaxos):
    def next_ballot(self) -> int:
        return max(self.promised, self.highest_ballot) + 1


class AdoptsTheLastCommand(MultiPaxos):
    def adopt(self, proposals: list[tuple[int, Command]]) -> Command:
        return proposals[-1][1]


class CountsOldPromises(MultiPaxos):
    def on_promise(self, acceptor: str, promise: Body) -> None:
        if self.ballot is not None:
            super().on_promise(acceptor, {**promise, "ballot": self.ballot})


class CountsOldAcceptances(MultiPaxos):
    def on_accepted(self, acceptor: str, answer: Body) -> None:
        if self.role == "leader":
            super().on_accepted(acceptor, {**answer, "ballot": self.ballot})


class AcceptsWithoutPromising(MultiPaxos):
    def restore(self, record: Body) -> None:
        promised = self.promised
        super().restore(record)
        if record["commands"]:
            self.promised = promised


class LeaderReadsLocally(MultiPaxos):
    def on_request(self, request: Message) -> None:
        if request.type == "get" and self.role == "leader" and not self.proposals:
            self.reply(request, self.execute(request.body))
        else:
            super().on_request(request)


class AnswersBySlot(MultiPaxos):
    """Confirms a write when its slot is applied, whichever command has won that slot."""

    def __init__(self) -> None:
        self.writes: dict[int, Message] = {}

    def on_request(self, request: Message) -> None:
        if self.role == "leader" and request.type in ("put", "append"):
            self.writes[self.next_slot] = request
        super().on_request(request)

    def apply(self, slot: int, command: Command) -> None:
        super().apply(slot, command)
        request = self.writes.pop(slot, None)
        if request and self.waiting.get(request.src) is request:
            self.reply(self.waiting.pop(request.src), {"type": f"{request.type}_ok"})


class LearnsWhatItAccepted(MultiPaxos):
    def catch_up(self, leader: str, applied: int) -> None:
        slots = [slot for slot in range(self.applied + 1, applied + 1) if slot in self.accepted]
        self.on_chosen(leader, {"commands": [(slot, self.accepted[slot][1]) for slot in slots]})
        super().catch_up(leader, applied)


class ForgetsPromises(MultiPaxos):
    def append(self, record: Any) -> None:
        if record["commands"]:
            super().append(record)


class ForgetsAcceptedCommands(MultiPaxos):
    def append(self, record: Any) -> None:
        super().append({**record, "commands": []})


class SkipsSomeSyncs(MultiPaxos):
    def store(self, record: Body) -> None:
        self.restore(record)
        self.append(record)
        if not self.skips_sync(record):
            self.sync()

    def skips_sync(self, record: Body) -> bool:
        raise NotImplementedError


class PromisesWithoutSync(SkipsSomeSyncs):
    def skips_sync(self, record: Body) -> bool:
        return not record["commands"]


class AnswersBeforeSync(SkipsSomeSyncs):
    def skips_sync(self, record: Body) -> bool:
        return bool(record["commands"])

    def on_accept(self, proposer: str, accept: Body) -> None:
        super().on_accept(proposer, accept)
        self.sync()


class PreparesForEachCommand(MultiPaxos):
    """Is correct, but pays for both phases in each slot."""

    def __init__(self) -> None:
        self.slot_promises: dict[str, list[str]] = {}

    def on_forward(self, sender: str, forward: Body) -> None:
        if self.role == "leader":
            command = forward["command"]
            self.slot_promises[command["client"]] = []
            self.tell_all({"type": "prepare_slot", "ballot": self.ballot, "command": command})

    def on_prepare_slot(self, proposer: str, prepare: Body) -> None:
        if self.admit(proposer, prepare["ballot"]):
            self.store({"ballot": prepare["ballot"], "commands": []})
            self.tell(proposer, {**prepare, "type": "promise_slot"})

    def on_promise_slot(self, acceptor: str, promise: Body) -> None:
        acceptors = self.slot_promises.setdefault(promise["command"]["client"], [])
        acceptors.append(acceptor)
        if len(acceptors) == self.quorum():
            super().on_forward(acceptor, promise)


MISTAKES: dict[str, type[Node]] = {
    "applies-out-of-order": AppliesOutOfOrder,
    "no-sessions": NoSessions,
    "never-catches-up": NeverCatchesUp,
    "heartbeats-restart-no-timer": HeartbeatsRestartNoTimer,
    "leaves-gaps": LeavesGaps,
    "counts-duplicate-acceptances": CountsDuplicateAcceptances,
    "shares-ballots": SharesBallots,
    "adopts-the-last-command": AdoptsTheLastCommand,
    "counts-old-promises": CountsOldPromises,
    "counts-old-acceptances": CountsOldAcceptances,
    "accepts-without-promising": AcceptsWithoutPromising,
    "leader-reads-locally": LeaderReadsLocally,
    "answers-by-slot": AnswersBySlot,
    "learns-what-it-accepted": LearnsWhatItAccepted,
    "forgets-promises": ForgetsPromises,
    "forgets-accepted-commands": ForgetsAcceptedCommands,
    "promises-without-sync": PromisesWithoutSync,
    "answers-before-sync": AnswersBeforeSync,
    "prepares-for-each-command": PreparesForEachCommand,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
