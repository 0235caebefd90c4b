"""Runs a command in a terminal of 80 columns, whose keys and screen are the standard streams: in-terminal.py <command> [argument ...]

SIGUSR1 stops the command, and SIGUSR2 continues it. Exits with the exit code of the command.
"""

import fcntl
import os
import pty
import select
import signal
import struct
import sys
import termios

child, terminal = pty.fork()
if child == 0:
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
    os.execvp(sys.argv[1], sys.argv[1:])
signal.signal(signal.SIGUSR1, lambda *_: os.kill(child, signal.SIGSTOP))
signal.signal(signal.SIGUSR2, lambda *_: os.kill(child, signal.SIGCONT))
while True:
    source = select.select([0, terminal], [], [])[0][0]
    try:
        data = os.read(source, 4096)
    except OSError:
        break
    if not data:
        os.kill(child, signal.SIGKILL)
        break
    os.write(terminal if source == 0 else 1, data)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
