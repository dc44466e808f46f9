"use strict";
// Starts the chart of the customer and case reports, and limits the table of events to the period that it shows.
(() => {
  for (const network of document.querySelectorAll(".network")) {
    const { width } = network.viewBox.baseVal;
    network.style.width = `${width * 1.3}px`;
    network.style.minWidth = `${Math.min(width, Math.max(300, width * 0.55))}px`;
    // On a narrow screen, scroll the fault into view.
    const symbol = network.querySelector(".symbol")?.getBoundingClientRect();
    const frame = network.parentElement;
    if (symbol) frame.scrollLeft = symbol.left - frame.getBoundingClientRect().left - frame.clientWidth / 3;
  }
  const root = document.querySelector(".chart");
  if (!root) return;
  const rows = [...document.querySelectorAll(".events tbody tr")];
  const chart = new TimeChart(root, (number) => {
    const [time, hosts, text] = [...rows[number].cells].map((cell) => cell.firstElementChild.textContent);
    return [time, hosts ? `${hosts}: ${text}` : text];
  });
  if (!rows.length) return;
  const table = document.querySelector(".events");
  chart.onView = () => {
    const inView = rows.filter(({ dataset: { time } }) => time === undefined || chart.isVisible(Number(time), Number(time)));
    const shown = new Set(inView.slice(-Number(table.dataset.rows)));
    for (const row of rows) row.hidden = !shown.has(row);
    document.querySelector(".event-count").textContent = shown.size === rows.length ? "" : shown.size === inView.length
      ? `The period shown contains ${shown.size} of the ${rows.length} events.`
      : `These are the last ${shown.size} of the ${inView.length} events in the period shown. Zoom in to see the others.`;
  };
  chart.onView();
  const fault = table.querySelector(".fault:not([hidden])");
  if (fault) table.scrollTop = fault.offsetTop - table.clientHeight / 4;
})();
