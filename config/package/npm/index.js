// Starts `sherdd --temporary`, the server that lies in server/. See README.md.
'use strict';
const { spawn } = require('node:child_process');
const path = require('node:path');

const SERVER = path.join(__dirname, 'server', 'bin', 'sherdd');

/** @type {import('./index').start} */
function start({ settings = {} } = {}) {
  const flags = Object.entries(settings).flatMap(([key, value]) => [
    '--set',
    `${key}=${typeof value === 'object' ? JSON.stringify(value) : value}`,
  ]);
  const child = spawn(SERVER, ['--temporary', ...flags], { stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = new Promise((resolve) => child.once('exit', () => resolve(undefined)));
  const stop = () => {
    child.ref();
    child.kill('SIGTERM');
    return ended;
  };
  return new Promise((resolve, reject) => {
    let output = '';
    let errors = '';
    child.on('error', (error) => reject(new Error(`could not start ${SERVER}: ${error.message}`)));
    child.once('close', (code, signal) => reject(new Error(`sherdd ended with ${signal ?? code} at its start: ${errors.trim()}`)));
    child.stderr.setEncoding('utf8').on('data', (text) => {
      if (output.endsWith('\n')) process.stderr.write(text);
      else errors += text;
    });
    child.stdout.setEncoding('utf8').on('data', (text) => {
      output += text;
      if (!output.endsWith('\n')) return;
      // The server must not keep this process alive. It ends by itself when this process does.
      for (const handle of [child, child.stdout, child.stderr]) handle.unref();
      const url = new URL(output.trim());
      const database = { url: url.href, host: url.hostname, port: Number(url.port), user: url.username, database: url.pathname.slice(1), stop };
      if (Symbol.asyncDispose) database[Symbol.asyncDispose] = stop;
      resolve(database);
    });
  });
}

module.exports = { start };
