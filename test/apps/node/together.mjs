// Concurrent clients that never retry. Their requests are spread over one connection or instance for each node.
import assert from 'node:assert/strict';

export const CLIENTS = 8;
export const ROUNDS = 6;
export const REQUESTS = CLIENTS * ROUNDS;
export const urls = process.env.NODE_URLS.split(' ');

// Every client calls request(target, client, round) in each round. No call may fail.
export async function together(name, targets, request) {
  const errors = [];
  await Promise.all(Array.from({ length: CLIENTS }, async (_, client) => {
    for (let round = 0; round < ROUNDS; round++) {
      await request(targets[client % targets.length], client, round).catch(error => errors.push(error));
    }
  }));
  assert.equal(errors.length, 0, `${name}: ${errors.length} of ${REQUESTS} requests failed, the first with ${errors[0]?.stack}`);
}
