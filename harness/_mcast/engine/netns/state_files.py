"""Record the kernel state of the hosts whose state the plan does not know."""

from _mcast.errors import reporting_write_errors
from _mcast.plan.types.model import Plan
from ..common.base import Options
from ..common.inspection import inspected_hosts, state_file
from .linux.namespaces import Enter


def record_host_states(plan: Plan, options: Options, enter_host: Enter) -> None:
    """Write one file per host to the run folder, if the run has an inspector. Raises HostError."""
    if options.inspector is None:
        return
    for host in inspected_hosts(plan):
        with enter_host(host):
            text = options.inspector.list_state(host)
        file = state_file(options.folder, host)
        with reporting_write_errors(file):
            file.write_text(text, encoding="utf-8", errors="replace")
