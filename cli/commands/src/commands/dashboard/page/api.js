// Talks to `skep dashboard`. A `life` is an AbortSignal that ends what was started with it.

import { changing, redraw } from './dom.js';

const RETRY_MS = 2000;
const RETRY_MAX_MS = 8000;
const NO_ANSWER = 'The command “skep dashboard” does not answer. Is it still running?';

// `Token`, `Role` and `ReadOnly`; and `refused`, the reason why this browser is not let in.
export const session = JSON.parse(localStorage.getItem('skep') ?? '{}');

const ROLES = ['view', 'operate', 'deploy', 'admin'];

// Whether the page offers what needs this role. The daemon has the last word.
export const may = (role) => !session.ReadOnly && ROLES.indexOf(session.Role) >= ROLES.indexOf(role);
export const roleToChange = (service) => (service?.Stack ? 'deploy' : 'admin');

// Exchanges the code in the address for the token.
export async function enter(code) {
  try {
    const entered = await (await send('POST', '/enter', code)).json();
    localStorage.setItem('skep', JSON.stringify(entered));
    Object.assign(session, entered, { refused: '' });
  } catch (error) {
    // A browser that has used the address before is still in.
    session.refused = session.Token ? '' : error.message;
  }
}

// A failure that `mayPass` is an outage, and no refusal.
const failure = (message, mayPass) => Object.assign(new Error(message), { mayPass });

async function send(method, path, body, signal, more) {
  const headers = { 'content-type': 'application/json', 'x-skep-token': session.Token ?? '', ...more };
  const answer = await fetch(path, { method, headers, body: JSON.stringify(body), signal }).catch(() => {
    throw failure(NO_ANSWER, true);
  });
  if (answer.ok) return answer;
  const { message } = await answer.json().catch(() => ({ message: answer.statusText }));
  if (answer.status === 401) session.refused ||= message;
  throw failure(message, answer.status === 502);
}

export async function call(method, path, body, life) {
  const answer = await send(method, `/api${path}`, body, life);
  return answer.json().catch(() => {
    throw failure('The answer was interrupted.', true);
  });
}

// Makes a change with the consents that the findings of its plan need. The user has seen those.
export async function carryOut({ Findings }, method, path, body) {
  const consents = (Findings ?? []).map(({ Consent }) => Consent).filter(Boolean);
  return (await send(method, `/api${path}`, body, undefined, { 'skep-consent': consents.join() })).json();
}

// Reads an answer with one value in each line.
export async function stream(method, path, life, { begin, each }) {
  const answer = await send(method, `/api${path}`, undefined, life);
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  begin?.();
  for (let rest = ''; ; ) {
    redraw();
    const { done, value } = await reader.read();
    if (done) return;
    const lines = value.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop();
    for (const line of lines) each(JSON.parse(line));
  }
}

// Follows a stream, and begins again when it breaks. Returns an object whose `error` says why it is not live.
// A hidden tab lets go of it: nobody looks, and a browser has only six connections for all tabs.
// With `silenceMs`, a stream is not live either while it has sent nothing for so long.
export function follow(path, life, { begin, each, mayEnd, silenceMs }) {
  const state = { error: '', begun: false };
  let timer;
  const expectLine = () => {
    clearTimeout(timer);
    if (silenceMs) timer = setTimeout(changing(() => (state.error = 'The daemon does not answer.')), silenceMs);
  };
  const begun = () => {
    Object.assign(state, { error: '', begun: true });
    begin();
  };
  const heard = (value) => {
    state.error = '';
    expectLine();
    each(value);
  };
  repeat(life, RETRY_MS, async (seen) => {
    expectLine();
    const error = await stream('GET', path, seen, { begin: begun, each: heard }).catch(({ message }) => message);
    clearTimeout(timer);
    if (!error && mayEnd?.()) await pause(2 ** 30, seen);
    if (!seen.aborted) state.error = error ?? 'The daemon has closed the connection.';
  });
  return state;
}

// Returns a function that gives `{value, error}` for a path. It asks again when the path or the stamp has changed, at most
// once a second for a stamp, and for as long as an outage lasts.
export function resource(life) {
  let state = {};
  const retry = (own, outages) => {
    if (own.outages === outages) own.stamp = null;
    redraw();
  };
  const ask = async (own, stamp) => {
    Object.assign(own, { stamp, busy: true });
    const failed = await call('GET', own.path, undefined, life).then((value) => void (own.value = value), (error) => error);
    own.error = failed?.message ?? '';
    own.outages = failed?.mayPass ? (own.outages ?? 0) + 1 : 0;
    redraw();
    await pause(1000, life);
    if (own.outages) setTimeout(retry, Math.min(RETRY_MS * (own.outages - 1), RETRY_MAX_MS), own, own.outages);
    own.busy = false;
    redraw();
  };
  return (path, stamp = 0) => {
    if (state.path !== path) state = { path };
    if (state.stamp !== stamp && !state.busy) ask(state, stamp);
    return state;
  };
}

// Does some work again and again while the page is visible.
async function repeat(life, pauseMs, work) {
  while (!life.aborted && !session.refused) {
    const round = new AbortController();
    const end = () => round.abort();
    document.addEventListener('visibilitychange', end, { signal: round.signal });
    life.addEventListener('abort', end, { signal: round.signal });
    if (!document.hidden) await work(round.signal);
    redraw();
    await pause(pauseMs, round.signal);
    end();
  }
}

function pause(ms, life) {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      life.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, life.aborted ? 0 : ms);
    life.addEventListener('abort', end);
  });
}
