"""The import and the diagnosis apply the multicast size limit of IP over InfiniBand."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.ingest.outputs.read import read

NODES = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2))


@pytest.mark.parametrize(
    ("name", "transport", "netmtu", "warns", "drops"),
    [
        ("ib0", "udp", 8192, True, True),
        ("ibp3s0", "udp", 4000, True, False),
        ("ib0", "udp", 2044, False, False),
        ("ib0", "udpu", 8192, False, False),
        ("eth0", "udp", 8192, False, False),
    ],
)
def test_netmtu_is_compared_with_the_multicast_limit(drafted, name, transport, netmtu, warns, drops):
    totem = f"version: 2\ncluster_name: c\ntransport: {transport}\nnetmtu: {netmtu}"
    cluster = f"totem {{\n{totem}\n}}\nnodelist {{\n{NODES}}}\n"
    host = f"auto {name}\niface {name} inet static\n  address 10.0.0.1/24\n  mtu 65520\n"
    draft, network = drafted(cluster=cluster, n1__interfaces=host)
    assert ("InfiniBand" in draft, "impair" in network["nodes"]["n1"]) == (warns, drops)
    causes = diagnose([*read(cluster, "cluster", host="n1").facts, *read(host, "host", host="n1").facts])
    assert any("InfiniBand" in cause.title for cause in causes) is warns
