// Lower half of the timeline: throughput and errors as bands, and each operation's latency as a
// point.
//
// Points are found by binary search in the sorted columns and drawn once per pixel, so the cost
// depends on the visible range and the chart's size, and not on the length of the history.

const BANDS = 76;
const BETWEEN = 18;
const POINTS = 190;
const DENSE = 3000;
const ROOM = 14;
const SIGN = 10;
const APART = 6;

class Operations {
  constructor(data) {
    this.data = data;
    this.all = operationsOf(data.operations);
    this.bands = data.bands;
    this.height = this.all.size ? BANDS + BETWEEN + POINTS + 12 : 0;
    this.top = BANDS + BETWEEN;
    this.marks = new Map(data.marks);
    this.culprits = new Set(data.culprits);
    const levels = this.all.level.filter((_, i) => this.all.took[i] >= 0 && !this.isInstant(i));
    const low = levels.reduce((a, b) => Math.min(a, b), 0);
    const high = levels.reduce((a, b) => Math.max(a, b), -6);
    this.low = Math.floor(low * 4) / 4 - 0.1;
    this.high = Math.max(Math.ceil(high * 4) / 4, this.low + 1) + 0.15;
    this.canvas = html("canvas", { class: "operations", "aria-hidden": "true" });
    // A canvas that is never drawn would keep its default shape, half as high as it is wide.
    if (!this.height) this.canvas.style.display = "none";
    this.signs = new Map();
    this.silent = this.all.took.some((took) => took < 0);
  }

  y(level) {
    const share = (level - this.low) / (this.high - this.low);
    return this.top + POINTS - share * (POINTS - ROOM);
  }

  yOf(i) {
    if (this.isInstant(i)) return this.top + POINTS - 2;
    return this.all.took[i] < 0 ? this.top + 6 : this.y(this.all.level[i]);
  }

  // The events of a stream have no latency, so they are drawn at the bottom of the chart.
  isInstant(i) {
    return this.all.kind[i] === "delivery" || this.all.kind[i] === "end";
  }

  range(view) {
    const slack = view.span * 0.004;
    return [firstAt(this.all.sent, view.from - slack), firstAt(this.all.sent, view.to + slack)];
  }

  draw(view, colours, width, selected) {
    if (!this.height) return;
    const context = sharp(this.canvas, width, this.height);
    context.font = "11px system-ui, sans-serif";
    this.drawWindows(context, view, colours);
    this.drawBands(context, view, colours);
    this.drawGrid(context, view, colours);
    context.save();
    context.beginPath();
    context.rect(view.left, 0, view.width, this.height);
    context.clip();
    this.drawPoints(context, view, colours);
    this.drawPercentiles(context, view, colours);
    this.drawMarked(context, view, colours, selected);
    context.restore();
  }

  drawWindows(context, view, colours) {
    context.save();
    context.globalAlpha = 0.09;
    for (const fault of this.data.faults) {
      if (fault.hold !== "installed") continue;
      const left = clamp(view.x(fault.start), view.left, view.left + view.width);
      const right = clamp(view.x(fault.until), view.left, view.left + view.width);
      context.fillStyle = colours[fault.family];
      if (right > left) context.fillRect(left, 0, right - left, this.height);
    }
    context.restore();
  }

  // Count operations per second by outcome. A slice is at least four pixels or ten operations wide,
  // because thinner slices show the generator's rhythm instead of the throughput.
  slices(view) {
    const [from, to] = this.range(view);
    const seen = (to - from) * (this.all.total / Math.max(1, this.all.size));
    const number = Math.floor(clamp(seen / 10, 20, Math.max(20, view.width / 4)));
    const width = view.span / number;
    const counts = OUTCOMES.map(() => new Float64Array(number));
    if (this.all.complete) {
      const [first, last] = this.range(view);
      for (let i = first; i < last; i++) {
        const place = Math.floor((this.all.sent[i] - view.from) / width);
        const counted = !this.all.kind[i] || this.all.kind[i] === "flow";
        if (counted && place >= 0 && place < number) counts[this.all.outcome[i]][place] += 1;
      }
      return { number, rates: counts.map((each) => each.map((n) => n / width)) };
    }
    for (let place = 0; place < number; place++) {
      const bin = Math.floor((view.from + (place + 0.5) * width) / this.bands.width);
      OUTCOMES.forEach((name, n) => {
        counts[n][place] = (this.bands[name][bin] || 0) / this.bands.width;
      });
    }
    return { number, rates: counts };
  }

