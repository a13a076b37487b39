// Mastra's PostgreSQL storage: threads, messages, working memory and the state of workflows.
import assert from 'node:assert/strict';
import { PostgresStore } from '@mastra/pg';
import { CLIENTS, REQUESTS, together, urls } from './together.mjs';

const stores = urls.map(connectionString => new PostgresStore({ id: 'store', connectionString }));
for (const store of stores) {
  await store.init();
}
const memories = await Promise.all(stores.map(store => store.getStore('memory')));
const workflows = await Promise.all(stores.map(store => store.getStore('workflows')));
const resourceId = 'ann', createdAt = new Date(), run = { workflowName: 'order', runId: 'one' };
for (const id of ['0', '1']) {
  await memories[0].saveThread({ thread: { id, resourceId, title: id, metadata: {}, createdAt, updatedAt: createdAt } });
}
await memories[0].updateResource({ resourceId, workingMemory: '' });

await together('messages', memories, async (memory, client, round) => {
  const id = `${client}-${round}`, threadId = String(round % 2);
  const content = { format: 2, parts: [{ type: 'text', text: id }] };
  await memory.saveMessages({ messages: [{ id, threadId, resourceId, role: 'user', createdAt: new Date(), content }] });
  await memory.updateMessages({ messages: [{ id, content: { metadata: { read: true } } }] });
  await memory.updateThread({ id: threadId, title: id, metadata: { [client]: round } });
  await memory.updateResource({ resourceId, workingMemory: id });
});
await together('steps', workflows, (store, client, round) => store.updateWorkflowResults({
  ...run, stepId: `${client}-${round}`, result: { status: 'success', output: round }, requestContext: {},
}));
assert.equal((await memories[0].listMessages({ threadId: '1', perPage: false })).total, REQUESTS / 2);
if (process.env.IS_SERIALIZABLE) {
  assert.equal(Object.keys((await workflows[0].loadWorkflowSnapshot(run)).context).length, REQUESTS);
}
await together('deletions', memories, async (memory, client, round) => round > 0 && memory.deleteMessages([`${client}-${round}`]));
assert.equal((await memories[0].listMessages({ threadId: ['0', '1'], perPage: false })).total, CLIENTS);
await Promise.all(stores.map(store => store.close()));
