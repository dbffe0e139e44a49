// The whole page is a function of its state. Code that changes the state calls `redraw`.
import {render} from './html.js';

/** @type {() => View} */
let page = () => '';
let planned = false;
/** @type {(() => void)[]} */
const listeners = [];

/** @param {() => View} view */
export function mount(view) {
  page = view;
  draw();
}

/** Draws the page before the next frame. A hidden tab has no frames. */
export function redraw() {
  if (!planned) {
    planned = true;
    requestAnimationFrame(draw);
  }
}

/** Draws the page at once, for code that goes on to use its elements. */
export function draw() {
  planned = false;
  render(page(), document.body);
  listeners.forEach(listener => listener());
}

/** @param {() => void} listener */
export const afterDraw = listener => void listeners.push(listener);
