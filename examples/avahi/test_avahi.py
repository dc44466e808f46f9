"""Multicast routing does not carry mDNS to another subnet, but an Avahi reflector on the router does."""

import pytest

pytestmark = [
    pytest.mark.needs("avahi-daemon", "avahi-browse", "dbus-daemon"),
    # Avahi and the system bus switch to their own users, which a rootless netns lab does not have.
    pytest.mark.mcast_lab("two-subnets.scenario.yaml", backend="virtual"),
]

REFLECTOR = """
[reflector]
enable-reflector=yes
"""
PRINTER = """<?xml version="1.0"?>
<service-group>
  <name>Office</name>
  <service><type>_ipp._tcp</type><port>631</port></service>
</service-group>
"""


def start_avahi(host, files=None):
    """Start the system bus, and then Avahi with the package's configuration and these files."""
    bus = host.start("dbus-daemon", "--system", "--nofork", "--print-address")
    bus.wait_for("system_bus_socket", within=10)
    daemon = host.start("avahi-daemon", files=files)
    daemon.wait_for("Server startup complete", within=10)
    return daemon


def start_printer(node):
    daemon = start_avahi(node, {"/etc/avahi/services/office.service": PRINTER})
    daemon.wait_for("successfully established", within=10)


def browse(node):
    """Start a search for printers."""
    start_avahi(node)
    return node.start("avahi-browse", "--parsable", "--resolve", "_ipp._tcp")


def test_printer_is_discovered_only_in_its_subnet(mcast_lab):
    start_printer(mcast_lab.nodes["printer"])
    browse(mcast_lab.nodes["neighbour"]).wait_for(r"printer\.local;10\.1\.0\.10;631", within=10)
    remote = browse(mcast_lab.nodes["laptop"])
    mcast_lab.sleep(60)
    assert not remote.lines("Office")


def test_a_reflector_makes_the_printer_visible_in_the_other_subnet(mcast_lab):
    start_printer(mcast_lab.nodes["printer"])
    start_avahi(mcast_lab.routers["r1"], {"/etc/avahi/avahi-daemon.conf": REFLECTOR})
    browse(mcast_lab.nodes["laptop"]).wait_for(r"printer\.local;10\.1\.0\.10;631", within=60)
