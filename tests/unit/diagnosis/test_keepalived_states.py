"""A keepalived pair passes only with one master and a backup. The settings follow runs of version 2.2.7."""

import json

import pytest

from _mcast_site.diagnosis.formatting import fact_data
from _mcast_site.ingest.outputs.read import read
from multicast_harness import diagnose_case

VIP = "10.1.0.9"
MASTER, BACKUP, FAULT = (f"(web) Entering {state} STATE" for state in ("MASTER", "BACKUP", "FAULT"))
START = ("Starting Keepalived v2.2.7", "Starting VRRP child process, pid=8", "Startup complete", BACKUP)
STOP = ("Stopping", "(web) sent 0 priority", "Stopped")


def conf(host, extra="", *, password="tulip123", vips=VIP, shared="", vrid=7):
    authentication = f"authentication {{\nauth_type PASS\nauth_pass {password}\n}}\n" if password else ""
    return (
        f"root@lb{host}:~# cat /etc/keepalived/keepalived.conf\nglobal_defs {{\n{shared}\n}}\n"
        f"vrrp_instance web {{\ninterface eno1\nvirtual_router_id {vrid}\n{extra}\n{authentication}"
        f"virtual_ipaddress {{\n{vips}\n}}\n}}\n"
    )


def unicast(source, peer):
    return f"unicast_src_ip 10.1.0.{source}\nunicast_peer {{\n10.1.0.{peer}\n}}"


def addresses(host, *virtual, form="-br a", name="eno1"):
    held = (f"10.1.0.{host}", *virtual)
    entry = {"ifindex": 2, "ifname": name, "flags": ["MULTICAST", "UP", "LOWER_UP"], "mtu": 1500}
    outputs = {
        "-br a": f"{name} UP {' '.join(f'{address}/24' for address in held)}\n",
        "-o a": "".join(f"2: {name}    inet {address}/24 scope global {name}\n" for address in held),
        "a": f"2: {name}: <MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
        + "".join(f"    inet {address}/24 scope global {name}\n" for address in held),
        "-j a": json.dumps([entry | {"addr_info": [{"local": a, "prefixlen": 24} for a in held]}]) + "\n",
    }
    return f"root@lb{host}:~# ip {form}\n{outputs[form]}"


def log(host, *messages, step_s=1, hour=10):
    return "".join(
        f"Mar  3 {hour}:{at * step_s // 60:02}:{at * step_s % 60:02} lb{host} Keepalived_vrrp[8]: {message}\n"
        for at, message in enumerate(messages)
    )


def without_prompt(text):
    return text.partition("\n")[2]


def keys(case):
    return [cause.key for cause in case.reading.faults]


@pytest.fixture
def diagnose(tmp_path):
    def run(*parts, files=None):
        for name, text in (files or {"paste.txt": "".join(parts)}).items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        return diagnose_case(tmp_path, within_s=0)

    return run


@pytest.mark.parametrize("form", ["a", "-br a", "-o a", "-j a"])
@pytest.mark.parametrize(("holders", "causes"), [(0, ["vrrp-no-master"]), (1, []), (2, ["vrrp-two-masters"])])
def test_exactly_one_host_must_hold_the_address(diagnose, form, holders, causes):
    case = diagnose(*(conf(n) + addresses(n, *[VIP] * (n <= holders), form=form) for n in (1, 2)))
    assert (keys(case), case.exit_code) == (causes, 1 if causes else 0)


@pytest.mark.parametrize(
    ("path", "named"), [("lb{}/etc/keepalived/keepalived.conf", "lb1 and lb2"), ("{}.conf", "10.1.0.2")]
)
def test_hosts_without_prompts_are_distinguished(diagnose, path, named):
    files = {path.format(n): without_prompt(conf(n)) for n in (1, 2)}
    files |= {f"lb{n}/ip.txt": without_prompt(addresses(n, VIP)) for n in (1, 2)}
    assert f"{named} each hold the virtual address" in diagnose(files=files).report.summary.cause


