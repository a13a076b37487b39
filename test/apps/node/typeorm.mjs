// TypeORM: after synchronize() a second one finds nothing to do, also when the entities have changed in between.
import assert from 'node:assert/strict';
import { ArrayContains, DataSource, EntitySchema, ILike, JsonContains } from 'typeorm';

const entities = isSecond => [{
  name: 'author',
  columns: {
    id: { type: 'uuid', primary: true, generated: 'uuid' },
    name: { type: 'varchar', length: 40, unique: true, comment: 'in full' },
    email: { type: 'citext', nullable: true },
    role: { type: 'enum', enum: isSecond ? ['reader', 'editor', 'writer'] : ['reader', 'writer'], default: 'reader' },
    facts: { type: 'jsonb', default: {} },
    nicks: { type: 'text', array: true, default: [] },
    balance: { type: 'numeric', precision: isSecond ? 12 : 8, scale: 2, default: -1.5 },
    active: { type: 'boolean', default: true },
    created: { type: 'timestamptz', createDate: true },
    version: { type: 'int', version: true },
    ...isSecond && { motto: { type: 'varchar', default: 'none' } },
  },
  relations: { posts: { type: 'one-to-many', target: 'post', inverseSide: 'author', cascade: true } },
}, {
  name: 'post',
  columns: {
    id: { type: 'int', primary: true, generated: true },
    title: { type: 'text', nullable: isSecond },
    size: { type: 'int', generatedType: 'STORED', asExpression: 'length(title)', insert: false },
    seen: { type: 'timestamp', precision: 3, default: () => 'CURRENT_TIMESTAMP' },
  },
  relations: {
    author: { type: 'many-to-one', target: 'author', onDelete: 'CASCADE', deferrable: 'INITIALLY DEFERRED' },
    readers: { type: 'many-to-many', target: 'author', joinTable: true },
  },
  indices: [{ columns: ['title'], unique: true, where: 'id > 0' }],
  checks: [{ expression: `"title" <> ''` }],
}, {
  name: 'titles', type: 'view', expression: 'SELECT title FROM post', columns: { title: { type: 'text' } },
}].map(e => new EntitySchema(e));

async function synchronized(isSecond) {
  const db = new DataSource({ type: 'postgres', url: process.env.DATABASE_URL, entities: entities(isSecond), synchronize: true });
  await db.initialize();
  assert.deepEqual((await db.driver.createSchemaBuilder().log()).upQueries, []);
  await db.synchronize();
  return db;
}

let db = await synchronized(false);
await db.manager.save('author', [
  { name: 'ann', email: 'Ann@x.test', role: 'writer', facts: { a: 1 }, nicks: ['a'], posts: [{ title: 'one' }, { title: 'three' }] },
  { name: 'bob' }]);
await db.destroy();

db = await synchronized(true);
const authors = db.getRepository('author');
for (const where of [{ role: 'writer' }, { email: 'ann@X.test' }, { name: ILike('A%') }, { facts: JsonContains({ a: 1 }) },
  { nicks: ArrayContains(['a']) }]) {
  const [[ann], count] = await authors.findAndCount({ where, relations: { posts: true }, take: 5 });
  assert.deepEqual([count, ann.motto, ann.posts.map(p => p.size).sort()], [1, 'none', [3, 5]]);
}
await authors.upsert({ name: 'bob', role: 'editor' }, ['name']);
await db.transaction(async m => m.remove('author',
  await m.findOne('author', { where: { name: 'ann' }, lock: { mode: 'pessimistic_write' } })));
assert.deepEqual([await db.manager.find('titles'), await authors.countBy({ role: 'editor' })], [[], 1]);
const runner = db.createQueryRunner();
for (const table of ['author', 'post']) {
  console.log((await runner.getTable(table)).columns.map(c => JSON.stringify(c)).sort().join('\n'));
}
await runner.release();
await db.dropDatabase();
await db.destroy();
