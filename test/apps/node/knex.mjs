// knex: migrations up and down, the schema builder, the query builder.
import assert from 'node:assert/strict';
import knex from 'knex';

const migrations = {
  first: {
    up: k => k.schema.createTable('users', t => {
      t.increments();
      t.string('name', 40).notNullable().unique().comment('in full');
      t.enu('role', ['reader', 'writer']).defaultTo('reader');
      t.enu('mood', ['up', 'down'], { useNative: true, enumName: 'mood' });
      t.uuid('key').defaultTo(k.fn.uuid());
      t.jsonb('facts').defaultTo({});
      t.timestamps(true, true);
    }).createTable('posts', t => {
      t.bigIncrements();
      t.integer('user_id').references('users.id').onDelete('CASCADE').deferrable('deferred').index();
      t.string('likes');
      t.text('head').checkLength('>', 0);
    }),
    down: k => k.schema.dropTable('posts').dropTable('users').raw('DROP TYPE mood'),
  },
  second: {
    up: k => k.schema.alterTable('posts', t => {
      t.integer('likes').notNullable().defaultTo(0).alter();
      t.renameColumn('head', 'title');
    }).createMaterializedView('liked', v => v.as(k('posts').select('title').where('likes', '>', 0))),
    down: k => k.schema.dropMaterializedView('liked'),
  },
};
const db = knex({
  client: 'pg', connection: process.env.DATABASE_URL,
  migrations: { migrationSource: { getMigrations: async () => Object.keys(migrations), getMigrationName: m => m, getMigration: m => migrations[m] } },
});

await db.migrate.up();
const [{ id }] = await db('users').insert([{ name: 'ann', facts: { home: { floor: 3 } } }, { name: 'bob' }], 'id');
await db.batchInsert('posts', [{ user_id: id, likes: '7', head: 'one' }, { user_id: id, likes: '0', head: 'two' }]);
await db.migrate.latest();
await db('users').insert({ name: 'bob', mood: 'up' }).onConflict('name').merge();
assert.deepEqual(await db('users').whereJsonPath('facts', '$.home.floor', '>', 2).pluck('name'), ['ann']);
assert.deepEqual(await db('users').whereJsonSupersetOf('facts', { home: {} }).jsonExtract('facts', '$.home', 'h'), [{ h: { floor: 3 } }]);
assert.deepEqual(await db('posts').select('title').rank('r', 'likes').orderBy('r').first(), { title: 'two', r: '1' });
await db.transaction(async t => {
  await t('posts').increment('likes');
  await assert.rejects(t.transaction(inner => inner('users').update({ role: 'king' })), { code: '23514', constraint: 'users_role_check' });
});
await db.schema.refreshMaterializedView('liked');
assert.deepEqual(await db('liked').orderBy('title').pluck('title'), ['one', 'two']);
console.log(Object.entries(await db('users').columnInfo()).sort());
await db.migrate.rollback({}, true);
assert.equal(await db.schema.hasTable('users'), false);
await db.destroy();
