"""What tests need, as in `#[ignore = "needs tracing and Redis"]`, and whether this machine has it."""

from __future__ import annotations

import argparse
import functools
import json
import os
import platform
import subprocess
import sys


def python(script: str) -> list[str]:
    return [sys.executable, "-ISc", f"import ctypes, os, sys\nlibc = ctypes.CDLL(None)\n{script}"]


def landlock(version: int) -> list[str]:
    """With these arguments, `landlock_create_ruleset` returns the version."""
    return python(f"assert sys.platform == 'linux' and libc.syscall(444, None, ctypes.c_size_t(0), 1) >= {version}")


TRACING = """
PTRACE_TRACEME = 0
assert sys.platform == 'linux' and os.uname().machine == 'x86_64'
assert libc.ptrace(PTRACE_TRACEME, 0, None, None) == 0
"""

# In some containers, root cannot become another user.
ROOT = """
NOBODY = 65534
assert os.getuid() == 0
os.setgid(NOBODY)
os.setuid(NOBODY)
os.execv('/bin/sh', ['sh', '-c', 'python3 -V'])
"""

# Each probe is a command that must succeed. None uses Orrery, so a bug in Orrery cannot switch its own tests off.
TOOLS = {
    "bash": ["bash", "--version"],
    "Go": ["sh", "-c", "go tool dist list | grep wasip1"],
    "install": ["sh", "-c", "command -v install"],
    "Java": ["javac", "--version"],
    "make": ["make", "--version"],
    "Node.js": ["node", "--version"],
    "PostgreSQL": ["sh", "-c", "command -v initdb || ls /usr/lib/postgresql/*/bin/initdb"],
    "Redis": ["redis-server", "--version"],
}
SYSTEM = {
    "/proc": ["grep", "^VmRSS:", "/proc/self/status"],
    "Landlock": landlock(1),
    "Landlock 6": landlock(6),
    "network namespaces": ["unshare", "-Urn", "sh", "-c", "command -v nsenter && ip link add type veth"],
    "root": python(ROOT),
    "seccomp": ["grep", "^Seccomp:", "/proc/self/status"],
    "the host's kernel": python("assert sys.platform == 'linux'"),
    "tracing": python(TRACING),
}
PROBES = {**TOOLS, **SYSTEM}
# Steps of `.ci/release` provide these, and run their tests.
PROVIDED_ELSEWHERE = ["needs ORRERY_HISTORIES", "needs the feature wasmtime"]


def is_required(need: str) -> bool:
    if not os.environ.get("ORRERY_REQUIRE_TOOLS"):
        return False
    if need == "tracing":
        return platform.system() == "Linux" and platform.machine() == "x86_64"
    return need in TOOLS


@functools.lru_cache(maxsize=None)
def is_met(need: str) -> bool:
    try:
        return subprocess.run(PROBES[need], stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode == 0
    except OSError:
        return False


def can_run(name: str, reason: str) -> bool:
    """Whether a test that is ignored for this reason has all that it needs."""
    if reason == "slow":
        return True
    if not reason.startswith("needs ") or reason in PROVIDED_ELSEWHERE:
        return False
    needs = reason[len("needs ") :].split(" and ")
    for need in needs:
        if need not in PROBES:
            sys.exit(f"{name} needs {need}, which has no probe in .ci/needs.py. There are: {', '.join(PROBES)}")
        if is_required(need) and not is_met(need):
            sys.exit(f"{name} needs {need}, which this machine lacks, and ORRERY_REQUIRE_TOOLS is set")
    return all(is_met(need) for need in needs)


def list_tests(program: str, arguments: list[str]) -> dict[str, str | None]:
    """The tests that the arguments select, each with the reason for which it is ignored."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--format")
    parser.add_argument("-Z")
    _, others = parser.parse_known_args(arguments)
    # Only this unstable format has the reasons.
    command = [program, "--list", "--format=json", "-Zunstable-options", *others]
    listed = subprocess.run(command, env={**os.environ, "RUSTC_BOOTSTRAP": "1"}, stdout=subprocess.PIPE, check=False)
    if listed.returncode != 0:
        sys.exit(f"{program} did not list its tests")
    entries = [json.loads(line) for line in listed.stdout.splitlines()]
    return {one["name"]: one["ignore_message"] if one["ignore"] else None for one in entries if one["type"] == "test"}
