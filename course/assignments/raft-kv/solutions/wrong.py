"""Stores with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import Store

from orrery import Body, Message, Node, run


class AppendOverwrites(Store):
    def execute(self, command: Body) -> Body:
        if command["type"] == "append":
            self.values.pop(command["key"], None)
        return super().execute(command)


class NeverForwards(Store):
    def submit(self, command: Body) -> None:
        if self.role == "leader":
            self.propose(command)


class OneCounterForAllClients(Store):
    def is_new(self, command: Body) -> bool:
        return all(command["msg_id"] > session["msg_id"] for session in self.sessions.values())


class RepliesBeforeCommit(Store):
    def on_request(self, request: Message) -> None:
        super().on_request(request)
        if request.type in ("put", "append") and request.src in self.waiting:
            self.reply(self.waiting.pop(request.src), {"type": f"{request.type}_ok"})


class NoSessions(Store):
    def is_new(self, command: Body) -> bool:
        return True


class FiltersBeforeTheLog(NoSessions):
    def submit(self, command: Body) -> None:
        if Store.is_new(self, command):
            super().submit(command)
        else:
            self.answer(command["client"])


class FiltersOnlyTheLatestId(Store):
    def is_new(self, command: Body) -> bool:
        return bool(command["msg_id"] != self.sessions.get(command["client"], {}).get("msg_id"))


class IgnoresDuplicates(Store):
    def apply(self, index: int, command: Any) -> None:
        if command and self.is_new(command):
            super().apply(index, command)


class RecomputesReplies(Store):
    def apply(self, index: int, command: Any) -> None:
        if command and command["type"] == "cas" and not self.is_new(command):
            swapped = self.values.get(command["key"]) == command["expected"]
            self.sessions[command["client"]]["reply"]["swapped"] = swapped
        super().apply(index, command)


class SessionsOnlyWhereAsked(Store):
    def answer(self, client: str) -> None:
        if client not in self.waiting:
            self.sessions.pop(client, None)
        super().answer(client)


class LeaderReadsLocally(Store):
    def on_request(self, request: Message) -> None:
        if request.type == "get" and self.trusts_itself():
            self.reply(request, self.execute(request.body))
        else:
            super().on_request(request)

    def trusts_itself(self) -> bool:
        return self.role == "leader"


class ReadsUnderLease(LeaderReadsLocally):
    lease_end = float("-inf")

    def on_accepted(self, peer: str, index: int) -> None:
        super().on_accepted(peer, index)
        self.lease_end = self.now + 0.1  # Among three nodes, one follower completes the majority.

    def trusts_itself(self) -> bool:
        return self.role == "leader" and self.now < self.lease_end


class ReplaySkipsSessions(Store):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.recovered = self.log.last

    def apply(self, index: int, command: Any) -> None:
        if command and index <= self.recovered:
            self.execute(command)
        else:
            super().apply(index, command)


class SnapshotOmitsSessions(Store):
    def capture(self) -> Any:
        return {**super().capture(), "sessions": {}}


class KeepsEveryReply(Store):
    def execute(self, command: Body) -> Body:
        reply = super().execute(command)
        self.sessions[f"{command['client']}.{command['msg_id']}"] = {"msg_id": command["msg_id"], "reply": reply}
        return reply


class CountsDuplicateVotes(Store):
    def count_vote(self, voter: str) -> None:
        super().count_vote(f"vote {len(self.votes)}")


class VotesBeforeSync(Store):
    def grant_vote(self, candidate: str) -> None:
        self.tell(candidate, "vote")
        self.write_vote(self.epoch, candidate)
        self.reset_election_timer()


class LeaderSkipsSync(Store):
    def sync(self) -> None:
        if self.role != "leader":
            super().sync()


class SessionsExpire(Store):
    def is_new(self, command: Body) -> bool:
        session = self.sessions.get(command["client"], {})
        return super().is_new(command) or self.now - session["time"] > 60

    def answer(self, client: str) -> None:
        if client in self.sessions:
            self.sessions[client]["time"] = int(self.now)
        super().answer(client)


MISTAKES: dict[str, type[Node]] = {
    "append-overwrites": AppendOverwrites,
    "never-forwards": NeverForwards,
    "one-counter-for-all-clients": OneCounterForAllClients,
    "replies-before-commit": RepliesBeforeCommit,
    "no-sessions": NoSessions,
    "filters-before-the-log": FiltersBeforeTheLog,
    "filters-only-the-latest-id": FiltersOnlyTheLatestId,
    "ignores-duplicates": IgnoresDuplicates,
    "recomputes-replies": RecomputesReplies,
    "sessions-only-where-asked": SessionsOnlyWhereAsked,
    "leader-reads-locally": LeaderReadsLocally,
    "reads-under-lease": ReadsUnderLease,
    "replay-skips-sessions": ReplaySkipsSessions,
    "snapshot-omits-sessions": SnapshotOmitsSessions,
    "keeps-every-reply": KeepsEveryReply,
    "counts-duplicate-votes": CountsDuplicateVotes,
    "votes-before-sync": VotesBeforeSync,
    "leader-skips-sync": LeaderSkipsSync,
    "sessions-expire": SessionsExpire,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
