// The most expensive statements and their plans, who runs them, what statements wait for, and the tables on which they conflict.
import { call, CallError } from './api.js';
import { chosenSpan, spanChoice, TimeChart } from './charts.js';
import { bar, card, empty, facts, failure, filterBox, h, missingNote, route, update } from './dom.js';
import { addToDraft } from './editor.js';
import { bytes, count, micros, tableName } from './format.js';
import { planTree } from './plan.js';
import { DataTable, numbers, texts } from './table.js';

/** @typedef {import('./types').Statement} Statement */
/** @typedef {import('./types').PlanHistory} PlanHistory */

/** @param {Statement | PlanHistory} s */
const keyOf = (s) => `${s.id} ${s.role} ${s.database}`;
/** @param {Statement} s */
const mean = (s) => s.total_us / Math.max(1, s.calls);

/** @type {Record<string, string>} */
const PART_COLORS = { running: 'blue', cpu_queue: 'heat-3', admission: 'amber', lock: 'red', reservation: 'heat-5', round_trip: 'teal',
  no_reply: 'heat-6', disk: 'good', commit: 'violet', retry: 'warning' };

/**
 * The parts of a statement's time that reach half a percent, the largest first.
 * @param {Statement} s
 */
const partsOf = (s) => Object.entries(s.parts_us)
  .map(([key, us]) => ({ name: key.replace('_', ' '), color: PART_COLORS[key] ?? 'muted',
    percent: Math.min(100, 100 * us / (s.total_us || 1)) }))
  .filter((part) => part.percent >= 0.5).sort((a, b) => b.percent - a.percent);
/** @param {Statement} s */
const partsText = (s) => partsOf(s).map((part) => `${part.name} ${part.percent.toFixed(0)} %`).join(', ');
/** @param {Statement} s */
const partsBar = (s) => h('span', { class: 'bar-cell parts', title: partsText(s) },
  h('span', { class: 'bar', role: 'img', 'aria-label': partsText(s) },
    partsOf(s).map((part) => h('span', { style: `width: ${part.percent.toFixed(1)}%; background: var(--${part.color})` }))),
  h('span', {}, partsOf(s)[0]?.name ?? ''));

