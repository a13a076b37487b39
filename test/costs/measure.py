#!/usr/bin/python3
"""measure.py FILE COMMAND...: runs a test, and writes its processor time and its elapsed time into FILE, in seconds.

Servers that detach themselves are adopted, so their time counts too, and ctest ends them with a test that runs out of time.
"""
import ctypes
import os
import resource
import subprocess
import sys
import time

PR_SET_CHILD_SUBREAPER = 36


def main():
    path, *command = sys.argv[1:]
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit("measure.py: cannot adopt the processes of the test")
    begin = time.monotonic()
    test = subprocess.Popen(command)
    pid = None
    while pid != test.pid:
        pid, status = os.wait()
    test.returncode = os.waitstatus_to_exitcode(status)
    if test.returncode == 0:
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            print(f"{used.ru_utime + used.ru_stime:.1f} {time.monotonic() - begin:.1f}", file=file)
    elif test.returncode < 0:
        print(f"The test was ended by signal {-test.returncode}.")
        return 128 - test.returncode
    return test.returncode


if __name__ == "__main__":
    sys.exit(main())
