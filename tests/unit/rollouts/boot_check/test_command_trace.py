"""The commands that a change affects are selected, and their marks do not alter a script's behaviour."""

import os
import subprocess
from pathlib import PurePosixPath

import pytest

from _mcast_site.rollouts.boot_check import scripts
from _mcast_site.rollouts.boot_check.command_trace import HostTrace, without_marks
from _mcast_site.rollouts.boot_check.disks import DiskFile, HostDisks

HOOK = "/etc/network/if-up.d/local"
HELPER = "/usr/local/sbin/helper"
SETTINGS = "/etc/default/local"
INTERFACES = "/etc/network/interfaces"
UNIT = "/etc/systemd/system/local.service"
LINK = "/etc/systemd/system/multi-user.target.wants/local.service"
RULES = "/etc/udev/rules.d/90-local.rules"
SCRIPT = "#!/bin/sh\nif [ -e /sys/class/net/ib0 ]; then\n  ip link set ib0 up\nfi\niptables -F\n"
PYTHON = "#!/usr/bin/python3\nprint()\n"
STANZA = "iface eth0 inet manual\n up iptables -F\n"
CALLED = {HELPER: SCRIPT, UNIT: f"[Service]\nExecStart={HELPER}\n"}
"""A script that a disabled unit calls."""


def disk(files, version):
    """Build a host's files. A path is the target of a link, and None omits the file."""
    result = {}
    for path, text in files.items():
        if text is not None:
            is_link = isinstance(text, PurePosixPath)
            is_executable = str(text).startswith("#!")
            result[path] = DiskFile(str(text).encode(), is_executable, is_link, name=version + path)
    return result


def trace(old, edits):
    return HostTrace(HostDisks(disk(old, "old"), disk(old | edits, "new")))


def selection(host):
    return {each.file.name: [command.lines.start for command in each.commands] for each in host.files}


@pytest.mark.parametrize(
    ("new", "selected"),
    [
        pytest.param(SCRIPT, {}, id="unchanged"),
        pytest.param(SCRIPT + "# A comment\n", {}, id="comment"),
        pytest.param(SCRIPT + "iptables -X\n", {"new": [6]}, id="added-command"),
        pytest.param(SCRIPT.replace("ib0 up", "ib0 down"), {"new": [3]}, id="edited-command"),
        pytest.param(
            SCRIPT.replace("sh\n", "sh\n\n\n").replace("-F", "-X"), {"new": [7]}, id="shifted-command"
        ),
        pytest.param(SCRIPT.replace("net/ib0", "net/ib1"), {"new": [3, 5]}, id="edited-condition"),
        pytest.param(SCRIPT.replace("fi\n", "fi\nexit\n"), {"new": [3, 6]}, id="added-exit"),
        pytest.param(SCRIPT.replace("iptables -F\n", ""), {"old": [5]}, id="removed-command"),
        pytest.param(SCRIPT.replace("iptables", "# iptables"), {"old": [5]}, id="commented-out"),
        pytest.param(
            "#!/bin/sh\n  ip link set ib0 up\niptables -F\n", {"new": [2, 3]}, id="removed-condition"
        ),
        pytest.param(None, {"old": [3, 5]}, id="removed-script"),
    ],
)
def test_edit_of_a_script_selects_the_commands_that_it_can_affect(new, selected):
    expected = {version + HOOK: lines for version, lines in selected.items()}
    assert selection(trace({HOOK: SCRIPT}, {HOOK: new})) == expected


@pytest.mark.parametrize(
    ("code", "edit"),
    [
        pytest.param(
            "nft -f - <<END\nflush $(echo a)\nflush table a\nEND", ("table a", "ruleset"), id="document"
        ),
        pytest.param(
            "echo 1 \\\n > /proc/sys/net/ipv4/ip_forward", ("ip_forward", "tcp_ecn"), id="redirection"
        ),
        pytest.param("iptables -F \\\n INPUT", ("INPUT", "OUTPUT"), id="continuation"),
    ],
)
def test_edit_of_a_later_line_of_a_command_selects_it(code, edit):
    script = f"#!/bin/sh\n{code}\n"
    assert selection(trace({HOOK: script}, {HOOK: script.replace(*edit)})) == {f"new{HOOK}": [2]}


