"""Finds or builds the programs to measure."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from .tables import tell

ROOT = Path(__file__).resolve().parents[3]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve()
# Without this feature, reading the processor time crashes under valgrind. Earlier commits lack it.
FOR_VALGRIND = "rustix/use-libc-auxv"


def build(folder: Path, target: Path, name: str, profile: str = "release", features: str = "") -> Path:
    tell(f"building {name} in {folder}")
    command = ["cargo", "build", "--profile", profile, "--locked", "--bin", name, "--target-dir", str(target)]
    command += ["--features", f"{FOR_VALGRIND} {features}"]
    if subprocess.run(command, cwd=folder).returncode != 0:
        sys.exit(f"{name} cannot be built")
    return target / "release" / name


def build_measure() -> Path:
    """The program of `cargo measure`."""
    return build(ROOT / "evidence/measure", TARGET / "bench/measure", "orrery-measure", "bench", "thorough")


def given(path: str) -> Path:
    if not (os.path.isfile(path) and os.access(path, os.X_OK)):
        sys.exit(f"{path} is no program")
    return Path(path).resolve()


def baseline(text: str) -> tuple[str, Path]:
    """The name and the program of `COMMIT` or `NAME=PROGRAM`. A commit is built once."""
    name, _, path = text.partition("=")
    if path:
        return name, given(path)
    found = subprocess.run(["git", "rev-parse", "--verify", f"{name}^{{commit}}"], cwd=ROOT, capture_output=True)
    if found.returncode != 0:
        sys.exit(f"`{name}` is no commit: write COMMIT or NAME=PROGRAM")
    commit = found.stdout.decode().strip()
    program = TARGET / "bench" / commit / "orrery"
    if not program.exists():
        program.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory() as folder:
            archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
            subprocess.run(["tar", "-x"], input=archive, cwd=folder, check=True)
            shutil.copy(build(Path(folder), Path(folder, "target"), "orrery"), program)
    return name, program
