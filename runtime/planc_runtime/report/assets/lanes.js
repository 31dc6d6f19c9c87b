// Upper half of the timeline: the axis, the plan's steps, the faults, and one lane per node.

const AXIS = 24;
const STEPS = 20;
const FAULT = 21;
const MOMENT_LETTER = 7.2;
const LANE = 26;
const VERSION = 14;
const NAME_LETTER = 8;
const NAME_MARGIN = 16;
const VERSION_COLOURS = 4;
const FAMILIES = ["process", "network", "clock", "disk", "resource", "honesty"];
const GRAVITY = ["step", "passed", "xfailed", "mark", "inconclusive", "failed", "finding"];

function gravity(moment) {
  return GRAVITY.indexOf(moment.kind);
}

// A label that does not fit loses the words before its nodes first. The colour still tells its kind.
function shortenFault(text, nodes, pixels) {
  const words = text.split(" ");
  const first = words.findIndex((word) => nodes.includes(word.replace(/[,)]$/, "")));
  if (shorten(text, pixels) === text || first < 1) return shorten(text, pixels);
  const rest = words.slice(first).join(" ");
  const kind = shorten(words.slice(0, first).join(" "), pixels - (rest.length + 1) * 6.3);
  return shorten(`${kind} ${rest}`.trim(), pixels);
}

// Faults that do not overlap share a row. The label next to a short fault counts as part of it.
function packFaults(faults, length, width) {
  const rows = [];
  const last = [];
  for (const fault of faults) {
    const end = fault.end === null ? length : fault.end;
    const letters = (fault.label.length * 6.3 + 14) * (length / width);
    const reach = fault.start + letters <= end ? end : end + Math.min(letters, length * 0.5);
    let row = rows.findIndex((until) => until <= fault.start);
    if (row < 0) row = rows.push(0) - 1;
    rows[row] = reach;
    // The time at which the label must end, however narrow the chart becomes.
    fault.next = Infinity;
    if (last[row]) last[row].next = fault.start;
    last[row] = fault;
    fault.row = row;
    fault.until = end;
  }
  return rows.length;
}

// Return the pixels that the label of a mark takes. At the right edge, it is before the mark.
function labelRoom(x, words, right) {
  const wide = words.length * MOMENT_LETTER + 4;
  const isBefore = x + wide > right;
  return { isBefore, from: isBefore ? x - wide : x, to: isBefore ? x : x + wide };
}

function collide(one, other) {
  return one.from < other.to + 8 && other.from < one.to + 8;
}

// Give each finding a row in which its label has room, and return the names of the rows. A further
// stack has another clock, so it has its own rows.
function packFindings(moments, length, width) {
  const rows = [{ name: "plan", rooms: [] }];
  const findings = moments.filter((each) => each.finding);
  for (const moment of findings.sort((a, b) => (a.stack ?? "").localeCompare(b.stack ?? ""))) {
    const room = labelRoom((moment.at / length) * width, moment.finding, width);
    const own = rows.filter((each) => each.stack === moment.stack);
    const free = own.find((each) => !each.rooms.some((other) => collide(room, other)));
    moment.row = free ? rows.indexOf(free) : rows.push({ name: own.length ? "" : moment.stack, stack: moment.stack, rooms: [] }) - 1;
    rows[moment.row].rooms.push(room);
  }
  return rows.map((each) => each.name);
}

function versionAt(lane, time) {
  return (lane.versions || []).find(([start, end]) => start <= time && time <= end)?.[2];
}

class Lanes {
  constructor(data) {
    this.data = data;
    this.rows = packFaults(data.faults, data.length, 900);
    this.versions = [...new Set(data.lanes.flatMap((lane) => (lane.versions || []).map(([, , name]) => name)))];
    this.arrange(900);
    this.names = data.lanes.map((lane) => lane.node);
    this.gutterWidth = Math.max(0, ...this.names.map((name) => name.length)) * NAME_LETTER + NAME_MARGIN;
    this.name = `h${Math.random().toString(36).slice(2, 8)}`;
    this.element = svg("svg", { class: "lanes", "aria-hidden": "true" });
  }

  // The rows are those of the whole run, so that zooming moves none of them.
  arrange(width) {
    const { moments, length, lanes } = this.data;
    this.stepRows = packFindings(moments, length, width);
    this.faultTop = AXIS + this.stepRows.length * STEPS;
    this.laneTop = this.faultTop + this.rows * FAULT + (this.rows ? 8 : 0);
    // The lane of an upgraded node is taller, because it has a strip of versions below its roles.
    this.tops = [this.laneTop];
    for (const lane of lanes) this.tops.push(this.tops.at(-1) + LANE + (lane.versions ? VERSION : 0));
    this.height = this.tops.at(-1) + 6;
  }

