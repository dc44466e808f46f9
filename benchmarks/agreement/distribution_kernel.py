"""Run the commands of the README and the guides on the netns backend in a distribution's kernel.

python -m benchmarks.agreement.distribution_kernel [--package FOLDER] [--keep FOLDER] [CASE ...]

The kernel is Debian's user-mode-linux package, which has VLANs and bonds as loadable modules. Install it, or
unpack it with `dpkg-deb -x` and pass the folder. Each case boots the kernel with this host's file system as
its read-only root, no network device and an empty cache, so the harness finds no kernel for virtual time.
The kernel wheel must therefore not be installed.
The guest loads br_netfilter and uses strict reverse path filtering, as many servers do.

The expected verdicts are those of the virtual backend, except where the kernel lacks a feature. Exit code 1
means that a verdict differs. The labs run in real time on one slow CPU, so use an idle host.
"""

import argparse
import compileall
import os
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from _mcast.engine.virtual.cpu_affinity import pinned_to_one_cpu

ROOT = Path(__file__).resolve().parents[2]
TIMEOUT_S = 2400


@dataclass(frozen=True, slots=True)
class Check:
    """A shell command, its expected exit code, and a text that its standard output must contain."""

    command: str
    exit_code: int
    text: str


AS_NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups"
SCENARIOS = (
    "scenarios/vlans/trunk-lacks-vlan.scenario.yaml",
    "scenarios/linux-bridge/one-querier-for-all-vlans.scenario.yaml",
    "scenarios/hosts/bond-changes-over.scenario.yaml",
    "benchmarks/agreement/distribution_kernel.scenario.yaml",
)
CASES = {
    "doctor": [Check("mcast doctor --all", 0, "yes bonding")],
    "scenarios": [Check(f"mcast run --jobs 1 {' '.join(SCENARIOS)}", 0, "PASSED")],
    "unprivileged": [
        Check(f"{AS_NOBODY} mcast run --jobs 1 {SCENARIOS[1]}::each-vlan-by-itself", 0, "PASSED")
    ],
    "readme": [
        Check(
            "mcast diagnose examples/querier/old examples/querier/omping.txt --write-fix fixed",
            1,
            "a switch snoops without a querier",
        ),
        Check("mcast rehearse fixed/mcast-fix.json fixed", 0, "PASSED"),
    ],
    "support-case": [
        Check("mcast diagnose examples/support-case --scenario case.scenario.yaml", 1, "Model: reproduced"),
        # Unlike Debian's amd64 kernel, this kernel lacks the option that access lists need.
        Check("mcast run --jobs 1 case.scenario.yaml", 6, "CONFIG_NF_TABLES_NETDEV"),
    ],
    "querier": [Check("mcast rehearse examples/querier/old examples/querier/new", 0, "broken -> healthy")],
    "mistaken": [
        Check("mcast rehearse examples/querier/old examples/querier/mistaken", 1, "broken -> broken")
    ],
    "rollout": [
        Check("mcast rehearse examples/rollout/running examples/rollout/planned", 1, "Safe procedure")
    ],
    "bond": [Check("mcast rehearse support/layouts/lacp-mikrotik --step 'restart pve1'", 0, "PASSED")],
}

# The kernel itself mounts /dev. This script is the guest's first process, and changes only the guest.
INIT = """\
#!/bin/sh
export PATH={programs}:/usr/sbin:/usr/bin:/sbin:/bin HOME=/tmp XDG_CACHE_HOME=/tmp/cache LANG=C.UTF-8
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mkdir /dev/shm
for folder in /tmp /run /dev/shm; do mount -t tmpfs tmpfs $folder; done
mkdir -p /run/results /run/kernel/lib
mount -t hostfs -o {results} none /run/results

ln -s {modules} /run/kernel/lib/modules
printf '#!/bin/sh\\nexec /sbin/modprobe --dirname /run/kernel "$@"\\n' > /run/modprobe
chmod +x /run/modprobe
echo /run/modprobe > /proc/sys/kernel/modprobe
/run/modprobe br_netfilter
for scope in all default; do echo 1 > /proc/sys/net/ipv4/conf/$scope/rp_filter; done

cd /tmp
ln -s {root}/examples {root}/scenarios {root}/benchmarks .
{commands}
sync
echo o > /proc/sysrq-trigger
sleep 60
"""


