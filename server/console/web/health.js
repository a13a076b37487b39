// What the overview lists: the server's findings, which alone decide whether all is well, and remarks on the workload.
import { route } from './dom.js';
import { count, list, plural, sentence, span, tableName } from './format.js';

/** @typedef {import('./types').Cluster} Cluster */
/** @typedef {import('./types').Session} Session */
/** @typedef {{tone: 'critical' | 'warning' | 'plain', what: string, remedy: string, link?: [text: string, href: string]}} Finding */

const BLOCKED_MS = 3000;
const SLOW_MS = 10000;
/** The page that shows more about a condition, by a part of its name. @type {[RegExp, string, string][]} */
const PAGES = [[/Slot|WayBack/, 'Show the slots', 'operations'], [/Archive|Backup|Restore/, 'Show the backups', 'operations'],
  [/Subscription/, 'Show the jobs', 'operations'], [/Keys/, 'Show the settings', 'operations'],
  [/Node|Majority|Leader|Link|Disk|Space|Underreplicated/, 'Show the nodes', 'shards']];

/** @param {Cluster} cluster @param {number} shard */
export const tablesIn = (cluster, shard) => cluster.tables.filter((t) => t.shards.includes(shard)).map(tableName);

/** The sessions that others wait for, and that do not wait themselves, with everyone behind each. @param {Session[]} sessions */
export function blockers(sessions) {
  /** @type {Map<number, Session[]>} */
  const waiters = new Map();
  for (const session of sessions) {
    for (const pid of new Set(session.blocked_by)) {
      waiters.set(pid, waiters.get(pid) ?? []);
      waiters.get(pid)?.push(session);
    }
  }
  const byPid = new Map(sessions.map((s) => [s.pid, s]));
  /** @type {Set<Session>} */
  const placed = new Set();
  /** @param {number} pid @param {number} depth @returns {{session: Session, depth: number}[]} */
  const behind = (pid, depth) => {
    const next = (waiters.get(pid) ?? []).filter((s) => !placed.has(s));
    next.forEach((s) => placed.add(s));
    return next.flatMap((session) => [{ session, depth }, ...behind(session.pid, depth + 1)]);
  };
  /** Holders that wait themselves come last. They are left over only in a deadlock. @param {number} pid */
  const waits = (pid) => Number((byPid.get(pid)?.blocked_by.length ?? 0) > 0);
  return [...waiters.keys()].sort((a, b) => waits(a) - waits(b))
    .map((pid) => ({ pid, holder: byPid.get(pid), waiters: behind(pid, 1) }))
    .filter((b) => b.waiters.length > 0)
    .sort((a, b) => b.waiters.length - a.waiters.length);
}

/** @param {Cluster} c @returns {Generator<Finding>} */
function* verdict(c) {
  for (const { condition, severity, message, remedy, shard } of c.findings) {
    const page = PAGES.find(([part]) => part.test(condition));
    yield { tone: severity === 'notice' ? 'plain' : severity, what: sentence(message), remedy,
      link: shard > 0 ? ['Show the shard', route('shards', { shard })] : page && [page[1], route(page[2])] };
  }
}

/** @param {Cluster} c @returns {Generator<Finding>} */
function* remarks(c) {
  for (const spot of c.hot_spots) {
    const tables = tablesIn(c, spot.shard);
    yield { tone: 'plain', what: `Shard ${spot.shard}${tables.length > 0 ? ` (${list(tables, 3)})` : ''} is a hot spot.`,
      remedy: `${sentence(spot.message)} ${spot.hint}`, link: ['Show the shard', route('shards', { shard: spot.shard })] };
  }
  if (c.balance_off) {
    yield { tone: 'plain', what: 'Rebalancing is off.', remedy: 'Turn it on with "sherd shard balance on".' };
  }
  if (c.warning && !c.findings.some((f) => f.condition === 'CertificateEndsSoon')) {
    yield { tone: 'plain', what: sentence(c.warning), remedy: 'See docs/operating/security.md.' };
  }
}

/** @param {Session[]} sessions @returns {Generator<Finding>} */
function* workload(sessions) {
  for (const { pid, holder, waiters } of blockers(sessions).slice(0, 3)) {
    const longest = Math.max(...waiters.map((w) => w.session.state_ms));
    if (longest >= BLOCKED_MS) {
      const who = holder ? `Session ${pid} of ${holder.user}` : 'A transaction';
      yield { tone: 'plain', what: `${who} has kept ${plural(waiters.length, 'other session')} waiting for ${span(longest)}.`,
        remedy: holder?.state.startsWith('idle') ? 'It is idle and still holds its locks. Make its client finish, or end the session.'
          : 'Wait for it to finish, or cancel its statement.',
        link: ['Show who blocks whom', route('sessions', { pid })] };
    }
  }
  const [slowest, ...others] = sessions.filter((s) => s.state === 'active' && s.blocked_by.length === 0 && s.state_ms >= SLOW_MS)
    .sort((a, b) => b.state_ms - a.state_ms);
  if (slowest) {
    const more = others.length > 0 ? `, and ${count(others.length)} more for over ${span(SLOW_MS)}` : '';
    yield { tone: 'plain', what: `A statement of ${slowest.user} has been running for ${span(slowest.state_ms)}${more}.`,
      remedy: 'If that is not expected, cancel it.', link: ['Show the statement', route('sessions', { pid: slowest.pid })] };
  }
}

/** The most severe one comes first. @param {Cluster} cluster @param {Session[]} sessions */
export const findings = (cluster, sessions) => [...verdict(cluster), ...workload(sessions), ...remarks(cluster)];
