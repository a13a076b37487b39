// usage: node query.js HOST:PORT SQL [PARAMETER...]
//
// Runs a statement in a transaction, and prints its rows as JSON. It reads SHERD_USER, SHERD_PASSWORD and SHERD_CERTS.
// The client is generated from the .proto files when the program starts (docs/using/grpc.md).
'use strict';
const { once } = require('node:events');
const { readFileSync } = require('node:fs');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const { loadSync } = require('@grpc/proto-loader');

const protos = loadSync(['sherd/v1/sql.proto', 'error_details.proto'],
  { includeDirs: [`${__dirname}/../../api/proto`, __dirname], arrays: true, longs: String });
const { Sql } = grpc.loadPackageDefinition(protos).sherd.v1;

// The statement has succeeded only when its stream has ended without an error.
async function execute(client, session, sql, parameters = []) {
  for await (const reply of client.Execute({ session, sql, params: parameters.map((text) => ({ text })) })) {
    for (const notice of reply.notices) console.error('notice:', notice.message);
    for (const row of reply.rows) console.log(JSON.stringify(row.values.map((value) => value.null ? null : value.text)));
  }
}

// Without details, the error comes from gRPC itself, and the outcome of a COMMIT is unknown.
function describe(failure) {
  const trailer = failure.metadata?.get('grpc-status-details-bin')[0];
  const detail = trailer && protos.ErrorDetails.deserialize(trailer).details.find((d) => d.typeUrl.endsWith('/sherd.v1.Error'));
  if (!detail) return failure.message;
  const error = protos['sherd.v1.Error'].deserialize(detail.value);
  return `${error.sqlstate}: ${error.message}`;
}

async function main(address, sql, ...parameters) {
  if (sql === undefined) throw new Error('usage: node query.js HOST:PORT SQL [PARAMETER...]');
  const { SHERD_USER: user = 'sherd', SHERD_PASSWORD: password, SHERD_CERTS: certs } = process.env;
  const credentials = certs ? grpc.credentials.createSsl(readFileSync(`${certs}/ca.crt`)) : grpc.credentials.createInsecure();
  const client = new Sql(address, credentials, { 'grpc.max_receive_message_length': 80 << 20 });
  const call = (method, ...rest) => promisify(client[method]).call(client, ...rest, { deadline: Date.now() + 30000 });
  const login = new grpc.Metadata();
  if (password) login.set('authorization', `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`);

  const { session } = await call('OpenSession', { user, database: 'sherd' }, login);
  // While this call is open, the server notices if the program dies, and releases its locks. If the call fails, so does the
  // next statement.
  const hold = client.HoldSession({ session }).on('error', () => {});
  try {
    await once(hold, 'data');
    await execute(client, session, 'BEGIN');
    await execute(client, session, sql, parameters);
    await execute(client, session, 'COMMIT');
  } finally {
    // It rolls back what is open.
    await call('CloseSession', { session }).catch((failure) => console.error('could not close the session:', describe(failure)));
    hold.cancel();
    client.close();
  }
}

main(...process.argv.slice(2)).catch((failure) => {
  console.error(describe(failure));
  process.exitCode = 1;
});
