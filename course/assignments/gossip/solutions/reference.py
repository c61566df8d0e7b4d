"""A replicated database that spreads updates as rumors, and repairs what they miss by anti-entropy.

Sections are those of Demers et al., Epidemic Algorithms for Replicated Database Maintenance.
"""

from __future__ import annotations

import hashlib
import json
from typing import Any, Dict, NamedTuple

from orrery import Message, Node, run

RUMOR_INTERVAL = 0.05  # Longer than a round trip.
NEEDLESS_PUSHES = 3
ANTI_ENTROPY_INTERVAL = 1.0


class Entry(NamedTuple):
    """The latest update of a key. Without a value, it is a death certificate (section 2)."""

    time: int
    origin: str
    value: str | None


Entries = Dict[str, Entry]


def decode(entries: dict[str, list[Any]]) -> Entries:
    return {key: Entry(*entry) for key, entry in entries.items()}


class Site(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.database: Entries = {}
        self.hot: dict[str, int] = {}  # For the key of each rumor, the number of its needless pushes.
        for record in journal:
            self.merge(decode(record))
        self.set_timer("anti-entropy", self.random.uniform(0, ANTI_ENTROPY_INTERVAL))

    def on_request(self, request: Message) -> None:
        if request.type == "get":
            entry = self.database.get(request["key"])
            self.reply(request, {"type": "get_ok", "value": entry.value if entry else None})
        elif request.type == "put":
            self.update(request["key"], request["value"])
            self.reply(request, {"type": "put_ok"})
        elif request.type == "delete":
            self.update(request["key"], None)
            self.reply(request, {"type": "delete_ok"})
        else:
            super().on_request(request)

    def on_message(self, message: Message) -> None:
        if message.type == "rumor":
            self.on_rumor(message.src, decode(message["entries"]))
        elif message.type == "feedback":
            self.on_feedback(message["known"])
        elif message.type == "checksum":
            self.on_checksum(message.src, message["checksum"])
        elif message.type == "database":
            self.on_database(message.src, decode(message["entries"]))
        else:
            self.store(decode(message["entries"]))

    def on_timer(self, name: str) -> None:
        if not self.peers:
            return
        if name == "rumor":
            self.push_rumors()
        else:
            self.start_exchange()
            self.set_timer("anti-entropy", ANTI_ENTROPY_INTERVAL)

    def partner(self) -> str:
        return self.random.choice(self.peers)

    # The database (section 1.1)

    def update(self, key: str, value: str | None) -> None:
        self.spread(self.store({key: Entry(self.timestamp(key), self.id, value)}))

    def timestamp(self, key: str) -> int:
        """The clock in microseconds. Two updates at one instant must still differ."""
        latest = self.database[key].time if key in self.database else 0
        return max(round(self.now * 1e6), latest + 1)

    def is_newer(self, entry: Entry, other: Entry | None) -> bool:
        return other is None or (entry.time, entry.origin) > (other.time, other.origin)

    def merge(self, entries: Entries) -> Entries:
        """Returns the entries that were news."""
        news = {key: entry for key, entry in entries.items() if self.is_newer(entry, self.database.get(key))}
        for key, entry in news.items():
            self.database[key] = entry
            self.note("stored", key=key, value=entry.value)
        return news

    def store(self, entries: Entries) -> Entries:
        news = self.merge(entries)
        if news:
            self.persist(news)
        return news

    def persist(self, entries: Entries) -> None:
        """The reply that follows waits for the disk."""
        self.append(entries)
        self.sync()

    # Rumor mongering: push, with feedback and a counter (section 1.4)

    def spread(self, news: Entries) -> None:
        if news and not self.hot:
            self.set_timer("rumor", RUMOR_INTERVAL)
        self.hot.update(dict.fromkeys(news, 0))

    def push_rumors(self) -> None:
        if self.hot:
            self.send(self.partner(), {"type": "rumor", "entries": {key: self.database[key] for key in self.hot}})
            self.set_timer("rumor", RUMOR_INTERVAL)

    def on_rumor(self, sender: str, entries: Entries) -> None:
        news = self.store(entries)
        self.spread(news)
        known = [key for key in entries if key not in news]
        if known:
            self.send(sender, {"type": "feedback", "known": known})

    def on_feedback(self, known: list[str]) -> None:
        """Late feedback can end a newer rumor of the same key too early. Anti-entropy makes up for that."""
        for key in known:
            if key in self.hot:
                self.hot[key] += 1
                if self.hot[key] >= NEEDLESS_PUSHES:
                    del self.hot[key]

    # Anti-entropy: push-pull, if the checksums differ (section 1.3)

    def checksum(self) -> str:
        return hashlib.sha256(json.dumps(self.database, sort_keys=True).encode()).hexdigest()[:16]

    def start_exchange(self) -> None:
        self.send(self.partner(), {"type": "checksum", "checksum": self.checksum()})

    def on_checksum(self, sender: str, checksum: str) -> None:
        if checksum != self.checksum():
            self.send(sender, {"type": "database", "entries": self.database})

    def on_database(self, sender: str, theirs: Entries) -> None:
        self.store(theirs)
        newer = {key: entry for key, entry in self.database.items() if self.is_newer(entry, theirs.get(key))}
        if newer:
            self.send(sender, {"type": "repair", "entries": newer})


if __name__ == "__main__":
    run(Site)
