"use strict";
// The time chart of all reports. It groups markers that would overlap, and zooms with buttons, keys and dragging.
// Strings are inserted as text, never as markup.

function element(name, parent, text = "", kind = "") {
  const found = document.createElement(name);
  found.textContent = text;
  if (kind) found.className = kind;
  parent.append(found);
  return found;
}

function svgElement(name, parent, attributes, text = "") {
  const found = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) found.setAttribute(key, value);
  found.textContent = text;
  parent.append(found);
  return found;
}

class TimeChart {
  static BADGE_WIDTH = 22;
  static MIN_BAND_WIDTH = 2;
  static LAST_BAND_WIDTH = 12;
  static MIN_DRAG = 6;
  static MIN_SPAN = 0.01;
  static MAX_LISTED = 50;
  static PRINT_WIDTH = 480;
  static DAY = 86400;
  static STEPS = [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 43200];
  static MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");
  // A group takes the colour of the first of these kinds that it contains.
  static SEVERITY = ["fault", "lost", "forgotten", "step", "machine", "planned", "recovery", "heard", "querier", "query"];

  /** describe(number) returns the formatted time and the text of an event. */
  constructor(root, describe) {
    this.root = root;
    this.describe = describe;
    this.onPick = this.onView = () => {};
    this.find = (selector) => root.querySelector(selector);
    this.start = Number(root.dataset.start);
    this.duration = Number(root.dataset.duration) || 1;
    this.offset = root.dataset.offset === undefined ? null : Number(root.dataset.offset);
    this.focus = root.dataset.focus?.split(" ").map(Number);
    this.ruler = this.find(".ruler svg");
    this.tracks = [...root.querySelectorAll(".lane svg")].map((svg) => this.read(svg));
    for (const { svg } of this.tracks) svg.replaceChildren();
    this.listen();
    this.setView(...this.focus ?? [this.start, this.start + this.duration]);
  }

  read(svg) {
    const length = (percentage) => parseFloat(percentage ?? 0) / 100 * this.duration;
    const period = (item, width) => {
      const from = this.start + length(item.getAttribute("x"));
      return { from, until: from + length(width), kind: item.getAttribute("class") };
    };
    return {
      svg,
      bands: [...svg.querySelectorAll("rect")].map((rect) => ({
        ...period(rect, rect.getAttribute("width")), ...rect.dataset, y: rect.getAttribute("y"), height: rect.getAttribute("height"),
      })),
      marks: [...svg.querySelectorAll("use")]
        .map((use) => ({ ...period(use, use.dataset.width), number: Number(use.dataset.event) }))
        .sort((a, b) => a.from - b.from),
    };
  }

  listen() {
    const area = this.find(".timeline");
    const keys = {
      "+": () => this.zoom(0.5),
      "=": () => this.zoom(0.5),
      "-": () => this.zoom(2),
      0: () => this.choose(this.start, this.start + this.duration),
      i: () => this.focus && this.choose(...this.focus),
      ArrowLeft: () => this.pan(-0.25),
      ArrowRight: () => this.pan(0.25),
    };
    this.find(".buttons").hidden = false;
    for (const button of this.root.querySelectorAll("[data-key]")) button.addEventListener("click", keys[button.dataset.key]);
    this.root.addEventListener("keydown", (event) => {
      if (event.ctrlKey || event.altKey || event.metaKey || !Object.hasOwn(keys, event.key)) return;
      event.preventDefault();
      keys[event.key]();
    });
    area.addEventListener("pointerdown", (event) => {
      if (event.button === 0 && event.target.closest(".track svg")) this.drag(event);
    });
    new ResizeObserver(() => this.ruler.getBoundingClientRect().width === this.width || this.draw()).observe(this.ruler);
    addEventListener("beforeprint", () => { this.isPrinting = true; this.draw(); });
    addEventListener("afterprint", () => { this.isPrinting = false; this.draw(); });
  }

