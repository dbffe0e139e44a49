// The commands that do what a button does, ready to be pasted into a shell.
import {encode} from './api.js';
import {isForeign, session} from './session.js';
import {argument, quote} from './text.js';

/**
 * A `quorate` command. Names come last, behind `--` if one of them looks like an option.
 *
 * @param {string} verb such as 'topic create'
 * @param {(string | number)[]} names
 * @param {Record<string, string | number | boolean | string[] | undefined>} options empty, false and undefined ones are left out
 */
export function quorate(verb, names = [], options = {}) {
  const flags = Object.entries(options).flatMap(([name, values]) =>
    [values].flat().flatMap(value => {
      if (value === undefined || value === '' || typeof value === 'boolean') {
        return value ? [`--${name}`] : [];
      }
      return String(value).startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, String(value)];
    }),
  );
  const given = names.map(String);
  const rest = given.some(name => name.startsWith('-')) ? [...flags, '--', ...given] : [...given, ...flags];
  return ['quorate', verb, ...rest.map(verb === 'get' ? quote : argument)].join(' ');
}

/** @param {string} route @param {object} request @param {Record<string, string>} headers */
export function curl(route, request, headers = {}) {
  const {method, url, body} = encode(route, request);
  const user = session.me?.user?.name;
  const parts = [
    ...(!user ? [] : user.startsWith('dn:') ? ['--cert', 'FILE', '--key', 'FILE'] : isForeign(user) ? ['--oauth2-bearer', 'TOKEN'] : ['-u', user]),
    ...(method === 'GET' || method === 'POST' ? [] : ['-X', method]),
    url.href,
    ...Object.entries(headers).flatMap(([name, value]) => ['-H', `${name}: ${value}`]),
    ...(body ? ['--json', body] : []),
  ];
  return `curl -sS ${parts.map(quote).join(' ')}`;
}
