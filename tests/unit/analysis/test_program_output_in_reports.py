"""Program output is safe to show in a report."""

from multicast_harness.analysis.observations._program_log import printable


def test_a_secret_at_the_end_of_a_long_line_is_hidden():
    assert "hunter" not in printable("a " * 91 + "http://bob:hunterpw@host/" + " b" * 50)
