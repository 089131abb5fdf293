// Numbers, times and names as people read them.

const NONE = '–';
const grouped = new Intl.NumberFormat('en');
const round = (number) => (number >= 100 ? Math.round(number) : Number(number.toFixed(1)));

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
const powerOf = (amount) => Math.min(Math.floor(Math.log2(Math.max(amount, 1)) / 10), UNITS.length - 1);

// All bytes count in powers of two, and all CPU use in whole CPUs, as limits in a stack file do.
export const bytes = (amount) => (amount == null ? NONE : `${round(amount / 1024 ** powerOf(amount))} ${UNITS[powerOf(amount)]}`);
export const bytesOf = (part, all) => (all ? `${round(part / 1024 ** powerOf(all))} of ${bytes(all)}` : NONE);
export const rate = (amount) => (amount == null ? NONE : `${bytes(Math.round(amount))}/s`);
export const cpus = (amount) => (amount == null ? NONE : amount.toFixed(2));
export const percent = (share) => (Number.isFinite(share) ? `${round(share * 100)}%` : NONE);
export const count = (number, noun) => `${grouped.format(number)} ${noun}${number === 1 ? '' : 's'}`;
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1);
export const shortId = (id) => id.replace('sha256:', '').slice(0, 12);
export const imageName = (image) => image.replace(/(:[^/@]+)@.*/, '$1');
export const shortDigests = (text) => text.replace(/@sha256:([0-9a-f]{12})[0-9a-f]*(\.\.\.)?/g, '@$1');
export const natural = new Intl.Collator('en', { numeric: true }).compare;

const MINUTES = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
const seconds = new Intl.DateTimeFormat('en', { ...MINUTES, second: '2-digit' });
const minutes = new Intl.DateTimeFormat('en', MINUTES);
const withDay = new Intl.DateTimeFormat('en', { ...MINUTES, month: 'short', day: 'numeric' });

export const clock = (at) => minutes.format(at);
export const day = new Intl.DateTimeFormat('en', { weekday: 'short' }).format;

// The time of day in the browser's zone, with the date if that is not today.
export function moment(at) {
  const date = new Date(at);
  if (Number.isNaN(date.getTime())) return '';
  return (date.toDateString() === new Date().toDateString() ? seconds : withDay).format(date);
}

// As in a stack file: `1h30m`, `250ms`.
export function duration(length) {
  if (length > 0 && length < 1) return `${Number((length * 1000).toFixed(6))}ms`;
  const parts = [[Math.floor(length / 3600), 'h'], [Math.floor(length / 60) % 60, 'm'], [Number((length % 60).toFixed(3)), 's']];
  return parts.filter(([amount]) => amount).map((part) => part.join('')).join('') || '0s';
}

export function timeUntil(at) {
  const left = at - Date.now() / 1000;
  return left < 60 ? 'less than a minute' : left < 5400 ? count(Math.round(left / 60), 'minute') : count(Math.round(left / 3600), 'hour');
}

export function age(since) {
  const past = Date.now() / 1000 - since;
  const unit = [[86400, 'day'], [3600, 'hour'], [60, 'minute']].find(([length]) => past >= length);
  return unit ? `${count(Math.floor(past / unit[0]), unit[1])} ago` : 'just now';
}