def test_every_changed_file_is_traced():
    old = {"/etc/motd": "", HOOK: SCRIPT, INTERFACES: STANZA, HELPER: SCRIPT, "/opt/other": SCRIPT}
    edits = {
        "/etc/motd": "Welcome\n",
        HOOK: None,
        INTERFACES: f"iface eth0 inet manual\n up {HELPER}; /opt/other\n",
        HELPER: f"{SCRIPT}\niptables -X\n",
    }
    assert selection(trace(old, edits)) == {
        f"old{HOOK}": [3, 5],
        f"new{INTERFACES}": [2, 2],
        f"new{HELPER}": [3, 5, 7],
        "new/opt/other": [3, 5],
    }


def test_library_without_an_interpreter_is_traced_through_its_callers():
    caller = f"#!/bin/sh\ncat /opt/notes\n. /opt/library\n{HOOK}\n"
    old = {"/opt/notes": "iptables -F\n", "/opt/library": "iptables -F\n", HELPER: caller}
    traced = selection(trace(old, {HOOK: f"#!/bin/sh\n{HELPER}\n"}))
    assert traced == {"new/opt/library": [1], f"new{HELPER}": [3, 4], f"new{HOOK}": [2]}


def test_script_that_becomes_executable_is_traced_entirely():
    old = {HOOK: DiskFile(SCRIPT.encode(), name="old")}
    assert selection(HostTrace(HostDisks(old, disk({HOOK: SCRIPT}, "new")))) == {f"new{HOOK}": [3, 5]}


def test_script_that_is_no_longer_executable_leaves_its_marks_with_the_old_files():
    host = HostTrace(HostDisks(disk({HOOK: SCRIPT}, "old"), {HOOK: DiskFile(SCRIPT.encode(), name="new")}))
    old, new = (version[HOOK] for version in host.marked_disks())
    assert (old.is_executable, new.is_executable) == (True, False)
    assert all(mark in old.text for mark in host.marks)
    assert len(host.marks) == 2


def test_files_that_the_lab_adds_are_not_traced():
    caller = disk({HOOK: f"#!/bin/sh\n{HELPER}\n"}, "new")
    host = HostTrace(HostDisks({}, caller | {HELPER: DiskFile(SCRIPT.encode())}))
    assert selection(host) == {f"new{HOOK}": [2]}


@pytest.mark.parametrize(
    ("old", "edits", "cause"),
    [
        pytest.param(CALLED, {LINK: PurePosixPath("../local.service")}, f"new{LINK}", id="enabled-unit"),
        pytest.param(CALLED | {LINK: PurePosixPath(UNIT)}, {LINK: None}, f"old{LINK}", id="disabled-unit"),
        pytest.param(CALLED, {UNIT: f"[Service]\nExecStart={HELPER} all\n"}, f"new{UNIT}", id="new-argument"),
        pytest.param(CALLED, {UNIT: f"{CALLED[UNIT]}Nice=-1\n"}, None, id="other-line-of-the-caller"),
        pytest.param(CALLED, {"/etc/motd": f"# {HELPER}\n"}, None, id="named-in-a-comment"),
        pytest.param(
            {HELPER: f"{SCRIPT}. {SETTINGS}\n"}, {SETTINGS: "A=1\n"}, f"new{SETTINGS}", id="settings"
        ),
        pytest.param({HELPER: f"{SCRIPT}cat {SETTINGS}\n"}, {SETTINGS: "1\n"}, f"new{SETTINGS}", id="data"),
        pytest.param({HELPER: f"{SCRIPT}. {HOOK}\n"}, {HOOK: "#!/bin/sh\n"}, f"new{HOOK}", id="library"),
        pytest.param({HELPER: f"{SCRIPT}{HOOK}\n"}, {HOOK: "#!/bin/sh\n"}, None, id="changed-callee"),
        pytest.param(
            {HELPER: f"{SCRIPT}cat {INTERFACES}\n"}, {INTERFACES: "auto lo\n"}, None, id="known-file"
        ),
    ],
)
def test_unchanged_script_is_traced_if_it_depends_on_the_change(old, edits, cause):
    traced = [each for each in trace(old, edits).files if each.path == HELPER]
    assert [each.causes for each in traced] == ([{cause}] if cause else [])
    assert all([command.lines.start for command in each.commands][:2] == [3, 5] for each in traced)


