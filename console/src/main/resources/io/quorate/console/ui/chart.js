// A small chart of one figure over time. The pointer reads single values from it.
import {redraw} from '../core/draw.js';
import {clock} from '../core/format.js';
import {html, nothing, vars} from '../core/html.js';

const SECONDS_BELOW_MS = 300_000;

/** Where the pointer is, from 0 to 1. All charts of a screen show that moment. @type {number | undefined} */
let pointed;

/** @param {PointerEvent & {currentTarget: HTMLElement}} event */
function point(event) {
  const {left, width} = event.currentTarget.getBoundingClientRect();
  pointed = event.type === 'pointerleave' ? undefined : (event.clientX - left) / width;
  redraw();
}

/**
 * @param {object} chart
 * @param {string} chart.title
 * @param {number | undefined} chart.value the present one
 * @param {(value: number) => string} chart.format a number, a space and a unit
 * @param {{timeMs: number, value: number | undefined}[]} chart.points oldest first
 * @param {number} chart.stepMs the line has a gap where points are much further apart
 * @param {number} chart.fromMs
 * @param {number} chart.untilMs
 */
export function chart({title, value, format, points, stepMs, fromMs, untilMs}) {
  const known = points.flatMap(each => (each.value === undefined ? [] : [{timeMs: each.timeMs, value: each.value}]));
  const peak = Math.max(0, ...known.map(each => each.value));
  const placed = known.map(each => ({...each, x: (each.timeMs - fromMs) / (untilMs - fromMs), y: 1 - each.value / (peak * 1.1 || 1)}));
  /** @type {(typeof placed)[]} */
  const runs = [];
  placed.forEach((each, at) => (each.timeMs - (placed[at - 1]?.timeMs ?? 0) > 3 * stepMs ? runs.push([each]) : runs.at(-1)?.push(each)));
  const line = (/** @type {typeof placed} */ run) => `M${[run[0], ...run].map(each => `${each?.x.toFixed(4)} ${each?.y.toFixed(3)}`).join('L')}`;
  const distance = (/** @type {{x: number}} */ each) => Math.abs(each.x - (pointed ?? 0));
  const read = pointed === undefined ? undefined : placed.toSorted((a, b) => distance(a) - distance(b))[0];
  const tick = (/** @type {number} */ ms) => clock(ms).slice(0, untilMs - fromMs < SECONDS_BELOW_MS ? 8 : 5);
  const shown = read?.value ?? value;
  const [number, ...unit] = shown === undefined ? ['–'] : format(shown).split(' ');
  return html`
    <div class="chart">
      <div class="row note"><h3>${title}</h3><span>${read ? clock(read.timeMs) : peak > 0 ? `peak ${format(peak)}` : ''}</span></div>
      <div class="value">${number} <small>${unit.join(' ')}</small></div>
      <div class="plot" aria-hidden="true" @pointermove=${point} @pointerleave=${point}>
        <svg viewBox="0 0 1 1" preserveAspectRatio="none">
          <path class="area" d=${runs.map(run => `${line(run)}V1H${run[0]?.x.toFixed(4)}z`).join('')} />
          <path class="line" d=${runs.map(line).join('')} />
        </svg>
        ${read ? html`<i ${vars({x: read.x, y: read.y})}></i>` : nothing}
      </div>
      <div class="axis" aria-hidden="true">${[0, 0.5, 1].map(x => html`<span>${tick(fromMs + x * (untilMs - fromMs))}</span>`)}</div>
    </div>`;
}