  draw(view, colours, width) {
    this.arrange(view.width);
    this.element.setAttribute("viewBox", `0 0 ${width} ${this.height}`);
    const clip = svg("clipPath", { id: `${this.name}c` }, svg("rect", {
      x: view.left, y: 0, width: view.width, height: this.height,
    }));
    const patterns = svg("defs", {},
      hatching(`${this.name}down`, colours["role-down"], colours.card, 45),
      hatching(`${this.name}paused`, colours["role-paused"], colours.card, -45),
      clip);
    const inside = svg("g", { "clip-path": `url(#${this.name}c)` });
    inside.append(...this.axis(view), ...this.steps(view), ...this.faults(view, colours, width));
    const parts = [patterns, ...this.gutter(view, colours), inside];
    this.data.lanes.forEach((lane, n) => inside.append(...this.lane(view, colours, lane, n)));
    this.element.replaceChildren(...parts);
  }

  gutter(view) {
    const label = (y, text, kind) =>
      svg("text", { x: view.left - 10, y, class: `label ${kind}`, "text-anchor": "end" }, text);
    const room = view.left - NAME_MARGIN;
    const found = [label(AXIS - 8, shorten(this.data.unit, room, 5.6), "small")];
    found.push(...this.stepRows.map((name, n) => label(AXIS + n * STEPS + 13, name, "small")));
    if (this.rows) found.push(label(this.faultTop + 14, "faults", "small"));
    this.data.lanes.forEach((lane, n) => {
      found.push(label(this.tops[n] + 17, shortenName(lane.node, this.names, room, NAME_LETTER), "node"));
      if (lane.versions) found.push(label(this.tops[n] + LANE + 7, "version", "small"));
    });
    return found;
  }

  axis(view) {
    return ticks(view).flatMap(({ time, text }) => [
      svg("line", {
        x1: view.x(time), x2: view.x(time), y1: AXIS - 5, y2: this.height, class: "grid",
      }),
      svg("text", {
        x: view.x(time), y: AXIS - 9, class: "tick",
        // A label at an edge is aligned to it, because half of a centred label would be clipped.
        "text-anchor": view.x(time) < view.left + 8 ? "start"
          : view.x(time) > view.left + view.width - 8 ? "end" : "middle",
      }, text),
    ]);
  }

  // A graver mark is drawn over the others, and its label gets room first.
  steps(view) {
    const right = view.left + view.width;
    const shown = this.data.moments
      .map((moment) => ({ ...moment, x: view.x(moment.at) }))
      .filter(({ x, kind }) => kind !== "workload" && x >= view.left - 2 && x <= right + 2)
      .sort((a, b) => gravity(b) - gravity(a));
    const labels = [];
    for (const { x, kind, text, finding, row = 0 } of shown.filter((moment) => gravity(moment) >= GRAVITY.indexOf("mark"))) {
      const words = shorten(kind === "mark" ? text : finding ?? kind, 130);
      const room = labelRoom(x, words, right);
      if (labels.some((other) => other.row === row && collide(room, other))) continue;
      const attributes = {
        x: room.isBefore ? x - 4 : x + 4, y: AXIS + row * STEPS + 13, class: `moment ${kind}`,
        "text-anchor": room.isBefore ? "end" : "start",
      };
      labels.push({ ...room, row, element: svg("text", attributes, words) });
    }
    // A mark at an edge would lose half of its width.
    const marks = shown.reverse().map(({ x, kind, row = 0 }) => svg("path", {
      d: `M${clamp(x, view.left + 1.5, right - 1.5)},${AXIS + row * STEPS + 2} v14`, class: `moment ${kind}`,
    }));
    return [...marks, ...labels.map((label) => label.element)];
  }

  faults(view, colours, width) {
    return this.data.faults.flatMap((fault) => {
      const left = view.x(fault.start);
      const right = Math.max(view.x(fault.until), left + 3);
      if (right < view.left || left > view.left + view.width) return [];
      const y = this.faultTop + fault.row * FAULT;
      const from = Math.max(left, view.left);
      const visible = Math.min(right, view.left + view.width) - from;
      const colour = colours[fault.family];
      const missed = fault.hold !== "installed";
      const text = `${missed ? "? " : ""}${fault.label}`;
      const free = Math.min(width, fault.next < view.to ? view.x(fault.next) : width);
      const within = shorten(text, visible - 12) === text || visible - 12 >= free - right - 10;
      const room = within ? visible - 12 : free - right - 10;
      return [
        svg("rect", {
          x: left, y: y + 2, width: right - left, height: FAULT - 5, rx: 3,
          class: `fault${missed ? " missed" : ""}`, fill: colour, stroke: colour,
        }),
        svg("text", {
          x: within ? from + 6 : right + 5, y: y + 14, class: "fault-name",
        }, shortenFault(text, fault.targets, room)),
      ];
    });
  }

