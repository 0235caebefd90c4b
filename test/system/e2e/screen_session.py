"""Runs a full-screen command in a pseudo-terminal: screen_session.py <text> <q|ctrl-c|term> <command> [argument ...]

It waits for a frame with the text at 120x30, resizes to 80x16, waits for such a frame again, and ends the command. It prints the two frames, and the state of the terminal afterwards, as JSON.
"""

import fcntl
import json
import os
import pty
import signal
import struct
import subprocess
import sys
import termios

text, ending = sys.argv[1].encode(), sys.argv[2]
terminal, device = pty.openpty()
output = b""


def resize(columns, rows):
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))


def next_frame(rows):
    """A frame is complete when the next one begins."""
    global output
    start = len(output)
    while True:
        for frame in output[start:].split(b"\x1b[H")[1:-1]:
            if text in frame and frame.count(b"\n") == rows - 1:
                return frame.decode()
        output += os.read(terminal, 65536)


resize(120, 30)
before = termios.tcgetattr(device)
child = subprocess.Popen(
    sys.argv[3:],
    stdin=device,
    stdout=device,
    stderr=device,
    start_new_session=True,
    preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
)
wide = next_frame(30)
resize(80, 16)
narrow = next_frame(16)
if ending == "term":
    child.send_signal(signal.SIGTERM)
else:
    os.write(terminal, b"q" if ending == "q" else b"\x03")
while b"\x1b[?1049l" not in output:
    output += os.read(terminal, 65536)
result = {"wide": wide, "narrow": narrow, "exitCode": child.wait()}
result["isRestored"] = termios.tcgetattr(device) == before and b"\x1b[?25h" in output
print(json.dumps(result))
