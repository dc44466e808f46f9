"""Request a fork from the server, and exit with the fork's status: client.py SOCKET ARGUMENT..."""

import marshal
import os
import socket
import sys

with socket.socket(socket.AF_UNIX) as connection:
    connection.connect(sys.argv[1])
    socket.send_fds(connection, [b"."], (0, 1, 2))
    connection.sendall(marshal.dumps((sys.argv[2:], os.getcwd(), dict(os.environ))))  # noqa: PTH109  pathlib is slow to import
    status = connection.recv(1)
sys.exit(status[0] if status else "the fork server ended without reporting an exit status")