def run_in_guest(package: Path, checks: list[Check], results: Path) -> None:
    """Boot the kernel, and store the output and the exit code of each check in ``results``."""
    commands = []
    for number, check in enumerate(checks):
        prefix = f"/run/results/{number}"
        commands.append(
            f"{check.command} < /dev/null > {prefix}.out 2> {prefix}.err; echo $? > {prefix}.code"
        )
    init = results / "init"
    init.write_text(
        INIT.format(
            programs=shlex.quote(str(Path(sys.executable).parent)),
            results=shlex.quote(str(results)),
            modules=shlex.quote(str(package / "usr/lib/uml/modules")),
            root=shlex.quote(str(ROOT)),
            commands="\n".join(commands),
        )
    )
    init.chmod(0o755)
    boot = (
        package / "usr/bin/linux.uml",
        "mem=2G",
        "root=/dev/root",
        "rootfstype=hostfs",
        "ro",
        f"uml_dir={results}",
        "quiet",
        "panic=-1",
        "con=null",
        "con0=null,fd:1",
        f"init={init}",
    )
    with (results / "console").open("w") as console:
        kernel = subprocess.Popen(
            boot, stdin=subprocess.DEVNULL, stdout=console, stderr=subprocess.STDOUT, start_new_session=True
        )
    try:
        # After a timeout, the missing exit codes fail the checks.
        with pinned_to_one_cpu(kernel.pid), suppress(subprocess.TimeoutExpired):
            kernel.wait(TIMEOUT_S)
    finally:
        with suppress(ProcessLookupError):  # the guest's programs are processes of the host
            os.killpg(kernel.pid, signal.SIGKILL)
        kernel.wait()


def find_difference(check: Check, prefix: Path) -> str:
    """Return how the stored result of a check differs from the expected result, or an empty string."""
    if not prefix.with_suffix(".code").exists():
        return f"the command did not finish; the console shows:\n{prefix.with_name('console').read_text()}"
    exit_code = int(prefix.with_suffix(".code").read_text())
    output = prefix.with_suffix(".out").read_text()
    if exit_code == check.exit_code and check.text in " ".join(output.split()):
        return ""
    shown = output or prefix.with_suffix(".err").read_text()
    return f"expected exit code {check.exit_code} and {check.text!r}, but got {exit_code} and:\n{shown}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"one of {', '.join(CASES)}")
    parser.add_argument("--package", type=Path, default=Path("/"), help="the unpacked package")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep the output of the commands")
    arguments = parser.parse_args()
    package = arguments.package.resolve()
    if unknown := sorted(set(arguments.cases) - set(CASES)):
        parser.error(f"unknown case {unknown[0]}")
    if not (package / "usr/bin/linux.uml").exists():
        parser.error("the kernel is missing; install user-mode-linux, or use --package")

    compileall.compile_dir(ROOT / "harness", quiet=1)  # the guest cannot store bytecode
    differences = 0
    with tempfile.TemporaryDirectory(prefix="mcast-distribution-") as temporary:
        parent = (arguments.keep or Path(temporary)).resolve()
        parent.mkdir(parents=True, exist_ok=True)
        for name in arguments.cases or CASES:
            results = Path(tempfile.mkdtemp(prefix=f"{name}-", dir=parent))
            started_s = time.monotonic()
            run_in_guest(package, CASES[name], results)
            print(f"{name} ({time.monotonic() - started_s:.0f} s)")
            for number, check in enumerate(CASES[name]):
                difference = find_difference(check, results / str(number))
                print(f"  {check.command}: {difference or 'as expected'}", flush=True)
                differences += bool(difference)
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())