@pytest.mark.parametrize(
    ("old", "edits", "selected"),
    [
        ({INTERFACES: STANZA}, {INTERFACES: f"{STANZA} up iptables -X\n"}, {INTERFACES: [3]}),
        ({INTERFACES: STANZA}, {INTERFACES: f"{STANZA} mtu 9000\n"}, {}),
        ({}, {"/opt/rules.sh": "iptables -F\n"}, {"/opt/rules.sh": [1]}),
        ({}, {"/opt/notes": "iptables -F\n"}, {}),
        ({}, {RULES: 'KERNEL=="ib*", NAME="fabric"\n'}, {RULES: [1]}),
        ({}, {RULES: 'DRIVERS=="ixgbe", NAME="lan"\n'}, {}),  # This condition is a gap already.
    ],
)
def test_commands_outside_of_executable_scripts_are_traced(old, edits, selected):
    assert selection(trace(old, edits)) == {f"new{path}": lines for path, lines in selected.items()}


@pytest.mark.parametrize(
    ("old", "edits", "results"),
    [
        ({}, {HOOK: PYTHON}, [1]),
        ({HOOK: PYTHON}, {HOOK: f"{PYTHON}print()\n"}, [1]),
        ({}, {HOOK: SCRIPT}, [0]),
        ({INTERFACES: f"{STANZA} up if\n"}, {INTERFACES: f"{STANZA} up if\n up iptables -X\n"}, [0]),
        ({INTERFACES: STANZA}, {INTERFACES: f"{STANZA} up if\n"}, [3]),
    ],
)
def test_first_affected_line_that_cannot_be_traced_is_recorded(old, edits, results):
    assert [each.opaque_line for each in trace(old, edits).files] == results


def test_each_version_gets_only_its_own_marks():
    old = {HOOK: f"{SCRIPT}{HELPER}\n", HELPER: SCRIPT, INTERFACES: STANZA}
    host = trace(old, {HOOK: SCRIPT, INTERFACES: f"{STANZA} up iptables -X\n"})
    before, after = host.marked_disks()
    marked = [{path for path, file in each.items() if scripts.MARKS in file.text} for each in (before, after)]
    assert marked == [{HOOK, HELPER}, {INTERFACES, HELPER}]
    assert {path: without_marks(file.text) for path, file in before.items()} == old
    assert len(host.marks) == 4


@pytest.mark.parametrize(
    ("path", "text"),
    [
        (UNIT, '[Service]\nExecStart=/bin/sh -c "echo $$A $${B}; iptablesMARK -F"\n'),
        (INTERFACES, "# Caf\u00e9\r\niface eth0\r\n post-up true && iptablesMARK -F\r\n"),
    ],
)
def test_mark_follows_the_name_of_an_embedded_command(path, text):
    host = trace({}, {path: text.replace("MARK", "")})
    redirection = f" 7>|{scripts.MARKS}/{host.marks[0]} 7>&-"
    assert host.marked_disks()[1][path].text == text.replace("MARK", redirection)


def test_udev_rule_gets_a_further_program():
    host = trace({}, {RULES: 'KERNEL=="ib*", \\\n NAME="fabric", \n'})
    program = f"/usr/bin/truncate -s 0 {scripts.MARKS}/{host.marks[0]}"
    assert host.marked_disks()[1][RULES].text == f'KERNEL=="ib*", \\\n NAME="fabric", RUN+="{program}", \n'


