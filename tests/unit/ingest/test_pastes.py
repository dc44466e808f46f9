"""A paste with several devices gives the result of separate files."""

from hashlib import sha256
from itertools import cycle, product
from pathlib import Path
from random import Random

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.load import load_site
from multicast_harness import check_change, diagnose_case
from support.changes.labelled_edits.sites import PLATFORMS, Site
from support.sites.pasted_sessions import KNET_CONF, NODES, interfaces, status, switch, write

SWITCH_PLATFORMS = [name for name, platform in PLATFORMS.items() if platform.device == "switch"]
HOST_PLATFORMS = ["linux-ifupdown", "netplan", "systemd-networkd", "networkmanager", "ifcfg", "nmcli"]
SWITCH_PROMPTS = {
    "junos": "admin@{}> show configuration",
    "routeros": "[admin@{}] > /export",
    "comware": "<{}>display current-configuration",
    "huawei": "<{}>display current-configuration",
    "fastpath": "({}) #show running-config",
}
STYLES = ("prompts", "headings", "bare")
CAT = "root@{}:~# cat {}\n"


@pytest.fixture(autouse=True)
def _in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def device_texts(platform, style):
    """Return the text of each device of a generated site. Hosts precede and follow the switches."""
    site = Site(PLATFORMS[platform], Random(platform))
    files = site.files()
    if platform in SWITCH_PLATFORMS:
        for number, node in enumerate(site.nodes[:2], start=1):
            files[f"{node}/etc/network/interfaces"] = interfaces(number)
    prompt = SWITCH_PROMPTS.get(platform.partition("-")[0], "{}#show running-config")
    texts = {}
    for name in (site.nodes[0], *site.switches, *site.nodes[1:]):
        for path, text in files.items():
            if path.startswith(name):
                typed = (
                    prompt.format(name) + "\n" if name in site.switches else f"root@{name}:~# less /{path}\n"
                )
                texts[name] = texts.get(name, "") + typed * (style == "prompts") + text
    if style == "headings":
        texts = {name: f"=== {name} ===\n{text}" for name, text in texts.items()}
    return texts | {"cluster": files["corosync.conf"]}


def parsed(*arguments):
    """Return the platform, the used lines and the unknown lines of each switch and host, and the nodes."""
    site = load_site(arguments)
    devices = []
    for found in (*site.switches, *site.hosts):
        lines = [(line.text, state) for line, state, _ in found.coverage if not line.text.startswith("===")]
        used = [text for text, state in lines if state is LineStatus.USED]
        unknown = [text for text, state in lines if state is LineStatus.NOT_UNDERSTOOD]
        devices.append((found.platform.name, found.device.host, used, unknown))
    return devices, site.cluster.nodes


@pytest.mark.slow
@pytest.mark.parametrize(
    ("platform", "style"), [*zip(SWITCH_PLATFORMS, cycle(STYLES)), *product(HOST_PLATFORMS, STYLES)]
)
def test_paste_is_parsed_like_separate_files(tmp_path, platform, style):
    texts = device_texts(platform, style)
    *_, last, _ = texts
    cluster = texts.pop("cluster")
    texts[last] += CAT.format(last, "/etc/corosync/corosync.conf") * (style == "prompts") + cluster
    write(tmp_path / "separate", {f"{number}.txt": text for number, text in enumerate(texts.values())})
    line_end = "\r\n" if len(platform + style) % 2 else "\n"
    (tmp_path / "paste.txt").write_text("".join(texts.values()), newline=line_end)
    assert parsed("paste.txt") == parsed("separate")


def session(allowed="20", vlan_of_n2=20):
    text = CAT.format("n1", "/etc/corosync/corosync.conf") + KNET_CONF
    for node in NODES:
        text += CAT.format(f"n{node}", "/etc/network/interfaces")
        text += interfaces(node, vlan_of_n2 if node == 2 else 20)
    return f"{text}sw1#show running-config\n{switch('20', '20', allowed)}"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("new", "exit_code"),
    [
        (session(allowed="20,30"), ExitCode.PASSED),
        (session().replace("totem {", "# reviewed\ntotem {"), ExitCode.PASSED),
        (session(allowed="30"), ExitCode.FAILED),
        (session(vlan_of_n2=30), ExitCode.FAILED),
    ],
    ids=["further VLAN", "shifted lines", "missing VLAN", "wrong tag on the second host"],
)
def test_check_change_compares_two_pastes_by_device(tmp_path, new, exit_code):
    write(tmp_path, {"old.txt": session(), "new.txt": new})
    assert check_change("old.txt", "new.txt").exit_code is exit_code


def test_parts_keep_the_line_numbers_and_the_checksum_of_the_paste(tmp_path):
    text = session().replace("# cat ", "# less ")
    write(tmp_path, {"paste.txt": text})
    site = load_site(["paste.txt"])
    rows = text.split("\n")
    assert [found.device.host for found in site.hosts] == ["n1", "n2", "n3"]
    for found in site.devices:
        assert all(
            rows[line.number - 1].split() == line.text.split() for line in found.coverage.lines if line.text
        )
    assert site.checksums == {
        "paste.txt": sha256(sha256(Path("paste.txt").read_bytes()).digest()).hexdigest()[:8]
    }


