// pg-boss: installation, workers at every node, retries, dead letters, singletons, schedules and supervision.
// It has only the API of OpenTelemetry, which sends nothing unless a program installs an exporter.
import assert from 'node:assert/strict';
import { once, EventEmitter } from 'node:events';
import pg from 'pg';
import { PgBoss } from 'pg-boss';

const [count, ...urls] = process.argv.slice(2);
const db = new pg.Pool({ connectionString: urls[0] });
const bosses = [0, 1, 2].map(i => new PgBoss({ connectionString: urls[i % urls.length], max: 4 }));
for (const boss of bosses) {
  boss.on('error', error => { throw error; });
}
await Promise.all(bosses.map(boss => boss.start())); // They race to install the schema.
const [first, second] = bosses;
await first.createQueue('dead');
await first.createQueue('work', { partition: true, retryLimit: 1, retryDelay: 0 });
await first.createQueue('failing', { retryLimit: 0, deadLetter: 'dead' });
await first.createQueue('single', { policy: 'short' });

await second.insert('work', Array.from({ length: count - 1 }, (_, n) => ({ data: { n: n + 1 } })));
await first.send('work', { n: 0, failsOnce: true }, { priority: 1 });
const progress = new EventEmitter();
const finished = once(progress, 'all');
let left = Number(count), hasFailed = false;
await Promise.all(bosses.map((boss, worker) => boss.work('work', { batchSize: 1, localConcurrency: 3, pollingIntervalSeconds: 0.5 },
  async ([job]) => {
    if (job.data.failsOnce && !hasFailed) {
      hasFailed = true;
      throw new Error('the first try fails');
    }
    await db.query('INSERT INTO done VALUES ($1, $2)', [job.data.n, worker]);
    if (--left === 0) progress.emit('all');
  })));
await finished;
await Promise.all(bosses.map(boss => boss.offWork('work', { wait: true })));

const id = await first.send('failing', { why: 'test' });
assert.equal((await second.fetch('failing'))[0].id, id);
await second.fail('failing', id, new Error('no'));
assert.deepEqual((await first.fetch('dead')).map(job => job.data), [{ why: 'test' }]);
assert.ok(await first.send('single', {}));
assert.equal(await second.send('single', {}), null);
await first.schedule('single', '0 0 1 1 *');
assert.equal((await second.getSchedules()).length, 1);
await first.supervise();
assert.deepEqual((await db.query("SELECT state, count(*) FROM pgboss.job WHERE name = 'work' GROUP BY 1")).rows,
  [{ state: 'completed', count }]);
const drift = await first.detectSchemaDrift();
assert.ok(drift.ok, JSON.stringify(drift));
await first.deleteQueue('work');
await Promise.all(bosses.map(boss => boss.stop()));
await db.end();
