"""The page of many results in a browser: thousands open, details come when asked for, text stays text."""

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

from _mcast.reporting.html.grid import Finding, Result, render_grid

MARKUP = "</script><script>window.ran = 1</script><img src=x onerror='window.ran = 1'>"
LIMIT_S = 60
MOST_CHARACTERS = 10_000_000


def failed(name: str, text: str = "deliver: all", backend: str = "netns") -> Result:
    finding = Finding(text=text, expected=text, got=text, why=text, evidence=(text,))
    return Result(
        name=name,
        title=text,
        backend=backend,
        state="failed",
        reason=text,
        findings=(finding,),
        notes=(text,),
        again=text,
    )


def passed(name: str, backend: str = "netns") -> Result:
    return Result(name=name, title="a cluster on one switch", backend=backend, state="passed")


def page_of(results: list[Result]) -> str:
    page = render_grid(results, title=f"{len(results)} runs")
    assert len(page) < MOST_CHARACTERS
    return page


def details(browser):
    return WebDriverWait(browser, LIMIT_S).until(
        lambda _: browser.find_elements(By.CSS_SELECTOR, ".details pre")
    )


@pytest.mark.slow
def test_page_with_thousands_of_results_loads_details_on_demand(opened):
    results = [passed(f"fine-{number}::a") for number in range(4500)]
    results += [failed(f"lost-{number}::a", f"n{number} heard nothing " * 20) for number in range(500)]
    browser = opened(page_of(results))
    rows = browser.execute_script("return document.querySelectorAll('.results tbody tr').length")
    assert rows == 5000
    browser.find_element(By.CSS_SELECTOR, "button[data-row='7']").click()
    assert "n7 heard nothing" in details(browser)[0].text
    browser.find_element(By.ID, "filter").send_keys("lost-499")
    visible = "return [...document.querySelectorAll('.results tbody tr')].filter((row) => !row.hidden).length"
    WebDriverWait(browser, LIMIT_S).until(lambda _: browser.execute_script(visible) == 1)


@pytest.mark.slow
def test_result_table_has_one_column_per_backend(opened):
    lost = failed("c::d", "a cluster on one switch", "model")
    found = [passed("a::b"), passed("a::b", "model"), passed("c::d"), lost]
    browser = opened(page_of(found))
    heads = browser.find_elements(By.CSS_SELECTOR, "#wrong thead th")
    assert [one.text for one in heads] == ["Scenario", "netns", "model"]
    (row,) = browser.find_elements(By.CSS_SELECTOR, "#wrong tbody tr")
    assert [one.text for one in row.find_elements(By.TAG_NAME, "td")] == ["passed", "failed"]


def test_markup_in_user_text_is_escaped(opened):
    browser = opened(page_of([failed(MARKUP, MARKUP, MARKUP)]))
    browser.find_element(By.CSS_SELECTOR, "button[data-row]").click()
    assert details(browser)[0].text == MARKUP
    assert browser.execute_script("return window.ran") is None
    assert not browser.find_elements(By.TAG_NAME, "img")