def test_displayed_firewalld_zone_is_not_taken_for_cluster_conf(tmp_path):
    path, zone = "/etc/firewalld/zones/public.xml", '<?xml version="1.0"?>\n<zone>\n</zone>\n'
    write(tmp_path, {"paste.txt": session().replace("sw1#", f"{CAT.format('n3', path)}{zone}sw1#")})
    site = load_site(["paste.txt"])
    site.check()
    assert f"paste.txt[n3]{path}" in [file.name for file in site.inputs.members]


def test_displayed_files_keep_their_hosts_and_paths(tmp_path):
    write(tmp_path, {"paste.txt": session()})
    files = {(file.host, file.path): file.text() for file in load_site(["paste.txt"]).inputs.members}
    assert files["n1", "/etc/corosync/corosync.conf"] == KNET_CONF
    assert files["n2", "/etc/network/interfaces"] == interfaces(2)


@pytest.mark.parametrize(
    "addition",
    [
        "root@n3:~# ip link set eno1 down\n",
        CAT.format("n3", "/etc/network/interfaces") + interfaces(3, 30),
        "[...]\n",
        "This is the file that we have on the third node.\n",
        KNET_CONF,
    ],
    ids=["other command", "second version", "omission", "prose", "other file"],
)
def test_session_with_other_text_is_not_taken_for_the_files_of_its_host(tmp_path, addition):
    write(tmp_path, {"paste.txt": session().replace("sw1#", f"{addition}sw1#")})
    names = [file.name for file in load_site(["paste.txt"]).inputs.members if "[n3]" in file.name]
    assert names == ["paste.txt[n3]"]


def test_returning_to_a_device_continues_its_text(tmp_path):
    visits = (f"root@n{node}:~# corosync-quorumtool -s\n{status(node)}" for node in NODES)
    write(tmp_path, {"paste.txt": "user@laptop:~$ ssh n1\n" + session() + "".join(visits)})
    site = load_site(["paste.txt"])
    assert [file.hosts for file in site.files] == [("n1",), ("n2",), ("n3",), ("sw1",)]
    assert not any(found.coverage.counts()[LineStatus.NOT_UNDERSTOOD] for found in site.switches)


@pytest.mark.parametrize("bridge", ["vmbr0", "vmbr1"])
def test_unnamed_hosts_are_reported_with_their_first_line(tmp_path, bridge):
    write(tmp_path, {"paste.txt": interfaces(1) + interfaces(2).replace("vmbr0", bridge)})
    guesses = load_site(["paste.txt"]).input_assumptions
    lines = [entry.line for entry in guesses if entry.code is AssumptionCode.HOST_IDENTITY]
    assert lines == [1, interfaces(1).count("\n") + 1]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("interfaces", interfaces(1) + interfaces(2)),
        ("host.txt", interfaces(1) + "auto eno1\niface eno1 inet6 auto\n"),
        ("host.txt", interfaces(1) + "root@n1:~# corosync-quorumtool -s\n" + status(1)),
        ("host.txt", interfaces(1) + "\n".join(line.strip() for line in KNET_CONF.split("\n"))),
        (
            "host.txt",
            CAT.format("n1", "/etc/network/interfaces")
            + interfaces(1)
            + CAT.format("n1", "/etc/frr/frr.conf")
            + "frr defaults traditional\n!\ninterface eno1\n ip router openfabric 1\n!\nline vty\n",
        ),
        ("sw.txt", switch(20, 20, 20).replace("vlan 30\n", "banner motd ^C\nnoc@example.org> call us\n^C\n")),
        ("states.txt", "".join(f"root@n{n}:~# corosync-quorumtool -s\n{status(n)}" for n in NODES)),
    ],
    ids=["saved file", "second stanza", "first prompt missing", "flat", "FRR", "banner", "only output"],
)
def test_file_is_not_split_without_a_second_configured_device(tmp_path, name, text):
    write(tmp_path, {name: text})
    assert [member.name for member in load_site([name]).inputs.members] == [name]


def test_unsupported_switch_does_not_hide_the_other_devices(tmp_path):
    exos = "sw2# show configuration\n# Module vlan configuration.\nconfigure vlan ring tag 20\n"
    write(tmp_path, {"paste.txt": session() + exos})
    site = load_site(["paste.txt"])
    assert len(site.hosts) == 3
    assert [file.name for file in site.unknown] == ["paste.txt[sw2]"]


@pytest.mark.slow
def test_diagnosis_of_a_paste_finds_a_verified_fix_for_its_switch(tmp_path):
    states = f"root@n3:~# corosync-quorumtool -s\n{status(3, (3,))}"
    states += f"root@n1:~# corosync-quorumtool -s\n{status(1, (1, 2))}"
    write(tmp_path, {"paste.txt": session(allowed="30") + states})
    data = diagnose_case("paste.txt").as_data()
    assert data["reproduction"]["status"] == "reproduced"
    assert data["fix"]["verified"]
