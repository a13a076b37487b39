// Starts `sherdd --temporary`, the server that lies in server/. See README.md.
'use strict';
const { spawn } = require('node:child_process');
const path = require('node:path');
const { clearTimeout, setTimeout } = require('node:timers'); // A test may fake the global ones.

const SERVER = path.join(__dirname, 'server', 'bin', 'sherdd');
const START_TIMEOUT_MS = 60000;
const STOP_TIMEOUT_MS = 30000;

/** @type {import('./index').start} */
function start({ settings = {} } = {}) {
  const flags = Object.entries(settings).filter(([, value]) => value != null).flatMap(([key, value]) => [
    '--set',
    `${key}=${typeof value === 'object' ? JSON.stringify(value) : value}`,
  ]);
  const given = process.env.SHERDD_SQL_PASSWORD;
  const password = given && !given.startsWith('SCRAM-SHA-256$') ? given : undefined; // A verifier cannot log in.
  // The tests may run under libfaketime, which would deadlock with the server's allocator.
  const preloaded = (process.env.LD_PRELOAD ?? '').split(/[ :]/).filter((file) => !path.basename(file).startsWith('libfaketime'));
  const env = { ...process.env, LD_PRELOAD: preloaded.join(' ') };
  // In a session of its own, the server does not get the terminal's Ctrl-C.
  const child = spawn(SERVER, ['--temporary', ...flags], { stdio: ['ignore', 'pipe', 'pipe'], detached: true, env });
  const ended = new Promise((resolve) => child.once('exit', (code, signal) => resolve(signal ?? code)));
  const stop = async () => {
    child.ref();
    child.kill('SIGTERM');
    const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
    const status = await ended;
    clearTimeout(timer);
    if (status !== 0) process.emitWarning(`sherdd ended with ${status}: it crashed, or did not stop in time`);
  };
  return new Promise((resolve, reject) => {
    let output = '';
    let errors = '';
    const deadline = setTimeout(() => {
      reject(new Error(`sherdd did not start within ${START_TIMEOUT_MS / 1000} seconds. A library in LD_PRELOAD can cause that.`));
      child.kill('SIGKILL');
    }, START_TIMEOUT_MS).unref();
    child.on('error', (error) => reject(new Error(`could not start ${SERVER}: ${error.message}`)));
    child.once('close', (code, signal) => reject(new Error(`sherdd ended with ${signal ?? code} at its start: ${errors.trim()}`)));
    child.stderr.setEncoding('utf8').on('data', (text) => {
      if (output.endsWith('\n')) process.stderr.write(text);
      else errors += text;
    });
    child.stdout.setEncoding('utf8').on('data', (text) => {
      output += text;
      if (!output.endsWith('\n')) return;
      clearTimeout(deadline);
      // The server must not keep this process alive. It ends by itself when this process does.
      for (const handle of [child, child.stdout, child.stderr]) handle.unref();
      const url = new URL(output.trim());
      url.password = encodeURIComponent(password ?? '');
      const host = url.hostname.replace(/[[\]]/g, '');
      const database = { url: url.href, host, port: Number(url.port), user: url.username, password, database: url.pathname.slice(1), stop };
      if (Symbol.asyncDispose) database[Symbol.asyncDispose] = stop;
      resolve(database);
    });
  });
}

module.exports = { start };
