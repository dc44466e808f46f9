"""The decisions of the experiments, on a simulated lab in which each fault drops the probes of one path."""

from dataclasses import replace
from ipaddress import ip_interface, ip_network

import pytest

from _mcast.config.linux_commands import command
from _mcast.engine.netns.replica.trial import Observation
from _mcast_site.replica.daemons import Keepalived
from _mcast_site.replica.experiments import CauseSearch, Findings
from _mcast_site.replica.kernel_state.model import (
    DeviceChange,
    HostState,
    RecordedInterface,
    RestoreStep,
    StateClass,
    Suspect,
)
from _mcast_site.replica.network import ReplicaNetwork
from _mcast_site.replica.side_effects import other_paths, unchecked_traffic
from _mcast_site.replica.site_replica import SiteReplica
from _mcast_site.replica.trials import Trials
from tests.unit.replica.cluster_paths import ADDRESSES, APPLICATION, PATHS


def make_replica(run, **state):
    hosts = {}
    for name, address in ADDRESSES.items():
        adapter = RecordedInterface(name="eth0", addresses=(ip_interface((address, 24)),))
        hosts[name] = HostState(name=name, interfaces=(adapter,), **state)
    network = ReplicaNetwork(list(hosts.values()), APPLICATION, None)
    trials = Trials(run, SiteReplica(hosts=hosts, application=APPLICATION, network=network))
    trials.keepalived = APPLICATION.keepalived
    return trials


def search(trials, suspects, working=()):
    daemon, findings = Keepalived(trials), Findings()
    daemon.working = frozenset(PATHS[pair] for pair in working)
    CauseSearch(trials, daemon, suspects, findings=findings, on_progress=lambda _: None).run()
    return findings


def experiment(
    faults, *, tolerated=(), only_if_first=(), escapes_together=False, without_suspect=(), working=()
):
    """Return the replica and its findings. ``faults`` maps each faulty sender to the peer that it loses."""

    def run(trial):
        active = {host for host in faults if host not in only_if_first or host == trial.first_sender}
        if escapes_together and trial.daemon and not trial.first_sender:
            active = set()
        for stage in trial.stages:
            for host, commands in stage.commands.items():
                active -= {host} if command("reset") in commands else set()
            lost = frozenset(PATHS[host, faults[host]] for host in active).intersection(trial.paths)
            is_healthy = active <= set(tolerated) if trial.daemon else not lost
            if stage.limit_s:
                yield Observation(restore_errors={}, stage_errors=(), lost=lost, is_healthy=is_healthy)

    reset = DeviceChange(commands=(command("reset"),))
    suspects = [
        Suspect(host=host, state_class=StateClass.ROUTE, text="", quote="", file="", line=0, reset=reset)
        for host in ADDRESSES
        if host not in without_suspect
    ]
    replica = make_replica(lambda trial: list(run(trial)))
    return replica, search(replica, suspects, working)


def summarise(findings):
    return [cause.host for cause in findings.causes], [host for host, _ in findings.changes]


def test_fix_also_repairs_loss_that_the_daemon_tolerates():
    _, findings = experiment({"n3": "n1", "n2": "n1"}, tolerated=["n2"])
    assert summarise(findings) == (["n3"], ["n3", "n2"])
    assert findings.is_verified


def test_fix_is_not_verified_while_unexplained_loss_remains():
    _, findings = experiment({"n3": "n1", "n2": "n1"}, tolerated=["n2"], without_suspect=["n2"])
    assert summarise(findings) == (["n3"], ["n3"])
    assert not findings.is_verified
    assert findings.doubts == ["after these commands, the replica still loses probes from n2 to n1"]


def test_fault_that_needs_a_certain_first_sender_is_reproduced():
    replica, findings = experiment({"n2": "n1"}, only_if_first=["n2"])
    assert (replica.first_sender, findings.daemon_fails) == ("n2", True)
    assert summarise(findings) == (["n2"], ["n2"])


def test_fix_covers_a_second_fault_that_needs_a_certain_first_sender():
    replica, findings = experiment({"n3": "n1", "n2": "n1"}, only_if_first=["n2"])
    assert summarise(findings) == (["n3"], ["n3", "n2"])
    assert (replica.first_sender, findings.is_verified) == ("", True)


def test_sender_of_lost_probes_is_tried_first_if_the_daemon_escapes_the_fault():
    replica, findings = experiment({"n2": "n1"}, escapes_together=True)
    assert (replica.first_sender, findings.daemon_fails) == ("n2", True)


def test_loss_on_a_path_that_works_in_the_real_cluster_is_not_a_cause():
    _, findings = experiment({"n3": "n1", "n2": "n1"}, tolerated=["n2"], working=[("n2", "n1")])
    assert ([cause.host for cause in findings.causes], [each.host for each in findings.latent]) == (
        ["n3"],
        ["n2"],
    )


