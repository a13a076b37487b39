// Drizzle over the tables that drizzle-kit has made: relational queries, upserts, prepared statements, savepoints.
import assert from 'node:assert/strict';
import { arrayContains, eq, sql } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import * as schema from './drizzle_schema.js';

const { users, posts, drafts } = schema, db = drizzle(process.env.DATABASE_URL, { schema });
const [ann] = await db.insert(users).values([{ name: 'ann' }, { name: 'bob' }]).returning();
assert.deepEqual(ann.facts, { new: true });
await db.insert(users).values({ name: 'ann' }).onConflictDoUpdate({ target: users.name, set: { nicks: ['a'] } });
await db.transaction(async t => {
  await t.insert(posts).values([{ author: ann.id, title: 'one', state: 'published' }, { author: ann.id }]);
  await assert.rejects(t.transaction(inner => inner.update(posts).set({ likes: -1 })));
});
assert.deepEqual(await db.query.users.findMany({
  columns: { name: true }, where: arrayContains(users.nicks, ['a']),
  with: { posts: { columns: { state: true }, orderBy: posts.title, limit: 1, with: { by: { columns: { facts: true } } } } },
}), [{ name: 'ann', posts: [{ state: 'published', by: { facts: { new: true } } }] }]);
const titled = db.select().from(drafts).where(eq(drafts.title, sql.placeholder('title'))).prepare('titled');
assert.deepEqual(await titled.execute({ title: 'untitled' }), [{ title: 'untitled' }]);
await db.$client.end();
