// Calls to the node that served this page. The login's token is kept for this tab and this origin only. It is no cookie,
// so the browser never sends it by itself.

const TOKEN = 'sherd.token';

export class CallError extends Error {
  /** @param {number} http 0 if the node did not answer @param {string} message @param {string | null} [hint] */
  constructor(http, message, hint) {
    super(message);
    this.http = http;
    this.hint = hint ?? '';
  }
}

export const hasToken = () => sessionStorage.getItem(TOKEN) !== null;
export const forgetToken = () => sessionStorage.removeItem(TOKEN);

/**
 * @template {keyof import('./types').Calls} Name
 * @param {Name} name
 * @param {Record<string, string | number>} [fields]
 * @returns {Promise<import('./types').Calls[Name]>}
 */
export async function call(name, fields = {}) {
  const body = new URLSearchParams(Object.entries(fields).map(([key, value]) => [key, String(value)]));
  const headers = { Authorization: `Bearer ${sessionStorage.getItem(TOKEN) ?? ''}` };
  const signal = name === 'sql' ? null : AbortSignal.timeout(40000);
  let response;
  try {
    response = await fetch(`api/${name}`, { method: 'POST', body, headers, signal, keepalive: name === 'stop' || name === 'logout' });
  } catch {
    throw new CallError(0, 'this node does not answer', name === 'sql'
      ? 'The statements may have been committed, or may still be running. Check that before you run them again.'
      : 'Every other node serves the same console.');
  }
  if (response.ok) {
    return response.json();
  }
  if (response.headers.get('Content-Type') !== 'application/json') {
    throw new CallError(response.status, (await response.text()).trim());
  }
  /** @type {import('./types').Status} */
  const status = await response.json();
  throw new CallError(response.status, status.message, status.hint);
}

/** @param {Record<string, string>} credentials @param {'login' | 'sign_in'} [way] */
export async function logIn(credentials, way = 'login') {
  sessionStorage.setItem(TOKEN, (await call(way, credentials)).token);
}
