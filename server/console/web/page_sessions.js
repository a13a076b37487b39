// The sessions of all nodes, who blocks whom, and the buttons that cancel a statement or end a session.
import { call } from './api.js';
import { badge, card, choice, empty, failure, filterBox, h, missingNote, update } from './dom.js';
import { count, plural, span } from './format.js';
import { blockers } from './health.js';
import { DataTable } from './table.js';

/** @typedef {import('./types').Session} Session */

const WAITERS_SHOWN = 12;

/** @param {string | number} first @param {string} second */
const twoLines = (first, second) => [first, h('span', { class: 'note below' }, second)];

/** @param {Session} s */
function stateBadge(s) {
  return s.lock ? badge('warning', `waits for ${s.lock === 'advisory' ? 'an' : 'a'} ${s.lock} lock`)
    : s.state === 'active' ? badge('good', 'running') : badge(s.state.startsWith('idle in') ? 'accent' : 'plain', s.state);
}

/** Resolves to whether the viewer has agreed. @param {Session} s @param {boolean} terminates @returns {Promise<boolean>} */
function confirmed(s, terminates) {
  const dialog = h('dialog', { 'aria-labelledby': 'question' });
  dialog.append(
    h('h2', { id: 'question' }, terminates ? `End session ${s.pid}?` : `Cancel the statement of session ${s.pid}?`),
    h('p', {}, terminates ? `The client of ${s.user} is disconnected, and its open transaction is rolled back.`
      : `If ${s.user} is still running this statement, it fails with an error. The session stays connected.`),
    h('pre', {}, s.query),
    h('div', { class: 'tools' }, h('button', { autofocus: true, onclick: () => dialog.close() }, 'Leave it'),
      h('button', { class: 'danger', onclick: () => dialog.close('yes') }, terminates ? 'End the session' : 'Cancel the statement')));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove();
      resolve(dialog.returnValue === 'yes');
    };
  });
}

/** @type {import('./types').OpenPage} */
export function openSessions(_viewer, params) {
  const [missing, outcome, chains] = [h('div'), h('div'), h('div')];
  const marked = Number(params.get('pid'));
  /** @type {Session[]} */
  let sessions = [];
  let filter = '', showsIdle = false;

  /** @param {Session} s @param {boolean} terminates */
  async function signal(s, terminates) {
    if (!await confirmed(s, terminates)) {
      return;
    }
    try {
      await call('signal', { node: s.node, pid: s.pid, connected_us: s.connected_us, query_us: s.query_us,
        terminate: Number(terminates) });
      update(outcome, h('p', { class: 'message good', role: 'status' },
        terminates ? `Session ${s.pid} was ended.`
          : `The cancel has reached the statement of session ${s.pid}, which fails unless it was already committing.`));
      await refresh();
    } catch (error) {
      update(outcome, failure(error));
    }
  }

  /** @param {Session} s */
  const actions = (s) => h('span', { class: 'actions' },
    s.may_signal && s.state === 'active' && h('button', {
      key: `cancel ${s.pid}`, 'aria-label': `Cancel the statement of session ${s.pid}`, onclick: () => signal(s, false),
    }, 'Cancel'),
    s.may_signal && h('button', { key: `end ${s.pid}`, 'aria-label': `End session ${s.pid}`, onclick: () => signal(s, true) }, 'End'));

  /** @param {Session} s @param {number} depth @param {string} note */
  const link = (s, depth, note) => h('li', { class: depth === 0 ? 'holder' : 'waiter', style: `--depth: ${Math.min(depth, 6)}` },
    h('div', {}, h('div', { class: 'who' }, h('strong', {}, `Session ${s.pid}`), stateBadge(s),
      h('span', { class: 'note' }, [`for ${span(s.state_ms)}`, s.user, s.application, note].filter(Boolean).join(' · '))),
    h('code', {}, s.query)), actions(s));

  /** @type {DataTable<Session>} */
  const table = new DataTable([
    { title: 'Session', sort: (s) => String(s.pid).padStart(10), cell: (s) => twoLines(s.pid, `node ${s.node}`) },
    { title: 'Role', sort: (s) => s.user, cell: (s) => twoLines(s.user, `in ${s.database}`) },
    { title: 'Client', kind: 'clipped', sort: (s) => s.application, cell: (s) => twoLines(s.application || '–', s.client) },
    { title: 'State', sort: (s) => s.lock ?? s.state, cell: stateBadge },
    { title: 'For', kind: 'number', sort: (s) => (s.state === 'idle' ? -s.state_ms : s.state_ms), cell: (s) => span(s.state_ms) },
    { title: 'Statement', kind: 'wide', cell: (s) => h('code', { class: 'sql', title: s.query }, s.query) },
    { title: 'Actions', kind: 'number', cell: actions },
  ], { none: 'No session to show.', sortBy: 'For', marks: (s) => s.pid === marked });

  /** @param {ReturnType<typeof blockers>[number]} blocker */
  const chain = ({ holder, waiters }) => h('ul', { class: 'chain' },
    holder ? link(holder, 0, `blocks ${plural(waiters.length, 'session')}`)
      : h('li', { class: 'holder' }, h('strong', {}, 'A transaction that is ending, or whose node does not answer')),
    waiters.slice(0, WAITERS_SHOWN).map(({ session: s, depth }) => link(s, depth, s.lock_shard ? `shard ${s.lock_shard}` : '')),
    waiters.length > WAITERS_SHOWN &&
      h('li', { class: 'waiter note', style: '--depth: 1' }, `and ${count(waiters.length - WAITERS_SHOWN)} more`));

  function draw() {
    const all = blockers(sessions);
    update(chains, all.length === 0 ? empty('No session waits for a lock.') : all.slice(0, 10).map(chain));
    table.options.none = sessions.length > 0 && filter === '' ? 'Every session is idle.' : 'No session to show.';
    table.show(sessions.filter((s) => (showsIdle || s.state !== 'idle') &&
      `${s.pid} ${s.user} ${s.database} ${s.application} ${s.client} ${s.query}`.toLowerCase().includes(filter)));
  }

  async function refresh() {
    const answer = await call('sessions');
    sessions = answer.sessions;
    update(missing, missingNote(answer.missing), answer.total > sessions.length && h('p', { class: 'message' },
      `This page has ${count(sessions.length)} of ${count(answer.total)} sessions, the busy ones first. pg_stat_activity lists all.`));
    draw();
  }

  const tools = [
    filterBox('Filter', (text) => {
      filter = text;
      draw();
    }),
    choice('Sessions', [['Busy', false], ['All', true]], showsIdle, (value) => {
      showsIdle = value;
      draw();
    }),
  ];
  return {
    content: [missing, outcome, card('Who blocks whom', { id: 'blockers' }, chains),
      card('Sessions', { id: 'sessions', note: 'A session that is not running shows its last statement.', tools }, table.root)],
    refresh,
  };
}
