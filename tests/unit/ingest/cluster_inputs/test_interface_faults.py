"""Deviating VLAN tags and missing link addresses are reported only if the input proves them."""

import pytest

from _mcast_site.ingest.cluster_inputs.interface_faults import missing_addresses, tag_differences
from _mcast_site.ingest.load import load_site
from support.sites.pasted_sessions import KNET_CONF, write


def load(folder, interfaces):
    """Load the reports of the nodes n1, n2 and so on, with one interfaces file each."""
    for number, text in enumerate(interfaces, 1):
        files = {
            "hostname": f"n{number}\n",
            "sos_commands/corosync/corosync-quorumtool_-s": "",
            "etc/corosync/corosync.conf": KNET_CONF,
            "etc/network/interfaces": text,
        }
        write(folder / f"sosreport-n{number}", files)
    return load_site([folder])


def static(interface, address):
    return f"auto {interface}\niface {interface} inet static\n address {address}/24\n"


@pytest.mark.parametrize(
    ("names", "reported"),
    [
        pytest.param(["eth0.30", "eth0.20", "eth0.20"], ["eth0.30"], id="minority"),
        pytest.param(["eth0.30", "eth0.20"], ["eth0.20"], id="first tag wins a tie"),
        pytest.param(["eth0", "eth0", "eth0.20"], [], id="untagged interfaces have no vote"),
    ],
)
def test_interface_without_the_usual_tag_is_reported(tmp_path, names, reported):
    site = load(tmp_path, [static(name, f"10.0.0.{number}") for number, name in enumerate(names, 1)])
    assert [fault.reason.split()[0] for fault in tag_differences(site.cluster, site.hosts)] == reported


@pytest.mark.parametrize(
    ("more_lines", "count"),
    [
        pytest.param("", 1, id="complete configuration"),
        pytest.param(static("eth1", "10.0.0.1"), 0, id="address on another interface"),
        pytest.param("auto eth1\niface eth1 inet dhcp\n", 0, id="DHCP"),
        pytest.param(" post-up /usr/local/bin/set-up\n", 0, id="unknown hook"),
    ],
)
def test_missing_address_is_reported_only_if_all_addresses_are_known(tmp_path, more_lines, count):
    site = load(tmp_path, [static("eth0", "10.9.0.1") + more_lines])
    assert len(list(missing_addresses(site.cluster, site.hosts))) == count
