// node-pg-migrate: migrations/ up, down by what it infers, and up again, each in one transaction under its advisory lock.
import assert from 'node:assert/strict';
import { runner } from 'node-pg-migrate';
import pg from 'pg';

const db = new pg.Client();
await db.connect();
const migrate = async direction => (await runner({
  databaseUrl: process.env.DATABASE_URL, dir: 'migrations', migrationsTable: 'pgmigrations', direction, count: Infinity,
  singleTransaction: true, log() {},
})).length;

assert.deepEqual([await migrate('up'), await migrate('up'), await migrate('down')], [1, 0, 1]);
assert.equal((await db.query("SELECT FROM pg_namespace WHERE nspname = 'shop'")).rowCount, 0);
await migrate('up');
await db.query("INSERT INTO shop.orders (total) VALUES (3)");
assert.deepEqual((await db.query('SELECT * FROM open_orders')).rows, [{ number: '100', state: 'open', twice: '6.00' }]);
await assert.rejects(db.query('UPDATE shop.orders SET total = -1'), { code: '23514' });
await db.end();
