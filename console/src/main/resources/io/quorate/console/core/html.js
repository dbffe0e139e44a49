// Templates. Every string that a template shows passes through `visible`, so no screen can forget the escapes.
import {html as litHtml, svg as litSvg, nothing, render} from '../lib/lit-html/lit-html.js';
import {Directive, directive} from '../lib/lit-html/directive.js';
import {repeat} from '../lib/lit-html/directives/repeat.js';
import {visible} from './text.js';

export {nothing, render, repeat};

/** Keeps a text as it is. Use it only for the `.value` of a field, whose text goes back to the node. @param {string} text */
export const verbatim = text => ({toString: () => text});

/** @param {unknown} value @returns {unknown} */
const shown = value => (typeof value === 'string' ? visible(value) : Array.isArray(value) ? value.map(shown) : value);

/** @param {TemplateStringsArray} strings @param {unknown[]} values */
export const html = (strings, ...values) => litHtml(strings, ...values.map(shown));

/** @param {TemplateStringsArray} strings @param {unknown[]} values */
export const svg = (strings, ...values) => litSvg(strings, ...values.map(shown));

/** Sets custom properties of an element: `<i ${vars({from: 0.25})}>` sets `--from`. The policy forbids `style` attributes. */
export const vars = directive(
  class extends Directive {
    /** @param {Record<string, number>} _numbers */
    render(_numbers) {
      return nothing;
    }

    /** @param {import('../lib/lit-html/directive.js').ElementPart} part @param {[Record<string, number>]} values */
    update({element}, [numbers]) {
      for (const [name, value] of Object.entries(numbers)) {
        /** @type {HTMLElement} */ (element).style.setProperty(`--${name}`, value.toFixed(5));
      }
      return nothing;
    }
  },
);
