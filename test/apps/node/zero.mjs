// Runs Zero's replicator alone: its first copy into SQLite, and then its stream. This part of Zero opens no port and sends no telemetry.
// It prints the copied rows and each change, and resumes at the last URL in between. usage: node zero.mjs URL...
import { LogContext, consoleLogSink } from '@rocicorp/logger';
import SQLite from '@rocicorp/zero-sqlite3';
import postgres from 'postgres';

const source = new URL('../../zero-cache/src/services/change-source/pg/change-source-init.js', import.meta.resolve('@rocicorp/zero'));
const { initializePostgresChangeSource } = await import(source);
const log = new LogContext('error', {}, consoleLogSink);
const urls = process.argv.slice(2);
const sql = postgres(urls[0], { onnotice: () => {} });
const open = (url) => initializePostgresChangeSource(
  log, url, { appID: 'zero', shardNum: 0, publications: [] }, 'replica.db', { tableCopyWorkers: 2 }, {});
const print = (value) => console.log(JSON.stringify(value, (_, v) => (typeof v === 'bigint' ? String(v) : v)));

// Prints the changes up to the transaction that inserts into the table "done", and returns its position.
async function follow({ changeSource }, watermark) {
  const { changes, acks } = await changeSource.startStream(watermark);
  let isDone = false;
  for await (const [kind, change, position] of changes) {
    if (kind === 'data') {
      const table = change.relation ?? change.table ?? change.spec ?? change.id ?? change.relations?.[0];
      const isOwn = table?.name === 'replicas'; // Zero keys this table of its own by the time.
      print([change.tag, table?.name, change.key, isOwn ? null : change.new, change.column?.name]);
      isDone ||= change.tag === 'insert' && table.name === 'done';
    } else if (kind === 'commit' && isDone) {
      acks.push(['status', { ack: true }, position]);
      changes.cancel();
      await changeSource.stop();
      return position.watermark;
    }
  }
  throw new Error('the stream has ended');
}

const first = await open(urls[0]);
print(new SQLite('replica.db', { readonly: true }).prepare('SELECT id, title, state, tags, due FROM issue ORDER BY id').all());
await sql.unsafe(`INSERT INTO issue VALUES (3, 'third', 'open', '{}', NULL); UPDATE issue SET state = 'closed' WHERE id = 1`);
await sql.unsafe('ALTER TABLE issue ADD COLUMN votes int DEFAULT 0; DELETE FROM issue WHERE id = 2');
await sql.unsafe('INSERT INTO done VALUES (1)');
const watermark = await follow(first, first.subscriptionState.watermark);
await sql.unsafe(`CREATE TABLE label (name text PRIMARY KEY); INSERT INTO label VALUES ('bug')`);
await sql.unsafe('UPDATE issue SET votes = 2 WHERE id = 3; TRUNCATE label');
await sql.unsafe('DROP TABLE label; INSERT INTO done VALUES (2)');
await follow(await open(urls.at(-1)), watermark);
process.exit(0);
