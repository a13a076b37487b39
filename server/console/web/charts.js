// Charts of the cluster's history, drawn by Chart.js.
import { choice, h, update } from './dom.js';
import { clock, moment } from './format.js';

/** @typedef {import('./types').Point} Point */
/** @typedef {{label: string, color: string, value: (point: Point) => number | null, isRight?: boolean}} Series */

const SPAN = 'sherd.span';
const MINUTE = 60000;

export const chosenSpan = () => Number(sessionStorage.getItem(SPAN) ?? 10 * MINUTE);

/** @param {() => void} changed */
export function spanChoice(changed) {
  /** @type {[string, number][]} */
  const spans = [['10 min', 10 * MINUTE], ['1 hour', 60 * MINUTE], ['6 hours', 360 * MINUTE], ['1 day', 1440 * MINUTE]];
  return choice('Period', spans, chosenSpan(), (ms) => {
    sessionStorage.setItem(SPAN, String(ms));
    changed();
  });
}

/** @param {string} name */
const color = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

/** Round local times, at most six. @param {number} from @param {number} until */
function timeTicks(from, until) {
  const step = MINUTE * ([0.25, 0.5, 1, 2, 5, 10, 15, 30, 60, 120].find((minutes) => (until - from) / MINUTE / minutes <= 6) ?? 240);
  const offset = new Date(from).getTimezoneOffset() * MINUTE;
  const first = Math.ceil((from - offset) / step) * step + offset;
  return Array.from({ length: Math.floor((until - first) / step) + 1 }, (_, i) => ({ value: first + i * step }));
}

/** A line is broken where no node has a sample. @param {import('./types').History} history @param {Series} series */
function lineOf({ points, step_ms }, series) {
  return points.flatMap((point, i) => {
    const here = { x: point.time_ms, y: series.value(point) ?? NaN };
    return i > 0 && point.time_ms - points[i - 1].time_ms > 2.5 * step_ms ? [{ x: point.time_ms - step_ms, y: NaN }, here] : [here];
  });
}

/** A sample without a neighbour is on no line, and needs a dot. @param {{y: number}[]} line */
const dotsOf = (line) => line.map((_, i) => (Number.isFinite(line[i - 1]?.y) || Number.isFinite(line[i + 1]?.y) ? 0 : 2));

export class TimeChart {
  /** @param {string} title @param {Series[]} series @param {(n: number) => string} format @param {{isBytes?: boolean}} [options] */
  constructor(title, series, format, { isBytes = false } = {}) {
    this.series = series;
    this.format = format;
    this.isBytes = isBytes;
    this.legend = h('ul', { class: 'legend' });
    this.canvas = h('canvas', { role: 'img', 'aria-label': `${title} over time` });
    this.waiting = h('p', { class: 'waiting' }, 'Waiting for the first samples…');
    this.root = h('section', { class: 'card chart', 'aria-label': title },
      h('header', {}, h('h2', {}, title), this.legend), h('div', { class: 'canvas' }, this.canvas, this.waiting));
    /** @type {import('chart.js').Chart<'line'> | undefined} */
    this.chart = undefined;
  }

  /** @param {Point[]} points @param {boolean} isRight */
  valueAxis(points, isRight) {
    const series = this.series.filter((s) => Boolean(s.isRight) === isRight);
    const highest = Math.max(0, ...series.flatMap((s) => points.map((p) => s.value(p) ?? 0)));
    const stepSize = this.isBytes ? 2 ** Math.ceil(Math.log2(Math.max(1024, highest * 1.05) / 4)) : undefined;
    return {
      display: series.length > 0,
      position: isRight ? /** @type {const} */ ('right') : /** @type {const} */ ('left'),
      min: 0,
      max: stepSize && 4 * stepSize,
      grid: { color: color('grid'), drawBorder: false, drawTicks: false, drawOnChartArea: !isRight },
      ticks: {
        color: color(this.series.some((s) => s.isRight) ? series[0].color : 'muted'),
        padding: 8,
        maxTicksLimit: 5,
        stepSize,
        callback: (/** @type {string | number} */ value) => this.format(Number(value)),
      },
    };
  }

  /** @param {import('./types').History} history */
  show(history) {
    const { points, until_ms: until } = history;
    const last = points.at(-1);
    const from = Math.max(history.from_ms, Math.min(points[0]?.time_ms ?? until, until - MINUTE));
    this.waiting.hidden = last !== undefined;
    update(this.legend, this.series.map((s) => {
      const value = last && s.value(last);
      const text = typeof value === 'number' ? this.format(value) : '–';
      return h('li', { style: `--series: var(--${s.color})` }, s.label, ' ', h('strong', {}, text));
    }));
    const options = /** @type {const} */ ({ animation: false, maintainAspectRatio: false });
    Object.assign(Chart.defaults.font, { family: getComputedStyle(document.body).fontFamily, size: 11 });
    this.chart ??= new Chart(this.canvas, { type: 'line', data: { datasets: [] }, options });
    const lines = this.series.map((s) => lineOf(history, s));
    this.chart.data.datasets = this.series.map((s, i) => ({
      label: s.label,
      data: lines[i],
      yAxisID: s.isRight ? 'right' : 'y',
      borderColor: color(s.color),
      backgroundColor: `${color(s.color)}1f`,
      fill: i === 0,
      borderWidth: 1.75,
      pointRadius: dotsOf(lines[i]),
      pointBackgroundColor: color(s.color),
    }));
    this.chart.options = {
      ...options,
      interaction: { mode: 'index', intersect: false },
      plugins: {
        legend: { display: false },
        tooltip: {
          displayColors: false,
          callbacks: { title: ([item]) => moment(item.parsed.x), label: (item) => `${item.dataset.label}: ${this.format(item.parsed.y)}` },
        },
      },
      scales: {
        x: {
          type: 'linear',
          min: from,
          max: last?.time_ms ?? until,
          grid: { display: false, borderColor: color('line') },
          afterBuildTicks: (axis) => {
            axis.ticks = timeTicks(axis.min, axis.max);
          },
          ticks: { color: color('muted'), maxRotation: 0, callback: (value) => clock(Number(value), until - from <= 3.5 * MINUTE) },
        },
        y: this.valueAxis(points, false),
        ...(this.series.some((s) => s.isRight) ? { right: this.valueAxis(points, true) } : {}),
      },
    };
    this.chart.update();
  }

  close() {
    this.chart?.destroy();
  }
}
