// The address holds all state of the view: #/topics/orders?sort=size. Opening an address only ever reads.
import {redraw} from './draw.js';

/** @typedef {Record<string, string | number | bigint | boolean | undefined>} Params */

/** The present address: the decoded parts of its path, and its parameters. */
export function address() {
  const [path = '', ...query] = location.hash.replace(/^#\/?/, '').split('?');
  return {path: path.split('/').filter(Boolean).map(decode), params: new URLSearchParams(query.join('?'))};
}

/** @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** A parameter of the present address. @param {string} name */
export const param = (name, otherwise = '') => address().params.get(name) ?? otherwise;

/** Builds an address. It leaves out parameters that are empty, false or undefined. @param {(string | number)[]} path @param {Params} params */
export function link(path, params = {}) {
  const given = Object.entries(params).filter(([, value]) => value !== undefined && value !== '' && value !== false);
  const query = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return `#/${path.map(encodeURIComponent).join('/')}${query && '?'}${query}`;
}

/** The present address with other parameters. @param {Params} changes */
export function linkWith(changes) {
  const {path, params} = address();
  return link(path, {...Object.fromEntries(params), ...changes});
}

/** Changes parameters without a new entry in the history, as a filter does with each key. @param {Params} changes */
export function setParams(changes) {
  history.replaceState(null, '', linkWith(changes));
  redraw();
}

/** @param {string} href a result of `link` */
export function go(href) {
  location.hash = href;
}