@pytest.mark.parametrize("shell", ["sh", "bash"])
@pytest.mark.parametrize(
    "code",
    [
        "tool ran; [ -e /absent ] || exit 3\ntool skipped",
        "false; tool ran $?\nfalse && tool skipped\ntrue || tool skipped",
        "tool ran <<END\n$(tool ran)\nEND",
        "tool>output ran; cat output\n! tool ran | tool ran",
        "f() {\n  tool ran $?\n}\ng() { tool skipped; }\nfalse; f",
        "if false; then\n  NAME=skipped\nelse\n  NAME=ran\nfi\ntool $NAME",
        "exec 7> output\nfalse && tool skipped\ntool ran >&7; cat output",
        'sh -c "tool ran\ntrue || tool skipped"',
        "for word in 1 2; do\n  tool ran $word; continue\n  tool skipped\ndone",
        "set -C\nfor word in 1 2; do tool ran $word; done\nfalse && tool skipped",
        "echo x | exec tool ran\nset -e; false\ntool skipped",
    ],
)
def test_marks_show_the_skipped_commands_and_change_nothing_else(tmp_path, monkeypatch, shell, code):
    monkeypatch.setattr(scripts, "MARKS", str(tmp_path))
    (tmp_path / "tool").write_text('#!/bin/sh\necho "$@"; cat\n')
    (tmp_path / "tool").chmod(0o755)
    environment = {"PATH": f"{tmp_path}:{os.defpath}"}
    (traced,) = trace({}, {HOOK: f"#!/bin/sh\n{code}\n"}).files

    results = []
    for file in (traced.file, traced.marked()):
        run = subprocess.run(
            [shell, "-c", file.text],
            cwd=tmp_path,
            env=environment,
            input=b"",
            capture_output=True,
            check=False,
        )
        results.append((run.returncode, run.stdout, run.stderr))

    assert results[0] == results[1]
    assert b"ran" in results[0][1]
    skipped = {each.lines.start for each in traced.commands if not (tmp_path / traced.mark_of(each)).exists()}
    assert skipped == {number for number, line in enumerate(code.split("\n"), 2) if "skipped" in line}


PLAIN = "/opt/net/rules"
CONDITIONAL = "test -e /sys/class/net/ib0 && iptables -F\n"


def opaque_files(host):
    return {each.path for each in host.files if each.opaque_line}


@pytest.mark.parametrize(
    ("caller", "code", "is_opaque"),
    [
        (HOOK, f"sh {PLAIN}", True),
        (HOOK, f'timeout 9 /bin/bash -eu "{PLAIN}" start', True),
        (HOOK, f"bash -o pipefail {PLAIN}", True),
        (HOOK, f"python3 -u {PLAIN}", True),
        (HOOK, f"perl {PLAIN}", True),
        (HOOK, f"awk -f {PLAIN} /proc/net/dev", True),
        (HOOK, f"sh < {PLAIN}", True),
        (HOOK, f"cat {PLAIN} | sh", True),
        (HOOK, f'eval "$(cat {PLAIN})"', True),
        (HOOK, f"FILE={PLAIN}\n. $FILE", True),
        (HOOK, 'for file in /opt/net/*; do sh "$file"; done', True),
        (HOOK, "cd /opt/net\nsh rules", True),
        ("/opt/net/start", "sh $(dirname $0)/rules", True),
        (INTERFACES, f"iface eth0 inet manual\n up sh {PLAIN}", True),
        (INTERFACES, f"iface eth0 inet manual\n post-up . {PLAIN}", True),
        (UNIT, f"ExecStart=/bin/sh {PLAIN}", True),
        (UNIT, f"ExecStart=/bin/sh -c '. {PLAIN}'", True),
        (RULES, f'SUBSYSTEM=="net", RUN+="/bin/sh {PLAIN}"', True),
        (HOOK, f"guile {PLAIN}", True),
        (HOOK, f"ip netns exec blue guile {PLAIN}", True),
        (HOOK, f"timeout 9 mksh < {PLAIN}", True),
        (HOOK, f"/opt/bin/runner --script={PLAIN}", True),
        (INTERFACES, f"iface eth0 inet manual\n post-up yash {PLAIN}", True),
        (UNIT, f"ExecStart=-/usr/bin/guile -s {PLAIN}", True),
        (RULES, f'SUBSYSTEM=="net", RUN+="/usr/bin/jimsh {PLAIN}"', True),
        (HOOK, f"cp {PLAIN} /run/rules", False),
        (HOOK, f"ip -batch {PLAIN}", False),
        (HOOK, f"sysctl -p {PLAIN}", False),
        (HOOK, f"guile /opt/other > {PLAIN}", False),
        (HOOK, f'while read -r port; do iptables -F "$port"; done < {PLAIN}', False),
        (UNIT, f"EnvironmentFile={PLAIN}\nExecStart=/usr/sbin/pimd", False),
        (INTERFACES, f"iface eth0 inet manual\n wpa-conf {PLAIN}", False),
        (HOOK, f"ipset restore < {PLAIN}", False),
        (HOOK, f". /lib/lsb/init-functions\nnft -f {PLAIN}", False),
        (HOOK, f"# sh {PLAIN}", False),
        (UNIT, f"ExecStart=/bin/sh -c 'ipset restore < {PLAIN}'", False),
        (INTERFACES, f"source /etc/network/more/*\niface eth0 inet manual\n up nft -f {PLAIN}", False),
    ],
)
def test_file_without_an_interpreter_line_is_opaque_if_a_command_runs_it(caller, code, is_opaque):
    text = f"{code}\n" if caller in {INTERFACES, UNIT, RULES} else f"#!/bin/sh\n{code}\n"
    host = trace({caller: text, PLAIN: "true\n"}, {PLAIN: CONDITIONAL})

    assert (PLAIN in opaque_files(host)) is is_opaque


