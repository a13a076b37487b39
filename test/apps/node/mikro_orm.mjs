// MikroORM: its schema generator finds nothing left to do; the unit of work; emptying and dropping, as test suites do.
import assert from 'node:assert/strict';
import { EntitySchema, MikroORM } from '@mikro-orm/postgresql';

const id = { type: 'number', primary: true };
const Author = new EntitySchema({
  name: 'Author',
  properties: {
    id, name: { type: 'string', unique: true }, facts: { type: 'json', nullable: true },
    role: { enum: true, items: ['reader', 'writer'], default: 'reader', type: 'string' },
    created: { type: 'Date', defaultRaw: 'now()' }, books: { kind: '1:m', entity: () => Book, mappedBy: 'author' },
  },
});
const Book = new EntitySchema({
  name: 'Book',
  properties: { id, title: { type: 'string', index: true }, author: { kind: 'm:1', entity: () => Author, deleteRule: 'cascade' } },
  checks: [{ name: 'positive', expression: 'id > 0' }],
});
const orm = await MikroORM.init({ entities: [Author, Book], clientUrl: process.env.DATABASE_URL });
await orm.schema.update();
assert.equal(await orm.schema.getUpdateSchemaSQL({ wrap: false }), '');
const em = orm.em.fork();
em.create(Author, { name: 'ann', facts: { floor: 3 }, books: [{ title: 'one' }, { title: 'two' }] });
await em.flush();
const [ann] = await em.fork().find(Author, { facts: { floor: 3 } }, { populate: ['books'], limit: 1 });
assert.deepEqual([ann.role, ann.books.length], ['reader', 2]);
await orm.schema.clear();
assert.equal(await em.count(Book), 0);
await orm.schema.drop();
await orm.close();