/** @param {Statement} s */
async function planOf(s) {
  if (!/^[\s(]*(select|insert|update|delete|merge|with|values|table)\b/i.test(s.query)) {
    return empty('This kind of statement has no plan.');
  }
  try {
    const { error, results } = await call('plan', { id: s.id, node: s.node, role: s.role, database: s.database });
    return error ? failure(new CallError(200, `no plan can be made from this text: ${error.message}`,
      'The statistics keep a statement without its constants. Open it in the editor and put values in.')) : planTree(results[0]);
  } catch (error) {
    return failure(error);
  }
}

/** @param {string} title @param {import('./types').KeptPlan} p */
const keptPlan = (title, p) => h('div', {}, h('h3', {}, title),
  facts([['Id', p.id], ['Cause', p.cause], ['Since', new Date(p.since_ms).toLocaleString()], ['Calls', count(p.calls)],
    ['Typical time', micros(p.typical_us)], ['Typical rows read', count(p.typical_reads)]]),
  h('pre', {}, p.plan));

/** @param {PlanHistory} s */
const pastPlans = (s) => h('div', { class: 'columns' },
  ...s.plans.map((p) => keptPlan(p.is_pinned ? 'Pinned plan' : p.in_use ? 'Plan in use' : 'Earlier plan', p)));

/** @param {PlanHistory} s */
const regression = (s) => card('A plan has become worse', { note: `In database ${s.database}.` },
  h('pre', {}, s.query),
  h('div', { class: 'columns' }, ...s.plans.filter((p) => p.id === s.previous || p.id === s.worse)
    .map((p) => keptPlan(p.id === s.worse ? 'New plan' : 'Earlier plan', p))),
  h('p', { class: 'note' }, 'This brings the earlier plan back: ', h('code', {}, `SELECT sherd_pin_plan(${s.previous});`)));

/** @type {import('./types').OpenPage} */
export function openStatements(viewer) {
  const [missing, details, regressions] = [h('div'), h('div'), h('div', { id: 'regressions' })];
  /** @type {import('./types').Statements | undefined} */
  let answer;
  let chosen = '', filter = '', isOpen = true;

  /** @param {Statement} s */
  async function choose(s) {
    chosen = keyOf(s);
    const plan = h('div', {}, empty('Planning…'));
    const edit = h('a', { class: 'button', href: route('data', { database: s.database, view: 'sql' }),
      onclick: () => addToDraft(s.query) }, 'Open in the editor');
    const panel = card('Statement', { id: 'statement', note: 'The plan is made now, for any values of the parameters.', tools: [edit] },
      h('pre', {}, s.query),
      facts([['Role', s.user], ['Database', s.database], ['Calls', count(s.calls)], ['Mean', micros(mean(s))],
        ['Longest', micros(s.max_us)], ['Rows per call', count(s.rows / Math.max(1, s.calls))], ['Time spent', partsText(s)]]),
      plan, ...answer?.histories.filter((x) => keyOf(x) === chosen).map(pastPlans) ?? []);
    panel.tabIndex = -1;
    details.replaceChildren(panel);
    draw();
    panel.focus({ preventScroll: true });
    plan.replaceChildren(await planOf(s));
    panel.scrollIntoView({ block: 'nearest' });
  }

  /** @type {DataTable<Statement>} */
  const statements = new DataTable([
    { title: 'Statement', kind: 'wide', cell: (s) => h('button', { class: 'link sql', key: keyOf(s), onclick: () => choose(s) }, s.query) },
    texts('Database', (s) => s.database),
    numbers('Calls', (s) => s.calls),
    numbers('Mean', mean, micros),
    numbers('Longest', (s) => s.max_us, micros),
    { title: 'Total time', kind: 'number', sort: (s) => s.total_us,
      cell: (s) => bar(s.total_us / (answer?.total_us || 1), micros(s.total_us)) },
    { title: 'Time spent', cell: partsBar },
  ], { none: 'No statement to show.', sortBy: 'Total time', pageSize: 10, marks: (s) => keyOf(s) === chosen });
  /** @type {DataTable<import('./types').Conflicts>} */
  const conflicts = new DataTable([
    texts('Table', tableName, 'wide'),
    texts('Database', (t) => t.database),
    numbers('Retried', (t) => t.retries),
    numbers('Failed', (t) => t.failures),
  ], { none: 'No statement has met a conflict.', pageSize: 6 });
  /** @type {DataTable<import('./types').Contention>} */
  const contention = new DataTable([
    { title: 'Statement', kind: 'wide', cell: (s) => h('div', {}, h('code', {}, s.query), h('p', { class: 'note' }, s.remedy)) },
    texts('Database', (s) => s.database),
    numbers('Waits', (s) => s.waits),
    numbers('Waited', (s) => s.wait_us, micros),
    numbers('Failed', (s) => s.failures),
  ], { none: 'No statement has waited for a reservation or failed.', pageSize: 6 });
  /** @type {DataTable<import('./types').Usage>} */
  const usage = new DataTable([
    texts('Role', (u) => u.user, 'wide'),
    texts('Database', (u) => u.database),
    numbers('Running', (u) => u.active),
    numbers('Statements', (u) => u.statements),
    numbers('Rows read', (u) => u.rows_read),
    numbers('Returned', (u) => u.bytes_read, bytes),
    numbers('Queued', (u) => u.queued_us, micros),
    numbers('Processor time', (u) => u.cpu_us, micros),
  ], { none: 'No role has run a statement.', sortBy: 'Processor time', pageSize: 6 });
  const waits = new TimeChart('Time spent waiting, per second', [
    { label: 'Locks', color: 'amber', value: (p) => 1e6 * p.lock_wait },
    { label: 'Disk', color: 'teal', value: (p) => 1e6 * p.disk_wait },
    { label: 'Other nodes', color: 'violet', value: (p) => 1e6 * p.remote_wait },
  ], micros);

  function draw() {
    statements.show(answer?.statements.filter((s) => `${s.query} ${s.database} ${s.user}`.toLowerCase().includes(filter)) ?? []);
  }

  async function showWaits() {
    const history = viewer.is_monitor && await call('history', { span_ms: chosenSpan() });
    if (history && isOpen) {
      waits.show(history);
    }
  }

  async function showStatements() {
    answer = await call('statements');
    update(missing, missingNote(answer.missing));
    update(regressions, ...answer.histories.filter((s) => s.worse).map(regression));
    conflicts.show(answer.conflicts);
    contention.show(answer.contention);
    usage.show(answer.usage);
    draw();
  }

  waits.root.append(h('footer', {}, h('p', { class: 'note' }, 'These overlap, and add up over all sessions.'),
    spanChoice(showWaits)));
  const search = filterBox('Filter', (text) => {
    filter = text;
    draw();
  });
  return {
    content: [
      missing,
      regressions,
      card('Most expensive statements', { id: 'statements', note: 'Since each node started. Choose one to see its plan.', tools: [search] },
        statements.root),
      details,
      card('Usage by role and database', { id: 'usage', note: 'Since each node started, with the statements that are running.' },
        usage.root),
      h('div', { class: 'columns' }, viewer.is_monitor && waits.root,
        card('Conflicts by table', { id: 'conflicts', note: 'Retried by the server, or failed with SQLSTATE 40001.' }, conflicts.root)),
      card('Statements that wait or fail most', { id: 'contention', note: 'A failure counts for the statement whose read caused it.' },
        contention.root),
    ],
    refresh: async () => void await Promise.all([showStatements(), showWaits()]),
    close() {
      isOpen = false;
      waits.close();
    },
  };
}
