"""The copy of a scenario in a run folder has no secrets, and still describes the same run."""

import json
import re
import textwrap

import pytest

from _mcast.engine.runner.scenario_copy import scenario_copy
from _mcast.plan.build import build_all

CLUSTER_CONF = """\
root@pve1:~# cat cluster.conf  # MARKER1
<?xml version="1.0"?>
<cluster name="demo" config_version="1">
  <!-- the old password was
       MARKER2 -->
  <cman port="5500" keyfile="/etc/corosync/authkey"><multicast addr="239.192.7.7"/></cman>
  <clusternodes>
    <clusternode name="n1" nodeid="1" votes="2">
      <fence><method name="1"><device name="ipmi" passwd='MARKER3 > "x"'/></method></fence>
    </clusternode>
    <clusternode name="n2" nodeid="2"/>
  </clusternodes>
  <fencedevices>
    <fencedevice agent="fence_ipmilan" login="MARKER4"
        passwd = "MARKER5" snmp_priv_passwd=\u201cMARKER6\u201d/>
    <fencedevice agent="fence_apc_snmp" community="MARKER7" vendor_option="MARKER8"/>
  </fencedevices>
  <rm><script>MARKER9<![CDATA[<a b="MARKER10"/>]]></script></rm>
</cluster>
"""
COROSYNC_CONF = """\
# MARKER1
totem {
    version: 2
    cluster_name: demo
    transport: udp
    token: 4000
    key: MARKER2
    pasword: MARKER3
    interface {
        mcastport: 5500
    }
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        quorum_votes: 2
    }
    node {
        ring0_addr: 10.0.0.2
    }
}
quorum {
    device {
        heuristics {
            exec_check: /bin/check --secret MARKER4
        }
    }
}
"""
HEAD = """\
scenario: An embedded configuration
source: a test
duration: 8s
network:
  switches:
    sw1: {profile: linux-bridge}
  nodes:
    n: {count: 2, on: sw1}
"""
TRAFFIC = """\
traffic:
  ring:
    corosync: [n1, n2]
    config: VALUE
    # <fencedevice passwd="MARKER11"/>
    #   key: MARKER12
    size: 200  # bytes
"""


def without_line_numbers(plan):
    """Return a plan as text. Removing comments moves the lines that its warnings refer to."""
    return re.sub(r"line[= ]\d+", "line", repr(plan))


def block(header, text):
    return f"{header}\n{textwrap.indent(text, ' ' * 6)}".rstrip("\n")


LAYOUTS = {
    "literal": lambda text: TRAFFIC.replace("VALUE", block("|", text)),
    "anchor and comment": lambda text: TRAFFIC.replace("VALUE", block("&conf |- # passwd=MARKER13", text)),
    "indentation indicator": lambda text: TRAFFIC.replace("VALUE", block("|2", text)),
    "folded": lambda text: TRAFFIC.replace("VALUE", block(">", text.replace("\n", "\n\n"))),
    "double-quoted": lambda text: TRAFFIC.replace("VALUE", json.dumps(text.replace("\n", "\r\n"))),
    "variant": lambda text: (
        TRAFFIC.replace("config: VALUE", "")
        + f"variants:\n  only: {{traffic: {{ring: {{config: {json.dumps(text)}}}}}}}\n"
    ),
    "exception": lambda text: TRAFFIC.replace(
        "config: VALUE", f"except: {{n2: {{config: {json.dumps(text)}}}}}"
    ),
}


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("configuration", [CLUSTER_CONF, COROSYNC_CONF], ids=["cman", "corosync"])
@pytest.mark.parametrize(("encoding", "newline"), [("utf-8", "\n"), ("utf-16", "\r\n")])
def test_the_copy_has_no_secret_and_the_same_plan(tmp_path, configuration, layout, encoding, newline):
    file = tmp_path / "ring.scenario.yaml"
    text = HEAD + LAYOUTS[layout](configuration)
    file.write_text(text, encoding=encoding, newline=newline)
    (before,) = build_all(file)
    file.write_bytes(scenario_copy(file))
    copy = file.read_text(encoding="utf-8")
    assert "MARKER" not in copy
    assert "# bytes" in copy
    (after,) = build_all(file)
    assert without_line_numbers(after) == without_line_numbers(before)
    if layout == "literal":
        assert copy.count("\n") == text.count("\n")


def test_a_scenario_without_a_configuration_is_copied_exactly(tmp_path):
    file = tmp_path / "plain.scenario.yaml"
    file.write_text(f"# The key point: nothing is secret here.\n{HEAD}", encoding="utf-16", newline="\r\n")
    assert scenario_copy(file) == file.read_bytes()
