"""Runs a command whose output is a terminal, and exits with its exit code: terminal.py <stopped|closed|controlling> <command> [argument ...]

stopped: the terminal shows nothing, as after Ctrl+S. closed: it is closed after the first output. SIGTERM and SIGHUP are passed on.
controlling: it is the controlling terminal of the command; SIGUSR1 closes it, and then creates the file `closed`.
"""

import fcntl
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
    sys.argv[2:],
    stdin=subprocess.DEVNULL,
    stdout=output,
    stderr=output,
    start_new_session=True,
    preexec_fn=lambda: sys.argv[1] == "controlling" and fcntl.ioctl(1, termios.TIOCSCTTY, 0),
)
for number in (signal.SIGTERM, signal.SIGHUP):
    signal.signal(number, lambda received, _: child.send_signal(received))
signal.signal(signal.SIGUSR1, lambda *_: (os.close(terminal), open("closed", "w").close()))
os.close(output)
if sys.argv[1] == "closed":
    os.read(terminal, 1)
    os.close(terminal)
code = child.wait()
sys.exit(code if code >= 0 else 128 - code)
