"""Runs a command whose output is a terminal, and exits with its exit code: terminal.py <stopped|closed> <command> [argument ...]

stopped: the terminal shows nothing, as after Ctrl+S. closed: it is closed after the first output. SIGTERM and SIGHUP are passed on.
"""

import os
import pty
import signal
import subprocess
import sys
import termios

terminal, output = pty.openpty()
if sys.argv[1] == "stopped":
    termios.tcflow(output, termios.TCOOFF)
child = subprocess.Popen(
    sys.argv[2:], stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True
)
for number in (signal.SIGTERM, signal.SIGHUP):
    signal.signal(number, lambda received, _: child.send_signal(received))
os.close(output)
if sys.argv[1] == "closed":
    os.read(terminal, 1)
    os.close(terminal)
code = child.wait()
sys.exit(code if code >= 0 else 128 - code)
