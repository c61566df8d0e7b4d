"""Starts the program `orrery`, for `uvx orrery-lab` and `python -m orrery_lab`."""

import os
import signal
import subprocess
import sys
from importlib import metadata


def main() -> None:
    # The installer has recorded where it put the program. That folder need not be on PATH.
    files = [file.locate() for file in metadata.files("orrery-lab") or [] if file.name in ("orrery", "orrery.exe")]
    if not files or not os.path.isfile(files[0]):
        sys.exit("orrery-lab: the program `orrery` is missing: install the package again")
    command = [os.path.abspath(files[0]), *sys.argv[1:]]
    if sys.platform == "win32":
        # Windows cannot replace a process. Ctrl-C reaches both, and is meant for the program.
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call(command))
    else:
        # Python ignores this signal, and nodes would inherit that.
        signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
        os.execv(command[0], command)


if __name__ == "__main__":
    main()
