// The SQL editor. Each run has a session of its own on the server.
import { call } from './api.js';
import { card, failure, h, linkPages } from './dom.js';
import { count, micros, plural } from './format.js';
import { isPlan, planTree } from './plan.js';
import { DataTable } from './table.js';

const DRAFT = 'sherd.draft';
const AUTHOR = 'sherd.draft-author';
const MAY_HAVE_COMMITTED = /^(40003|08|57P)/;

/** For each run that has not ended, a sentence on how it has. @type {Set<Promise<string>>} */
const endings = new Set();

/** Drops the draft if another role has written it. @param {string} user */
export function claimDraft(user) {
  if (sessionStorage.getItem(AUTHOR) !== user) {
    sessionStorage.removeItem(DRAFT);
    sessionStorage.setItem(AUTHOR, user);
  }
}

/** Puts a statement below the editor's text, and comments that text out, so that it runs alone. @param {string} sql */
export function addToDraft(sql) {
  const draft = sessionStorage.getItem(DRAFT) ?? '';
  const earlier = (`\n\n${draft}`.endsWith(`\n\n${sql}`) ? draft.slice(0, -sql.length) : draft).trimEnd();
  sessionStorage.setItem(DRAFT, earlier === '' ? sql : `${earlier.replace(/(?<=^|[\r\n])(?!--|[\r\n])/g, '-- ')}\n\n${sql}`);
}

/** It is shown after the login has ended, and so has nothing from the statements. @param {import('./types').Outcome} outcome */
function endingOf({ error }) {
  if (error === null) {
    return 'The last run of the SQL editor has completed, and was not cancelled.';
  }
  return MAY_HAVE_COMMITTED.test(error.code) ? 'The last run of the SQL editor was interrupted, and may have been committed.'
    : `The last run of the SQL editor ${error.code === '57014' ? 'was cancelled' : 'has failed'}. Only what it had committed before stays.`;
}

/** For the login page: a message that follows each run that is under way to its end. */
export const runsUnderWay = () => [...endings].map((ending) => {
  const message = h('p', { class: 'message warning', role: 'status' }, 'A run of the SQL editor is still going on, and may commit.');
  ending.then((text) => message.replaceChildren(text));
  return message;
});

/** @param {Record<string, string | number>} fields */
function runSql(fields) {
  const outcome = call('sql', fields);
  const ending = outcome.then(endingOf, () => 'The last run of the SQL editor got no answer. It may go on, or have been committed.');
  endings.add(ending);
  ending.then(() => endings.delete(ending));
  return outcome;
}

/** @param {import('./types').Result} result */
function resultView(result) {
  const { columns, rows = [], tag, row_count: total } = result;
  if (columns === undefined) {
    return h('p', { class: 'message good' }, tag);
  }
  if (isPlan(result)) {
    return planTree(result);
  }
  /** @type {DataTable<(string | null)[]>} */
  const table = new DataTable(columns.map((title, i) => ({
    title,
    kind: rows.every((row) => /^-?\d+(\.\d+)?$/.test(row[i] ?? '0')) ? 'number' : 'value',
    cell: (row) => row[i] ?? h('span', { class: 'null' }, 'NULL'),
  })), { none: `No rows. The columns are ${columns.join(', ')}.`, pageSize: 50 });
  table.show(rows);
  const part = rows.length < total ? `The first ${count(rows.length)} of ` : '';
  return h('div', { class: 'result' }, table.root, total > 0 && h('p', { class: 'note' }, part + plural(total, 'row')));
}

/** @param {import('./types').Outcome} outcome */
function outcomeView({ results, result_count: total, notices, error, rolled_back: wasOpen, duration_us: duration }) {
  return card('Result', { id: 'result', tools: [h('span', { class: 'note' }, micros(duration))] }, h('div', { class: 'stack' },
    notices && h('pre', {}, notices.trimEnd()),
    results.filter((result) => result.tag !== null).map(resultView),
    total > results.length && h('p', { class: 'note' }, `Not shown: ${plural(total - results.length, 'more result')}.`),
    error && h('p', { class: 'message critical', role: 'alert' }, h('strong', {}, `Error ${error.code}: ${error.message}`),
      [error.detail, error.hint && linkPages(error.hint)].map((text) => text && h('span', { class: 'below' }, text))),
    error && !wasOpen && total > 0 && !MAY_HAVE_COMMITTED.test(error.code)
      && h('p', { class: 'message warning' }, 'The earlier statements of this run were rolled back, except those before a COMMIT.'),
    wasOpen && h('p', { class: 'message warning' }, 'The open transaction was rolled back. Put COMMIT into the same run.')));
}

/** @param {string} database */
export function createEditor(database) {
  const text = h('textarea', { rows: 8, spellcheck: 'false', autocapitalize: 'off', 'aria-label': 'SQL', placeholder: 'SELECT …' });
  const output = h('div');
  const stopButton = h('button', { class: 'danger', hidden: true, onclick: stop }, 'Stop');
  let running = '';

  async function stop() {
    if (running) {
      await call('stop', { run: running }).catch((error) => output.replaceChildren(failure(error)));
    }
  }

  /** Runs the selection, or else the whole text. @param {string} prefix makes the text a part of one statement */
  async function run(prefix) {
    const from = text.selectionStart < text.selectionEnd ? text.selectionStart : 0;
    const sql = text.selectionStart < text.selectionEnd ? text.value.slice(from, text.selectionEnd) : text.value;
    if (running || sql.trim() === '') {
      return;
    }
    running = String(Math.random());
    stopButton.hidden = false;
    output.replaceChildren(h('p', { class: 'message', role: 'status' }, 'Running…'));
    try {
      const send = () => runSql({ database, sql: prefix + sql, run: running, single: Number(prefix !== '') });
      let outcome = await send();
      if (prefix === 'EXPLAIN ' && outcome.error?.code === '42P02') { // The statement has parameters.
        prefix = 'EXPLAIN (GENERIC_PLAN) ';
        outcome = await send();
      }
      output.replaceChildren(outcomeView(outcome));
      const position = (outcome.error?.position ?? 0) - prefix.length;
      if (position > 0) {
        const at = from + [...sql].slice(0, position - 1).join('').length;
        text.focus();
        text.setSelectionRange(at, at);
      }
    } catch (error) {
      output.replaceChildren(failure(error));
    }
    running = '';
    stopButton.hidden = true;
  }

  text.value = sessionStorage.getItem(DRAFT) ?? '';
  queueMicrotask(() => { // once it is on the page
    text.scrollTop = text.scrollHeight;
  });
  text.oninput = () => sessionStorage.setItem(DRAFT, text.value);
  text.onkeydown = (event) => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      run('');
    }
  };
  addEventListener('pagehide', stop);
  return {
    content: [
      card('SQL editor', { id: 'editor', note: `Each run is a new session in the database ${database}. With a selection, only that runs.` },
        text,
        h('div', { class: 'tools editor-tools' },
          h('button', { class: 'primary', onclick: () => run('') }, 'Run'),
          h('button', { onclick: () => run('EXPLAIN ') }, 'Explain'),
          h('button', { title: 'This runs the statement, also if it writes.', onclick: () => run('EXPLAIN ANALYZE ') }, 'Run and explain'),
          stopButton, h('span', { class: 'note' }, h('kbd', {}, 'Ctrl'), ' ', h('kbd', {}, 'Enter'), ' runs'))),
      output,
    ],
    close() {
      removeEventListener('pagehide', stop);
      stop();
    },
  };
}
