// Sequence diagram of the messages around a time: one column per node, one row per message, and a
// cross for each lost message. A gap has its own row, or the nodes would seem silent there.

const ROWS = 24;
const ROW = 26;
const TOP = 24;
const TIMES = 84;

class Messages {
  constructor(host, packed, nodes, selection) {
    this.all = packed;
    this.selection = selection;
    this.sent = packed.sent.map((time) => time / MICRO);
    const active = new Set([...packed.source, ...packed.target].map((n) => packed.words[n]));
    this.nodes = nodes.filter((node) => active.has(node));
    this.first = 0;
    this.rows = packed.omitted.flatMap((omitted, i) => [
      ...(omitted ? [{ i, omitted }] : []), ...(i < this.sent.length ? [{ i }] : []),
    ]);
    this.build(host);
    redrawn.add(() => this.draw());
    new ResizeObserver(() => this.draw()).observe(this.frame);
  }

  build(host) {
    const button = (text, label, step) => {
      const made = html("button", { type: "button", "aria-label": label, title: label }, text);
      made.addEventListener("click", () => this.show(this.first + step));
      return made;
    };
    this.status = html("span", { class: "soft" });
    this.before = button("↑ earlier", "earlier messages", -ROWS);
    this.after = button("↓ later", "later messages", ROWS);
    this.frame = html("div", { class: "scroll exchange" });
    host.replaceChildren(html("div", { class: "log-bar" }, this.before, this.after, this.status), this.frame);
  }

  // Show the messages at the selected time, with a few earlier ones for context.
  showSelection() {
    const selection = this.selection();
    if (!selection) return this.draw();
    const next = firstAt(this.sent, selection.time);
    const place = this.rows.findIndex(({ i }) => i >= next);
    this.show((place < 0 ? this.rows.length : place) - Math.floor(ROWS / 4));
  }

  show(first) {
    this.first = clamp(first, 0, Math.max(0, this.rows.length - ROWS));
    this.draw();
  }

  draw() {
    const width = Math.max(this.frame.clientWidth, TIMES + this.nodes.length * 110);
    if (!this.frame.clientWidth) return;
    const last = Math.min(this.first + ROWS, this.rows.length);
    const height = TOP + (last - this.first) * ROW + 8;
    const gap = (width - TIMES) / this.nodes.length;
    const x = (node) => TIMES + (this.nodes.indexOf(node) + 0.5) * gap;
    const parts = this.nodes.flatMap((node) => [
      svg("line", { class: "life", x1: x(node), x2: x(node), y1: TOP - 6, y2: height }),
      svg("text", { class: "node", x: x(node), y: 13, "text-anchor": "middle" }, node),
    ]);
    this.rows.slice(this.first, last).forEach(({ i, omitted }, n) => {
      parts.push(omitted ? this.omission(i, TOP + n * ROW, width) : this.row(i, TOP + n * ROW, x, gap));
    });
    this.frame.replaceChildren(svg("svg", { width, height, role: "img", "aria-label": this.summary() }, ...parts));
    this.status.textContent = this.summary();
    this.before.disabled = this.first === 0;
    this.after.disabled = last === this.rows.length;
  }

  row(i, y, x, gap) {
    const word = (column) => this.all.words[this.all[column][i]];
    const [from, to] = [x(word("source")), x(word("target"))];
    const lost = this.all.took[i] < 0;
    const direction = Math.sign(to - from);
    const [left, room] = [Math.min(from, to), Math.abs(to - from)];
    const end = to - direction * 2;
    // The cross is drawn between two columns, so that it cannot be attributed to another node.
    const cross = to - direction * gap * 0.15;
    const line = y + 18;
    const title = `${word("source")} → ${word("target")} at ${this.sent[i].toFixed(6)} s: ${word("text")} (${lost ? "lost" : `arrived ${words(this.all.took[i] / MICRO)} later`})`;
    return svg("g", { class: `message${lost ? " lost" : ""}${this.sent[i] < this.selection()?.time ? " before" : ""}` },
      svg("title", {}, title),
      svg("text", { class: "at", x: TIMES - 14, y: line + 3, "text-anchor": "end" }, this.sent[i].toFixed(4)),
      svg("line", { x1: from, x2: end, y1: line, y2: line }),
      lost
        ? svg("path", { class: "cross", d: `M${cross - 5} ${line - 5}l10 10m0 -10l-10 10` })
        : svg("path", { class: "head", d: `M${end} ${line}l${-direction * 7} -4v8z` }),
      svg("text", { x: left + room / 2, y: line - 4, "text-anchor": "middle" }, shorten(word("text"), room - 24, 7)));
  }

  omission(i, y, width) {
    const [from, to] = [this.sent[i - 1], this.sent[i]].map((time) => time?.toFixed(3));
    const period = from && to ? `from ${from} to ${to} s` : from ? `after ${from} s` : `before ${to} s`;
    return svg("g", { class: "omission" },
      svg("rect", { x: 0, y: y + 4, width, height: ROW - 6 }),
      svg("text", { x: 8, y: y + 18 }, `⋯ ${count(this.all.omitted[i])} left out ${period}`));
  }

  summary() {
    const { total, stored, since } = this.all;
    const shown = this.sent.length;
    const file = stored > shown ? `; messages.jsonl has ${count(stored)}` : "";
    // Earlier releases stored only the last messages, and did not count the others.
    const start = total === stored ? `, recorded from ${(since / MICRO).toFixed(1)} s on` : "";
    return `${shown < total ? `${count(shown)} of ` : ""}${count(total)} messages between nodes${start}${file}`;
  }
}
