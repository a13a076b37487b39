// The transactions of each library, from concurrent clients: they read a counter and write the next value.
import assert from 'node:assert/strict';
import { EntitySchema as MikroSchema, MikroORM } from '@mikro-orm/postgresql';
import { eq } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import { integer, pgTable } from 'drizzle-orm/pg-core';
import knex from 'knex';
import { Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import { DataTypes, Sequelize } from 'sequelize';
import { DataSource, EntitySchema } from 'typeorm';
import { REQUESTS, together, urls } from './together.mjs';

// Each connects to a node, and returns a function that increments the counter with a given id.
const libraries = {
  async sequelize(url) {
    const db = new Sequelize(url, { logging: false });
    const Counter = db.define('counter', { n: DataTypes.INTEGER }, { timestamps: false, freezeTableName: true });
    return id => db.transaction(async transaction => {
      const counter = await Counter.findByPk(id, { transaction });
      await counter.update({ n: counter.n + 1 }, { transaction });
    });
  },
  async typeorm(url) {
    const entities = [new EntitySchema({ name: 'counter', columns: { id: { type: 'int', primary: true }, n: { type: 'int' } } })];
    const db = await new DataSource({ type: 'postgres', url, entities }).initialize();
    return id => db.transaction(async m => m.save('counter', { id, n: (await m.findOneBy('counter', { id })).n + 1 }));
  },
  async knex(connection) {
    const db = knex({ client: 'pg', connection });
    return id => db.transaction(async t => t('counter').where({ id }).update({ n: (await t('counter').where({ id }).first()).n + 1 }));
  },
  async kysely(connectionString) {
    const db = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool({ connectionString }) }) });
    return id => db.transaction().execute(async t => {
      const { n } = await t.selectFrom('counter').select('n').where('id', '=', id).executeTakeFirstOrThrow();
      await t.updateTable('counter').set({ n: n + 1 }).where('id', '=', id).execute();
    });
  },
  async mikro_orm(clientUrl) {
    const entities = [new MikroSchema({ name: 'Counter', properties: { id: { type: 'number', primary: true }, n: { type: 'number' } } })];
    const { em } = await MikroORM.init({ entities, clientUrl });
    return id => em.fork().transactional(async t => { (await t.findOneOrFail('Counter', id)).n++; });
  },
  async drizzle(url) {
    const db = drizzle(url), counter = pgTable('counter', { id: integer(), n: integer() });
    return id => db.transaction(async t => {
      const [{ n }] = await t.select().from(counter).where(eq(counter.id, id));
      await t.update(counter).set({ n: n + 1 }).where(eq(counter.id, id));
    });
  },
};

const db = new pg.Pool({ connectionString: urls[0] });
await db.query('CREATE TABLE counter (id int PRIMARY KEY, n int NOT NULL); INSERT INTO counter VALUES (1, 0), (2, 0)');
for (const [name, connect] of Object.entries(libraries)) {
  await db.query('UPDATE counter SET n = 0');
  await together(name, await Promise.all(urls.map(connect)), (increment, client, round) => increment(1 + round % 2));
  if (process.env.IS_SERIALIZABLE) {
    assert.equal((await db.query('SELECT sum(n)::int FROM counter')).rows[0].sum, REQUESTS, name);
  }
}
process.exit(0);
