// Durations and sizes as people type them, exactly and with their unit. The nodes read all that is written here.

/**
 * @typedef {object} Measure
 * @property {[string, bigint, RegExp][]} units name, worth and spellings, the largest first
 * @property {(number: string) => string} examples
 */

/** In milliseconds. `M` is no unit, because it could be minutes or months. @type {Measure} */
export const DURATION = {
  units: [
    ['', 604_800_000n, /^(w|weeks?)$/i],
    ['d', 86_400_000n, /^(d|days?)$/i],
    ['h', 3_600_000n, /^(h|hours?)$/i],
    ['m', 60_000n, /^(m|[Mm]in(ute)?s?)$/],
    ['s', 1_000n, /^(s|sec(ond)?s?)$/i],
    ['ms', 1n, /^ms$/i],
  ],
  examples: number => `${number}d for days, or ${number}h for hours`,
};

/** In bytes. All units are powers of 1024. @type {Measure} */
export const SIZE = {
  units: [
    ['TiB', 1n << 40n, /^ti?b?$/i],
    ['GiB', 1n << 30n, /^gi?b?$/i],
    ['MiB', 1n << 20n, /^mi?b?$/i],
    ['KiB', 1n << 10n, /^ki?b?$/i],
    ['B', 1n, /^(b|bytes?)$/i],
  ],
  examples: number => `${number}GiB or ${number}MiB`,
};

const PART = /(\d+)(?:\.(\d+))?\s*([a-z]+)\s*/giy;

/** 7d, 90m, 10GiB: in the largest unit that is exact. A unit without a name is only read. @param {Measure} measure @param {string | bigint} value */
export function written({units}, value) {
  const [name, worth = 1n] = units.find(([each, size]) => each && BigInt(value) % size === 0n) ?? [];
  return `${BigInt(value) / worth}${name}`;
}

/** Reads a limit such as `1h30m`. Nothing, 0 and -1 mean no limit, which is 0. @param {Measure} measure @param {string} text @returns {bigint | undefined} */
export function limit({units}, text) {
  if (['', '0', '-1'].includes(text)) {
    return 0n;
  }
  let [sum, length] = [0n, 0];
  for (const [part, whole, fraction = '', spelling = ''] of text.matchAll(PART)) {
    const [, worth] = units.find(([, , spellings]) => spellings.test(spelling)) ?? [];
    const [scaled, scale] = [BigInt(whole + fraction) * (worth ?? 0n), 10n ** BigInt(fraction.length)];
    if (!worth || scaled % scale !== 0n) {
      return undefined;
    }
    sum += scaled / scale;
    length += part.length;
  }
  return length === text.length ? sum : undefined;
}

/** Says why a text is no limit; empty if it is one. @param {Measure} measure @param {string} text */
export function problemOfLimit(measure, text) {
  if (limit(measure, text) !== undefined) {
    return '';
  }
  return /^\d+(\.\d+)?$/.test(text) ? `${text} has no unit. Write ${measure.examples(text)}.` : `Write a number and its unit, such as ${measure.examples('10')}.`;
}
