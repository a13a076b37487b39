// Kysely: its migrator, introspection, and nested rows as JSON.
import assert from 'node:assert/strict';
import { Kysely, PostgresDialect } from 'kysely';
import { jsonArrayFrom } from 'kysely/helpers/postgres';
import { Migrator } from 'kysely/migration';
import pg from 'pg';

const db = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool() }) });
async function up({ schema }) {
  await schema.createTable('person').addColumn('id', 'serial', c => c.primaryKey()).addColumn('name', 'text').execute();
  await schema.createTable('pet').addColumn('owner', 'integer', c => c.references('person.id')).addColumn('name', 'text').execute();
}
assert.ifError((await new Migrator({ db, provider: { getMigrations: async () => ({ first: { up } }) } }).migrateToLatest()).error);
await db.with('ann', q => q.insertInto('person').values({ name: 'ann' }).returning('id'))
  .insertInto('pet').values(e => ({ owner: e.selectFrom('ann').select('id'), name: 'rex' })).execute();
const pets = e => jsonArrayFrom(e.selectFrom('pet').select('pet.name').whereRef('owner', '=', 'person.id')).as('pets');
assert.deepEqual(await db.selectFrom('person').select(['name', pets]).execute(), [{ name: 'ann', pets: [{ name: 'rex' }] }]);
console.log(JSON.stringify(await db.introspection.getTables(), null, 1));
await db.destroy();
