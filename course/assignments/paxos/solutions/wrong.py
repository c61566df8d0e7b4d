"""Nodes with one mistake each: `python3 wrong.py NAME`."""

from __future__ import annotations

import sys
from typing import Any

from reference import Ballot, Paxos

from orrery import Body, Message, run


class RepliesWithOwnValue(Paxos):
    def reply(self, request: Message, body: Body) -> None:
        super().reply(request, {**body, "value": request["value"]})


class RepliesWithTheRound(Paxos):
    def learn(self, value: int) -> None:
        super().learn(self.promised[0])


class DecidesAlone(Paxos):
    def quorum(self) -> int:
        return 1


class WaitsForAll(Paxos):
    def quorum(self) -> int:
        return len(self.node_ids)


class NeverRetries(Paxos):
    def on_timer(self, name: str) -> None:
        """A proposer waits for ever for lost messages."""


class SettlesForHalf(Paxos):
    def quorum(self) -> int:
        return (len(self.node_ids) + 1) // 2


class CountsDuplicates(Paxos):
    def on_answer(self, acceptor: str, answer: Body) -> None:
        super().on_answer(str(len(self.answers)), answer)


class IgnoresAcceptedValues(Paxos):
    def adopt(self, accepted: list[Body]) -> Any:
        return self.waiting[0]["value"]


class AdoptsTheFirstValue(Paxos):
    def adopt(self, accepted: list[Body]) -> Any:
        return accepted[0]["value"]


class BreaksPromises(Paxos):
    def may_grant(self, question: Body) -> bool:
        return question["type"] == "accept" or super().may_grant(question)


class SharesBallots(Paxos):
    def next_ballot(self) -> Ballot:
        return [super().next_ballot()[0], ""]


class ForgetsPromises(Paxos):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.promised = self.accepted["ballot"] if self.accepted else [0, ""]


class ForgetsAcceptedValues(Paxos):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.accepted = None


class NeverSyncs(Paxos):
    def sync(self) -> None:
        """A crash may lose what the acceptor has answered."""


class NeverBacksOff(Paxos):
    def back_off(self) -> None:
        self.prepare()


class TimesOutTooEarly(Paxos):
    def ask_peers(self, question: Body) -> None:
        super().ask_peers(question)
        self.set_timer("retry", 0.15)

    def on_timer(self, name: str) -> None:
        self.prepare()


class TellsNoLearners(Paxos):
    def announce(self, value: int) -> None:
        """This is correct, but each node needs a ballot of its own."""


class TakesZeroForNothing(Paxos):
    def adopt(self, accepted: list[Body]) -> Any:
        return super().adopt(accepted) or self.waiting[0]["value"]


class CountsOldPromises(Paxos):
    def on_timer(self, name: str) -> None:
        self.prepare()

    def ask_peers(self, question: Body) -> None:
        super().ask_peers(question)
        self.set_timer("retry", self.random.uniform(0.25, 0.5))

    def on_answer(self, acceptor: str, answer: Body) -> None:
        if self.question and answer["type"] == "prepare_ok":
            answer = {**answer, "ballot": self.question["ballot"]}
        super().on_answer(acceptor, answer)


class CountsOldAcceptances(CountsOldPromises):
    def begin(self, question: Body) -> None:
        """The proposer's own acceptor gets `accept` as a message, like the others."""
        if question["type"] == "prepare":
            super().begin(question)
        else:
            self.question, self.answers = question, {}
            self.send(self.id, question)
            self.ask_peers(question)

    def on_answer(self, acceptor: str, answer: Body) -> None:
        if self.question and answer["type"] == "accept_ok":
            answer = {**answer, "ballot": self.question["ballot"]}
        Paxos.on_answer(self, acceptor, answer)


class AdoptsTheLargestValue(Paxos):
    def adopt(self, accepted: list[Body]) -> Any:
        return max(proposal["value"] for proposal in accepted)


class GivesUpInTheEnd(Paxos):
    attempts = 0

    def on_timer(self, name: str) -> None:
        self.attempts += 1
        if self.attempts < 1000:
            super().on_timer(name)


class AdoptsByText(Paxos):
    def adopt(self, accepted: list[Body]) -> Any:
        return max(accepted, key=lambda proposal: str(proposal["ballot"]))["value"]


class PromisesExpire(Paxos):
    last_asked = 0.0

    def answer(self, question: Body) -> Body:
        if self.now - self.last_asked > 120:
            self.promised = [0, ""]
        self.last_asked = self.now
        return super().answer(question)


class RetiresAfterTheChoice(Paxos):
    def on_message(self, message: Message) -> None:
        if self.chosen is None or self.now < self.learned_at + 60:
            super().on_message(message)

    def learn(self, value: int) -> None:
        self.learned_at: float = self.now
        super().learn(value)


class AcceptsWithoutPromising(Paxos):
    def answer(self, question: Body) -> Body:
        promised = self.promised
        answer = super().answer(question)
        if question["type"] == "accept":
            self.promised = promised
        return answer


class RestoresOnlyExplicitPromises(Paxos):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        explicit = [promised for promised, accepted in journal if not accepted or accepted["ballot"] != promised]
        self.promised = max(explicit, default=[0, ""])


class AdoptsTheCommonestValue(Paxos):
    def adopt(self, accepted: list[Body]) -> Any:
        values = [proposal["value"] for proposal in accepted]
        return max(accepted, key=lambda proposal: (values.count(proposal["value"]), proposal["ballot"]))["value"]


class KeepsNoJournalAlone(Paxos):
    def append(self, record: Any) -> None:
        if self.peers:
            super().append(record)


class NeverRetriesAfterRestart(Paxos):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.has_restarted = bool(journal)

    def on_timer(self, name: str) -> None:
        if self.question is None or not self.has_restarted:
            super().on_timer(name)


MISTAKES: dict[str, type[Paxos]] = {
    "replies-with-own-value": RepliesWithOwnValue,
    "replies-with-the-round": RepliesWithTheRound,
    "decides-alone": DecidesAlone,
    "waits-for-all": WaitsForAll,
    "never-retries": NeverRetries,
    "settles-for-half": SettlesForHalf,
    "counts-duplicates": CountsDuplicates,
    "ignores-accepted-values": IgnoresAcceptedValues,
    "adopts-the-first-value": AdoptsTheFirstValue,
    "breaks-promises": BreaksPromises,
    "shares-ballots": SharesBallots,
    "forgets-promises": ForgetsPromises,
    "forgets-accepted-values": ForgetsAcceptedValues,
    "never-syncs": NeverSyncs,
    "never-backs-off": NeverBacksOff,
    "times-out-too-early": TimesOutTooEarly,
    "tells-no-learners": TellsNoLearners,
    "takes-zero-for-nothing": TakesZeroForNothing,
    "counts-old-promises": CountsOldPromises,
    "counts-old-acceptances": CountsOldAcceptances,
    "adopts-the-largest-value": AdoptsTheLargestValue,
    "gives-up-in-the-end": GivesUpInTheEnd,
    "adopts-by-text": AdoptsByText,
    "promises-expire": PromisesExpire,
    "retires-after-the-choice": RetiresAfterTheChoice,
    "accepts-without-promising": AcceptsWithoutPromising,
    "restores-only-explicit-promises": RestoresOnlyExplicitPromises,
    "adopts-the-commonest-value": AdoptsTheCommonestValue,
    "keeps-no-journal-alone": KeepsNoJournalAlone,
    "never-retries-after-restart": NeverRetriesAfterRestart,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
