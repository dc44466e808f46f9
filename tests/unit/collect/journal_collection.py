"""Collect a given journal."""

import re
from datetime import UTC, datetime
from types import SimpleNamespace

from _mcast_site.collect.logs import LogLimits, collect_logs

NOW = datetime(2025, 3, 11, 9, tzinfo=UTC)
LOG = """\
2025-03-10T02:10:00+00:00 n1 tuner[3]: baseline
2025-03-10T12:00:00+00:00 n1 NetworkManager[5]: <info> lease renewed
2025-03-10T12:00:00+00:00 n1 pvedaemon[6]: <root@pam> successful auth for user 'monitor@pve'
2025-03-10T12:00:00+00:00 n1 tuner[3]: distant
2025-03-11T02:13:00+00:00 n1 sudo[4]: root : PWD=/root ; USER=root ; COMMAND=/usr/bin/tool hunter2
2025-03-11T02:14:00+00:00 n1 corosync[7]:   [KNET  ] link: host: 2 link: 0 is down
2025-03-11T02:16:00+00:00 n1 tuner[3]: afterwards
"""


def answer(request, log):
    """Answer like the agent of a node whose journal and syslog file both contain ``log``."""
    lines, arguments = log.splitlines(keepends=True), request.get("arguments", ())
    for name, _, value in (argument.partition("=") for argument in arguments):
        if name in {"--since", "--until"}:
            limit = datetime.fromtimestamp(int(value[1:]), UTC).isoformat()
            lines = [line for line in lines if (line >= limit) == (name == "--since")]
    if matches := [argument.partition("=")[2] for argument in arguments if argument[0] in "S_"]:
        lines = [line for line in lines if line.split()[2].partition("[")[0] in matches]
    lines = [line for line in lines if re.search(request.get("keep") or "^$^", line)]
    return {"status": "ok", "code": 0, "text": "".join(reversed(lines) if arguments else lines)}


def collect(log, *, has_journal):
    node = SimpleNamespace(
        time=NOW, has_persistent_journal=has_journal, has_volatile_journal=False, corosync_values=lambda _: []
    )
    limits = LogLimits(period_s=7 * 86400, max_bytes=10000)
    items = collect_logs(lambda requests: [answer(request, log) for request in requests], node, limits)
    return {item.path: item.text for item in items}