  drawBands(context, view, colours) {
    const { number, rates } = this.slices(view);
    const most = Math.max(1e-9, ...rates[0].map((_, n) => rates.reduce((s, r) => s + r[n], 0)));
    const wide = view.width / number;
    const floor = BANDS;
    const base = new Float64Array(number).fill(0);
    OUTCOMES.forEach((name, n) => {
      context.fillStyle = colours[name];
      context.globalAlpha = n ? 0.9 : 0.55;
      for (let place = 0; place < number; place++) {
        const high = (rates[n][place] / most) * (BANDS - 10);
        if (high <= 0) continue;
        context.fillRect(view.left + place * wide, floor - base[place] - high, wide + 0.3, high);
        base[place] += high;
      }
    });
    context.globalAlpha = 1;
    context.fillStyle = colours.soft;
    context.textAlign = "right";
    context.fillText(view.left < 80 ? "ops/s" : "operations/s", view.left - 10, BANDS / 2 + 2);
    context.fillText(count(most), view.left - 10, 15);
    context.strokeStyle = colours.line;
    context.beginPath();
    context.moveTo(view.left, floor + 0.5);
    context.lineTo(view.left + view.width, floor + 0.5);
    context.stroke();
  }

  drawGrid(context, view, colours) {
    context.strokeStyle = colours.grid;
    context.fillStyle = colours.soft;
    context.textAlign = "right";
    for (let power = Math.ceil(this.low); power <= this.high; power++) {
      const y = Math.round(this.y(power)) + 0.5;
      context.beginPath();
      context.moveTo(view.left, y);
      context.lineTo(view.left + view.width, y);
      context.stroke();
      context.fillText(words(10 ** power).replace(/\.0+ /, " "), view.left - 10, y + 4);
    }
    context.fillText("latency", view.left - 10, this.top + POINTS + 10);
    if (this.silent) context.fillText(view.left < 80 ? "none" : "no response", view.left - 10, this.top + 10);
  }

  drawPoints(context, view, colours) {
    const [first, last] = this.range(view);
    if (last - first > DENSE) this.drawDense(context, view, colours, first, last);
    const sparse = last - first <= DENSE;
    const signs = OUTCOMES.map(() => []);
    // Only one of several overlapping markers is drawn.
    const across = Math.ceil((view.left + view.width) / APART) + 2;
    const taken = new Uint8Array(sparse ? 0 : OUTCOMES.length * across * (Math.ceil(this.height / APART) + 2));
    for (let i = first; i < last; i++) {
      const outcome = this.all.outcome[i];
      if (outcome === 0 && !sparse) continue;
      const x = view.x(this.all.sent[i]);
      const y = this.yOf(i);
      if (!sparse) {
        const place = (Math.round(y / APART) * across + Math.max(0, Math.round(x / APART))) * OUTCOMES.length + outcome;
        if (taken[place]) continue;
        taken[place] = 1;
      }
      signs[outcome].push(x, y);
    }
    signs.forEach((places, outcome) => this.drawSigns(context, colours, outcome, places));
  }

  drawDense(context, view, colours, first, last) {
    const ratio = window.devicePixelRatio || 1;
    const width = Math.ceil(view.width * ratio);
    const height = Math.ceil(POINTS * ratio);
    const counts = new Uint16Array(width * height);
    for (let i = first; i < last; i++) {
      if (this.all.outcome[i] !== 0) continue;
      const x = Math.round((view.x(this.all.sent[i]) - view.left) * ratio);
      const y = Math.round((this.yOf(i) - this.top) * ratio);
      if (x >= 0 && x < width - 1 && y >= 0 && y < height - 1) {
        const place = y * width + x;
        counts[place] += 2; counts[place + 1] += 1; counts[place + width] += 1;
      }
    }
    const image = new ImageData(width, height);
    const [red, green, blue] = rgb(colours.ok);
    const pixels = new Uint32Array(image.data.buffer);
    const colour = (blue << 16) | (green << 8) | red;
    for (let place = 0; place < counts.length; place++) {
      if (counts[place]) pixels[place] = colour | (Math.min(255, 90 + counts[place] * 26) << 24);
    }
    this.layer = this.layer || document.createElement("canvas");
    this.layer.width = width;
    this.layer.height = height;
    this.layer.getContext("2d").putImageData(image, 0, 0);
    context.drawImage(this.layer, view.left, this.top, width / ratio, height / ratio);
  }

  // A dot is ok, a cross is failed, and a triangle is unknown. Each marker is rendered once and
  // copied, which costs a tenth of drawing it again.
  drawSigns(context, colours, outcome, places) {
    const sign = this.sign(outcome, colours[OUTCOMES[outcome]]);
    for (let at = 0; at < places.length; at += 2) {
      context.drawImage(sign, places[at] - SIGN / 2, places[at + 1] - SIGN / 2, SIGN, SIGN);
    }
  }

  sign(outcome, colour) {
    const key = `${outcome} ${colour} ${window.devicePixelRatio}`;
    if (!this.signs.has(key)) this.signs.set(key, this.drawSign(outcome, colour));
    return this.signs.get(key);
  }

