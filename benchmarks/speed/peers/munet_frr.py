"""The FRR example's test of a silent link failure, in munet (see benchmarks/speed/frr_recovery.py).

python -m benchmarks.speed.peers.munet_frr ADDRESS FOLDER

The network, the configuration and the stream are those of examples/frr. The caller must start this process in
new network, mount and PID namespaces, because munet mounts file systems and searches /proc for its processes.
"""

import asyncio
import logging
import os
import select
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import yaml
from munet.parser import async_build_topology, get_config

EXAMPLE = Path(__file__).resolve().parents[3] / "examples" / "frr"
DROP_ALL = """\
table netdev silence {
    chain ingress { type filter hook ingress device eth2 priority 0; policy drop; }
}"""


def translate_network() -> dict[str, Any]:
    """Return the example's network as a munet topology."""
    # The base loader keeps the key "on" as a string.
    network = yaml.load((EXAMPLE / "triangle.scenario.yaml").read_text(), yaml.BaseLoader)["network"]
    nodes = []
    for name, host in (network["nodes"] | network["routers"]).items():
        nics = host.get("nics", {"eth0": host})
        connections = [{"name": key, "to": nic["on"], "ip": nic["address"]} for key, nic in nics.items()]
        nodes.append({"name": name, "connections": connections, "volumes": ["/run", "/var/tmp", "/etc/frr"]})
    return {"networks": [{"name": name} for name in network["switches"]], "nodes": nodes}


def start_frr(router: Any) -> None:
    """Start the daemons, and load the example's configuration into them."""
    router.cmd_raises("install -d -o frr -g frr /run/frr && touch /etc/frr/vtysh.conf")
    router.cmd_raises(["cp", str(EXAMPLE / "frr.conf"), "/etc/frr"])
    for daemon in ("zebra", "ospfd", "pimd"):
        router.cmd_raises([f"/usr/lib/frr/{daemon}", "--daemon", f"--log=file:/run/frr/{daemon}.log"])
    router.cmd_raises(["vtysh", "--boot"])


def read_output(program: subprocess.Popen[str], within_s: float) -> bytes:
    """Return the program's unread output as soon as there is any, or nothing after the timeout."""
    assert program.stdout is not None
    is_readable = select.select([program.stdout], [], [], within_s)[0]
    return os.read(program.stdout.fileno(), 65536) if is_readable else b""


def wait_for(program: subprocess.Popen[str], text: bytes, within_s: float) -> None:
    """Read the program's output until it contains the text, and exit if it does not in time."""
    deadline_s, output = time.monotonic() + within_s, b""
    while text not in output:
        if not (chunk := read_output(program, max(0, deadline_s - time.monotonic()))):
            sys.exit(f"the receiver did not print {text!r} within {within_s} s; its output was {output!r}")
        output += chunk


def measure_outage(hosts: dict[str, Any], address: str) -> float:
    """Start FRR and the stream, silence the direct link, and return the time until the stream resumes."""
    for name in ("r1", "r2", "r3"):
        start_frr(hosts[name])
    hosts["sender"].cmd_raises("ip route replace default via 10.1.0.1")
    hosts["receiver"].cmd_raises("ip route replace default via 10.3.0.1")
    stream = [sys.executable, "-uS", str(EXAMPLE / "stream.py")]
    receiver = hosts["receiver"].popen([*stream, "receive", address])
    wait_for(receiver, b"listening", within_s=10)
    hosts["sender"].popen([*stream, "send", address])
    wait_for(receiver, b"received", within_s=120)
    time.sleep(15)  # OSPF converges on all three links

    for name in ("r1", "r3"):
        hosts[name].cmd_raises(["nft", DROP_ALL])
    failed_s = time.monotonic()
    time.sleep(1)
    read_output(receiver, within_s=0)  # discard the datagrams from before the failure
    wait_for(receiver, b"received", within_s=60)
    return time.monotonic() - failed_s


async def main(address: str, folder: Path) -> None:
    (folder / "munet.yaml").write_text(yaml.safe_dump({"topology": translate_network()}))
    config = get_config(str(folder / "munet.yaml"))
    # With a further PID namespace, munet looks for child processes that a busy host has not started yet.
    network = await async_build_topology(config, rundir=str(folder / "run"), top_level_pidns=False)
    try:
        await network.run()
        print(f"outage: {measure_outage(network.hosts, address):.1f} s")
    finally:
        await network.async_delete()


if __name__ == "__main__":
    logging.disable(logging.INFO)  # munet logs every command
    asyncio.run(main(sys.argv[1], Path(sys.argv[2])))
