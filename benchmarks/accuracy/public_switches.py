"""Measure how often ``mcast check-change`` reaches a verdict on full-length switch configurations.

    python -m benchmarks.accuracy.public_switches FOLDER [--part development|held-out] [--keep FOLDER]

FOLDER contains one folder of switch files for each site. Nothing is downloaded. A third of the sites are held
out, by the checksums of their names.

The benchmark connects three nodes to equivalent ports of each switch. It then adds a node on another such
port, adds a corosync link, and adds a node on a port that is shut down or lacks the VLAN. The first two
changes should pass, unless a feature such as 802.1X justifies a doubt. The exit code is 1 if the last change
passes. The switch files stay unchanged, and the harness's parser selects the ports. The results therefore
show how unmodelled lines affect a verdict, and not whether the parser reads the ports correctly.
"""

import argparse
import shutil
import sys
import tempfile
import zlib
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from _mcast.errors import HarnessError
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.devices import Device
from _mcast_site.model.port_index import carried_vlans, untagged_vlan
from _mcast_site.model.switchports import switchports
from multicast_harness import check_change

NODES = 3
MISTAKE = "wrong-port"
OUTCOMES = ("passed", "failed", "unverified", "rejected")

Cabling = list[tuple[str, ...]]
"""The switch ports of each node, with one port for each corosync link."""


@dataclass(frozen=True)
class Result:
    """The outcome of one change on one switch."""

    file: Path
    change: str
    outcome: str


def part_of(site: Path) -> str:
    """Return the part of the corpus to which a site belongs."""
    return "held-out" if zlib.crc32(site.name.encode()) % 3 == 0 else "development"


def select_ports(device: Device) -> tuple[list[str], list[str]]:
    """Return the largest group of equivalent, unfiltered ports, and the ports that cannot reach them."""
    ports = {name: port for name, port in switchports(device).items() if name in device.ports}
    groups: dict[tuple[int, str, int | None], list[str]] = {}
    for name, port in ports.items():
        vlan = untagged_vlan(port)
        if port.is_down or port.protected or port.acl_in or port.acl_out:
            continue
        if vlan in carried_vlans(port) and device.has_vlan(vlan) is not False:
            groups.setdefault((vlan, port.mode, port.mtu), []).append(name)
    if not groups:
        return [], []
    (vlan, _, _), working = max(groups.items(), key=lambda item: len(item[1]))
    unreachable = []
    for name, port in ports.items():
        if port.mode == "access" and (port.is_down or port.vlan != vlan):
            unreachable.append(name)
    return working, unreachable


def changes(device: Device) -> Iterator[tuple[str, Cabling, Cabling]]:
    """Yield the name, the old cabling and the new cabling of each change for which the switch has ports."""
    working, unreachable = select_ports(device)
    used, spare = working[:NODES], working[NODES:]
    if not spare:
        return
    old: Cabling = [(port,) for port in used]
    yield "new-node", old, [*old, (spare[0],)]
    if len(spare) >= NODES:
        yield "second-link", old, list(zip(used, spare, strict=False))
    if unreachable:
        yield MISTAKE, old, [*old, (unreachable[0],)]


def write_site(folder: Path, switch_file: Path, switch: str, cabling: Cabling, version: int) -> Path:
    """Write one version of a site, and return its folder."""
    folder.mkdir(parents=True)
    shutil.copy(switch_file, folder / "switch.cfg")
    cables = "Device A,Termination A,Device B,Termination B\n"
    nodes = ""
    for number, ports in enumerate(cabling, 1):
        name, interfaces = f"member{number}", ""
        nodes += f"  node {{\n    name: {name}\n    nodeid: {number}\n"
        for link, port in enumerate(ports):
            card, address = f"eno{link + 1}", f"198.19.{200 + link}.{number}"
            cables += f"{name},{card},{switch},{port}\n"
            interfaces += f"auto {card}\niface {card} inet static\n    address {address}/24\n"
            nodes += f"    ring{link}_addr: {address}\n"
        nodes += "  }\n"
        (folder / name / "etc/network").mkdir(parents=True)
        (folder / name / "etc/network/interfaces").write_text(interfaces)
    (folder / "cables.csv").write_text(cables)
    (folder / "corosync.conf").write_text(
        f"totem {{\n  version: 2\n  cluster_name: test\n  config_version: {version}\n  transport: knet\n}}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\n  provider: corosync_votequorum\n}}\n"
    )
    return folder


def run_switch(file: Path, scratch: Path) -> Iterator[Result]:
    """Check each change on one switch. Yield nothing if the file's platform is not supported."""
    configuration = read(file.read_text(errors="replace"))
    if configuration is None or not configuration.platform.profile:
        return
    switch = configuration.device.host or "switch"
    for change, old_cabling, new_cabling in changes(configuration.device):
        folder = scratch / file.parent.name / file.name / change
        old = write_site(folder / "old", file, switch, old_cabling, version=1)
        new = write_site(folder / "new", file, switch, new_cabling, version=2)
        try:
            outcome = str(check_change(old, new, lab=False).status)
        except HarnessError:
            outcome = "rejected"
        yield Result(file, change, outcome)


def format_report(results: Sequence[Result]) -> str:
    """Format the number of each outcome for each change."""
    files = {result.file for result in results}
    sites = {file.parent for file in files}
    header = " " * 12 + "".join(f"{outcome:>12}" for outcome in OUTCOMES)
    lines = [f"{len(files)} switches of {len(sites)} sites have enough ports", header]
    for change in sorted({result.change for result in results}):
        counts = Counter(result.outcome for result in results if result.change == change)
        lines.append(f"{change:<12}" + "".join(f"{counts[outcome]:>12}" for outcome in OUTCOMES))
    return "\n".join(lines)


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--part", choices=("development", "held-out"), help="default: all sites")
    parser.add_argument("--per-site", type=int, default=2, help="switches to test per site (default: 2)")
    parser.add_argument("--keep", type=Path, help="write the cases to this new folder, and list the outcomes")
    options = parser.parse_args(arguments)
    results: list[Result] = []
    tested: Counter[Path] = Counter()
    with tempfile.TemporaryDirectory() as temporary:
        for file in sorted(options.folder.glob("*/*")):
            if options.part not in (None, part_of(file.parent)) or tested[file.parent] >= options.per_site:
                continue
            switch_results = list(run_switch(file, options.keep or Path(temporary)))
            tested[file.parent] += bool(switch_results)
            results += switch_results
            if options.keep:
                for result in switch_results:
                    print(f"{result.outcome} {file.parent.name}/{file.name}/{result.change}", flush=True)
    if not results:
        parser.error(f"no site in {options.folder} has a supported switch with four equivalent ports")
    print(format_report(results))
    return int(any(result.change == MISTAKE and result.outcome == "passed" for result in results))


if __name__ == "__main__":
    sys.exit(main())
