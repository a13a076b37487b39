// Databases, their tables, unused indexes and branches, and the SQL editor.
import { call } from './api.js';
import { bar, card, filterBox, h, missingNote, route, update } from './dom.js';
import { addToDraft, createEditor } from './editor.js';
import { bytes, count, identifier, moment, plural, tableName } from './format.js';
import { DataTable, numbers, texts } from './table.js';

/** @typedef {import('./types').Table} Table */
/** @typedef {import('./types').CachedIndex} CachedIndex */

/** @param {string} database */
function createTables(database) {
  /** @type {Table[]} */
  let all = [];
  /** @type {CachedIndex[]} */
  let allCached = [];
  let filter = '', largest = 1;
  /** @param {Table} t */
  const browse = (t) => h('a', {
    href: route('data', { database, view: 'sql' }),
    onclick: () => addToDraft(`SELECT * FROM ${identifier(t.schema)}.${identifier(t.name)} LIMIT 100;`),
  }, tableName(t));
  /** @type {DataTable<Table>} */
  const tables = new DataTable([
    { title: 'Table', kind: 'wide', sort: tableName, cell: browse },
    numbers('Rows', (t) => t.rows, (n) => (n < 0 ? '–' : count(n))),
    numbers('Shards', (t) => t.shards),
    numbers('Full scans', (t) => t.full_scans),
    numbers('Index scans', (t) => t.indexes.reduce((sum, index) => sum + index.scans, 0)),
    numbers('Rows written', (t) => t.written),
    { title: 'Size', kind: 'number', sort: (t) => t.bytes,
      cell: (t) => bar(t.bytes / largest, t.bytes > 0 || t.rows >= 0 ? bytes(t.bytes) : '–') },
    { title: 'On disk', kind: 'number', sort: (t) => t.disk_bytes, cell: (t) => (t.disk_bytes > 0 ? bytes(t.disk_bytes) : '–') },
  ], { none: 'No table to show.', sortBy: 'Size', pageSize: 15 });
  /** @type {DataTable<{table: Table, name: string}>} */
  const unused = new DataTable([
    texts('Index', (x) => x.name, 'wide'),
    texts('Table', (x) => tableName(x.table)),
    numbers('Rows written to the table', (x) => x.table.written),
  ], { none: 'Every index has been used, or enforces a constraint.', sortBy: 'Rows written to the table', pageSize: 10 });
  /** @type {DataTable<CachedIndex>} */
  const cached = new DataTable([
    texts('Table', (x) => (x.index ? `${tableName(x)}, index ${x.index}` : tableName(x)), 'wide'),
    numbers('Node', (x) => x.node),
    numbers('Keys', (x) => x.keys),
    numbers('Changed since', (x) => x.changed_keys),
    numbers('Keys served', (x) => x.keys_served),
    { title: 'Memory', kind: 'number', sort: (x) => x.bytes, cell: (x) => bar(x.bytes / Math.max(x.limit_bytes, 1), bytes(x.bytes)) },
  ], { none: 'Nothing is cached. Reports fill the cache as they read.', sortBy: 'Memory', pageSize: 10 });

  /** @param {Table[]} fresh @param {CachedIndex[]} freshCached */
  function show(fresh, freshCached) {
    [all, allCached] = [fresh, freshCached];
    largest = all.reduce((most, t) => Math.max(most, t.bytes), 1);
    /** @param {Table | CachedIndex} t */
    const matches = (t) => tableName(t).toLowerCase().includes(filter);
    const matching = all.filter(matches);
    tables.show(matching);
    cached.show(allCached.filter(matches));
    unused.show(matching.flatMap(
      (table) => table.indexes.filter((x) => x.scans === 0 && !x.enforces).map(({ name }) => ({ table, name }))));
  }

  const search = filterBox('Filter', (text) => {
    filter = text;
    show(all, allCached);
  });
  return {
    content: [
      card('Tables', { id: 'tables', tools: [search],
        note: 'Rows and sizes are estimates for one replica, with indexes. Scans and writes count since each node started.' }, tables.root),
      card('Unused indexes', { id: 'unused', note: 'No statement has read these since the nodes started, and each slows writes down.' },
        unused.root),
      card('Column cache', { id: 'column-cache',
        note: 'The columns that reports have read, in the memory of each node. A full bar is all that the node gives to this cache.' },
      cached.root),
    ],
    show,
  };
}

