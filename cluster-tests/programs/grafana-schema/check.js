// Checks dashboards against Grafana's schema: node check.js FILE...
// Prints a line for each mismatch, and then exits with 1.
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

using directory = mkdtempDisposableSync(join(tmpdir(), 'dashboards-'));

// The compiler refuses unknown fields only in a literal. So each dashboard becomes a module.
const schema = JSON.stringify(join(import.meta.dirname, 'schema'));
const modules = process.argv.slice(2).map(file => {
  const name = `${basename(file)}.ts`;
  writeFileSync(join(directory.path, name), `export const dashboard: import(${schema}).Dashboard = ${readFileSync(file, 'utf8')}`);
  return name;
});
const options = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'preserve', '--pretty', 'false'];
const compiler = join(import.meta.dirname, 'node_modules/.bin/tsc');
const { status, stdout, error } = spawnSync(compiler, [...options, ...modules], {
  cwd: directory.path, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'],
});
if (error) throw error;

process.stdout.write(stdout.replaceAll(/\n +/g, ' ').replaceAll(/^(.+?)\.ts\((\d+),\d+\)/gm, '$1:$2'));
process.exitCode = status === 0 ? 0 : 1;
