// The interactive timeline: one time range for all charts, with zoom, pan, hover and selection.

const OVERVIEW = 40;
const EDGE = 14;
const STREAM_EVENTS = { connect: "an attempt to connect", delivery: "a message arrived", end: "the subscription ended" };
const RESULT_LABELS = { connect: "position", delivery: "message" };

class Timeline {
  constructor(host, data, selection, select) {
    this.host = host;
    this.data = data;
    this.selection = selection;
    this.select = select;
    this.view = new TimeView(data.length);
    this.lanes = new Lanes(data);
    this.operations = new Operations(data);
    this.build(host);
    this.listen();
    redrawn.add(() => this.draw());
    new ResizeObserver(() => this.draw()).observe(this.plot);
    this.draw();
  }

  build(host) {
    const button = (text, label, act) => {
      const made = html("button", { type: "button", title: label, "aria-label": label }, text);
      made.addEventListener("click", () => { act(); this.draw(); });
      return made;
    };
    this.buttons = html("div", { class: "zoom" },
      button("−", "zoom out (-)", () => this.zoom(2)),
      button("+", "zoom in (+)", () => this.zoom(0.5)),
      button("all", "show the whole run (0)", () => this.view.show(0, this.data.length)));
    this.overview = html("canvas", { class: "overview", title: "drag to select the visible range" });
    this.tip = html("div", { class: "tip", hidden: "" });
    this.hover = html("div", { class: "cursor", hidden: "" });
    this.pin = html("div", { class: "cursor pin", hidden: "" });
    this.plot = html("div", {
      class: "plot", tabindex: "0", role: "group", "aria-roledescription": "timeline",
      "aria-label": `${this.data.alternative} Arrow keys move, plus and minus zoom, 0 shows all, `
        + "n and p go to the next and previous operation that is marked or was not ok.",
    }, this.lanes.element, this.operations.canvas, this.hover, this.pin, this.tip);
    this.status = html("p", { class: "status", "aria-live": "polite" });
    this.hint = html("p", { class: "hint" }, this.hintText());
    host.replaceChildren(
      html("div", { class: "controls" }, this.legend(), this.buttons),
      // The overview shows the rate of operations, so without any it would be blank.
      ...(this.operations.all.total ? [this.overview] : []),
      this.plot, html("div", { class: "below" }, this.hint, this.status));
  }

  hintText() {
    const left = this.operations.all.total - this.operations.all.size;
    const shown = left ? `${count(this.operations.all.size)} of ${count(this.operations.all.total)} `
      + "operations are shown individually: those that were not ok, those in counterexamples, the slowest, "
      + "and an even sample of the rest. The bands count all operations. " : "";
    return `${shown}A click pins a time, and Escape clears it. Ctrl + wheel, + and − zoom. Dragging and the `
      + "arrow keys pan. n and p go to the next and previous operation that is marked or was not ok.";
  }

  legend() {
    const item = (kind, text) => html("span", { class: "item" }, html("i", { class: `sign ${kind}` }), text);
    const roles = new Set(this.data.lanes.flatMap((lane) => lane.segments.map(([, , role]) => role)));
    const found = [...roles].sort().map((role) => item(`role-${roleClass(role)}`, role));
    if (this.data.lanes.some((lane) => lane.restarts)) found.push(item("restart", "automatic restart"));
    const FAULT_LABELS = {
      clock: "clock skewed", network: "network fault", disk: "disk fault",
      resource: "resource fault", honesty: "Byzantine fault",
    };
    for (const [family, text] of Object.entries(FAULT_LABELS)) {
      const there = this.data.faults.some((fault) => fault.family === family && fault.targets.length);
      if (there) found.push(item(`fault-mark-${family}`, text));
    }
    if (this.operations.height) {
      found.push(item("ok", "ok"), item("fail", "fail"), item("unknown", "unknown outcome"),
        item("median", "p50"), item("tail", "p99"));
    }
    if (this.operations.marks.size) found.push(item("marked", "cited by a check"));
    return html("div", { class: "legend" }, ...found);
  }

  draw() {
    const width = this.plot.clientWidth;
    if (!width) return;
    this.width = width;
    this.view.left = clamp(this.lanes.gutterWidth, width < 620 ? 62 : 104, Math.max(104, Math.round(width / 4)));
    this.view.width = width - this.view.left - EDGE;
    const colours = palette();
    this.lanes.draw(this.view, colours, width);
    this.operations.draw(this.view, colours, width, this.selection()?.place);
    this.drawOverview(colours, width);
    this.place(this.pin, this.selection()?.time ?? null);
  }

  showSelection() {
    const selection = this.selection();
    if (selection) this.view.bringIn(selection.time);
    this.status.textContent = selection?.place === undefined ? "" : this.inShort(selection.place);
    this.draw();
  }

