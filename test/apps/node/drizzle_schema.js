// For drizzle-kit and drizzle.mjs.
import { eq, relations, sql } from 'drizzle-orm';
import * as p from 'drizzle-orm/pg-core';

export const state = p.pgEnum('state', ['draft', 'published']);
export const users = p.pgTable('users', {
  id: p.serial().primaryKey(),
  name: p.varchar({ length: 40 }).notNull().unique(),
  key: p.uuid().defaultRandom(),
  facts: p.jsonb().default({ new: true }),
  nicks: p.text().array(),
  created: p.timestamp({ withTimezone: true }).defaultNow(),
});
export const posts = p.pgTable('posts', {
  id: p.integer().primaryKey().generatedAlwaysAsIdentity(),
  author: p.integer().references(() => users.id, { onDelete: 'cascade' }),
  title: p.text().default('untitled'),
  state: state().default('draft'),
  likes: p.integer().default(0),
}, t => [p.index('by_author').on(t.author, t.title), p.check('liked', sql`${t.likes} >= 0`)]);
export const drafts = p.pgView('drafts').as(q => q.select({ title: posts.title }).from(posts).where(eq(posts.state, 'draft')));
export const ofUsers = relations(users, ({ many }) => ({ posts: many(posts) }));
export const ofPosts = relations(posts, ({ one }) => ({ by: one(users, { fields: [posts.author], references: [users.id] }) }));
