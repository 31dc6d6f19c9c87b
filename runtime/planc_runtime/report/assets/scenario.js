// One scenario on the page. It is rendered when first opened.
//
// It holds the selection, which is null or a time with what was chosen there: the place of an
// operation, the number of a log line, a fault, a node's segment, a step or a finding. The
// timeline, the inspector, the logs and the messages only show it, and change it through `select`.

const BELOW_LOG_LINE = 60;
const POLLED_TIMES = "A line has the time at which planc first saw it, so it was written a little earlier.";

class Scenario {
  constructor(element) {
    this.element = element;
    this.ready = null;
    this.selection = null;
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
    const select = (selection) => this.select(selection);
    this.inspector = this.element.querySelector(".inspector");
    this.invitation = this.inspector.firstElementChild;
    this.timeline = new Timeline(host, this.data, () => this.selection, select);
    const logs = this.element.querySelector(".logs");
    if (this.data.logs.some((log) => log.lines.length)) {
      this.logs = new Logs(logs, this.data.logs, this.data.faults, () => this.selection, select);
      if (!this.data.has_exact_log_times) logs.append(html("p", { class: "soft empty" }, POLLED_TIMES));
    } else {
      logs.classList.add("none");
      logs.replaceChildren(html("p", { class: "soft empty" }, "The nodes wrote nothing to their logs."));
    }
    this.elsewhere = html("div", { class: "elsewhere" });
    logs.append(this.elsewhere);
    this.showFlows();
    this.showMessages();
    this.bind();
    this.select(this.opening());
  }

  // A scenario opens at its worst finding, else at any other failure, else at its first fault.
  opening() {
    const { failed_at: time, faults: [fault], moments } = this.data;
    const worst = moments.find((each) => each.finding);
    if (worst) return this.timeline.atFinding(worst.finding);
    if (time !== null) return { time, place: this.timeline.operations.placeOf(undefined, time) };
    return fault ? { time: fault.start, fault } : null;
  }

  selectFinding(id) {
    const selection = this.timeline?.atFinding(id);
    if (selection) this.select(selection);
  }

  place() {
    return this.timeline && { selection: this.selection, range: [this.timeline.view.from, this.timeline.view.to] };
  }

  restore(place) {
    if (!place || !this.timeline) return;
    this.select(place.selection);
    this.timeline.view.show(...place.range);
    this.timeline.draw();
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

  showMessages() {
    if (!this.data.messages) return;
    const section = this.element.querySelector(".messages");
    section.hidden = false;
    this.messages = new Messages(section.querySelector("div"), this.data.messages, this.data.lanes.map((lane) => lane.node), () => this.selection);
  }

  select(selection) {
    this.selection = selection;
    this.inspector.replaceChildren(...(selection ? this.described(selection) : [this.invitation]));
    this.elsewhere.replaceChildren(...this.logsOfStack(selection?.moment));
    for (const view of [this.timeline, this.logs, this.messages]) view?.showSelection();
  }

  // The page has only the first stack's logs, which say nothing about a trial of another.
  logsOfStack(moment) {
    if (!moment?.stack) return [];
    const links = this.element.querySelectorAll(`[data-logs-of="${moment.finding}"] a`);
    return [
      html("h4", {}, `Logs of ${moment.stack}`),
      html("div", { class: "links" }, ...Array.from(links, (each) => each.cloneNode(true))),
      html("p", { class: "soft" }, "A further stack ran this trial. Click a node's lane for the logs of the first stack."),
    ];
  }

  described(selection) {
    const { time, line, moment } = selection;
    return [
      html("h4", {}, `At ${time.toFixed(3)} s${moment?.finding ? `, finding ${moment.finding}` : ""}`),
      ...(line === undefined ? this.timeline.details(selection) : this.logs.details(line)),
      ...(moment?.stack ? [] : this.meanwhile(time)),
    ];
  }

  // List the active faults and each node's role at a time.
  meanwhile(time) {
    const lanes = this.data.lanes.flatMap((lane) => {
      const segment = lane.segments.findLast(([start, end]) => start <= time && time <= end);
      const text = segment && [segment[2], versionAt(lane, time)].filter(Boolean).join(", ");
      return segment ? [row(lane.node, text)] : [];
    });
    const faults = this.data.faults
      .filter((fault) => fault.start <= time && time <= fault.until)
      .map((fault) => row("active fault", fault.label));
    return lanes.length || faults.length ? [html("h5", {}, "at this time, with the roles of the last poll"), ...faults, ...lanes] : [];
  }

  // Scroll a diagram that is wider than the window to its culprit.
  showCulprits() {
    for (const frame of this.element.querySelectorAll(".frame")) {
      const culprit = frame.querySelector(".culprit rect");
      if (!culprit || frame.scrollWidth <= frame.clientWidth) continue;
      frame.scrollLeft = Number(culprit.getAttribute("x")) + Number(culprit.getAttribute("width")) - frame.clientWidth + 40;
    }
  }

  // Scroll to the timeline, and further if the selected log line would be below the window.
  reveal() {
    const { plot, host } = this.timeline;
    plot.focus({ preventScroll: true });
    const line = this.element.querySelector(".logs .current");
    const wanted = line ? line.getBoundingClientRect().bottom + BELOW_LOG_LINE - innerHeight : -Infinity;
    scrollBy(0, clamp(wanted, host.getBoundingClientRect().top, plot.getBoundingClientRect().top));
  }

  // Go to a step of the failure's diagram. One with several faults leads to the first.
  showStep(time, index, isFault) {
    const fault = isFault && this.data.faults.find((each) => Math.abs(each.start - time) < 2 / MICRO);
    if (fault) this.timeline.showFault(fault);
    else this.select({ time, place: this.timeline.operations.placeOf(index, time) });
  }

  bind() {
    this.showCulprits();
    this.element.querySelector(".explorer").addEventListener("keydown", (event) => this.timeline.key(event));
    const pressable = (node, act) => {
      node.tabIndex = 0;
      node.setAttribute("role", "button");
      const go = (event) => {
        // A section that expands within a row has its own clicks and keys.
        if (node.contains(event.target.closest("details"))) return;
        // A drag that selects text ends with a click too.
        if (event.type === "click" && String(getSelection()) && getSelection().containsNode(node, true)) return;
        event.preventDefault();
        act();
        this.reveal();
      };
      node.addEventListener("click", go);
      node.addEventListener("keydown", (event) => {
        if (event.key === "Enter" || event.key === " ") go(event);
      });
    };
    for (const bar of this.element.querySelectorAll(".proof:not(.other-run) [data-operation]")) {
      pressable(bar, () => this.timeline.showOperation(Number(bar.dataset.operation)));
    }
    for (const step of this.element.querySelectorAll(".conflict [data-start]")) {
      pressable(step, () => this.showStep(Number(step.dataset.start), Number(step.dataset.index), step.matches(".is-fault *")));
    }
    for (const button of this.element.querySelectorAll("button[data-finding]")) {
      button.hidden = false;
      button.addEventListener("click", () => {
        this.selectFinding(button.dataset.finding);
        this.reveal();
      });
    }
    for (const row of this.element.querySelectorAll("[data-fault]")) {
      pressable(row, () => this.timeline.showFault(this.data.faults[Number(row.dataset.fault)]));
    }
  }
}
