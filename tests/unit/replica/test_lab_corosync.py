"""The version of the lab's corosync is compared with the versions in the archives."""

from dataclasses import replace

import pytest

from _mcast.engine.netns.sandbox import corosync_banner
from _mcast.verdict.exemptions import Claim, Context, can_hide_failure
from _mcast_site.ingest.load import load_site
from _mcast_site.replica.lab_corosync import LabCorosync
from support.sites.collected_sites import corosync_conf, write_site


def banner(release):
    return f"Corosync Cluster Engine, version '{release}'\n"


@pytest.mark.parametrize(
    ("outputs", "token_ms", "expected"),
    [
        ({}, 3000, []),
        ({"corosync -v": banner("3.1.7")}, 300, []),
        ({"pveversion": "pve-manager/8.1.4/ec5affc9"}, 3000, []),
        ({"pveversion": "pve-manager/5.4-3/0a6eaa62"}, 3000, [("2", False)]),
        ({"corosync -v": banner("3.1.9")}, 400, [("3.1.9", False)]),
        ({"corosync -v": banner("3.1.9")}, 398, [("3.1.9", True)]),
    ],
)
def test_other_version_withholds_a_pass_only_with_short_timers(
    tmp_path, monkeypatch, outputs, token_ms, expected
):
    monkeypatch.setattr(corosync_banner, "corosync_banner", lambda _: banner("3.1.7"))
    config = corosync_conf("knet").replace("totem {", f"totem {{\n token: {token_ms}\n token_coefficient: 0")
    files = {"/etc/corosync/corosync.conf": config, **outputs}
    site = load_site([str(write_site(tmp_path, overrides=dict.fromkeys((1, 2, 3), files)))])

    found = LabCorosync.of(site).assumptions("replica", site.cluster)

    context = Context(Claim.CHANGE)
    assert [(entry.parameter("site"), can_hide_failure(entry, context)) for entry in found] == expected


@pytest.mark.parametrize(("token", "is_decisive"), [("", True), (" token: 3000\n", False)])
def test_default_token_of_an_early_release_withholds_only_a_change(tmp_path, monkeypatch, token, is_decisive):
    monkeypatch.setattr(corosync_banner, "corosync_banner", lambda _: banner("3.1.7"))
    config = corosync_conf("knet").replace("totem {", f"totem {{\n{token}")
    files = {"/etc/corosync/corosync.conf": config, "corosync -v": banner("3.0.4")}
    site = load_site([str(write_site(tmp_path, overrides=dict.fromkeys((1, 2, 3), files)))])

    (entry,) = LabCorosync.of(site).assumptions("replica", site.cluster)

    assert can_hide_failure(entry, Context(Claim.CHANGE)) is is_decisive
    assert not can_hide_failure(entry, Context(Claim.DIAGNOSIS))


def test_new_compression_model_depends_on_the_kronosnet_of_the_site(tmp_path):
    old = load_site([str(write_site(tmp_path))]).cluster
    new = replace(old, settings=(*old.settings, ("totem.knet_compression_model", "zstd")))

    (entry,) = LabCorosync().assumptions("replica", old, new)

    assert can_hide_failure(entry, Context(Claim.CHANGE))
    assert not any(LabCorosync().assumptions("replica", new, new))
