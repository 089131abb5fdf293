// Chooses round values for the axes of plots.

const MINUTES = [1, 5, 15, 30, 60, 120, 240, 360];
const TICKS_MAX = 6;

// The top of a scale whose half is round too.
export function roundUp(value, binary) {
  if (binary) return 2 ** Math.ceil(Math.log2(value));
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * [1, 2, 4, 6, 8, 10].find((factor) => unit * factor >= value);
}

// Round times of the browser's zone between two times, all in seconds since 1970.
export function timeTicks(from, until) {
  const step = 60 * (MINUTES.find((minutes) => (until - from) / (minutes * 60) <= TICKS_MAX) ?? 720);
  const offset = new Date(until * 1000).getTimezoneOffset() * 60;
  const ticks = [];
  for (let at = Math.ceil((from - offset) / step) * step + offset; at <= until; at += step) ticks.push(at);
  return ticks;
}
