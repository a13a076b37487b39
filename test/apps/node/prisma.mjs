// Prisma's client: interactive transactions, and nested writes, which it wraps in transactions of its own.
import assert from 'node:assert/strict';
import { PrismaPg } from '@prisma/adapter-pg';
import generated from './prisma_client/index.js';
import { REQUESTS, together, urls } from './together.mjs';

const clients = urls.map(connectionString => new generated.PrismaClient({
  adapter: new PrismaPg({ connectionString }), transactionOptions: { maxWait: 60000, timeout: 60000 },
}));
const [first] = clients;
await first.$executeRawUnsafe(`CREATE TABLE "Account" (id int PRIMARY KEY, balance int NOT NULL);
  CREATE TABLE "Profile" ("accountId" int PRIMARY KEY REFERENCES "Account", visits int NOT NULL);
  CREATE TABLE "Post" (id serial PRIMARY KEY, position int NOT NULL, "accountId" int NOT NULL REFERENCES "Account" ON DELETE CASCADE)`);
await first.account.createMany({ data: [0, 1, 2].map(id => ({ id, balance: 100 })) });
await first.profile.createMany({ data: [0, 1, 2].map(accountId => ({ accountId, visits: 0 })) });

await together('transfers', clients, (db, client, round) => db.$transaction(async tx => {
  for (const [id, amount] of [[round % 2, client], [2, -client]]) {
    const { balance } = await tx.account.findUniqueOrThrow({ where: { id } });
    await tx.account.update({ where: { id }, data: { balance: balance + amount } });
  }
}));
await together('nested writes', clients, (db, client, round) => db.account.update({
  where: { id: round % 3 }, include: { posts: true, profile: true },
  data: { posts: { create: { position: 0 } }, profile: { upsert: { create: { visits: 1 }, update: { visits: { increment: 1 } } } } },
}));
await together('appends', clients, db => db.$transaction(async tx => {
  const { _max: last } = await tx.post.aggregate({ where: { accountId: 0 }, _max: { position: true } });
  await tx.post.create({ data: { position: last.position + 1, account: { connect: { id: 0 } } } });
}));

assert.equal((await first.profile.aggregate({ _sum: { visits: true } }))._sum.visits, REQUESTS);
if (process.env.IS_SERIALIZABLE) {
  assert.equal((await first.account.aggregate({ _sum: { balance: true } }))._sum.balance, 300);
  assert.equal((await first.post.aggregate({ _max: { position: true } }))._max.position, REQUESTS);
}
await Promise.all(clients.map(db => db.$disconnect()));
