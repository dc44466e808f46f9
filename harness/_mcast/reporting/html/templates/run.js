"use strict";
// Shows each run on the page at the time selected with the slider. Strings are inserted as text, never as markup.
(() => {
  const BADGE_WIDTH = 22;
  const MAX_QUERIER_LENGTH = 15;
  const MAX_TABLE_SIZE = 24;  // with more senders or receivers, the matrix is drawn on a canvas
  const MAX_LATEST_EVENTS = 6;
  const TOLERANCE = 0.0005;  // times are shown in milliseconds
  const NOT_FORWARDING = ":is([data-condition=down], [data-condition=blocked], [data-condition=standby]):not(.partly)";
  const RECEPTION = { "#": ["all", "✓", "all datagrams"], "+": ["some", "½", "some datagrams"], ".": ["nothing", "✗", "no datagrams"] };
  const data = JSON.parse(document.getElementById("data").textContent);
  const slider = document.getElementById("moment");
  const byNumber = new Intl.Collator("en", { numeric: true }).compare;
  const seconds = (at) => `${at.toFixed(3).replace(/(\.\d)(\d*?)0+$/, "$1$2")} s`;

  /** Create a badge that is centred on (x, y), and return a function that sets its text and style. */
  function badge(parent, x, y, width = 0) {
    const group = svgElement("g", parent, {});
    const title = svgElement("title", group, {});
    if (width) svgElement("rect", group, { x: x - width / 2, y: y - 6, width, height: 12, rx: 3 });
    else svgElement("circle", group, { cx: x, cy: y, r: 7 });
    const word = svgElement("text", group, { x, y: y + 3.2 });
    return (kind, text, meaning = "") => {
      group.setAttribute("class", kind);
      group.setAttribute("visibility", text ? "visible" : "hidden");
      title.textContent = meaning;
      word.textContent = text;
    };
  }

  function combinedReception(signs) {
    const reception = new Set(signs.filter((sign) => sign in RECEPTION));
    return reception.size > 1 ? "+" : [...reception][0];
  }

  class Run {
    constructor(root, run) {
      this.root = root;
      this.run = run;
      this.isTraced = false;
      this.find = (selector) => root.querySelector(selector);
      this.stream = this.find("[data-choice=stream]");
      this.sender = this.find("[data-choice=sender]");
      this.boxes = [...root.querySelectorAll(".network .box")];
      this.lines = [...root.querySelectorAll(".network .cable")];
      this.details = this.boxes.map((box) => box.querySelector("text:nth-of-type(2)")).map((text) => [text, text.textContent]);
      this.prepare();
      this.choices();
      this.chart = new TimeChart(this.find(".chart"), (number) => {
        const [at, lane, text] = run.events[number];
        return [seconds(at), lane ? `${lane}: ${text}` : text];
      });
      this.button = this.find(".first-wrong");
    }

    /** Add the badges that change over time to the diagram. */
    prepare() {
      const network = this.find(".network");
      // Small networks are enlarged; large networks may be wider than the screen and then scroll.
      const { width } = network.viewBox.baseVal;
      network.style.width = `${width * 1.5}px`;
      network.style.minWidth = `${Math.min(width, Math.max(320, width * 0.6))}px`;
      const over = svgElement("g", network, {});
      // The layout reserves the last line of each switch, and a slot on either side of each link's label.
      this.badges = this.run.boxes.map(({ kind, status, at: [x, y, width, height] }, number) => {
        if (kind === "node") return badge(over, x + width + 2, y + height + 2);
        if (!status) return () => {};
        const lastLine = Number(this.boxes[number].querySelector("text:last-of-type").getAttribute("y"));
        return badge(over, x + width / 2, lastLine + 11, width - 10);
      });
      this.ports = [];
      this.run.lines.forEach(({ before, after, at: [x, y] }, number) => {
        const label = this.lines[number].querySelector("text");
        if (before.length) this.ports.push([number, before, badge(over, x + BADGE_WIDTH / 2, y - 4, BADGE_WIDTH)]);
        if (!after.length) return;
        const end = Number(label.getAttribute("x")) + label.getComputedTextLength();
        this.ports.push([number, after, badge(over, end + 3 + BADGE_WIDTH / 2, y - 4, BADGE_WIDTH)]);
      });
    }

    choices() {
      const { streams } = this.run;
      streams.forEach(({ name, group }, number) => {
        const option = element("option", this.stream, group ? `${name} (${group})` : name);
        option.value = number;
      });
      this.find(".stream").hidden = streams.length < 2;
      this.find(".choices").hidden = !streams.length;
      this.selectExplainedStream();
    }

    senders() {
      this.sender.replaceChildren();
      element("option", this.sender, "all senders").value = -1;
      this.now()?.senders.forEach((name, number) => { element("option", this.sender, name).value = number; });
    }

    now() { return this.run.streams[this.stream.value]; }

    /** Return the reception symbol of each pattern at the given time. */
    signs(at) {
      return this.run.patterns.map((spans) => {
        const last = spans[spans.length - 1];
        const span = spans.find(([from, until]) => from <= at && at < until) ?? (last && at >= last[1] ? last : undefined);
        return span ? span[2] : " ";
      });
    }

    show(at) {
      for (const time of this.root.querySelectorAll(".time")) time.textContent = seconds(at);
      this.chart.setCursor(at);
      const holds = ([, , , , from, until]) => from <= at + TOLERANCE && (at + TOLERANCE < until || until >= this.run.duration);
      const known = this.run.known.filter(holds);
      const signs = this.signs(at);
      this.showConditions(this.run.conditions.filter(holds));
      this.showPath(this.isTraced && Math.abs(at - this.run.wrong.at) < TOLERANCE);
      this.showPorts(known);
      this.showReceivers(signs);
      this.showMatrix(signs);
      this.showKnown(known);
      this.showLatest(at);
    }

    /** Label the boxes and links. A line can stand for several VLANs or links, whose conditions may differ. */
    showConditions(conditions) {
      const of = (isLink, number) => conditions.filter((entry) => entry[0] === number && entry[1] === isLink);
      this.boxes.forEach((box, number) => {
        const [, , condition = "", label] = of(false, number)[0] ?? [];
        const [text, detail] = this.details[number];
        box.dataset.condition = condition;
        text.textContent = label ?? detail;
        text.classList.toggle("state", Boolean(condition));
      });
      this.lines.forEach((line, number) => {
        const own = of(true, number);
        const [, , condition = "", label = ""] = own[0] ?? [];
        const isWhole = own.filter((entry) => entry[3] === label).length === this.run.lines[number].parts;
        line.dataset.condition = condition;
        line.classList.toggle("partly", !isWhole || label !== condition);
        const text = line.querySelector(".state");
        if (text) text.textContent = isWhole || !label ? label : `partly ${label}`;
        // The links of a switch share their first segments, which must not look faulty because of one link.
        if (!line.matches(`${NOT_FORWARDING}, [data-condition=silent]`)) this.boxes[0].before(line);
      });
    }

    showPorts(known) {
      const group = this.now()?.group;
      const facts = new Map();
      const devices = new Map();
      for (const [device, fact, port, what] of known) {
        if (fact === "member" && what !== group) continue;
        const key = port ? JSON.stringify([device, port]) : device;
        if (!facts.has(key)) facts.set(key, new Set());
        facts.get(key).add(fact);
        if (!devices.has(device)) devices.set(device, new Map());
        devices.get(device).set(fact, what);
      }
      for (const [number, ends, set] of this.ports) {
        const all = new Set(ends.flatMap((end) => [...(facts.get(JSON.stringify(end)) ?? [])]));
        const floods = ends.some(([device]) => facts.get(device)?.has("floods") && !devices.get(device).has("member"));
        const where = `${ends[0][0]} ${ends[0][1]}`;
        if (this.lines[number].matches(NOT_FORWARDING) || group === "") set("port", "");
        else if (all.has("member")) set("port member", all.has("router port") ? "MR" : "M", `${where}: member of ${group}`);
        else if (all.has("router port")) set("port router", "R", `${where}: router port`);
        else if (floods) set("port flood", "F", `${where}: ${group} is flooded`);
        else set("port closed", "–", `${where}: ${group} is not forwarded on this port`);
      }
      this.run.boxes.forEach((box, number) => {
        if (box.kind !== "switch") return;
        const querier = box.devices.map((device) => devices.get(device)?.get("querier")).find(Boolean);
        const floods = box.devices.some((device) => devices.get(device)?.has("floods"));
        const shown = querier?.length > MAX_QUERIER_LENGTH ? `…${querier.slice(1 - MAX_QUERIER_LENGTH)}` : querier;
        if (this.boxes[number].dataset.condition) this.badges[number]("says", "");
        else if (querier) this.badges[number]("says", `querier ${shown}`, `querier ${querier}`);
        else this.badges[number](floods ? "says" : "says no", "no querier");
      });
    }

    showReceivers(signs) {
      const stream = this.now();
      const chosen = Number(this.sender.value);
      const receptions = new Map();
      const counts = { "#": 0, "+": 0, ".": 0 };
      stream?.receivers.forEach((name, column) => {
        const row = stream.cells.map((cells, sender) =>
          chosen >= 0 && sender !== chosen || cells[column] < 0 ? " " : signs[cells[column]]);
        const reception = combinedReception(row);
        if (!reception) return;
        receptions.set(name, reception);
        counts[reception] += 1;
      });
      this.run.boxes.forEach((box, number) => {
        if (box.kind === "switch") return;
        const own = box.devices.filter((device) => receptions.has(device));
        const reception = combinedReception(own.map((device) => receptions.get(device)));
        const sends = chosen >= 0 && box.devices.includes(stream.senders[chosen]);
        if (sends) this.badges[number]("ear sends", "▶", "sends");
        else if (reception) this.badges[number](`ear ${RECEPTION[reception][0]}`, RECEPTION[reception][1], `receives ${RECEPTION[reception][2]}`);
        else this.badges[number]("ear", "");
      });
      const parts = Object.entries(counts).filter(([, count]) => count)
        .map(([reception, count]) => `${count} ${count === 1 ? "receives" : "receive"} ${RECEPTION[reception][2]}`);
      this.find(".hearing").textContent = parts.length
        ? `Of ${receptions.size} receiver${receptions.size === 1 ? "" : "s"}, ${parts.join(", ")}.` : "No receiver is a member of a group with traffic at this time.";
    }

    showMatrix(signs) {
      const place = this.find(".matrix");
      const stream = this.now();
      place.replaceChildren();
      if (!stream) return;
      if (Math.max(stream.senders.length, stream.receivers.length) > MAX_TABLE_SIZE) this.drawMatrix(place, stream, signs);
      else this.writeMatrix(place, stream, signs);
    }

    writeMatrix(place, { senders, receivers, cells }, signs) {
      const table = element("table", place);
      const head = element("tr", element("thead", table));
      element("th", head, "from ↓  to →", "small quiet").scope = "col";
      for (const name of receivers) {
        const title = element("th", head);
        title.scope = "col";
        element("span", title, name);
      }
      const body = element("tbody", table);
      const wrong = this.run.wrong;
      senders.forEach((sender, row) => {
        const line = element("tr", body);
        element("th", line, sender).scope = "row";
        receivers.forEach((receiver, column) => {
          const [kind, text, words] = RECEPTION[cells[row][column] < 0 ? " " : signs[cells[row][column]]] ?? ["", "", "not evaluated"];
          const cell = element("td", line, text, kind);
          cell.title = `${sender} → ${receiver}: ${words}`;
          if (wrong && wrong.sender === sender && wrong.receiver === receiver) cell.classList.add("first");
        });
      });
    }

    drawMatrix(place, { senders, receivers, cells }, signs) {
      const size = Math.max(1, Math.min(12, Math.floor(place.clientWidth / receivers.length)));
      const canvas = element("canvas", place);
      canvas.width = size * receivers.length;
      canvas.height = size * senders.length;
      canvas.setAttribute("role", "img");
      canvas.setAttribute("aria-label", `${senders.length} senders in rows and ${receivers.length} receivers in columns`);
      const style = getComputedStyle(document.documentElement);
      const pen = canvas.getContext("2d");
      for (const [reception, colour] of [["#", "--good-soft"], ["+", "--open"], [".", "--bad"]]) {
        pen.fillStyle = style.getPropertyValue(colour);
        cells.forEach((row, y) => row.forEach((cell, x) => {
          if (cell >= 0 && signs[cell] === reception) pen.fillRect(x * size, y * size, size, size);
        }));
      }
      canvas.addEventListener("pointermove", (event) => {
        const box = canvas.getBoundingClientRect();
        const row = Math.floor((event.clientY - box.top) / box.height * senders.length);
        const column = Math.floor((event.clientX - box.left) / box.width * receivers.length);
        const words = RECEPTION[signs[cells[row]?.[column]]]?.[2] ?? "not evaluated";
        canvas.title = `${senders[row]} → ${receivers[column]}: ${words}`;
      });
      const legend = element("ul", place, "", "legend small");
      for (const [kind, text] of [["all", "receives all datagrams"], ["drawn-some", "receives some"], ["drawn-nothing", "receives none"]]) {
        const item = element("li", legend);
        element("i", item, "", `swatch ${kind}`);
        item.append(text);
      }
      element("li", legend, "senders in rows, receivers in columns");
    }

    showKnown(known) {
      const place = this.find(".known");
      const group = this.now()?.group;
      place.replaceChildren();
      const table = element("table", place);
      const head = element("tr", element("thead", table));
      for (const title of ["switch", "querier", "router ports", group ? `members of ${group}` : "members"]) {
        element("th", head, title).scope = "col";
      }
      const body = element("tbody", table);
      for (const device of this.run.boxes.filter(({ kind }) => kind === "switch").flatMap(({ devices }) => devices)) {
        const own = known.filter(([name]) => name === device);
        const list = (fact, index) => own.filter((entry) => entry[1] === fact && (fact !== "member" || !group || entry[3] === group))
          .map((entry) => entry[index]).filter(Boolean);
        const line = element("tr", body);
        element("th", line, device).scope = "row";
        for (const names of [list("querier", 3), list("router port", 6), list("member", 6)]) {
          const shown = [...new Set(names)].sort(byNumber);
          const rest = shown.length - 12;
          element("td", line, shown.length ? shown.slice(0, 12).join(" ") + (rest > 0 ? ` and ${rest} more` : "") : "none");
        }
      }
    }

    showLatest(at) {
      const list = this.find(".latest");
      list.replaceChildren();
      const until = this.run.events.findLastIndex(([moment]) => moment <= at + TOLERANCE);
      for (let number = until; number >= 0 && number > until - MAX_LATEST_EVENTS; number -= 1) {
        const [moment, lane, text] = this.run.events[number];
        const item = element("li", list);
        element("time", item, seconds(moment));
        item.append(` ${lane ? `${lane}: ` : ""}${text}`);
      }
    }

    /** Turn highlighting on or off for the path of the explained datagram. */
    showPath(on) {
      const wrong = this.run.wrong;
      if (!wrong) return;
      const { way } = wrong;
      const mark = (elements, numbers, kind) => {
        for (const number of numbers) if (number !== null) elements[number]?.classList.toggle(kind, on);
      };
      mark(this.boxes, way.boxes, "passed");
      mark(this.lines, way.lines, "passed");
      mark(this.boxes, [way.stop_box], "stopped");
      mark(this.lines, [way.stop_line], "stopped");
      if (on) for (const number of way.lines) this.boxes[0].before(this.lines[number]);
      this.root.classList.toggle("traced", on);
      this.button?.setAttribute("aria-pressed", on);
    }

    selectExplainedStream() {
      const found = (this.run.wrong?.streams ?? [])
        .map(([wanted, address]) => this.run.streams.findIndex(({ name, group }) => name === wanted && group === address))
        .find((number) => number >= 0);
      if (found !== undefined) this.stream.value = found;
      this.senders();
    }
  }

  const runs = [...document.querySelectorAll(".run")].map((root) => new Run(root, data[root.dataset.run]));
  const stops = [...new Set(data.flatMap((run) => run.stops))].sort((a, b) => a - b);
  const explained = runs.filter(({ run }) => run.wrong);
  const failed = explained.find(({ root }) => !root.matches(".as-expected")) ?? explained[0];
  const wrong = document.getElementById("wrong");

  function show() {
    const at = Number(slider.value);
    document.getElementById("now").textContent = seconds(at);
    slider.setAttribute("aria-valuetext", seconds(at));
    for (const run of runs) run.show(at);
    wrong?.setAttribute("aria-pressed", failed.root.matches(".traced"));
  }

  function go(at) {
    slider.value = at;
    show();
  }

  /** Go to the explained datagram of a run and highlight its path, or else remove that highlight. */
  function toggle(chosen) {
    const on = !chosen.root.matches(".traced");
    for (const run of runs) run.isTraced = on && run === chosen;
    if (on) chosen.selectExplainedStream();
    go(chosen.run.wrong.at);
  }

  function step(forward) {
    const at = Number(slider.value);
    const found = forward ? stops.find((stop) => stop > at + TOLERANCE) : stops.findLast((stop) => stop < at - TOLERANCE);
    if (found !== undefined) go(found);
  }

  const keys = { n: () => step(true), p: () => step(false), f: () => wrong && toggle(failed) };
  slider.addEventListener("input", show);
  document.getElementById("next").addEventListener("click", keys.n);
  document.getElementById("previous").addEventListener("click", keys.p);
  wrong?.addEventListener("click", keys.f);
  document.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.altKey || event.metaKey || event.target.matches("select")) return;
    keys[event.key]?.();
  });
  for (const run of runs) {
    run.stream.addEventListener("change", () => { run.senders(); show(); });
    run.sender.addEventListener("change", show);
    run.button?.addEventListener("click", () => toggle(run));
    run.chart.onPick = go;
    run.chart.onView = (from, until) => {
      for (const other of runs) if (other !== run) other.chart.setView(from, until);
    };
  }
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", show);
  if (failed) toggle(failed);
  else show();
})();
