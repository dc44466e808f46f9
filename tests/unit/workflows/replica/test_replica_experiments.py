"""The decisions of the experiments, on a simulated lab in which each fault drops the probes of one path."""

from dataclasses import replace
from ipaddress import ip_address
from itertools import permutations

from multicast_harness._internal.engine.netns.replica.daemon_logs import CorosyncCheck
from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.engine.netns.replica.trial import Observation
from multicast_harness._internal.site.linux_commands import command
from multicast_harness._internal.workflows.replica.application import Application
from multicast_harness._internal.workflows.replica.experiments import Experiments
from multicast_harness._internal.workflows.replica.kernel_state.model import (
    Change,
    HostState,
    StateClass,
    Step,
    Suspect,
)
from multicast_harness._internal.workflows.replica.replica import Replica
from multicast_harness._internal.workflows.replica.wiring import wire

ADDRESSES = {f"n{number}": ip_address(f"10.0.0.{number}") for number in (1, 2, 3)}
PATHS = {
    (sender, receiver): Path(
        sender=sender,
        receiver=receiver,
        source=ADDRESSES[sender],
        destination=ADDRESSES[receiver],
        receiver_address=ADDRESSES[receiver],
    )
    for sender, receiver in permutations(ADDRESSES, 2)
}
APPLICATION = Application(
    name="corosync",
    addresses={name: {0: address} for name, address in ADDRESSES.items()},
    paths=tuple(PATHS.values()),
    daemon=CorosyncCheck(node_ids={}, links=(), stable_s=1.0),
    daemon_hosts=tuple(ADDRESSES),
)


def make_replica(run, steps=(), documents={}):  # noqa: B006  not modified
    hosts = [HostState(name=name, steps=steps, documents=documents) for name in ADDRESSES]
    replica = Replica(run, hosts, wire(hosts, APPLICATION.addresses), APPLICATION)
    replica.daemon = APPLICATION.daemon
    return replica


def experiment(faults, *, tolerated=(), only_if_first=(), escapes_together=False, without_suspect=()):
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

    reset = Change(commands=(command("reset"),))
    suspects = [
        Suspect(host=host, state_class=StateClass.ROUTE, text="", quote="", file="", line=0, reset=reset)
        for host in ADDRESSES
        if host not in without_suspect
    ]
    replica = make_replica(lambda trial: list(run(trial)))
    experiments = Experiments(replica, suspects, lambda _: None)
    experiments.run(APPLICATION.paths)
    return replica, experiments.findings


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


def test_healthy_replica_keeps_the_usual_order():
    replica, findings = experiment({})
    assert (replica.first_sender, findings.is_faulty) == ("", False)


def test_undo_commands_run_in_reverse_order():
    trials = []
    observation = Observation(restore_errors={}, stage_errors=(), is_healthy=True)
    replica = make_replica(lambda trial: trials.append(trial) or [observation])
    replica.apply_and_undo([("n1", Change(undo=(command(word),))) for word in ("first", "second")], ())
    assert trials[0].stages[-1].commands == {"n1": [command("second"), command("first")]}


def test_rule_set_that_keeps_failing_is_left_out_with_an_assumption():
    healthy = Observation(restore_errors={}, stage_errors=(), is_healthy=True)

    def reject_first_line(trial):
        loader = trial.hosts[0].commands[-1]
        lines = [number for number, line in enumerate(loader.input.split("\n"), 1) if line]
        errors = {("n1", 1): f"ipset: Error in line {lines[0]}: unknown type"} if lines else {}
        return [replace(healthy, restore_errors=errors)]

    step = Step(command=command("ipset", "restore"), document="sets", file="ipset.txt")
    sets = "".join(f"create set{number} hash:new\n" for number in range(30))
    replica = make_replica(reject_first_line, (step,), {"sets": sets})
    replica.restore()
    assert step not in replica.hosts["n1"].steps
    assert replica.hosts["n1"].assumptions[-1].text == "ipset restore"
