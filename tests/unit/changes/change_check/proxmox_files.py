"""The files of a Proxmox VE cluster, and the results of checking a change to them."""

from _mcast.errors import ExitCode
from tests.unit.changes.change_check.host_files import blamed

NODES = "".join(f" node {{\n  name: n{n}\n  nodeid: {n}\n  ring0_addr: 10.44.0.1{n}\n }}\n" for n in (1, 2))
CLUSTER = f"totem {{\n version: 2\n cluster_name: c\n transport: udpu\n}}\nnodelist {{\n{NODES}}}\n"
PASSED, FAILED, UNVERIFIED = ExitCode.PASSED, ExitCode.FAILED, ExitCode.UNVERIFIED


def places(report):
    return blamed(report) or {f"{item.file}:{item.line}" for item in report.unverified}