/** The rows are in the order of the tree, so no column sorts. */
function createBranches() {
  /** @param {number | undefined} n */
  const size = (n) => (n === undefined ? '–' : bytes(n));
  /** @param {number} ms */
  const time = (ms) => (ms > 0 ? moment(ms) : '–');
  /** @type {DataTable<import('./types').Branch>} */
  const table = new DataTable([
    { title: 'Branch', kind: 'wide', cell: (b) => [b.depth > 1 ? `${'\u2003'.repeat(b.depth - 2)}└ ` : '',
      b.name === '' ? '' : h('a', { href: route('data', { database: b.name }) }, b.name), b.state === 'branch' ? '' : ` (${b.state})`] },
    { title: 'Parent', cell: (b) => (b.has_parent || b.parent === '' ? b.parent : `${b.parent} (dropped)`) },
    { title: 'Moment', cell: (b) => time(b.moment_ms) },
    { title: 'Expires', cell: (b) => time(b.expires_ms) },
    { title: 'Layers', kind: 'number', cell: (b) => count(b.layers) },
    { title: 'Owns', kind: 'number', cell: (b) => size(b.own_bytes) },
    { title: 'Pins', kind: 'number', cell: (b) => size(b.pinned_bytes) },
  ], { none: 'There are no branches. "sherd branch create" makes one.', pageSize: 25 });
  const note = 'A branch owns what it has written, and pins what its ancestors have changed or dropped since. '
    + 'Sizes are estimates for one replica.';
  return { content: [card('Branches', { id: 'branches', note }, table.root)], table };
}

/** @type {import('./types').OpenPage} */
export function openData(viewer, params) {
  const database = params.get('database') ?? viewer.database;
  const view = ['sql', 'branches'].find((name) => name === params.get('view')) ?? 'tables';
  const [databases, missing] = [h('nav', { class: 'databases', 'aria-label': 'Databases' }), h('div')];
  const editor = view === 'sql' ? createEditor(database) : undefined;
  const tables = view === 'tables' ? createTables(database) : undefined;
  const branches = view === 'branches' ? createBranches() : undefined;
  /** @param {string} name @param {string} text */
  const tab = (name, text) => h('a', { href: route('data', { database, view: name }), 'aria-current': name === view && 'page' }, text);
  return {
    content: [databases, h('nav', { class: 'tabs', 'aria-label': 'View' }, tab('tables', 'Tables'), tab('sql', 'SQL editor'),
      tab('branches', 'Branches')), missing, ...editor?.content ?? [], ...tables?.content ?? [], ...branches?.content ?? []],
    async refresh() {
      const data = await call('data', { database });
      data.databases.sort((a, b) => Number(b.tables > 0) - Number(a.tables > 0) || a.name.localeCompare(b.name));
      const withTables = data.databases.find((d) => d.tables > 0);
      if (!params.has('database') && tables && data.tables.length === 0 && withTables && databases.isConnected) {
        location.replace(route('data', { database: withTables.name, view }));
        return;
      }
      update(databases, data.databases.map((d) => h('a', {
        class: 'card', href: route('data', { database: d.name, view }), 'aria-current': d.name === database && 'true',
      }, h('strong', {}, d.name),
      h('span', { class: 'note' }, d.tables > 0 ? `${plural(d.tables, 'table')}, ${bytes(d.bytes)}` : 'no tables'))));
      update(missing, tables && missingNote([...new Set([...data.missing, ...data.column_cache.missing])]));
      tables?.show(data.tables, data.column_cache.indexes);
      branches?.table.show((await call('branches')).branches);
    },
    close: () => editor?.close(),
  };
}
