// Draws the text of EXPLAIN as a tree.
import { bar, h } from './dom.js';
import { count, micros, plural } from './format.js';

/** @typedef {{title: string, indent: number, details: string[], children: Step[]}} Step */

/** A step begins with "->", or is the label of a subplan. Its details and children are indented further. @param {string[]} lines */
function parse(lines) {
  /** @type {Step} */
  const top = { title: '', indent: -1, details: [], children: [] };
  const path = [top];
  lines.forEach((line, i) => {
    const indent = line.search(/\S|$/);
    const text = line.trim();
    while (path[path.length - 1].indent >= indent) {
      path.pop();
    }
    const parent = path[path.length - 1];
    if (i === 0 || text.startsWith('->') || /^(SubPlan|InitPlan|CTE) [^:]*$/.test(text)) {
      const step = { title: text.replace(/^->\s*/, ''), indent, details: [], children: [] };
      parent.children.push(step);
      path.push(step);
    } else {
      parent.details.push(text);
    }
  });
  return top;
}

/** @param {Step} step */
function measures(step) {
  // The time and the rows are averages over the loops.
  const actual = /\(actual (?:time=[\d.]+\.\.([\d.]+) )?rows=(\d+) loops=(\d+)\)/.exec(step.title);
  const loops = Number(actual?.[3]);
  return {
    name: step.title.replace(/\s+\((cost=|actual |never ).*$/, ''),
    estimate: /\(cost=\S+ rows=(\d+) /.exec(step.title)?.[1],
    actual: actual && { ms: Number(actual[1] ?? 0) * loops, rows: Number(actual[2]) * loops, loops },
  };
}

/** @param {Step} step @param {number} totalMs @returns {HTMLElement} */
function draw(step, totalMs) {
  const { name, estimate, actual } = measures(step);
  const rows = [
    actual && `${plural(actual.rows, 'row')}${actual.loops > 1 ? ` in ${count(actual.loops)} loops` : ''}`,
    estimate && (actual ? `${count(Number(estimate))} expected` : `about ${plural(Number(estimate), 'row')}`),
  ].filter(Boolean).join(', ');
  return h('li', {},
    h('div', { class: name.includes('Full Scan') ? 'step full-scan' : 'step' },
      h('div', { class: 'step-head' }, h('strong', {}, name), h('span', { class: 'note' }, rows),
        actual && totalMs > 0 && bar(actual.ms / totalMs, micros(actual.ms * 1000))),
      step.details.filter((text) => !/^(Spans: 0|Shards:)$/.test(text)).map((text) => h('code', {}, text))),
    step.children.length > 0 && h('ul', {}, step.children.map((child) => draw(child, totalMs))));
}

/** Whether the result is the text form of EXPLAIN. @param {import('./types').Result} result */
export function isPlan({ columns, rows }) {
  return columns?.length === 1 && columns[0] === 'QUERY PLAN' && /^[A-Z]/.test(rows?.[0]?.[0] ?? '');
}

/** @param {import('./types').Result} result */
export function planTree({ rows = [] }) {
  const top = parse(rows.map(([line]) => line ?? ''));
  const totalMs = Math.max(0, ...top.children.map((step) => measures(step).actual?.ms ?? 0));
  return h('div', { class: 'plan' }, h('ul', { 'aria-label': 'Plan' }, top.children.map((step) => draw(step, totalMs))),
    top.details.length > 0 && h('p', { class: 'note' }, top.details.join(' · ')));
}
