"""A journal in JSON and a wrapped switch log give the same events as their usual forms."""

import io
import json
import textwrap

import pytest

from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.switch_state import PortState, SwitchLog
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read

MESSAGES = (
    ("kernel", None, "igb 0000:05:00.0 eno2: igb: eno2 NIC Link is Down"),
    ("corosync", "1180", "  [KNET  ] link: host: 1 link: 0 is down"),
    ("corosync", "1180", "  [KNET  ] rx: host: 1 link: 0 is up"),
)
DISABLED = (
    "Mar 11 02:14:00.120: %PM-4-ERR_DISABLE: psecure-violation error detected on Gi1/0/2, "
    "putting Gi1/0/2 in err-disable state"
)


def entry(second, program, process, message):
    fields = {"_HOSTNAME": "n2", "SYSLOG_IDENTIFIER": program, "_PID": process, "MESSAGE": message}
    return json.dumps({"__REALTIME_TIMESTAMP": f"{1741659240 + second}000000", **fields}) + "\n"


def events(output, kind):
    return [event for fact in output.facts if isinstance(fact, kind) for event in fact.events]


@pytest.mark.parametrize("parse", [read, lambda text: read_log(io.BytesIO(text.encode()), "")])
@pytest.mark.parametrize("encode", [str, lambda message: list(message.encode())])
def test_journal_in_json_has_the_events_of_its_text(parse, encode):
    as_json = as_text = ""
    for second, (program, process, message) in enumerate(MESSAGES):
        as_json += entry(second, program, process, encode(message))
        as_text += f"2025-03-11T02:14:0{second}+0000 n2 {program}: {message}\n"
    assert len(events(parse(as_json), NodeLog)) == len(MESSAGES)
    assert events(parse(as_json), NodeLog) == events(parse(as_text), NodeLog)


@pytest.mark.parametrize(
    "text", [entry(0, "a", 1, "b")[:-9], entry(10**30, "a", 1, "b"), entry(0, "a", 1, [-1])]
)
def test_damaged_journal_entry_is_an_unknown_line(text):
    assert [line.number for line in read(text).unknown] == [1]


def test_journal_in_json_is_quoted_without_secrets(tmp_path):
    path = tmp_path / "journal.json"
    path.write_text(entry(0, "app", 4, "error: cannot parse 'Kiwix'\nKiwix"))
    (quote,) = load_site([path]).outputs().quote([(path.as_posix(), 1)]).values()
    assert quote.endswith("app[4]: error: cannot parse '<hidden>'")


@pytest.mark.parametrize(
    "lines",
    [[DISABLED], [DISABLED[:80], DISABLED[80:]], *(textwrap.wrap(DISABLED, width) for width in (72, 76, 79))],
)
def test_wrapped_switch_message_names_its_port_and_reason(lines):
    output = read("\n".join(("sw1#show logging", *lines)))
    (event,) = events(output, SwitchLog)
    (unwrapped,) = events(read(DISABLED), SwitchLog)
    assert (event.port, event.state, event.reason) == ("Gi1/0/2", PortState.ERROR_DISABLED, unwrapped.reason)
    assert not output.unknown


def test_sentence_below_a_long_switch_message_is_not_part_of_it():
    message = "Mar 11 02:14:00.120: %SYS-5-CONFIG_I: Configured from console by admin on vty0"
    output = read(f"{message}\nAfter that, the link of the second node went down again.")
    assert [section.last for section in output.sections] == [1]
