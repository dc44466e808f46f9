"""The init process of the reference kernel. It builds a network, sends multicast and records what arrives.

This file uses only the standard library, iproute2 and ifupdown2, so it shares no code with the product. Its
argument is a folder that contains ``job.json`` (see ``networks.job``). It writes ``result.json`` there.
"""

import ctypes
import json
import os
import select
import socket
import struct
import subprocess
import sys
import time
import traceback
from contextlib import contextmanager, suppress
from pathlib import Path

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
MS_BIND, MS_REC = 0x1000, 0x4000
POWER_OFF = 0x4321FEDC
SOL_PACKET, PACKET_AUXDATA, ETH_P_ALL, SO_ATTACH_FILTER = 263, 8, 3, 26
PORT = 5405
LINK_TIMEOUT_S = 20
STAGGER_S = 1
"""The delay between hosts. They share one timer wheel, so their first queries would otherwise cross."""
libc = ctypes.CDLL(None, use_errno=True)
namespaces = {}


def checked(result):
    if result:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def mount(source, target, kind="", flags=0, options=""):
    checked(libc.mount(*map(os.fsencode, (source, target, kind)), flags, os.fsencode(options)))


def prepare(package):
    """Mount private folders, and put the package's /etc/network in place of the host's."""
    mount("proc", "/proc", "proc")
    mount("tmpfs", "/run", "tmpfs")
    original = Path("/run/etc")
    original.mkdir()
    mount("/etc", original, flags=MS_BIND | MS_REC)
    mount("tmpfs", "/etc", "tmpfs")
    for entry in original.iterdir():
        target = entry.readlink() if entry.is_symlink() else entry
        Path("/etc", entry.name).symlink_to(target)
    Path("/etc/network").unlink(missing_ok=True)
    Path("/etc/network").symlink_to(package / "etc/network")
    Path("/run/ifup").symlink_to(package / "usr/share/ifupdown2/__main__.py")
    Path("/run/network").mkdir()
    namespaces[""] = os.open("/proc/self/ns/net", os.O_RDONLY)


def add_namespace(name):
    checked(libc.unshare(CLONE_NEWNET))
    Path("/run/netns").mkdir(exist_ok=True)
    path = Path("/run/netns", name)
    path.touch()
    mount("/proc/self/ns/net", path, flags=MS_BIND)
    namespaces[name] = os.open(path, os.O_RDONLY)
    checked(libc.setns(namespaces[""], CLONE_NEWNET))


@contextmanager
def inside(name):
    checked(libc.setns(namespaces[name], CLONE_NEWNET))
    try:
        yield
    finally:
        checked(libc.setns(namespaces[""], CLONE_NEWNET))


def private_folders():
    """Give a host its own /sys and its own ifupdown2 state."""
    checked(libc.unshare(CLONE_NEWNS))
    mount("sysfs", "/sys", "sysfs")
    mount("tmpfs", "/run/network", "tmpfs")
    mount("tmpfs", "/var/tmp", "tmpfs")


def run(name, command, text="", *, as_host=False):
    with inside(name):
        done = subprocess.run(
            command,
            input=text,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            preexec_fn=private_folders if as_host else None,
            check=False,
        )
    if done.returncode:
        raise RuntimeError(f"{command} failed in {name}:\n{done.stdout}\n{text}")
    return done.stdout


def configure(step):
    """Run one step of the job. Return its output."""
    name = step["in"]
    if "interfaces" in step:
        time.sleep(STAGGER_S)
        Path("/run/interfaces").write_text(step["interfaces"])
        return run(name, ("/usr/bin/python3", "/run/ifup", "-a", "-i", "/run/interfaces"), as_host=True)
    if "shell" in step:
        return run(name, ("/bin/sh", "-ec", step["shell"]), as_host=True)
    return run(name, (step["program"], "-batch", "-"), "\n".join(step["lines"]) + "\n")


def wait_for_lacp(bonds):
    """Wait until every member of the given bonds collects and distributes at both ends."""
    deadline = time.monotonic() + LINK_TIMEOUT_S
    for name, bond in bonds:
        while True:
            with inside(name):
                text = Path("/proc/self/net/bonding", bond).read_text()
            states = [int(line.split(":")[1]) for line in text.splitlines() if "port state" in line]
            if states and all(state & 0x30 == 0x30 for state in states):
                break
            if time.monotonic() > deadline:
                raise RuntimeError(f"LACP did not converge on {bond} of {name}:\n{text}")
            time.sleep(0.1)


def open_member(member, group):
    with inside(member["in"]):
        opened = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    address = socket.inet_aton(member["address"])
    opened.bind((group, PORT))
    opened.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, address)
    opened.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_LOOP, 0)
    opened.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(group) + address)
    return opened


