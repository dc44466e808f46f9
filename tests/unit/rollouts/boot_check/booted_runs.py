"""Stand-ins for the disks and the run of a booted cluster. Only its second host differs between the boots."""

from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

from _mcast.analysis.observations.boots import BootError
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.assessment import NeedResult
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.rollouts.boot_check import scripts
from _mcast_site.rollouts.boot_check.disks import DiskFile, HostDisks
from _mcast_site.rollouts.boot_check.measurement import BootMeasurement
from _mcast_site.rollouts.boot_check.scenario import Period
from support.changes.booted_changes import RULES, write_cluster

OLD, RELOADED, REBOOTED, _ = BootStage
INTERFACES, RC_LOCAL, SCRIPT = "/etc/network/interfaces", "/etc/rc.local", "#!/bin/sh\n"
PERIODS = {stage: Period(100 * n, 100 * n + 50, 100 * n + 90) for n, stage in enumerate(BootStage)}


def read_cluster(folder, old=None, new=None):
    """Return the sites and the states of a cluster without a firewall. NEW has the files of OLD too."""
    old = {RULES: None} | (old or {})
    sites = read_snapshots(
        write_cluster(folder / "old", old), write_cluster(folder / "new", old | (new or {}))
    )
    return sites, Cablings(sites).versions.states


@cache
def plain_cluster():
    with TemporaryDirectory() as folder:
        return read_cluster(Path(folder))


def disk_file(name, text):
    """Return a file of the input. A path is the target of a link, and a script is executable."""
    if isinstance(text, DiskFile):
        return text
    is_script = str(text).startswith("#!")
    return DiskFile(
        str(text).encode(), is_script, isinstance(text, Path), name, 0o755 if is_script else 0o644
    )


def host_disks(old, new):
    """Return the files of a host, whose names are their paths. In ``new``, None removes a file."""
    old = {INTERFACES: "iface eth0 inet manual\n"} | old
    versions = (files.items() for files in (old, old | new))
    return HostDisks(*({path: disk_file(path, text) for path, text in files if text} for files in versions))


def need(state, name="ssh", **fields):
    return state and NeedResult(name=name, title=name, health=Health(state), **fields)


def boot_error(boot, *messages, unit="rc-local.service", kind="hook", after_s=0):
    at_s = PERIODS[OLD if boot == 1 else REBOOTED].start_s + after_s
    return BootError(at_s=at_s, host="n2", boot=boot, kind=kind, unit=unit, messages=messages)


class BootedRun(BootMeasurement):
    """A run in which the hosts read all files except the ``unread`` ones, and list some further ``lines``.

    ``broken`` holds the broken need of each stage.
    """

    def __init__(self, host=None, *, broken=None, errors=(), lines=((), ()), unread=(), states=None):
        self.sites, (old, new) = plain_cluster()[0], states or plain_cluster()[1]
        disks = {"n1": HostDisks({}, {}), "n2": host or host_disks({}, {})}
        self.scenario = SimpleNamespace(
            old=old, new=new, disks=disks, periods=PERIODS, changes_switches=False
        )
        vars(self.scenario).update(traces={}, fabric={}, image="", probes=SimpleNamespace(names={}))
        self.scenario.network = SimpleNamespace(assumptions=())
        read = [scripts.READ + path for path, _ in disks["n2"].files() if path not in unread]
        self.executions = []
        for stage, listed in zip((OLD, REBOOTED), lines, strict=True):
            self.add_execution("n1", scripts.INSPECT, stage, [f"{scripts.INTERFACE}lo up"])
            self.add_execution("n2", scripts.INSPECT, stage, [*read, *listed])
        programs, plan = SimpleNamespace(executions=self.executions), SimpleNamespace(assumptions=[])
        self.history = SimpleNamespace(boot_errors=errors, programs=programs, plan=plan)
        self.needs = {
            stage: {name: need("healthy", name) for name in ("quorum", "ssh")} for stage in BootStage
        }
        for stage, name in (broken or {}).items():
            self.needs[stage][name] = need("broken", name, reason="measured")

    def add_execution(self, host, program, stage, lines=(), status=0):
        started = SimpleNamespace(at_s=PERIODS[stage].check_s, program=program, host=host)
        exited = None if status is None else SimpleNamespace(status=status)
        output = [SimpleNamespace(text=line) for line in lines]
        self.executions.append(SimpleNamespace(started=started, exited=exited, lines=output))

    def health(self, stage):
        return SimpleNamespace(symptom=None)
