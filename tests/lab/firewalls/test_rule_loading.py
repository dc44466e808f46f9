"""``mcast check-change`` loads the planned rule sets with the installed nft and iptables."""

import subprocess
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.engine.netns.hosts import rule_loader
from _mcast.engine.netns.linux.tools import find_tool
from _mcast_site.api import changes
from _mcast_site.changes.change_check.load_check import load_in_namespace
from _mcast_site.model.lab_rules import rewrite_for_lab
from multicast_harness import check_change
from support.sites import logging_rules

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(
        not (find_tool("nft") and find_tool("iptables-restore")),
        reason="nft or iptables is not installed; fix: apt-get install nftables iptables",
    ),
]
NFT = """\
table inet filter {
	chain input {
		type filter hook input priority filter; policy drop;
		tcp dport 22 accept
		%s
	}
}
"""
IPTABLES = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p tcp --dport 22 -j ACCEPT\n\n%s\nCOMMIT\n"
INSERTED_LINE = 5


def check(folder: Path, old: str, new: str, **options):
    for side, text in (("old", old), ("new", new)):
        (folder / side).mkdir(exist_ok=True)
        (folder / side / "firewall.rules").write_bytes(text.encode())
    return check_change(folder / "old", folder / "new", **options)


def lines_not_loaded(report) -> list[int]:
    return [item.line for item in report.result.assumptions if item.code is AssumptionCode.RULES_NOT_LOADED]


@pytest.mark.parametrize(
    ("template", "rule"),
    [
        (NFT, "tcp dport 6800:7300 accept"),
        (NFT, "ip saddr 10.0.0.300 accept"),
        (NFT, f'tcp dport 80 accept comment "{"x" * 200}"'),
        (IPTABLES, "-A INPUT --dport 80 -j ACCEPT"),
        (IPTABLES, "-A INPUT -o eth0 -j ACCEPT"),
        (IPTABLES, "-A INPUT -p tcp --dport 80 -j ACCEPT # web"),
        (IPTABLES, f"-A INPUT -p tcp -m multiport --dports {','.join(map(str, range(1, 17)))} -j ACCEPT"),
    ],
)
def test_invalid_rule_fails_at_its_line(tmp_path, template, rule):
    report = check(tmp_path, template % "", template % rule)
    assert report.status == "failed"
    (rejection,) = report.result.rejections
    assert [line.line for line in rejection.responsible] == [INSERTED_LINE]


def test_missing_commit_fails(tmp_path):
    new = IPTABLES % "-A INPUT -p udp -j ACCEPT"
    assert check(tmp_path, IPTABLES % "", new.replace("COMMIT\n", "")).result.rejections


@pytest.mark.parametrize("save", [str, "\ufeff{}".format, lambda text: text.replace("\n", " \r\n")])
@pytest.mark.parametrize("prompt", ["", "root@oak:~# cat firewall.rules\n"])
@pytest.mark.parametrize(
    ("template", "rule"), [(NFT, "udp dport 53 accept"), (IPTABLES, "-A INPUT -j ACCEPT")]
)
def test_valid_rule_passes_as_saved_or_pasted(tmp_path, template, rule, prompt, save):
    report = check(tmp_path, save(prompt + template % ""), save(prompt + template % rule))
    # A file without a prompt may be installed as it is, and the tools reject the mark and the line endings.
    is_assumed = save is not str and not prompt
    assert (report.status, bool(lines_not_loaded(report))) == ("passed", is_assumed)


@pytest.mark.parametrize(
    ("template", "rule"),
    [
        (NFT, "iif bond7 accept"),
        (NFT, "meta skuid no-such-user accept"),
        (IPTABLES, "-A INPUT -m set --match-set admins src -j ACCEPT"),
    ],
)
def test_new_requirement_of_the_host_is_unverified(tmp_path, template, rule):
    report = check(tmp_path, template % "", template % rule)
    assert (report.status, [item.line for item in report.unverified]) == ("unverified", [INSERTED_LINE])


def test_interface_of_the_running_rules_is_assumed_to_exist(tmp_path):
    old = "iif bond7 udp dport 53 accept"
    report = check(tmp_path, NFT % old, NFT % f"{old}\niif bond7 udp dport 123 accept")
    assert (report.status, lines_not_loaded(report)) == ("passed", [])


