"""Program output is safe to show in a report."""

from _mcast.analysis.observations.program_log import format_output


def test_a_secret_at_the_end_of_a_long_line_is_hidden():
    assert "hunter" not in format_output("a " * 91 + "http://bob:hunterpw@host/" + " b" * 50)


def test_escape_sequences_leave_no_text_behind():
    assert format_output("\x1b]0;title\x07\x1b[38:5:1mred\x1b(B\x1b[m\tdone") == "red done"
