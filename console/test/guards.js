// Reads the table of all that can destroy something. Its head explains the columns.
import {readFileSync} from 'node:fs';

const TABLE = new URL('../../cli/src/test/resources/guards.txt', import.meta.url);

/** @param {'verb' | 'action'} wanted */
export const rows = wanted => readFileSync(TABLE, 'utf8').split('\n')
  .map(line => line.split('|').map(cell => cell.trim()))
  .filter(([kind]) => kind === wanted)
  .map(([, name, destroys, guard = '', trial = '', words = '']) => ({name, harmless: destroys.startsWith('nothing'), guard, trial, words}));
