// The frame of the console: login, navigation, the theme, and refreshing the page that is shown.
import { call, CallError, forgetToken, hasToken, logIn } from './api.js';
import { failure, h, route, update } from './dom.js';
import { claimDraft, runsUnderWay } from './editor.js';
import { clock } from './format.js';
import { openLogin, problemOf } from './login.js';
import { openData } from './page_data.js';
import { openOperations } from './page_operations.js';
import { openOverview } from './page_overview.js';
import { openSessions } from './page_sessions.js';
import { openShards } from './page_shards.js';
import { openStatements } from './page_statements.js';
import { finishSignIn } from './sign_in.js';

const THEME = 'sherd.theme';
const LOGGED_OUT = 'sherd.logged-out';
const REFRESH_MS = 2000;
const STALE_MS = 10000; // A node that hangs gives no error for much longer.

/** `slow` pages ask for more, and are refreshed less often. */
const PAGES = [
  { name: 'overview', title: 'Overview', open: openOverview, needsMonitor: true },
  { name: 'shards', title: 'Nodes and shards', open: openShards, needsMonitor: true },
  { name: 'statements', title: 'Statements', open: openStatements, slow: true },
  { name: 'sessions', title: 'Sessions', open: openSessions },
  { name: 'data', title: 'Data', open: openData, slow: true },
  { name: 'operations', title: 'Operations', open: openOperations, needsMonitor: true, slow: true },
];

/** @type {{page: import('./types').Page, refresh: () => Promise<void>, periodMs: number, timer: number, isBusy: boolean} | undefined} */
let shown;
/** @type {(() => void) | undefined} */
let navigate;

/** A hidden tab asks for nothing. A page that takes long to refresh is refreshed less often. */
async function refresh() {
  const current = shown;
  if (current === undefined || current.isBusy) {
    return;
  }
  clearTimeout(current.timer);
  if (document.hidden) {
    return;
  }
  const began = performance.now();
  current.isBusy = true;
  await current.refresh();
  current.isBusy = false;
  if (current === shown) {
    current.timer = setTimeout(refresh, Math.min(10000, Math.max(current.periodMs, 5 * (performance.now() - began))));
  }
}

/** @param {import('./types').Page} page @param {() => Promise<void>} refreshPage does not fail @param {number} periodMs */
function show(page, refreshPage, periodMs) {
  clearTimeout(shown?.timer);
  shown?.page.close?.();
  shown = { page, refresh: refreshPage, periodMs, timer: 0, isBusy: false };
  refresh();
}

function applyTheme() {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  document.documentElement.dataset.theme = localStorage.getItem(THEME) ?? system;
  refresh(); // Charts take their colors when they are drawn.
}

