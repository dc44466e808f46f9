"""Send one multicast datagram every two seconds (``send``), or print those that arrive (``receive``)."""

import socket
import sys
import time

GROUP, PORT = "239.1.2.3", 7000

sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
if sys.argv[1] == "send":
    sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_TTL, 8)
    while True:
        sock.sendto(b"tick", (GROUP, PORT))
        time.sleep(2)
else:
    sock.bind((GROUP, PORT))
    sock.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP) + bytes(4))
    print("joined")
    while True:
        print("received from", sock.recvfrom(100)[1][0])
