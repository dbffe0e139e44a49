// Narrows a list of topics or groups: to any part of the name, and to a namespace's prefix.
import {html, nothing} from '../core/html.js';
import {linkWith, param} from '../core/router.js';
import {icon} from './icons.js';
import {filter} from './parts.js';
import {empty} from './states.js';

/** The fields of a request for summaries. */
export const wantedNames = () => ({prefix: param('prefix') || undefined, contains: param('name').trim() || undefined});

export const wantsInternal = () => Object.values(wantedNames()).some(text => text?.startsWith('@'));

export const nameFilter = () => html`
  ${param('prefix') ? html`<a class="button small narrowed" href=${linkWith({prefix: '', cursor: ''})} title="Show all names"><span>Begins with ${param('prefix')}</span>${icon('close')}</a>` : nothing}
  ${filter('Name contains', 'name')}`;

/** Stands in for an empty list. Undefined unless the list is narrowed. @param {string} noun */
export function noMatch(noun) {
  const {prefix, contains} = wantedNames();
  const conditions = [prefix && `begins with “${prefix}”`, contains && `has “${contains}” in its name`].filter(Boolean);
  return conditions.length > 0 ? empty(`No ${noun} ${conditions.join(' and ')}`) : undefined;
}
