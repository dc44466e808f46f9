"""The commands that can affect the network are found in scripts, hooks, units and udev rules."""

import pytest

from _mcast_site.model.scripts.file_commands import parse_embedded_commands, parse_program
from _mcast_site.model.scripts.shell_syntax import parse_shell_script

INTERFACES = "/etc/network/interfaces"
UNIT = "/etc/systemd/system/local.service"
RULES = "/etc/udev/rules.d/90-local.rules"
SERVICE = """\
up() { ip link set eth0 up; }
flush() { iptables -F; }
down() { flush; ip link set eth0 down; }
case "$1" in
  start) up;;
  stop|restart) down; up;;
  status) iptables -L;;
esac
"""


def first_lines(script):
    return [command.lines.start for command in script.commands]


@pytest.mark.parametrize(
    ("code", "count"),
    [
        ("iptables -F", 1),
        ("$IPT -F", 1),
        ("smcroute -d", 1),
        ("ip link set $PORT $STATE", 1),
        ('ip link set "$@"', 1),
        ("ip link set eth0 txqueuelen 2000", 0),
        ("ip link show $PORT", 0),
        ('[ "$IFACE" = vmbr0 ] || exit 0', 0),
        ('echo "usage: $0" >&2; logger "failed at $(hostname)"; shift; cd /', 0),
        ("echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping", 1),
        ("echo 0 >> $FILE", 1),
        ("echo 0 > /var/log/hook 2> /dev/null", 0),
        ("cat < /proc/sys/net/ipv4/ip_forward", 0),
        ("true && echo 1 > /proc/sys/net/ipv4/ip_forward", 1),
        ("{ echo 1; } > /proc/sys/net/ipv4/ip_forward", 1),
        ("echo $(date) > /proc/sys/net/ipv4/ip_forward", 1),
        ("> /dev/null echo; > /proc/sys/net/ipv4/ip_forward echo 1", 1),
        ("cat <<END > /proc/sys/net/ipv4/ip_forward\n1\nEND\n", 1),
        ("cat <<END\niptables -F\nEND\n", 0),
        ("cat <<END\n$(iptables -F)\nEND\n", 1),
        ("cat <<END | nft -f -\nflush ruleset\nEND\n", 1),
        ("cat <<END && iptables -F\ntext\nEND\n", 1),
        ('echo "first\niptables -F"  # iptables -F', 0),
        ('ERROR="$(iptables -F 2>&1)"', 1),
        ("NAME=`hostname`", 0),
        ("status=1; exit $status", 0),
        ("PORT=22; iptables -A INPUT -p tcp --dport ${PORT} -j DROP", 2),
        ("export FILE=/tmp/a; echo 1 > $FILE", 2),
        ("iptables -F; logger PORT=1 $PORT; smcroute $PORT", 2),
        ('die() { echo "$1"; exit 1; }; iptables -F || die failed', 1),
        ("/bin/sh -ec 'test -e /a && iptables -F; iptables -X'", 2),
        ('bash -c "logger done"', 0),
        ("echo 0 2> /dev/null > $FILE", 1),
        ("A=1; B=2; smcroute $A; smcroute $B", 4),
        ("sh -x 'true'", 1),
        ("mail -c 'true'", 1),
    ],
)
def test_only_commands_that_can_affect_the_network_are_listed(code, count):
    script = parse_shell_script(code.encode())
    assert (len(script.commands), script.opaque_lines) == (count, frozenset())


@pytest.mark.parametrize(
    ("code", "lines"),
    [
        pytest.param(SERVICE, [1], id="manual-actions"),
        pytest.param(SERVICE.replace("start) up", "start) flush; up"), [1, 2], id="function-also-at-start"),
        pytest.param(SERVICE.replace("stop|", "down|"), [1, 2, 3], id="event-of-a-dispatcher"),
        pytest.param(SERVICE.replace("$1", "$MODE"), [1, 2, 3, 7], id="not-an-argument"),
        pytest.param(SERVICE + "trap down EXIT\n", [1, 2, 3, 9], id="trap"),
        pytest.param(SERVICE + "retry() { $1; }; retry flush\n", [1, 2, 9], id="argument-of-a-function"),
        pytest.param("flush() { iptables -F; }\n", [1], id="library"),
        pytest.param("case $1 in\nstop) case $1 in\nstart) iptables -F;; esac;; esac", [], id="nested"),
    ],
)
def test_actions_that_no_boot_requests_are_omitted(code, lines):
    assert first_lines(parse_shell_script(code.encode())) == lines


