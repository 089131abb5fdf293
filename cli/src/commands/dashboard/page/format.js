// Numbers, times and names as people read them.

const NONE = '–';
const grouped = new Intl.NumberFormat('en');
const round = (number) => (number >= 100 ? Math.round(number) : Number(number.toFixed(1)));

function scaled(amount, base, units) {
  if (amount == null) return NONE;
  const power = Math.min(Math.floor(Math.log(Math.max(amount, 1)) / Math.log(base) + 1e-9), units.length - 1);
  return `${power ? round(amount / base ** power) : Math.round(amount)} ${units[power]}`;
}

// As in the command line: memory counts in powers of two, disks and networks in powers of ten.
export const memory = (bytes) => scaled(bytes, 1024, ['B', 'KiB', 'MiB', 'GiB', 'TiB']);
export const size = (bytes) => scaled(bytes, 1000, ['B', 'kB', 'MB', 'GB', 'TB']);
export const rate = (bytes) => (bytes == null ? NONE : `${size(bytes)}/s`);
export const percent = (share) => (Number.isFinite(share) ? `${round(share * 100)}%` : NONE);
export const count = (number, noun) => `${grouped.format(number)} ${noun}${number === 1 ? '' : 's'}`;
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1);
export const shortId = (id) => id.replace('sha256:', '').slice(0, 12);
export const imageName = (image) => image.replace(/(:[^/@]+)@.*/, '$1');
export const shortDigests = (text) => text.replace(/@sha256:([0-9a-f]{12})[0-9a-f]*(\.\.\.)?/g, '@$1');
export const natural = new Intl.Collator('en', { numeric: true }).compare;

const MINUTES = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
const seconds = new Intl.DateTimeFormat('en', { ...MINUTES, second: '2-digit' });
const withDay = new Intl.DateTimeFormat('en', { ...MINUTES, month: 'short', day: 'numeric' });

// The time of day in the browser's zone, with the date if that is not today.
export function moment(at) {
  const date = new Date(at);
  if (Number.isNaN(date.getTime())) return '';
  return (date.toDateString() === new Date().toDateString() ? seconds : withDay).format(date);
}

export function age(since) {
  const past = Date.now() / 1000 - since;
  const unit = [[86400, 'day'], [3600, 'hour'], [60, 'minute']].find(([length]) => past >= length);
  return unit ? `${count(Math.floor(past / unit[0]), unit[1])} ago` : 'just now';
}
