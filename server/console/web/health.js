// Turns the state of the cluster into findings: what is wrong, and what to do about it.
import { route } from './dom.js';
import { count, list, nodeList, plural, sentence, span, tableName } from './format.js';

/** @typedef {import('./types').Cluster} Cluster */
/** @typedef {import('./types').Session} Session */
/** @typedef {{tone: 'critical' | 'warning' | 'plain', what: string, remedy: string, link?: [text: string, href: string]}} Finding */

const BLOCKED_MS = 3000;
const LINKS_SHOWN = 3; // pairs of nodes
const SLOW_MS = 10000;
const SLOT_BEHIND_MS = 3600000;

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
function* availability(c) {
  const down = c.nodes.filter((n) => n.state === 'down').map((n) => n.id);
  const them = down.length > 1 ? 'them' : 'it';
  /** @type {[string, string]} */
  const link = ['Show the nodes', route('shards')];
  if (c.lost_majority) {
    const what = down.length > 0 && !c.reaches_majority
      ? `The cluster has lost its majority: ${nodeList(down)} cannot be reached from node ${c.node}.`
      : sentence(c.lost_majority.message);
    yield { tone: 'critical', what, remedy: `No statement can run on this node. ${c.lost_majority.hint}`, link };
    return;
  }
  if (!c.is_from_leader) {
    const unreachable = down.length > 0 ? `, and ${nodeList(down)} cannot be reached` : '';
    yield { tone: 'warning', what: `The metadata leader does not answer${unreachable}.`, link,
      remedy: 'An election takes a few seconds. If this lasts, check that a majority of the nodes is running.' };
  } else if (down.length > 0) {
    const outcome = c.leaderless > 0 ? `and ${plural(c.leaderless, 'shard')} cannot be used` : 'but all data is available';
    yield { tone: c.leaderless > 0 ? 'critical' : 'warning', link,
      what: sentence(`${nodeList(down)} ${down.length > 1 ? 'are' : 'is'} down, ${outcome}`),
      remedy: `Start ${them} again, or repair the network. If a node is lost for good, replace it: see "sherd help node".` };
  } else if (c.leaderless > 0) {
    yield { tone: 'critical', what: `${plural(c.leaderless, 'shard')} cannot be used for lack of a leader.`,
      remedy: 'An election takes a few seconds. If this lasts, check the network between the nodes, and their logs.',
      link: ['Show the shard', route('shards', { shard: c.shards.find((s) => s.leader === 0)?.id ?? '' })] };
  } else if (c.underreplicated > 0) {
    yield { tone: 'warning', what: `A replica is missing from ${plural(c.underreplicated, 'shard')}.`, link,
      remedy: 'The cluster makes new ones by itself if it has enough nodes with free space.' };
  }
}

/** @param {Cluster} c @returns {Generator<Finding>} */
function* network(c) {
  const pairs = new Map(c.links.map((l) => [[l.from, l.to].sort().join(), l]));
  for (const { message, hint } of [...pairs.values()].slice(0, LINKS_SHOWN)) {
    yield { tone: 'warning', what: sentence(message), remedy: hint, link: ['Show the links', route('shards')] };
  }
  if (c.resilience?.limit) {
    const { failures, limit } = c.resilience;
    const what = failures < 0 ? 'A group of replicas has no majority.'
      : `The cluster can take ${failures === 0 ? 'no further failure' : plural(failures, 'more failure')}.`;
    yield { tone: failures < 0 ? 'critical' : 'warning', what, remedy: `${sentence(limit)} Postpone maintenance on other nodes.` };
  }
}