  inShort(place) {
    const { call, outcome, sent, marks } = this.operations.described(place);
    return [`${call}: ${outcome}, sent at ${sent.toFixed(3)} s`, ...marks].join("; ");
  }

  details(what) {
    return details(what.place === undefined ? what : { operation: this.operations.described(what.place) });
  }

  later() {
    if (this.waiting) return;
    this.waiting = requestAnimationFrame(() => { this.waiting = 0; this.draw(); });
  }

  place(line, time) {
    const inside = time !== null && time >= this.view.from && time <= this.view.to;
    line.hidden = !inside;
    if (inside) line.style.left = `${this.view.x(time)}px`;
  }

  drawOverview(colours, width) {
    const context = sharp(this.overview, width, OVERVIEW);
    const { left, width: wide } = this.view;
    const x = (time) => left + (time / this.view.length) * wide;
    const bands = this.data.bands;
    const totals = bands.ok.map((n, i) => n + bands.fail[i] + bands.unknown[i]);
    const most = Math.max(1, ...totals);
    context.fillStyle = colours.window;
    context.fillRect(left, 0, wide, OVERVIEW);
    totals.forEach((total, i) => {
      const bad = bands.fail[i] + bands.unknown[i];
      const at = x(i * bands.width);
      const one = Math.max(1, wide / totals.length + 0.2);
      context.fillStyle = colours.ok;
      context.globalAlpha = 0.45;
      context.fillRect(at, OVERVIEW - (total / most) * (OVERVIEW - 10), one, OVERVIEW);
      context.fillStyle = colours.fail;
      context.globalAlpha = 0.9;
      const high = (bad / most) * (OVERVIEW - 10);
      context.fillRect(at, OVERVIEW - high, one, high);
    });
    context.globalAlpha = 1;
    for (const fault of this.data.faults) {
      context.fillStyle = colours[fault.family];
      context.fillRect(x(fault.start), 1, Math.max(2, x(fault.until) - x(fault.start)), 4);
    }
    context.fillStyle = colours.card;
    context.globalAlpha = 0.72;
    context.fillRect(left, 0, x(this.view.from) - left, OVERVIEW);
    context.fillRect(x(this.view.to), 0, left + wide - x(this.view.to), OVERVIEW);
    context.globalAlpha = 1;
    context.strokeStyle = colours.cursor;
    context.lineWidth = 1.5;
    context.strokeRect(x(this.view.from), 0.75, x(this.view.to) - x(this.view.from), OVERVIEW - 1.5);
  }

  // --- input handling ---

  listen() {
    this.plot.addEventListener("wheel", (event) => this.wheel(event), { passive: false });
    this.plot.addEventListener("pointerdown", (event) => this.press(event));
    this.plot.addEventListener("pointermove", (event) => this.move(event));
    this.plot.addEventListener("pointerleave", () => this.leave());
    this.plot.addEventListener("dblclick", (event) => {
      this.view.zoom(0.25, this.view.time(this.at(event).x));
      this.draw();
    });
    this.overview.addEventListener("pointerdown", (event) => this.choose(event));
  }

  at(event) {
    const box = this.plot.getBoundingClientRect();
    return { x: event.clientX - box.left, y: event.clientY - box.top };
  }

  wheel(event) {
    const sideways = Math.abs(event.deltaX) > Math.abs(event.deltaY) || event.shiftKey;
    if (event.ctrlKey || event.metaKey || event.altKey) {
      this.view.zoom(Math.exp(clamp(event.deltaY, -240, 240) / 300), this.view.time(this.at(event).x));
    } else if (sideways) {
      this.view.pan(((event.deltaX || event.deltaY) / this.view.width) * this.view.span);
    } else {
      return;
    }
    event.preventDefault();
    this.later();
  }

  // These keys work from the logs and the messages too, except those with which they scroll.
  key(event) {
    const all = () => this.view.show(0, this.data.length);
    const moves = {
      ArrowLeft: () => this.view.pan(-0.15 * this.view.span),
      ArrowRight: () => this.view.pan(0.15 * this.view.span),
      Home: all,
    };
    const acts = {
      "+": () => this.zoom(0.5), "=": () => this.zoom(0.5), "-": () => this.zoom(2), 0: all,
      n: () => this.step(1), p: () => this.step(-1),
      Escape: () => this.select(null),
      ...(event.target.closest(".lines, .scroll, select") ? {} : moves),
    };
    const act = acts[event.key];
    if (!act || event.ctrlKey || event.metaKey || event.altKey || event.target.matches("input")) return;
    event.preventDefault();
    act();
    this.draw();
  }