function switchTheme() {
  localStorage.setItem(THEME, document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark');
  applyTheme();
}

/** @param {unknown} [refused] */
function showLogin(refused) {
  forgetToken();
  navigate = undefined;
  const page = openLogin(start, refused);
  document.title = 'Log in · sherd';
  document.body.replaceChildren(h('main', { class: 'centered' }, h('div', { class: 'stack' }, runsUnderWay(), page.content)));
  show(page, page.refresh, REFRESH_MS);
}

/** The node cancels the login's runs. The tab forgets the login at once, even if the node does not answer. */
function logOut() {
  call('logout').catch(() => undefined); // The login page shows what is wrong with the node.
  sessionStorage.clear();
  sessionStorage.setItem(LOGGED_OUT, '1');
  showLogin();
}

/** @param {import('./types').Viewer} viewer @param {import('./types').Hello} hello */
function showConsole(viewer, hello) {
  const pages = PAGES.filter((p) => viewer.is_monitor || !p.needsMonitor);
  const [menu, title, updated] = [h('nav', { 'aria-label': 'Pages' }), h('h1'), h('span', { class: 'note' })];
  const [alerts, content] = [h('div', { id: 'alerts' }), h('div', { class: 'stack' })];
  const main = h('main', { tabindex: -1 }, h('header', { class: 'page-head' }, title, updated), alerts, content);
  claimDraft(viewer.user);
  document.body.replaceChildren(
    h('button', { class: 'skip', onclick: () => main.focus() }, 'Skip to the content'),
    h('aside', {},
      h('div', { class: 'brand' }, h('img', { src: 'console/icon.svg', alt: '' }), h('strong', {}, 'sherd')),
      h('p', { class: 'note' }, `${hello.cluster} · node ${hello.node} · ${viewer.version}`), menu,
      h('footer', {}, h('p', { class: 'note' }, 'Logged in as ', h('strong', {}, viewer.user)),
        h('div', { class: 'tools' }, h('button', { id: 'theme', onclick: switchTheme }, 'Light/dark'),
          h('button', { onclick: logOut }, 'Log out')))),
    main);

  navigate = () => {
    const [name, query] = location.hash.replace(/^#\//, '').split('?');
    const entry = pages.find((p) => p.name === name) ?? pages[0];
    const page = entry.open(viewer, new URLSearchParams(query));
    const hadFocus = content.contains(document.activeElement);
    update(menu, pages.map((p, i) => h('a', { href: route(p.name), 'aria-current': p === entry && 'page', 'aria-keyshortcuts': i + 1 },
      p.title, h('kbd', { 'aria-hidden': 'true' }, i + 1))));
    title.textContent = entry.title;
    document.title = `${entry.title} · ${hello.cluster} · sherd`;
    content.replaceChildren(...page.content);
    scrollTo(0, 0);
    if (hadFocus) {
      main.focus({ preventScroll: true });
    }
    let updatedAt = 0;
    /** @param {HTMLElement} reason */
    function markStale(reason) {
      if (shown?.page === page) {
        update(alerts, reason, updatedAt > 0 && h('p', { class: 'message warning', role: 'status' },
          `The figures on this page are old. They show the cluster at ${clock(updatedAt)}.`));
        content.classList.add('stale');
      }
    }
    show(page, async () => {
      const overdue = setTimeout(() => markStale(h('p', { class: 'message warning' }, 'This node is slow to answer.')), STALE_MS);
      try {
        const [state] = await Promise.all([call('hello'), page.refresh()]);
        if (shown?.page === page) {
          update(alerts, entry.name !== 'overview' && problemOf(state));
          content.classList.remove('stale');
          updatedAt = Date.now();
          updated.textContent = `Updated ${clock(updatedAt)}`;
        }
      } catch (error) {
        if (shown?.page === page && error instanceof CallError && error.http === 401) {
          forgetToken();
          start();
        } else {
          markStale(failure(error));
        }
      }
      clearTimeout(overdue);
    }, entry.slow ? 2.5 * REFRESH_MS : REFRESH_MS);
  };
  navigate();
}

/** A node that asks for no password is entered as the role sherd. */
async function start() {
  try {
    const hello = await call('hello');
    if (!hasToken() && hello.is_open && sessionStorage.getItem(LOGGED_OUT) === null) {
      await logIn({});
    }
    if (hasToken()) {
      showConsole(await call('viewer'), hello);
      return;
    }
  } catch (error) {
    if (!(error instanceof CallError)) {
      throw error;
    }
  }
  showLogin(); // It shows what is wrong with the node.
}

/** A digit opens a page, and a slash goes to the page's filter. @param {KeyboardEvent} event */
function shortcut(event) {
  const isTyping = event.target instanceof Element && event.target.closest('input, textarea, select, dialog') !== null;
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) {
    return;
  }
  const target = event.key === '/' ? document.querySelector('input[type=search]')
    : /^\d$/.test(event.key) ? document.querySelector(`[aria-keyshortcuts="${event.key}"]`) : null;
  if (target instanceof HTMLElement) {
    event.preventDefault();
    target.focus();
    target.click();
  }
}

addEventListener('hashchange', () => navigate?.());
addEventListener('keydown', shortcut);
document.addEventListener('visibilitychange', refresh);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', applyTheme);
applyTheme();
finishSignIn().then(start, showLogin);