  /** Follow a pointer until it is released. A drag zooms to the selected period, and a click picks a time. */
  drag(down) {
    const { left, width } = this.ruler.getBoundingClientRect();
    const share = (event) => Math.min(1, Math.max(0, (event.clientX - left) / width));
    const time = (event) => this.from + share(event) * (this.until - this.from);
    const selection = this.find(".selection");
    const listeners = new AbortController();
    const on = (name, listener) => addEventListener(name, listener, { signal: listeners.signal });
    const end = () => { listeners.abort(); selection.hidden = true; };
    on("pointermove", (event) => {
      selection.hidden = false;
      selection.style.left = `${100 * Math.min(share(down), share(event))}%`;
      selection.style.width = `${100 * Math.abs(share(down) - share(event))}%`;
    });
    on("pointercancel", end);
    on("pointerup", (event) => {
      end();
      if (Math.abs(event.clientX - down.clientX) < TimeChart.MIN_DRAG) this.pick(down.target.closest(".marker, rect[class]"), time(down));
      else this.choose(Math.min(time(down), time(event)), Math.max(time(down), time(event)));
    });
  }

  /** List the events of a marker or the state of a band below the chart, and select its time. */
  pick(target, at) {
    const list = this.find(".picked");
    list.replaceChildren();
    for (const [time, text] of target?.details?.() ?? []) {
      const item = element("li", list);
      element("time", item, time);
      item.append(text);
    }
    this.setCursor(target?.time ?? at);
    this.onPick(target?.time ?? at);
  }

  /** Zoom around the cursor if it is visible, and otherwise around the middle. */
  zoom(factor) {
    const centre = this.from <= this.cursor && this.cursor <= this.until ? this.cursor : (this.from + this.until) / 2;
    const half = (this.until - this.from) * factor / 2;
    this.choose(centre - half, centre + half);
  }

  pan(share) {
    const distance = share * (this.until - this.from);
    this.choose(this.from + distance, this.until + distance);
  }

  choose(from, until) {
    this.setView(from, until);
    this.onView(this.from, this.until);
  }

  setView(from, until) {
    const span = Math.min(this.duration, Math.max(TimeChart.MIN_SPAN, until - from));
    this.from = Math.max(this.start, Math.min(from, this.start + this.duration - span));
    this.until = this.from + span;
    this.draw();
  }

  setCursor(at) {
    this.cursor = at;
    this.position(this.find(".cursor"), at);
  }

  position(item, at) {
    item.hidden = !this.isVisible(at, at);
    item.style.left = `${this.percentage(at)}%`;
  }

  isVisible(from, until) { return until >= this.from - 0.0005 && from <= this.until + 0.0005; }

  percentage(at) { return Math.min(100, Math.max(0, 100 * (at - this.from) / (this.until - this.from))); }

  /** Return the date (empty for scenario time) and the time, as precisely as the given resolution requires. */
  format(at, resolution) {
    const decimals = Math.min(3, Math.max(0, Math.ceil(-Math.log10(resolution) - 1e-9)));
    if (this.offset === null) return ["", `${Number(at.toFixed(decimals))} s`];
    const date = new Date(Math.round((at + this.offset) * 1000));
    const length = resolution >= 60 ? 5 : 8 + (decimals && decimals + 1);
    return [`${date.getUTCDate()} ${TimeChart.MONTHS[date.getUTCMonth()]}`, date.toISOString().slice(-13).slice(0, length)];
  }

  period(from, until, resolution) {
    const [first, last] = [from, until].map((at) => this.format(at, resolution));
    return `${first.join(" ").trim()} to ${first[0] === last[0] ? last[1] : last.join(" ")}`;
  }

  draw() {
    this.width = this.isPrinting ? TimeChart.PRINT_WIDTH : this.ruler.getBoundingClientRect().width || 1;
    this.find(".period").textContent = this.period(this.from, this.until, Math.min(1, (this.until - this.from) / 20));
    this.drawRuler();
    for (const { svg, bands, marks } of this.tracks) {
      svg.replaceChildren();
      this.drawBands(svg, bands.filter(({ from, until }) => (until > from ? from < this.until && until > this.from : this.isVisible(from, until))));
      this.drawMarks(svg, marks.filter(({ from, until }) => this.isVisible(from, until)));
    }
    this.setCursor(this.cursor);
    for (const item of this.root.querySelectorAll(".lane [data-time]")) this.position(item, Number(item.dataset.time));
  }

