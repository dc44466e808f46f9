"use strict";
(() => {
  const packed = JSON.parse(document.getElementById("data").textContent).details;
  let details;

  /* Decompress the details of the results. Called when the first row is expanded. */
  async function unpackDetails() {
    const bytes = Uint8Array.from(atob(packed), (character) => character.charCodeAt(0));
    const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
    return JSON.parse(await new Response(stream).text());
  }

  function put(parent, name, text) {
    const element = document.createElement(name);
    element.textContent = text;
    parent.append(element);
    return element;
  }

  function show(place, result, several) {
    if (several) put(place, "h3", result.backend);
    for (const finding of result.findings) {
      put(place, "h3", finding.text);
      put(place, "p", `Expected: ${finding.expected}. Got: ${finding.got}.`);
      if (finding.why) put(place, "p", `Why it matters: ${finding.why}`);
      if (finding.evidence.length) put(place, "pre", finding.evidence.join("\n"));
    }
    if (result.message) put(place, "pre", result.message);
    else if (!result.findings.length) put(place, "p", result.reason);
    if (result.activity.length) put(place, "pre", result.activity.join("\n"));
    for (const note of result.notes) put(place, "p", note);
    for (const [label, command] of [["To generate the full report for this run:", result.whole], ["To repeat this run:", result.again]]) {
      if (!command) continue;
      put(place, "p", label).className = "quiet";
      put(place, "pre", command);
    }
  }

  async function toggle(button) {
    const row = button.closest("tr");
    const open = button.getAttribute("aria-expanded") === "true";
    button.setAttribute("aria-expanded", String(!open));
    if (open) {
      row.nextElementSibling.remove();
      return;
    }
    const place = document.createElement("td");
    place.colSpan = row.cells.length;
    const below = document.createElement("tr");
    below.className = "details";
    below.append(place);
    row.after(below);
    if (typeof DecompressionStream === "undefined") {
      put(place, "p", "This browser is too old to show the details. Use Firefox 113, Chrome 80, Safari 16.4 or later.");
      return;
    }
    details ??= unpackDetails();
    const results = (await details)[Number(button.dataset.row)];
    for (const result of results) show(place, result, results.length > 1);
  }

  document.addEventListener("click", (event) => {
    const button = event.target.closest("button[data-row]");
    if (button) toggle(button);
  });

  const rows = [...document.querySelectorAll(".results tbody tr")].map((row) => [row, row.textContent.toLowerCase()]);
  document.getElementById("filter").addEventListener("input", (event) => {
    const wanted = event.target.value.toLowerCase();
    for (const below of document.querySelectorAll(".details")) below.remove();
    for (const button of document.querySelectorAll("button[aria-expanded=true]")) button.setAttribute("aria-expanded", "false");
    for (const [row, text] of rows) row.hidden = !text.includes(wanted);
  });
})();