/** @param {Cluster} c @param {import('./types').Jobs} jobs @returns {Generator<Finding>} */
function* storage(c, jobs) {
  for (const text of c.differences) {
    yield { tone: 'critical', what: sentence(text), remedy: 'Run "sherd check --replicas", and follow docs/operating/check.md.' };
  }
  if (c.rescue) {
    yield { tone: 'critical', what: sentence(`A rescue is under way: ${c.rescue}`), remedy: 'Follow docs/operating/rescue.md.' };
  } else if (c.rescued > 0) {
    yield { tone: 'warning', what: `${plural(c.rescued, 'shard')} may have lost commits in a rescue.`,
      remedy: 'Check the tables that the view sherd_rescued_shards lists, then acknowledge the rescue: see "sherd help rescue".' };
  }
  for (const node of c.nodes.filter((n) => n.disk_fault)) {
    yield { tone: 'warning', what: sentence(node.disk_fault), link: ['Show the nodes', route('shards')],
      remedy: 'Check the device, its limits and what else uses it. If it does not recover, replace the node: see "sherd help node".' };
  }
  const low = c.nodes.filter((n) => n.state === 'low on space').map((n) => n.id);
  if (low.length > 0) {
    yield { tone: 'warning', what: sentence(`${nodeList(low)} ${low.length > 1 ? 'are' : 'is'} low on disk space`),
      remedy: 'Free or add space, or add a node. Shards refuse new rows when most of their replicas are low.',
      link: ['Show the nodes', route('shards')] };
  }
  for (const text of c.long_running) {
    yield { tone: 'warning', what: sentence(text), remedy: 'Old row versions pile up until it ends. See docs/operating/monitoring.md.' };
  }
  for (const slot of c.slots.filter((s) => s.lost_reason || s.lag_ms > SLOT_BEHIND_MS)) {
    const state = slot.lost_reason ? `lost because ${slot.lost_reason}` : `${span(slot.lag_ms)} behind`;
    yield { tone: slot.lost_reason ? 'critical' : 'warning', link: ['Show the slots', route('operations')],
      what: `The replication slot "${slot.name}" is ${state}.`,
      remedy: slot.lost_reason ? 'Drop it. Its consumer needs a new slot and a new copy of the tables: see docs/using/change-streams.md.'
        : 'Check its consumer, or drop the slot if it is not needed: see docs/using/change-streams.md.' };
  }
  for (const archive of jobs.archives.filter((a) => a.state === 'damaged' || a.state === 'failing')) {
    yield { tone: archive.state === 'damaged' ? 'critical' : 'warning', what: `The backup archive "${archive.name}" is ${archive.state}.`,
      remedy: `${sentence(archive.error)} See docs/operating/backup.md.`, link: ['Show the backups', route('operations')] };
  }
}

/** @param {Cluster} c @returns {Generator<Finding>} */
function* placement(c) {
  for (const spot of c.hot_spots) {
    const tables = tablesIn(c, spot.shard);
    yield { tone: 'warning', what: `Shard ${spot.shard}${tables.length > 0 ? ` (${list(tables, 3)})` : ''} is a hot spot.`,
      remedy: `${sentence(spot.message)} ${spot.hint}`, link: ['Show the shard', route('shards', { shard: spot.shard })] };
  }
  for (const text of c.unmet_rules) {
    yield { tone: 'warning', what: sentence(text), remedy: 'Add nodes where the placement rule wants them, or change the rule.' };
  }
  if (c.in_one_region > 0) {
    yield { tone: 'plain', what: `The loss of one region would stop ${plural(c.in_one_region, 'group')} of replicas.`,
      remedy: 'Replicas move by themselves while rebalancing is on and every region has room.' };
  }
  if (c.balance_off) {
    yield { tone: 'plain', what: 'Rebalancing is off.', remedy: 'Turn it on with "sherd shard balance on".' };
  }
  if (c.warning) {
    yield { tone: 'plain', what: sentence(c.warning), remedy: 'See docs/operating/security.md.' };
  }
}

/** @param {Session[]} sessions @returns {Generator<Finding>} */
function* workload(sessions) {
  for (const { pid, holder, waiters } of blockers(sessions).slice(0, 3)) {
    const longest = Math.max(...waiters.map((w) => w.session.state_ms));
    if (longest >= BLOCKED_MS) {
      const who = holder ? `Session ${pid} of ${holder.user}` : 'A transaction';
      yield { tone: 'warning', what: `${who} has kept ${plural(waiters.length, 'other session')} waiting for ${span(longest)}.`,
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

/** The most severe one comes first. @param {Cluster} cluster @param {Session[]} sessions @param {import('./types').Jobs} jobs */
export function findings(cluster, sessions, jobs) {
  const tones = ['critical', 'warning', 'plain'];
  return [...availability(cluster), ...network(cluster), ...storage(cluster, jobs), ...workload(sessions), ...placement(cluster)]
    .sort((a, b) => tones.indexOf(a.tone) - tones.indexOf(b.tone));
}