  drawRuler() {
    const shortest = (this.until - this.from) * (this.offset === null ? 75 : 105) / this.width;
    const step = TimeChart.STEPS.find((candidate) => candidate >= shortest) ?? Math.ceil(shortest / TimeChart.DAY) * TimeChart.DAY;
    const offset = this.offset ?? 0;
    const bottom = Number(this.ruler.getAttribute("height"));
    let lastDate = "";
    this.ruler.replaceChildren();
    for (let number = Math.ceil((this.from + offset) / step); number * step - offset <= this.until; number += 1) {
      const at = number * step - offset;
      const x = `${this.percentage(at)}%`;
      const pixels = this.percentage(at) * this.width / 100;
      const edge = pixels < 10 ? "first" : pixels > this.width - 20 ? "last" : "";
      const [date, time] = this.format(at, step);
      svgElement("line", this.ruler, { x1: x, x2: x, y1: bottom - 4, y2: bottom });
      svgElement("text", this.ruler, { x, y: bottom - 7, class: edge }, time);
      if (date !== lastDate) svgElement("text", this.ruler, { x, y: bottom - 21, class: edge }, date);
      lastDate = date;
    }
  }

  drawBands(svg, bands) {
    const least = 100 * TimeChart.MIN_BAND_WIDTH / this.width;
    const taken = new Set();
    for (const { from, until, kind, y, height, label, text } of bands) {
      const x = this.percentage(from);
      // A state that begins at the end of the logs is drawn into the margin, so that it is visible.
      const isLast = text && until >= this.start + this.duration - 0.001 && (100 - x) * this.width / 100 < TimeChart.LAST_BAND_WIDTH;
      const width = Math.max(this.percentage(until) - x, isLast ? 100 * TimeChart.LAST_BAND_WIDTH / this.width : 0);
      const isBrief = width < least;
      const key = `${kind} ${Math.round(x / least)}`;
      if (isBrief && taken.has(key)) continue;
      if (isBrief) taken.add(key);
      const rect = svgElement("rect", svg, { class: isBrief ? `${kind} brief` : kind, x: `${x}%`, width: `${Math.max(width, least)}%`, y, height });
      if (!text) continue;
      rect.details = () => [[this.period(from, until, Math.min(1, (until - from) / 10)), text]];
      rect.addEventListener("pointerover", () => svgElement("title", rect, {}, rect.details()[0].join(": ")), { once: true });
      const fitting = [label, label.split(",")[0]].find((words) => 6.5 * words.length + 6 < width * this.width / 100);
      if (fitting && !isLast) svgElement("text", svg, { x: `${x + width / 2}%`, y: 17 }, fitting);
    }
  }

  drawMarks(svg, marks) {
    const room = 100 * (TimeChart.BADGE_WIDTH + 1) / this.width;
    const groups = [];
    for (const mark of marks) {
      const x = this.percentage(mark.from);
      if (mark.until > mark.from) svgElement("line", svg, { x1: `${x}%`, x2: `${this.percentage(mark.until)}%`, y1: 13, y2: 13 });
      if (!this.isVisible(mark.from, mark.from)) continue;
      if (groups.length && x - groups.at(-1).x < room) groups.at(-1).members.push(mark);
      else groups.push({ x, members: [mark] });
    }
    for (const { x, members } of groups) this.drawMarker(svgElement("svg", svg, { x: `${x}%`, y: 13, width: 1, height: 1 }), members);
  }

  drawMarker(parent, members) {
    const kind = TimeChart.SEVERITY.find((name) => members.some((mark) => mark.kind === name)) ?? members[0].kind;
    const marker = svgElement("g", parent, { class: `marker ${kind}${members.length > 1 ? "" : " single"}` });
    const width = TimeChart.BADGE_WIDTH;
    svgElement("rect", marker, { x: -width / 2, y: -7, width, height: 14, rx: 7 });
    if (members.length > 1) svgElement("text", marker, { y: 3.5 }, members.length > 99 ? "99+" : members.length);
    else svgElement("use", marker, { href: `#mark-${kind}`, class: kind });
    marker.time = members[0].from;
    marker.details = () => {
      const rest = members.length - TimeChart.MAX_LISTED;
      const listed = members.slice(0, TimeChart.MAX_LISTED).map(({ number }) => this.describe(number));
      return rest > 0 ? [...listed, ["", `Zoom in to see ${rest} more events.`]] : listed;
    };
    marker.addEventListener("pointerover", () => {
      svgElement("title", marker, {}, marker.details().map((parts) => parts.join(" ")).join("\n"));
    }, { once: true });
  }
}

// A printed page cannot be expanded, so collapsed sections are opened for printing.
addEventListener("beforeprint", () => {
  const closed = [...document.querySelectorAll("details:not([open])")];
  for (const details of closed) details.open = true;
  addEventListener("afterprint", () => { for (const details of closed) details.open = false; }, { once: true });
});