@pytest.mark.parametrize("has_narrow_repair", [True, False])
def test_fix_must_keep_the_other_routes(has_narrow_repair):
    wide, narrow = DeviceChange(commands=(command("wide"),)), DeviceChange(commands=(command("narrow"),))

    def run(trial):
        done = []
        for stage in trial.stages:
            done += stage.commands.get("n1", ())
            lost = frozenset() if done else frozenset({PATHS["n1", "n2"]}).intersection(trial.paths)
            looked_up = () if command("wide") in done else trial.hosts[0].lookups
            routes = {("n1", address): "tun0" for address in looked_up}
            if stage.limit_s:
                yield Observation(
                    restore_errors={}, stage_errors=(), lost=lost, routes=routes, is_healthy=not lost
                )

    repairs = (lambda _: [wide, narrow]) if has_narrow_repair else None
    details = {"text": "", "quote": "", "file": "", "line": 0}
    suspect = Suspect(host="n1", state_class=StateClass.RULE, reset=wide, repairs=repairs, **details)
    trials = make_replica(lambda trial: list(run(trial)), destinations=(ip_network("100.64.0.0/10"),))
    findings = search(trials, [suspect])
    assert (findings.repairs, findings.is_verified) == (
        [narrow if has_narrow_repair else wide],
        has_narrow_repair,
    )


@pytest.mark.parametrize(("loses_probes", "causes"), [(True, ["n1"]), (False, ["n2"])])
def test_queue_that_only_slows_the_daemon_is_a_cause_only_without_another_cause(loses_probes, causes):
    def run(trial):
        broken = {"n1", "n2"} if loses_probes else {"n2"}
        for stage in trial.stages:
            broken -= stage.commands.keys()
            lost = frozenset({PATHS["n1", "n3"]} if "n1" in broken else ()).intersection(trial.paths)
            if stage.limit_s:
                is_healthy = not (broken if trial.daemon else lost)
                yield Observation(restore_errors={}, stage_errors=(), lost=lost, is_healthy=is_healthy)

    details = {
        "text": "",
        "quote": "",
        "file": "",
        "line": 0,
        "reset": DeviceChange(commands=(command("reset"),)),
    }
    suspects = [
        Suspect(host="n1", state_class=StateClass.ROUTE, **details),
        Suspect(host="n2", state_class=StateClass.QUEUE, **details),
    ]
    findings = search(make_replica(lambda trial: list(run(trial))), suspects)
    assert summarise(findings) == (causes, ["n1", "n2"] if loses_probes else ["n2"])


def test_healthy_replica_keeps_the_usual_order():
    replica, findings = experiment({})
    assert (replica.first_sender, findings.is_faulty) == ("", False)


def test_undo_commands_run_in_reverse_order():
    trials = []
    observation = Observation(restore_errors={}, stage_errors=(), is_healthy=True)
    replica = make_replica(lambda trial: trials.append(trial) or [observation])
    replica.apply_and_undo([("n1", DeviceChange(undo=(command(word),))) for word in ("first", "second")], ())
    assert trials[0].stages[-1].commands == {"n1": [command("second"), command("first")]}


def test_rule_set_that_keeps_failing_is_left_out_with_an_assumption():
    healthy = Observation(restore_errors={}, stage_errors=(), is_healthy=True)

    def reject_first_line(trial):
        loader = (command("ip"), *trial.hosts[0].commands)[-1]
        lines = [number for number, line in enumerate(loader.input.split("\n"), 1) if line]
        errors = {("n1", 0): f"ipset: Error in line {lines[0]}: unknown type"} if lines else {}
        return [replace(healthy, restore_errors=errors)]

    step = RestoreStep(command=command("ipset", "restore"), document="sets", file="ipset.txt")
    sets = "".join(f"create set{number} hash:new\n" for number in range(30))
    replica = make_replica(reject_first_line, steps=(step,), documents={"sets": sets})
    replica.restore()
    assert step not in replica.hosts["n1"].steps
    assert replica.hosts["n1"].assumptions[-1].text == "ipset restore"


def site_with_subnets(host_count, subnet_count, **state):
    hosts = {}
    for number in range(1, host_count + 1):
        addresses = tuple(ip_interface(f"10.1.{subnet}.{number}/24") for subnet in range(subnet_count))
        adapter = RecordedInterface(name="eth1", addresses=addresses)
        hosts[f"n{number}"] = HostState(name=f"n{number}", interfaces=(adapter,), **state)
    return hosts


def test_other_traffic_of_a_small_site_is_tested_in_both_directions():
    hosts = site_with_subnets(3, 2)
    assert len(set(other_paths(hosts, APPLICATION))) == 12
    assert not list(unchecked_traffic(hosts, APPLICATION))


def test_sample_of_a_large_site_covers_every_address_and_is_reported():
    hosts = site_with_subnets(16, 10)
    paths = other_paths(hosts, APPLICATION)
    assert len({path.source for path in paths}) == len({path.destination for path in paths}) == 160
    assert len(list(unchecked_traffic(hosts, APPLICATION))) == 1


def test_routes_beyond_the_limit_are_reported_for_each_host():
    hosts = site_with_subnets(2, 1, destinations=tuple(ip_network("100.64.0.0/15").subnets(new_prefix=24)))
    assert len(list(unchecked_traffic(hosts, APPLICATION))) == 2
