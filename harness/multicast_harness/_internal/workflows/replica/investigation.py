"""Build a replica from the collected state of a cluster's hosts, and run the experiments on it."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.engine.runner import backends
from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.ingest.bundles import Inputs
from multicast_harness._internal.workflows.replica.application import Application
from multicast_harness._internal.workflows.replica.experiments import Experiments, Findings
from multicast_harness._internal.workflows.replica.kernel_state.hosts import Snapshots
from multicast_harness._internal.workflows.replica.kernel_state.model import HostState
from multicast_harness._internal.workflows.replica.omissions import relevant_omissions
from multicast_harness._internal.workflows.replica.replica import Replica
from multicast_harness._internal.workflows.replica.trial_lab import StalledError, TrialLab
from multicast_harness._internal.workflows.replica.wiring import querier_addresses, wire

_SOURCE = "replica"


class NoReplicaError(HarnessError):
    """Raised when the input does not describe hosts that exchange traffic."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Investigation:
    """A replica that has been torn down, and the findings from it."""

    replica: Replica
    findings: Findings
    backend: str
    is_interrupted: bool = False

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The differences between the replica and the real network."""
        stand_ins = (
            AssumptionCode.REPLICA_STAND_IN.assumption(file=_SOURCE, reason=reason)
            for reason in _stand_ins(self.replica)
        )
        return (*stand_ins, *(entry for host in self.replica.hosts.values() for entry in host.assumptions))

    @property
    def omissions(self) -> list[Assumption]:
        """The state that the replica lacks, and that may affect the traffic after the fix."""
        found = []
        for host in self.replica.hosts.values():
            found += relevant_omissions(host, self.replica.application, self.findings.culprits)
        return found


def investigate(
    inputs: Inputs,
    find_application: Callable[[Sequence[HostState]], Application | None],
    on_progress: Callable[[str], None],
    *,
    search: bool = True,
) -> Investigation:
    """Restore the hosts, and search for the cause of any fault that they show.

    Without ``search``, only observe the replica. After Ctrl-C, return the findings so far. Raises HostError
    if this host cannot run labs, and HarnessError if the hosts cannot be restored.
    """
    backend = backends.first_available((backends.VIRTUAL, backends.DEFAULT))
    on_progress("restoring the hosts in a replica")
    snapshots = Snapshots(inputs)
    application = find_application(snapshots.states)
    if application is None:
        raise NoReplicaError("the archives do not describe two hosts of one cluster or multicast flow")
    addresses = {name: tuple(known.values()) for name, known in application.addresses.items()}
    recorded = snapshots.compare(addresses, application.model)
    hosts = [host.state for host in recorded]
    suspects = [suspect for host in recorded for suspect in host.suspects] if search else []
    with closing(TrialLab(backend, len(hosts))) as lab:
        replica = Replica(lab.run, hosts, wire(hosts, application.addresses), application)
        experiments = Experiments(replica, suspects, on_progress)
        try:
            _experiment(replica, experiments)
        except KeyboardInterrupt:
            return Investigation(
                replica=replica, findings=experiments.findings, backend=backend, is_interrupted=True
            )
    return Investigation(replica=replica, findings=experiments.findings, backend=backend)


def _experiment(replica: Replica, experiments: Experiments) -> None:
    """Run the experiments on plain switches. If multicast works there, try switches that snoop."""
    paths = replica.application.paths
    replica.restore()
    try:
        experiments.run(paths)
    except StalledError:
        # For example, kronosnet retries without a pause if a "prohibit" route rejects a packet.
        replica.use_only_probes("stopped virtual time by computing without a pause")
        experiments.run(paths)
    if not experiments.findings.is_faulty:
        replica.queriers = querier_addresses(list(replica.hosts.values()), paths, replica.wiring)
        if replica.queriers and replica.lost((), paths):
            replica.use_only_probes("does not notice the loss of multicast while it is idle")
            experiments.run(paths)
        else:
            replica.queriers = {}


def _stand_ins(replica: Replica) -> Iterator[str]:
    application, wiring = replica.application, replica.wiring
    if replica.queriers:
        yield "the real switches are assumed to snoop, with a querier; the replica is healthy otherwise"
    else:
        yield "the hosts are connected to switches that forward every frame, instead of the real switches"
    for name in application.stand_ins.values():
        addresses = ", ".join(map(str, application.addresses[name].values()))
        yield (
            f"there is no archive from {name}, so a host with default settings and {addresses} stands in for "
            f"it, with the VLAN, MTU and corosync files of {application.model}"
        )
    if replica.first_sender:
        yield (
            f"{replica.first_sender} is assumed to have sent first, with empty neighbour and connection "
            "tables; the fault does not appear otherwise"
        )
    if wiring.router is not None:
        yield "a router without any filter connects the subnets, instead of the real gateways"
    for host, adapter in wiring.looping:
        yield f"{adapter} of {host} is not connected, because its bridge would form a loop"
    if application.daemon is not None and replica.daemon is None:
        yield (
            f"{application.name} {replica.why_no_daemon}, so probes with its addresses and ports "
            "stand in for it, and its configuration is not tested"
        )
    elif replica.daemon is not None and len(application.daemon_hosts) < len(application.addresses):
        names = ", ".join(application.daemon_hosts)
        yield f"all paths are probed, but {application.name} runs only on {names}"
    if application.cluster is not None and (
        absent := len(application.cluster.nodes) - len(application.addresses)
    ):
        yield f"{absent} of the cluster's {len(application.cluster.nodes)} nodes are missing from the replica"
