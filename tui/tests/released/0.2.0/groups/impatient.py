"""A wrong participant: it aborts when the outcome is late, although it has voted yes."""

from participant import Participant

from orrery import run


class Impatient(Participant):
    def on_timer(self, txn: str) -> None:
        self.record(txn, "abort")


run(Impatient)
