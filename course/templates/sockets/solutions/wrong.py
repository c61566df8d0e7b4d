"""The reference with one mistake, which the argument names."""

import os
import runpy
import socket
import sys

if sys.argv[1] == "never-forwards":
    socket.gethostname = lambda: "n1"
if sys.argv[1] == "never-syncs":
    os.fsync = lambda _: None

runpy.run_path("reference.py", run_name="__main__")
