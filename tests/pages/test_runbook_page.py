"""The page of a runbook in a browser."""

import shutil
from pathlib import Path

import pytest
from selenium.webdriver import Keys
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.rollouts.rehearsal.page import format_page
from _mcast_site.rollouts.rehearsal.runbook import RunbookStep
from multicast_harness import rehearse
from tests.pages.contrast import CONTRAST

pytestmark = [pytest.mark.slow, pytest.mark.xdist_group("browser")]

LAYOUT = Path(__file__).parents[2] / "support/layouts/homelab-single-nic"
MARKUP = "</pre><img src=x onerror=alert(1)>&amp;"
NODES = ["pve1", "pve2", "pve3"]


@pytest.fixture(scope="module")
def rehearsal(tmp_path_factory):
    """A change that gives each node an address, and a comment that looks like markup."""
    new = tmp_path_factory.mktemp("runbook") / "new"
    shutil.copytree(LAYOUT, new)
    for number, node in enumerate(NODES, 1):
        file = new / node / "etc/network/interfaces"
        stanza = f"auto enp2s0\n# {MARKUP}\niface enp2s0 inet static\n\taddress 10.9.0.{number}/24"
        file.write_text(file.read_text().replace("iface enp2s0 inet manual", stanza))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ChangeCheck, "networks", ())
        return rehearse(LAYOUT, new, lab=False)


def clipboard(page):
    """Paste into a new text field, and return its contents."""
    field = page.execute_script("return document.body.appendChild(document.createElement('textarea'))")
    field.send_keys(Keys.CONTROL, "v")
    return field.get_property("value")


@pytest.mark.parametrize("has_clipboard_api", [True, False])
def test_copy_button_copies_exactly_the_commands_of_its_block(opened, rehearsal, has_clipboard_api):
    page = opened(format_page(rehearsal))
    if not has_clipboard_api:
        page.execute_script("Object.defineProperty(navigator, 'clipboard', {value: undefined})")
    for summary in page.find_elements(By.CSS_SELECTOR, ".script summary")[:2]:
        summary.click()
    runbook = rehearsal.runbook
    expected = [runbook.preamble.lines, runbook.preamble.shorten(runbook.steps[0].commands[0])]
    buttons = page.find_elements(By.CSS_SELECTOR, "button.copy")
    assert len(buttons) == len(page.find_elements(By.TAG_NAME, "pre"))

    for button, lines in zip(buttons[:2], expected, strict=True):
        button.click()
        WebDriverWait(page, 60).until(lambda _, button=button: button.text == "Copied")
        assert clipboard(page) == "\n".join(lines)

    assert buttons[0].text == "Copy"
    assert MARKUP in clipboard(page)
    assert not page.find_elements(By.TAG_NAME, "img")


def test_devices_are_larger_than_the_headings_and_legible(opened, rehearsal):
    page = opened(format_page(rehearsal))

    def size(element):
        return float(element.value_of_css_property("font-size").removesuffix("px"))

    devices = page.find_elements(By.CSS_SELECTOR, "#steps-2 .device")
    assert [device.text for device in devices if device.is_displayed()] == ["pve2", "pve2", *NODES]
    assert size(devices[0]) > size(page.find_element(By.CSS_SELECTOR, "#steps-2 h3"))
    assert [found for found in page.execute_script(CONTRAST) if found[0] < 4.5] == []


def test_plain_commands_are_visible_and_the_scripts_are_folded(opened, rehearsal):
    text = opened(format_page(rehearsal)).find_element(By.TAG_NAME, "body").text

    assert "Run ifreload -a" in text
    assert "guard_file" not in text
    assert "set -e" not in text


def test_impaired_needs_precede_the_commands(opened, rehearsal, monkeypatch):
    monkeypatch.setattr(RunbookStep, "impaired", [("Then broken", "Ceph: the MTU differs")])
    page = opened(format_page(rehearsal))

    assert "Then broken: Ceph: the MTU differs" in page.find_element(By.CSS_SELECTOR, "ol li").text
    assert page.find_element(By.CSS_SELECTOR, "#steps-1 dt").text == "Then broken"
