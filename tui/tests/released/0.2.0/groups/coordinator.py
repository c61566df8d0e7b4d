"""The coordinator of two-phase commit with presumed abort: a transaction without a record of its commit has aborted."""

from __future__ import annotations

from typing import Any

from orrery import Message, Node, run

VOTE_TIMEOUT = 0.1


class Coordinator(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.participants: list[str] = self.config["groups"]["participant"]
        self.outcomes: dict[str, str] = {txn: "commit" for txn in journal}
        self.missing_votes: dict[str, set[str]] = {}
        self.requests: dict[str, Message] = {}
        self.begun = 0

    def on_request(self, request: Message) -> None:
        # No restart may use the name of a transaction again.
        self.begun += 1
        txn = f"t{self.restarts}-{self.begun}"
        self.requests[txn] = request
        self.missing_votes[txn] = set(self.participants)
        for participant in self.participants:
            self.send(participant, {"type": "prepare", "txn": txn})
        self.set_timer(txn, VOTE_TIMEOUT)

    def on_message(self, vote: Message) -> None:
        txn = vote["txn"]
        if txn not in self.missing_votes:
            self.send(vote.src, {"type": self.outcomes.get(txn, "abort"), "txn": txn})
        elif vote.type == "no":
            self.decide(txn, "abort")
        else:
            self.missing_votes[txn].discard(vote.src)
            if not self.missing_votes[txn]:
                self.append(txn)
                self.sync()
                self.decide(txn, "commit")

    def on_timer(self, txn: str) -> None:
        self.decide(txn, "abort")

    def decide(self, txn: str, outcome: str) -> None:
        self.outcomes[txn] = outcome
        del self.missing_votes[txn]
        self.cancel_timer(txn)
        for participant in self.participants:
            self.send(participant, {"type": outcome, "txn": txn})
        self.reply(self.requests.pop(txn), {"type": "transfer_ok", "outcome": outcome})

    def show(self) -> Any:
        return {"outcomes": self.outcomes, "missing_votes": self.missing_votes}


if __name__ == "__main__":
    run(Coordinator)
