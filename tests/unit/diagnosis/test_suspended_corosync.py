"""The output of ps distinguishes a suspended corosync from one that runs."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.ingest.outputs.read import read

AUX_HEADER = "USER         PID %CPU %MEM    VSZ   RSS TTY      STAT START   TIME COMMAND\n"
AUX_ROW = "root         811  0.3  0.2 180976 68008 ?        {} 20:27   0:00 {}\n"
SELECTED = "    PID STAT WCHAN                COMMAND\n    811 {} corosync\n"


def faults(text):
    return [cause for cause in diagnose(read(text, host="n3").facts) if cause.kind.fault]


@pytest.mark.parametrize(
    ("text", "remedy"),
    [
        (AUX_HEADER + AUX_ROW.format("TLsl", "/usr/sbin/corosync -f"), "-CONT"),
        (AUX_ROW.format("Tl  ", "corosync -f") + AUX_ROW.format("S+  ", "grep corosync"), "-CONT"),
        (SELECTED.format("Tl   do_signal_stop      "), "-CONT"),
        (SELECTED.format("tl   ptrace_stop         "), "debugger"),
        (SELECTED.format("Sl   do_freezer_trap     "), "thaw"),
    ],
)
def test_suspended_process_is_the_probable_cause(text, remedy):
    (cause,) = faults(text)
    assert (cause.key, cause.certainty, cause.location) == ("corosync-suspended", "probable", "n3")
    assert remedy in cause.kind.remedy


@pytest.mark.parametrize(
    "text",
    [
        SELECTED.format("SLsl ep_poll             "),
        AUX_ROW.format("SLsl", "/usr/sbin/corosync -f") + AUX_ROW.format("T   ", "vi corosync.conf"),
    ],
)
def test_running_process_raises_no_alarm(text):
    reading = read(text)
    assert (faults(text), reading.gaps, reading.unknown) == ([], (), ())


@pytest.mark.parametrize("program", ["/usr/bin/pmxcfs", "corosync -f"])
def test_other_suspended_daemon_or_second_instance_is_unexplained(program):
    text = AUX_HEADER + AUX_ROW.format("SLsl", "corosync -f") + AUX_ROW.format("Tsl ", program)
    assert (faults(text), [gap.at.line for gap in read(text).gaps]) == ([], [3])
