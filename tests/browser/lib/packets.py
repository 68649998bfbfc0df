#!/usr/bin/env python3
"""Counts the RTP packets that are sent from a UDP port over the loopback interface, even those that a firewall drops.

Usage: packets.py PORT. Answers each line of stdin with JSON: for each SSRC, how many packets have `repeated` a sequence
number, and how many of those have `changed`. Only for runs in which no sequence number wraps around.
"""

import json
import select
import socket
import sys
from collections import defaultdict

ETH_P_ALL = 3
# RFC 5761 section 4
RTCP_TYPES = range(192, 224)


def rtp_packet(frame: bytes, port: int) -> bytes | None:
    """The RTP packet in an Ethernet frame, if that has an IPv4 UDP datagram from this port."""
    packet = frame[14:]
    if len(packet) < 28 or packet[0] >> 4 != 4 or packet[9] != socket.IPPROTO_UDP:
        return None
    datagram = packet[(packet[0] & 15) * 4 :]
    payload = datagram[8:]
    is_rtp = len(payload) >= 12 and payload[0] >> 6 == 2 and payload[1] not in RTCP_TYPES
    return payload if is_rtp and int.from_bytes(datagram[:2], "big") == port else None


def main() -> None:
    port = int(sys.argv[1])
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    wire.bind(("lo", 0))
    first: dict[tuple[int, bytes], bytes] = {}
    counts: dict[int, dict[str, int]] = defaultdict(lambda: {"repeated": 0, "changed": 0})
    while True:
        readable, _, _ = select.select([sys.stdin, wire], [], [])
        if sys.stdin in readable:
            if not sys.stdin.readline():
                return
            print(json.dumps(counts), flush=True)
            continue
        frame, (_, _, kind, _, _) = wire.recvfrom(65536)
        # Loopback shows each packet twice: going out and coming in.
        packet = rtp_packet(frame, port) if kind == socket.PACKET_OUTGOING else None
        if packet is None:
            continue
        ssrc, sequence = int.from_bytes(packet[8:12], "big"), packet[2:4]
        counts[ssrc]["repeated"] += (ssrc, sequence) in first
        counts[ssrc]["changed"] += first.setdefault((ssrc, sequence), packet) != packet


if __name__ == "__main__":
    main()
