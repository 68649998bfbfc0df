"""Prints the short-time objective intelligibility (STOI) of received speech, from 0 to 1.

The arguments are the sent and the received file: mono, 16 bits, 8 kHz, without a header.
"""

import sys

import numpy as np
from pystoi import stoi

RATE = 8000
# A jitter buffer changes the delay, so each piece is aligned separately.
PIECE = 2 * RATE
LONGEST_DELAY = RATE // 2


def main() -> None:
    sent, received = (np.fromfile(path, dtype="<i2").astype(float) for path in sys.argv[1:])
    scores = []
    for start in range(0, min(len(sent), len(received) - LONGEST_DELAY) - PIECE, PIECE):
        piece, around = sent[start : start + PIECE], received[start : start + PIECE + LONGEST_DELAY]
        delay = int(np.argmax(np.correlate(np.abs(around), np.abs(piece) - np.abs(piece).mean())))
        scores.append(stoi(piece, around[delay : delay + PIECE], RATE))
    sys.stdout.write(f"{np.mean(scores):.2f}\n")


if __name__ == "__main__":
    main()