def open_querier(querier):
    with inside(querier["in"]):
        opened = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_IGMP)
    opened.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(querier["address"]))
    opened.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_LOOP, 0)
    opened.setsockopt(socket.IPPROTO_IP, socket.IP_OPTIONS, b"\x94\x04\0\0")  # Router Alert
    return opened


GENERAL_QUERY = bytes.fromhex("1164ee9b00000000")
"""IGMPv2, with a maximum response time of 10 s."""
IGMP_ONLY = (
    (0x28, 0, 0, 12),
    (0x15, 0, 3, 0x800),
    (0x30, 0, 0, 23),
    (0x15, 0, 1, 2),
    (6, 0, 0, 99),
    (6, 0, 0, 0),
)
"""The socket filter "ip proto 2"."""


def open_sniffer(name):
    with inside(name):
        opened = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *line) for line in IGMP_ONLY))
    opened.setsockopt(
        socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", len(IGMP_ONLY), ctypes.addressof(program))
    )
    opened.setsockopt(SOL_PACKET, PACKET_AUXDATA, 1)
    return opened


def sniff(sniffer, now):
    """Return the next IGMP message if it entered one of the switch's ports, or None."""
    frame, ((_, _, auxiliary),), _, (device, _, direction, *_) = sniffer.recvmsg(128, 64)
    if direction == socket.PACKET_OUTGOING or not device.startswith("port") or frame[12:14] != b"\x08\0":
        return None
    igmp = frame[14 + 4 * (frame[14] & 15) :]
    return {
        "at_s": round(now, 2),
        "port": device,
        "tag": struct.unpack_from("H", auxiliary, 16)[0] & 0xFFF,
        "source": socket.inet_ntoa(frame[26:30]),
        "type": igmp[0],
        "group": socket.inet_ntoa(igmp[4:8]),
    }


def measure(job, output):
    """Run the traffic. Return the sending times that each pair missed, and the IGMP that the switch got."""
    sniffer = open_sniffer("switch")
    start = time.monotonic()
    members = [
        (stream, member["name"], open_member(member, stream["group"]))
        for stream in job["streams"]
        for member in stream["members"]
    ]
    times = range(1, job["duration_s"], job["interval_s"])
    missed = {
        f"{stream['name']} {sender['name']} {name}": set(times)
        for stream, name, _ in members
        for sender in stream["members"]
        if sender["name"] != name
    }

    def send(at_s):
        for stream, name, opened in members:
            opened.sendto(f"{name} {at_s}".encode(), (stream["group"], PORT))

    def receive(_):
        for stream, name, opened in members:
            with suppress(BlockingIOError):
                while True:
                    sender, at_s = opened.recv(64).decode().split()
                    missed[f"{stream['name']} {sender} {name}"].discard(int(at_s))

    events = [(at_s, send, at_s) for at_s in times]
    events += [(at_s + 0.5, receive, None) for at_s in (*times[::20], times[-1])]
    events += [(step["at_s"], lambda step: output.append(configure(step)), step) for step in job["timeline"]]
    for querier in job["queriers"]:
        opened = open_querier(querier)
        events += [
            (at_s, lambda opened: opened.sendto(GENERAL_QUERY, ("224.0.0.1", 0)), opened)
            for at_s in querier["times_s"]
        ]
    igmp = []
    for at_s, action, argument in sorted(events, key=lambda event: event[0]):
        while select.select([sniffer], [], [], max(0, start + at_s - time.monotonic()))[0]:
            igmp.append(sniff(sniffer, time.monotonic() - start))
        action(argument)
    return {"missed": {pair: sorted(lost) for pair, lost in missed.items()}, "igmp": list(filter(None, igmp))}


def main(folder):
    job = json.loads((folder / "job.json").read_text())
    prepare(Path(job["ifupdown2"]))
    for name in job["namespaces"]:
        add_namespace(name)
    output = [configure(step) for step in job["steps"]]
    wait_for_lacp(job["lacp"])
    time.sleep(job["election_s"])
    output += [configure(step) for step in job["guest_steps"]]
    time.sleep(STAGGER_S)
    return measure(job, output) | {"output": "".join(output), "kernel": os.uname().release}


def run_as_init(run_job):
    """Call a function with the folder of the job, store its result there, and power off."""
    try:
        result = run_job(Path(sys.argv[1]))
    except Exception:  # noqa: BLE001  the host reports it
        result = {"error": traceback.format_exc()}
    mount("none", "/run", "hostfs", options=sys.argv[1])
    Path("/run/result.json").write_text(json.dumps(result))
    libc.sync()
    libc.reboot(POWER_OFF)


if __name__ == "__main__":
    run_as_init(main)