  drawSign(outcome, colour) {
    const canvas = document.createElement("canvas");
    const context = sharp(canvas, SIGN, SIGN);
    const size = 2.2;
    context.translate(SIGN / 2, SIGN / 2);
    context.fillStyle = context.strokeStyle = colour;
    context.beginPath();
    if (outcome === 0) {
      context.globalAlpha = 0.75;
      context.arc(0, 0, size * 0.85, 0, 2 * Math.PI);
      context.fill();
    } else if (outcome === 1) {
      context.lineWidth = 1.6;
      context.moveTo(-size, -size);
      context.lineTo(size, size);
      context.moveTo(size, -size);
      context.lineTo(-size, size);
      context.stroke();
    } else {
      context.lineWidth = 1.4;
      context.moveTo(0, -size * 1.3);
      context.lineTo(size * 1.2, size);
      context.lineTo(-size * 1.2, size);
      context.closePath();
      context.stroke();
    }
    return canvas;
  }

  drawPercentiles(context, view, colours) {
    const lines = [["p50", [], 1.6], ["p99", [5, 3], 1.2]];
    for (const [name, dashes, thick] of lines) {
      context.strokeStyle = colours.median;
      context.setLineDash(dashes);
      context.lineWidth = thick;
      context.beginPath();
      let drawing = false;
      const width = this.bands.slice;
      const first = Math.max(0, Math.floor(view.from / width) - 1);
      const last = Math.min(this.bands[name].length, Math.ceil(view.to / width) + 1);
      for (let bin = first; bin < last; bin++) {
        const value = this.bands[name][bin];
        if (value === null) { drawing = false; continue; }
        const x = view.x((bin + 0.5) * width);
        const y = this.y(Math.log10(Math.max(value / MICRO, 1e-6)));
        if (drawing) context.lineTo(x, y);
        else context.moveTo(x, y);
        drawing = true;
      }
      context.stroke();
    }
    context.setLineDash([]);
    context.lineWidth = 1;
  }

  drawMarked(context, view, colours, selected) {
    const ring = (i, colour, radius) => {
      const x = view.x(this.all.sent[i]);
      const y = this.yOf(i);
      context.strokeStyle = colour;
      context.lineWidth = 2;
      context.beginPath();
      context.arc(x, y, radius, 0, 2 * Math.PI);
      context.stroke();
      return [x, y];
    };
    // The culprits come last, so that no other ring covers theirs.
    for (const index of [...this.marks.keys()].sort((a, b) => this.culprits.has(a) - this.culprits.has(b))) {
      const i = this.all.places.get(index);
      if (i === undefined) continue;
      const culprit = this.culprits.has(index);
      const [x, y] = ring(i, culprit ? colours.culprit : colours.ink, culprit ? 8 : 5);
      if (culprit) {
        context.fillStyle = colours.culprit;
        context.font = "bold 12px system-ui, sans-serif";
        context.textAlign = "left";
        context.fillText("✗", x + 11, y + 4);
      }
    }
    if (selected !== undefined) {
      const [x, y] = ring(selected, colours.cursor, 6);
      const end = this.all.took[selected] < 0 ? view.left + view.width
        : view.x(this.all.sent[selected] - this.all.lag[selected] + this.all.took[selected]);
      context.beginPath();
      context.moveTo(x, y);
      context.lineTo(Math.max(end, x + 1), y);
      context.stroke();
    }
    context.lineWidth = 1;
  }

  // Return the nearest operation within reach, preferring the marked ones.
  near(view, x, y, reach = 14) {
    const first = firstAt(this.all.sent, view.time(x - reach));
    const last = firstAt(this.all.sent, view.time(x + reach));
    let best = null;
    let least = reach * reach;
    for (let i = first; i < last; i++) {
      const dx = view.x(this.all.sent[i]) - x;
      const dy = this.yOf(i) - y;
      const far = (dx * dx + dy * dy) * (this.marks.has(this.all.index[i]) ? 0.3 : 1);
      if (far < least) { least = far; best = i; }
    }
    return best;
  }

  described(i) {
    const operation = operationText(this.all, i);
    return { ...operation, marks: this.marks.get(operation.index) ?? [], sample: this.sampleOf(operation) };
  }

  // The history has no responses. A run keeps that of the first error of each kind.
  sampleOf({ index, call, answer, outcome }) {
    const alike = this.data.samples.filter((each) => call.startsWith(`${each.name}(`) && each.error === answer);
    return outcome === "ok" ? undefined : alike.find((each) => each.index === index) ?? alike[0];
  }

  // Return the place of an operation. Earlier releases stored only its time, and not its index.
  placeOf(index, time) {
    return this.all.places.get(index) ?? Array.from(this.marks.keys(), (marked) => this.all.places.get(marked))
      .find((i) => Math.abs(this.all.sent[i] - time) < 2 / MICRO);
  }

  // Return the next operation in a direction that is marked or was not ok.
  notable(from, step) {
    for (let i = from + step; i >= 0 && i < this.all.size; i += step) {
      if (this.all.outcome[i] !== 0 || this.marks.has(this.all.index[i])) return i;
    }
    return null;
  }
}
