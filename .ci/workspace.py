"""What cargo says about the crates of this repository."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parent.parent
# The workspaces that have published crates.
WORKSPACES = [ROOT, ROOT / "harness/tokio"]


class Crate(NamedTuple):
    name: str
    folder: Path
    metadata: dict[str, Any]


def members(workspace: Path) -> list[Crate]:
    printed = subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version=1"], cwd=workspace)
    return [Crate(one["name"], Path(one["manifest_path"]).parent, one) for one in json.loads(printed)["packages"]]


def published(workspace: Path) -> list[Crate]:
    """The members without `publish = false`."""
    return [crate for crate in members(workspace) if crate.metadata["publish"] != []]