  lane(view, colours, lane, n) {
    const y = this.tops[n];
    const found = [];
    for (const [start, end, role] of lane.segments) {
      if (end < view.from || start > view.to) continue;
      const left = Math.max(view.x(start), view.left - 1);
      const right = Math.min(view.x(end), view.left + view.width + 1);
      const kind = roleClass(role);
      const hatched = kind === "down" || kind === "paused";
      found.push(svg("rect", {
        x: left, y: y + 3, width: Math.max(right - left, 1), height: LANE - 10,
        class: `role ${kind}`, fill: hatched ? `url(#${this.name}${kind})` : undefined,
      }));
      const text = shorten(role, right - left - 10);
      if (text && kind !== "unknown") {
        const label = svg("text", { x: left + 6, y: y + 15, class: `role ${kind}` }, text);
        found.push(label);
      }
    }
    for (const time of lane.restarts || []) {
      found.push(svg("path", { d: `M${view.x(time)},${y + 10} l-5,-9 h10 z`, class: "restart" }));
    }
    return [...found, ...this.faultMarks(view, colours, lane, y), ...this.versionStrip(view, lane, y + LANE - 2)];
  }

  versionStrip(view, lane, y) {
    return (lane.versions || []).flatMap(([start, end, name]) => {
      if (end < view.from || start > view.to) return [];
      const left = Math.max(view.x(start), view.left - 1);
      const width = Math.max(Math.min(view.x(end), view.left + view.width + 1) - left, 1);
      const kind = `version v${this.versions.indexOf(name) % VERSION_COLOURS}`;
      return [
        svg("rect", { x: left, y, width, height: VERSION - 2, rx: 2, class: kind }),
        svg("text", { x: left + 6, y: y + 9.5, class: "version" }, shorten(name, width - 10)),
      ];
    });
  }

  // Underline a lane for each fault that affects the node without changing its role. A skewed clock
  // is a state of the node, so it also gets a label.
  faultMarks(view, colours, lane, y) {
    const found = [];
    for (const fault of this.data.faults) {
      if (fault.family === "process" || !fault.targets.includes(lane.node)) continue;
      const left = Math.max(view.x(fault.start), view.left);
      const right = Math.min(view.x(fault.until), view.left + view.width);
      if (right < view.left || left > view.left + view.width) continue;
      found.push(svg("rect", {
        x: left, y: y + LANE - 6, fill: colours[fault.family], class: `fault-mark ${fault.family}`,
        width: Math.max(right - left, 2), height: 3, rx: 1.5,
      }));
      if (fault.family !== "clock" || fault.hold !== "installed") continue;
      found.push(svg("rect", {
        x: left, y: y + 3, width: Math.max(right - left, 2), height: LANE - 10, class: "clock-off",
      }));
      const text = shorten("clock skewed", right - left - 10);
      if (text) found.push(svg("text", { x: left + 6, y: y + 15, class: "role clock-off" }, text));
    }
    return found;
  }

  // Return the item at a point: a fault, a node's role segment, or a step of the plan.
  under(view, x, y) {
    const time = view.time(x);
    if (y < this.faultTop) {
      const row = Math.max(0, Math.floor((y - AXIS) / STEPS));
      const near = this.data.moments
        .filter((moment) => (moment.row ?? 0) === row)
        .map((moment) => ({ moment, far: Math.abs(view.x(moment.at) - x) }))
        .filter(({ far }) => far <= 6)
        .sort((a, b) => Math.floor(a.far / 3) - Math.floor(b.far / 3) || gravity(b.moment) - gravity(a.moment));
      return near.length ? { moment: near[0].moment } : null;
    }
    if (y < this.laneTop) {
      const row = Math.floor((y - this.faultTop) / FAULT);
      const fault = this.data.faults.find((each) => each.row === row
        && view.x(each.start) - 4 <= x
        && Math.max(view.x(each.until), view.x(each.start) + each.label.length * 6.3) + 8 >= x);
      return fault ? { fault } : null;
    }
    const lane = this.data.lanes[this.tops.findIndex((top) => top > y) - 1];
    const segment = lane && lane.segments.find(([start, end]) => start <= time && time <= end);
    return segment ? { lane, segment, version: versionAt(lane, time) } : null;
  }
}
