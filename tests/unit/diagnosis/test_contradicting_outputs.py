"""A degraded cluster, or outputs that contradict each other, never give a result without a fault."""

import pytest

from multicast_harness import diagnose_case

HOSTS = ("ash", "birch", "cedar")
ADDRESSES = ("10.1.0.1", "10.1.0.2", "10.1.0.3")
IPV6 = ("fd01::1", "fd01::2", "fd01::3")


def status(host, members=HOSTS, *, expected=3, ring="1.a", version=4, time="10:00:00"):
    rows = "".join(
        f"0x0000000{HOSTS.index(name) + 1}          1 {name}{' (local)' * (name == host)}\n"
        for name in members
    )
    return (
        f"root@{host}:~# pvecm status\nCluster information\n-------------------\n"
        f"Config Version:   {version}\nTransport:        knet\n\nQuorum information\n------------------\n"
        f"Date:             Mon Mar  3 {time} 2025\nNodes:            {len(members)}\n"
        f"Ring ID:          {ring}\n"
        f"Quorate:          {'Yes' if 2 * len(members) >= expected else 'No'}\n\n"
        f"Votequorum information\n----------------------\nExpected votes:   {expected}\n"
        f"Total votes:      {len(members)}\n\nMembership information\n----------------------\n"
        f"    Nodeid      Votes Name\n{rows}"
    )


def config(addresses=ADDRESSES):
    nodes = "".join(
        f"  node {{\n    name: {name}\n    nodeid: {number}\n    ring0_addr: {address}\n  }}\n"
        for number, (name, address) in enumerate(zip(HOSTS, addresses, strict=True), 1)
    )
    return (
        "root@ash:~# cat /etc/corosync/corosync.conf\n"
        f"totem {{\n  version: 2\n  transport: knet\n}}\nnodelist {{\n{nodes}}}\n"
    )


def router(host, vrid, *, is_master):
    return (
        f"root@{host}:~# cat /etc/keepalived/keepalived.conf\nvrrp_instance web {{\n  interface eth0\n"
        f"  virtual_router_id {vrid}\n  virtual_ipaddress {{\n    10.1.0.9/24 dev eth0\n  }}\n}}\n"
        f"root@{host}:~# ip a\n2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
        f"    inet {ADDRESSES[HOSTS.index(host)]}/24 scope global eth0\n"
    ) + "    inet 10.1.0.9/24 scope global secondary eth0\n" * is_master


def log(host, time, *messages):
    return "".join(f"Mar  3 {time} {host} {message}\n" for message in messages)


def keys(case):
    return [cause.key for cause in case.reading.faults]


@pytest.fixture
def diagnose(tmp_path):
    def run(*parts):
        (tmp_path / "paste.txt").write_text("".join(parts))
        return diagnose_case(tmp_path, within_s=0)

    return run


@pytest.mark.parametrize(
    ("parts", "causes"),
    [
        ((status("ash"), status("birch"), config()), []),
        ((status("ash", ["ash"], expected=1), config()), ["expected-votes-lowered"]),
        ((status("ash"), status("birch", version=5)), ["config-mismatch"]),
        ((status("ash"), status("birch", ring="1.e")), ["membership-unstable"]),
        ((status("ash"), status("birch", ring="1.e", time="10:08:00")), []),
        ((status("ash"), config(("10.1.0.1", "10.1.0.2", "10.1.0.2"))), ["duplicate-address"]),
        ((router("ash", 7, is_master=True), router("birch", 7, is_master=False)), []),
        ((router("ash", 7, is_master=True), router("birch", 7, is_master=True)), ["vrrp-two-masters"]),
        (
            (router("ash", 7, is_master=True), router("birch", 8, is_master=True)),
            ["vrrp-settings-differ", "vrrp-two-masters"],
        ),
    ],
)
def test_outputs_are_compared(diagnose, parts, causes):
    case = diagnose(*parts)
    assert (keys(case), case.exit_code) == (causes, 1 if causes else 0)


def test_a_degraded_cluster_without_a_cause_is_unverified(diagnose):
    case = diagnose(status("ash", HOSTS[:2], expected=2), config())
    assert (keys(case), case.exit_code) == ([], 7)


