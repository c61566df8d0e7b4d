"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from reference import Election, Persistence, Replication

from orrery import Node

STAGES: dict[str, type[Node]] = {
    "one-leader": Election,
    "limits": Replication,
    "figure-8": Persistence,
}