  // The pinned time stays where it is, unless the user has moved it out of view.
  zoom(factor) {
    const time = this.selection()?.time;
    this.view.zoom(factor, time >= this.view.from && time <= this.view.to ? time : undefined);
  }

  step(direction) {
    const { place, time = direction > 0 ? this.view.from : this.view.to } = this.selection() ?? {};
    const from = place ?? firstAt(this.operations.all.sent, time) - (direction > 0 ? 1 : 0);
    const next = this.operations.notable(from, direction);
    if (next !== null) this.selectOperation(next);
    else this.status.textContent = `no ${direction > 0 ? "later" : "earlier"} operation is marked or was not ok`;
  }

  selectOperation(place) {
    this.select({ time: this.operations.all.sent[place], place });
  }

  // Called when the user selects a bar in a counterexample.
  showOperation(index) {
    const place = this.operations.all.places.get(index);
    if (place === undefined) return;
    const sent = this.operations.all.sent[place];
    const span = Math.min(this.view.length, Math.max(1, this.view.length / 20));
    this.view.show(sent - span / 2, sent + span / 2);
    this.selectOperation(place);
  }

  // Return the selection of a finding, or null if it has no time in this run.
  atFinding(id) {
    const moment = this.data.moments.find((each) => each.finding === id);
    return moment ? { time: moment.at, place: this.operations.placeOf(moment.operation, moment.at), moment } : null;
  }

  showFault(fault) {
    const [from, to] = [fault.start, fault.end ?? fault.start];
    const slack = Math.max((to - from) * 0.3, this.view.length / 60);
    this.view.show(Math.max(0, from - slack), Math.min(this.view.length, to + slack));
    this.select({ time: from, fault });
  }

  press(event) {
    if (event.button !== 0) return;
    this.plot.focus({ preventScroll: true });
    this.fingers = this.fingers || new Map();
    this.fingers.set(event.pointerId, event.clientX);
    const start = { x: event.clientX, from: this.view.from, to: this.view.to, moved: false };
    this.plot.setPointerCapture(event.pointerId);
    const drag = (moved) => {
      if (moved.pointerId !== event.pointerId) return;
      const others = [...this.fingers].filter(([id]) => id !== event.pointerId);
      if (others.length) return this.pinch(others[0][1], this.fingers.get(event.pointerId), moved.clientX, event.pointerId);
      const pixels = moved.clientX - start.x;
      if (Math.abs(pixels) > 3) start.moved = true;
      if (!start.moved) return;
      this.leave();
      const seconds = (pixels / this.view.width) * (start.to - start.from);
      this.view.show(start.from - seconds, start.to - seconds);
      this.later();
    };
    const release = (ended) => {
      if (ended.pointerId !== event.pointerId) return;
      this.fingers.delete(event.pointerId);
      for (const name of ["pointermove"]) this.plot.removeEventListener(name, drag);
      for (const name of ["pointerup", "pointercancel"]) this.plot.removeEventListener(name, release);
      if (!start.moved && ended.type === "pointerup") this.click(ended);
    };
    this.plot.addEventListener("pointermove", drag);
    this.plot.addEventListener("pointerup", release);
    this.plot.addEventListener("pointercancel", release);
  }

  // Pinch zoom keeps the time range between the two fingers.
  pinch(other, before, now, id) {
    const box = this.plot.getBoundingClientRect();
    const old = Math.max(20, Math.abs(before - other));
    this.view.zoom(old / Math.max(20, Math.abs(now - other)), this.view.time((before + other) / 2 - box.left));
    this.fingers.set(id, now);
    this.later();
  }

  click(event) {
    const { x, y } = this.at(event);
    if (x < this.view.left) return;
    const found = this.under(x, y);
    if (found?.place !== undefined) this.selectOperation(found.place);
    else if (found?.moment?.finding) this.select(this.atFinding(found.moment.finding));
    else this.select({ ...found, time: found?.moment?.at ?? clamp(this.view.time(x), 0, this.view.length) });
  }

  under(x, y) {
    // The chart may be displayed smaller than it was drawn.
    const scale = this.lanes.element.getBoundingClientRect().height / this.lanes.height || 1;
    if (y / scale < this.lanes.height) return this.lanes.under(this.view, x, y / scale);
    const place = this.operations.near(this.view, x, y / scale - this.lanes.height);
    return place === null ? null : { place };
  }

  move(event) {
    if (event.buttons) return;
    const { x, y } = this.at(event);
    if (x < this.view.left || x > this.view.left + this.view.width) return this.leave();
    const time = this.view.time(x);
    this.place(this.hover, time);
    this.showTip(this.under(x, y), time, x, y);
  }

  leave() {
    this.hover.hidden = true;
    this.tip.hidden = true;
  }