@pytest.mark.parametrize(
    ("first", "second", "named"),
    [
        (conf(1), conf(2, password="tulip124"), "password (auth_pass) differs between lb1 and lb2"),
        (conf(1), conf(2, password=""), "auth_type is PASS on lb1, but none on lb2"),
        (conf(1), conf(2, "advert_int 2"), "advert_int is 1 on lb1, but 2 on lb2"),
        (conf(1), conf(2, vrid=8), "virtual_router_id is 7 on lb1, but 8 on lb2"),
        (conf(1), conf(2, shared="vrrp_version 3"), "version is 2 on lb1, but 3 on lb2"),
        (conf(1), conf(2, shared="vrrp_mcast_group4 224.0.0.19"), "but 224.0.0.19 on lb2"),
        (conf(1), conf(2, vips=f"{VIP}\n10.1.0.8"), "virtual_ipaddress is"),
        (conf(1), conf(2, vips="10.1.0.8"), "virtual router 7 has different addresses"),
        (conf(1), conf(2, unicast(2, 1)), "but unicast on lb2"),
        (conf(1, unicast(1, 3)), conf(2, unicast(2, 1)), "unicast_peer on lb1 lists no address of lb2"),
    ],
)
def test_the_differing_setting_is_named(diagnose, first, second, named):
    case = diagnose(first, second)
    assert (keys(case), case.exit_code) == (["vrrp-settings-differ"], 1)
    assert named in case.report.summary.cause
    assert "tulip" not in repr(case.report)


def test_facts_reveal_nothing_about_the_password():
    one, other = (read(conf(1, password=password)).facts[0] for password in ("tulip", "rose"))
    assert one.password_digest != other.password_digest
    assert (repr(one), fact_data(one)) == (repr(other), fact_data(other))


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (conf(1, password="12345678a"), conf(2, password="12345678b")),
        (conf(1, password="ab!c"), conf(2, password="ab!d")),
        (conf(1, password="<hidden>"), conf(2)),
        (conf(1, "advert_int 1"), conf(2)),
        (conf(1, "version 3"), conf(2, "version 3\nadvert_int 2", password="other")),
        (conf(1, unicast(1, 2)), conf(2, unicast(2, 1))),
    ],
)
def test_equivalent_settings_pass(diagnose, first, second):
    assert diagnose(first, addresses(1, VIP), second, addresses(2)).exit_code == 0


@pytest.mark.parametrize(
    ("parts", "causes", "exit_code"),
    [
        ((log(1, *START, MASTER), log(2, *START)), [], 0),
        ((log(1, *[*START, MASTER, *STOP] * 3, *START, MASTER), log(2, *START)), [], 0),
        ((log(1, *START, MASTER),), [], 7),
        ((log(1, *START), log(2, *START)), [], 7),
        ((conf(1), addresses(1, VIP)), [], 7),
        ((conf(1), addresses(1)), [], 7),
        ((log(1, MASTER, *STOP), log(2, MASTER)), ["vrrp-router-down"], 1),
        ((log(1, MASTER, FAULT, STOP[1]), log(2, MASTER)), ["vrrp-router-down"], 1),
        ((log(1, MASTER, *STOP), log(2, FAULT)), ["vrrp-no-master", "vrrp-router-down"], 1),
        ((log(2, *[MASTER, BACKUP] * 3, step_s=90),), ["vrrp-flapping"], 1),
        ((addresses(1, VIP), addresses(2, VIP)), ["duplicate-address"], 1),
        ((conf(1), addresses(1, VIP), addresses(2), addresses(3, VIP, name="lo")), [], 0),
    ],
)
def test_router_states_determine_causes_and_exit_code(diagnose, parts, causes, exit_code):
    case = diagnose(*parts)
    assert (keys(case), case.exit_code) == (causes, exit_code)


def test_a_logged_rejection_names_the_setting_and_the_interface(diagnose):
    summary = diagnose(*(addresses(n, VIP) + log(n, "(web) received an invalid passwd!") for n in (1, 2)))
    assert "password (auth_pass) on lb1 and lb2" in summary.report.summary.cause
    assert "several masters" in summary.report.summary.impact
    assert "eno1" in summary.report.summary.action
