// The package pg-logical-replication, on the table t (id, v) and the publication of_t of test_consumers.py.
// usage: node node_replication.js HOST PORT
'use strict';
const assert = require('assert');
const { Client } = require('pg');
const { LogicalReplicationService, PgoutputPlugin, Wal2JsonPlugin } = require('pg-logical-replication');

const address = { host: process.argv[2], port: Number(process.argv[3]), user: 'sherd', database: 'sherd' };

// Returns the messages up to the one that ends a transaction, and confirms that one.
async function readOneTransaction(plugin, slot, isLast) {
  const service = new LogicalReplicationService(address, { acknowledge: { auto: false, timeoutSeconds: 0 } });
  const messages = [];
  const end = await new Promise((resolve, reject) => {
    service.on('data', (lsn, message) => {
      if (!messages.some(isLast)) messages.push(message);
      if (isLast(message)) resolve(lsn);
    });
    service.on('error', reject);
    service.subscribe(plugin, slot).catch(reject);
  });
  await service.acknowledge(end);
  await service.stop();
  return messages;
}

async function main() {
  const sql = new Client(address);
  await sql.connect();
  const awaitFreeSlots = async () => {
    while ((await sql.query('SELECT FROM pg_replication_slots WHERE active')).rowCount > 0);
  };
  await sql.query("SELECT pg_create_logical_replication_slot(p, p) FROM unnest('{pgoutput,wal2json}'::text[]) p");
  await sql.query("INSERT INTO t VALUES (1, 'a')");
  await sql.query("INSERT INTO t VALUES (2, 'a')");
  for (const id of [1, 2]) {
    const pgoutput = new PgoutputPlugin({ protoVersion: 1, publicationNames: ['of_t'] });
    const messages = await readOneTransaction(pgoutput, 'pgoutput', (m) => m.tag === 'commit');
    assert.deepStrictEqual(messages.map((m) => m.tag), ['begin', 'relation', 'insert', 'commit']);
    assert.deepStrictEqual({ ...messages[2].new }, { id, v: 'a' });
    const [json] = await readOneTransaction(new Wal2JsonPlugin(), 'wal2json', () => true);
    assert.deepStrictEqual(json.change.map((c) => c.columnvalues), [[id, 'a']]);
    await awaitFreeSlots();
  }
  await sql.query('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots');
  await sql.end();
  console.log('ok');
}

main().catch((e) => {
  console.error(e);
  process.exit(1);
});