@pytest.mark.parametrize("expected", [2, 3])
def test_only_partitions_with_quorum_are_a_split_brain(diagnose, expected):
    case = diagnose(*(status(host, [host], expected=expected) for host in HOSTS[:2]))
    assert ("split brain" in case.report.summary.impact) == (expected == 2)


def test_every_blocking_firewall_is_named(diagnose):
    rules = "root@{}:~# iptables -S\n-P INPUT ACCEPT\n-A INPUT -p udp --dport 5405 -j DROP\n"
    summary = diagnose(
        config(), *(status(host, [host]) + rules.format(host) for host in HOSTS)
    ).report.summary
    assert all(host in summary.cause and host in summary.action for host in HOSTS)


@pytest.mark.parametrize(
    ("rule", "causes"), [("", ["host-firewall-cluster-port"]), ("-A INPUT -p ipv6-icmp -j ACCEPT\n", [])]
)
def test_ipv6_needs_neighbour_discovery(diagnose, rule, causes):
    case = diagnose(
        config(IPV6),
        *(status(host, HOSTS[:2]) for host in HOSTS[:2]),
        status("cedar", ["cedar"]),
        f"root@cedar:~# ip6tables -S\n-P INPUT DROP\n-A INPUT -p udp --dport 5405 -j ACCEPT\n{rule}",
    )
    assert [cause.key for cause in case.reading.assessment.faults] == causes
    assert "node-absent" not in keys(case)
    assert case.exit_code != 0


@pytest.mark.parametrize(("time", "is_cause"), [("10:00:08", True), ("10:00:40", False)])
def test_a_paused_host_is_matched_to_the_lost_node(diagnose, time, is_cause):
    case = diagnose(
        log("ash", "10:00:02", "corosync[7]:   [KNET  ] link: host: 2 link: 0 is down"),
        log(
            "ash",
            "10:00:07",
            "corosync[7]:   [TOTEM ] A new membership (1.e) was formed. Members left: 2",
            "corosync[7]:   [TOTEM ] Failed to receive the leave message. failed: 2",
            "corosync[7]:   [QUORUM] Members[2]: 1 3",
            "pacemaker-schedulerd[9]: warning: Cluster node birch will be fenced: peer is no longer a member",
        ),
        log(
            "birch",
            time,
            "corosync[7]:   [MAIN  ] Corosync main process was not scheduled for 8000.0 ms "
            "(threshold is 2400.0 ms). Consider token timeout increase.",
        ),
    )
    assert (keys(case)[0] == "host-too-busy") == is_cause
    assert "self-fenced" in keys(case)
    assert "2 of 3 nodes" in case.report.reproduction.observed


@pytest.mark.parametrize(("banner_time", "passes"), [("09:00:00", True), ("08:00:00", False)])
def test_pmxcfs_errors_are_routine_only_at_a_start(diagnose, banner_time, passes):
    case = diagnose(
        log("ash", banner_time, "corosync[7]:   [MAIN  ] Corosync Cluster Engine 3.1.7 starting up"),
        log("ash", "09:00:01", "pmxcfs[5]: [quorum] crit: quorum_initialize failed: 2"),
        log("ash", "09:00:01", "corosync[7]:   [QUORUM] Members[1]: 1"),
        log(
            "ash",
            "09:00:04",
            "corosync[7]:   [TOTEM ] A new membership (1.a) was formed. Members joined: 2 3",
            "corosync[7]:   [QUORUM] Members[3]: 1 2 3",
        ),
        status("ash"),
    )
    assert (case.exit_code == 0) == passes


@pytest.mark.parametrize(("mean_ms", "causes"), [(0.3, []), (800.0, ["high-latency"])])
def test_slow_probe_replies_are_a_fault(diagnose, mean_ms, causes):
    figures = f"xmt/rcv/%loss = 600/600/0%, min/avg/max/std-dev = 0.1/{mean_ms}/990.0/0.2\n"
    case = diagnose(f"birch :   unicast, {figures}birch : multicast, {figures}")
    assert keys(case) == causes
