"""Create the certificates of a quorum device with the real tools, as corosync-qdevice(8) describes."""

import shutil
from collections.abc import Sequence

from benchmarks.agreement.runbook_lab.host import Host

NODE_DATABASE = "/etc/corosync/qdevice/net/nssdb"
_SERVER_DATABASE = "/etc/corosync/qnetd/nssdb"
_NODE_TOOL = "corosync-qdevice-net-certutil"


def _copy(source: Host, path: str, target: Host) -> str:
    copy = f"/tmp/{path.rpartition('/')[2]}"
    shutil.copy(source.path(path), target.path(copy))
    return copy


def distribute(server: Host, nodes: Sequence[Host]) -> None:
    """Let the server sign a certificate for the cluster, and import it on all nodes."""
    first, name = nodes[0], nodes[0].config["totem"]["cluster_name"]
    for node in nodes:
        # As in pvecm, an existing database is not an error.
        node.run(f"{_NODE_TOOL} -i -c {_copy(server, f'{_SERVER_DATABASE}/qnetd-cacert.crt', node)}")
    first.require(f"{_NODE_TOOL} -r -n {name}")
    request = _copy(first, f"{NODE_DATABASE}/qdevice-net-node.crq", server)
    server.require(f"corosync-qnetd-certutil -s -c {request} -n {name}")
    first.require(f"{_NODE_TOOL} -M -c {_copy(server, f'{_SERVER_DATABASE}/cluster-{name}.crt', first)}")
    for node in nodes[1:]:
        node.require(f"{_NODE_TOOL} -m -c {_copy(first, f'{NODE_DATABASE}/qdevice-net-node.p12', node)}")
