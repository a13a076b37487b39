// graphile-worker: its migrations, workers at every node, jobs from a trigger, named queues, job keys and retries.
import assert from 'node:assert/strict';
import { once, EventEmitter } from 'node:events';
import { Logger, makeWorkerUtils, run } from 'graphile-worker';
import pg from 'pg';

const [count, ...urls] = process.argv.slice(2);
const logger = new Logger(() => (level, message) => {
  if (level === 'error' && !message.includes('the first try fails')) {
    console.error(message);
    process.exitCode = 1;
  }
});
const db = new pg.Pool({ connectionString: urls[0] });
const utils = await makeWorkerUtils({ connectionString: urls[0], logger });
await utils.migrate();

await db.query(`
  CREATE TABLE wanted (n int);
  CREATE FUNCTION enqueue() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    PERFORM graphile_worker.add_job('work', json_build_object('n', NEW.n), queue_name := CASE WHEN NEW.n % 10 = 0 THEN 'serial' END);
    RETURN NEW;
  END $$;
  CREATE TRIGGER enqueue AFTER INSERT ON wanted FOR EACH ROW EXECUTE FUNCTION enqueue()`);
await db.query('INSERT INTO wanted SELECT generate_series(4, $1::int)', [count]);
await utils.addJobs([{ identifier: 'work', payload: { n: 3, failsOnce: true } }, { identifier: 'work', payload: { n: 2 } }]);
await utils.addJob('work', { n: -1 }, { jobKey: 'replaced' });
await utils.addJob('work', { n: 1 }, { jobKey: 'replaced' });
await utils.addJob('work', { n: -2 }, { jobKey: 'removed' });
await db.query("SELECT graphile_worker.remove_job('removed')");

const progress = new EventEmitter();
const finished = once(progress, 'all');
let left = Number(count);
const runners = await Promise.all([0, 1, 2].map(worker => run({
  connectionString: urls[worker % urls.length], concurrency: 3, maxPoolSize: 5, pollInterval: 500, noHandleSignals: true, logger,
  parsedCronItems: [],
  taskList: {
    async work(payload, helpers) {
      if (payload.failsOnce && helpers.job.attempts === 1) throw new Error('the first try fails');
      await helpers.query('INSERT INTO done VALUES ($1, $2)', [payload.n, worker]);
      if (--left === 0) progress.emit('all');
    },
  },
})));
await finished;
await Promise.all(runners.map(runner => runner.stop()));

const job = await utils.addJob('later', {}, { runAt: new Date('2999-01-01') });
assert.equal((await utils.rescheduleJobs([job.id], { priority: 5 }))[0].priority, 5);
assert.equal((await utils.permanentlyFailJobs([job.id], 'no'))[0].last_error, 'no');
assert.equal((await utils.completeJobs([job.id])).length, 1);
await utils.cleanup({ tasks: ['GC_JOB_QUEUES', 'GC_TASK_IDENTIFIERS', 'DELETE_PERMAFAILED_JOBS'] });
assert.deepEqual((await db.query('SELECT * FROM graphile_worker.jobs')).rows, []);
await utils.release();
await db.end();
