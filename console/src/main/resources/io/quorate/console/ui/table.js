// A native table, which becomes a list of cards on a narrow screen.
import {plural} from '../core/format.js';
import {html, nothing, repeat} from '../core/html.js';
import {linkWith, param} from '../core/router.js';
import {icon} from './icons.js';

const PAGE_ROWS = 100;

/**
 * @template T
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: T) => View} cell
 * @property {'number' | 'wide' | 'actions'} [kind] a number stands on the right, a wide column takes the spare room, and
 *     actions have no visible title
 * @property {string} [look] a class of its cells
 * @property {string} [sort] the value of the parameter `sort` that a click on the title sets
 */

/**
 * @template T
 * @param {object} table
 * @param {string} table.label names the table for a screen reader
 * @param {Column<T>[]} table.columns the first one names the row
 * @param {T[]} table.rows
 * @param {(row: T) => unknown} table.key keeps focus and selection in a row that moves
 * @param {string} [table.sortedBy] the `sort` that is in effect; without it, the titles are no links
 * @param {(row: T) => boolean} [table.selected]
 */
export const table = ({label, columns, rows, key, sortedBy, selected}) => html`
  <div class="table">
    <table aria-label=${label}>
      <thead><tr>${columns.map(column => title(column, sortedBy))}</tr></thead>
      <tbody>
        ${repeat(rows, key, row => html`
          <tr class=${selected?.(row) ? 'selected' : ''}>
            ${columns.map(column => html`<td class="${column.kind ?? ''} ${column.look ?? ''}" data-title=${column.title}><div>${column.cell(row)}</div></td>`)}
          </tr>`)}
      </tbody>
    </table>
  </div>`;

/** @param {Column<any>} column @param {string} [sortedBy] */
function title({title: text, kind, sort: order}, sortedBy) {
  const sort = sortedBy === undefined ? undefined : order;
  const sorted = sort !== undefined && sort === sortedBy;
  const name = sort === undefined
    ? html`<span class=${kind === 'actions' ? 'unseen' : ''}>${text}</span>`
    : html`<a href=${linkWith({sort, cursor: ''})}>${text}${sorted ? icon('down') : nothing}</a>`;
  return html`<th scope="col" class="${kind ?? ''} ${sort === undefined ? '' : 'sorts'}" aria-sort=${sorted ? 'other' : nothing}>${name}</th>`;
}

/** The foot of a list in pages. @param {View} summary @param {string} nextCursor empty on the last page @param {string} name the parameter that names the page */
export const pager = (summary, nextCursor, name = 'cursor') => html`
  <footer class="pager">
    <span>${summary}</span>
    ${param(name) ? html`<a class="button" href=${linkWith({[name]: ''})}>${icon('left')}First page</a>` : nothing}
    ${nextCursor ? html`<a class="button" href=${linkWith({[name]: nextCursor})}>Next page${icon('right')}</a>` : nothing}
  </footer>`;

/** Draws one page of a list that the node sends whole. @template T @param {T[]} all @param {string} noun @param {(rows: T[]) => View} view */
export function paged(all, noun, view) {
  const from = Number(param('cursor')) < all.length ? Math.max(0, Number(param('cursor'))) : 0;
  const until = from + PAGE_ROWS;
  return html`${view(all.slice(from, until))}${pager(plural(all.length, noun), until < all.length ? String(until) : '')}`;
}
