"""Give a node the files and programs of its distribution, and run ``mcast collect`` on it."""

import os
import shlex
import shutil
import sys
import time
import uuid
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases import host_files
from benchmarks.accuracy.diagnosis_cases.lab import Machine
from benchmarks.accuracy.diagnosis_cases.recording import MCAST
from benchmarks.accuracy.incident_cases import cases
from benchmarks.accuracy.incident_cases.cases import Case
from benchmarks.accuracy.incident_cases.journals import Record, build_journal, format_journal

_JOURNALCTL = shlex.join([sys.executable, "-IS", str(Path(__file__).with_name("journalctl.py"))])
_DAEMONS = {
    cases.PROXMOX: ["pmxcfs", "watchdog-mux", "pve-ha-lrm", "pve-ha-crm"],
    cases.PACEMAKER: ["pacemakerd"],
    cases.IFUPDOWN: [],
    cases.NETWORKD: ["systemd-network"],
    cases.NETWORK_MANAGER: ["NetworkManager"],
}


def _write_network_files(case: Case, machine: Machine) -> None:
    host = machine.host
    path, text = host_files.network_file(case.site, host)
    if case.manager == cases.NETWORKD and case.uses_dhcp and host is case.victim:
        machine.path(path).write_text(text.replace(f"addresses: [{case.card.address}/24]", "dhcp4: true"))
    if case.manager != cases.NETWORK_MANAGER:
        return
    machine.path(path).unlink()
    folder = machine.path("/etc/NetworkManager/system-connections")
    folder.mkdir(parents=True, exist_ok=True)
    for card in host.cards:
        settings = f"method=manual\naddress1={card.address}/24"
        if card is host.cards[-1]:
            settings += f",{host_files.gateway(host)}"
        if case.uses_dhcp and card is case.card:
            settings = "method=auto"
        connection = f"[connection]\nid={card.name}\ntype=ethernet\ninterface-name={card.name}\n"
        profile = f"{connection}\n[ipv4]\n{settings}\n\n[ipv6]\nmethod=link-local\n"
        (folder / f"{card.name}.nmconnection").write_text(profile)


def _format_status_programs(case: Case) -> dict[str, str]:
    """Return the output of the cluster manager's programs for a healthy cluster, by program name."""
    names = [node.name for node in case.site.nodes]
    master = next(name for name in names if name != case.victim.name)
    if case.stack == cases.PROXMOX:
        lines = ["quorum OK", f"master {master} (active, $(date '+%a %b %e %T %Y'))"]
        lines += [f"lrm {name} (active, $(date '+%a %b %e %T %Y'))" for name in names]
        lines += [f"service vm:{number} ({name}, started)" for number, name in enumerate(names, 100)]
        version = "pve-manager/8.3.0/c1689ccb1065a83b (running kernel: 6.8.12-4-pve)"
        return {"ha-manager": "\n".join(lines), "pveversion": version}
    lines = [
        f"Cluster name: {case.site.cluster}",
        "Cluster Summary:",
        "  * Stack: corosync",
        f"  * Current DC: {master} (version 2.1.5-a3f44794f94) - partition with quorum",
        f"  * {len(names)} nodes configured",
        f"  * {len(names)} resource instances configured",
        f"\nNode List:\n  * Online: [ {' '.join(names)} ]",
        "\nFull List of Resources:",
    ]
    for name, runner in zip(names, [*names[1:], names[0]], strict=True):
        lines.append(f"  * fence-{name}\t(stonith:fence_ipmilan):\t Started {runner}")
    lines.append(
        "\nDaemon Status:\n  corosync: active/enabled\n  pacemaker: active/enabled\n  pcsd: active/enabled"
    )
    return {"pcs": "\n".join(lines)}


def collect(case: Case, record: Record, machine: Machine, folder: Path, niceness: int) -> Path:
    """Write the node's archive to the folder, and return its path."""
    _write_network_files(case, machine)
    entries = build_journal(case, record, machine.host)
    boot_id = entries[-1]["_BOOT_ID"]
    booted_s = next(
        int(entry["__REALTIME_TIMESTAMP"]) / 1e6 for entry in entries if entry["_BOOT_ID"] == boot_id
    )
    machine.path("/run/journal.json").write_text(format_journal(entries))
    machine.path("/run/boot_id").write_text(f"{uuid.UUID(boot_id)}\n")
    programs = {"journalctl": f'JOURNAL=/run/journal.json exec {_JOURNALCTL} "$@"'}
    for name, output in _format_status_programs(case).items():
        programs[name] = f"cat <<EOF\n{output}\nEOF"
    machine.path("/run/bin").mkdir()
    for name, script in programs.items():
        machine.path(f"/run/bin/{name}").write_text(f"#!/bin/sh\n{script}\n")
        machine.path(f"/run/bin/{name}").chmod(0o755)
    # The collector lists the names of processes. A time namespace gives the node its own uptime.
    daemons = " ".join(_DAEMONS[case.stack] + _DAEMONS[case.manager])
    offset_s = round(time.time() - booted_s - time.clock_gettime(time.CLOCK_BOOTTIME))
    machine.run(f"""
        rm -f /var/log/syslog; mkdir -p /var/log/journal/system /run/out /run/daemons; cd /run/out
        mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
        for name in {daemons}; do
            ln -s /bin/sleep /run/daemons/$name; /run/daemons/$name 3600 >/dev/null 2>&1 &
        done
        PATH=/run/bin:$PATH nice -n {niceness - os.nice(0)} unshare --time --fork --boottime={offset_s} \\
            {shlex.quote(MCAST)} collect""")
    (archive,) = machine.path("/run/out").glob("*.tar.gz")
    return Path(shutil.copy(archive, folder))
