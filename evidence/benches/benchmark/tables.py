"""Prints results to standard output, and progress to standard error."""

from __future__ import annotations

import sys


def tell(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def table(title: str, heading: list[str], rows: list[list[str]]) -> None:
    """Prints a table in Markdown."""
    print(f"{title}\n")
    print(f"| {' | '.join(heading)} |")
    print("|---" * len(heading) + "|")
    for row in rows:
        print(f"| {' | '.join(row)} |")
    print(flush=True)
