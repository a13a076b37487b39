// Numbers, times and names as people read them.

/** Three significant digits at most. @param {number} n */
const short = (n) => String(Number(n.toPrecision(3)));

/** @param {number} n */
export const count = (n) => Math.round(n).toLocaleString('en-US');

/** @param {number} n */
export function rate(n) {
  return n >= 1e6 ? `${short(n / 1e6)}M` : n >= 1e4 ? `${short(n / 1e3)}k` : n >= 100 ? count(n) : short(Number(n.toFixed(2)));
}

/** @param {number} n */
export function bytes(n) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
  const power = n < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log2(n * 1.024) / 10));
  return `${short(n / 1024 ** power)} ${units[power]}`;
}

/** @param {number} us */
export function micros(us) {
  if (us >= 6e7) {
    return span(us / 1e3);
  }
  return us === 0 ? '0' : us < 1e3 ? `${short(us)} µs` : us < 1e6 ? `${short(us / 1e3)} ms` : `${short(us / 1e6)} s`;
}

/** @param {number} ms */
export function span(ms) {
  const s = Math.floor(ms / 1000);
  if (s < 60) {
    return s < 1 ? `${Math.round(ms)} ms` : `${s} s`;
  }
  const [large, small, size, part] = s < 3600 ? ['min', 's', 60, 1] : s < 86400 ? ['h', 'min', 3600, 60] : ['d', 'h', 86400, 3600];
  const rest = Math.floor((s % size) / part);
  return `${Math.floor(s / size)} ${large}${rest > 0 ? ` ${rest} ${small}` : ''}`;
}

/** @param {number} ms since 1970 @param {boolean} [withSeconds] */
export const clock = (ms, withSeconds = true) => new Date(ms).toTimeString().slice(0, withSeconds ? 8 : 5);
/** @param {number} ms since 1970 */
export const moment = (ms) => `${new Date(ms).toLocaleDateString('en-US', { month: 'short', day: 'numeric' })}, ${clock(ms)}`;

/** @param {number} n @param {string} noun */
export const plural = (n, noun) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;

/** @param {(string | number)[]} items @param {number} [most] */
export function list(items, most = 5) {
  const shown = items.length > most ? [...items.slice(0, most - 1), `${count(items.length - most + 1)} more`] : items;
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}

/** @param {number[]} ids */
export const nodeList = (ids) => `node${ids.length > 1 ? 's' : ''} ${list([...ids].sort((a, b) => a - b))}`;

/** The server's messages begin in lower case and have no full stop. @param {string} message */
export const sentence = (message) => message.charAt(0).toUpperCase() + message.slice(1) + (/[.!?]$/.test(message) ? '' : '.');

/** @param {{schema: string, name: string}} table */
export const tableName = ({ schema, name }) => (schema === 'public' ? name : `${schema}.${name}`);

/** @param {string} name */
export const identifier = (name) => `"${name.replaceAll('"', '""')}"`;
