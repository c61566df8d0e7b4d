"""The reference with one mistake, which the argument names."""

import os
import runpy
import socket
import sys
import threading

real_fsync = os.fsync


def sync_in_background(file: object) -> None:
    threading.Thread(target=real_fsync, args=(file,)).start()


def refuse_write(_file: int, _data: object) -> int:
    raise OSError("the log is read-only")


if sys.argv[1] == "never-forwards":
    socket.gethostname = lambda: "n1"
if sys.argv[1] == "never-syncs":
    os.fsync = lambda _: None
if sys.argv[1] == "replies-before-sync":
    vars(os).update(fsync=sync_in_background)
if sys.argv[1] == "no-write-after-restart" and os.path.exists("store.log"):
    vars(os).update(write=refuse_write)

runpy.run_path("reference.py", run_name="__main__")