@pytest.mark.parametrize(
    ("code", "is_required"),
    [
        ("iptables -N local 2> /dev/null || HANDLER", False),
        ("ip route add 10.1.0.0/16 via 10.0.0.9 || { HANDLER; exit 1; }", False),
        ("if nft -c -f $FILE; then true; else HANDLER; fi", False),
        ("undo() { HANDLER; }; trap 'undo $LINENO' ERR", False),
        ("undo() { HANDLER; }; trap 'true;undo' ERR EXIT", True),
        ("iptables -N local && HANDLER", True),
        ("! iptables -N local || HANDLER", True),
        ("[ ! -e /dev/ipmi0 ] || HANDLER", True),
        ("test -e /dev/ipmi0 && iptables -F || HANDLER", True),
        ("ip link set eth0 mtu 9000 || HANDLER", True),
        ("if nft -c -f $FILE; then HANDLER; fi", True),
        ("if nft -c -f $FILE; test -e /a; then true; else HANDLER; fi", True),
        ("if nft -c -f $FILE; then true; elif test -e /a; then true; else HANDLER; fi", True),
        ("if systemctl is-active frr; then true; else HANDLER; fi", True),
    ],
)
def test_handler_of_an_error_is_required_only_if_the_error_can_depend_on_the_host(code, is_required):
    script = parse_shell_script(code.replace("HANDLER", "\nsmcroute \\\n -d").encode())
    assert (2 in first_lines(script)) is is_required


@pytest.mark.parametrize(
    ("code", "is_opaque"),
    [
        ("ls /sys/class/net | /usr/bin/xargs -r -n1 ip link set down dev", True),
        ("find /etc/local -name '*.nft' -exec nft -f {} ';'", True),
        ("find /etc/local -name '*.nft'", False),
        ("echo $PORTS | xargs", False),
        ("NAME=$(ls | xargs -n1 basename)", False),
    ],
)
def test_command_that_runs_for_each_input_cannot_be_traced(code, is_opaque):
    assert parse_shell_script(f"true\n{code}".encode()).opaque_lines == ({2} if is_opaque else set())


@pytest.mark.parametrize(
    ("code", "is_opaque"),
    [
        ("timeout 10 sh -c 'test -e /a && iptables -F'", True),
        ("nohup /bin/bash -c 'iptables -F' &", True),
        ("ip netns exec blue sh -c 'iptables -F'", True),
        ("bash -e -c 'iptables -F'", True),
        ("bash -o pipefail -c 'iptables -F'", True),
        ("sh -c $CODE", True),
        ('sh -c "$CODE"', True),
        ("$SHELL -c 'iptables -F'", True),
        ("sh <<END\niptables -F\nEND\n", True),
        ("bash -euo pipefail <<END\niptables -F\nEND\n", True),
        ("echo 'iptables -F' | sudo sh -s start", True),
        (". /dev/stdin < /etc/commands", True),
        ("RESULT=$(env sh -c 'iptables -F')", True),
        ("eval 'iptables -F'", True),
        ("flock /run/lock/a -c 'iptables -F'", True),
        ("su root --command='iptables -F'", True),
        ("trap 'iptables -F' TERM", True),
        ("python3 -c 'import firewall'", True),
        ("timeout 9 /usr/bin/python3.11 -u - <<END\nimport firewall\nEND\n", True),
        ("perl -Mstrict -we 'exec qw/iptables -F/ if -e q/a/'", True),
        ("echo 'exec iptables -F' | tclsh", True),
        ("php -r $CODE", True),
        ("$PYTHON -c $CODE", True),
        ("""awk '/ib0/ { system("iptables -F") }' /proc/net/dev""", True),
        ("""awk '/ib0/ { print "iptables -F" | "sh" }' /proc/net/dev""", True),
        ("""node -e 'require("firewall").flush()'""", True),
        ("ssh localhost 'test -e /a && iptables -F'", True),
        ("python3 -u /opt/local.py -c local.conf", False),
        ("python3 -m http.server", False),
        ("ADDRESS=$(ip -o address | awk '$2 == 1 || $2 == 2 { print substr($4, 1); exit }')", False),
        ("sed -i -e 's/a(b)/c/; s/d/e/' /etc/local", False),
        ("nft 'add chain ip a b { type filter hook input priority 0; }'", False),
        ("vtysh -c 'clear ip ospf process'", False),
        ("logger 'perl -e is done (twice); next'", False),
        ("sh -c 'test -e /a && iptables -F'", False),
        ("timeout 10 bash -eu /opt/local.sh -c", False),
        ("flock /run/lock/a iptables -F", False),
        (". /etc/default/local", False),
        ("logger started by bash", False),
        ("trap 'iptables -F' ERR; trap undo EXIT", False),
        ("case $1 in stop) eval $UNDO;; esac", False),
    ],
)
def test_shell_code_that_another_command_runs_cannot_be_traced(code, is_opaque):
    assert parse_shell_script(f"true\n{code}".encode()).opaque_lines == ({2} if is_opaque else set())


