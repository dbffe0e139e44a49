// Generates the types of the API from a node's OpenAPI description.
//
//   node tools/types.js [ADDRESS]     without the address of a running node, it starts one
import {mkdir, writeFile} from 'node:fs/promises';
import openapiTS, {astToString} from 'openapi-typescript';
import {withCluster} from './cluster.js';

async function describe(address) {
  const response = await fetch(new URL('/openapi.json', address));
  if (!response.ok) {
    throw new Error(`${response.url} answers with status ${response.status}`);
  }
  return response.json();
}

const [address] = process.argv.slice(2);
const description = await (address ? describe(address) : withCluster(['--nodes', '1'], describe));
const target = new URL('../target/', import.meta.url);
await mkdir(target, {recursive: true});
await writeFile(new URL('openapi.d.ts', target), astToString(await openapiTS(description)));
