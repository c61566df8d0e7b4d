"""Nodes with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys

from reference import Entries, Entry, Site

from orrery import Message, Node, run


class KeepsTheFirstValue(Site):
    def is_newer(self, entry: Entry, other: Entry | None) -> bool:
        return other is None


class MailsDirectly(Site):
    def spread(self, news: Entries) -> None:
        for peer in self.peers:
            self.send(peer, {"type": "repair", "entries": news})


class Floods(Site):
    def spread(self, news: Entries) -> None:
        if news:
            for peer in self.peers:
                self.send(peer, {"type": "rumor", "entries": news})

    def on_rumor(self, sender: str, entries: Entries) -> None:
        self.spread(self.store(entries))


class NeverLosesInterest(Site):
    def on_feedback(self, known: list[str]) -> None:
        """Every rumor stays hot."""


class PassesNoRumorOn(Site):
    def on_rumor(self, sender: str, entries: Entries) -> None:
        self.store(entries)
        self.send(sender, {"type": "feedback", "known": list(entries)})


class NoAntiEntropy(Site):
    def start_exchange(self) -> None:
        """What a rumor misses stays missing."""


class OnlyPushes(Site):
    def on_checksum(self, sender: str, checksum: str) -> None:
        if checksum != self.checksum():
            self.send(sender, {"type": "database", "entries": {}})


class ComparesNoTimestamps(Site):
    def is_newer(self, entry: Entry, other: Entry | None) -> bool:
        return entry != other


class BreaksNoTies(Site):
    def is_newer(self, entry: Entry, other: Entry | None) -> bool:
        return other is None or entry.time > other.time


class CountsVersions(Site):
    def timestamp(self, key: str) -> int:
        return self.database[key].time + 1 if key in self.database else 1


class KeepsNoCertificates(Site):
    def merge(self, entries: Entries) -> Entries:
        """A delete travels as a rumor, but only to nodes that have the key. Then it leaves no trace."""
        return super().merge({key: it for key, it in entries.items() if it.value is not None or key in self.database})

    def on_feedback(self, known: list[str]) -> None:
        super().on_feedback(known)
        self.database = {key: it for key, it in self.database.items() if it.value is not None or key in self.hot}


class JournalsNothing(Site):
    def persist(self, entries: Entries) -> None:
        """A restarted node relies on its peers."""


class JournalsNoCertificates(Site):
    def persist(self, entries: Entries) -> None:
        super().persist({key: entry for key, entry in entries.items() if entry.value is not None})


class ExchangesInEveryRound(Site):
    def on_timer(self, name: str) -> None:
        super().on_timer(name)
        if self.peers and name == "anti-entropy":
            self.set_timer("anti-entropy", 0.15)

    def spread(self, news: Entries) -> None:
        """Frequent anti-entropy takes the place of rumors."""


class SendsTheWholeDatabase(Site):
    def start_exchange(self) -> None:
        self.send(self.partner(), {"type": "database", "entries": self.database})


class CertificatesExpire(Site):
    def on_message(self, message: Message) -> None:
        super().on_message(message)
        oldest = (self.now - 60) * 1e6
        expired = [key for key, entry in self.database.items() if entry.value is None and entry.time < oldest]
        for key in expired:
            del self.database[key]
            self.hot.pop(key, None)


MISTAKES: dict[str, type[Node]] = {
    "keeps-the-first-value": KeepsTheFirstValue,
    "mails-directly": MailsDirectly,
    "floods": Floods,
    "never-loses-interest": NeverLosesInterest,
    "passes-no-rumor-on": PassesNoRumorOn,
    "no-anti-entropy": NoAntiEntropy,
    "only-pushes": OnlyPushes,
    "compares-no-timestamps": ComparesNoTimestamps,
    "breaks-no-ties": BreaksNoTies,
    "counts-versions": CountsVersions,
    "keeps-no-certificates": KeepsNoCertificates,
    "journals-nothing": JournalsNothing,
    "journals-no-certificates": JournalsNoCertificates,
    "exchanges-in-every-round": ExchangesInEveryRound,
    "sends-the-whole-database": SendsTheWholeDatabase,
    "certificates-expire": CertificatesExpire,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
