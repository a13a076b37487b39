// The load of each table's shards, in key order. Its size on the page does not depend on the number of shards.
import { empty, h } from './dom.js';
import { count, list, plural, rate, tableName } from './format.js';

/** @typedef {import('./types').Shard} Shard */
/** @typedef {{names: string[], database: string, shards: Shard[], loadOf: (shard: Shard) => number, load: number}} Row */
/** @typedef {(load: {requests: number, writes: number}) => number} Measure */

const ROWS_MAX = 12;
const CELLS_MAX = 96;
const LEVELS = 6;

/** @param {Shard[]} shards @param {(shard: Shard) => number} loadOf */
const hottest = (shards, loadOf) => shards.reduce((best, s) => (loadOf(s) > loadOf(best) ? s : best));

/**
 * A table with load has its own row. Idle tables that have the same shards share one. So do the tables of shards whose
 * leaders do not tell the load by table, and their row shows the whole load of those shards.
 * @param {import('./types').PlacedTable[]} tables @param {Map<number, Shard>} byId @param {Measure} measure
 */
function rowsOf(tables, byId, measure) {
  /** @type {Map<string, Row>} */
  const rows = new Map();
  for (const table of tables) {
    const shards = table.shards.flatMap((id) => byId.get(id) ?? []);
    /** @param {Shard} s */
    const loadOf = (s) => measure(s.by_table ? s.by_table[table.id] ?? { requests: 0, writes: 0 } : s);
    const key = shards.some((s) => s.by_table && loadOf(s) > 0) ? String(table.id) : `${table.shards.join()} ${table.database}`;
    let row = rows.get(key);
    if (row === undefined) {
      row = { names: [], database: table.database, shards, loadOf, load: shards.reduce((sum, s) => sum + loadOf(s), 0) };
      rows.set(key, row);
    }
    row.names.push(tableName(table));
  }
  return [...rows.values()].filter((row) => row.shards.length > 0).sort((a, b) => b.load - a.load || b.shards.length - a.shards.length);
}

/** @param {KeyboardEvent} event */
function moveFocus(event) {
  const cell = /** @type {HTMLElement} */ (event.target);
  const next = event.key === 'ArrowRight' ? cell.nextElementSibling : event.key === 'ArrowLeft' ? cell.previousElementSibling : null;
  if (next instanceof HTMLElement) {
    event.preventDefault();
    next.focus();
  }
}

/**
 * @param {import('./types').PlacedTable[]} tables @param {Map<number, Shard>} byId
 * @param {{measure: Measure, chosen: number, choose: (id: number) => void}} options
 */
export function heatMap(tables, byId, { measure, chosen, choose }) {
  const rows = rowsOf(tables, byId, measure);
  if (rows.length === 0) {
    return [empty('No table to show.')];
  }
  // An even load is not drawn as hot.
  const all = [...byId.values()];
  const highest = Math.max(measure(hottest(all, measure)), 3 * all.reduce((sum, s) => sum + measure(s), 0) / all.length);

  /** A cell stands for neighbouring shards, and shows the hottest of them. @param {Row} row */
  function cells({ shards, loadOf }) {
    const size = Math.ceil(shards.length / CELLS_MAX), peak = hottest(shards, loadOf);
    return Array.from({ length: Math.ceil(shards.length / size) }, (_, i) => {
      const part = shards.slice(i * size, (i + 1) * size), shard = hottest(part, loadOf), load = loadOf(shard);
      const label = `Shard ${shard.id}${shard.start && ` from ${shard.start}`}: ${rate(load)} a second` +
        (part.length > 1 ? `, the busiest of ${part.length} shards` : '');
      return h('button', {
        class: `heat-${load > 0 ? Math.ceil(LEVELS * load / highest) : 0}`,
        title: label,
        'aria-label': label,
        'aria-pressed': String(part.some((s) => s.id === chosen)),
        tabindex: shard === peak ? 0 : -1,
        onclick: () => choose(shard.id),
      });
    });
  }

  return [
    h('div', { class: 'heat' }, rows.slice(0, ROWS_MAX).flatMap((row) => [
      h('div', { class: 'heat-name', title: list(row.names, 30) }, h('strong', {}, list(row.names, 3)),
        h('span', { class: 'note' }, `${row.database}, ${plural(row.shards.length, 'shard')}`)),
      h('div', { class: 'heat-cells', role: 'group', 'aria-label': list(row.names, 3), onkeydown: moveFocus }, cells(row)),
      h('div', { class: 'number' }, `${rate(row.load)}/s`),
    ])),
    h('div', { class: 'heat-legend note' },
      h('span', {}, rows.length > ROWS_MAX ? `The ${ROWS_MAX} busiest of ${count(rows.length)} rows. Filter to see others.` : ''),
      '0', Array.from({ length: LEVELS + 1 }, (_, level) => h('i', { class: `heat-${level}` })), `${rate(highest)}/s`),
  ];
}
