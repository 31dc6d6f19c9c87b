// Sequence diagram of the messages around a time: one column per node, one row per message, and a
// cross for each lost message.

const ROWS = 24;
const ROW = 26;
const TOP = 24;
const TIMES = 84;

class Messages {
  constructor(host, packed, nodes) {
    this.all = packed;
    this.sent = packed.sent.map((time) => time / MICRO);
    const active = new Set([...packed.source, ...packed.target].map((n) => packed.words[n]));
    this.nodes = nodes.filter((node) => active.has(node));
    this.first = 0;
    this.moment = 0;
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

  // Show the messages at a time, with a few earlier ones for context.
  jump(time) {
    this.moment = time;
    this.show(firstAt(this.sent, time) - Math.floor(ROWS / 4));
  }

  show(first) {
    this.first = clamp(first, 0, Math.max(0, this.sent.length - ROWS));
    this.draw();
  }

  draw() {
    const width = Math.max(this.frame.clientWidth, TIMES + this.nodes.length * 110);
    if (!this.frame.clientWidth) return;
    const last = Math.min(this.first + ROWS, this.sent.length);
    const height = TOP + (last - this.first) * ROW + 8;
    const gap = (width - TIMES) / this.nodes.length;
    const x = (node) => TIMES + (this.nodes.indexOf(node) + 0.5) * gap;
    const parts = this.nodes.flatMap((node) => [
      svg("line", { class: "life", x1: x(node), x2: x(node), y1: TOP - 6, y2: height }),
      svg("text", { class: "node", x: x(node), y: 13, "text-anchor": "middle" }, node),
    ]);
    for (let i = this.first; i < last; i++) parts.push(this.row(i, TOP + (i - this.first) * ROW, x, gap));
    this.frame.replaceChildren(svg("svg", { width, height, role: "img", "aria-label": this.summary(last) }, ...parts));
    this.status.textContent = this.summary(last);
    this.before.disabled = this.first === 0;
    this.after.disabled = last === this.sent.length;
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
    // Without this mark, the nodes would seem silent where the page leaves messages out.
    const omitted = this.all.omitted[i];
    const title = `${word("source")} → ${word("target")} at ${this.sent[i].toFixed(6)} s: ${word("text")} (${lost ? "lost" : `arrived ${words(this.all.took[i] / MICRO)} later`})`;
    return svg("g", { class: `message${lost ? " lost" : ""}${this.sent[i] >= this.moment ? "" : " before"}` },
      svg("title", {}, title),
      svg("text", { class: "at", x: TIMES - 14, y: line + 3, "text-anchor": "end" }, this.sent[i].toFixed(4)),
      ...(omitted ? [svg("text", { class: "at", x: TIMES - 14, y: line - 9, "text-anchor": "end" }, `⋯ ${count(omitted)} ⋯`)] : []),
      svg("line", { x1: from, x2: end, y1: line, y2: line }),
      lost
        ? svg("path", { class: "cross", d: `M${cross - 5} ${line - 5}l10 10m0 -10l-10 10` })
        : svg("path", { class: "head", d: `M${end} ${line}l${-direction * 7} -4v8z` }),
      svg("text", { x: left + room / 2, y: line - 4, "text-anchor": "middle" }, shorten(word("text"), room - 24, 7)));
  }

  summary(last) {
    const left = this.all.total - this.sent.length;
    return `${count(this.first + 1)} to ${count(last)} of ${count(this.sent.length)} messages between nodes, recorded from ${(this.all.since / MICRO).toFixed(1)} s on`
      + (left ? `; ${count(left)} more (⋯) are in messages.jsonl` : "");
  }
}