@pytest.mark.parametrize(
    ("path", "line"),
    [
        (INTERFACES, " up timeout 10 sh -c 'iptables -F'"),
        (UNIT, "ExecStart=/bin/bash -e -c 'iptables -F'"),
        (INTERFACES, " up perl -e 'exec qw/iptables -F/'"),
        (UNIT, "ExecStart=/usr/bin/python3 -c 'import firewall'"),
        (UNIT, "ExecStart=flock /run/lock/a -c 'iptables -F'"),
        (RULES, 'KERNEL=="ib*", RUN+="/bin/sh -e -c \'iptables -F\'"'),
    ],
)
def test_indirect_shell_code_in_a_configuration_file_cannot_be_traced(path, line):
    assert parse_embedded_commands(path, f"# A comment\n{line}\n".encode()).opaque_lines == {2}


@pytest.mark.parametrize(
    ("code", "slots"),
    [
        ("iptables -F\n\n  iptables -X\niptables -Z\n", 1),
        ("if true; then\n iptables -F\n iptables -X\nelse\n iptables -F\n iptables -X\nfi\n", 2),
        ("iptables -F\nexit\niptables -X\n", 2),
        ("true || iptables -F\niptables -X\n", 2),
        ("iptables -F\niptables -X || true\n", 2),
        ("iptables -F\nif true; then iptables -X; fi\n", 2),
    ],
)
def test_only_consecutive_commands_share_a_slot(code, slots):
    assert len({command.slot for command in parse_shell_script(code.encode()).commands}) == slots


def test_control_lines_are_all_lines_except_comments_and_single_commands():
    code = """\
# A comment
PORT=22
if systemctl -q is-active frr
then
    iptables -A INPUT \\
        -p tcp --dport $PORT -j DROP
    exit 0
fi
for card in eth0 eth1
do
    ip link set $card up;
done
smcroute -d &&
    iptables -F
"""
    assert parse_shell_script(code.encode()).control_lines == {2, 3, 4, 7, 8, 9, 10, 12, 13, 14}


@pytest.mark.parametrize(
    ("content", "is_sourced", "lines", "unparsed"),
    [
        (b"#!/bin/sh -e\niptables -F", False, [2], set()),
        (b"#! /usr/bin/env bash\n# \xe9\nsh -c '\niptables -F'", False, [4], set()),
        (b"iptables -F", True, [1], set()),
        (b"#!/bin/sh\nif true; iptables -F", False, [], {1, 2}),
        (b'#!/bin/sh\nsh -c "echo \\"a; iptables -F\\""', False, [], {1, 2}),
        (b"#!/usr/bin/python3\nprint()", True, [], {1, 2}),
        (b"\x7fELF", False, [], {1}),
        (b"#!/usr/sbin/nft -f\nflush ruleset", False, [], set()),
    ],
)
def test_program_in_another_language_is_unparsed(content, is_sourced, lines, unparsed):
    script = parse_program(content, is_sourced=is_sourced)
    assert (first_lines(script), script.opaque_lines) == (lines, unparsed)


def test_file_without_an_interpreter_is_not_a_program():
    assert parse_program(b"iptables -F", is_sourced=False) is None


@pytest.mark.parametrize(
    ("path", "text", "lines"),
    [
        (INTERFACES, "iface eth0\n mtu 9000\n# up iptables -F\n post-up iptables -F\r\n", [4]),
        (INTERFACES, "iface eth0\n up true && \\\n  iptables -F\n up iptables -X\n", [2, 4]),
        (INTERFACES, "iface eth0\n post-down iptables -F\n", []),
        ("/etc/network/if-up.d/notes", "up iptables -F\n", []),
        (UNIT, "[Service]\nExecStartPre=-/bin/sh -c 'test -e /a || iptables -F'\n", [2]),
        (UNIT, '[Service]\nExecStart=bash -c \\\n "for a in $$(ls); do smcroute $$a; done"\n', [2]),
        (UNIT, "[Service]\nExecStart=iptables -F\nExecReload=sh -c 'iptables -F'\n", []),
        (RULES, 'LABEL="start"\nSUBSYSTEM=="net", KERNEL=="ib*", ATTR{mtu}="4000"\n', [2]),
        (INTERFACES, "iface eth0\n up iptables -F && iptables -X\n", [2, 2]),
        (RULES, 'KERNEL=="ib*", RUN+="/bin/sh -c \'true || iptables -F\'"\n', [1, 1]),
        (RULES, 'SUBSYSTEM=="block", ATTR{queue/scheduler}="none"\n', []),
        (RULES, 'SUBSYSTEM=="net", ATTR{type}=="1", NAME=="eth0", GOTO="end"\n', []),
        ("/etc/motd", 'up iptables -F\nExecStart=sh -c "iptables -F"\nRUN+="a"\n', []),
    ],
)
def test_commands_are_found_in_configuration_files(path, text, lines):
    script = parse_embedded_commands(path, text.encode())
    assert (first_lines(script), script.opaque_lines) == (lines, frozenset())


def test_syntax_error_in_one_hook_leaves_the_other_hooks_parsed():
    script = parse_embedded_commands(INTERFACES, b"iface eth0\n up if \\\n true\n up iptables -F\n")
    assert (first_lines(script), script.opaque_lines) == ([4], {2, 3})
