"""Every host format gives the same failover options of a bond."""

import pytest

from _mcast_site.ingest.configs.read import read

DELAYS = {"miimon": 100, "updelay": 2000, "downdelay": 200, "primary_reselect": "failure"}
MONITOR = {"arp_interval": 200, "arp_ip_target": "192.0.2.8,192.0.2.9", "arp_validate": "all"}
IFUPDOWN = "auto bond0\niface bond0 inet manual\n bond-slaves eno1 eno2\n bond-mode 1\n{}\n"
IFCFG = 'DEVICE=bond0\nTYPE=Bond\nONBOOT=yes\nBONDING_OPTS="mode=1 {}"\n'
KEYFILE = "[connection]\nid=bond0\ntype=bond\ninterface-name=bond0\n[bond]\nmode=active-backup\n{}\n"
NMCLI = "connection.id: bond0\nconnection.type: bond\nconnection.interface-name: bond0\nbond.options: {}\n"
NETPLAN = "network:\n  version: 2\n  bonds:\n    bond0:\n      parameters: {{mode: active-backup, {}}}\n"
NETWORKD = "[NetDev]\nName=bond0\nKind=bond\n[Bond]\nMode=active-backup\n{}\n"


@pytest.mark.parametrize(
    ("template", "delays", "monitor"),
    [
        (
            IFUPDOWN,
            " bond-miimon 100\n bond_updelay 2000\n bond-downdelay 200\n bond-primary-reselect 2",
            " bond-arp-interval 200\n bond-arp-ip-target 192.0.2.8 192.0.2.9\n bond-arp-validate 3",
        ),
        (
            IFCFG,
            "miimon=100 updelay=2000 downdelay=200 primary_reselect=failure",
            "arp_interval=200 arp_ip_target=+192.0.2.8 arp_ip_target=+192.0.2.9 arp_validate=all",
        ),
        (
            KEYFILE,
            "miimon=100\nupdelay=2000\ndowndelay=200\nprimary_reselect=failure\nfail_over_mac=none",
            "arp_interval=200\narp_ip_target=192.0.2.8,192.0.2.9\narp_validate=all\nupdelay=0",
        ),
        (
            NMCLI,
            "mode=active-backup,miimon=100,updelay=2000,downdelay=200,primary_reselect=failure",
            "mode=active-backup,arp_interval=200,arp_ip_target=192.0.2.8,192.0.2.9,arp_validate=all",
        ),
        (
            NETPLAN,
            "mii-monitor-interval: 100, up-delay: 2s, down-delay: 200, primary-reselect-policy: failure",
            "arp-interval: 200, arp-ip-targets: [192.0.2.8, 192.0.2.9], arp-validate: all",
        ),
        (
            NETWORKD,
            "MIIMonitorSec=0.1\nUpDelaySec=2\nDownDelaySec=200ms\nPrimaryReselectPolicy=failure",
            "ARPIntervalSec=200ms\nARPIPTargets=192.0.2.8\nARPIPTargets=192.0.2.9\nARPValidate=all",
        ),
    ],
    ids=["ifupdown", "ifcfg", "keyfile", "nmcli", "netplan", "networkd"],
)
def test_delays_and_arp_monitor_are_read(template, delays, monitor):
    for options, expected in ((delays, DELAYS), (monitor, MONITOR)):
        assert read(template.format(options)).device.lags["bond0"].settings == expected
