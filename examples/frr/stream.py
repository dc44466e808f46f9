"""Send one datagram per second to a group or a host, or print those that arrive.

Usage: stream.py send|receive ADDRESS
"""

import socket
import sys
import time

ADDRESS, PORT = sys.argv[2], 7000

sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
if sys.argv[1] == "send":
    sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_TTL, 8)
    while True:
        sock.sendto(b"tick", (ADDRESS, PORT))
        time.sleep(1)
else:
    sock.bind((ADDRESS, PORT))
    if ADDRESS.startswith("239."):
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(ADDRESS) + bytes(4))
    print("listening")
    while True:
        print("received from", sock.recvfrom(100)[1][0])
