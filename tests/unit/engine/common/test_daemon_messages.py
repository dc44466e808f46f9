"""The attribution of messages to the daemons that share a node's output."""

import pytest

from _mcast.engine.common.daemon_messages import DaemonMessages

OUTPUT = """\
Jan 01 00:00:00.110 error   [MAIN  ] from corosync
corosync-qdevice: from the device
sbd[8]:    cluster:  warning: set_servant_health: from SBD
sbd[8]:    error: sbd_memlock: Unable to lock ourselves into memory: Operation not permitted (1)
sbd[7]:       pcmk:   notice: servant_pcmk: Monitoring Pacemaker health
sbd failed; please check the logs.
pacemaker-based[6]:  crit: from Pacemaker
pacemakerd[5]:  notice: Shutting down Pacemaker
votequorum: quorate=yes votes=1 expected=2
10.77.0.2 : unicast, xmt/rcv/%loss = 90/39/57%
corosync-qdevice: exited status=1
"""


@pytest.mark.parametrize(
    ("program", "more", "reason"),
    [
        ("corosync", "", "from corosync"),
        ("corosync-qdevice", "", "from the device"),
        ("corosync-qnetd", "Jan 01 00:00:44 error   from the server", "from the server"),
        ("sbd", "", "set_servant_health: from SBD"),
        ("pacemakerd", "", "from Pacemaker"),
    ],
)
def test_reason_is_the_last_serious_message_of_the_same_daemon(program, more, reason):
    messages = DaemonMessages()
    for line in (OUTPUT + more).splitlines():
        messages.feed(line)
    assert messages.reason_of(program) == reason
