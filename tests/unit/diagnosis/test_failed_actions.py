"""The cause of a stopped resource includes the node and the reason of its failed action."""

import pytest

from multicast_harness import diagnose_case

STATUS = (
    "Cluster Summary:\n  * Stack: corosync\n  * Current DC: a (version 2.1.5) - partition with quorum\n"
    "  * 2 nodes configured\n  * 1 resource instance configured\n\nNode List:\n  * Online: [ a b ]\n\n"
    "Full List of Resources:\n  * db\t(ocf:heartbeat:pgsql):\t Stopped\n\nFailed Resource Actions:\n  * {}\n"
)
XML = (
    '<pacemaker-result api-version="2.25">\n<summary>\n<current_dc present="true" with_quorum="true"/>\n'
    '</summary>\n<nodes>\n<node name="a" online="true" type="member"/>\n'
    '<node name="b" online="true" type="member"/>\n</nodes>\n<resource id="db" role="Stopped"/>\n'
    '<failure op_key="db_start_0" node="b" exitstatus="error" exitreason="Can&apos;t bind"/>\n'
    "</pacemaker-result>\n"
)
WHEN = "at Thu Dec 24 10:02:11 2026 after 48ms"


def cause(tmp_path, paste):
    (tmp_path / "paste.txt").write_text(paste)
    return diagnose_case(tmp_path, within_s=0).report.summary.cause


@pytest.mark.parametrize(
    ("action", "ending"),
    [
        (f"db start on b returned 'not configured' (Can't bind) {WHEN}", " (not configured: Can't bind)."),
        (f"db start on b returned 'error' because 'Can't bind' {WHEN}", " (Can't bind)."),
        (f"db start on b could not be executed (Timed Out: too slow) {WHEN}", " (Timed Out: too slow)."),
        (
            "db_start_0 on b 'unknown error' (1): call=9, status=Timed Out, exitreason='none', queued=0ms",
            " (Timed Out).",
        ),
        (
            "db_start_0 on b 'not installed' (5): call=9, status='complete', exitreason='No (pg_ctl)'",
            " (not installed: No (pg_ctl)).",
        ),
        (f"db start on b returned 'error' {WHEN}", ", but not why."),
    ],
)
def test_the_stated_reason_is_part_of_the_cause(tmp_path, action, ending):
    expected = f"db is stopped, and its start action failed on b{ending}"
    assert cause(tmp_path, STATUS.format(action)).endswith(expected)


def test_the_reason_is_read_from_xml(tmp_path):
    assert cause(tmp_path, XML).endswith("its start action failed on b (Can't bind).")


def test_secrets_are_removed_from_the_reason(tmp_path):
    found = cause(tmp_path, STATUS.format(f"db start on b returned 'error' (bad password=hunter2) {WHEN}"))
    assert "(bad password" in found
    assert "hunter2" not in found
