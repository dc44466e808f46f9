"""``.ci/set-up`` on a system that lacks everything: the programs in its path only note what is asked."""

import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
WRAPPERS = ROOT / ".ci" / "no-services"
REAL = ("bash", "dirname", "env", "ln", "mkdir")
APT_GET = """#!/usr/bin/env bash
echo "apt-get $*" >>"$NOTES"
if [ -n "${INTERRUPT:-}" ] && [ "$1" != update ]; then kill -INT 0; fi
"""
DPKG = """#!/bin/sh
echo "dpkg $* with $(command -v deb-systemd-helper)" >>"$NOTES"
"""
INTERPRETER = """#!/usr/bin/env bash
echo "python3 $1 $2" >>"$NOTES"
if [[ $2 == *realpath* ]]; then echo "$BIN/interpreter"; fi
if [ "$2" = venv ]; then mkdir -p "$4/bin"; ln -s "$BIN/interpreter" "$4/bin/python"; fi
"""


def set_up(folder, python, user, *options, **variables):
    """Run it as a user of this number; return how it ended, and what it ran."""
    programs = folder / "bin"
    programs.mkdir()
    for name in REAL:
        found = subprocess.run(("which", name), capture_output=True, text=True, check=True).stdout.strip()
        (programs / name).symlink_to(found)
    for name, text in (
        ("apt-get", APT_GET),
        ("dpkg", DPKG),
        ("interpreter", INTERPRETER),
        ("id", f"#!/usr/bin/env bash\necho {user}\n"),
    ):
        (programs / name).write_text(text, encoding="utf-8")
        (programs / name).chmod(0o755)
    notes = folder / "notes"
    notes.touch()
    ran = subprocess.run(
        (ROOT / ".ci" / "set-up", python, folder / "venv", *options),
        env={"PATH": str(programs), "BIN": str(programs), "NOTES": str(notes), **variables},
        start_new_session=True,
        capture_output=True,
        text=True,
        check=False,
    )
    return ran, notes.read_text(encoding="utf-8").splitlines()


def test_root_installs_the_system_packages(tmp_path):
    ran, notes = set_up(tmp_path, "interpreter", user=0)
    assert (ran.returncode, ran.stderr) == (0, "")
    update, installation = (note for note in notes if note.startswith("apt-get"))
    assert update == "apt-get update -qq"
    assert "nftables" in installation.split()
    assert notes[-2:] == ["python3 -m pip", "python3 -m compileall"]


def test_packages_are_listed_and_installed_without_their_services(tmp_path):
    ran, notes = set_up(tmp_path, "interpreter", user=0)
    listed = [line.rpartition(": ")[2] for line in ran.stdout.splitlines() if "these packages" in line]
    installations = [note for note in notes if " install " in note]
    assert listed == [note.partition("--no-install-recommends ")[2] for note in installations]
    assert "mininet" in listed[-1].split()
    assert ("corosync" in listed[-1].split()) != Path("/usr/sbin/corosync").exists()
    assert all(f"DPkg::Path={WRAPPERS}:" in note for note in installations)


def test_set_up_for_the_scenarios_leaves_out_the_packages_of_the_tests(tmp_path):
    ran, notes = set_up(tmp_path, "interpreter", 0, "--scenarios")
    packages = set(next(note for note in notes if " install " in note).split())
    assert ran.returncode == 0
    assert {"mininet", "iptables", "ssmping"} <= packages
    assert packages.isdisjoint({"openssh-client", "skopeo", "corosync-qnetd"})


def test_ctrl_c_configures_unpacked_packages_without_services_and_stops(tmp_path):
    ran, notes = set_up(tmp_path, "interpreter", user=0, INTERRUPT="yes")
    assert ran.returncode == 130
    assert " install " in notes[-2]
    assert notes[-1] == f"dpkg --configure --pending with {WRAPPERS}/deb-systemd-helper"


def test_an_ordinary_user_installs_nothing_and_gets_the_command(tmp_path):
    ran, notes = set_up(tmp_path, "interpreter", user=1000)
    assert ran.returncode == 0
    assert not [note for note in notes if note.startswith("apt-get")]
    assert "; fix: sudo .ci/install mininet\n" in ran.stderr


@pytest.mark.parametrize("python", ["python3", "/bin/false"], ids=["missing", "too old"])
def test_unusable_python_is_reported_before_any_installation(tmp_path, python):
    ran, notes = set_up(tmp_path, python, user=0)
    assert ran.returncode == 1
    assert ran.stderr.startswith(f"set-up: {python} is missing or older than Python 3.15; fix: ")
    assert notes == []


@pytest.mark.parametrize(
    ("command", "passed_on"),
    [
        ("update-rc.d ssdp defaults", "ssdp defaults-disabled"),
        ("update-rc.d ssdp defaults 19 21", "ssdp defaults-disabled"),
        ("update-rc.d -f ssdp defaults", "-f ssdp defaults-disabled"),
        ("update-rc.d ssdp start 20 2 3 4 5 .", "ssdp defaults-disabled"),
        ("update-rc.d ssdp stop 20 0 1 6 .", "ssdp defaults-disabled"),
        ("update-rc.d ssdp enable", None),
        ("update-rc.d -f ssdp enable 2", None),
        ("update-rc.d ssdp disable", "ssdp disable"),
        ("update-rc.d -f ssdp remove", "-f ssdp remove"),
        ("deb-systemd-helper enable ssdp.service", "update-state ssdp.service"),
        ("deb-systemd-helper --user reenable ssdp.service", "--user update-state ssdp.service"),
        ("deb-systemd-helper --quiet was-enabled ssdp.service", "--quiet was-enabled ssdp.service"),
        ("deb-systemd-invoke start ssdp.service", None),
        ("invoke-rc.d ssdp start", None),
    ],
)
def test_wrappers_pass_on_no_call_that_enables_or_starts_a_service(tmp_path, command, passed_on):
    name, *arguments = command.split()
    fake = tmp_path / "fake"
    fake.write_text('#!/bin/sh\necho "$*"\n', encoding="utf-8")
    fake.chmod(0o755)
    script = re.sub(r"/usr/s?bin/\S+", str(fake), (WRAPPERS / name).read_text(encoding="utf-8"))
    ran = subprocess.run(
        ("/bin/sh", "-c", script, name, *arguments),
        env={"PATH": str(tmp_path)},
        capture_output=True,
        text=True,
        check=True,
    )
    assert ran.stdout.splitlines() == ([] if passed_on is None else [passed_on])