@pytest.mark.parametrize(
    ("program", "path", "is_opaque"),
    [
        ("igmpproxy", "/etc/proxy.conf", False),
        ("guile", "/etc/net.scm", True),
        ("sh", "/etc/proxy.conf", True),
    ],
)
def test_file_with_the_suffix_of_settings_is_opaque_only_for_a_known_interpreter(program, path, is_opaque):
    host = trace({UNIT: f"ExecStart=/usr/bin/{program} {path}\n"}, {path: CONDITIONAL})

    assert (path in opaque_files(host)) is is_opaque


@pytest.mark.parametrize(
    ("code", "is_opaque"),
    [
        ("""guile -c '(if (access? "/dev/ib" F_OK) (system "iptables -F"))'""", True),
        ("mksh -c 'if test -e /dev/ib\nthen iptables -F\nfi'", True),
        ("ip vrf exec mgmt ssh peer 'test -e /dev/ib && iptables -F'", True),
        ("/sbin/ip net e blue mksh -c 'test -e /dev/ib && iptables -F'", True),
        ("notify 'the link is up (again)'", False),
    ],
)
def test_code_in_the_argument_of_an_unknown_program_is_opaque(code, is_opaque):
    assert (HOOK in opaque_files(trace({}, {HOOK: f"#!/bin/sh\n{code}\n"}))) is is_opaque


def test_new_call_of_an_unchanged_file_without_an_interpreter_line_is_opaque():
    host = trace({HOOK: SCRIPT, PLAIN: CONDITIONAL}, {HOOK: f"{SCRIPT}sh {PLAIN}\n"})

    assert opaque_files(host) == {PLAIN}


def test_called_executable_without_an_interpreter_line_is_opaque():
    old, new = (disk({HOOK: f"{SCRIPT}{PLAIN}\n"}, version) for version in ("old", "new"))
    new[PLAIN] = DiskFile(CONDITIONAL.encode(), is_executable=True, name=PLAIN)

    assert opaque_files(HostTrace(HostDisks(old, new))) == {PLAIN}


@pytest.mark.parametrize(
    ("path", "old", "new"),
    [
        (SETTINGS, "PORT=1\n", "PORT=2\n"),
        (HELPER, SCRIPT, f"{SCRIPT}iptables -X\n"),
        ("/opt/a.sh", "", CONDITIONAL),
    ],
)
def test_variables_and_recognised_scripts_stay_traced_if_their_name_is_computed(path, old, new):
    host = trace({HOOK: f"{SCRIPT}FILE={path}\n. $FILE\n", path: old}, {path: new})

    assert host.marks
    assert not opaque_files(host)
