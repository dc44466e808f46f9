"""Small programs that run inside a lab: ``python agents.py NAME ARGUMENT...``."""

import contextlib
import ctypes
import os
import select
import socket
import struct
import sys
import time


def send_messages(size: str) -> None:
    """Act as a cluster application: send a small and a large CPG message every second."""
    cpg, handle = ctypes.CDLL("libcpg.so.4"), ctypes.c_uint64()
    callbacks, group = ctypes.create_string_buffer(16), struct.pack("I128s", 3, b"app")
    payload = ctypes.create_string_buffer(os.urandom(int(size)))
    ok, try_again, agreed, dispatch_all = 1, 6, 2, 2
    while cpg.cpg_initialize(ctypes.byref(handle), callbacks) != ok:
        time.sleep(0.5)
    while cpg.cpg_join(handle, group) == try_again:
        time.sleep(0.5)
    while True:
        for length in (200, int(size)):
            vector = struct.pack("PN", ctypes.addressof(payload), length)
            if cpg.cpg_mcast_joined(handle, agreed, vector, 1) not in (ok, try_again):
                return
            time.sleep(0.5)
            cpg.cpg_dispatch(handle, dispatch_all)


def announce_address(interface: str, address: str) -> None:
    """Send gratuitous ARP requests, as a device does that has been given this address."""
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as raw:
        raw.bind((interface, 0))
        mac, packed = raw.getsockname()[4], socket.inet_aton(address)
        header = b"\xff" * 6 + mac + struct.pack("!HHHBBH", 0x806, 1, 0x800, 6, 4, 1)
        while True:
            raw.send(header + mac + packed + bytes(6) + packed)
            time.sleep(0.5)


def send_frames(interface: str, destination: str, frames_per_s: str) -> None:
    """Send full frames to a MAC address at a fixed rate, however many of them the queue drops."""
    force_send_buffer, bulk_priority, burst = 32, 2, 5
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as raw:
        raw.setsockopt(socket.SOL_SOCKET, force_send_buffer, 2**23)
        raw.setsockopt(socket.SOL_SOCKET, socket.SO_PRIORITY, bulk_priority)
        raw.bind((interface, 0))
        frame = bytes.fromhex(destination.replace(":", "")) + raw.getsockname()[4] + b"\x88\xb5" + bytes(1500)
        while True:
            for _ in range(burst):
                with contextlib.suppress(OSError):
                    raw.send(frame)
            time.sleep(burst / int(frames_per_s))


def open_flows(address: str, port: str, *peers: str) -> None:
    """Send an empty datagram from a port to the same port of each peer."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.bind((address, int(port)))
        for peer in peers:
            sender.sendto(b"", (peer, int(port)))


def delay_frames(left: str, right: str, delay_s: str) -> None:
    """Relay frames between two TAP devices after a delay. This works on kernels without netem."""
    import fcntl  # noqa: PLC0415

    set_interface, tap_without_header = 0x400454CA, 0x1002
    ends = [os.open("/dev/net/tun", os.O_RDWR) for _ in range(2)]
    for end, name in zip(ends, (left, right), strict=True):
        fcntl.ioctl(end, set_interface, struct.pack("16sH22x", name.encode(), tap_without_header))
    queue: list[tuple[float, int, bytes]] = []
    while True:
        timeout_s = max(0.0, queue[0][0] - time.monotonic()) if queue else None
        ready = select.select(ends, [], [], timeout_s)[0]
        queue += [(time.monotonic() + float(delay_s), sum(ends) - end, os.read(end, 65536)) for end in ready]
        while queue and queue[0][0] <= time.monotonic():
            os.write(*queue.pop(0)[1:])


def shrink_buffers(pid: str, port: str) -> None:
    """Give a process's UDP sockets on a port the receive buffer that a tiny net.core.rmem_max allows.

    That sysctl applies to the whole machine, so a lab must not change it.
    """
    libc, pidfd_open, pidfd_getfd = ctypes.CDLL(None), 434, 438
    process = libc.syscall(pidfd_open, int(pid), 0)
    for name in os.listdir(f"/proc/{pid}/fd"):  # noqa: PTH208
        try:
            copy = socket.socket(fileno=libc.syscall(pidfd_getfd, process, int(name), 0))
        except OSError, ValueError:
            continue
        if copy.family == socket.AF_INET and copy.getsockname()[1] == int(port):
            copy.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)


if __name__ == "__main__":
    agents = (send_messages, announce_address, send_frames, open_flows, delay_frames, shrink_buffers)
    {agent.__name__: agent for agent in agents}[sys.argv[1]](*sys.argv[2:])
