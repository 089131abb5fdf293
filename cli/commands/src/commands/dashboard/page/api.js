// Talks to `skep dashboard`. A `life` is an AbortSignal that ends what was started with it.

import { redraw } from './dom.js';

const RETRY_MS = 2000;
const NO_ANSWER = 'The command “skep dashboard” does not answer. Is it still running?';

// `Token` and `ReadOnly`; and `refused`, the reason why this browser is not let in.
export const session = JSON.parse(localStorage.getItem('skep') ?? '{}');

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

async function send(method, path, body, signal, more) {
  const headers = { 'content-type': 'application/json', 'x-skep-token': session.Token ?? '', ...more };
  const answer = await fetch(path, { method, headers, body: JSON.stringify(body), signal }).catch(() => {
    throw new Error(NO_ANSWER);
  });
  if (answer.ok) return answer;
  const { message } = await answer.json().catch(() => ({ message: answer.statusText }));
  if (answer.status === 401) session.refused ||= message;
  throw new Error(message);
}

export const call = async (method, path, body, life) => (await send(method, `/api${path}`, body, life)).json();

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
export function follow(path, life, { begin, each, mayEnd }) {
  const state = { error: '', begun: false };
  const begun = () => {
    Object.assign(state, { error: '', begun: true });
    begin();
  };
  repeat(life, RETRY_MS, async (seen) => {
    const error = await stream('GET', path, seen, { begin: begun, each }).catch((failure) => failure.message);
    if (!error && mayEnd?.()) await pause(2 ** 30, seen);
    if (!seen.aborted) state.error = error ?? 'The daemon has closed the connection.';
  });
  return state;
}

// Returns a function that gives `{value, error}` for a path. It asks again when the path or the stamp has changed, at most
// once a second for a stamp.
export function resource(life) {
  let state = {};
  const ask = async (own, stamp) => {
    Object.assign(own, { stamp, busy: true });
    const answer = call('GET', own.path, undefined, life);
    Object.assign(own, await answer.then((value) => ({ value, error: '' }), (error) => ({ error: error.message })));
    redraw();
    await pause(1000, life);
    if (own.error === NO_ANSWER) own.stamp = null;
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
