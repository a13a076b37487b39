// usage: node transfer.js HOST:PORT[,HOST:PORT...] BATCH COUNT
//
// Makes COUNT transfers from account 1 to account 2, each exactly once, whichever node fails meanwhile.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { Client, DatabaseError } = require('pg');

const ATTEMPTS = 20;
// A conflict, a deadlock, a lost connection or an unknown outcome, and a node that stops or does not serve yet.
const RETRY_SQLSTATES = /^(40|08|57P)/;

class Database {
  // node-postgres takes a single host, so this class moves on to the next one itself.
  constructor(hosts) {
    this.hosts = hosts.split(',');
    this.client = null;
  }

  async connect() {
    const host = this.hosts.shift();
    this.hosts.push(host);
    const client = new Client({ connectionString: `postgresql://sherd@${host}/sherd`, connectionTimeoutMillis: 5000, keepAlive: true });
    this.client = client;
    // Without a listener, a broken connection would end the process.
    client.on('error', () => { client.isBroken = true; });
    try {
      await client.connect();
    } catch (error) {
      client.isBroken = true;
      throw error;
    }
  }

  async close() {
    await this.client?.end();
    this.client = null;
  }

  // Runs body in a transaction until that commits. The body must be safe to repeat after a commit.
  async run(body) {
    for (let attempt = 1; ; attempt++) {
      try {
        if (!this.client) await this.connect();
        await this.client.query('BEGIN');
        const result = await body(this.client);
        await this.client.query('COMMIT');
        return result;
      } catch (error) {
        const sqlstate = error instanceof DatabaseError ? error.code : this.client.isBroken ? '08006' : '';
        if (sqlstate.startsWith('40')) {
          await this.client.query('ROLLBACK').catch(() => this.close());
        } else {
          await this.close();
        }
        if (attempt === ATTEMPTS || !RETRY_SQLSTATES.test(sqlstate)) throw error;
        console.error(`retrying after ${sqlstate}`);
        await sleep((0.5 + Math.random() / 2) * Math.min(20 * 2 ** attempt, 2000));
      }
    }
  }
}

// Returns false if the transfer has been made before, for example by an attempt whose COMMIT got no answer.
async function transfer(client, id) {
  const { rowCount } = await client.query('INSERT INTO transfers (id) VALUES ($1) ON CONFLICT DO NOTHING', [id]);
  if (rowCount === 0) return false;
  await client.query('UPDATE accounts SET balance = balance - 10 WHERE id = 1');
  await client.query('UPDATE accounts SET balance = balance + 10 WHERE id = 2');
  return true;
}

async function main(hosts, batch, count) {
  if (count === undefined) throw new Error('usage: node transfer.js HOST:PORT[,HOST:PORT...] BATCH COUNT');
  const database = new Database(hosts);
  try {
    for (let number = 1; number <= Number(count); number++) {
      const id = `${batch}-${number}`;
      console.log(id, await database.run((client) => transfer(client, id)) ? 'made' : 'was already made');
    }
  } finally {
    await database.close();
  }
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error.code ?? '', error.message);
  process.exitCode = 1;
});
