// One scenario on the page. It is rendered when first opened, and it links its views to each other.

class Scenario {
  constructor(element) {
    this.element = element;
    this.ready = null;
  }

  open() {
    this.ready = this.ready || this.make();
    return this.ready;
  }

  async make() {
    const word = this.element.querySelector("script[data-packed]");
    const host = this.element.querySelector(".timeline");
    if (!word || !host) return;
    try {
      this.data = unpackNow(word.textContent) || await unpack(word.textContent);
    } catch {
      host.textContent = "This browser cannot unpack the timeline's data; the tables below show the verdict.";
      return;
    }
    this.inspector = this.element.querySelector(".inspector");
    this.timeline = new Timeline(host, this.data, (time, what) => this.selected(time, what));
    const logs = this.element.querySelector(".logs");
    if (this.data.logs.some((log) => log.lines.length)) {
      this.logs = new Logs(logs, this.data.logs, this.data.faults, (time) => {
        this.timeline.view.bringIn(time);
        this.timeline.pinned = time;
        this.timeline.draw();
      });
      if (this.data.failed_at !== null) this.logs.jump(this.data.failed_at);
    } else {
      logs.classList.add("none");
      logs.replaceChildren(html("p", { class: "soft empty" }, "The nodes wrote nothing to their logs."));
    }
    this.showFlows();
    this.showMessages();
    this.bind();
  }

  showFlows() {
    if (!this.data.flows || !this.data.flows.length) return;
    const section = this.element.querySelector(".flows");
    const cell = (text) => html("td", { class: "num" }, text);
    section.hidden = false;
    section.querySelector("tbody").replaceChildren(...this.data.flows.map((row) => html("tr", {},
      html("td", { class: "mono" }, row.inner ? `\u2003↳ ${row.name}` : row.name),
      html("td", { class: "soft" }, row.inner ? "" : row.workload),
      ...row.counts.map((each) => cell(each.toLocaleString("en"))),
      ...[row.p50, row.p99].map((each) => cell(each === null ? "" : words(each / MICRO))))));
  }

  // The messages start at the failed expectation or, without one, at the first fault.
  showMessages() {
    if (!this.data.messages) return;
    const section = this.element.querySelector(".messages");
    section.hidden = false;
    this.messages = new Messages(section.querySelector("div"), this.data.messages, this.data.lanes.map((lane) => lane.node));
    this.messages.jump(this.data.around);
  }

  selected(time, what) {
    const found = details(what);
    this.inspector.replaceChildren(
      html("h4", {}, `At ${time.toFixed(3)} s`),
      ...found,
      ...(found.length ? [] : [html("p", { class: "soft" }, "nothing is selected at this time")]),
      ...this.meanwhile(time));
    if (this.logs) this.logs.jump(time);
    if (this.messages) this.messages.jump(time);
  }

  // List the active faults and each node's role at a time.
  meanwhile(time) {
    const lanes = this.data.lanes.flatMap((lane) => {
      const segment = lane.segments.find(([start, end]) => start <= time && time <= end);
      const text = segment && [segment[2], versionAt(lane, time)].filter(Boolean).join(", ");
      return segment ? [html("div", { class: "row" }, html("span", {}, lane.node), html("span", {}, text))] : [];
    });
    const faults = this.data.faults
      .filter((fault) => fault.start <= time && time <= fault.until)
      .map((fault) => html("div", { class: "row" }, html("span", {}, "active fault"), html("span", {}, fault.label)));
    return lanes.length || faults.length ? [html("h5", {}, "at this time"), ...faults, ...lanes] : [];
  }

  // Scroll a diagram that is wider than the window to its culprit.
  showCulprits() {
    for (const frame of this.element.querySelectorAll(".frame")) {
      const culprit = frame.querySelector(".culprit rect");
      if (!culprit || frame.scrollWidth <= frame.clientWidth) continue;
      frame.scrollLeft = Number(culprit.getAttribute("x")) + Number(culprit.getAttribute("width")) - frame.clientWidth + 40;
    }
  }

  bind() {
    this.showCulprits();
    const pressable = (node, act) => {
      node.tabIndex = 0;
      node.setAttribute("role", "button");
      const go = () => {
        act();
        this.timeline.plot.scrollIntoView({ block: "center", behavior: "smooth" });
      };
      node.addEventListener("click", go);
      node.addEventListener("keydown", (event) => {
        if (event.key === "Enter" || event.key === " ") { event.preventDefault(); go(); }
      });
    };
    for (const bar of this.element.querySelectorAll("[data-operation]")) {
      pressable(bar, () => this.timeline.showOperation(Number(bar.dataset.operation)));
    }
    for (const row of this.element.querySelectorAll("[data-from]")) {
      pressable(row, () => this.timeline.showSpan(Number(row.dataset.from), Number(row.dataset.to)));
    }
  }
}
