// Log viewer next to the timeline. Only the visible lines are in the document, so a log with
// thousands of lines costs no more than one with fifty.

const SPARE = 8;
const CONTEXT = 3;
const SAMPLE = "0123456789";

class Logs {
  constructor(host, logs, faults, selection, select) {
    this.selection = selection;
    this.select = select;
    this.nodes = logs.map((log) => log.node);
    this.lines = merged(logs, faults);
    this.shown = this.lines;
    this.build(host, logs);
    this.filter();
  }

  build(host) {
    this.node = html("select", { "aria-label": "logs of which node" },
      html("option", { value: "" }, "all nodes"),
      ...this.nodes.map((node, n) => html("option", { value: String(n) }, node)));
    this.find = html("input", { type: "search", placeholder: "find in logs", "aria-label": "find in logs" });
    this.found = html("span", { class: "soft" });
    this.rows = html("div", { class: "rows" });
    this.rows.style.setProperty("--who", `${Math.max(...this.nodes.map((node) => node.length))}ch`);
    this.box = html("div", {
      class: "lines", tabindex: "0", role: "log", "aria-live": "off",
      "aria-label": "log lines; arrow up and down select one, and move the timeline to it",
    }, this.rows);
    host.replaceChildren(html("div", { class: "log-bar" }, html("h4", {}, "Logs"), this.node, this.find, this.found), this.box);
    this.node.addEventListener("change", () => this.filter());
    this.find.addEventListener("input", () => this.filter());
    this.box.addEventListener("scroll", () => this.draw());
    this.box.addEventListener("keydown", (event) => this.key(event));
    // A log that was filled while its scenario was collapsed could not scroll.
    new ResizeObserver(() => { this.arrange(); this.showSelection(); }).observe(this.box);
    this.rows.addEventListener("click", (event) => {
      const row = event.target.closest("[data-line]");
      if (row && !String(getSelection())) this.choose(this.lines[Number(row.dataset.line)]);
    });
  }

  // Compute the top of each shown line from its length, because a long one wraps.
  arrange() {
    const sample = this.row({ time: 0, node: 0, text: SAMPLE }, "");
    this.rows.replaceChildren(sample);
    const range = new Range();
    range.selectNodeContents(sample.lastChild);
    const letter = range.getBoundingClientRect().width / SAMPLE.length;
    const { width, height } = sample.lastChild.getBoundingClientRect();
    const [columns, least] = [Math.floor(width / letter) || 1, sample.offsetHeight];
    this.tops = [0];
    for (const { text } of this.shown) {
      this.tops.push(this.tops.at(-1) + least + Math.max(0, Math.ceil(text.length / columns) - 1) * height);
    }
    this.rows.style.height = `${this.tops.at(-1)}px`;
  }

  // Return the position that shows a line below some context, in the upper half of the box.
  topFor(place) {
    const own = this.tops[Math.max(0, place)];
    return Math.max(this.tops[Math.max(0, place - CONTEXT)], own - this.box.clientHeight / 2);
  }

  key(event) {
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: 10, PageUp: -10 }[event.key];
    if (!step || !this.shown.length) return;
    event.preventDefault();
    const { place, side } = this.current();
    // The first step from a time between two lines goes to one of them.
    const onto = { before: step > 0, after: step < 0 }[side] ? Math.sign(step) : 0;
    this.choose(this.shown[clamp(place + step - onto, 0, this.shown.length - 1)]);
  }

  choose(line) {
    this.select({ time: line.order, line: line.number });
  }

  details(number) {
    const { node, text, time } = this.lines[number];
    return [
      html("div", { class: "head" }, text),
      ...(node < 0 ? [] : [row("log of", this.nodes[node])]),
      ...(time === null ? [row("time", "not recorded for this line")] : []),
    ];
  }

  // Return the shown line that is nearest to the selection, and whether that is "on" the line,
  // "before" it or "after" it.
  current() {
    const selection = this.selection();
    if (!selection) return { place: -1, side: "" };
    const { time, line: number } = selection;
    const place = this.shown.findIndex((line) => (number === undefined ? line.order >= time : line.number >= number));
    if (place < 0) return { place: this.shown.length - 1, side: "after" };
    return { place, side: this.shown[place].number === number ? "on" : "before" };
  }

  // A line that the user has chosen stays under the pointer.
  showSelection() {
    const { place, side } = this.current();
    const { scrollTop, clientHeight } = this.box;
    const top = side === "on" ? Math.min(Math.max(scrollTop, this.tops[place + 1] - clientHeight), this.tops[place]) : this.topFor(place);
    if (side) this.box.scrollTop = top;
    this.draw();
  }

  filter() {
    const wanted = this.find.value.toLowerCase();
    const node = this.node.value;
    this.shown = this.lines.filter((line) => (node === "" || line.node < 0 || line.node === Number(node))
      && (!wanted || line.text.toLowerCase().includes(wanted)));
    const logged = this.shown.filter((line) => line.node >= 0).length;
    this.found.textContent = `${count(logged)} line${logged === 1 ? "" : "s"}`;
    this.arrange();
    this.box.scrollTop = this.topFor(this.current().place);
    this.draw();
  }

  draw() {
    const { scrollTop, clientHeight } = this.box;
    const placeAt = (y) => this.tops.findLastIndex((top) => top <= y);
    const first = clientHeight ? Math.max(0, placeAt(scrollTop) - SPARE) : 0;
    const last = Math.min(this.shown.length, (clientHeight ? placeAt(scrollTop + clientHeight) : 0) + SPARE);
    this.rows.style.paddingTop = `${this.tops[first]}px`;
    const made = [];
    const { place, side } = this.current();
    for (let n = first; n < last; n++) made.push(this.row(this.shown[n], n === place ? side : ""));
    if (!this.shown.length) made.push(html("div", { class: "line soft" }, "no matching line"));
    this.rows.replaceChildren(...made);
  }

  row(line, side) {
    return html("div", {
      class: `line${side ? ` current ${side}` : ""}${line.gap ? " gap" : ""}`,
      "data-line": line.number,
    },
    html("span", { class: "at" }, line.time === null ? "" : line.time.toFixed(3)),
    html("span", { class: "who" }, this.nodes[line.node] ?? ""),
    html("span", { class: "text" }, line.text));
  }
}

// Merge the lines of all nodes by time. A line without a time stays after its predecessor.
// The markers of faults belong to no node, and appear only among lines that have times.
function merged(logs, faults) {
  const lines = [];
  const mark = (time, text) => lines.push({ node: -1, text, time, order: time, gap: true });
  if (logs.some((log) => log.times.some((time) => time !== null))) {
    for (const fault of faults.filter((each) => each.hold !== "skipped")) {
      mark(fault.start, `>>> fault: ${fault.label}`);
      if (fault.end > fault.start) mark(fault.end, `<<< healed: ${fault.label}`);
    }
  }
  logs.forEach((log, node) => {
    let before = 0;
    log.lines.forEach((text, n) => {
      if (n in log.gaps) {
        lines.push({ node, text: `… ${count(log.gaps[n])} bytes are omitted here; the log file is complete`, time: null, order: before, gap: true });
      }
      before = log.times[n] ?? before;
      lines.push({ node, text, time: log.times[n], order: before, gap: false });
    });
  });
  return lines
    .sort((a, b) => a.order - b.order || a.node - b.node)
    .map((line, number) => ({ ...line, number }));
}
