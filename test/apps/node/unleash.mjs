// Unleash: its migrations, then flags, strategies, tags and context fields through the admin API of an instance at each node.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { REQUESTS, together, urls } from './together.mjs';

if (!isMainThread) { // Instances cannot share their modules.
  const { start } = await import('unleash-server');
  const { server } = await start({
    databaseUrl: workerData, db: { ssl: false }, server: { host: '127.0.0.1', port: 0 }, logLevel: 'error',
    authentication: { type: 'none' }, versionCheck: { enable: false }, telemetry: false,
  });
  parentPort.postMessage(server.address().port);
  await once(server, 'close');
}
const ports = [];
for (const url of urls) {
  ports.push(...await once(new Worker(import.meta.filename, { workerData: url }), 'message'));
}

async function call(port, method, path, body) {
  const answer = await fetch(`http://127.0.0.1:${port}/api/${path}`,
    { method, headers: { 'Content-Type': 'application/json' }, body: body && JSON.stringify(body) });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${text}`);
  return text && JSON.parse(text);
}

const flags = 'admin/projects/default/features';
await together('new flags', ports, async (port, client, round) => {
  const name = `flag-${client}-${round}`;
  await call(port, 'POST', flags, { name });
  await call(port, 'POST', `admin/features/${name}/tags`, { type: 'simple', value: `tag-${client}` });
  await call(port, 'POST', `${flags}/${name}/environments/development/on`);
});
await together('changes of two flags', ports, async (port, client, round) => {
  const flag = `${flags}/flag-0-${round % 2}`;
  await call(port, 'POST', `${flag}/environments/production/strategies`, { name: 'default', title: `${client}-${round}` });
  await call(port, 'POST', `${flag}/environments/production/${client % 2 ? 'on' : 'off'}`);
  await call(port, 'PATCH', flag, [{ op: 'replace', path: '/description', value: `${client}-${round}` }]);
});
assert.equal((await call(ports[0], 'GET', flags)).features.length, REQUESTS);
assert.equal((await call(ports[0], 'GET', `${flags}/flag-0-1/environments/production/strategies`)).length, REQUESTS / 2);
await together('archiving', ports, (port, client, round) => call(port, 'DELETE', `${flags}/flag-${client}-${round}`));
assert.equal((await call(ports[0], 'GET', flags)).features.length, 0);
process.exit(0);
