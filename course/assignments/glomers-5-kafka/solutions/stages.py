"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from kafka import Kafka
from orrery import Node

STAGES: dict[str, type[Node]] = {
    "5b": Kafka,
}
