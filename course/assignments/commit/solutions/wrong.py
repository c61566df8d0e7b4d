"""Nodes with one mistake each: `python3 wrong.py NAME`."""

from __future__ import annotations

import sys
from typing import Any

from reference import COORDINATOR, Commit

from orrery import Message, run


class AlwaysAborts(Commit):
    def prepare(self, txn: str) -> None:
        self.refuse(txn)


class IgnoresOwnVote(Commit):
    def refuse(self, txn: str) -> None:
        if self.id == COORDINATOR:
            self.prepare(txn)
        else:
            super().refuse(txn)


class CommitsByMajority(Commit):
    def may_commit(self, txn: str) -> bool:
        return 2 * len(self.votes[txn]) > len(self.node_ids)


class CountsDuplicates(Commit):
    def count(self, txn: str, voter: str) -> None:
        super().count(txn, str(len(self.votes.get(txn, ()))))


class MixesTransactions(Commit):
    def may_commit(self, txn: str) -> bool:
        return {voter for voters in self.votes.values() for voter in voters} == set(self.node_ids)


class WaitsForEveryVote(Commit):
    def give_up(self, txn: str) -> None:
        """A missing vote blocks the transaction for ever."""


class AsksBeforeAborting(Commit):
    def refuse(self, txn: str) -> None:
        if self.id == COORDINATOR:
            super().refuse(txn)
        else:
            self.send(COORDINATOR, {"type": "decision", "txn": txn, "committed": False})
            self.set_timer(txn, 0.5)


class AbortsInDoubt(Commit):
    def inquire(self, txn: str) -> None:
        self.learn(txn, False)


class CommitsInDoubt(Commit):
    def inquire(self, txn: str) -> None:
        self.learn(txn, True)


class NeverAsksAgain(Commit):
    def inquire(self, txn: str) -> None:
        """A lost decision blocks the participant for ever."""


class KeepsNoJournal(Commit):
    def append(self, record: Any) -> None:
        """Votes and outcomes stay in memory."""


class AbortsOnRestart(Commit):
    def recover(self, txn: str) -> None:
        self.learn(txn, False)


class StaysSilentOnRestart(Commit):
    def recover(self, txn: str) -> None:
        """The crash has removed the timer, and nothing sets it again."""


class VotesBeforeSync(Commit):
    def prepare(self, txn: str) -> None:
        if self.id != COORDINATOR:
            self.send_vote(txn, [COORDINATOR])
        super().prepare(txn)


class AnnouncesBeforeSync(Commit):
    def decide(self, txn: str, committed: bool, force: bool) -> None:
        super().decide(txn, committed, force=False)
        if force:
            self.sync()


class AsksOnlyTheCoordinator(Commit):
    def inquire(self, txn: str) -> None:
        self.send_vote(txn, [COORDINATOR])


class ForcesEveryOutcome(Commit):
    def learn(self, txn: str, committed: bool, force: bool = False) -> None:
        """This is correct, but most of these syncs protect nothing."""
        super().learn(txn, committed, force=True)


class PresumesAbortForPeers(Commit):
    def on_message(self, message: Message) -> None:
        super().on_message(message)
        txn = message["txn"]
        if self.id != COORDINATOR and txn not in self.prepared and txn not in self.outcomes:
            self.send(message.src, {"type": "decision", "txn": txn, "committed": False})


class AbortsForPeersWithoutSync(Commit):
    def on_message(self, message: Message) -> None:
        super().on_message(message)
        txn = message["txn"]
        if self.id != COORDINATOR and txn not in self.prepared and txn not in self.outcomes:
            self.refuse(txn)


class TimesOutWithoutSync(Commit):
    def give_up(self, txn: str) -> None:
        self.decide(txn, False, force=False)


class KeepsOnlyRecentOutcomes(Commit):
    def learn(self, txn: str, committed: bool, force: bool = False) -> None:
        super().learn(txn, committed, force)
        if len(self.outcomes) > 256:
            oldest = next(iter(self.outcomes))
            del self.outcomes[oldest]
            self.prepared.discard(oldest)


class GivesUpInTheEnd(Commit):
    attempts = 0

    def inquire(self, txn: str) -> None:
        self.attempts += 1
        if self.attempts < 500:
            super().inquire(txn)


class CompactsAwayItsVotes(Commit):
    def learn(self, txn: str, committed: bool, force: bool = False) -> None:
        super().learn(txn, committed, force)
        if len(self.outcomes) % 100 == 0:
            self.checkpoint([{"txn": own, "committed": outcome} for own, outcome in self.outcomes.items()])
            self.sync()


class RecoversOnlyFromTheCoordinator(Commit):
    def on_start(self, journal: list[Any]) -> None:
        self.recovered = {record["txn"] for record in journal}
        super().on_start(journal)

    def inquire(self, txn: str) -> None:
        self.send_vote(txn, [COORDINATOR] if txn in self.recovered else self.peers)


class KeepsNoJournalAlone(Commit):
    def append(self, record: Any) -> None:
        if self.peers:
            super().append(record)


class WaitsForTheFirstParticipant(Commit):
    def give_up(self, txn: str) -> None:
        if self.votes[txn] == {self.id}:
            self.set_timer(txn, 1.0)
        else:
            super().give_up(txn)


class PresumesAbortWhileCounting(Commit):
    def on_request(self, request: Message) -> None:
        txn = request["txn"]
        if request.type == "outcome" and self.id == COORDINATOR and txn not in self.outcomes:
            self.give_up(txn)
        super().on_request(request)


MISTAKES: dict[str, type[Commit]] = {
    "always-aborts": AlwaysAborts,
    "ignores-own-vote": IgnoresOwnVote,
    "commits-by-majority": CommitsByMajority,
    "counts-duplicates": CountsDuplicates,
    "mixes-transactions": MixesTransactions,
    "waits-for-every-vote": WaitsForEveryVote,
    "asks-before-aborting": AsksBeforeAborting,
    "aborts-in-doubt": AbortsInDoubt,
    "commits-in-doubt": CommitsInDoubt,
    "never-asks-again": NeverAsksAgain,
    "keeps-no-journal": KeepsNoJournal,
    "aborts-on-restart": AbortsOnRestart,
    "stays-silent-on-restart": StaysSilentOnRestart,
    "votes-before-sync": VotesBeforeSync,
    "announces-before-sync": AnnouncesBeforeSync,
    "asks-only-the-coordinator": AsksOnlyTheCoordinator,
    "forces-every-outcome": ForcesEveryOutcome,
    "presumes-abort-for-peers": PresumesAbortForPeers,
    "aborts-for-peers-without-sync": AbortsForPeersWithoutSync,
    "times-out-without-sync": TimesOutWithoutSync,
    "keeps-only-recent-outcomes": KeepsOnlyRecentOutcomes,
    "gives-up-in-the-end": GivesUpInTheEnd,
    "compacts-away-its-votes": CompactsAwayItsVotes,
    "recovers-only-from-the-coordinator": RecoversOnlyFromTheCoordinator,
    "keeps-no-journal-alone": KeepsNoJournalAlone,
    "waits-for-the-first-participant": WaitsForTheFirstParticipant,
    "presumes-abort-while-counting": PresumesAbortWhileCounting,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
