"""A participant of two-phase commit. It has one lock, which a transaction holds from its yes vote to its outcome."""

from __future__ import annotations

from typing import Any

from orrery import Message, Node, run

OUTCOME_TIMEOUT = 0.2


class Participant(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.prepared: str | None = None
        self.outcomes: dict[str, str] = {}
        for txn, state in journal:
            self.apply(txn, state)

    def on_message(self, message: Message) -> None:
        txn = message["txn"]
        if txn in self.outcomes:
            return
        if message.type != "prepare":
            self.record(txn, message.type)
        elif self.prepared in (None, txn):
            self.record(txn, "prepared")
            self.vote(txn, "yes")
        else:
            self.record(txn, "abort")
            self.vote(txn, "no")

    def on_timer(self, txn: str) -> None:
        # After a yes vote, only the coordinator may decide. It answers a repeated vote with the outcome.
        self.vote(txn, "yes")
        self.set_timer(txn, OUTCOME_TIMEOUT)

    def vote(self, txn: str, vote: str) -> None:
        self.send(self.config["groups"]["coordinator"][0], {"type": vote, "txn": txn})

    def record(self, txn: str, state: str) -> None:
        self.append([txn, state])
        self.sync()
        self.apply(txn, state)

    def apply(self, txn: str, state: str) -> None:
        if state == "prepared":
            self.prepared = txn
            self.set_timer(txn, OUTCOME_TIMEOUT)
            return
        self.outcomes[txn] = state
        if self.prepared == txn:
            self.prepared = None
            self.cancel_timer(txn)


if __name__ == "__main__":
    run(Participant)