def test_interface_of_the_planned_host_is_assumed_to_exist(tmp_path):
    for side in ("old", "new"):
        (tmp_path / side).mkdir()
        (tmp_path / side / "interfaces").write_text(
            "auto eno7\niface eno7 inet static\n address 10.0.0.1/24\n"
        )
    assert check(tmp_path, NFT % "", NFT % "iif eno7 accept").status == "passed"


def test_changed_line_that_cannot_be_loaded_here_is_an_assumption(tmp_path):
    old = "meta skuid no-such-user udp dport 53 accept"
    report = check(tmp_path, NFT % old, NFT % f"{old}\nmeta skuid no-such-user udp dport 123 accept")
    assert (report.status, lines_not_loaded(report)) == ("passed", [INSERTED_LINE + 1])


@pytest.mark.parametrize(
    "old",
    [
        "meta skuid no-such-user udp dport { 53,\n123 }\\\naccept",
        "udp dport . meta skuid {\n53 . no-such-user,\n} accept",
    ],
)
def test_omitted_statement_neither_hides_nor_causes_an_error(tmp_path, old):
    report = check(tmp_path, NFT % old, NFT % f"{old}\nct state nwe accept")
    assert [line.line for line in report.result.rejections[0].responsible] == [INSERTED_LINE + 3]


def test_file_that_was_already_invalid_does_not_pass(tmp_path):
    old = f'udp dport 53 accept comment "{"x" * 200}"'
    assert check(tmp_path, NFT % old, NFT % f"{old}\nudp dport 123 accept").status == "unverified"


def test_included_file_is_not_read(tmp_path):
    (tmp_path / "broken.nft").write_text("not a rule set\n")
    include = f'include "{tmp_path}/broken.nft"\n'
    assert check(tmp_path, NFT % "" + include, NFT % "udp dport 53 accept" + include).status == "passed"


def test_limit_of_attempts_is_unverified(tmp_path, monkeypatch):
    monkeypatch.setattr(rule_loader, "MAX_ATTEMPTS", 1)
    old = "meta skuid no-such-user accept"
    report = check(tmp_path, NFT % old, NFT % f"{old}\nudp dport 53 accept")
    assert (report.status, [item.line for item in report.unverified]) == ("unverified", [0])


def test_number_of_ip_sets_is_not_limited_by_the_attempts(tmp_path, monkeypatch):
    monkeypatch.setattr(rule_loader, "MAX_ATTEMPTS", 3)
    old = "\n".join(f"-A INPUT -m set --match-set peers{number} src -j ACCEPT" for number in range(10))
    assert check(tmp_path, IPTABLES % old, IPTABLES % f"{old}\n-A INPUT -p udp -j ACCEPT").status == "passed"


def test_missing_tool_is_unverified_and_names_the_remedy(tmp_path, monkeypatch):
    monkeypatch.setattr(rule_loader, "find_tool", lambda _: None)
    monkeypatch.setattr(changes, "load_in_namespace", load_in_namespace)  # The suite would skip the test.
    report = check(tmp_path, NFT % "", NFT % "udp dport 53 accept")
    assert report.status == "unverified"
    assert "--no-lab" in report.verdict


def test_no_lab_is_an_assumption(tmp_path):
    report = check(tmp_path, NFT % "", NFT % "udp dport 53 accept", lab=False)
    assert (report.status, lines_not_loaded(report)) == ("passed", [0])


@pytest.mark.parametrize(
    ("loader", "template", "rules"),
    [
        (("nft", "-f", "-"), NFT.replace("{\n", "{\n\tchain log-drop {\n\t}\n", 1), logging_rules.NFT),
        (("iptables-restore",), IPTABLES.replace("\n", "\n:LOG_DROP - [0:0]\n", 1), logging_rules.IPTABLES),
    ],
    ids=["nft", "iptables"],
)
def test_rules_without_their_logging_are_accepted_by_the_real_tools(loader, template, rules):
    rewritten = "\n".join(rewrite_for_lab(loader[0], rule) for rule in rules)

    loaded = subprocess.run(
        ("unshare", "--map-root-user", "--net", find_tool(loader[0]), *loader[1:]),
        input=template % rewritten,
        capture_output=True,
        text=True,
        check=False,
    )

    assert (loaded.returncode, loaded.stderr) == (0, "")
