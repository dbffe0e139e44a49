// Numbers, sizes and times as people read them. Offsets and counts stay exact; sizes and rates are rounded.

/** @typedef {string | number | bigint} Numeric */

const GROUPED = new Intl.NumberFormat('en-US');
const THREE_DIGITS = new Intl.NumberFormat('en-US', {maximumSignificantDigits: 3});
const COMPACT = new Intl.NumberFormat('en-US', {notation: 'compact', maximumSignificantDigits: 3});
const SIZES = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];
/** @type {[string, number][]} */
const DURATIONS = [['d', 86_400_000], ['h', 3_600_000], ['min', 60_000], ['s', 1_000]];

/** Exact: 9,007,199,254,740,993. @param {Numeric} value */
export const count = value => GROUPED.format(typeof value === 'string' ? BigInt(value) : value);

/** Rounded: 12.3K. @param {Numeric} value */
export const about = value => COMPACT.format(Math.round(Number(value) * 10) / 10);

/** 1 node, 3 nodes. @param {Numeric} value @param {string} noun */
export const plural = (value, noun) => `${count(value)} ${noun}${Number(value) === 1 ? '' : 's'}`;

/** 1.5 GiB. @param {Numeric} value */
export function bytes(value) {
  let size = Math.round(Number(value));
  let unit = 0;
  for (; size >= 999.5; unit++) {
    size /= 1024;
  }
  return `${THREE_DIGITS.format(size)} ${SIZES[unit]}`;
}

/** 693 ms, 2.5 s, 7 d. @param {Numeric} value in ms */
export function duration(value) {
  const ms = Number(value);
  const [unit, size] = DURATIONS.find(([, each]) => ms >= each) ?? ['ms', 1];
  const amount = ms / size;
  return `${amount < 10 ? Number(amount.toFixed(amount < 1 ? 2 : 1)) : GROUPED.format(Math.floor(amount))} ${unit}`;
}

/** 12 s ago. @param {Numeric} ms how long ago */
export function ago(ms) {
  const [unit, size = 1] = DURATIONS.find(([, each]) => Number(ms) >= each) ?? [];
  return unit ? `${GROUPED.format(Math.floor(Number(ms) / size))} ${unit} ago` : 'just now';
}

/** @param {number} value */
const pad = (value, digits = 2) => String(value).padStart(digits, '0');

/** The zone of all times that the page shows, such as Europe/Berlin. */
export const ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** The local time of day: 14:03:07, or 14:03:07.250. @param {Numeric} ms since 1970 */
export function clock(ms, {millis = false} = {}) {
  const at = new Date(Number(ms));
  const time = [at.getHours(), at.getMinutes(), at.getSeconds()].map(part => pad(part)).join(':');
  return millis ? `${time}.${pad(at.getMilliseconds(), 3)}` : time;
}

/** The local time, with the date unless it is today. @param {Numeric} ms since 1970 */
export function moment(ms, {millis = false} = {}) {
  const at = new Date(Number(ms));
  if (Number.isNaN(at.getTime())) {
    return `${ms} ms`;
  }
  const today = at.toDateString() === new Date().toDateString();
  return `${today ? '' : `${at.getFullYear()}-${pad(at.getMonth() + 1)}-${pad(at.getDate())} `}${clock(ms, {millis})}`;
}

/**
 * Reads a local time such as 2026-03-01 or 2026-03-01 12:00. Undefined if the calendar or the clocks of this zone have no such time.
 * @param {string} text
 */
export function localTime(text) {
  const [year = NaN, month = NaN, day = NaN, hours = 0, minutes = 0, seconds = 0] = text.split(/[-: T]/).map(Number);
  const at = new Date(year, month - 1, day, hours, minutes, seconds);
  // Date carries a surplus over, so that the 30th of February becomes a day in March.
  const isSame = String([at.getFullYear(), at.getMonth() + 1, at.getDate(), at.getHours(), at.getMinutes(), at.getSeconds()]) === String([year, month, day, hours, minutes, seconds]);
  return isSame && !Number.isNaN(at.getTime()) ? at : undefined;
}

/** The words of an enum's value: `words('NODE_STATE_UP', 'NODE_STATE')` is `up`. @param {string} value @param {string} type */
export const words = (value, type) => value.slice(type.length + 1).toLowerCase().replaceAll('_', ' ');

/** @param {string} text */
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

/** Gives a message of a node its capital letter and full stop, unless it begins with a name or a command. @param {string} text */
export const sentence = text => (/^(?!quorate )[a-z]+([ :,]|-[a-z]+:)/.test(text) ? capital(text) : text) + (/[.?]$/.test(text) ? '' : '.');

/** node 1, or nodes 1, 2 and 3. @param {number[]} ids */
export const nodeList = ids => (ids.length === 1 ? `node ${ids[0]}` : `nodes ${ids.slice(0, -1).join(', ')} and ${ids.at(-1)}`);