  showTip(found, time, x, y) {
    this.tip.replaceChildren(html("b", { class: "time" }, `${time.toFixed(this.view.span < 1 ? 6 : 3)} s`), ...this.details(found ?? {}));
    this.tip.hidden = false;
    const room = this.plot.clientWidth;
    const wide = this.tip.offsetWidth;
    this.tip.style.left = `${clamp(x + 16 + wide > room ? x - wide - 16 : x + 16, 0, room - wide)}px`;
    this.tip.style.top = `${Math.max(0, y - this.tip.offsetHeight - 10)}px`;
  }

  choose(event) {
    const box = this.overview.getBoundingClientRect();
    const time = (moved) => clamp((moved.clientX - box.left - this.view.left) / this.view.width, 0, 1) * this.view.length;
    const start = time(event);
    const span = this.view.span;
    this.overview.setPointerCapture(event.pointerId);
    const drag = (moved) => {
      const end = time(moved);
      if (Math.abs(end - start) < this.view.length / 200) return;
      this.view.show(Math.min(start, end), Math.max(start, end));
      this.dragged = true;
      this.later();
    };
    const release = () => {
      this.overview.removeEventListener("pointermove", drag);
      this.overview.removeEventListener("pointerup", release);
      if (!this.dragged && !this.view.whole) this.view.show(start - span / 2, start + span / 2);
      this.dragged = false;
      this.draw();
    };
    this.overview.addEventListener("pointermove", drag);
    this.overview.addEventListener("pointerup", release);
  }
}

function row(name, text, kind = "") {
  return html("div", { class: `row ${kind}` }, html("span", {}, name), html("span", {}, text));
}

function sampleRow({ index, sample }) {
  const origin = sample.index === index ? "" : ` (that of operation ${sample.index}, which had the same error)`;
  return row("response", sample.response + origin);
}

// Return the details of an item as rows for the tooltip and the inspector.
function details({ operation, fault, lane, segment, version, moment }) {
  if (operation) {
    return [
      html("div", { class: `head ${operation.outcome}` }, operation.call),
      ...operation.marks.map((why) => row("marked", why, "marked")),
      row("outcome", operation.outcome, operation.outcome),
      row(operation.outcome === "ok" ? RESULT_LABELS[operation.kind] || "result" : "error", operation.answer),
      ...(operation.sample ? [sampleRow(operation)] : []),
      ...(operation.flow ? [row("in flow", `${operation.flow.call}: ${operation.flow.outcome}`, operation.flow.outcome)] : []),
      ...(STREAM_EVENTS[operation.kind] ? [row("stream", STREAM_EVENTS[operation.kind])] : []),
      row("client", operation.who),
      row("latency", operation.took === null ? "no response" : words(operation.took)),
      row("sent", `${operation.sent.toFixed(6)} s`),
      ...(operation.lag > 1e-6 ? [row("waited", `${words(operation.lag)} before that, which the latency includes`)] : []),
      row("index", `${operation.index}${operation.workload ? ` of ${operation.workload}` : ""}`),
      ...(operation.requests.length ? [html("h5", {}, "requests")] : []),
      ...operation.requests.map((each) => row(`+${words(each.sent - operation.sent)}`,
        `${each.call} → ${each.answer} (${each.took === null ? "no response" : words(each.took)})`, each.outcome)),
    ];
  }
  if (fault) {
    return [
      html("div", { class: "head" }, fault.label),
      ...(fault.name === fault.label ? [] : [row("written", fault.name)]),
      row("on", fault.targets.join(", ") || "links"),
      row("from, to", `${fault.start.toFixed(3)} s, ${fault.end === null ? "the end" : `${fault.end.toFixed(3)} s`}`),
      row(fault.hold, fault.proof, fault.hold === "installed" ? "" : "unknown"),
      ...(fault.effect ? [row(fault.met ? "effect" : "no effect", fault.effect)] : []),
      ...(fault.healed ? [row("healed", fault.healed)] : []),
      ...(fault.line ? [row("line", fault.line)] : []),
    ];
  }
  if (segment) {
    const [start, end, role, detail] = segment;
    return [
      html("div", { class: "head" }, `${lane.node}: ${role}`),
      row("from, to", `${start.toFixed(3)} s, ${end.toFixed(3)} s (${words(end - start)})`),
      ...(version ? [row("version", version)] : []),
      ...(detail ? [row("detail", detail)] : []),
    ];
  }
  if (moment) {
    return [
      html("div", { class: `head ${moment.kind}` }, moment.text),
      row(moment.kind, `${moment.finding ? `${moment.finding}, ` : ""}${moment.line} at ${moment.at.toFixed(3)} s`),
      ...(moment.stack ? [row("stack", `${moment.stack}, whose time counts from its own start`)] : []),
    ];
  }
  return [];
}
